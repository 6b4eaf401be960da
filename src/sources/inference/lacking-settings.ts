/**
 * Finds the settings that a file's dialect lacks to read a column of times. They state or drop something that
 * no cell can confirm, so inference never proposes them: the column stays text, and a question recommends
 * them.
 */

import type { Column, ColumnGuess } from './column.js';
import { commonTimeType, isReadableAs } from './times.js';

const MIDNIGHTS = 'All times are midnights. Is the field a timestamp, as proposed, or a "date"?';
const SEVERAL_CURRENCIES =
  'The amounts show another currency than in some other file. Are they compared as texts, as proposed?';

/** The explanation of each recommended setting that a person must check before saving it. */
const CAUTIONS: Readonly<Record<string, string>> = {
  zone: 'If the times are not in UTC, replace "Z" with their zone, such as "Europe/Berlin".',
  dateFromTime: '"dateFromTime" drops the time of day, which another file lacks.',
  dropMicroseconds: '"dropMicroseconds" drops what is finer than a millisecond.',
};

/** Returns the columns of one field, each with its final type or with the settings that it lacks. */
export function withLackingSettings(columns: readonly Column[]): Column[] {
  const guesses = withOneCurrency(withOneTimeType(columns.map(({ guess }) => guess)));
  return columns.map((column, i) => ({ ...column, guess: guesses[i]! }));
}

function withOneTimeType(guesses: readonly ColumnGuess[]): ColumnGuess[] {
  const all = guesses.flatMap(({ times }) => times ?? []);
  const type = commonTimeType(all);
  // Midnights in two zones differ as timestamps, although they may stand for one day.
  const mayBeDays = all.every((times) => times.precision === 'midnight' && isReadableAs('date', times));

  return guesses.map((guess) => {
    const { times, isInDoubt, questions } = guess;
    if (!times) return guess;
    if (!isReadableAs(type, times)) {
      return { ...guess, type: 'string', lacks: times.lacks[type], questions: [] };
    }
    if (isInDoubt) return guess;
    return {
      ...guess,
      type,
      questions: type === 'timestamp' && mayBeDays ? [...questions, MIDNIGHTS] : questions,
    };
  });
}

/** Makes texts of amounts in several currencies, because $5 and €5 would agree without them. */
function withOneCurrency(guesses: readonly ColumnGuess[]): readonly ColumnGuess[] {
  const currencies = new Set(guesses.flatMap(({ currency }) => currency ?? []));
  if (currencies.size <= 1) return guesses;
  return guesses.map((guess) =>
    guess.currency ? { type: 'string', questions: [SEVERAL_CURRENCIES] } : guess,
  );
}

/** Returns the sentences that explain the settings which these columns lack. */
export const cautionsAbout = (guesses: readonly ColumnGuess[]): string[] =>
  Object.keys(CAUTIONS)
    .filter((setting) => guesses.some(({ lacks }) => lacks && setting in lacks))
    .map((setting) => CAUTIONS[setting]!);
