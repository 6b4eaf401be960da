/**
 * Describes the epochs whose breaks a bank lacks. Only the bank that differed keeps a lapsed break on its
 * list, so a wrong row of such an epoch would be on no list once it has left the exports. The ledger
 * therefore lists the epoch itself. It likewise lists the scheduled days that no epoch compared.
 */

import type { DayRange, MissedDays } from '../../node/results/index.js';
import { type BreakObservation, sha256Hex } from './observations.js';

/** The cause of an entry for missed days. It stands in the ledger in place of a field. */
export const NOT_RUN = '(not run)';

/**
 * The reasons for which a bank lacks the breaks of an epoch. Each stands in the ledger in place of a field.
 */
const CAUSES = {
  '(left out)': 'This bank’s records were not compared.',
  '(no result)': 'This bank did not compute the result, so it does not know whether its records differed.',
} as const;

export type MissedCause = keyof typeof CAUSES;

/** Says what to check for an epoch whose breaks the bank lacks or, without `epoch`, for several. */
export function missedEpochAdvice(epoch?: number): string {
  const command = `\`concordat export --epoch ${epoch ?? 'N'}\`${epoch === undefined ? ' for each epoch N' : ''}`;
  return [
    `Run ${command}, or ask another bank to if this one lacks the rows.`,
    'Compare its reconciled.csv with your records of that epoch.',
    'Then resolve the entry.',
  ].join(' ');
}

/** An entry that stands for missed epochs or days, with its cause and its remedy. */
export interface MissedEntry {
  readonly observation: BreakObservation;
  readonly advice: string;
}

/** Returns the entry for the epochs `first` to `last`. */
export function missedEpochs(bank: string, first: number, last: number, cause: MissedCause): MissedEntry {
  const key = first === last ? `epoch ${first}` : `epochs ${first} to ${last}`;
  return {
    observation: lapsedBreak(bank, key, cause, `missed ${first} ${last}`, last),
    advice: `${CAUSES[cause]} ${missedEpochAdvice(first === last ? first : undefined)}`,
  };
}

const inWords = ({ first, last }: DayRange): string => (first === last ? first : `${first} to ${last}`);

/** Returns the entry for the days that an epoch's seal passed over. */
export function missedDays(bank: string, epoch: number, { scheduled, booked }: MissedDays): MissedEntry {
  const { first, last } = scheduled;
  const key = `${first === last ? 'day' : 'days'} ${inWords(scheduled)}`;
  const rows = booked
    ? `the rows of ${inWords(booked)}, which were due on ${inWords(scheduled)}`
    : `the exports that were due on ${inWords(scheduled)}`;
  return {
    observation: lapsedBreak(bank, key, NOT_RUN, `missed days ${first} ${last} before ${epoch}`, epoch),
    advice: [
      `No epoch is known to have compared ${rows}.`,
      'Follow "Check a missed day" in docs/guides/breaks.md.',
    ].join(' '),
  };
}

/**
 * Returns an entry in the form of a lapsed break that the bank must resolve.
 * @param identity the text whose digest signed resolutions refer to. It is therefore part of the format.
 */
function lapsedBreak(
  bank: string,
  key: string,
  field: string,
  identity: string,
  endedIn: number,
): BreakObservation {
  const digest = sha256Hex(identity);
  return {
    secret: { identity: digest, facts: digest, key: digest },
    key,
    field,
    class: 'unresolved',
    sides: [],
    owing: [bank],
    late: [],
    fate: 'lapsed',
    endedIn,
  };
}
