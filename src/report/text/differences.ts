import { compareKeyText, shownKey } from '../breaks-csv.js';
import type { Distance, NamedBreak, OutcomeDetails } from '../model/outcome-details.js';
import { analysisOf } from './advice.js';

/** A count of keys under a name. */
export interface Tally {
  readonly name: string;
  readonly keys: number;
}

/** What the breaks of one field come to, or of whole records. */
export interface FieldTotal {
  /** The field's name; null for breaks about whole records. */
  readonly field: string | null;
  /** Keys that stay open in it. */
  readonly open: number;
  /** Keys that were decided in it against somebody. */
  readonly decided: number;
  /** Values that are not the agreed ones but within the field's tolerance: no breaks. */
  readonly tolerated: number;
  /** The largest known distance, and the key that it is at; null where no numbers differ. */
  readonly largest: (Distance & { readonly key: string }) | null;
  /** Who differs from what was agreed, most keys first. */
  readonly banks: readonly Tally[];
}

/** On how many keys one bank differs from what was agreed, and in what. */
export interface BankTotal {
  readonly bank: string;
  /** Each key once. */
  readonly keys: number;
  /** In which fields, most keys first; see {@link WHOLE_RECORD} for what is no field. */
  readonly fields: readonly Tally[];
}

/** What all breaks of a run come to. Keys are counted once each where it says keys. */
export interface Differences {
  /** Keys with a break of any kind. */
  readonly keys: number;
  /** Keys that stay open: unresolved, in a field or in whole, and unvouched. */
  readonly unresolved: number;
  readonly unvouched: number;
  /** Keys that were decided, in a field or in whole, against somebody; some may be open in another field. */
  readonly divergent: number;
  /** Keys that were decided, in whole, against somebody. */
  readonly decided: number;
  /** Rows of the table. */
  readonly rows: number;
  /** Rows of the table that have a value for every field, or are agreed to have none. */
  readonly rowsAgreed: number;
  /** Values within tolerance of the agreed ones. */
  readonly tolerated: number;
  /** Banks that claim versions of disputed keys which were to be opened and could not be, and of how many keys. */
  readonly unopened: readonly { readonly bank: string; readonly keys: number }[];
  /** Who holds unvouched keys, and of how many, most first. */
  readonly unvouchedOf: readonly Tally[];
  /** Fields with the most breaks first. */
  readonly byField: readonly FieldTotal[];
  /** Banks that differ, the one with the most keys first. */
  readonly byBank: readonly BankTotal[];
}

/** What a bank differs in where it is no field. */
export const WHOLE_RECORD = {
  lacks: 'records it lacks',
  extra: 'records agreed not to exist',
  record: 'records that are hidden',
} as const;

/** Adds everything up; the same for any order of the breaks. */
export function differencesOf({
  breaks,
  tolerated,
  rows,
  unopened = [],
}: Pick<OutcomeDetails, 'breaks' | 'tolerated' | 'rows' | 'unopened'>): Differences {
  const keysIn = (...states: NamedBreak['state'][]): Set<string> =>
    new Set(breaks.filter(({ state }) => states.includes(state)).map(({ id }) => id));
  const open = keysIn('unresolved', 'unvouched');
  const fields = [...new Set([...breaks.map(({ field }) => field), ...tolerated.map(({ field }) => field)])];
  const toleratedIn = (field: string | null): number =>
    tolerated.reduce((sum, each) => sum + (each.field === field ? each.banks.length : 0), 0);
  return {
    keys: keysIn('unresolved', 'unvouched', 'divergent').size,
    unresolved: keysIn('unresolved').size,
    unvouched: keysIn('unvouched').size,
    divergent: keysIn('divergent').size,
    decided: [...keysIn('divergent')].filter((id) => !open.has(id)).length,
    rows: rows.length,
    rowsAgreed: rows.filter(({ values }) => !values.includes(undefined)).length,
    tolerated: tolerated.reduce((sum, { banks }) => sum + banks.length, 0),
    unopened,
    unvouchedOf: holdersOf(breaks.filter(({ state }) => state === 'unvouched')),
    byField: fields
      .map((field) => fieldTotal(field, breaks, toleratedIn(field)))
      .sort(
        (a, b) => b.open + b.decided - a.open - a.decided || compareKeyText(a.field ?? '', b.field ?? ''),
      ),
    byBank: bankTotals(breaks),
  };
}

function holdersOf(breaks: readonly NamedBreak[]): Tally[] {
  const holders = new Tallies();
  for (const each of breaks) for (const bank of each.holders) holders.add(bank, each.id);
  return holders.sorted();
}

function fieldTotal(field: string | null, all: readonly NamedBreak[], tolerated: number): FieldTotal {
  const breaks = all.filter((each) => each.field === field);
  const idsOf = (isOpen: boolean): Set<string> =>
    new Set(breaks.filter(({ state }) => (state === 'divergent') !== isOpen).map(({ id }) => id));
  const banks = new Tallies();
  let largest: FieldTotal['largest'] = null;
  for (const each of breaks) {
    for (const bank of each.dissenters) banks.add(bank, each.id);
    const { difference } = each;
    if (difference && difference.units > (largest?.units ?? 0n))
      largest = { ...difference, key: shownKey(each) };
  }
  const open = idsOf(true);
  const decided = [...idsOf(false)].filter((id) => !open.has(id)).length;
  return { field, open: open.size, decided, tolerated, largest, banks: banks.sorted() };
}

function bankTotals(breaks: readonly NamedBreak[]): BankTotal[] {
  const all = new Tallies();
  const inWhat = new Map<string, Tallies>();
  for (const each of breaks)
    for (const bank of each.dissenters) {
      all.add(bank, each.id);
      const own = inWhat.get(bank) ?? new Tallies();
      own.add(each.field ?? wholeOf(each, bank), each.id);
      inWhat.set(bank, own);
    }
  return all.sorted().map(({ name, keys }) => ({ bank: name, keys, fields: inWhat.get(name)!.sorted() }));
}

function wholeOf({ about, holders }: NamedBreak, bank: string): string {
  if (about !== 'existence') return WHOLE_RECORD.record;
  return holders.includes(bank) ? WHOLE_RECORD.extra : WHOLE_RECORD.lacks;
}

/** Keys under names, each counted once under each. */
class Tallies {
  readonly #ids = new Map<string, Set<string>>();

  add(name: string, id: string): void {
    const ids = this.#ids.get(name);
    if (ids) ids.add(id);
    else this.#ids.set(name, new Set([id]));
  }

  /** The most keys first, then by name. */
  sorted(): Tally[] {
    return [...this.#ids]
      .map(([name, ids]) => ({ name, keys: ids.size }))
      .sort((a, b) => b.keys - a.keys || (a.name < b.name ? -1 : 1));
  }
}

/** Members that the JSON of a run has of its details: to whom they are told, and what the breaks come to. */
export function detailsJson(details: OutcomeDetails): object {
  const { byField, ...rest } = differencesOf(details);
  const fields = byField.map(({ largest, ...others }) => ({
    ...others,
    largest: largest && { key: largest.key, difference: largest.text },
  }));
  return {
    reportOf: details.reportOf ?? null,
    differences: { ...rest, byField: fields },
    ...analysisOf(details),
  };
}
