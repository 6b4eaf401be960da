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
  /** The evaluations that a server grants each bank in each period. */
  readonly budget: number;
  /** The additional evaluations that a server grants each bank once for each OPRF key. */
  readonly allowance: number;
  /** The length of a period, in seconds. */
  readonly period: number;
  /** The number of times that the epoch had to wait for the next period's budget. */
  readonly periodsWaited: number;
  /**
   * The most guessed records or keys that f colluding banks can test: `perPeriod` with the budgets of one
   * period, and `soFar` with all budgets and allowances granted so far.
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
  { budget, allowance, period }: OprfTerms,
  { asked, got, volume, byzantineOutputs, periods, periodsWaited }: OprfRecord,
): OprfReport {
  return {
    threshold: oprfThreshold(faults),
    budget,
    allowance,
    period,
    periodsWaited,
    bound: {
      perPeriod: guessBound(banks.length, faults, budget),
      soFar: guessBound(banks.length, faults, allowance + periods * budget),
    },
    byzantineOutputs,
    ...volume,
    perBank: banks.map(({ id }, i) => ({ bank: id, asked: asked[i]!, got: got[i]! })),
  };
}
