import type { Manifest } from '../../consortium/manifest/manifest.js';
import { guessBound, type OprfTerms, oprfThreshold } from '../../consortium/manifest/oprf-terms.js';
import type { OprfRecord } from '../../protocol/local/epoch-record.js';

/**
 * The OPRF evaluations that preceded an epoch under the `private` profile.
 *
 * @category Reports
 * @stable
 */
export interface OprfReport {
  /** The number of servers (banks with a share of the OPRF key) needed for one OPRF output: 2f + 1. */
  readonly threshold: number;
  /** The most evaluations that a server grants each bank in this period: a full bucket and the period's gain. */
  readonly budget: number;
  /** The length of a period, in seconds. */
  readonly period: number;
  /** The number of times that the epoch had to wait for the next period's budget. */
  readonly periodsWaited: number;
  /**
   * The most guessed records or keys that f colluding banks can test: `perPeriod` with the budgets of this
   * period, and `soFar` with all budgets granted so far.
   */
  readonly bound: { readonly perPeriod: number; readonly soFar: number };
  /** The OPRF outputs that Byzantine banks have obtained so far, including those for their own datasets. */
  readonly byzantineOutputs: number;
  /** The number of OPRF messages. They are not counted among the epoch's own messages. */
  readonly messages: number;
  /** The size of the OPRF messages in bytes. */
  readonly bytes: number;
  /** The number of OPRF outputs that each bank requested and obtained. */
  readonly perBank: readonly {
    readonly bank: string;
    readonly asked: number;
    readonly got: number;
  }[];
}

/** Returns the report on the OPRF evaluations of an epoch. */
export function oprfReport(
  { banks, faults }: Pick<Manifest, 'banks' | 'faults'>,
  { period }: OprfTerms,
  { asked, got, volume, byzantineOutputs, grants, periodsWaited }: OprfRecord,
): OprfReport {
  const budget = Math.min(grants.perPeriod, grants.soFar);
  return {
    threshold: oprfThreshold(faults),
    budget,
    period,
    periodsWaited,
    bound: {
      perPeriod: guessBound(banks.length, faults, budget),
      soFar: guessBound(banks.length, faults, grants.soFar),
    },
    byzantineOutputs,
    ...volume,
    perBank: banks.map(({ id }, i) => ({ bank: id, asked: asked[i]!, got: got[i]! })),
  };
}
