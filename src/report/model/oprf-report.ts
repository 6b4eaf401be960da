import type { Manifest } from '../../consortium/manifest/manifest.js';
import {
  guessBound,
  NOTICE_DAYS,
  type OprfTerms,
  oprfThreshold,
} from '../../consortium/manifest/oprf-terms.js';
import type { OprfRecord } from '../../virtual/epoch-record.js';

/**
 * The OPRF budgets of an epoch under the `private` profile, and their use. Its traffic is the step `oprf` of
 * the totals.
 *
 * @category Reports
 * @experimental
 */
export interface OprfReport {
  /** The number of servers (banks with a share of the OPRF key) needed for one OPRF output: 2f + 1. */
  readonly threshold: number;
  /** The number of days for which the epoch waited while banks saved tokens. */
  readonly daysWaited: number;
  /**
   * The most guessed records or keys that f colluding banks can test: `in30Days`, and `soFar` in this run.
   */
  readonly bound: { readonly in30Days: number; readonly soFar: number };
  /** The OPRF outputs that Byzantine banks have obtained so far, including those for their own datasets. */
  readonly byzantineOutputs: number;
  /** The daily allowance of each bank, and the number of OPRF outputs that it requested and obtained. */
  readonly perBank: readonly {
    readonly bank: string;
    readonly allowance: number;
    readonly asked: number;
    readonly got: number;
  }[];
}

/** Returns the report on the OPRF evaluations of an epoch. */
export function oprfReport(
  { banks, faults }: Pick<Manifest, 'banks' | 'faults'>,
  { allowances }: OprfTerms,
  { asked, got, byzantineOutputs, days, daysWaited }: OprfRecord,
): OprfReport {
  return {
    threshold: oprfThreshold(faults),
    daysWaited,
    bound: {
      in30Days: guessBound(allowances, faults, NOTICE_DAYS),
      soFar: guessBound(allowances, faults, days),
    },
    byzantineOutputs,
    perBank: banks.map(({ id }, i) => ({
      bank: id,
      allowance: allowances[i]!,
      asked: asked[i]!,
      got: got[i]!,
    })),
  };
}
