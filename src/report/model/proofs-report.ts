import { statisticsFields } from '../../data/records/statistics.js';
import type { Field } from '../../data/schema/field.js';
import { formatValue } from '../../data/schema/value.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { ProofCost } from '../../protocol/local/epoch-record.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import type { ProofStatus } from '../../protocol/wire/proofs.js';

/** What one input proved. */
export interface ProofReport extends Readonly<ProofCost>, Omit<ProofStatus, 'bank'> {
  /** Its name. */
  readonly bank: string;
  /** Whether its figures are in the totals. */
  readonly summed: boolean;
  /**
   * For each numeric field, the least and the greatest part of its sum that may stem from its `unchecked` rows, as the field is
   * written. Null where the schema has no such bound, and only 64 bits limit a value.
   */
  readonly uncheckedSums: readonly {
    readonly field: string;
    readonly least: string | null;
    readonly most: string | null;
  }[];
}

/** The proofs of an epoch, as a bank that has its result tells them. */
export function proofReports(
  { banks, schema }: Pick<Manifest, 'banks' | 'schema'>,
  { proofs = [], outcome }: SealedOutput,
  costs: readonly ProofCost[],
): ProofReport[] {
  const statistics = outcome?.statistics;
  return proofs.map((standing) => {
    const { id } = banks[standing.bank]!;
    const cost = costs[standing.bank]!;
    const rows = BigInt(standing.unchecked);
    const times = (field: Field, bound: bigint | undefined, sign: bigint): string | null => {
      if (bound === undefined) return rows === 0n ? formatValue(field, 0n) : null;
      // An absent value adds nothing, whatever the bounds are.
      return formatValue(field, field.optional && bound * sign < 0n ? 0n : rows * bound);
    };
    return {
      ...standing,
      ...cost,
      bank: id,
      provingMs: Math.round(cost.provingMs),
      verifyingMs: Math.round(cost.verifyingMs),
      summed: statistics?.banks.includes(id) ?? false,
      uncheckedSums: statisticsFields(schema).map((field) => ({
        field: field.name,
        least: times(field, field.min, -1n),
        most: times(field, field.max, 1n),
      })),
    };
  });
}

/** Why proofs cost an epoch the totals that it would have had; null where they did not. */
export function totalsWithheldByProofs(
  { banks }: Pick<Manifest, 'banks'>,
  { proofs = [], seal }: SealedOutput,
): string | null {
  const spoilers = proofs.filter(
    ({ bank, state }) => state !== 'proven' && seal.agreed.summed.includes(bank),
  );
  const spoiler = spoilers.find(({ state }) => state === 'false-rows') ?? spoilers[0];
  if (!spoiler) return null;
  // Who holds a version need not be who was to open it.
  if (spoiler.state === 'unopened-rows')
    return 'no totals: a version that is in the sum was not opened, so that it could not be checked';
  return spoiler.state === 'not-asked'
    ? 'no totals: a bank has more rows in the table than the manifest has proven'
    : `no totals: the opened records did not bear out the rows of ${banks[spoiler.bank]!.id}, whose figures were in the sum`;
}
