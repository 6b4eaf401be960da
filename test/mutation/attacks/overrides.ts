// Attacks on overrides. Four real banks, one of them Byzantine, start an epoch. Earlier epochs have sealed an override (version 1 of
// the override set) and its reversal (version 2).

import { loadBls } from '../../../src/crypto/bls/load.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { Bank } from '../../../src/protocol/bank.js';
import { chainCodec, genesisChain, nextChain } from '../../../src/protocol/config/chain.js';
import {
  nextOverrideSet,
  type OverrideSet,
  type OverrideSetChange,
  type OverrideSetId,
  type OverrideSetVersion,
  overrideSetId,
  signOverrideSet,
} from '../../../src/protocol/config/override-set.js';
import { createConsortium } from '../../../src/protocol/local/consortium.js';
import { Random } from '../../../src/protocol/local/random.js';
import { commitmentStatement, type SignedCommitment } from '../../../src/protocol/proposal/commitment.js';
import {
  commitmentsDigest,
  type DraftHeader,
  draftDigest,
  proposalStatement,
} from '../../../src/protocol/proposal/draft.js';
import { type Statement, statementDigest } from '../../../src/protocol/signing/statement.js';
import { defaultSuite } from '../../../src/protocol/signing/suite.js';
import type { Input } from '../../../src/protocol/wire/effects.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import type { Attacks } from './attack.js';

/** The override sets with which each bank starts the epoch, by index. */
type Offers = Readonly<Record<number, readonly OverrideSet[]>>;

/** The circumstances of a forged draft. */
interface DraftOptions {
  readonly offers?: Offers;
  /** The version in the draft's header; by default that of the imposed set. */
  readonly version?: OverrideSetVersion | undefined;
  /** The id in the leader's commitment; by default that of the imposed set. */
  readonly named?: OverrideSetId;
}

export async function overrideAttacks(): Promise<Attacks> {
  const suite = defaultSuite(await loadBls());
  const schema = defineSchema({
    name: 'x',
    version: 1,
    absence: 'vote',
    key: ['k'],
    fields: { k: { type: 'integer' }, v: { type: 'integer' } },
  });
  const { manifest, secrets } = createConsortium({
    name: 'x',
    ids: [...'abcd'],
    faults: 1,
    schema,
    suite,
    random: new Random(1),
    parameters: { statistics: 'none' },
  });
  const codec = messageCodec(4);
  const signerOf = (bank: number) => (digest: Uint8Array) =>
    suite.identity.sign(secrets[bank]!.identity, digest);
  const sign = (bank: number, statement: Statement) =>
    signerOf(bank)(statementDigest(manifest.consortiumId, statement));
  const idOf = ({ version }: OverrideSet) => overrideSetId(manifest.consortiumId, version);
  const after = (last: OverrideSet | null, change: Partial<OverrideSetChange>, signers = [0, 1]) =>
    signers.reduce(
      (overrideSet, bank) => signOverrideSet(manifest, last, overrideSet, bank, signerOf(bank)),
      nextOverrideSet(manifest, last, { until: 9, salt: new Uint8Array(32), ...change }),
    );
  const add = [{ cells: ['1', '5'], exists: true, reason: 'other' }] as const;
  const first = after(null, { add });
  const reversal = after(first, { reverse: [1] });
  const next = after(reversal, { add });
  const chain = { ...genesisChain(manifest), epoch: 5, overrides: idOf(reversal) };
  const [leader, second, third] = chain.schedule as [number, number, number];
  const dataset = Dataset.fromObjects(schema, [{ k: 1, v: 1 }]);
  const bankOf = (index: number, log: readonly Uint8Array[] = []) =>
    new Bank({ manifest, index, secrets: secrets[index]!, suite, chain, log });

  /** Runs the banks until an honest one sends a message of the type `until`, or until no message is left. */
  function run(
    offers: Offers,
    byzantine: number,
    tamper: (message: Message) => Message,
    until: Message['type'] = 'vote',
  ) {
    const banks = secrets.map((_, index) => bankOf(index));
    const queue = banks.map((_, bank): [number, Input] => [
      bank,
      { type: 'start', dataset, overrideSets: offers[bank] },
    ]);
    const seen = { reached: false, refusals: [] as string[], queue, logs: banks.map((): Uint8Array[] => []) };
    for (const [from, input] of queue) {
      const { send, output, persist } = banks[from]!.step(input);
      seen.logs[from]!.push(...persist);
      seen.refusals.push(
        ...output.flatMap((each) => ('code' in each ? each.code : 'reason' in each ? each.reason : [])),
      );
      for (const { to, bytes } of send) {
        const message = decode(codec, bytes);
        if (from !== byzantine && message.type === until) return { ...seen, reached: true };
        queue.push([
          to,
          { type: 'message', from, bytes: from === byzantine ? encode(codec, tamper(message)) : bytes },
        ]);
      }
    }
    return seen;
  }

  function withOverrides(
    commitment: SignedCommitment,
    overrideSet: OverrideSet | undefined,
    overrides = idOf(overrideSet!),
  ): SignedCommitment {
    const { overrideSet: _, ...rest } = commitment;
    const named: SignedCommitment = { ...rest, overrides, ...(overrideSet && { overrideSet: overrideSet }) };
    return { ...named, signature: sign(named.bank, commitmentStatement(named)) };
  }

  /** Runs a leader whose draft has this override set, or none, whatever the others offered. */
  const impose = (
    overrideSet: OverrideSet | undefined,
    { offers = {}, version = overrideSet?.version, named }: DraftOptions = {},
  ) =>
    run(offers, leader, (message) => {
      if (message.type !== 'draft') return message;
      const commitments = message.draft.commitments.map(({ overrideSet: _, ...each }) =>
        overrideSet && each.bank === leader ? withOverrides(each, overrideSet, named) : each,
      );
      const { overrides: _, ...honest } = message.draft.header;
      const header: DraftHeader = {
        ...honest,
        ...(version && { overrides: version }),
        commitments: commitmentsDigest(commitments),
      };
      return {
        ...message,
        draft: { ...message.draft, header, commitments },
        signature: sign(leader, proposalStatement(chain.epoch, header.slot, draftDigest(header))),
      };
    });
  const refusedDraft =
    (...args: Parameters<typeof impose>) =>
    () => {
      const { reached, refusals } = impose(...args);
      if (reached) return ['overrides: an honest bank attests a draft with the wrong ones'];
      return refusals.some((code) => code.includes('overrides-wrong'))
        ? []
        : [`the attack failed for another reason: ${refusals}`];
    };
  const withSignatures = (signatures: OverrideSetVersion['signatures']): OverrideSet => ({
    ...next,
    version: { ...next.version, signatures },
  });
  const one = next.version.signatures[0]!;
  const two = next.version.signatures[1]!;

  return {
    'no attack: only the leader offers a valid version': () =>
      impose(next).reached ? [] : ['overrides: a right draft is refused'],
    dropped: refusedDraft(undefined, { offers: { [second]: [next] } }),
    'held back': refusedDraft(reversal, { offers: { [second]: [next] } }),
    replayed: refusedDraft(first),
    'un-reversed by a fork': refusedDraft(after(after(first, {}), {})),
    'offered after it has expired': refusedDraft(after(reversal, { add, until: 4 })),
    'signed by f': refusedDraft(withSignatures([one])),
    'signed twice by one': refusedDraft(withSignatures([one, one])),
    'a forged signature': refusedDraft(withSignatures([one, { ...two, bank: 3 }])),
    'another value': refusedDraft({ ...next, overrides: [{ ...next.overrides[0]!, cells: ['1', '6'] }] }),
    'another version in the seal': refusedDraft(next, { version: reversal.version }),
    'outbid by a false number': refusedDraft(reversal, {
      offers: { [second]: [next] },
      named: { ...idOf(reversal), number: 9 },
    }),
    'an input names what it cannot show': () => {
      const tamper = (message: Message): Message =>
        message.type === 'commitment'
          ? { ...message, commitment: withOverrides(message.commitment, undefined, idOf(next)) }
          : message;
      return run({}, third, tamper, 'draft').reached
        ? ['overrides: an honest leader drafts what nobody attests']
        : [];
    },
    'another version after a restart': () => {
      const { logs, queue } = run({ [second]: [reversal] }, -1, (message) => message, 'draft');
      const bank = bankOf(second, logs[second]);
      const sent = queue
        .filter(([to]) => to === second)
        .flatMap(
          ([, input]) =>
            bank.step(input.type === 'start' ? { ...input, overrideSets: [next, reversal] } : input).send,
        );
      return sent
        .map(({ bytes }) => decode(codec, bytes))
        .some((each) => each.type === 'commitment' && each.commitment.overrides?.number === 2)
        ? []
        : ['overrides: a bank is lost to the epoch'];
    },
    'replayed after an epoch without any': () => {
      const link = {
        value: chain.seed,
        resultRoot: chain.seed,
        leaderOutput: chain.seed,
        view: 0,
        inputs: [],
        unopened: [],
      };
      return decode(chainCodec, encode(chainCodec, nextChain(chain, link))).overrides?.number === 2
        ? []
        : ['overrides: the chain forgets a reversal'];
    },
  };
}
