/**
 * Three models of a period of matching: its start, its clocks and its close. They call the real rules of `clock.ts`
 * and the log's real state machine. The order in which an honest bank states, relays and closes is restated here.
 */

import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { quorum } from '../../../src/consortium/manifest/quorum.js';
import type { SignatureSuite } from '../../../src/consortium/signing/suite.js';
import { equalBytes, joinBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import * as clock from '../../../src/matching/core/period/clock.js';
import {
  type PeriodOperation,
  periodMachine,
  periodOperation,
  type RelayedStatement,
} from '../../../src/matching/core/period/machine.js';
import { isClosed, PeriodState } from '../../../src/matching/core/period/state.js';
import {
  type PeriodStatement,
  type PeriodStatements,
  statementToSign,
} from '../../../src/matching/core/period/statement.js';
import { matchingDigest } from '../../../src/matching/core/signing.js';
import { MemoryState } from '../../matching/core/period/memory-state.js';

/** The number of states visited, and the first violation or null. */
export interface Search {
  readonly states: number;
  readonly found: string | null;
}

/** Visits every reachable state. `next` returns the successors of a state, or the property that it violates. */
function explore<S>(initial: S, keyOf: (state: S) => string, next: (state: S) => S[] | string): Search {
  const seen = new Map([[keyOf(initial), initial]]);
  for (const state of seen.values()) {
    const successors = next(state);
    if (typeof successors === 'string') return { states: seen.size, found: successors };
    for (const successor of successors) {
      const key = keyOf(successor);
      if (!seen.has(key)) seen.set(key, successor);
    }
  }
  return { states: seen.size, found: null };
}

/** The rules of a clock, which a test may replace by weaker ones. */
export type ClockRules = Pick<typeof clock, 'mayVote' | 'mayStart' | 'ticksToAdopt'>;

const filled = <T>(length: number, value: T): T[] => new Array(length).fill(value);
const unordered = (banks: readonly object[]): string =>
  banks
    .map((bank) => Object.values(bank).join())
    .sort()
    .join(' ');
/** The most that a Byzantine bank can claim. The rules are monotonic, so a smaller claim enables nothing else. */
const BOLDEST: clock.Progress = { participation: 'matches', voted: true, ticks: clock.DEADLINE };

/**
 * Checks the start. Hosts begin at any time or never, messages take any time, and Byzantine banks tell each bank
 * whatever they like. In each state with a started bank, two rounds of honest messages must start all others.
 */
export function searchStart(banks: number, faults: number, weakened: Partial<ClockRules> = {}): Search {
  type Bank = clock.Progress & { readonly started: boolean };
  const { mayVote, mayStart } = { ...clock, ...weakened };
  const thresholds = { faults, quorum: quorum(banks, faults) };
  return explore<Bank[]>(
    filled(banks - faults, { ...clock.NO_PROGRESS, started: false }),
    unordered,
    (honest) => {
      if (honest.some(({ started }) => started)) {
        const begun = honest.filter(({ participation }) => participation !== 'undecided').length;
        if (begun < thresholds.quorum - faults)
          return 'a period starts although too few honest banks have begun';
        const afterRound = honest.map((bank) => ({
          ...bank,
          voted: bank.voted || mayVote(honest, thresholds),
        }));
        if (!mayStart(afterRound, thresholds)) return 'one clock runs and the others do not start';
      }
      const heard = [...honest, ...filled(faults, BOLDEST)];
      return honest.flatMap((bank, i) => [
        honest.with(i, { ...bank, participation: 'matches' }),
        honest.with(i, { ...bank, voted: bank.voted || mayVote(heard, thresholds) }),
        honest.with(i, { ...bank, started: bank.started || mayStart(heard, thresholds) }),
      ]);
    },
  );
}

/**
 * Checks that no clock overtakes the one that started first, among four banks. Time passes in half ticks, and a bank
 * may restart or adopt the others' time at any moment.
 */
export function searchClocks(halfTicks: number, weakened: Partial<ClockRules> = {}): Search {
  interface State {
    readonly now: number;
    readonly honest: readonly { readonly ticks: number; readonly due: number }[];
  }
  const { ticksToAdopt } = { ...clock, ...weakened };
  const initial: State = { now: 0, honest: filled(3, { ticks: 0, due: 2 }) };
  return explore(
    initial,
    ({ now, honest }) => `${now} ${unordered(honest)}`,
    ({ now, honest }) => {
      if (honest.some(({ ticks }) => 2 * ticks > now)) return 'a cut-off comes early';
      const heard = [...honest.map(({ ticks }) => ({ ...BOLDEST, ticks })), BOLDEST];
      const adopted = ticksToAdopt(heard, { faults: 1, quorum: 3 });
      const successors = honest.flatMap((bank, i) => [
        { now, honest: honest.with(i, { ticks: 0, due: now + 2 }) },
        { now, honest: honest.with(i, { ...bank, ticks: Math.max(bank.ticks, adopted) }) },
      ]);
      const later = honest.map((bank) =>
        bank.due === now + 1 ? { ticks: bank.ticks + 1, due: now + 3 } : bank,
      );
      return now < halfTicks ? [...successors, { now: now + 1, honest: later }] : successors;
    },
  );
}

/** The rules of the close, which a test may change. */
export interface CloseRules {
  /** The number of `close` operations that close a period. */
  readonly closes: number;
  /** Whether `close` carries the relayed statements. */
  readonly carriesStatements: boolean;
  /** Whether the deadline leaves time for the statements that honest banks relay. */
  readonly awaitsRelays: boolean;
  readonly verifiesSignatures: boolean;
}

const CLOSE_RULES: CloseRules = {
  closes: 3,
  carriesStatements: true,
  awaitsRelays: true,
  verifiesSignatures: true,
};
const HONEST = [0, 1, 2];
const BYZANTINE = 3;

/** A state of the log, with the results of the operations that were tried on it. Null means that one failed. */
interface Log {
  readonly id: number;
  readonly state: MemoryState;
  readonly isClosed: boolean;
  readonly statements: PeriodStatements;
  readonly after: Map<PeriodOperation, (Log | null)[]>;
}

/** An honest bank's steps, in order. */
const STAGES = { matching: 0, stated: 1, relayed: 2, closed: 3 };

/**
 * Checks the close, among four banks. The log's leader is Byzantine: it orders any operation that has been submitted
 * at any time, and any number of times. The Byzantine bank states two things, closes at once, forges an honest bank's
 * statement, and replays that bank's signature from another period. The links between honest banks are timely.
 */
export function searchClose(changed: Partial<CloseRules> = {}): Search {
  interface State {
    readonly log: Log;
    /** For each honest bank, its stage and a bit for each bank whose statement its `close` carries. */
    readonly honest: readonly { readonly stage: number; readonly carries: number }[];
  }
  const rules = { ...CLOSE_RULES, ...changed };
  const banks = [...HONEST, BYZANTINE].map((bank) => ({
    id: `${bank}`,
    identity: new Uint8Array(32).fill(bank),
  }));
  const consortiumId = new Uint8Array(32);
  const manifest = { size: 4, quorum: rules.closes, consortiumId, banks } as unknown as Manifest;
  // A signature is the key and the digest. The adversary's moves below never make one under an honest key.
  const verify = (key: Uint8Array, digest: Uint8Array, signature: Uint8Array): boolean =>
    !rules.verifiesSignatures || equalBytes(signature, joinBytes([key, digest]));
  const machine = periodMachine(manifest, { identity: { verify } } as unknown as SignatureSuite);
  const layout = new PeriodState(manifest);

  const whole: PeriodStatement = { pairs: HONEST, root: consortiumId };
  const empty: PeriodStatement = { pairs: [], root: consortiumId };
  const signed = (bank: number, statement: PeriodStatement, period = 1): RelayedStatement => {
    const digest = matchingDigest(manifest, statementToSign(4, period, statement));
    return { bank, statement, signature: joinBytes([banks[bank]!.identity, digest]) };
  };
  const statement: PeriodOperation = { type: 'statement', period: 1, statement: whole };
  const closes = Array.from({ length: 8 }, (_, carries): PeriodOperation => {
    const relayed = HONEST.filter((bank) => carries & (1 << bank)).map((bank) => signed(bank, whole));
    return { type: 'close', period: 1, relayed };
  });
  const attacks: PeriodOperation[] = [
    statement,
    { type: 'statement', period: 1, statement: empty },
    { type: 'close', period: 1, relayed: [{ ...signed(BYZANTINE, empty), bank: 0 }, signed(1, empty, 2)] },
    { type: 'close', period: 2, relayed: [signed(1, empty, 2)] },
  ];
  const submittedBy = ({ stage, carries }: State['honest'][number]): PeriodOperation[] => {
    if (stage === STAGES.closed) return [statement, closes[carries]!];
    return stage >= STAGES.stated ? [statement] : [];
  };

  const logs = new Map<string, Log>();
  function logOf(state: MemoryState): Log {
    const key = [...state.values]
      .map(([name, value]) => name + toHex(value))
      .sort()
      .join();
    const log = logs.get(key) ?? {
      id: logs.size,
      state,
      isClosed: isClosed(layout.head(state), manifest),
      statements: layout.statements(state),
      after: new Map(),
    };
    logs.set(key, log);
    return log;
  }

  function execute(log: Log, bank: number, operation: PeriodOperation): Log | null {
    const results = log.after.get(operation) ?? [];
    log.after.set(operation, results);
    if (results[bank] === undefined) {
      const state = new MemoryState(new Map(log.state.values));
      const isDone = state.execute(machine, `${bank}`, periodOperation(4, operation)) === 'done';
      results[bank] = isDone ? logOf(state) : null;
    }
    return results[bank];
  }

  const ordered = ({ log, honest }: State, bank: number, operations: readonly PeriodOperation[]): State[] =>
    operations
      .flatMap((operation) => execute(log, bank, operation) ?? [])
      .map((next) => ({ log: next, honest }));

  function honestSteps({ log, honest }: State): State[] {
    const missing = HONEST.filter((bank) => !log.statements[bank]);
    const held = missing.filter((bank) => honest[bank]!.stage >= STAGES.relayed);
    return honest.flatMap(({ stage }, i) => {
      if (stage < STAGES.relayed) return [{ log, honest: honest.with(i, { stage: stage + 1, carries: 0 }) }];
      if (stage === STAGES.closed || (rules.awaitsRelays && held.length < missing.length)) return [];
      const carries = rules.carriesStatements ? held.reduce((bits, bank) => bits | (1 << bank), 0) : 0;
      return [{ log, honest: honest.with(i, { stage: STAGES.closed, carries }) }];
    });
  }

  return explore<State>(
    { log: logOf(new MemoryState()), honest: filled(3, { stage: STAGES.matching, carries: 0 }) },
    ({ log, honest }) => `${log.id} ${honest.map(({ stage, carries }) => stage + 4 * carries)}`,
    (state) => {
      const byHonest = state.honest.flatMap((bank, i) => ordered(state, i, submittedBy(bank)));
      const byAny = [...byHonest, ...ordered(state, BYZANTINE, attacks)];
      if (state.log.isClosed) {
        if (byAny.length > 0) return 'a closed period changes';
        const isWhole = (bank: number): boolean => state.log.statements[bank]?.pairs.length === 3;
        return HONEST.every(isWhole) ? [] : 'an honest pair is not confirmed';
      }
      const steps = honestSteps(state);
      return steps.length + byHonest.length === 0 ? 'the period never closes' : [...steps, ...byAny];
    },
  );
}

const votes = (all: readonly clock.Progress[]): number => all.filter(({ voted }) => voted).length;
const begun = (all: readonly clock.Progress[]): number =>
  all.filter(({ participation }) => participation !== 'undecided').length;

/** Each removed rule, with the search that lacks it and the violation that the search must find. */
export const PERIOD_WEAKENINGS: readonly (readonly [name: string, search: () => Search, found: string])[] = [
  [
    'f + 1 banks that have begun suffice for a vote',
    () => searchStart(4, 1, { mayVote: (all, { faults }) => begun(all) > faults || votes(all) > faults }),
    'a period starts although too few honest banks have begun',
  ],
  [
    'a bank joins f votes',
    () =>
      searchStart(4, 1, {
        mayVote: (all, limits) => clock.mayVote(all, limits) || votes(all) >= limits.faults,
      }),
    'a period starts although too few honest banks have begun',
  ],
  [
    'a bank does not join f + 1 votes',
    () => searchStart(4, 1, { mayVote: (all, limits) => begun(all) >= limits.quorum }),
    'one clock runs and the others do not start',
  ],
  [
    'a clock starts on 2f votes',
    () => searchStart(4, 1, { mayStart: (all, { faults }) => votes(all) >= 2 * faults }),
    'one clock runs and the others do not start',
  ],
  [
    'a bank adopts the time of f banks',
    () =>
      searchClocks(8, { ticksToAdopt: (all, limits) => clock.ticksToAdopt(all, { ...limits, faults: 0 }) }),
    'a cut-off comes early',
  ],
  [
    'a bank adopts the time without staying a tick behind',
    () => searchClocks(8, { ticksToAdopt: (all, limits) => clock.ticksToAdopt(all, limits) + 1 }),
    'a cut-off comes early',
  ],
  ['f banks can close a period', () => searchClose({ closes: 1 }), 'an honest pair is not confirmed'],
  ['all banks must close it', () => searchClose({ closes: 4 }), 'the period never closes'],
  [
    '`close` carries no statements',
    () => searchClose({ carriesStatements: false }),
    'an honest pair is not confirmed',
  ],
  [
    'the deadline is the cut-off',
    () => searchClose({ awaitsRelays: false }),
    'an honest pair is not confirmed',
  ],
  [
    'relayed statements are not verified',
    () => searchClose({ verifiesSignatures: false }),
    'an honest pair is not confirmed',
  ],
];
