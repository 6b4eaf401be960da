/** Reads a bank's results folder for the embedding program: whole epochs as objects, and receipts. */

import { manifestDocument } from '../../consortium/manifest/documents.js';
import { findSignedSchema } from '../../consortium/manifest/manifest.js';
import type { ListName } from '../../corrections/lists.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isRowObject, keyTexts, toRow, toRows } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import { unlessRefused } from '../../errors/error.js';
import { notComparedIn } from '../../protocol/model/outcome/not-compared.js';
import { type Result, resultChanges, resultRows, storedRows } from '../../protocol/model/outcome/result.js';
import { sealDocument } from '../../protocol/model/seal/documents.js';
import { ReceiptIssuer } from '../../protocol/model/seal/receipts/issuer.js';
import type { ReceiptDocument } from '../../protocol/model/seal/receipts/receipt.js';
import { isSkipped } from '../../protocol/model/seal/reconfiguration-document.js';
import { resultRootOf } from '../../protocol/model/seal/seal.js';
import { treeBytes } from '../../protocol/model/seal/sealed-tree.js';
import type { RenderedCorrections } from '../../report/files/corrections-file.js';
import { reconciledCsv, TABLE_FILE, tableStyleOf } from '../../report/files/table-csv.js';
import { outcomeFiles } from '../../report/outcome-files.js';
import { throwUsageError } from '../../system/errors.js';
import { inTurns } from '../../system/time.js';
import { type BreakExcerpt, breakExcerpt } from '../operator/break-excerpt.js';
import { type CorrectionsExcerpt, correctionsExcerpt } from '../operator/corrections-excerpt.js';
import { renderCorrections, storedEntries, storedLists } from '../result-readers/own-corrections.js';
import type { NodeEpoch } from '../result-readers/partitioned-result.js';
import {
  type ChangesStart,
  type CompleteResult,
  EpochOpener,
  epochNotes,
  type FolderResult,
  ResultIndex,
  type RowStore,
} from '../results/index.js';
import { bankError } from '../service/bank-error.js';
import type { NodeSetup } from '../service/job.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';
import { typedDifferences } from './differences.js';
import type { EpochResult, RowChange } from './types.js';

function* wholeRows(schema: Schema, result: Result) {
  for (const { values } of resultRows(result)) if (!values.includes(undefined)) yield toRow(schema, values);
}

function* changedRows(
  schema: Schema,
  stored: RowStore,
  { list }: CompleteResult,
  { previous, doubts }: ChangesStart,
  latest: ConsortiumConfiguration,
): Generator<RowChange> {
  // If the earlier rows are gone, `get` throws the error that says so.
  const earlier = previous && (stored.findEarlier(previous, latest) ?? stored.get(previous));
  for (const change of resultChanges(earlier, { ...stored.get(list.result), ...doubts })) {
    const before = change.before && toRow(schema, change.before.values);
    const after = change.after && toRow(schema, change.after.values);
    // The values decide the type, because a result's list also has complete rows.
    const isPartial = change.after?.values.includes(undefined);
    if (after) yield { type: isPartial ? 'partial' : 'complete', before, after };
    else yield { type: change.isUndecided ? 'undecided' : 'removed', before: before!, after };
  }
}

/** Refuses a fetched result, because only the banks that computed a result know its breaks. */
function expectComputed({ epoch, list }: CompleteResult): void {
  if (!list.result.isFetched) return;
  throw bankError({ code: 'RESULT_UNAVAILABLE', epoch }, `this bank lacks the breaks of epoch ${epoch}`);
}

/** Returns an iterable that reads the store anew each time, and that `JSON.stringify` leaves out. */
function streamOf<T>(
  result: CompleteResult,
  read: (store: RowStore) => Iterable<T | undefined>,
): AsyncIterable<T> & { toJSON(): undefined } {
  return { [Symbol.asyncIterator]: () => result.rows.stream(read), toJSON: () => undefined };
}

/**
 * The results of a bank, as `openBank` returns them to the program. The operator's page has its files rendered
 * here too. A folder appears and disappears by one rename on this thread, so each call sees all of an epoch or
 * nothing.
 */
export class ProgramResults {
  readonly opener: EpochOpener;
  /**
   * The issuer of the last receipt, because making one reads and hashes all breaks of its epoch. It takes
   * about 1 kB for each open break, so it is kept only until the next result, and only while the bank runs.
   */
  #cached: { readonly root: Uint8Array; readonly issuer: ReceiptIssuer } | null = null;
  #isCaching = true;
  #published: number | null = null;

  /** @param isExpected returns whether the bank is fetching an epoch's seal */
  constructor(
    private readonly setup: NodeSetup,
    private readonly schemas: readonly Schema[] | undefined,
    private readonly latest: () => ConsortiumConfiguration,
    private readonly writersIndex: ResultIndex,
    private readonly isExpected: (epoch: number) => boolean,
  ) {
    this.opener = new EpochOpener(setup.config, latest, setup.suite);
  }

  /** The epochs that have a folder. Once the bank has stopped, another process may write further ones. */
  get #index(): ResultIndex {
    return this.#isCaching ? this.writersIndex : new ResultIndex(this.setup.config.results);
  }

  /**
   * Returns the result of an epoch or, for null, the oldest result. Returns null if it has not been written
   * yet. Epochs that a recovery has skipped are passed over. So are late results, because each epoch's
   * changes start from what an earlier folder first said.
   * @throws `RESULT_PRUNED`, `SCHEMA_MISMATCH`, `INPUT_UNREADABLE`
   */
  next(wanted: number | null): Promise<EpochResult> | null {
    const epoch = wanted ?? this.#index.firstFrom(0);
    if (epoch === undefined) return null;
    const stored = this.opener.openFirst(epoch);
    if (!stored && isSkipped(this.latest(), epoch)) return this.next(epoch + 1);
    return this.#resultOf(epoch, stored);
  }

  /**
   * Returns the number of the latest epoch that has a result.
   * @throws `RESULT_UNAVAILABLE` if there is none
   */
  lastEpoch(): number {
    const epoch = this.#index.last();
    if (epoch !== undefined) return epoch;
    throw bankError(
      { code: 'RESULT_UNAVAILABLE', epoch: this.latest().chain.epoch },
      'this bank has no result yet; to wait for one, pass the number of its epoch',
    );
  }

  /** Returns whether the bank has no result after that of an epoch. */
  isLatest(epoch: number): boolean {
    return this.#index.firstFrom(epoch + 1) === undefined;
  }

  /**
   * Returns the result of an epoch, or null if it has not been written yet. A late result is preferred.
   * @throws `RESULT_UNAVAILABLE` if a recovery has skipped it; `RESULT_PRUNED`, `SCHEMA_MISMATCH`,
   * `INPUT_UNREADABLE`
   */
  read(epoch: number): Promise<EpochResult> | null {
    return this.#resultOf(epoch, this.opener.open(epoch));
  }

  /** The null comes at once, so that no result can be written before the caller begins to wait for it. */
  #resultOf(epoch: number, stored: FolderResult | null): Promise<EpochResult> | null {
    if (stored) {
      return this.#decode(stored).catch((error) => {
        // The epoch may have been pruned during a pause.
        if (!this.opener.openFirst(epoch)) this.#expectStillToCome(epoch);
        throw error;
      });
    }
    if (!this.isExpected(epoch)) this.#expectStillToCome(epoch);
    return null;
  }

  /** Reads an epoch's result, and pauses while it decodes many breaks. */
  async #decode(stored: FolderResult): Promise<EpochResult> {
    const { epoch, manifest, seal } = stored;
    // A late result does not repeat how the epoch went at this bank.
    const first = stored.isLate ? epochNotes.firstDetails(this.setup.config.results, epoch) : stored.details;
    const sealed = {
      epoch,
      seal: sealDocument(manifest, seal),
      manifest: manifestDocument(manifest),
      unreadableRows: first?.unreadableRows ?? [],
    };
    const rowless = { rows: null, changes: null, tree: null, changesSince: null, partialRows: null };
    const withoutRows = {
      ...sealed,
      ...rowless,
      isClean: false as const,
      corrections: null,
      overwrites: null,
      correctionCounts: null,
      uncorrected: null,
      composedKeys: null,
      breaks: null,
      notCompared: notComparedIn(manifest, seal),
      explanations: null,
    };
    if (stored.state !== 'complete') return { ...withoutRows, state: stored.state };

    const schema = findSignedSchema(this.schemas, manifest, epoch);
    const reference = stored.list.result;
    return stored.rows.readInTurns(async (store): Promise<EpochResult> => {
      // The results folder has outlived the state folder, as after a lost disk.
      if (!store.has(reference)) return { ...withoutRows, state: 'seal-only' };
      const outcome = await inTurns(store.outcomeInSteps(reference));
      stored.rows.expectSealed(outcome);
      const listed = outcome.list.rows.map(({ values }) => values);
      const notCompared = notComparedIn(manifest, seal, outcome);
      const start = (await this.#startOfFirstFolder(stored, store)) ?? stored.rows.changesStart(outcome);
      const { isFetched = false } = reference;
      const lists = await inTurns(
        storedLists(this.#withSettings(stored), outcome, () => this.isLatest(epoch)),
      );
      const { summary } = lists;
      const listOf = (name: ListName) =>
        summary.isKnown ? streamOf(stored, (later) => storedEntries(stored, lists, name, later)) : null;
      return {
        ...sealed,
        state: 'complete',
        schema,
        schemaVersion: schema.version,
        rows: streamOf(stored, (later) => wholeRows(schema, later.get(reference))),
        changes: streamOf(stored, (later) => changedRows(schema, later, stored, start, this.latest())),
        corrections: listOf('corrections'),
        overwrites: listOf('overwrites'),
        correctionCounts: summary.isKnown
          ? { corrections: summary.count, overwrites: summary.overwrites }
          : null,
        uncorrected: summary.isKnown ? summary.uncorrected : null,
        tree: streamOf(stored, (later) => treeBytes(later.get(reference))),
        changesSince: start.previous?.epoch ?? null,
        partialRows: toRows(
          schema,
          listed.filter((values) => values.includes(undefined)),
        ),
        ...typedDifferences(schema, outcome, notCompared, this.setup.config.unmaskedBreaks),
        isFetched,
        ...(isFetched && { isClean: false }),
      };
    });
  }

  /**
   * Renders an epoch's `reconciled.csv` or one of its reports, in pieces. A fetched result has no reports.
   * @throws `RESULT_UNAVAILABLE`, `RESULT_PRUNED`, `INPUT_UNREADABLE`
   */
  render(epoch: number, name: string): AsyncIterable<string> {
    const { bank } = this.setup.config;
    const complete = this.#openComplete(epoch);
    const { manifest, seal } = complete;
    const { result } = complete.list;
    if (name !== TABLE_FILE) expectComputed(complete);
    complete.rows.read((stored) => complete.rows.expectSealed(stored.get(result)));

    return streamOf(complete, function* (stored) {
      if (name === TABLE_FILE) {
        const table = stored.get(result);
        return yield* reconciledCsv(manifest.schema, storedRows(table), tableStyleOf(table.list));
      }
      // An empty piece lets the node handle its messages.
      const steps = stored.outcomeInSteps(result);
      let step = steps.next();
      for (; !step.done; step = steps.next()) yield '';
      const files = outcomeFiles({ manifest, bank, seal, outcome: step.value });
      yield '';
      yield* files.get(name)!;
    });
  }

  /**
   * Renders an epoch's `corrections.jsonl` or `overwrites.jsonl`, in pieces.
   * @throws `RESULT_UNAVAILABLE`, also if the corrections are unknown; `RESULT_PRUNED`, `INPUT_UNREADABLE`
   */
  async renderCorrections(epoch: number, name: ListName): Promise<RenderedCorrections> {
    return renderCorrections(this.#withSettings(this.#openComplete(epoch)), name, this.isLatest(epoch));
  }

  /**
   * Counts an epoch's corrections and overwrites, and finds the lists of some breaks, without holding up the node.
   * @throws `RESULT_UNAVAILABLE`, `RESULT_PRUNED`, `INPUT_UNREADABLE`
   */
  async correctionsExcerpt(epoch: number, breakNames: readonly string[]): Promise<CorrectionsExcerpt> {
    const complete = this.#withSettings(this.#openComplete(epoch));
    const isLatest = this.isLatest(epoch);
    return complete.rows.readInTurns(async (store) => {
      const outcome = await inTurns(store.outcomeInSteps(complete.list.result));
      const lists = await inTurns(storedLists(complete, outcome, () => isLatest));
      return inTurns(correctionsExcerpt(lists, outcome.keys, breakNames));
    });
  }

  /**
   * Returns the breaks of an epoch that the operator page shows, without holding up the node. A fetched
   * result has none.
   * @throws `RESULT_UNAVAILABLE`, `RESULT_PRUNED`, `INPUT_UNREADABLE`
   */
  async breakExcerpt(epoch: number): Promise<BreakExcerpt> {
    const complete = this.#openComplete(epoch);
    expectComputed(complete);
    const { bank } = this.setup.config;
    return complete.rows.readInTurns((store) => {
      const { outlines, rowOf } = store.breakOutlines(complete.list.result);
      return inTurns(breakExcerpt(complete.manifest, bank, outlines, rowOf));
    });
  }

  /**
   * Checks that the bank has the rows of an epoch, and returns the text of each key field under its schema.
   * @throws `RESULT_UNAVAILABLE`, `RESULT_PRUNED`, `USAGE_INVALID`, `VALUE_INVALID`
   */
  keyTexts(epoch: number, key: unknown): string[] {
    const { schema } = this.#openComplete(epoch).manifest;
    if (!isRowObject(key)) {
      throwUsageError(`key must be an object with the key fields: ${schema.key.join(', ')}`);
    }
    return keyTexts(schema, key);
  }

  /**
   * Issues a receipt for a key of an epoch.
   * @throws `RESULT_UNAVAILABLE`, `RESULT_PRUNED`, `RESULT_NOT_SEALED`, `INPUT_UNREADABLE`, or a `RECEIPT_…`
   * code
   */
  receipt(epoch: number, ...request: Parameters<ReceiptIssuer['receipt']>): ReceiptDocument {
    const complete = this.#openComplete(epoch);
    const { manifest, seal } = complete;
    const { result } = complete.list;
    const root = resultRootOf(seal);
    return complete.rows.read((stored) => {
      // A sealed result never changes, but the store may have pruned its base since the last call.
      const base = stored.findBase(result);
      if (base && this.#cached && equalBytes(this.#cached.root, root)) {
        this.#cached.issuer.reopenBase(base);
        return this.#cached.issuer.receipt(...request);
      }

      this.#cached = null;
      const issuer = new ReceiptIssuer({ manifest, seal, ...stored.get(result) });
      if (this.#isCaching) this.#cached = { root, issuer };
      return issuer.receipt(...request);
    });
  }

  /**
   * Releases the cached issuer of receipts if the bank has written a result since the last call.
   * @param published the first epoch whose result has not been written
   */
  advanceTo(published: number): void {
    if (published !== this.#published) this.#cached = null;
    this.#published = published;
  }

  /** Releases the cached issuer of receipts, and keeps no later one. A closed bank still issues receipts. */
  stopCaching(): void {
    this.#isCaching = false;
    this.#cached = null;
  }

  /**
   * Checks that an epoch without a folder may yet get one.
   * @throws `RESULT_PRUNED` if a later epoch has one; `RESULT_UNAVAILABLE` if a recovery has skipped it
   */
  #expectStillToCome(epoch: number): void {
    if (isSkipped(this.latest(), epoch)) {
      throw bankError({ code: 'RESULT_UNAVAILABLE', epoch }, `a recovery has skipped epoch ${epoch}`);
    }
    const next = this.#index.firstFrom(epoch + 1);
    if (next === undefined) return;
    throw bankError(
      { code: 'RESULT_PRUNED', epoch, next },
      `this bank has pruned epoch ${epoch} or has not received it; its next result is that of epoch ${next}`,
    );
  }

  /**
   * Returns the start of the changes in an epoch's first folder, if a late result has only added the
   * certificate. The next changes start from that epoch, so a copy of the table must not miss its removals.
   */
  async #startOfFirstFolder(
    { epoch, isLate }: CompleteResult,
    store: RowStore,
  ): Promise<ChangesStart | null> {
    if (!isLate) return null;
    const readable = unlessRefused(() => {
      const first = this.opener.openFirst(epoch);
      if (first?.state !== 'complete') return null;
      const { previous, result } = first.list;
      if (previous && !store.findEarlier(previous, this.latest())) return null;
      return store.find(result) && first;
    });
    return readable?.rows.changesStart(await inTurns(store.outcomeInSteps(readable.list.result))) ?? null;
  }

  #withSettings(stored: CompleteResult): NodeEpoch<CompleteResult> {
    return { ...stored, config: this.setup.config, consortium: this.latest() };
  }

  #openComplete(epoch: number): CompleteResult {
    const stored = this.opener.open(epoch);
    if (stored?.state === 'complete') return stored;
    if (!stored) this.#expectStillToCome(epoch);
    throw bankError(
      { code: 'RESULT_UNAVAILABLE', epoch },
      stored
        ? `this bank has the seal of epoch ${epoch}, but not its rows`
        : `epoch ${epoch} is not sealed yet`,
    );
  }
}
