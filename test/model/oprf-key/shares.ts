import {
  areEnoughDealers,
  newKeyReason,
  type Shareholders,
} from '../../../src/consortium/dkg/resharing-rules.js';
import { oprfThreshold } from '../../../src/consortium/manifest/oprf-terms.js';

/**
 * The rules of the OPRF key's life cycle. The first two are the protocol's own functions, and the others
 * restate what its commands do.
 */
const RULES = {
  newKeyReason,
  areEnoughDealers,
  /** The fewest of n banks whose dealings make a new key. */
  contributors: (banks: number, _faults: number) => banks,
  /** The fewest of n banks that have a share when their manifest is signed. */
  receivers: (banks: number, _faults: number) => banks,
  reshares: true,
  oneTimeKeys: true,
  erases: 'in force' as 'in force' | 'at signing' | 'never',
};
type Rules = typeof RULES;

const ignoring = (reason: RegExp): Partial<Rules> => ({
  newKeyReason: (before, after) => {
    const found = newKeyReason(before, after);
    return found && reason.test(found) ? null : found;
  },
});

/**
 * Each weakened rule, with the violation that the search must then find, or null for a rule that is only
 * defence in depth.
 */
export const WEAKENINGS: readonly (readonly [name: string, rules: Partial<Rules>, found: string | null])[] = [
  ['f dealings make a key', { contributors: (_, faults) => faults }, 'Byzantine banks made the key'],
  [
    'f banks may be left without a share',
    { receivers: (banks, faults) => banks - faults },
    'honest banks cannot evaluate the OPRF',
  ],
  [
    '2f holders reshare',
    { areEnoughDealers: ({ faults }, dealers) => dealers >= 2 * faults },
    'the key is another',
  ],
  [
    'the key stays when banks leave',
    {
      newKeyReason: (before, after) =>
        newKeyReason({ ...before, banks: before.banks.filter((bank) => after.banks.includes(bank)) }, after),
    },
    'old shares give the key',
  ],
  ['any number may join', ignoring(/new shares/), 'a forged proposal gives the key'],
  ['f may grow at will', ignoring(/old shares/), null],
  ['a successor keeps the shares', { reshares: false }, 'present shares give the key'],
  ['shares are encrypted to lasting keys', { oneTimeKeys: false }, 'present shares give the key'],
  ['old shares are kept', { erases: 'never' }, 'old shares give the key'],
  ['old shares are erased at signing', { erases: 'at signing' }, 'an abandoned successor costs the key'],
];

// The state of a bank is a mask of these flags.
/** The bank is Byzantine under the current manifest. */
const FAULTY = 1;
/** The adversary knows the bank's current share. */
const KNOWN = 2;
/** The bank has lost its share. */
const LOST = 4;
/** The bank's keystore has been stolen at some time. */
const ROBBED = 8;
/** The bank's disk has an old share that the adversary does not know. */
const OLD = 16;

interface State {
  readonly faults: number;
  readonly banks: readonly number[];
  /**
   * The number of shares that the adversary lacks of one earlier sharing of its choice. Shares of different
   * sharings cannot be combined.
   */
  readonly lacking: number;
}
type Move = readonly [what: string, to: State | string];

const count = (banks: readonly number[], bit: number): number => banks.filter((bank) => bank & bit).length;
/** Returns the values of f that this many banks allow, except f = 0, where every share is the key. */
const tolerances = (banks: number): number[] =>
  Array.from({ length: Math.ceil(banks / 3) }, (_, faults) => faults).slice(1);

/** Puts a manifest into force with as few shares as the rules allow, and returns the state or a violation. */
const inForce = (rules: Rules, state: State): State | string =>
  rules.receivers(state.banks.length, state.faults) - state.faults < oprfThreshold(state.faults)
    ? 'honest banks cannot evaluate the OPRF'
    : state;

/**
 * Returns every successor manifest that may keep the key. Any other successor starts a new key, which is an
 * initial state.
 */
function successors(rules: Rules, size: number, faults: number, most: number) {
  const all = Array.from({ length: size + most }, (_, i) => ({ id: `${i}`, identity: Uint8Array.of(i) }));
  const before: Shareholders = { faults, banks: all.slice(0, size) };
  const found = [];
  for (let leaving = 0; leaving < 1 << size; leaving++) {
    const staying = before.banks.filter((_, i) => !((leaving >> i) & 1));
    for (let joining = 0; staying.length + joining <= most; joining++)
      for (const next of tolerances(staying.length + joining))
        if (
          !rules.newKeyReason(before, {
            faults: next,
            banks: [...staying, ...all.slice(size, size + joining)],
          })
        )
          found.push({ before, leaving, joining, next });
  }
  return found;
}

function* movesOf(rules: Rules, state: State, allowed: ReturnType<typeof successors>): Generator<Move> {
  const { banks, faults, lacking } = state;
  const threshold = oprfThreshold(faults);
  for (const [i, bank] of banks.entries()) {
    yield ['a share is lost', { ...state, banks: banks.with(i, bank | LOST) }];
    if (count(banks, FAULTY) >= faults) continue;
    const robbed = (bank & ~OLD) | FAULTY | ROBBED | (bank & LOST ? 0 : KNOWN);
    yield [
      'a bank is robbed',
      { faults, banks: banks.with(i, robbed), lacking: lacking - count([bank], OLD) },
    ];
  }
  for (const { before, leaving, joining, next } of allowed) {
    const staying = banks.filter((_, i) => !((leaving >> i) & 1));
    const dealers = staying.length - count(staying, LOST);
    if (!rules.areEnoughDealers(before, dealers)) continue;
    const what = `${banks.length - staying.length} leave, ${joining} join, f = ${next}`;
    if (joining + count(banks, FAULTY) >= oprfThreshold(next))
      yield [what, 'a forged proposal gives the key'];
    if (dealers < threshold) yield [what, 'the key is another'];
    // All banks sign, except one that is Byzantine.
    const left = rules.erases === 'at signing' ? 1 : dealers;
    if (left < threshold) yield [what, 'an abandoned successor costs the key'];
    const renewed = (bank: number): number =>
      (bank & ROBBED) |
      (rules.reshares ? 0 : bank & KNOWN) |
      (!rules.oneTimeKeys && bank & ROBBED ? KNOWN : 0);
    const after = (lacking: number, old: (bank: number) => number): Move => [
      what,
      inForce(rules, {
        faults: next,
        lacking,
        banks: [...staying.map((bank) => renewed(bank) | old(bank)), ...Array(joining).fill(0)],
      }),
    ];
    // A bank that leaves gives its share to the adversary.
    const revealed = banks.filter((bank, i) => bank & KNOWN || ((leaving >> i) & 1 && !(bank & LOST))).length;
    yield after(threshold - revealed, (bank) =>
      rules.erases === 'never' && !(bank & (KNOWN | LOST)) ? OLD : 0,
    );
    yield after(lacking - count(banks, OLD) + count(staying, OLD), (bank) => bank & OLD);
  }
}

function checked(state: State | string): State | string {
  if (typeof state === 'string') return state;
  if (count(state.banks, KNOWN) >= oprfThreshold(state.faults)) return 'present shares give the key';
  return state.lacking <= 0 ? 'old shares give the key' : state;
}

/**
 * Visits every state in the life of one OPRF key, among at most `most` interchangeable banks and through any
 * number of manifests.
 *
 * @returns the number of states visited, and the first violation with a shortest run to it
 */
export function searchShares(
  most: number,
  weakened: Partial<Rules> = {},
): { states: number; found: string | null; run: string[] } {
  const rules = { ...RULES, ...weakened };
  const allowed = new Map<string, ReturnType<typeof successors>>();
  const first: Move[] = [];
  for (let size = 4; size <= most; size++)
    for (const faults of tolerances(size)) {
      allowed.set(`${size} ${faults}`, successors(rules, size, faults, most));
      const state = { faults, banks: Array(size).fill(0), lacking: Number.POSITIVE_INFINITY };
      const isByzantineKey = faults > 0 && rules.contributors(size, faults) <= faults;
      first.push([
        `${size} banks make a key, f = ${faults}`,
        isByzantineKey ? 'Byzantine banks made the key' : inForce(rules, state),
      ]);
    }
  const seen = new Set<string>();
  const open: { moves: Iterable<Move>; run: string[] }[] = [{ moves: first, run: [] }];
  for (const { moves, run } of open)
    for (const [what, to] of moves) {
      const state = checked(to);
      if (typeof state === 'string') return { states: seen.size, found: state, run: [...run, what] };
      const key = `${state.faults} ${state.lacking} ${state.banks.toSorted((a, b) => a - b)}`;
      if (seen.has(key)) continue;
      seen.add(key);
      open.push({
        moves: movesOf(rules, state, allowed.get(`${state.banks.length} ${state.faults}`)!),
        run: [...run, what],
      });
    }
  return { states: seen.size, found: null, run: [] };
}
