// Compares what a user was told with the oracle.
import type { ReconciledTable } from '../../../src/index.js';
import {
  acceptedLoneKeys,
  type Fate,
  FIELDS,
  type Files,
  fateOf,
  hasBreak,
  hasOtherVersions,
  isClean,
  isolatedBanks,
  keysOf,
  lineOf,
  wrongCells,
} from './oracle.js';
import type { Scenario } from './scenario.js';

/** A result as any surface gives it. */
export interface Told {
  readonly isClean: boolean;
  /** The line of each whole or partial row, by key. */
  readonly rows: ReadonlyMap<string, string>;
  /** A key is null if it is hidden. The field is empty for a break about a whole record. */
  readonly breaks: readonly { key: string | null; field: string; dissenters: readonly string[] }[];
  readonly notCompared: readonly { bank: string; keys: 'all' | number; cause: string }[];
}

export const entryOf = (row: Record<string, unknown>): [string, string] => [
  String(row.id),
  FIELDS.map((field) => row[field] ?? '').join(),
];

export function toldBy({ isClean, rows, partialRows, breaks, notCompared }: ReconciledTable): Told {
  return {
    isClean,
    rows: new Map([...rows, ...partialRows].map(entryOf)),
    breaks: breaks.map(({ key, field, dissenters }) => ({
      key: key && String(key.id),
      field: field ?? '',
      dissenters,
    })),
    notCompared,
  };
}

export const banksWith = ({ notCompared }: Pick<Told, 'notCompared'>, cause: string): string[] =>
  notCompared.flatMap((each) => (each.cause === cause ? each.bank : []));

/** Returns the fate that a result gives a key. Without a row, the oracle says whether the key was voted out. */
function toldFate(line: string | undefined, expected: Fate): Fate {
  if (line === undefined) return expected === 'absent' ? 'absent' : 'undecided';
  const [amount, currency, day] = line.split(',').map((cell) => cell || undefined);
  return { amount, currency, day };
}

/**
 * Yields the untruths and omissions in a result.
 * @param reader the bank whose view this is, or null for a dry run, which shows all
 * @param expectedOf returns the fate of a key if nothing is withheld
 */
export function* judge(
  scenario: Scenario,
  files: Files,
  told: Told,
  reader: string | null = null,
  expectedOf = (key: string): Fate => fateOf(scenario, files, key),
): Generator<string> {
  const isWithheld = banksWith(told, 'withheld').length > 0;
  if (isWithheld && scenario.rateLimit === undefined)
    yield 'notCompared: records were withheld without a limit';
  for (const cause of ['key-spelling', 'no-column'])
    for (const bank of banksWith(told, cause)) yield `notCompared: ${bank} is listed falsely under ${cause}`;
  const unmatched = banksWith(told, 'no-common-keys');
  for (const bank of isolatedBanks(scenario, files))
    if (!unmatched.includes(bank)) yield `notCompared: no record of ${bank} met another, and nobody says so`;
  const keys = keysOf(files);
  const isMostlyShared = [...files.values()].every(({ size }) => size > 0.7 * keys.size);
  for (const bank of files.keys()) {
    const lone = acceptedLoneKeys(scenario, files, bank);
    const listed =
      told.notCompared.find((each) => each.bank === bank && each.cause === 'no-common-keys')?.keys ?? 0;
    const isRight = isMostlyShared ? listed === lone : listed === 'all' || listed >= lone;
    if (!isRight)
      yield `notCompared: ${lone} accepted keys of ${bank} met no other, and ${listed} are listed`;
  }
  for (const key of new Set([...keys, ...told.rows.keys()])) {
    const expected = expectedOf(key);
    const line = told.rows.get(key);
    const expectedLine = typeof expected === 'string' ? undefined : lineOf(expected);
    if (line !== expectedLine && !isWithheld) yield `rows: key ${key} has ${line}, and not ${expectedLine}`;
    const fate = toldFate(line, expected);
    const breaks = told.breaks.filter((each) => each.key === key);
    const isVisible = reader === null || line !== undefined || files.get(reader)?.has(key);
    const isBroken = hasBreak(scenario, files, key, fate);
    if (isBroken && isVisible && breaks.length === 0) yield `breaks: key ${key} has none`;
    // A bank cannot see that an undisclosed version is within the tolerance.
    const isBlind = reader !== null && scenario.tolerance > 0;
    if (!isBroken && !isBlind && breaks.length > 0) yield `breaks: key ${key} has a false one`;
    for (const [bank, table] of files) {
      const wrong = wrongCells(scenario, table.get(key), fate);
      const accused = breaks.flatMap(({ field, dissenters }) => (dissenters.includes(bank) ? field : []));
      const isRight =
        reader === null || reader === bank
          ? `${accused.sort().map(quoted)}` === `${wrong.map(quoted)}`
          : accused.length === 0 || wrong.length > 0;
      if (!isRight && isVisible)
        yield `breaks: on key ${key}, ${bank} is wrong in [${wrong.map(quoted)}] and accused of [${accused.map(quoted)}]`;
    }
  }
}

/**
 * Judges the verdict by the files alone, and not by the lists from which the library derives it.
 * @param files the files of all banks, also of those that were left out
 * @param lacksRecords whether a bank was left out, or a row of its file was
 * @param reader the bank whose view this is, or null for a dry run
 */
export function* judgeVerdict(
  scenario: Scenario,
  files: Files,
  told: Told,
  lacksRecords: boolean,
  reader: string | null = null,
): Generator<string> {
  const expected = !lacksRecords && isClean(scenario, files);
  if (told.isClean === expected) return;
  // The schema allows these differences, but only a reader who gets the versions can know that.
  const hasTolerated = expected && hasOtherVersions(files);
  const isBlind = scenario.rateLimit !== undefined || (reader !== null && scenario.tolerance > 0);
  if (!(hasTolerated && isBlind)) yield `verdict: isClean is ${told.isClean}`;
}

const quoted = (field: string): string => `"${field}"`;

/** Checks that a summary or a page names what was not compared, and has no phrase that calls such a result clean. */
export function* judgeWords(text: string, { notCompared }: Pick<Told, 'notCompared'>): Generator<string> {
  if (notCompared.length === 0) return;
  const words = text.replace(/<(script|style).*?<\/\1>|<[^>]*>/gs, ' ').replace(/ +/g, ' ');
  if (!new RegExp(`keys?\\s+of\\s+${notCompared[0]!.bank}\\s+\\(`).test(words))
    yield `words: nothing says that ${notCompared[0]!.bank} was not compared`;
  for (const [phrase] of words.matchAll(
    /✔ agreed|Breaks none$|Breaks \(0\)|you differ 0|everybody holds|Nothing: /gim,
  ))
    yield `words: "${phrase}" although ${notCompared[0]!.bank} was not compared`;
}
