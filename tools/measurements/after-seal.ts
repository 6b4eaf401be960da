// Measures what f Byzantine banks draw from the honest ones merely by asking, in an epoch and after its seal.
//
//   node tools/run.mjs tools/measurements/after-seal.ts BANKS STRATEGY…

import type { QuorumCertificate } from '../../src/consortium/consensus/certificate.js';
import { fromHex } from '../../src/crypto/encoding/bytes.js';
import { encode } from '../../src/crypto/encoding/encoding.js';
import type { BaseSummary } from '../../src/data/base/base.js';
import type { DecodedDraft } from '../../src/protocol/model/draft/decoded-draft.js';
import { type ResultList, resultListCodec } from '../../src/protocol/model/outcome/result.js';
import { STEP_HEIGHT, subtreeCount } from '../../src/protocol/wire/base-messages.js';
import type { Message } from '../../src/protocol/wire/messages.js';
import { byteSize } from '../../src/report/text/numbers.js';
import { resolveAdversary } from '../../src/sim/adversaries/adversaries.js';
import type { Adversary, AttackContext } from '../../src/sim/adversaries/adversary.js';
import { receivedDecision, signMessage } from '../../src/sim/adversaries/toolkit/attack-steps.js';
import { decodeDraft, keyedData, trackDrafts } from '../../src/sim/adversaries/toolkit/drafts.js';
import { planOnGeneratedData } from '../../src/sim/simulate/generated-plan.js';
import { MeasuredConsortium } from '../../src/sim/simulate/measured-consortium.js';
import type { BankKeys } from '../../src/virtual/consortium.js';
import { attack, expectSound, honestBytes } from './bad-day-cases.js';
import { printHeader, printRow } from './markdown.js';

/** The times after the epoch at which the attackers ask, in Δ: at once, and just after each refill of the rate limiter. */
const TIMES = [0, 6, 14, 30, 62, 126, 254, 510, 1022];
/** The time at which counting ends, in Δ. */
const END = 1030;
/** A refused request is followed by smaller ones, which take the rest of the allowance. */
const FRACTIONS = [1, 1 / 4, 1 / 16];
/** The most times in a row that one request is repeated. */
const MAX_REPEATS = 20;

interface Decision {
  readonly certificate: QuorumCertificate;
  readonly decoded: DecodedDraft;
}

/** The knowledge that the attackers pool during the epoch. */
interface Coalition {
  readonly members: Map<number, AttackContext>;
  decision?: Decision;
  list?: ResultList;
}

/** Returns a strategy that acts as the given one, and shares what it sees with the coalition. */
const pooling = (strategy: Adversary, coalition: Coalition): Adversary => ({
  ...strategy,
  attack(outgoing, context) {
    const draft = [...trackDrafts(outgoing, context).values()].at(-1);
    const certificate = receivedDecision(context);
    const decoded = certificate && draft && decodeDraft(context, draft);
    if (decoded) coalition.decision = { certificate, decoded };
    if (context.input.type === 'reconciled') coalition.list = context.input.outcome.list;
    coalition.members.set(context.index, context);
    return strategy.attack?.(outgoing, context) ?? outgoing;
  },
});

/** Returns an attacker's requests for the draft, the slices, the records, the common sketch and the table. */
function requestsOf(
  context: AttackContext,
  { certificate, decoded }: Decision,
  base: BaseSummary,
): Message[] {
  const { epoch, inputs } = decoded.draft.header;
  const { value } = certificate;
  const isInput = inputs.includes(context.index);
  const ids = isInput
    ? decoded.table.rows.map(({ id }) => id)
    : keyedData(context, decoded).ids.map((id) => fromHex(id));
  const sizes = (whole: number) => FRACTIONS.map((fraction) => Math.ceil(fraction * whole));
  const requests: Message[] = [
    signMessage({ type: 'want', epoch, value }, context),
    { type: 'release-request', certificate, dealers: [...context.manifest.banks.keys()] },
  ];
  for (const count of sizes(ids.length)) {
    requests.push(signMessage({ type: 'fetch', epoch, value, ids: ids.slice(0, count) }, context));
    if (!isInput)
      requests.push(signMessage({ type: 'common-sketch-request', epoch, value, from: 0, count }, context));
  }
  for (const count of sizes(subtreeCount(base.leaves, STEP_HEIGHT)))
    requests.push({
      type: 'base-request',
      root: base.root,
      height: STEP_HEIGHT,
      subtrees: [...Array(count).keys()],
    });
  return requests;
}

const keyCache = new Map<string, BankKeys>();

/** Returns the bytes that honest banks send in a first epoch, and those that they serve to the attackers after it. */
async function measure(banks: number, strategy: string): Promise<{ during: number; after: number }> {
  const coalition: Coalition = { members: new Map() };
  const adversaries = [pooling(resolveAdversary(strategy), coalition)];
  const plan = await planOnGeneratedData({ ...attack(strategy, 1), banks, adversaries });
  const asNodes = { ...plan, fetchesResults: true };
  const measured = new MeasuredConsortium({
    ...asNodes,
    keyCache,
    baseline: false,
    skipsRecomputation: true,
  });
  measured.startEpoch(plan.epochs[0]!)();
  const during = honestBytes(expectSound(measured.finish().report, strategy));
  const { members, decision, list } = coalition;
  if (!decision || !list) throw new Error(`${strategy}: no attacker has seen the result`);

  const { world, nodes } = measured.consortium.virtualBanks;
  const start = world.now;
  const runUntil = (deltas: number): void => {
    const maxTimeMs = start + deltas * plan.network.deltaMs;
    // Simulated time passes only up to the last event.
    world.schedule(maxTimeMs - world.now, () => {});
    world.run({ maxTimeMs, maxEvents: Infinity });
  };
  const honest = [...nodes.keys()].filter((bank) => !members.has(bank));
  const base = measured.consortium.chainOf(honest[0]!).base!;
  const attacker = [...members.values()][0]!;
  const { consortiumId, schema } = attacker.manifest;
  const kept = { seal: { consortiumId, base }, list: encode(resultListCodec(schema), list) };
  // Requests bypass the network, and their answers are dropped once the bank has counted them, which saves most of the time.
  const askUntilRefused = (from: number, to: number, request: Uint8Array): void => {
    for (let repeats = 0; repeats < MAX_REPEATS; repeats++) {
      const effects = nodes[to]!.message(from, request);
      world.inject(to, { ...effects, send: [] });
      if (effects.send.length === 0) return;
    }
  };
  const listRequest = attacker.encode({ type: 'result-request', epoch: 0, part: 1, isCertified: false });
  const askForListUntilRefused = (from: number, { bank }: (typeof nodes)[number]): void => {
    for (;;) {
      const [asked] = bank.step({ type: 'message', from, bytes: listRequest }).output;
      if (asked?.type !== 'result-request') return;
      bank.step({ type: 'result-response', request: asked.request, kept });
    }
  };
  const requests = [...members].flatMap(([from, context]) =>
    requestsOf(context, decision, base).map((message) => ({ from, bytes: context.encode(message) })),
  );
  const served = (): number =>
    honest
      .flatMap((bank) => [...members.keys()].map((member) => nodes[bank]!.bank.demandOf(member).bytes))
      .reduce((sum, bytes) => sum + bytes, 0);
  const servedBefore = served();
  for (const time of TIMES) {
    runUntil(time);
    for (const { from, bytes } of requests) for (const to of honest) askUntilRefused(from, to, bytes);
    for (const from of members.keys()) for (const to of honest) askForListUntilRefused(from, nodes[to]!);
  }
  runUntil(END);
  return { during, after: served() - servedBefore };
}

const [banks, ...strategies] = process.argv.slice(2);
if (strategies.length === 0) throw new Error('usage: after-seal.ts BANKS STRATEGY…');
printHeader(['banks', 'strategy in the epoch', 'in the epoch', 'after the seal', 'in all']);
for (const strategy of strategies) {
  const { during, after } = await measure(Number(banks), strategy);
  printRow([banks!, `\`${strategy}\``, ...[during, after, during + after].map(byteSize)]);
}
