/**
 * The rows and breaks of a node's results. A results folder has neither, but refers to the node's store of
 * bases and to its store of breaks.
 */

import type { KeyBreaks, Trail } from '../../corrections/standing.js';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import type { Base } from '../../data/base/base.js';
import type { WireRecordFormat } from '../../data/oprf/wire-record.js';
import { pauseIfLong, type Steps } from '../../data/steps.js';
import { ConcordatError } from '../../errors/error.js';
import { openBaseStore, type StoredBases } from '../../host/storage/base-store.js';
import type { Outcome } from '../../protocol/model/outcome/outcome.js';
import {
  type EarlierResult,
  isComparable,
  type OutcomeRow,
  type Result,
  resultListCodec,
  rowsCodec,
} from '../../protocol/model/outcome/result.js';
import { type Configuration, configurationAt } from '../../protocol/model/seal/reconfiguration-document.js';
import { SketchKey } from '../../protocol/model/sketch/sketch-key.js';
import type { ReportedOutcome } from '../../report/model/outcome-details.js';
import { asInput } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { SECRET_FILE } from '../../system/output.js';
import { LineStore } from '../storage/line-store.js';
import { basesPath } from '../storage/store.js';
import { storeFolder, tableEpochOf } from '../storage/store-folder.js';
import { breaksFolder } from './folders.js';
import { encodedListOf, LIST_FILE, type ResultReference } from './list-file.js';
import {
  breakOutlinesIn,
  keyBreaksIn,
  listItemsOf,
  OutcomeLines,
  reportedOutcomeOf,
  type StoredLines,
  type StoredOutcome,
  storedRowFinder,
} from './outcome-lines.js';

/**
 * The most bytes of forgotten rows. The file has two such lists in base64, and must stay below the limit on
 * JSON files.
 */
const MAX_FORGOTTEN_BYTES = 2 ** 24;

/** Reports that the bank lacks a result. */
export function throwUnavailable(epoch: number, message: string): never {
  throw new ConcordatError({ code: 'RESULT_UNAVAILABLE', epoch }, message);
}

/** Accesses the rows and breaks of one table's results in a node's stores. The node may run meanwhile, in any process. */
export class RowStore {
  readonly #path: string;
  readonly #breaks: LineStore;
  readonly #bases: StoredBases | null;
  #earlierTable: RowStore | null = null;

  /** @param directory the node's state folder */
  constructor(
    private readonly format: WireRecordFormat,
    private readonly directory: string,
    private readonly tableEpoch: number,
  ) {
    this.#breaks = new LineStore(breaksFolder(directory), SECRET_FILE);
    this.#path = basesPath(storeFolder(directory, tableEpoch));
    this.#bases = existsSync(this.#path) ? openBaseStore(this.#path, format, { readOnly: true }) : null;
  }

  /**
   * Returns a result, which is readable until `close`. Returns null if the store lacks its base or its
   * breaks.
   * @throws `INPUT_UNREADABLE`
   */
  find(reference: ResultReference): EarlierResult | null {
    const stored = this.#linesOf(reference);
    if (!stored) return null;
    const codec = resultListCodec(this.format.schema);
    const bytes = encodedListOf(reference);
    const list = asInput(LIST_FILE, () => ({
      ...decode(codec, bytes),
      ...(!reference.wholeListPath && listItemsOf(stored)),
    }));
    const result = { base: stored.base, list, isUncertified: reference.isUncertified };
    if (!reference.forgotten) return result;
    const rows = new Uint8Array(Buffer.from(reference.forgotten, 'base64'));
    return {
      ...result,
      forgotten: asInput(LIST_FILE, () => decode(rowsCodec(this.format.schema), rows)),
    };
  }

  /**
   * Returns whether the store has the base and the breaks of a result.
   * @throws `INPUT_UNREADABLE`
   */
  has(reference: ResultReference): boolean {
    return this.#linesOf(reference) !== null;
  }

  /** Returns the base of a result, which is readable until `close`, or null if the store lacks it. */
  findBase(reference: ResultReference): Base | null {
    return this.#bases?.get(fromHex(reference.base)) ?? null;
  }

  /**
   * Adds to a reference the rows that `storedChanges` has collected. The removal of a key that does not fit
   * is never announced.
   */
  withForgotten(reference: ResultReference, rows: OutcomeRow[]): ResultReference {
    if (rows.length === 0) return reference;
    const bytes = encode(rowsCodec(this.format.schema), rows);
    if (bytes.length > MAX_FORGOTTEN_BYTES) {
      return this.withForgotten(reference, rows.slice(0, rows.length >> 1));
    }
    return { ...reference, forgotten: Buffer.from(bytes).toString('base64') };
  }

  /**
   * Like {@link find}, for the result from which changes start. That may be one of an earlier table, and is
   * null if its rows cannot be compared with this table's.
   * @param consortium the configuration of that result's epoch, or a later one
   * @throws `INPUT_UNREADABLE`
   */
  findEarlier(reference: ResultReference, consortium: Configuration | undefined): EarlierResult | null {
    if (reference.epoch >= this.tableEpoch) return this.find(reference);
    const then = consortium && configurationAt(consortium, reference.epoch);
    if (!then || !isComparable(then.manifest.schema, this.format.schema)) return null;
    this.#earlierTable ??= new RowStore(then.manifest, this.directory, tableEpochOf(then));
    const result = this.#earlierTable.find(reference);
    return result && { ...result, isOtherTable: true };
  }

  /**
   * Like {@link find}, for a result that must be there.
   * @throws `RESULT_UNAVAILABLE`, `INPUT_UNREADABLE`
   */
  get(reference: ResultReference): Result {
    return this.find(reference) ?? this.#throwUnavailable(reference);
  }

  /**
   * Returns the lines of a result that must be there, without decoding them.
   * @throws `RESULT_UNAVAILABLE`, `INPUT_UNREADABLE`
   */
  lines(reference: ResultReference): StoredLines {
    return this.#linesOf(reference) ?? this.#throwUnavailable(reference);
  }

  /** Yields the breaks of a result, and decodes one key at a time. It throws like {@link get}. */
  keyBreaks(reference: ResultReference): Iterable<KeyBreaks> {
    return keyBreaksIn(this.lines(reference));
  }

  /** Returns the outlines of a result's breaks, and a finder of their agreed rows. It throws like {@link get}. */
  breakOutlines(reference: ResultReference) {
    const stored = this.lines(reference);
    return { outlines: breakOutlinesIn(stored), rowOf: storedRowFinder(stored) };
  }

  #throwUnavailable(reference: ResultReference): never {
    const { epoch } = reference;
    const lack = this.findBase(reference)
      ? `${this.#breaks.path} lacks the breaks`
      : `${this.#path} lacks the rows`;
    return throwUnavailable(epoch, `${lack} of epoch ${epoch}`);
  }

  /**
   * Like {@link get}, with the breaks and explanations. The seal does not cover those.
   * @throws `RESULT_UNAVAILABLE`, `INPUT_UNREADABLE`
   */
  *outcomeInSteps(reference: ResultReference): Steps<StoredOutcome> {
    const stored = this.lines(reference);
    yield* pauseIfLong(stored.lines);
    return yield* reportedOutcomeOf(this.get(reference), stored);
  }

  /**
   * Stores what an outcome has beside its base, as changes against an earlier result. Returns the reference,
   * the result, and the breaks in the order of {@link outcomeInSteps}. Returns null if the store lacks the base.
   * @param findTrails is given the outcome with this store's base
   * @throws `OUTPUT_FAILED`
   */
  *add(
    epoch: number,
    outcome: Outcome,
    sketchKey: Uint8Array | null,
    earlier: ResultReference | null,
    proofs: ReportedOutcome['proofs'],
    findTrails: (outcome: Outcome) => Steps<ReadonlyMap<string, Trail>>,
  ) {
    const { root } = outcome.base.summary;
    const base = this.#bases?.get(root);
    if (!base) return null;
    const reopened = { ...outcome, base };
    const encoded = new OutcomeLines(reopened);
    const unordered = yield* encoded.encode(proofs, yield* findTrails(reopened));
    const { changedIn, lines } = this.#breaks.write(epoch, earlier?.changedIn ?? null, unordered);
    const { ids, breaks } = yield* encoded.arrange(lines, sketchKey && new SketchKey(sketchKey));
    const bare = { ...outcome.list, rows: [], undecidedIds: [], undecidedRows: [] };
    const list = Buffer.from(encode(resultListCodec(this.format.schema), bare)).toString('base64');
    const reference = {
      epoch,
      base: toHex(root),
      list,
      changedIn,
      ids,
      sketchKey: sketchKey && toHex(sketchKey),
    };
    return { reference, result: { base, list: outcome.list }, breaks };
  }

  #linesOf(reference: ResultReference): StoredLines | null {
    const { changedIn, ids, sketchKey } = reference;
    const base = this.findBase(reference);
    if (base && reference.wholeListPath) return { base, lines: [], ids: null, key: null };
    const version = base && this.#breaks.read(changedIn);
    if (!version) return null;
    return { base, lines: version.lines, ids, key: sketchKey ? new SketchKey(fromHex(sketchKey)) : null };
  }

  close(): void {
    this.#breaks.close();
    this.#bases?.close();
    this.#earlierTable?.close();
  }
}
