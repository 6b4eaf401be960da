// Computes from raw files what the result must be. It follows docs/reference/schema.md and two sections of the specification,
// "Key classes and thresholds" and "Composed rows". It imports nothing from src/, so that it cannot share a mistake with the protocol.

export const FIELDS = ['amount', 'currency', 'day'] as const;
export type Field = (typeof FIELDS)[number];
/** The texts of a record's fields. */
export type Cells = Readonly<Record<Field, string>>;
/** A file's records by key. */
export type Table = ReadonlyMap<string, Cells>;
/** Each bank's file. */
export type Files = ReadonlyMap<string, Table>;

/** The rules of the amount. Under `with`, a majority decides it together with the currency. */
export const RULES = ['majority', 'median', 'trimmed-mean', 'latest', 'authority', 'with'] as const;
export const AUTHORITY = 'bank-0';

export interface Terms {
  /** Leaves out the guard for composed rows, in order to tell whether that matters. */
  readonly isUnguarded?: boolean;
  readonly faults: number;
  readonly absence: 'vote' | 'abstain';
  readonly profile: 'shared' | 'guarded' | 'private';
  readonly rule: (typeof RULES)[number];
  /** The tolerance of the amount. It is 0 unless the rule is `median`. */
  readonly tolerance: number;
}

type DecidedCells = Readonly<Record<Field, string | undefined>>;
/** The fate of a key: its row, in which undecided fields are undefined, or the reason why it has none. */
export type Fate = DecidedCells | 'absent' | 'undecided';

export const lineOf = (cells: Partial<DecidedCells> | undefined): string =>
  cells ? FIELDS.map((field) => cells[field] ?? '').join() : 'none';

const countOf = (votes: readonly string[], vote: string): number =>
  votes.filter((each) => each === vote).length;
const majorityOf = (votes: readonly string[], faults: number): string | undefined =>
  votes.find((vote) => countOf(votes, vote) > Math.max(votes.length / 2, faults));

function roundHalfEven(value: number): number {
  return value % 1 === 0.5 ? 2 * Math.round(value / 2) : Math.round(value);
}

/** Returns the newest amount that f + 1 banks hold, with its date, unless two are equally new and supported. */
function latestOf(held: readonly Cells[], faults: number) {
  const [first, second] = [...new Set(held.map(({ amount }) => amount))]
    .map((amount) => {
      const days = held.flatMap((cells) => (cells.amount === amount ? cells.day : [])).sort();
      return { amount, day: days.at(-1 - faults)!, support: days.length };
    })
    .filter(({ support }) => support > faults)
    .sort((a, b) => b.day.localeCompare(a.day) || b.support - a.support);
  const isDecided = first && (first.day !== second?.day || first.support !== second.support);
  return isDecided ? { amount: first.amount, day: first.day } : { amount: undefined };
}

function decideFields(terms: Terms, held: readonly Cells[], trusted?: Cells): DecidedCells {
  const { rule, faults } = terms;
  const column = (field: Field) => held.map((cells) => cells[field]);
  const voted = {
    amount: majorityOf(column('amount'), faults),
    currency: majorityOf(column('currency'), faults),
    day: majorityOf(column('day'), faults),
  };
  if (rule === 'authority') return { ...voted, amount: trusted?.amount };
  if (rule === 'latest') return { ...voted, ...latestOf(held, faults) };
  if (rule === 'with') {
    const pairs = held.map(({ amount, currency }) => `${amount} ${currency}`);
    const alone = (field: Field) => (new Set(column(field)).size === 1 ? voted[field] : undefined);
    const [amount, currency] = majorityOf(pairs, faults)?.split(' ') ?? [alone('amount'), alone('currency')];
    return { ...voted, amount, currency };
  }
  if (rule === 'majority' || held.length <= 2 * faults) return voted;
  return { ...voted, amount: statisticOf(terms, held) };
}

/** Returns the median or the trimmed mean of more than 2f amounts. */
function statisticOf({ rule, faults }: Terms, held: readonly Cells[]): string {
  const sorted = held.map(({ amount }) => Number(amount)).sort((a, b) => a - b);
  if (rule === 'median') return String(sorted[(sorted.length - 1) >> 1]);
  const kept = sorted.slice(faults, sorted.length - faults);
  return String(roundHalfEven(kept.reduce((a, b) => a + b) / kept.length));
}

/** Returns what the guard for composed rows keeps of a row that was decided field by field. */
function guardRow(terms: Terms, held: readonly Cells[], row: DecidedCells): DecidedCells {
  const { rule, faults } = terms;
  const decided = FIELDS.filter((field) => row[field] !== undefined);
  if (held.filter((cells) => decided.every((field) => cells[field] === row[field])).length > faults)
    return row;

  const backersOf = (fields: readonly Field[]) =>
    held.filter((cells) => !wrongCells(terms, cells, row).some((field) => fields.includes(field as Field)));
  const isFirm = (field: Field): boolean => {
    const group: Field[] = rule === 'with' && field !== 'day' ? ['amount', 'currency'] : [field];
    return backersOf([field]).length === held.length || 2 * backersOf(group).length > held.length + faults;
  };
  const isStatistic = (rule === 'median' || rule === 'trimmed-mean') && held.length > 2 * faults;
  const estimate = isStatistic && !isFirm('amount') ? 'amount' : null;
  const looseDate = rule === 'latest' && row.amount !== undefined && !isFirm('day') ? 'day' : null;
  const trusted = rule === 'authority' ? 'amount' : null;

  const voted = decided.filter((field) => field !== estimate && field !== looseDate);
  const isBacked = backersOf(voted).length > faults;
  const stays = (field: Field) => isBacked || isFirm(field) || field === estimate || field === trusted;
  const [amount, currency, day] = FIELDS.map((field) => (stays(field) ? row[field] : undefined));
  if (!estimate) return { amount, currency, day };

  const agreeing = backersOf(voted.filter(stays));
  if (agreeing.length > 2 * faults) return { amount: statisticOf(terms, agreeing), currency, day };
  const amounts = agreeing.map((cells) => cells.amount);
  const elected = amounts.find((each) => countOf(amounts, each) > Math.max(held.length / 2, faults));
  return { amount: elected, currency, day };
}

/** @param presumed the number of absent banks that count towards the holder threshold */
export function fateOf(terms: Terms, files: Files, key: string, presumed = 0): Fate {
  const { faults, absence, profile, rule } = terms;
  const all = [...files.values()].map((table) => table.get(key));
  const held = all.filter((cells) => cells !== undefined);
  if (new Set(all.map(lineOf)).size === 1) return held[0] ?? 'absent';
  const mostAgainst = absence === 'vote' ? Math.max(all.length / 2, faults) : faults;
  if (absence === 'vote' && all.length - held.length > mostAgainst) return 'absent';
  if (held.length <= mostAgainst) return 'undecided';
  if (profile !== 'shared' && held.length + presumed <= 2 * faults) return 'undecided';
  const votes = (absence === 'vote' ? all : held).map(lineOf);
  const needed = Math.max((votes.length + faults + 1) / 2, faults + 1);
  const winner = held.find((cells) => countOf(votes, lineOf(cells)) >= needed);
  const trusted = rule === 'authority' ? files.get(AUTHORITY)?.get(key) : undefined;
  const isSettled = winner && (!trusted || lineOf(trusted) === lineOf(winner));
  if (isSettled) return winner;
  const row = decideFields(terms, held, trusted);
  return terms.isUnguarded ? row : guardRow(terms, held, row);
}

export const keysOf = (files: Files): Set<string> =>
  new Set([...files.values()].flatMap((table) => [...table.keys()]));

/** Returns the fields in which a record differs from a decision, or the empty name if they differ on whether the key exists. */
export function wrongCells(terms: Terms, cells: Cells | undefined, fate: Fate): string[] {
  if (fate === 'undecided') return [];
  if (fate === 'absent') return cells ? [''] : [];
  if (!cells) return terms.absence === 'vote' ? [''] : [];
  const isNear = Math.abs(Number(cells.amount) - Number(fate.amount)) <= terms.tolerance;
  return FIELDS.filter(
    (field) => fate[field] !== undefined && fate[field] !== cells[field] && !(field === 'amount' && isNear),
  );
}

/** Returns whether a key is undecided, as a whole or in a field. */
export const isOpen = (fate: Fate): boolean =>
  fate === 'undecided' || (fate !== 'absent' && Object.values(fate).includes(undefined));

/** Returns whether a key must have a break. */
export function hasBreak(terms: Terms, files: Files, key: string, fate = fateOf(terms, files, key)): boolean {
  const all = [...files.values()].map((table) => table.get(key));
  const amounts = all.flatMap((cells) => (cells ? Number(cells.amount) : []));
  const isApart = Math.max(...amounts) - Math.min(...amounts) > terms.tolerance;
  return isOpen(fate) || isApart || all.some((cells) => wrongCells(terms, cells, fate).length > 0);
}

/** Returns the banks of which no record meets another bank's. Under `vote`, an empty file still votes. */
export function isolatedBanks({ absence }: Terms, files: Files): string[] {
  const meets = (bank: string, key: string) =>
    [...files].some(([other, table]) => other !== bank && table.has(key));
  return [...files]
    .filter(
      ([bank, table]) =>
        (table.size > 0 || absence === 'abstain') && ![...table.keys()].some((key) => meets(bank, key)),
    )
    .map(([bank]) => bank);
}

/** Returns whether some file has rows, and some file has no key that another has. An empty file is such a one. */
export const lacksWholeBank = (files: Files): boolean =>
  [...files.values()].some(({ size }) => size > 0) &&
  [...files.values()].some((table) => [...table.keys()].every((key) => isLone(files, key)));

/** Returns whether exactly one file has a key. */
export const isLone = (files: Files, key: string): boolean =>
  [...files.values()].filter((table) => table.has(key)).length === 1;

/** Returns the number of keys that only this bank holds, and that get a row nevertheless. */
export function acceptedLoneKeys(terms: Terms, files: Files, bank: string): number {
  return [...files.get(bank)!.keys()].filter(
    (key) => isLone(files, key) && typeof fateOf(terms, files, key) === 'object',
  ).length;
}

/** Returns whether two files hold different records under one key. */
export const hasOtherVersions = (files: Files): boolean =>
  [...keysOf(files)].some((key) => {
    const held = [...files.values()].flatMap((table) => table.get(key) ?? []);
    return new Set(held.map(lineOf)).size > 1;
  });

/** Returns whether all files overlap, directly or through others. Two overlap if they share a fifth of the smaller one's keys. */
function areConnected(files: Files): boolean {
  const overlap = (a: Table, b: Table) =>
    5 * [...a.keys()].filter((key) => b.has(key)).length >= Math.min(a.size, b.size);
  const tables = [...files.values()];
  const reached = new Set(tables.slice(0, 1));
  for (const table of reached) {
    for (const other of tables) if (overlap(table, other)) reached.add(other);
  }
  return tables.every((table) => reached.has(table));
}

/** Returns whether the files are clean: they have records and overlap, each record meets another bank's, and no key has a break. */
export function isClean(terms: Terms, files: Files): boolean {
  const keys = [...keysOf(files)];
  if (keys.length === 0 || isolatedBanks(terms, files).length > 0 || !areConnected(files)) return false;
  return !keys.some((key) => isLone(files, key) || hasBreak(terms, files, key));
}
