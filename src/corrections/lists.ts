/**
 * Divides the changes after which a bank agrees with a result into two lists. A vote advises a person, and only a
 * declared source of truth instructs a program: `corrections` has what an owner or an authority has decided and
 * the bank only lags behind, and `overwrites` has everything else.
 *
 * Every reader calls {@link correctionLists}. `changes.ts` finds the change of one key, `standing.ts` its past,
 * and `unattended.ts` its list. This file adds what only all breaks together show. The folder has no IO.
 * docs/explanation/security-of-features.md, "Corrections", has the argument.
 */

import { getOrInsert } from '../data/maps.js';
import type { Owners } from '../data/owners/owners.js';
import { trustedBanks } from '../data/schema/field.js';
import { keyDigest } from '../data/schema/record.js';
import { toKey, toRow } from '../data/schema/row.js';
import { finish, forEachInSteps, type Steps } from '../data/steps.js';
import type { Break } from '../protocol/model/outcome/breaks.js';
import { copiesPerOwner } from '../protocol/model/outcome/copies.js';
import type { NotCompared } from '../protocol/model/outcome/not-compared.js';
import { isVotedOut } from '../protocol/model/outcome/removals.js';
import { findRow, type Result } from '../protocol/model/outcome/result.js';
import {
  breaksByKey,
  type Change,
  type CorrectedBank,
  changeOf,
  isUnreadableAt,
  offeredIn,
} from './changes.js';
import type { Correction, HoldReason, UncorrectedBreaks } from './correction.js';
import { DeleteTally } from './delete-limits.js';
import { Respellings } from './respellings.js';
import type { KeyBreaks } from './standing.js';
import { deciderOf, holdReasonOf, type TableSettings } from './unattended.js';

export const LIST_NAMES = ['corrections', 'overwrites'] as const;
export type ListName = (typeof LIST_NAMES)[number];

/** A result with the breaks and the owners' news of each key. */
export interface ComparedResult extends Result {
  readonly keys: Iterable<KeyBreaks>;
}

/** A table, or one partition, as a bank has computed it. */
export interface CorrectedPart extends Pick<CorrectedBank, 'epoch'>, TableSettings {
  readonly manifest: CorrectedBank['manifest'] & { readonly owners?: Owners | undefined };
  readonly result: ComparedResult;
  /** The seal's `pendingOwners`. */
  readonly pendingOwners?: readonly number[] | undefined;
}

/** The lengths of both lists, and the numbers of the bank's other breaks. */
export interface KnownSummary {
  readonly isKnown: true;
  /** The length of `corrections`. */
  readonly count: number;
  /** The length of `overwrites`. */
  readonly overwrites: number;
  /** The number of overwrites for each reason that occurs. */
  readonly heldBack: Readonly<Partial<Record<HoldReason, number>>>;
  /** Whether the table has an owner or an authority. Otherwise `corrections` is always empty. */
  readonly hasSource: boolean;
  readonly uncorrected: UncorrectedBreaks;
}

/** The summary of a bank's lists, or the reason why it cannot know them. */
export type CorrectionsSummary = KnownSummary | { readonly isKnown: false; readonly reason: string };

/** Both lists of a bank. They keep no break and no row, so each read is given those again. */
export interface CorrectionLists {
  readonly summary: CorrectionsSummary;
  /**
   * Yields the entries of one list, which must be known. It yields undefined for every other key, so that the
   * reader can pause among those too.
   * @param part the index of the partition that `result` is of
   */
  entries(name: ListName, result: ComparedResult, part?: number): Generator<Correction | undefined>;
  /** Returns the list that has the change of a key, with the breaks that it settles, or null if neither has one. */
  settle(key: KeyBreaks): { readonly list: ListName; readonly breaks: readonly Break[] } | null;
}

/** A bank's whole table in one epoch. */
export interface CorrectedTable {
  readonly bank: string;
  /** Yields the parts of the table. It is called twice. */
  parts(): Iterable<CorrectedPart>;
  readonly notCompared: readonly NotCompared[];
  /** Returns whether the bank has no later result. It is called for the summary, and whenever a read begins. */
  isLatest(): boolean;
}

/** Returns the lists of a bank that cannot know them. */
export const unknownLists = (reason: string): CorrectionLists => ({
  summary: { isKnown: false, reason },
  *entries() {},
  settle: () => null,
});

const LOST_RECORDS = 'it lost the records that it had offered before the epoch ended';

/** One part of the table, with what all its breaks show. */
interface Survey {
  readonly own: CorrectedBank & Omit<CorrectedPart, 'result'>;
  readonly tally: DeleteTally;
  /** The reasons that hold back all deletes of an owner's rows. */
  readonly heldDeletes: Map<string | undefined, HoldReason>;
  /** The number of inserts and updates for each result of {@link holdReasonOf}. */
  readonly writes: ReasonCounts;
  /** The same for the deletes of each owner. */
  readonly deletes: Map<string | undefined, ReasonCounts>;
}

type ReasonCounts = Map<HoldReason | null, number>;

function add(counts: ReasonCounts, reason: HoldReason | null, count = 1): void {
  counts.set(reason, (counts.get(reason) ?? 0) + count);
}

/**
 * Returns both lists of a bank. They are unknown if the breaks cannot be relied on, because an empty list would
 * pass for agreement. Nothing that an owner seals makes them unknown.
 */
export function* correctionLists(table: CorrectedTable): Steps<CorrectionLists> {
  const { bank, notCompared } = table;
  const ownEntry = (cause: NotCompared['cause']) =>
    notCompared.find((each) => each.bank === bank && each.cause === cause);
  if (ownEntry('left-out')) return unknownLists('its records were left out of the epoch');
  if (ownEntry('copy')?.keys === 'all') return unknownLists(LOST_RECORDS);

  const { respellings, mayDelete, doubt } = yield* scan(table);
  if (doubt) return unknownLists(doubt);
  const uncorrected = { undecided: 0, partialRow: 0, abstention: 0, possibleTie: 0, unreadable: 0 };
  const surveys: Survey[] = [];
  for (const { result, ...part } of table.parts()) {
    const survey = yield* surveyOf({ ...part, bank, respellings }, result.keys, uncorrected);
    if (mayDelete) yield* survey.tally.addSealed(result, part.manifest.owners);
    surveys.push(survey);
  }

  const { schema, owners } = surveys[0]!.own.manifest;
  const whole = DeleteTally.sum(surveys.map(({ tally }) => tally));
  // With owners, such deletes only wait. Otherwise an owner could void all other entries by removing its rows.
  if (!owners && mayDelete) {
    // The export may be that of another day or table.
    if (ownEntry('no-common-keys')) return unknownLists('it shares few keys with the other banks');
    if (whole.deletesMost(undefined)) return unknownLists('they would delete most of its rows');
  }
  for (const survey of surveys) limitDeletes(survey, whole, ownEntry('copy') !== undefined);

  // In a dry run, a row that the bank's file repeats is a break, although the protocol never saw the copy.
  if (schema.absence === 'vote') uncorrected.undecided += Number(ownEntry('repeated')?.keys ?? 0);
  const hasSource = owners !== undefined || schema.fields.some((field) => trustedBanks(field).length > 0);
  const summary = { isKnown: true, ...countsOf(surveys, table.isLatest()), hasSource, uncorrected } as const;
  return listsOf(summary, surveys, table.isLatest);
}

/** Reads all breaks once, for what must be known before a key is judged. Spellings may differ across partitions. */
function* scan({ bank, parts, notCompared }: CorrectedTable) {
  const hasSkippedRows = notCompared.some(({ cause }) => cause === 'skipped');
  let respellings: Respellings | undefined;
  let mayDelete = false;
  let doubt: string | undefined;
  for (const { manifest, result } of parts()) {
    respellings ??= new Respellings(bank, manifest.schema);
    yield* forEachInSteps(result.keys, ({ breaks }) => {
      for (const each of breaks) {
        respellings!.add(each);
        if (each.state !== 'divergent' || isUnreadableAt(each, bank)) continue;
        if (each.holders.includes(bank) && !offeredIn(each, bank)) doubt ??= LOST_RECORDS;
        if (each.about !== 'existence' || !each.dissenters.includes(bank)) continue;
        if (hasSkippedRows) doubt ??= 'a skipped row counts as a missing one';
        mayDelete ||= isVotedOut(each);
      }
    });
  }
  return { respellings: respellings!, mayDelete, doubt };
}

/** Counts the changes of one part, and adds the breaks that have none to `uncorrected`. */
function* surveyOf(
  own: Survey['own'],
  keys: Iterable<KeyBreaks>,
  uncorrected: Record<keyof UncorrectedBreaks, number>,
): Steps<Survey> {
  const tally = new DeleteTally();
  const writes: Survey['writes'] = new Map();
  const deletes: Survey['deletes'] = new Map();
  yield* forEachInSteps(keys, (key) => {
    const { change, obstacles } = changeOf(own, key);
    for (const obstacle of obstacles) uncorrected[obstacle]++;
    const isDelete = change?.type === 'delete';
    if (key.breaks[0]) tally.addKey(key.breaks[0], own.bank, isDelete);
    if (!change) return;
    add(isDelete ? getOrInsert(deletes, change.owner, () => new Map()) : writes, holdReasonOf(own, change));
  });
  return { own, tally, writes, deletes, heldDeletes: new Map() };
}

/**
 * Finds the owners whose deletes must all wait.
 * @param hasOmittedCopies whether the bank's copy differs in more keys than the result describes
 */
function limitDeletes(survey: Survey, whole: DeleteTally, hasOmittedCopies: boolean): void {
  const { own, tally, deletes, heldDeletes } = survey;
  const { owners } = own.manifest;
  const pending = own.pendingOwners?.map((bank) => owners!.banks[bank]) ?? [];
  for (const owner of deletes.keys()) {
    const isCut = whole.deletesMost(owner) || whole.deletesMany(owner) || tally.deletesMany(owner);
    if (isCut) heldDeletes.set(owner, 'many-deletes');
    if (isCut || owner === undefined) continue;
    // Deletes that arrive in slices would each stay below the limits.
    const isAbridged = hasOmittedCopies && tally.keysOf(owner) >= copiesPerOwner(owners!);
    if (pending.includes(owner) || isAbridged) heldDeletes.set(owner, 'pending');
  }
}

function countsOf(
  surveys: readonly Survey[],
  isLatest: boolean,
): Pick<KnownSummary, 'count' | 'overwrites' | 'heldBack'> {
  const all: ReasonCounts = new Map();
  const include = (counts: ReasonCounts, overriding?: HoldReason): void => {
    for (const [reason, count] of counts) add(all, isLatest ? (overriding ?? reason) : 'outdated', count);
  };
  for (const { writes, deletes, heldDeletes } of surveys) {
    include(writes);
    for (const [owner, counts] of deletes) include(counts, heldDeletes.get(owner));
  }
  const held = [...all].filter(([reason]) => reason !== null);
  return {
    count: all.get(null) ?? 0,
    overwrites: held.reduce((sum, [, count]) => sum + count, 0),
    heldBack: Object.fromEntries(held),
  };
}

/** A change with the verdict on it. */
type Verdict = Change & Pick<Correction, 'heldBack'> & { readonly list: ListName };

function verdictOn({ own, heldDeletes }: Survey, key: KeyBreaks, isLatest: boolean): Verdict | null {
  const { change } = changeOf(own, key);
  if (!change) return null;
  const ofOwner = change.type === 'delete' ? heldDeletes.get(change.owner) : undefined;
  const reason = ofOwner ?? holdReasonOf(own, change);
  // An older result would undo what has happened since, such as the cancellation of a payment.
  const heldBack = isLatest ? reason : 'outdated';
  return { ...change, heldBack, list: heldBack ? 'overwrites' : 'corrections' };
}

function listsOf(
  summary: KnownSummary,
  surveys: readonly Survey[],
  isLatest: () => boolean,
): CorrectionLists {
  return {
    summary,
    *entries(name, result, part = 0) {
      const isCurrent = isLatest();
      for (const key of result.keys) {
        const verdict = verdictOn(surveys[part]!, key, isCurrent);
        yield verdict?.list === name ? entryOf(result, verdict) : undefined;
      }
    },
    settle(key) {
      const verdict = verdictOn(surveys[0]!, key, isLatest());
      return verdict && { list: verdict.list, breaks: verdict.lost };
    },
  };
}

function entryOf(result: Result, verdict: Verdict): Correction | undefined {
  const { type, lost, updated, standing, since, ownFields, heldBack } = verdict;
  // The digest of a key depends on the schema, which differs between partitions.
  const { schema } = result.base.format;
  const values = verdict.offered ?? lost[0]!.entry!.values;
  const key = toKey(schema, values);
  const details = { decidedBy: deciderOf(schema, verdict), standing, since, ownFields, heldBack };
  if (type === 'insert') {
    const row = findRow(result, keyDigest(schema, values));
    return row ? { type, key, offered: null, agreed: toRow(schema, row.values), ...details } : undefined;
  }
  const offered = toRow(schema, values);
  if (type === 'delete') return { type, key, offered, agreed: null, ...details };
  // The breaks have the agreed values, so a large table costs no lookup.
  return { type, key, offered, agreed: toRow(schema, updated), ...details };
}

/** The lists of a dry run's bank. They are valid only if the summary says so, and can be read repeatedly. */
export type DryRunLists = Pick<CorrectionLists, 'summary'> & Readonly<Record<ListName, Iterable<Correction>>>;

/** Returns the lists of a dry run, in which no bank is behind. They keep only its table and its breaks in memory. */
export function dryRunLists(
  { bank, manifest }: Pick<CorrectedBank, 'bank'> & Pick<CorrectedPart, 'manifest'>,
  outcome: Result & { readonly breaks: readonly Break[]; readonly news?: readonly Break[] | undefined },
  notCompared: readonly NotCompared[],
): DryRunLists {
  const { base, list, breaks, news = [] } = outcome;
  const result = { base, list, keys: { [Symbol.iterator]: () => breaksByKey(breaks.concat(news)) } };
  const parts = () => [{ manifest, epoch: null, result }];
  const lists = finish(correctionLists({ bank, parts, notCompared, isLatest: () => true }));
  const listOf = (name: ListName): Iterable<Correction> => ({
    *[Symbol.iterator]() {
      for (const entry of lists.entries(name, result)) if (entry) yield entry;
    },
  });
  return { summary: lists.summary, corrections: listOf('corrections'), overwrites: listOf('overwrites') };
}
