// Random sequences of a bank's files, through the readers into a book. The oracle knows only what the bank has booked.

import { deepStrictEqual } from 'node:assert';
import { expect, it } from 'vitest';
import { Random } from '../../../src/protocol/local/random.js';
import { dateOf, type Entry, FedBook, type Statement, sumOf, WRITERS } from './statement-files.js';

const SEEDS = Number(process.env.CONCORDAT_SEEDS ?? 120);
const FORMATS = ['mt940', 'camt053', 'bai2'] as const;
const NUMBERINGS = ['yearly', 'always 0', 'always 1'] as const;

type Format = keyof typeof WRITERS;

/** A file, with its place in the order in which the bank has issued them. */
interface Issue extends Statement {
  readonly format: Format;
  readonly serial: number;
}

const isFinal = ({ format }: Issue): boolean => format !== 'camt052';
const hasBalances = ({ format }: Issue): boolean => format !== 'camt054' && format !== 'intradayBai2';
const textsOf = (entries: readonly Entry[]): string[] => entries.map(String).sort();

function isExtension(file: Issue, known: Issue): boolean {
  const rest = textsOf(file.entries);
  const take = (text: string) => rest.includes(text) && rest.splice(rest.indexOf(text), 1);
  return textsOf(known.entries).every(take) && rest.length > 0;
}

/** One account at a bank, which books on the business days around a new year. */
class Bank {
  /** The latest version of each day that has a statement. */
  readonly days: Statement[] = [];
  #serial = 0;

  constructor(
    private readonly random: Random,
    private readonly isSwept: boolean,
    readonly numbering: (typeof NUMBERINGS)[number],
    private readonly formats: readonly Format[],
  ) {}

  #drawEntries(day: number): Entry[] {
    const { random } = this;
    // The same fee recurs, also within a day.
    const entries = Array.from(
      { length: random.int(4) },
      (): Entry => [random.chance(0.4) ? -5 : 11 + random.int(900), day],
    );
    return this.isSwept && entries.length > 0 ? [...entries, [-sumOf(entries), day]] : entries;
  }

  issue(statement: Statement, format = this.random.pick(this.formats)): Issue {
    const split = this.random.chance(0.3) ? this.random.int(statement.entries.length + 1) : undefined;
    return { ...statement, split, format, serial: this.#serial++ };
  }

  /** Books a day, and returns its notifications, cumulative reports and statement. */
  book(day: number): Issue[] {
    const { random, numbering } = this;
    const entries = this.#drawEntries(day);
    if (day % 7 > 4 || (entries.length === 0 && random.chance(0.5))) return [];
    const last = this.days.at(-1);
    const next = !last ? 240 : dateOf(last.day) < '2026' && dateOf(day) > '2026' ? 1 : last.number + 1;
    const number = numbering === 'yearly' ? next : Number(numbering.at(-1));
    const opening = last ? last.opening + sumOf(last.entries) : this.isSwept ? 0 : 1000;
    const statement = { day, number, opening, entries };
    this.days.push(statement);
    const neverBooked = { ...statement, entries: [[9000, day] as const] };
    const notified = random.chance(0.2)
      ? [this.issue(neverBooked, random.pick(['camt054', 'intradayBai2']))]
      : [];
    const lengths = [...Array(entries.length + 1).keys()].filter(() => random.chance(0.25));
    const reports = lengths.map((length) =>
      this.issue({ ...statement, entries: entries.slice(0, length) }, 'camt052'),
    );
    return [...notified, ...reports, this.issue(statement)];
  }

  /** Corrects a recent day, and issues its statement and the later ones again. */
  correct(): Issue[] {
    const { days, random } = this;
    const from = Math.max(0, days.length - 1 - random.int(3));
    for (let at = from; at < days.length; at++) {
      const { day, entries } = days[at]!;
      const before = days[at - 1];
      const kept = this.isSwept ? [] : entries.filter(() => random.chance(0.7));
      days[at] =
        at === from
          ? { ...days[at]!, entries: [...kept, ...this.#drawEntries(day)] }
          : { ...days[at]!, opening: before!.opening + sumOf(before!.entries) };
    }
    return days.slice(from).map((each) => this.issue(each));
  }
}

/**
 * Returns the entries that a book must have, if it has taken in these files: those of each day from the first to the last.
 * A missing part is left out only if no file can reveal it: it totals zero, and no numbers skip it.
 */
function trueEntries(bank: Bank, taken: ReadonlyMap<number, Issue>): Entry[] {
  const files = [...taken.values()].sort((a, b) => a.day - b.day);
  const days = bank.days.filter(({ day }) => day >= (files[0]?.day ?? 0) && day <= (files.at(-1)?.day ?? -1));
  return days.flatMap(({ day, entries }) => {
    const file = taken.get(day);
    if (file && (isFinal(file) || file === files.at(-1))) return file.entries;
    const last = files.findLast((each) => each.day < day && isFinal(each));
    const next = files.find((each) => each.day > day && isFinal(each));
    const isNumbered = [last, next].every((each) => each && each.format !== 'bai2') && next!.number > 1;
    const isSeamless = files.every(
      (each, at) => at === 0 || each.opening === files[at - 1]!.opening + sumOf(files[at - 1]!.entries),
    );
    return isSeamless && !isNumbered ? (file?.entries ?? []) : entries;
  });
}

it.each(FORMATS.flatMap((format) => NUMBERINGS.map((numbering) => [format, numbering] as const)))(
  'an ordinary month of %s, numbered %s, needs no confirmation',
  async (format, numbering) => {
    for (const isSwept of [false, true]) {
      const bank = new Bank(new Random(Number(isSwept)), isSwept, numbering, [format]);
      const fed = new FedBook();
      for (let day = 0; day < 31; day++)
        for (const file of bank.book(day).filter(hasBalances)) {
          expect((await fed.read(WRITERS[file.format](file)))()?.message).toBeUndefined();
          expect(fed.isReconciled).toBe(true);
        }
      expect(textsOf(fed.entries)).toEqual(textsOf(bank.days.flatMap(({ entries }) => entries)));
    }
  },
);

it('after every file the book is true, or unchanged by a refusal, or not reconciled', async () => {
  const outcomes = { true: 0, refused: 0, confirmed: 0, 'not reconciled': 0 };
  for (let seed = 0; seed < SEEDS; seed++) {
    const random = new Random(seed);
    // The moduli have no common factor, so every 30 seeds try each combination.
    const formats = seed % 5 < 3 ? [FORMATS[seed % 5]!] : FORMATS;
    const bank = new Bank(random, seed % 2 === 0, NUMBERINGS[seed % 3]!, formats);
    const fed = new FedBook();
    /** The most recently issued file of each day that the book has taken in. */
    const taken = new Map<number, Issue>();
    const delivered: Issue[] = [];
    const late: Issue[] = [];
    let log = `seed ${seed}`;

    const deliver = async (file: Issue, mayConfirmGap = random.chance(0.7)): Promise<void> => {
      const known = taken.get(file.day);
      const isNewest = file.serial >= (known?.serial ?? 0);
      // An unseen old version that only adds to the correction is an extension to anybody, but a report ends with its day.
      const isUnseen = !isNewest && !delivered.includes(file);
      if (isUnseen && (isFinal(file) || !isFinal(known!)) && isExtension(file, known!)) return;
      const take = await fed.read(WRITERS[file.format](file));
      const before = fed.contents;
      const refusal = take();
      log += `\n${JSON.stringify(file)} ${refusal?.message ?? ''}`;
      if (refusal) {
        deepStrictEqual(fed.contents, before, log);
        // The operator confirms only what is so: a newer version, a gap that becomes a break, or an entry that was never booked.
        const isRight = (reason: string) =>
          reason.includes('never booked') ||
          (reason.includes('replaces') ? isNewest : reason.includes('a break') && mayConfirmGap);
        const isConfirmed =
          refusal.code === 'EXPORT_UNCONFIRMED' && refusal.message.split('; ').every(isRight);
        outcomes[isConfirmed ? 'confirmed' : 'refused']++;
        if (!isConfirmed) return;
        expect(take(true)).toBeFalsy();
      }
      if (isNewest && hasBalances(file)) taken.set(file.day, file);
      delivered.push(file);
      outcomes[fed.isReconciled ? 'true' : 'not reconciled']++;
      if (fed.isReconciled) expect(textsOf(fed.entries), log).toEqual(textsOf(trueEntries(bank, taken)));
    };

    for (let day = 11; day < 23; day++) {
      for (const file of [...bank.book(day), ...(random.chance(0.15) ? bank.correct() : [])])
        if (random.chance(0.25)) late.push(file);
        else await deliver(file);
      if (late.length > 0 && random.chance(0.3)) await deliver(late.splice(random.int(late.length), 1)[0]!);
      if (delivered.length > 0 && random.chance(0.3)) await deliver(random.pick(delivered));
    }
    // Whatever came before, the right statements repair the book. One may have to wait for a later one.
    for (const statement of [...bank.days, ...bank.days]) await deliver(bank.issue(statement), true);
    expect([textsOf(fed.entries), fed.isReconciled], log).toEqual([
      textsOf(bank.days.flatMap(({ entries }) => entries)),
      true,
    ]);
  }
  for (const count of Object.values(outcomes)) expect(count).toBeGreaterThan(SEEDS / 4);
});
