import type { Manifest } from '../../protocol/config/manifest.js';
import type { Volume } from '../../protocol/local/traffic.js';
import { guessBound, type OprfTerms, oprfThreshold } from '../../protocol/oprf/terms.js';

/** What the rounds of tags ahead of an epoch left behind. */
export interface OprfRecord {
  /** By bank, the tags that its book lacked. */
  readonly asked: readonly number[];
  /** How many of them it got. */
  readonly got: readonly number[];
  /** Renewals of the budget that the epoch waited for. */
  readonly periodsWaited: number;
  /** Honest banks that still lack tags, and take no part in the epoch. */
  readonly sittingOut: readonly number[];
  /** Messages and bytes of these rounds; the epoch's own traffic has none of them. */
  readonly volume: Volume;
  /** Crashes and restarts of honest banks in them. */
  readonly crashes: number;
  /** Budget periods under this manifest so far, with the current one. */
  readonly periods: number;
  /** Tags that liars have bought in all of them, for their books or as guesses, as the oracle counts. */
  readonly byzantineOutputs: number;
  /** The most that they could have made of the evaluations on the wire. */
  readonly guesses: number;
  /** Servers against which an honest bank has evidence from any of them, and what it proves. */
  readonly proven: ReadonlyMap<number, string>;
}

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
