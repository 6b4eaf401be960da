// Draws honest banks whose files have gross faults as well as slips.
import { Random } from '../../../src/virtual/random.js';
import { AUTHORITY, type Cells, type Files, RULES, type Terms } from './oracle.js';

type Row = readonly [key: number, cells: Cells];

const shifted = (cells: Cells, by: number): Cells => ({
  ...cells,
  amount: String(Number(cells.amount) + by),
});

/** The ways in which a bank's file can come from the right rows. */
const FAULTS = {
  none: (rows) => rows,
  slips: (rows, random) =>
    rows
      .filter(() => !random.chance(0.05))
      .map(([key, cells]) => [key, random.chance(0.1) ? shifted(cells, random.pick([-1, 1, 2, 50])) : cells]),
  empty: () => [],
  cut: (rows) => rows.slice(0, rows.length >> 1),
  'wholly wrong': (rows, random) =>
    rows.map(([key]) => [key, { amount: String(random.int(90)), currency: 'JPY', day: '2026-03-03' }]),
  disjoint: (rows) => rows.map(([key, cells]) => [key + 10_000, cells]),
  yesterday: (rows) => rows.map(([key, cells]) => [key - 2, { ...shifted(cells, -3), day: '2026-03-01' }]),
  'wrong column': (rows) => rows.map(([key, cells]) => [key, shifted(cells, 9000)]),
  rounding: (rows, random) => rows.map(([key, cells]) => [key, shifted(cells, random.int(2))]),
} satisfies Record<string, (rows: Row[], random: Random) => Row[]>;

/** The faults whose values can be composed into a record that no sound file has. */
const CURRENCY_FAULTS = {
  'in yen': (rows) => rows.map(([key, cells]) => [key, { ...shifted(cells, 15_000), currency: 'JPY' }]),
  'yen as euros': (rows) => rows.map(([key, cells]) => [key, shifted(cells, 15_000)]),
  'euros as yen': (rows) => rows.map(([key, cells]) => [key, { ...cells, currency: 'JPY' }]),
  'in yen tomorrow': (rows) =>
    rows.map(([key, cells]) => [key, { ...shifted(cells, 15_000), currency: 'JPY', day: '2026-03-03' }]),
} satisfies Record<string, (rows: Row[]) => Row[]>;

const ALL_FAULTS = { ...FAULTS, ...CURRENCY_FAULTS };

type Fault = keyof typeof ALL_FAULTS;

/** The events of one epoch. */
export interface Day {
  /** The fault of each bank's file. */
  readonly faults: readonly Fault[];
  /** The trouble of one bank's node. */
  readonly trouble?: {
    readonly bank: number;
    readonly kind: 'down' | 'late' | 'too different' | 'collapsed';
  };
}

export interface Scenario extends Terms {
  readonly seed: number;
  readonly rows: number;
  readonly days: readonly Day[];
  /** An explicit disclosure rate limit. */
  readonly rateLimit?: number;
  /** The bank whose file has another header for the currency, which is then a field that abstains if it is empty. */
  readonly renamingBank?: number;
  /** The bank whose file in a dry run has one more row: a copy of its first under `vote`, and otherwise an unreadable one. */
  readonly carelessBank?: number;
  /** The bank whose node has no `minRows`, and so refuses a collapsed file. The others offer any file. */
  readonly guardedBank?: number;
}

export const nameOf = (bank: number): string => `bank-${bank}`;

function drawFaults(random: Random, banks: number): Fault[] {
  const draw = () => random.pick(Object.keys(FAULTS) as Fault[]);
  const common = draw();
  const kind = random.pick(['one', 'one', 'even split', 'mixed']);
  const affected = kind === 'one' ? 1 : banks >> 1;
  const faultOf = (bank: number): Fault => (bank < affected ? common : 'none');
  return random.shuffle(
    Array.from({ length: banks }, (_, bank) =>
      kind === 'mixed' && random.chance(0.5) ? draw() : faultOf(bank),
    ),
  );
}

/** Splits the banks between two currencies, apart from one or two that take a value from each side. */
function drawCurrencyFaults(random: Random, banks: number): Fault[] {
  const mixers = 1 + random.int(banks < 7 ? 1 : 2);
  const mixed = random.pick(['yen as euros', 'euros as yen'] as const);
  const sides = [
    () => random.pick(['none', 'none', 'rounding'] as const),
    () => random.pick(['in yen', 'in yen', 'in yen tomorrow'] as const),
  ];
  return random.shuffle(
    Array.from({ length: banks }, (_, bank) => (bank < mixers ? mixed : sides[bank % 2]!())),
  );
}

/** Draws a dry run. Among 3f + 3 banks a leader can leave one out without objection, so those sizes are more frequent. */
export function drawDryRun(seed: number, sizes = [2, 3, 3, 3, 4, 4, 5, 6, 6, 7, 8, 9, 10]): Scenario {
  const random = new Random(`verdicts ${seed}`);
  const banks = random.pick(sizes);
  const most = Math.floor((banks - 1) / 3);
  const faults = random.chance(0.7) ? most : random.int(most + 1);
  const profile =
    faults > 0 ? random.pick(['shared', 'shared', 'guarded', 'guarded', 'private'] as const) : 'shared';
  const rule = random.pick(RULES);
  // The OPRF makes large tables slow.
  const isLarge = random.chance(profile === 'private' ? 0.05 : 0.6);
  const scenario: Scenario = {
    seed,
    faults,
    profile,
    rule,
    tolerance: rule === 'median' ? random.int(2) : 0,
    absence: random.pick(['vote', 'abstain'] as const),
    rows: isLarge ? 257 + random.int(344) : random.int(25),
    days: [{ faults: drawFaults(random, banks) }],
    ...(random.chance(0.15) && { rateLimit: 1 + random.int(10) }),
    ...(random.chance(0.3) && { renamingBank: random.int(banks) }),
    ...(random.chance(0.3) && { carelessBank: random.int(banks) }),
  };

  const composing = new Random(`composed rows ${seed}`);
  return {
    ...scenario,
    ...(banks > 2 && composing.chance(0.3) && { days: [{ faults: drawCurrencyFaults(composing, banks) }] }),
  };
}

/** Draws several epochs of nodes. Faults often last, and on the last day all files are right. */
export function drawNodes(seed: number): Scenario {
  const scenario = drawDryRun(seed, [2, 3, 3, 4, 4, 4, 5, 6]);
  const random = new Random(`days ${seed}`);
  let { faults } = scenario.days[0]!;
  const banks = faults.length;
  const days: Day[] = [{ faults }];
  while (days.length < 4) {
    if (random.chance(0.5)) faults = drawFaults(random, banks);
    const trouble = {
      bank: random.int(banks),
      kind: random.pick(['down', 'late', 'too different'] as const),
    };
    days.push({ faults, ...(banks > 2 && random.chance(0.6) && { trouble }) });
  }
  const shrinking = days
    .slice(1)
    .flatMap((day) =>
      day.faults.flatMap((fault, bank) => (fault === 'empty' || fault === 'cut' ? [bank] : [])),
    );
  return {
    ...scenario,
    days: [...days, { faults: faults.map(() => 'none') }],
    ...(banks > 2 && shrinking.length > 0 && random.chance(0.7) && { guardedBank: random.pick(shrinking) }),
  };
}

/**
 * Makes each collapse of the guarded bank's file the trouble of its day. That bank has no other trouble, so
 * it offers every other file.
 */
export function withCollapses(scenario: Scenario): Scenario {
  const bank = scenario.guardedBank;
  if (bank === undefined) return scenario;
  const calm = {
    ...scenario,
    days: scenario.days.map((day) => (day.trouble?.bank === bank ? { faults: day.faults } : day)),
  };

  let offered = 0;
  const days = calm.days.map((day, i): Day => {
    const { size } = filesOf(calm, i).get(nameOf(bank))!;
    if (offered - size > size) return { ...day, trouble: { bank, kind: 'collapsed' } };
    offered = size;
    return day;
  });
  return { ...scenario, days };
}

export function* smallerScenarios(scenario: Scenario): Generator<Scenario> {
  if (scenario.rows > 0) yield { ...scenario, rows: scenario.rows >> 1 };
  if (scenario.days.length > 1) yield { ...scenario, days: scenario.days.slice(0, -1) };
}

/** Returns a limit on differences that only the trouble `too different` exceeds. */
export const differenceLimitOf = ({ rows }: Scenario): number => 2 * rows + 32;

/** Returns the files of a day. Each day, the right table loses its last row and gains a first one. */
export function filesOf(scenario: Scenario, day: number): Files {
  const { faults, trouble } = scenario.days[day]!;
  const rowsFrom = (first: number, length: number): Row[] =>
    Array.from({ length }, (_, i) => [
      first + i,
      { amount: String(100 + first + i), currency: 'EUR', day: '2026-03-02' },
    ]);
  return new Map(
    faults.map((fault, bank) => {
      const rows: Row[] = ALL_FAULTS[fault](
        rowsFrom(10 - day, scenario.rows),
        new Random(`${scenario.seed} ${bank}`),
      );
      if (trouble?.bank === bank && trouble.kind === 'too different')
        rows.push(...rowsFrom(20_000, differenceLimitOf(scenario) + 1));
      return [nameOf(bank), new Map(rows.map(([key, cells]) => [String(key), cells]))];
    }),
  );
}

/** Returns the contents of `schema.json`. */
export function schemaOf({ rule, absence, tolerance }: Terms): object {
  const rules: Record<string, unknown> = {
    latest: { latest: 'day' },
    authority: { authority: [AUTHORITY] },
    with: 'majority',
  };
  const fields = {
    id: { type: 'integer' },
    amount: {
      type: 'integer',
      resolve: rules[rule] ?? rule,
      ...(tolerance > 0 && { tolerance: String(tolerance) }),
    },
    currency: { type: 'string', ...(rule === 'with' && { resolve: { with: 'amount' } }) },
    day: { type: 'date' },
  };
  return { name: 'accounts', version: 1, absence, key: ['id'], fields };
}
