/**
 * Describes the epochs whose breaks a bank lacks. Only the bank that differed keeps a lapsed break on its
 * list, so a wrong row of such an epoch would be on no list once it has left the exports. The ledger
 * therefore lists the epochs themselves, with one entry for each gap. It likewise lists the scheduled days that
 * no epoch compared.
 */

import type { DayRange, MissedDays } from '../../node/results/index.js';
import type { BreakWork } from './journal.js';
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

const BOTH_CAUSES = 'This bank did not compute some of these results, and was left out of the others.';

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

/** One missed epoch that has a folder, or consecutive ones that have none. */
export interface MissedRange {
  readonly first: number;
  readonly last: number;
  readonly cause: MissedCause;
  /** The id of the entry that begins with this range. */
  readonly id: string;
  /** The epoch that has cleared it, in a master table. */
  cleared: number | null;
}

/** Returns the digest of some epochs. Signed statements refer to it, so its text is part of the format. */
export const missedEpochsDigest = (first: number, last: number): string =>
  sha256Hex(`missed ${first} ${last}`);

/**
 * Joins consecutive ranges into gaps, each of which is one entry. A gap has the id of its first range, and so
 * keeps it while it grows. Its facts name all its epochs. A proposal ends the gap at the epoch that its facts
 * name, so that no resolution covers an epoch that its signers did not see.
 *
 * Earlier releases listed each range by itself. A range on which somebody has worked therefore begins a gap.
 * @param work the work on each entry, by its id
 * @param pseudonym returns the text by which a statement names a digest
 */
export function gapsOf(
  ranges: readonly MissedRange[],
  work: ReadonlyMap<string, BreakWork>,
  pseudonym: (digest: string) => string,
): MissedRange[][] {
  function canGrow(gap: readonly MissedRange[], next: MissedRange): boolean {
    const { id, first } = gap[0]!;
    const { last, cleared } = gap.at(-1)!;
    if (next.first !== last + 1 || next.cleared !== cleared || work.has(next.id)) return false;
    const proposal = work.get(id)?.proposal;
    return !proposal || proposal.facts !== pseudonym(missedEpochsDigest(first, last));
  }
  const gaps: MissedRange[][] = [];
  for (const range of ranges) {
    const gap = gaps.at(-1);
    if (gap && canGrow(gap, range)) gap.push(range);
    else gaps.push([range]);
  }
  return gaps;
}

/** Returns the entry for a gap. If its epochs have both causes, it stands under `(no result)`. */
export function missedEpochs(bank: string, gap: readonly MissedRange[]): MissedEntry {
  const start = gap[0]!;
  const { first, cause } = start;
  const { last } = gap.at(-1)!;
  const key = first === last ? `epoch ${first}` : `epochs ${first} to ${last}`;
  const hasOneCause = gap.every((each) => each.cause === cause);
  const digests = { identity: missedEpochsDigest(first, start.last), facts: missedEpochsDigest(first, last) };
  return {
    observation: lapsedBreak(bank, key, hasOneCause ? cause : '(no result)', digests, last),
    advice: `${hasOneCause ? CAUSES[cause] : BOTH_CAUSES} ${missedEpochAdvice(first === last ? first : undefined)}`,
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
  // Signed statements refer to this digest, so its text is part of the format.
  const digest = sha256Hex(`missed days ${first} ${last} before ${epoch}`);
  return {
    observation: lapsedBreak(bank, key, NOT_RUN, { identity: digest, facts: digest }, epoch),
    advice: [
      `No epoch is known to have compared ${rows}.`,
      'Follow "Check a missed day" in docs/guides/breaks.md.',
    ].join(' '),
  };
}

/** Returns an entry in the form of a lapsed break that the bank must resolve. */
function lapsedBreak(
  bank: string,
  key: string,
  field: string,
  { identity, facts }: Pick<BreakObservation['secret'], 'identity' | 'facts'>,
  endedIn: number,
): BreakObservation {
  return {
    secret: { identity, facts, key: identity },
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
