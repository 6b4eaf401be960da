/**
 * Every history of one key over any number of incremental epochs, among three honest banks and a Byzantine one.
 * Keys do not influence each other below the rate limit, so one key stands for all.
 *
 * The model restates the rules for claims, feeds and the base. It calls the real code that classifies a key and
 * decides what is disclosed. A record is 1 or 2, and 0 stands for the absence of the key.
 * `checkBaseRows` covers the rule by which absent banks count as holders of the base's version.
 */

import { planDisclosures } from '../../../src/protocol/model/conflict/disclosure.js';
import { classify } from '../../../src/protocol/model/conflict/key-class.js';
import { breadthFirst, type Search } from './breadth-first.js';

const FAULTS = 1;
const RECORDS = [0, 1, 2] as const;
const RULE = { faults: FAULTS, absence: 'vote' } as const;

/** The rules under test. Each weakening turns one off. */
interface Rules {
  /** After a seal, a bank recomputes its claim from its own record if the base's has changed. */
  readonly rebases: boolean;
  /** A commitment names its base, so a bank with an earlier base is no input. */
  readonly namesBase: boolean;
  /** A bank sits out until its feed has delivered everything up to the cut-off. */
  readonly awaitsWatermark: boolean;
  /** Under `private`, a bank sits out until its claims have OPRF outputs. */
  readonly awaitsOutputs: boolean;
  /** A row that an epoch leaves undecided is suspended. */
  readonly suspends: boolean;
  /** A row that an epoch decides again is no longer suspended, even if its record is the same. */
  readonly resumes: boolean;
  /** The holder threshold also applies to a key of the base. */
  readonly countsHolders: boolean;
}

const RULES: Rules = {
  rebases: true,
  namesBase: true,
  awaitsWatermark: true,
  awaitsOutputs: true,
  suspends: true,
  resumes: true,
  countsHolders: true,
};

type Violation =
  | 'a bank is counted for a record that it does not hold'
  | 'a record is disclosed whose key at most f honest banks hold'
  | 'a row that the epoch did not decide gets a receipt'
  | 'a decided row is missing from the result';

interface BankState {
  /** The record in the bank's source. */
  readonly source: number;
  /** The record in the last base that the bank has fetched. */
  readonly base: number;
  /** Whether that base is the current one. */
  readonly isCurrent: boolean;
  /** The bank's claim against that base, or null for none. */
  readonly claim: number | null;
  /** Whether the feed has delivered the source's last change. */
  readonly isDelivered: boolean;
  /** Whether the claim has its OPRF output. */
  readonly hasOutput: boolean;
}

interface State {
  readonly base: number;
  readonly isSuspended: boolean;
  /** The honest banks, sorted, because they are interchangeable. */
  readonly banks: readonly BankState[];
}

export type Profile = 'shared' | 'private';

/** Encodes a bank's state in ten bits. A record takes two, and the claim one more for null. */
function bankKey(bank: BankState): number {
  const records = ((bank.claim ?? 4) << 4) | (bank.source << 2) | bank.base;
  const flags = (Number(bank.isCurrent) << 2) | (Number(bank.isDelivered) << 1) | Number(bank.hasOutput);
  return (records << 3) | flags;
}

const stateKey = ({ base, isSuspended, banks }: State): number =>
  banks.reduce((key, bank) => key * 2 ** 10 + bankKey(bank), 2 * base + Number(isSuspended));

const sorted = (banks: readonly BankState[]): BankState[] =>
  banks.toSorted((a, b) => bankKey(a) - bankKey(b));

const claimAgainst = (base: number, own: number): number | null => (own === base ? null : own);

/** Yields what one bank can do between epochs. */
function* bankSteps(bank: BankState, base: number, profile: Profile, rules: Rules): Generator<BankState> {
  const claiming = (claim: number | null) => ({
    claim,
    hasOutput: profile === 'shared' || !claim || (claim === bank.claim && bank.hasOutput),
  });
  for (const source of RECORDS) if (source !== bank.source) yield { ...bank, source, isDelivered: false };
  // The feed delivers, or the bank restarts and reads its whole source.
  yield { ...bank, ...claiming(claimAgainst(bank.base, bank.source)), isDelivered: true };
  yield { ...bank, hasOutput: true };
  const own = bank.claim ?? (rules.rebases ? bank.base : base);
  yield { ...bank, base, isCurrent: true, ...claiming(claimAgainst(base, own)) };
}

const isReady = (bank: BankState, rules: Rules): boolean =>
  (bank.isCurrent || !rules.namesBase) &&
  (bank.isDelivered || !rules.awaitsWatermark) &&
  (bank.hasOutput || !rules.awaitsOutputs);

/**
 * Returns the records that an epoch may decide for a column, with null for none, and whether records leave their
 * banks. A disputed key may get any record, because the schema's rules can combine versions.
 */
function decisionsOn(column: readonly number[], minHolders: number) {
  if (column.every((record) => record === column[0])) return { decisions: [column[0]!], isDisclosed: false };
  const classification = classify(column, RULE);
  const row = { id: new Uint8Array(8), column, digests: [null, null, null], prefixes: null, classification };
  const table = { inputs: column.length, rows: [row] };
  const plan = planDisclosures(table, { faults: FAULTS, minHolders, rateLimit: 1 });
  if (classification.exists === false) return { decisions: [0], isDisclosed: false };
  if (plan.closed.has(row) || !classification.exists) return { decisions: [null], isDisclosed: false };
  return { decisions: classification.winner ? [classification.winner] : [null, 1, 2], isDisclosed: true };
}

/** Yields every set of inputs: the honest ones, and the Byzantine bank's record or null if it is left out. */
function* inputSets(banks: readonly BankState[]): Generator<[readonly BankState[], number | null]> {
  yield [banks, null];
  // Record 3 is one that no honest bank has, or the base's record passed off as a new version.
  for (const forged of [...RECORDS, 3]) {
    yield [banks, forged];
    for (const omitted of banks.keys()) yield [banks.filter((_, index) => index !== omitted), forged];
  }
}

function* epochs(state: State, profile: Profile, rules: Rules): Generator<State | Violation> {
  for (const [honest, forged] of inputSets(state.banks)) {
    if (!honest.every((bank) => isReady(bank, rules))) continue;
    const votes = honest.map((bank) => (bank.hasOutput ? bank.claim : null) ?? state.base);
    if (votes.some((vote, index) => vote !== honest[index]!.source))
      yield 'a bank is counted for a record that it does not hold';
    const hasThreshold = profile === 'private' && (rules.countsHolders || state.base === 0);
    const column = forged === null ? votes : [...votes, forged];
    const { decisions, isDisclosed } = decisionsOn(column, hasThreshold ? 2 * FAULTS + 1 : 0);
    if (profile === 'private' && isDisclosed && votes.filter((vote) => vote > 0).length <= FAULTS)
      yield 'a record is disclosed whose key at most f honest banks hold';
    for (const decided of decisions) yield seal(state, decided, rules);
  }
}

/** Returns the state after an epoch that decided this record. Null stands for undecided or partial. */
function seal(state: State, decided: number | null, rules: Rules): State | Violation {
  const base = decided ?? state.base;
  const staysSuspended = !rules.resumes && state.isSuspended && base === state.base;
  const isSuspended = base > 0 && (decided === null ? rules.suspends : staysSuspended);
  const hasReceipt = base > 0 && !isSuspended;
  if (hasReceipt && decided === null) return 'a row that the epoch did not decide gets a receipt';
  if (!hasReceipt && decided) return 'a decided row is missing from the result';
  return { base, isSuspended, banks: sorted(state.banks.map((bank) => ({ ...bank, isCurrent: false }))) };
}

/** Explores all histories. The search is complete: it has no bound on the number of epochs. */
export function searchHistories(profile: Profile, weakened: Partial<Rules> = {}): Search<Violation> {
  const rules = { ...RULES, ...weakened };
  const fresh = { source: 0, base: 0, isCurrent: true, claim: null, isDelivered: true, hasOutput: true };
  const initial: State = { base: 0, isSuspended: false, banks: [fresh, fresh, fresh] };
  function* successors(state: State): Generator<State | Violation> {
    for (const [index, bank] of state.banks.entries())
      for (const next of bankSteps(bank, state.base, profile, rules))
        yield { ...state, banks: sorted(state.banks.map((each, at) => (at === index ? next : each))) };
    yield* epochs(state, profile, rules);
    // A successor that keeps the table may replace a bank by a new one, which has no base yet.
    for (const index of state.banks.keys())
      yield { ...state, banks: sorted(state.banks.with(index, { ...fresh, isCurrent: false })) };
    // The next base is empty if the tombstones outnumber the rows, or a successor starts empty.
    yield {
      base: 0,
      isSuspended: false,
      banks: sorted(state.banks.map((bank) => ({ ...bank, isCurrent: false }))),
    };
  }
  return breadthFirst<State, Violation>(initial, successors, stateKey);
}

const MISCOUNTED = 'a bank is counted for a record that it does not hold';

/** Each rule turned off, with the profile under which that matters and the violation that it must cause. */
export const HISTORY_WEAKENINGS: readonly (readonly [string, Profile, Partial<Rules>, Violation])[] = [
  ['a bank without a claim follows the base', 'shared', { rebases: false }, MISCOUNTED],
  ['a commitment does not name its base', 'shared', { namesBase: false }, MISCOUNTED],
  ['a bank does not wait for its watermark', 'shared', { awaitsWatermark: false }, MISCOUNTED],
  ['a claim without an OPRF output is left out', 'private', { awaitsOutputs: false }, MISCOUNTED],
  [
    'an undecided row is not suspended',
    'shared',
    { suspends: false },
    'a row that the epoch did not decide gets a receipt',
  ],
  [
    'an unchanged row stays suspended',
    'shared',
    { resumes: false },
    'a decided row is missing from the result',
  ],
  [
    'keys of the base have no holder threshold',
    'private',
    { countsHolders: false },
    'a record is disclosed whose key at most f honest banks hold',
  ],
];
