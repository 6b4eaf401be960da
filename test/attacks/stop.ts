// Attacks on the choice between an epoch and a change of manifest. Four real banks run epoch 0, and their hosts say when they want to stop.

import type { VoteRoute } from '../../src/consortium/consensus/committee.js';
import { runOfStatement } from '../../src/consortium/signing/run.js';
import { decode } from '../../src/crypto/encoding/encoding.js';
import { refusalOf } from '../../src/errors/error.js';
import { logEntryCodec } from '../../src/protocol/effects/write-ahead-log.js';
import { STOP } from '../../src/protocol/model/draft/draft.js';
import type { Message, MessageOf } from '../../src/protocol/wire/messages.js';
import {
  consortium,
  DELTA,
  type NetOptions,
  others,
  type Packet,
  sampleDataset,
} from '../protocol/fixtures/network.js';
import type { Attacks } from './attack.js';
import { RunNet } from './runs.js';

const ALL = [0, 1, 2, 3];
/** The time within which a stop is decided among four banks: f + 1 views. */
const STOP_MS = 64 * DELTA;

const violation = (isViolated: unknown, text: string): string[] => (isViolated ? [text] : []);

/** Returns whether a message is a commit vote of view 0. Without those, a value is locked but not decided. */
const isFirstCommit = (message: Message): boolean =>
  message.type === 'vote' && message.phase === 'commit' && message.slot.view === 0;

/** A network whose hosts report the consents, and which loses the messages that `isLost` selects. */
export class StopNet extends RunNet {
  readonly #faults: { isLost: (message: Message) => boolean };

  constructor(...[fixture, options = {}, exports]: ConstructorParameters<typeof RunNet>) {
    const faults = { isLost: (_: Message) => false };
    const delay: NetOptions['delay'] = ({ message }) => (faults.isLost(message) ? null : DELTA / 10);
    super(fixture, { ...options, delay }, exports);
    this.#faults = faults;
  }

  lose(isLost: (message: Message) => boolean = () => false): this {
    this.#faults.isLost = isLost;
    return this;
  }

  /** Tells these banks that a quorum consents, or that it no longer does. */
  wantStop(banks: readonly number[] = ALL, isWanted = true): this {
    for (const bank of banks) this.input(bank, { type: 'want-stop', epoch: 0, isWanted });
    return this;
  }

  /** Returns the runs of the commitments in a bank's log. */
  signedRuns(bank: number): number[] {
    const codec = logEntryCodec(this.banks.length);
    return this.logs[bank]!.map((bytes) => decode(codec, bytes)).flatMap((entry) =>
      entry.type === 'signed' && entry.statement.type === 'commitment'
        ? [runOfStatement(entry.statement)]
        : [],
    );
  }

  hasStopped(bank: number): boolean {
    return this.output(bank, 'stop-decided').length > 0;
  }

  /** Runs on, and returns a violation unless these banks stop in time, and without opening anything. */
  expectStop(banks: readonly number[] = ALL): string[] {
    const haveStopped = () => banks.every((bank) => this.hasStopped(bank));
    this.run(STOP_MS, haveStopped);
    const isInTime = haveStopped();
    this.run(STOP_MS);
    return [
      ...violation(!isInTime, 'termination: the banks do not stop'),
      ...violation(this.packets('release').length > 0, 'confidentiality: a stopped epoch releases slices'),
    ];
  }
}

/** @param votes the receivers of votes. Among more than 16 banks, only the leader gets them. */
export async function stopAttacks(votes: VoteRoute = 'all'): Promise<Attacks> {
  const parameters = { statistics: 'none', maxDifferences: 32 } as const;
  const fixture = await consortium(4, 1, { parameters, votes });
  const successor = (await consortium(4, 1, { parameters, name: 'successor' })).manifest;
  const leader = new StopNet(fixture).leader(0);
  const [slow, ...followers] = others(fixture, leader) as [number, number, number];
  const prompt = [leader, ...followers];

  const signsSuccessor = (net: StopNet, bank: number): boolean =>
    !refusalOf(() => net.input(bank, { type: 'reconfigure', epoch: 0, successor }));

  /** Returns banks that have locked a draft of run 1, and have not decided it. */
  const lockedOnDraft = (): StopNet =>
    new StopNet(fixture)
      .lose(isFirstCommit)
      .move(1)
      .run(2 * DELTA);

  /** Returns banks whose views have failed for so long that each takes over 64Δ. The last one has just begun. */
  function afterLongHalt(): StopNet {
    const net = new StopNet(fixture).lose(({ type }) => type === 'commitment').move(1);
    return net.run(1000 * DELTA, () => ALL.every((bank) => net.viewOf(bank) === 8)).run(DELTA);
  }

  return {
    'banks without records want to stop'() {
      const net = new StopNet(fixture).wantStop();
      const violations = net.expectStop();
      const types = new Set(net.sent.map(({ message }) => message.type));
      return [
        ...violations,
        ...violation(`${[...types]}` !== 'stop,vote,certificate', `work: banks send ${[...types]}`),
      ];
    },

    'the proposals of the first two leaders are lost': () =>
      new StopNet(fixture)
        .lose((message) => message.type === 'stop' && message.view < 2)
        .wantStop()
        .expectStop(),

    'the consents reach the others after the proposal'() {
      const net = new StopNet(fixture)
        .move(1, [slow, ...followers])
        .wantStop([leader])
        .run(DELTA);
      const early = net.packets('vote').filter(({ from }) => from !== leader);
      return [
        ...violation(early.length > 0, 'validity: a bank votes to stop without consents'),
        ...net.wantStop().expectStop(),
        ...violation(net.viewOf(slow) > 0, 'termination: the proposal is forgotten'),
      ];
    },

    'a leader proposes to stop although nobody else wants to'() {
      const net = new StopNet(fixture)
        .wantStop([leader])
        .move(1)
        .run(2 * DELTA);
      if (ALL.some((bank) => net.hasStopped(bank))) return ['validity: one bank stops the chain'];
      return net.expectSeal(1);
    },

    'a bank proposes to stop in a view that it does not lead, or that has not begun'() {
      const net = new StopNet(fixture, { absent: [leader] }).wantStop();
      const stop = { type: 'stop', epoch: 0, view: 0, justification: null } as const;
      const next = net.leader(1);
      const [to, from] = others(fixture, leader, next) as [number, number];
      net.post({ from, to, message: stop });
      net.post({ from: next, to, message: { ...stop, view: 1 } });
      const codes = net
        .run(DELTA)
        .output(to, 'refused')
        .map(({ code }) => code);
      return [
        ...violation(`${codes}` !== 'not-the-leader,unjustified', `validity: the refusals are [${codes}]`),
        ...violation(net.packets('vote').length > 0, 'validity: a bank votes for a forged proposal'),
      ];
    },

    'a leader forges a lock on STOP'() {
      const next = new StopNet(fixture).leader(1);
      const slot = { view: 0, index: 0 };
      const forge = (packet: Packet): Packet[] => {
        if (packet.message.type !== 'new-view') return [];
        const timeouts = packet.message.justification!;
        const { signers, signature } = timeouts;
        const lock = {
          phase: 'prepare',
          epoch: 0,
          slot,
          value: STOP,
          attested: false,
          signers,
          signature,
        } as const;
        const justification = { ...timeouts, highSlots: signers.map(() => slot), certificate: lock };
        return [{ ...packet, message: { type: 'stop', epoch: 0, view: 1, justification } }];
      };
      const net = new StopNet(fixture, { byzantine: { [next]: forge } });
      net.lose((message) => message.type === 'new-view' && message.view === 0).move(1);
      const violations = net.expectSeal(1, others(fixture, next));
      const hasVoted = net
        .packets('vote')
        .some(({ message }) => (message as MessageOf<'vote'>).slot.view === 1);
      return [
        ...violation(net.packets('stop').length === 0, 'setup: nothing is forged'),
        ...violation(hasVoted, 'validity: a bank votes to stop under a forged lock'),
        ...violations,
      ];
    },

    'a leader proposes to stop to one bank, and then a draft to all'() {
      const net = new StopNet(fixture).wantStop([slow]);
      net.post({ from: leader, to: slow, message: { type: 'stop', epoch: 0, view: 0, justification: null } });
      const hasVoted = net.run(DELTA / 2).sentBy(slow, 'vote').length > 0;
      const violations = net.move(1).expectSeal(1);
      const [sealed] = net.output(slow, 'sealed');
      return [
        ...violation(
          !hasVoted || net.viewOf(slow) > 0,
          'setup: the bank does not vote to stop in the view of the draft',
        ),
        ...violation(!sealed?.inputs.includes(slow), 'inclusion: the bank that voted to stop is left out'),
        ...violation(sealed?.seal.unopened.some(Boolean), 'inclusion: its version stays closed'),
        ...violations,
      ];
    },

    'the consents arrive after a long halt': () => afterLongHalt().wantStop().expectStop(),

    'the consents come and go during a long halt'() {
      const net = afterLongHalt()
        .lose(({ type }) => type === 'commitment' || type === 'stop')
        .wantStop();
      net.wantStop(ALL, false).run(1000 * DELTA, () => net.viewOf(slow) === 12);
      const { timers } = net.input(slow, { type: 'want-stop', epoch: 0, isWanted: true })!;
      const isReset = timers.some(({ after }) => after !== null);
      return violation(isReset, 'termination: a Byzantine bank can keep the timeouts from growing');
    },

    'a leader opens its view while a bank has no records'() {
      const net = new StopNet(fixture).wantStop([slow]).move(1, prompt);
      net.run(STOP_MS, () => net.packets('omitted').length > 0).run(DELTA / 2);
      if (net.signedRuns(slow).length > 0) return ['validity: a bank commits without records'];
      const violations = net.move(1, [slow]).expectSeal(1);
      const isInput = net.output(slow, 'sealed')[0]?.inputs.includes(slow);
      return [...violations, ...violation(!isInput, 'inclusion: the late bank is left out')];
    },

    'a draft with few common claims is decided while a bank has no records': () =>
      new StopNet(fixture).wantStop([slow]).move(1, prompt).expectSeal(1),

    'a draft with many common claims is decided while a bank has no records'() {
      const net = new StopNet(fixture, {}, (_, run) => sampleDataset({ 20: run }, 200));
      net
        .wantStop([slow])
        .move(1, prompt)
        .run(STOP_MS, () => net.sealed(prompt));
      const isEarly = net.run(DELTA).sentBy(slow, 'common-sketch-request').length > 0;
      return [
        ...violation(isEarly, 'work: the bank asks for more claims than it can get'),
        ...net.move(1, [slow]).expectSeal(1),
      ];
    },

    'the consents arrive after a draft is locked, and all banks restart without records'() {
      const net = lockedOnDraft();
      for (const bank of ALL) net.restart(bank, null);
      const violations = net.wantStop().expectSeal(1);
      const isCommitted = ALL.some((bank) => net.signedRuns(bank).includes(0));
      return [...violations, ...violation(isCommitted, 'validity: a bank commits without records')];
    },

    'a bank that has rejoined without records is given a run that it has left'() {
      const net = new StopNet(fixture).lose(isFirstCommit).move(2).run(DELTA);
      net.restart(slow, null);
      const refusal = refusalOf(() => net.wantStop([slow]).move(1, [slow]));
      return violation(refusal?.code !== 'WAL_CONFLICT', 'commitment: the bank returns to an earlier run');
    },

    'the consents are withdrawn after STOP is locked, and all banks restart'() {
      const net = new StopNet(fixture).lose(isFirstCommit).wantStop().run(DELTA);
      return net.restartIn(1).expectStop();
    },

    'the consents are withdrawn before STOP is locked'() {
      const net = new StopNet(fixture)
        .lose(({ type }) => type === 'vote')
        .wantStop()
        .run(20 * DELTA);
      return net.wantStop(ALL, false).lose().run(STOP_MS).move(1).expectSeal(1);
    },

    'a bank is asked to sign a successor after its result'() {
      const net = new StopNet(fixture)
        .lose(({ type }) => type === 'result')
        .move(1)
        .run(STOP_MS);
      return [
        ...violation(net.sentBy(slow, 'result').length === 0, 'setup: the bank has signed no result'),
        ...violation(signsSuccessor(net, slow), 'exclusion: the bank signs a result and a successor'),
      ];
    },

    'a draft is decided after banks that voted for it have signed a successor'() {
      const net = new StopNet(fixture).move(1);
      net.run(STOP_MS, () =>
        [slow, ...followers].every((bank) => net.sentBy(bank, 'vote').some(isFirstCommit)),
      );
      const signers = followers.filter((bank) => signsSuccessor(net, bank));
      net.run(STOP_MS);
      return [
        ...violation(signers.length < 2, 'termination: a vote keeps a bank from signing a successor'),
        ...violation(net.output(slow, 'agreed').length === 0, 'setup: the draft is not decided'),
        ...violation(net.sealed([slow]), 'exclusion: the epoch is sealed by banks that signed a successor'),
      ];
    },
  };
}
