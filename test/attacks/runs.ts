// Attacks on runs, and on what a leader learns. Four real banks run one epoch, whose hosts move them between runs.

import { manifestDocument } from '../../src/consortium/manifest/documents.js';
import { equalBytes } from '../../src/crypto/encoding/bytes.js';
import { Dataset } from '../../src/data/records/dataset.js';
import { partition } from '../../src/data/schema/partition.js';
import { refusalOf } from '../../src/errors/error.js';
import type { Effects, Input } from '../../src/protocol/effects/effects.js';
import {
  commitmentStatement,
  type SignedCommitment,
} from '../../src/protocol/model/commitment/commitment.js';
import { commitmentsDigest, proposalStatement } from '../../src/protocol/model/draft/draft.js';
import { checkEvidence } from '../../src/protocol/model/evidence/evidence.js';
import type { Evidence } from '../../src/protocol/model/evidence/format.js';
import { badShares } from '../../src/protocol/model/evidence/slice-evidence.js';
import { sortedRows } from '../../src/protocol/model/outcome/result.js';
import { sealDocument } from '../../src/protocol/model/seal/documents.js';
import { checkPartitionSeals } from '../../src/protocol/model/seal/partitions.js';
import { headerOf } from '../../src/protocol/steps/escrow/slice-store.js';
import type { Message, MessageOf } from '../../src/protocol/wire/messages.js';
import { signDraft } from '../protocol/fixtures/drafting.js';
import {
  DELTA,
  dealingConsortium,
  type Fixture,
  Net,
  type NetOptions,
  others,
  type Packet,
  sampleDataset,
} from '../protocol/fixtures/network.js';
import type { Attacks } from './attack.js';

const ALL = [0, 1, 2, 3];
/** The id of the record whose amount is the run, in the datasets of {@link changing}. */
const BALANCE = 20;
/** Long enough for several views. */
const LONG = 200 * DELTA;

type Exports = (bank: number, run: number) => Dataset;
const changing: Exports = (bank, run) => sampleDataset({ [bank]: 7, [BALANCE]: run });
const unchanging: Exports = (bank) => sampleDataset({ [bank]: 7 });

/** A network whose hosts name runs, and keep the records of exactly the runs that their banks need. */
export class RunNet extends Net {
  readonly #runs = new Map<number, number>();
  readonly stored = ALL.map(() => new Map<number, Dataset>());

  constructor(
    fixture: Fixture,
    options: NetOptions = {},
    private readonly exports: Exports = changing,
  ) {
    super(fixture, options);
  }

  /** Starts a run at these banks, or moves them to it. */
  move(run: number, banks = ALL): this {
    for (const bank of banks) {
      this.#runs.set(bank, run);
      this.input(bank, { type: 'start', dataset: this.exports(bank, run) });
    }
    return this;
  }

  /** Withdraws the records of a run at these banks. */
  withdraw(run: number, banks = ALL): this {
    for (const bank of banks) this.input(bank, { type: 'withdraw', epoch: 0, run });
    return this;
  }

  /** Restarts these banks from their logs, in this run. */
  restartIn(run: number, banks = ALL): this {
    for (const bank of banks) {
      this.#runs.set(bank, run);
      this.restart(bank, this.exports(bank, run));
    }
    return this;
  }

  override input(bank: number, input: Input): Effects | null {
    const stored = this.stored[bank]!;
    const run = this.#runs.get(bank)!;
    if (input.type === 'start') {
      for (const kept of stored.keys()) if (!this.banks[bank]!.neededRuns.includes(kept)) stored.delete(kept);
      stored.set(run, input.dataset!);
    }
    const effects = super.input(bank, input.type === 'start' ? { ...input, run } : input);
    for (const output of effects?.output ?? [])
      if (output.type === 'records-request')
        this.input(bank, { ...output, type: 'stored-records', dataset: stored.get(output.run) ?? null });
    return effects;
  }

  /** Returns the view that a bank has entered last. */
  viewOf(bank: number): number {
    return this.output(bank, 'view').at(-1)!.view;
  }

  /** Returns the messages of one type that a bank has sent. */
  sentBy<T extends Message['type']>(bank: number, type: T): MessageOf<T>[] {
    return this.packets(type).flatMap(({ from, message }) =>
      from === bank ? [message as MessageOf<T>] : [],
    );
  }

  /** Runs on, and returns a violation unless these banks seal this run with its balance and accuse nobody. */
  expectSeal(run: number, banks = ALL): string[] {
    this.run(LONG, () => this.sealed(banks));
    return banks.flatMap((bank) => {
      const [sealed] = this.output(bank, 'sealed');
      if (!sealed?.outcome) return [`termination: bank ${bank} has no result`];
      const balance = sortedRows(sealed.outcome).find(({ values }) => values[0] === BigInt(BALANCE))
        ?.values[1];
      if (sealed.seal.header.run !== run || balance !== BigInt(run))
        return [`freshness: bank ${bank} seals run ${sealed.seal.header.run} with the balance ${balance}`];
      const accusations = [...this.output(bank, 'evidence'), ...this.output(bank, 'suspected')];
      return violation(accusations.length > 0, `integrity: bank ${bank} accuses another`);
    });
  }
}

const violation = (isViolated: boolean, text: string): string[] => (isViolated ? [text] : []);

/** Returns network options that lose the selected messages. */
const losing = (isLost: (packet: Packet, now: number) => boolean): NetOptions => ({
  delay: (packet, now) => (isLost(packet, now) ? null : 100),
});

const isCommitVote = (message: Message): boolean => message.type === 'vote' && message.phase === 'commit';

export async function runAttacks(): Promise<Attacks> {
  const fixture = await dealingConsortium(4, 1);
  const { manifest, suite } = fixture;
  const leader = new Net(fixture).leader(0);
  const [first, second, third] = others(fixture, leader) as [number, number, number];

  const signed = (commitment: SignedCommitment): SignedCommitment => ({
    ...commitment,
    signature: fixture.sign(commitment.bank, commitmentStatement(commitment)),
  });
  const verifies = (evidence: Evidence): boolean =>
    !refusalOf(() => checkEvidence(manifest, evidence, suite));
  /** Returns the message with which a bank answers the first leader when all banks are in this run. */
  const answerIn = (run: number, bank: number, exports = changing): MessageOf<'commitment'> =>
    new RunNet(fixture, {}, exports).move(run).run(150).sentBy(bank, 'commitment')[0]!;
  /** Returns evidence that a bank signed two proposals in a later slot. */
  const proofAgainst = (accused: number): Message => {
    const [one, other] = [1, 2].map((byte) => {
      const statement = proposalStatement(0, { view: 9, index: 0 }, new Uint8Array(32).fill(byte));
      return { statement, signature: fixture.sign(accused, statement) };
    });
    return { type: 'evidence', evidence: { kind: 'equivocation', accused, first: one!, second: other! } };
  };
  /** Returns a network in which a value of run 1 is locked, and no commit vote arrives for a while. */
  const locked = (inputs = ALL): RunNet =>
    new RunNet(
      fixture,
      losing(({ message }, now) => isCommitVote(message) && now < 8 * DELTA),
    )
      .move(1, inputs)
      .run(8 * DELTA);
  /** Returns a network whose banks withdraw their records before the first leader's message arrives. */
  const withoutRecords = (): RunNet => new RunNet(fixture).move(1).withdraw(1);
  /** In run 1 the leader differs from everybody on so many keys that it must ask for further symbols. */
  const farLeader: Exports = (bank, run) => {
    const shifted = bank === leader && run === 1 ? Array.from({ length: 200 }, (_, i) => [i, -i]) : [];
    return sampleDataset({ ...Object.fromEntries(shifted), [BALANCE]: run }, 200);
  };

  const partitions = await Promise.all(
    partition(manifest.schema, 2, ['100']).map((schema) => dealingConsortium(1, 0, { schema })),
  );
  /** Seals each of two partitions in its run, and returns the code with which the verifier refuses them. */
  const refusalOfRuns = (...runs: number[]) => {
    const parts = partitions.map((part, index) => {
      const net = new RunNet(part, {}, () => Dataset.fromRecords(part.manifest.schema, []));
      const { seal } = net.move(runs[index]!, [0]).run(LONG).output(0, 'sealed')[0]!;
      return { manifest: manifestDocument(part.manifest), seal: sealDocument(part.manifest, seal) };
    });
    return refusalOf(() => checkPartitionSeals(partitions[0]!.manifest, parts, suite))?.code;
  };

  return {
    'partitions of two cuts are combined': () => [
      ...violation(refusalOfRuns(60_000, 61_000) !== 'PARTITION_CUT', 'integrity: a mixture verifies'),
      ...violation(refusalOfRuns(60_000, 60_001) !== undefined, 'termination: a retry is refused'),
    ],

    'partitions that were requested in one minute are combined': () =>
      violation(refusalOfRuns(60_500, 60_500) !== 'PARTITION_CUT', 'integrity: a mixture verifies'),

    'two banks wait in an old run until the others return'() {
      const net = new RunNet(fixture).move(1, [leader, first]).run(LONG);
      return net.move(2).expectSeal(2);
    },

    'banks that were cut off meet again after they have withdrawn their records'() {
      const isCutOff = (_: Packet, now: number): boolean => now < 40 * DELTA;
      const net = new RunNet(fixture, losing(isCutOff)).move(1).run(35 * DELTA);
      const before = net.packets('commitment').length + net.packets('new-view').length;
      net.withdraw(1).run(LONG);
      const after = net.packets('commitment').length + net.packets('new-view').length;
      const movedAt = net.now;
      return [
        ...violation(after > before, 'freshness: withdrawn records are offered'),
        ...net.move(2).expectSeal(2),
        ...violation(net.now > movedAt + 3 * DELTA, 'termination: the later run waits for a later view'),
      ];
    },

    'all banks are without records for a long time'() {
      const net = withoutRecords().run(LONG);
      return [
        ...violation(net.viewOf(first) > 1, 'termination: the timeouts grow while no view can succeed'),
        ...net.move(2).expectSeal(2),
      ];
    },

    'the records return just before a paused view would time out'() {
      const next = new Net(fixture).leader(1);
      // The timer for the new-view message is set again every 3Δ, and the leader is 2Δ late.
      const endsView = [0, 1, 2].some((delay) => {
        const late = withoutRecords().run((50 + delay) * DELTA);
        late.move(2, others(fixture, next)).run(2 * DELTA);
        return late.move(2, [next]).expectSeal(2).length > 0 || late.viewOf(first) > 1;
      });
      return violation(endsView, 'termination: a resumed view lacks its full time');
    },

    'short runs follow each other under a leader without records'() {
      const net = withoutRecords().run(LONG);
      const banks = others(fixture, net.leader(1));
      for (let run = 2; run < 8; run++) net.move(run, banks).run(DELTA).withdraw(run, banks);
      return violation(net.viewOf(banks[0]!) < 2, 'termination: the view never ends');
    },

    'a bank without records misses a whole epoch'() {
      const net = new RunNet(
        fixture,
        losing(({ from, to }, now) => from !== to && [from, to].includes(first) && now < 100 * DELTA),
      );
      return net.move(1).withdraw(1, [first]).expectSeal(1);
    },

    'a value is locked, and banks without records lose its first reproposal'() {
      const isLost = ({ message }: Packet, now: number): boolean =>
        (isCommitVote(message) && now < 8 * DELTA) || (message.type === 'new-view' && message.view === 1);
      return new RunNet(fixture, losing(isLost))
        .move(1)
        .run(8 * DELTA)
        .withdraw(1)
        .expectSeal(1);
    },

    'a bank withdraws its records before it has committed to them'() {
      const net = new RunNet(fixture).move(1).withdraw(1, [first]);
      const violations = net.expectSeal(1);
      const offers = [...net.sentBy(first, 'commitment'), ...net.sentBy(first, 'inclusion-request')];
      return [...violation(offers.length > 0, 'freshness: withdrawn records are offered'), ...violations];
    },

    'a follower or the leader starts a run that it has already withdrawn': () =>
      [first, leader].flatMap((bank) => {
        const net = new RunNet(fixture).withdraw(1, [bank]).move(1);
        const violations = net.expectSeal(1);
        const types = ['new-view', 'commitment', 'draft', 'inclusion-request', 'slices'] as const;
        const isOffered = types.some((type) => net.sentBy(bank, type).length > 0);
        return [...violation(isOffered, 'freshness: withdrawn records are offered'), ...violations];
      }),

    'a value is locked, and all banks withdraw their records': () => locked().withdraw(1).expectSeal(1),

    'the banks are split between two runs for several views'() {
      const net = new RunNet(fixture)
        .move(1, [leader, first])
        .move(2, [second, third])
        .run(30 * DELTA);
      return [
        ...violation(net.packets('draft').length > 0, 'freshness: two runs meet'),
        ...net.move(3).expectSeal(3),
      ];
    },

    'a run starts before the new-view message arrives'() {
      const net = new RunNet(fixture).move(1, [first, second, third]).move(2);
      const violations = net.expectSeal(2);
      return [
        ...violations,
        ...violation(net.banks[first]!.run !== 2 || net.now > 3 * DELTA, 'termination: a view is lost'),
      ];
    },

    'runs follow each other faster than a view ends'() {
      const net = new RunNet(fixture);
      for (let run = 1; run < 20 && !net.sealed([leader]); run++)
        net
          .move(
            run,
            ALL.filter((bank) => !net.sealed([bank])),
          )
          .run(250);
      const kept = Math.max(...net.stored.map(({ size }) => size));
      return [...net.expectSeal(1), ...violation(kept > 3, `memory: ${kept} runs are stored`)];
    },

    'a value is locked, and all banks restart in later runs': () =>
      locked().restartIn(2).restartIn(3).expectSeal(1),

    'an input of the locked value has lost its records'() {
      const net = locked([leader, first, second]);
      net.stored[first]!.clear();
      net
        .restartIn(2, [first])
        .move(2, [third])
        .run(LONG, () => net.output(first, 'agreed').length > 0);
      net.run(3 * DELTA);
      // The bank that was left out asks for every common record that it can name.
      const request = net.packets('fetch').find(({ from }) => from === third);
      if (request) net.post({ ...request, to: first });
      net.run(LONG);
      return [
        ...violation(!request, 'setup: no records were fetched'),
        ...violation(
          net.output(first, 'reconcile-by-rules').length > 0,
          'result: it is computed from a later run',
        ),
        ...violation(hasSentBalance(net, first), 'confidentiality: a record of a later run is sent'),
        ...net.expectSeal(1, [leader, second, third]),
      ];
    },

    'a host returns to an earlier run after a restart'() {
      const net = new RunNet(fixture).move(2, [leader]);
      const refusal = refusalOf(() => net.restartIn(1, [leader]));
      return violation(refusal?.code !== 'WAL_CONFLICT', 'freshness: the bank is back in run 1');
    },

    'a leader replays the draft of a run that the banks have left'() {
      const old = new RunNet(fixture, {}, unchanging).move(1).run(250);
      const net = new RunNet(fixture, {}, unchanging).move(2, [first, second, third]);
      for (const packet of [...old.packets('new-view'), ...old.packets('draft')]) net.post(packet);
      net.run(8 * DELTA);
      const replies = [...net.packets('vote'), ...net.packets('slices')];
      const refusal = net.output(first, 'refused').at(-1)?.code;
      return [
        ...violation(replies.length > 0, 'freshness: a bank works on the old draft'),
        ...violation(refusal !== 'other-run', `freshness: the old draft is examined (${refusal})`),
      ];
    },

    'a quorum in an earlier run asks a later bank for its vote'() {
      // The attestations differ, so the leader puts the agreed slices to a vote of all banks.
      const options = losing(
        ({ from, to, message }) => message.type === 'slices' && from === first && to === second,
      );
      const net = new RunNet(fixture, options).move(1, [leader, first, second]).move(2, [third]);
      const violations = net.expectSeal(1);
      const hasVoted = net.sentBy(third, 'vote').some(({ phase }) => phase === 'prepare');
      return [
        ...violations,
        ...violation(net.packets('proposal').length === 0, 'setup: the slices were not put to a vote'),
        ...violation(hasVoted, 'freshness: the later bank votes for an unlocked draft'),
        ...violation(net.sentBy(third, 'inclusion-request').length > 0, 'freshness: it requests inclusion'),
      ];
    },

    'a leader lists a commitment of another run'() {
      const mix = (packet: Packet): Packet[] => {
        if (packet.message.type !== 'draft') return packet.message.type === 'new-view' ? [packet] : [];
        const { draft } = packet.message;
        const commitments = draft.commitments.with(
          leader,
          signed({ ...answerIn(1, first).commitment, ...draft.commitments[leader], bank: leader }),
        );
        const header = {
          ...draft.header,
          commitmentsDigest: commitmentsDigest(commitments, draft.openingSum),
        };
        const { forward } = signDraft(fixture, { ...draft, header, commitments });
        return [{ ...packet, message: { type: 'draft', ...forward.signedDraft } }];
      };
      const net = new RunNet(fixture, { byzantine: { [leader]: mix } }).move(2).run(6 * DELTA);
      return violation(net.sentBy(first, 'vote').length > 0, 'freshness: a mixed draft is attested');
    },

    'a sketch of one run is presented with the commitment of another'() {
      const { sketch } = answerIn(1, first, unchanging);
      const swap = (packet: Packet): Packet[] => [
        packet.message.type === 'commitment' ? { ...packet, message: { ...packet.message, sketch } } : packet,
      ];
      const net = new RunNet(fixture, { byzantine: { [first]: swap } }, unchanging).move(2).run(250);
      const { inputs } = net.sentBy(leader, 'draft')[0]!.draft.header;
      return violation(inputs.includes(first), 'freshness: the old sketch vouches for a column');
    },

    'a bank requests inclusion with a commitment of another run'() {
      const tamper = (packet: Packet): Packet[] => {
        const { message } = packet;
        if (message.type !== 'inclusion-request') return [];
        return [
          { ...packet, message: { ...message, commitment: signed({ ...message.commitment, run: 1 }) } },
        ];
      };
      const net = new RunNet(fixture, { byzantine: { [first]: tamper } }).move(2);
      const violations = net.expectSeal(2, [leader, second, third]);
      return [
        ...violations,
        ...violation(net.now > 10 * DELTA, 'termination: an honest leader loses its view'),
      ];
    },

    'a bank names endless runs'() {
      // A leader that remembered these commitments would find the pairs that conflict.
      const flood = (packet: Packet): Packet[] => {
        const { message } = packet;
        if (message.type !== 'commitment') return [packet];
        const madeUp = Array.from({ length: 20 }, (_, i) =>
          signed({ ...message.commitment, run: Number.MAX_SAFE_INTEGER - (i >> 1), records: i }),
        );
        return [...madeUp.map((commitment) => ({ ...packet, message: { ...message, commitment } })), packet];
      };
      const net = new RunNet(fixture, { byzantine: { [first]: flood } }).move(1);
      const violations = net.expectSeal(1);
      const isRemembered = net.output(leader, 'evidence').length > 0;
      return isRemembered ? ['memory: commitments of made-up runs are remembered'] : violations;
    },

    'commitments of one run and of two runs are offered as evidence'() {
      const { commitment } = answerIn(1, first);
      const proves = (other: Partial<SignedCommitment>): boolean => {
        const [one, two] = [commitment, signed({ ...commitment, ...other })].map((each) => ({
          statement: commitmentStatement(each),
          signature: each.signature,
        }));
        return verifies({ kind: 'equivocation', accused: first, first: one!, second: two! });
      };
      return [
        ...violation(proves({ run: 2 }) || proves({ run: 0 }), 'integrity: two runs count as equivocation'),
        ...violation(!proves({ records: 1 }), 'accountability: two commitments of one run prove nothing'),
      ];
    },

    'honest slices are offered as evidence beside a commitment of another run'() {
      const net = new RunNet(fixture).move(2).run(350);
      const { decoded } = signDraft(fixture, net.sentBy(leader, 'draft')[0]!.draft);
      const { dispersal } = net.sentBy(first, 'slices')[0]!;
      const header = headerOf(decoded, first, dispersal);
      const { commitment } = answerIn(1, first);
      const isFramed = [header, { ...header, commitment: commitment.statistics }].some((each) =>
        verifies(badShares({ header: each, signature: dispersal.signature })),
      );
      return violation(isFramed, 'integrity: an honest dealer is proven faulty');
    },

    'a leader compares the commitments of two runs'() {
      const [one, two] = [1, 2].map((run) => answerIn(run, first, unchanging).commitment);
      const isLinked = equalBytes(one!.statistics, two!.statistics);
      return violation(isLinked, 'confidentiality: secrets repeat in another run');
    },

    'an honest leader differs in one run and not in the next'() {
      const options = losing(
        ({ message }, now) => ['draft', 'forward'].includes(message.type) && now < 6 * DELTA,
      );
      const net = new RunNet(fixture, options, farLeader).move(1).run(DELTA);
      const wasAsked = net.packets('sketch').length > 0;
      return [...violation(!wasAsked, 'setup: no symbols were requested'), ...net.move(2).expectSeal(2)];
    },

    'a leader restarts in its view with a later run'() {
      const farInBothRuns: Exports = (bank, run) => {
        const shifted = bank === leader ? Array.from({ length: 200 }, (_, i) => [i, -i - run]) : [];
        return sampleDataset({ ...Object.fromEntries(shifted), [BALANCE]: run }, 200);
      };
      const options = losing(({ message }, now) => message.type === 'sketch' && now < DELTA);
      const net = new RunNet(fixture, options, farInBothRuns).move(1).run(250);
      const requestsOf = () => net.sentBy(leader, 'sketch-request').filter(({ view }) => view === 0).length;
      const before = requestsOf();
      net.restartIn(2, [leader]).move(2, [first, second, third]);
      net.post({ from: first, to: leader, message: answerIn(2, first, farInBothRuns) });
      net.run(DELTA);
      return [
        ...violation(before === 0, 'setup: no symbols were requested'),
        ...violation(requestsOf() > before, 'confidentiality: it reveals two datasets under one sketch key'),
        ...net.expectSeal(2),
      ];
    },

    'a leader that is proven faulty asks for a sketch'() {
      const net = new RunNet(fixture).move(1, [first, second, third]);
      net.post({ from: second, to: first, message: proofAgainst(leader) });
      net.run(150).move(1, [leader]).run(DELTA);
      return violation(
        net.sentBy(first, 'commitment').some(({ sketch }) => sketch.view === 0),
        'confidentiality: it gets a sketch',
      );
    },

    'a leader asks for further symbols after it is proven faulty'() {
      const net = new RunNet(fixture, {}, farLeader).move(1).run(150);
      net.post({ from: second, to: first, message: proofAgainst(leader) });
      net.run(300);
      return [
        ...violation(net.sentBy(second, 'sketch').length === 0, 'setup: no symbols were requested'),
        ...violation(net.sentBy(first, 'sketch').length > 0, 'confidentiality: it gets further symbols'),
      ];
    },

    'a leader that is proven faulty asks for an inclusion request'() {
      const options = losing(({ from, to, message }) => {
        if (from === first) return message.type !== 'forward-request';
        return message.type !== 'evidence' && to === first && from !== leader;
      });
      const net = new RunNet(fixture, options).move(1).run(150);
      net.post({ from: second, to: first, message: proofAgainst(leader) });
      net.run(3 * DELTA);
      return [
        ...violation(net.sentBy(leader, 'forward').length === 0, 'setup: the draft was not forwarded'),
        ...violation(
          net.sentBy(first, 'inclusion-request').length > 0,
          'confidentiality: it gets the symbols',
        ),
      ];
    },
  };

  function hasSentBalance(net: RunNet, bank: number): boolean {
    const later = changing(bank, 2).entries.find(({ values }) => values[0] === BigInt(BALANCE))!;
    return net
      .sentBy(bank, 'records')
      .some(({ records }) => records.some((record) => equalBytes(record, later.bytes)));
  }
}
