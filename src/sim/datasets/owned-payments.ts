/** Turns generated payments into a table with owners, whose key also names the bank that keeps the payment. */

import { parseSchema } from '../../data/definition/schema-json.js';
import type { OwnerCodes } from '../../data/owners/owners.js';
import { Dataset } from '../../data/records/dataset.js';
import type { Schema } from '../../data/schema/schema.js';
import type { Value } from '../../data/schema/value.js';
import type { GeneratedDatasets } from './generate.js';
import { shareRecords } from './share-records.js';

/** The characters of a code, which are digits. */
const CODE_LENGTH = 4;
const FIRST_CODE = 1001;

/** Returns the code with this index, from 0. */
export const codeAt = (index: number): string => String(FIRST_CODE + index);

/** Adds a code to the payments of a generated table. A payment's number determines it. */
export class OwnedPayments {
  /** The schema with the further key field `bank`, which is its last. */
  readonly schema: Schema;

  /**
   * @param payments a schema of generated payments
   * @param codes the number of codes, among which the payments are spread evenly
   * @param hasBranch whether a branch follows the code in that field, as in a BIC
   */
  constructor(
    payments: Schema,
    private readonly codes: number,
    private readonly hasBranch = false,
  ) {
    const json = JSON.parse(JSON.stringify(payments));
    this.schema = parseSchema({
      ...json,
      key: [...json.key, 'bank'],
      owner: hasBranch ? { field: 'bank', from: 1, to: CODE_LENGTH } : 'bank',
      fields: { ...json.fields, bank: { type: 'string', maxLength: 8 } },
    });
  }

  /** Returns the index of a payment's code. */
  codeOf(values: readonly Value[]): number {
    return Number((values[0] as bigint) % BigInt(this.codes));
  }

  /** Returns these payments, which have no code yet, as a dataset under {@link schema}. */
  datasetOf(payments: readonly (readonly Value[])[]): Dataset {
    const suffix = this.hasBranch ? '-HQ' : '';
    const records = payments.map((values) => [...values, codeAt(this.codeOf(values)) + suffix]);
    return Dataset.fromRecords(this.schema, records);
  }
}

/** Returns the term `owners` for the datasets of {@link withOwners}, in which each bank has one code. */
export const oneCodeEach = (banks: readonly string[]): OwnerCodes =>
  Object.fromEntries(banks.map((bank, i) => [bank, [codeAt(i)]]));

/**
 * Gives each bank an equal share of the generated payments. An owner holds the true version of its rows. The other
 * banks copy them an epoch later, and only those copies have errors.
 */
export function withOwners(epochs: readonly GeneratedDatasets[]): GeneratedDatasets[] {
  const [first] = epochs;
  const table = new OwnedPayments(first!.schema, first!.datasets.length);
  const paymentsIn = ({ entries }: Dataset) => entries.map(({ values }) => values);

  return epochs.map(({ truth }, epoch) => {
    const today = paymentsIn(truth);
    const datasets = epochs[Math.max(0, epoch - 1)]!.datasets.map((copy, bank) =>
      table.datasetOf([
        ...today.filter((values) => table.codeOf(values) === bank),
        ...paymentsIn(copy).filter((values) => table.codeOf(values) !== bank),
      ]),
    );
    const [shared, ...copies] = shareRecords(table.schema, [table.datasetOf(today), ...datasets]);
    return { schema: table.schema, truth: shared!, datasets: copies };
  });
}
