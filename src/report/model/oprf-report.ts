import type { Manifest } from '../../protocol/config/manifest.js';
import type { OprfRecord } from '../../protocol/local/epoch-record.js';
import { guessBound, type OprfTerms, oprfThreshold } from '../../protocol/oprf/terms.js';

/** Tags of one epoch, under the private profile. */
export interface OprfReport {
  /** Servers that a tag takes: 2f + 1. */
  readonly threshold: number;
  /** Evaluations that a server grants each bank in a period. */
  readonly budget: number;
  /** And once for the key. */
  readonly allowance: number;
  /** The length of a period, in seconds. */
  readonly period: number;
  /** Renewals of the budget that the epoch waited for. */
  readonly periodsWaited: number;
  /** The most guesses that f banks can buy: with one period's budgets, and with all budgets and allowances up to this epoch. */
  readonly bound: { readonly perPeriod: number; readonly soFar: number };
  /** Tags that the banks which were made to lie have bought up to this epoch, those of their books included. */
  readonly byzantineOutputs: number;
  /** Messages ahead of the epoch. They are not among the epoch's own. */
  readonly messages: number;
  /** Their bytes, likewise. */
  readonly bytes: number;
  /** Tags that each bank lacked, and how many of them it got. */
  readonly perBank: readonly {
    readonly bank: string;
    readonly asked: number;
    readonly got: number;
  }[];
}

/** The figures of an epoch's rounds. */
export function oprfReport(
  { banks, faults }: Pick<Manifest, 'banks' | 'faults'>,
  { budget, allowance, period }: OprfTerms,
  { asked, got, volume, byzantineOutputs: bought, periods, periodsWaited }: OprfRecord,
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
    byzantineOutputs: bought,
    ...volume,
    perBank: banks.map(({ id }, i) => ({
      bank: id,
      asked: asked[i]!,
      got: got[i]!,
    })),
  };
}
