import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import type { OutcomeRow } from '../../../src/data/outcome/outcome.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { formatKey } from '../../../src/data/records/record.js';
import { formatValue } from '../../../src/data/schema/value.js';
import { PAYMENTS } from '../../../src/sim/datasets/generate.js';

/** Cells that are followed through a run. */
export const SAMPLED = 3;
const AMOUNT = PAYMENTS.fields.findIndex(({ name }) => name === 'amount');

function shown(row: OutcomeRow | undefined, field: number): string {
  if (!row) return 'no record';
  const value = row.values[field];
  return value === undefined ? 'undecided' : formatValue(PAYMENTS.fields[field]!, value);
}

/** The cells of these books on which most banks differ from the truth; of equals, amounts first. */
export function sampleOf(truth: Dataset, books: readonly Dataset[]) {
  const keys = new Map(
    books.flatMap(({ entries }) => entries.map((entry) => [toHex(entry.keyDigest), entry] as const)),
  );
  const cells = [...keys.values()]
    .map((entry) => {
      const right = truth.get(entry.keyDigest);
      const held = books.map((book) => book.get(entry.keyDigest));
      const wrong = PAYMENTS.fields.map(
        (_, i) => held.filter((own) => own?.values[i] !== right?.values[i]).length + (i === AMOUNT ? 0.5 : 0),
      );
      const weight = Math.max(...wrong);
      return { entry, held, weight, field: wrong.indexOf(weight) };
    })
    .sort((a, b) => b.weight - a.weight)
    .slice(0, SAMPLED);
  return {
    columns: cells.map(
      ({ entry, field }) => `Payment ${formatKey(PAYMENTS, entry.values)}: ${PAYMENTS.fields[field]!.name}`,
    ),
    own: books.map((_, bank) => cells.map(({ held, field }) => shown(held[bank], field))),
    /** What a result has in them. */
    of: (rows: readonly OutcomeRow[]): string[] =>
      cells.map(({ entry, field }) =>
        shown(
          rows.find((row) => equalBytes(row.keyDigest, entry.keyDigest)),
          field,
        ),
      ),
  };
}
