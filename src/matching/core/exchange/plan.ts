/** The choices that keep a row exchange cheap. They affect only its bytes, and never its outcome. */

import { compress } from '../../../crypto/encoding/compression.js';
import { Writer } from '../../../crypto/encoding/encoding.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import { MAX_SKETCH_SYMBOLS } from '../../../data/sketch/sketch-symbols.js';
import type { SharedRow } from '../types.js';
import { writeColumns } from './row-codec.js';
import { ID_BYTES, looseFields } from './row-ids.js';

/** The usual length of a symbol: a count, an id and a checksum. */
const SYMBOL_BYTES = 1 + ID_BYTES + 4;
/** The symbols that are sent for each expected difference. Decoding needs 1.35 for many, and more for few. */
const SYMBOLS_PER_DIFFERENCE = 1.5;
/** The share of rows that is expected to differ before anything is known. */
const USUAL_DIFFERENCE = 0.025;
/** The most differences that are expected without evidence. That many symbols give an estimate within 10%. */
const MAX_GUESS = 128;
/** The most rows in a sample, and in a trial of compression. */
export const MAX_SAMPLE = 256;

/** The numbers of rows of the opener and of the responder, which has no fewer. */
export interface Counts {
  readonly opener: number;
  readonly responder: number;
}

/** Returns the most symbols of one sketch. A list of ids is cheaper long before. */
export const symbolLimit = ({ opener }: Counts): number => Math.min(opener, MAX_SKETCH_SYMBOLS);

/** Returns the number of differences to expect before anything is known. */
export const firstGuess = ({ opener, responder }: Counts): number =>
  Math.max(responder - opener, Math.min(MAX_GUESS, 1 + USUAL_DIFFERENCE * (opener + responder)));

/** Returns the compressed bytes that some fields take in a row, from a trial with the first rows. */
function bytesPerRow(rules: MatchingRules, rows: readonly SharedRow[], fields: readonly number[]): number {
  const trial = rows.slice(0, MAX_SAMPLE);
  const writer = new Writer();
  writeColumns(writer, rules, trial, fields);
  return compress(writer.view()).length / trial.length;
}

/** The opener's knowledge when it chooses how to describe its rows. */
interface Situation {
  readonly counts: Counts;
  /** The fields that are left out of the ids. */
  readonly columns: readonly number[];
  /** The expected number of ids that only one bank has. */
  readonly differences: number;
  /** The symbols that have been sent, or null if there is no round left for more. */
  readonly sent: number | null;
}

/** Returns the cheapest description of the opener's rows: the number of further symbols, its ids, or the rows. */
export function chooseDescription(
  rules: MatchingRules,
  rows: readonly SharedRow[],
  { counts, columns, differences, sent }: Situation,
): number | 'ids' | 'rows' {
  // The costs leave out the rows that differ and the columns, which travel in any case.
  const common = Math.min(counts.opener, Math.max(0, (counts.opener + counts.responder - differences) / 2));
  const identifying = rules.shared.filter((field) => !columns.includes(field));
  const rowsCost = common * bytesPerRow(rules, rows, identifying);
  const idsCost = counts.opener * ID_BYTES;
  if (sent !== null) {
    const total = Math.ceil(Math.max(SYMBOLS_PER_DIFFERENCE * differences + 2, sent && 1.3 * sent + 6));
    const sketchCost = (total - sent) * SYMBOL_BYTES + (counts.opener - common) * ID_BYTES;
    if (total <= symbolLimit(counts) && sketchCost < Math.min(rowsCost, idsCost)) return total - sent;
  }
  return idsCost < rowsCost ? 'ids' : 'rows';
}

/** Returns the number of rows that the responder samples, or 0 if a sample would cost more than it is likely to save. */
export function sampleSize(
  rules: MatchingRules,
  counts: Counts,
  differences: number,
  rowBytes: number,
): number {
  // A column makes both banks hash all rows again, which a few differing rows are not worth.
  if (16 * differences < counts.opener + counts.responder) return 0;
  const loose = looseFields(rules).length;
  // This is enough to meet several rows that differ.
  const wanted = 8 + Math.ceil((4 * (counts.opener + counts.responder)) / differences);
  const size = Math.min(wanted, counts.responder, MAX_SAMPLE);
  const atStake = differences * (SYMBOLS_PER_DIFFERENCE * SYMBOL_BYTES + rowBytes / 2);
  return loose > 0 && 4 * size * (4 + loose) < atStake ? size : 0;
}

/**
 * Returns the fields that differ so often that a column is cheaper than the rows, and the number of differences that
 * are left without them. One sampled row alone is taken for chance.
 *
 * @param compared the result of `compareSample`
 */
export function chooseColumns(
  rules: MatchingRules,
  rows: readonly SharedRow[],
  counts: Counts,
  compared: readonly (readonly number[] | null)[],
): { readonly columns: number[]; readonly differences: number } {
  const share = (test: (fields: readonly number[] | null) => boolean) =>
    Math.max(0, compared.filter(test).length - 1) / Math.max(1, compared.length - 1);
  const pairCost = 2 * (SYMBOLS_PER_DIFFERENCE * SYMBOL_BYTES + bytesPerRow(rules, rows, rules.shared));
  const columns = looseFields(rules).filter((field) => {
    const differing = share((fields) => fields?.includes(field) ?? false);
    return differing > 0 && differing * pairCost > (1 + differing) * bytesPerRow(rules, rows, [field]);
  });
  const left = share((fields) => fields?.some((field) => !columns.includes(field)) ?? true);
  return { columns, differences: Math.max(firstGuess(counts), left * (counts.opener + counts.responder)) };
}
