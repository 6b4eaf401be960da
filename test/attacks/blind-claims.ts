// Attacks on the rules against blind claims, with f = 1 under `guarded`. Bank 0 is the attacker.

import { genesisChain } from '../../src/consortium/manifest/chain.js';
import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import type { Suite } from '../../src/consortium/signing/suite.js';
import { OwnData } from '../../src/protocol/model/commitment/own-data.js';
import { TAG_LENGTH } from '../../src/protocol/model/conflict/blind-claims.js';
import { draftDigest, electorateOf } from '../../src/protocol/model/draft/draft.js';
import { DraftBuilder } from '../../src/protocol/steps/compare/draft-builder.js';
import { checkDraft } from '../../src/protocol/steps/compare/draft-checks.js';
import { InclusionTracker } from '../../src/protocol/steps/compare/inclusion.js';
import { makeInclusionRequest } from '../../src/protocol/steps/compare/inclusion-request.js';
import { adversaries } from '../../src/sim/adversaries/adversaries.js';
import type { Adversary } from '../../src/sim/adversaries/adversary.js';
import { remember, withhold } from '../../src/sim/adversaries/toolkit/attack-steps.js';
import { SimulatedConsortium } from '../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../src/sim/network/presets.js';
import { draftOf, testBankOf } from '../protocol/fixtures/drafting.js';
import { consortium, DELTA, type Fixture, Net, sampleDataset } from '../protocol/fixtures/network.js';
import type { Attacks } from './attack.js';
import { datasetOf } from './profiles.js';

const ATTACKER = 0;
const COMMON = { common: 'known to all' };
const RARE = { 'rare-1': 'paid', 'rare-2': 'frozen' };

const { tag: honestTag } = OwnData.prototype;
const { draft: buildDraft } = DraftBuilder.prototype;

interface Plan {
  readonly banks: number;
  /** The banks that hold the rare rows. */
  readonly holders: readonly number[];
  readonly leader: number;
  readonly attack: Adversary;
  readonly protocol?: number;
  /** Banks that begin 2.1Δ late, so that they miss the first draft. */
  readonly slow?: readonly number[];
}

/** Runs one epoch. Returns the sealed draft's header and table, the number of rare rows in the result, and the alarms. */
export function runEpoch(suite: Suite, { banks, holders, leader, attack, protocol, slow = [] }: Plan) {
  const everybody = [...Array(banks).keys()];
  const datasets = everybody.map((bank) =>
    datasetOf({ ...COMMON, ...(holders.includes(bank) && RARE) }, 'abstain'),
  );
  const network = networkPreset('synchronous', { banks });
  const simulation = new SimulatedConsortium({
    schema: datasets[0]!.schema,
    banks: datasets.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    faults: 1,
    profile: 'guarded',
    protocol,
    adversaries: new Map([[ATTACKER, attack]]),
    firstLeaders: [leader],
    startsMs: everybody.map((bank) => (slow.includes(bank) ? Math.round(2.1 * network.deltaMs) : 0)),
    network,
    suite,
    seed: 1,
  });
  const { sealed, requests } = simulation.runEpoch();
  const { header, base } = sealed[1]!.seal;
  return {
    header,
    table: requests[1]!.table,
    rareRows: base.rows - Object.keys(COMMON).length,
    violations: simulation.checker.violations,
  };
}

/** Returns a core that runs the honest code with one method replaced. Other banks keep the original. */
function coreWith<T extends object, K extends keyof T>(
  prototype: T,
  name: K,
  method: T[K],
  inner?: Adversary['core'],
): NonNullable<Adversary['core']> {
  return (context) => {
    const core = inner?.(context) ?? context.bank;
    return {
      step(input) {
        const original = prototype[name];
        prototype[name] = method;
        try {
          return core.step(input);
        } finally {
          prototype[name] = original;
        }
      },
    };
  };
}

/**
 * The core of a bank that lists the rare rows, but cannot compute a tag. It stands for an attacker that has copied their ids
 * and version digests from what it has seen.
 */
const blindCore = coreWith(OwnData.prototype, 'tag', function (this: OwnData, sketchKey, ids, late) {
  // It still vouches for the other late banks, because an attacker can always say that it has.
  const isOwnTag = late === undefined || late === ATTACKER;
  return isOwnTag ? new Uint8Array(TAG_LENGTH) : honestTag.call(this, sketchKey, ids, late);
});

/** The same core as a leader that does not wait for a witness of its tags. */
const bypassingCore = coreWith(
  DraftBuilder.prototype,
  'draft',
  function* (this: DraftBuilder, ...args) {
    const built = yield* buildDraft.apply(this, args);
    return { ...built, table: { ...built.table, tags: [] } };
  },
  blindCore,
);

/** Returns a hook with which a leader ignores the commitments of these banks, so that they join by request. */
const ignoring =
  (...banks: number[]): NonNullable<Adversary['accepts']> =>
  ({ received, incoming }) =>
    received?.type !== 'commitment' || !banks.includes(incoming!.from);

/** A late bank that claims the rare rows before the leader, and sends their holders a request without those claims. */
const twoRequests: Adversary = {
  name: 'two-requests',
  attack(outgoing, context) {
    const { decode } = context;
    const blind = adversaries['late-claimant'].attack!(outgoing, context);
    const isRequest = ({ bytes }: { bytes: Uint8Array }) => decode(bytes).type === 'inclusion-request';
    const isForHolder = ({ to }: { to: number }) => to === 1 || to === 2;
    return [
      ...blind.filter((send) => !isRequest(send) || !isForHolder(send)),
      ...outgoing.filter((send) => isRequest(send) && isForHolder(send)),
    ];
  },
};

/**
 * A leader that makes bank 3 late, and shows the first draft to the others only when it has that bank's request. It then
 * passes the request on with a wrong tag, ahead of the right one.
 */
const relaysWrongTag: Adversary = {
  name: 'relays-wrong-tag',
  accepts: ignoring(3),
  attack(outgoing, context) {
    const { received, decode, encode } = context;
    const heldBack = remember(context, 'held back', () => [] as (typeof outgoing)[number][]);
    const sent = outgoing.filter((send) => {
      const message = decode(send.bytes);
      const isFirstDraft = message.type === 'draft' && message.draft.header.slot.index === 0;
      if (isFirstDraft && send.to !== 3) heldBack.push(send);
      return !heldBack.includes(send);
    });
    if (received?.type !== 'inclusion-request') return sent;
    const relayed = encode({ ...received, tag: new Uint8Array(TAG_LENGTH) });
    return [
      ...sent,
      ...heldBack.splice(0).flatMap((send) => [send, { to: send.to, bytes: relayed, after: 1 }]),
    ];
  },
};

/** Returns the alarms of a bank that stays silent, and then tells the other omitted banks that the draft omits them. */
function askOmittedBanks(suite: Suite, protocol?: number): string[] {
  const alarms: string[] = [];
  const attack: Adversary = {
    name: 'asks-omitted-banks',
    attack(outgoing, { received, encode, manifest }) {
      if (received?.type === 'inclusion-request') alarms.push('an omitted bank is shown the ids of another');
      const sent = withhold(outgoing, 'commitment');
      if (received?.type !== 'draft' || received.draft.header.slot.index > 0) return sent;
      const { header } = received.draft;
      const { epoch, slot } = header;
      const bytes = encode({ type: 'omitted', epoch, slot, draftDigest: draftDigest(header) });
      return [...sent, ...[1, 2].map((to) => ({ to, bytes, after: manifest.delta }))];
    },
  };
  runEpoch(suite, {
    banks: 8,
    holders: [1, 2],
    slow: [1, 2],
    leader: 3,
    attack,
    ...(protocol && { protocol }),
  });
  return alarms;
}

/** Returns an alarm if an input accepts a draft that has a late input, and more punctual ones than a quorum. */
function offerSpareInput(fixture: Fixture): string[] {
  const members = fixture.secrets.map((_, bank) => testBankOf(fixture, bank));
  const { schedule } = genesisChain(fixture.manifest);
  const late = members[schedule.at(-1)!]!;
  const quorum = schedule.slice(0, fixture.manifest.quorum).sort();
  const request = makeInclusionRequest(
    late.context,
    draftOf(fixture, members, quorum).decoded,
    late.commitment,
  )!;
  const { decoded, forward } = draftOf(fixture, members, [...members.keys()], 1, [request]);
  const { context, commitment } = members[schedule[1]!]!;
  const inclusion = new InclusionTracker(context);
  const refusal = checkDraft(context, forward.signedDraft, decoded.newView, decoded, commitment, inclusion);
  return refusal === null ? ['a leader can do without the attestation of an omitted voucher'] : [];
}

/**
 * Restarts an honest leader of six banks after its partial draft, which the attacker has read. The attacker then sends its
 * commitment. Returns an alarm if a second draft takes it as punctual.
 */
function commitAfterRestart(fixture: Fixture): string[] {
  const { schedule } = genesisChain(fixture.manifest);
  const [leader, late, thief] = [schedule[0]!, schedule[4]!, schedule[5]!];
  const net = new Net(fixture, {
    datasets: fixture.secrets.map((_, bank) =>
      sampleDataset({}, schedule.slice(1, 3).includes(bank) ? 5 : 4),
    ),
    delay({ from, message }, now) {
      if (message.type === 'commitment' && [late, thief].includes(from) && now < 2 * DELTA) return null;
      if (message.type === 'inclusion-request' && from === thief) return null;
      return message.type === 'refusal' ? DELTA : DELTA / 10;
    },
  }).start();
  net.run(3 * DELTA, () => net.packets('draft').length > 0);
  const { message: signedDraft } = net.packets('draft').find(({ to }) => to === thief)!;
  const { message: newView } = net.packets('new-view')[0]!;
  net.crash(leader);
  net.restart(leader);

  // The links deliver the unacknowledged commitments again.
  for (const packet of net.packets('commitment')) if (packet.from !== late) net.post(packet);
  const forward = { type: 'forward', newView, signedDraft, wantsAcknowledgement: false } as const;
  net.post({ from: thief, to: leader, message: forward });
  net.run(2 * DELTA);
  const grounds = { certificate: null, inclusionRequests: [], acknowledgements: [] };
  const refusal = { type: 'refusal', epoch: 0, slot: { view: 0, index: 0 }, ...grounds } as const;
  net.post({ from: thief, to: leader, message: refusal });
  net.run(200 * DELTA, () => net.sealed(schedule));

  if (!net.sealed(schedule)) return ['the epoch is not sealed'];
  const headers = net.packets('draft').map(({ message }) => message.draft.header);
  const isTaken = headers.some((header) => header.slot.view === 0 && electorateOf(header).includes(thief));
  return isTaken ? ['a bank that has seen ids counts as punctual'] : [];
}

/** Returns the attacks on a consortium of this protocol, which is the newest by default. */
export async function blindClaimAttacks(protocol?: number): Promise<Attacks> {
  const suite = await loadSuite();
  const version = protocol === undefined ? {} : { protocol };
  const six = await consortium(6, 1, { ...version, profile: 'guarded', parameters: { statistics: 'none' } });
  const run = (plan: Plan) => runEpoch(suite, { ...plan, ...version });
  /** Runs an attack in which the attacker's core lists the rare rows, so that only the result can show a theft. */
  const claimWithoutTags = (attack: Omit<Adversary, 'name'>, banks: number): string[] => {
    const { header, rareRows } = run({
      banks,
      holders: [0, 1, 2],
      leader: 0,
      attack: { name: 'blind', ...attack },
    });
    return header.slot.view === 0 && rareRows > 0 ? ['rows are sealed under a wrong tag'] : [];
  };
  const TWO_HOLDERS = { banks: 4, holders: [1, 2] };
  const THREE_HOLDERS = { banks: 4, holders: [1, 2, 3], leader: ATTACKER };
  return {
    'the leader claims ids from the sketches': () =>
      run({ ...TWO_HOLDERS, leader: ATTACKER, attack: adversaries.claimant }).violations,

    'a late bank claims ids from the partial draft': () =>
      run({ ...TWO_HOLDERS, leader: 3, attack: adversaries['late-claimant'] }).violations,

    'a late bank hides its claims from the holders': () =>
      run({ ...TWO_HOLDERS, leader: 3, attack: twoRequests }).violations,

    'a late bank copies the versions of both holders'() {
      const attack: Adversary = {
        name: 'blind',
        core: blindCore,
        attack: (outgoing) => withhold(outgoing, 'commitment'),
      };
      const { rareRows } = run({ banks: 4, holders: [0, 1, 2], leader: 3, attack });
      return rareRows > 0 ? ['rows are sealed under a wrong tag'] : [];
    },

    'a late bank reads the prefixes of the rows that it claims'() {
      const { table } = run({ ...TWO_HOLDERS, leader: 3, attack: adversaries['late-claimant'] });
      const isShown = table.rows.some(({ prefixes, digests }) => prefixes || digests.some(Boolean));
      return isShown ? ['a row that is closed as blind shows bits of its versions'] : [];
    },

    'the leader makes both holders late': () =>
      claimWithoutTags({ core: blindCore, accepts: ignoring(1, 2) }, 6),

    'the leader does without the attestations of both holders': () =>
      claimWithoutTags({ core: bypassingCore }, 6),

    'an omitted bank asks the other omitted banks': () => askOmittedBanks(suite, protocol),

    'a bank commits after the leader has restarted': () => commitAfterRestart(six),

    'the leader omits the vouchers of an honest bank': () =>
      run({ ...THREE_HOLDERS, attack: adversaries['omit-vouchers'] }).violations,

    'the leader relays a request with a wrong tag': () =>
      run({ ...THREE_HOLDERS, attack: relaysWrongTag }).violations,

    'the leader adds a spare input to its second draft': () => offerSpareInput(six),
  };
}
