/**
 * Turns the breaks of one key that were decided against a bank into a change of its own table. The breaks have
 * that bank's record and the agreed values, and the sealed table has the rows that it lacks, so nothing further
 * is sent.
 */

import { equalBytes } from '../crypto/encoding/bytes.js';
import type { Entry } from '../data/records/dataset.js';
import { groupOf, isAbstention } from '../data/schema/field.js';
import type { Schema } from '../data/schema/schema.js';
import type { Value } from '../data/schema/value.js';
import type { Break } from '../protocol/model/outcome/breaks.js';
import { isVotedOut } from '../protocol/model/outcome/removals.js';
import { mayBeOverturned } from './absent-banks.js';
import type { Correction, UncorrectedBreaks } from './correction.js';
import { outlineConcerns } from './own-breaks.js';
import type { Respellings } from './respellings.js';
import { type KeyBreaks, trailOfField } from './standing.js';

/** The bank whose table or partition is corrected. */
export interface CorrectedBank {
  readonly bank: string;
  /** The schema, the number of all banks, and f. */
  readonly manifest: { readonly schema: Schema; readonly size: number; readonly faults: number };
  /** The epoch of the result, or null in a dry run. */
  readonly epoch: number | null;
  readonly respellings: Respellings;
}

/** The change that a bank owes on one key. */
export interface Change extends Pick<Correction, 'type' | 'standing' | 'since' | 'ownFields'> {
  /** The breaks that it settles. There is at least one. */
  readonly lost: readonly Break[];
  /** The name of the member that has decided the row, unless a vote has. */
  readonly owner: string | undefined;
  /** The values of the bank's record, or null if it has none. */
  readonly offered: readonly Value[] | null;
  /** The values that an update sets. The other fields have none. */
  readonly updated: readonly (Value | undefined)[];
}

/** Groups the breaks of one result, in which those of a key follow each other. */
export function* breaksByKey(all: Iterable<Break>): Generator<KeyBreaks> {
  let breaks: Break[] = [];
  for (const each of all) {
    if (breaks[0] && !equalBytes(breaks[0].id, each.id)) {
      yield { breaks };
      breaks = [];
    }
    breaks.push(each);
  }
  if (breaks.length > 0) yield { breaks };
}

/** Returns the record that a bank has offered for a break's key, or null if it has none or has lost it. */
export const offeredIn = ({ sides }: Break, bank: string): Entry | null =>
  sides.find(({ banks }) => banks.includes(bank))?.entry ?? null;

/** Returns whether a bank could not read the row of a break. */
export const isUnreadableAt = ({ unreadable = [] }: Break, bank: string): boolean =>
  unreadable.includes(bank);

/** Returns the index of a field, or −1 for a break that is about no field. */
export const indexOfField = ({ fields }: Schema, name: string | null): number =>
  fields.findIndex((field) => field.name === name);

/** One of a bank's own breaks, and what keeps it from being corrected, if anything does. */
interface Verdict {
  readonly subject: Break;
  readonly obstacle: keyof UncorrectedBreaks | null;
}

/** Judges those breaks of a key that are a bank's own. */
function verdictsOn({ bank, manifest, respellings }: CorrectedBank, breaks: readonly Break[]): Verdict[] {
  const own = breaks.filter((each) => outlineConcerns(each, bank));
  if (breaks.some((each) => isUnreadableAt(each, bank))) {
    return own.map((subject) => ({ subject, obstacle: 'unreadable' }));
  }

  const lost = own.filter(({ state, dissenters }) => state === 'divergent' && dissenters.includes(bank));
  // A bank that took only some of the agreed fields would hold a mixture, which Byzantine banks can choose,
  // and would vote for it in the next epoch. So both conditions block the whole key.
  const isPartial = breaks.some(({ state }) => state !== 'divergent');
  // A bank that inserts a row will vote on all of its fields.
  const isInsert = lost.some(({ holders }) => !holders.includes(bank));
  const isPossibleTie = (isInsert ? breaks : lost).some((each) => mayBeOverturned(each, manifest));
  const { fields } = manifest.schema;
  const obstacleTo = (subject: Break): Verdict['obstacle'] => {
    if (!lost.includes(subject)) return 'undecided';
    if (isPartial) return 'partialRow';
    if (isPossibleTie) return 'possibleTie';
    // A vote has not compared the rows of two spellings. An owner needs no comparison to decide.
    if (subject.about === 'existence') return !subject.owner && respellings.has(subject) ? 'undecided' : null;
    const f = indexOfField(manifest.schema, subject.field);
    // A record of which no field is known to differ has nothing to set.
    if (f < 0) return 'undecided';
    // An amount that the bank keeps must keep its currency, and the reverse.
    const keepsGroup = groupOf(fields, f).some((g) =>
      lost.some((each) => each.field === fields[g]!.name && isAbstention(fields[g]!, each.agreed)),
    );
    return keepsGroup ? 'abstention' : null;
  };
  return own.map((subject) => ({ subject, obstacle: obstacleTo(subject) }));
}

/** Returns the change that a bank owes on one key, if any, and a cause for each of its breaks that remains. */
export function changeOf(
  own: CorrectedBank,
  { breaks, trail }: KeyBreaks,
): { readonly change: Change | null; readonly obstacles: (keyof UncorrectedBreaks)[] } {
  const verdicts = verdictsOn(own, breaks);
  const obstacles = verdicts.flatMap(({ obstacle }) => obstacle ?? []);
  const lost = verdicts.flatMap(({ subject, obstacle }) => (obstacle ? [] : subject));
  const [first] = lost;
  if (!first) return { change: null, obstacles };

  const { schema } = own.manifest;
  const ofExistence = isVotedOut(first) ? 'delete' : 'insert';
  const effect = {
    type: first.about === 'existence' ? ofExistence : 'update',
    offered: offeredIn(first, own.bank)?.values ?? null,
    updated: schema.fields.map(({ name }) => lost.find(({ field }) => field === name)?.agreed),
  } as const;
  const past: Past = trail
    ? pastOf(schema, trail, destroyedFields(schema, effect))
    : { standing: 'unknown', since: own.epoch, ownFields: [] };
  return { change: { lost, owner: first.owner, ...effect, ...past }, obstacles };
}

/** Returns the indexes of the fields whose values a change replaces. The key's fields stand for the row. */
function destroyedFields(
  { fields, keyIndexes }: Schema,
  { type, offered, updated }: Pick<Change, 'type' | 'offered' | 'updated'>,
): readonly number[] {
  if (type === 'insert') return keyIndexes;
  if (type === 'update') return updated.flatMap((value, f) => (value === undefined ? [] : f));
  return fields.flatMap((field, f) => (isAbstention(field, offered?.[f]) ? [] : f));
}

/** The standing of a change, as the earlier epochs show it. */
type Past = Pick<Correction, 'standing' | 'since' | 'ownFields'>;

/** Sums up the pasts of the values that a bank would lose. It is behind only if it is so in every one. */
function pastOf(
  { fields }: Schema,
  trail: NonNullable<KeyBreaks['trail']>,
  destroyed: readonly number[],
): Past {
  const pasts = destroyed.map((f) => ({ name: fields[f]!.name, ...trailOfField(trail, f) }));
  const starts = pasts.map((past) => past.since!);
  const unsafe = pasts.filter(({ isBehind }) => !isBehind);
  if (unsafe.length === 0) return { standing: 'behind', since: Math.min(...starts), ownFields: [] };
  const ownFields = unsafe.flatMap(({ name, isOwn }) => (isOwn ? name : []));
  return { standing: ownFields.length > 0 ? 'own' : 'unknown', since: Math.max(...starts), ownFields };
}
