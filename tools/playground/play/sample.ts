import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { formatKey } from '../../../src/data/schema/record.js';
import { formatValue } from '../../../src/data/schema/value.js';
import type { OutcomeRow } from '../../../src/protocol/model/outcome/outcome.js';
import { PAYMENTS } from '../../../src/sim/datasets/generate.js';

/** The number of cells that the page follows through a run. */
export const SAMPLE_SIZE = 3;
const AMOUNT = PAYMENTS.fields.findIndex(({ name }) => name === 'amount');

function shown(row: OutcomeRow | undefined, field: number): string {
  if (!row) return 'no record';
  const value = row.values[field];
  return value === undefined ? 'undecided' : formatValue(PAYMENTS.fields[field]!, value);
}

/** Picks the cells on which the most banks differ from the truth. Amounts win ties. */
export function sampleOf(truth: Dataset, datasets: readonly Dataset[]) {
  const keys = new Map(
    datasets.flatMap(({ entries }) => entries.map((entry) => [toHex(entry.keyDigest), entry] as const)),
  );
  const cells = [...keys.values()]
    .map((entry) => {
      const right = truth.get(entry.keyDigest);
      const held = datasets.map((dataset) => dataset.get(entry.keyDigest));
      const wrong = PAYMENTS.fields.map(
        (_, i) => held.filter((own) => own?.values[i] !== right?.values[i]).length + (i === AMOUNT ? 0.5 : 0),
      );
      const weight = Math.max(...wrong);
      return { entry, held, weight, field: wrong.indexOf(weight) };
    })
    .sort((a, b) => b.weight - a.weight)
    .slice(0, SAMPLE_SIZE);
  return {
    columns: cells.map(
      ({ entry, field }) => `Payment ${formatKey(PAYMENTS, entry.values)}: ${PAYMENTS.fields[field]!.name}`,
    ),
    own: datasets.map((_, bank) => cells.map(({ held, field }) => shown(held[bank], field))),
    /** Returns the values of these cells in a result. */
    valuesIn: (rows: readonly OutcomeRow[]): string[] =>
      cells.map(({ entry, field }) =>
        shown(
          rows.find((row) => equalBytes(row.keyDigest, entry.keyDigest)),
          field,
        ),
      ),
  };
}
