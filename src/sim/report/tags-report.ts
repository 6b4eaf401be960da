import type { Dataset } from '../../data/records/dataset.js';
import type { Manifest } from '../../protocol/consortium/manifest.js';
import { type GuessingLimits, guessesBought, tagThreshold } from '../../protocol/tag-key/terms.js';
import type { Traffic } from '../network/traffic.js';

/** What the round of tags ahead of an epoch left behind. */
export interface TagRecord {
  /** By bank, the tags that its book lacked. */
  readonly asked: readonly number[];
  /** How many of them it got. */
  readonly got: readonly number[];
  /** Of this round; the epoch's own traffic has none of it. */
  readonly traffic: Traffic;
  /** Crashes and restarts of honest banks in it. */
  readonly crashes: number;
  /** Rounds under this manifest, with this one. */
  readonly rounds: number;
  /** Tags that liars have bought in all of them, for their books or as guesses, as the oracle counts. */
  readonly bought: number;
  /** The most that they could have made of the evaluations on the wire. */
  readonly guesses: number;
  /** Servers against which an honest bank has evidence from any of them, and what it proves. */
  readonly proven: ReadonlyMap<number, string>;
}

/** Tags of one epoch, where guessing takes a quorum. */
export interface TagsReport {
  /** Servers that a tag takes: 2f + 1. */
  readonly threshold: number;
  /** Evaluations that a server grants each bank in an epoch. */
  readonly budget: number;
  /** And once for the key. */
  readonly allowance: number;
  /** The most guesses that f banks can buy: with one epoch's budgets, and with all budgets and allowances up to this epoch. */
  readonly bound: { readonly perEpoch: number; readonly soFar: number };
  /** Tags that the banks which were made to lie have bought up to this epoch, those of their books included. */
  readonly boughtByLiars: number;
  /** Messages ahead of the epoch. They are not among the epoch's own. */
  readonly messages: number;
  /** Their bytes, likewise. */
  readonly bytes: number;
  /** Tags that each bank lacked, how many of them it got, and records that it left out of the epoch for want of the others. */
  readonly perBank: readonly {
    readonly bank: string;
    readonly asked: number;
    readonly got: number;
    readonly leftOut: number;
  }[];
}

/** The figures of a round. @param datasets as it left them */
export function tagsReport(
  { banks, faults }: Pick<Manifest, 'banks' | 'faults'>,
  { budget, allowance }: GuessingLimits,
  { asked, got, traffic, bought, rounds }: TagRecord,
  datasets: readonly Dataset[],
): TagsReport {
  return {
    threshold: tagThreshold(faults),
    budget,
    allowance,
    bound: {
      perEpoch: guessesBought(banks.length, faults, budget),
      soFar: guessesBought(banks.length, faults, allowance + rounds * budget),
    },
    boughtByLiars: bought,
    ...traffic.total,
    perBank: banks.map(({ id }, i) => ({
      bank: id,
      asked: asked[i]!,
      got: got[i]!,
      leftOut: datasets[i]!.tagging!.leftOut,
    })),
  };
}
