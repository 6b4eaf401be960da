/** Reads a bank's results folder for the embedding program: whole epochs as objects, and receipts. */

import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import * as v from 'valibot';
import { memoryBases } from '../../data/base/base-store.js';
import { resultRows } from '../../data/outcome/result.js';
import { isRowObject, readField, toRows } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import { formatValue } from '../../data/schema/value.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { checkSeal } from '../../protocol/seal/check-seal.js';
import { manifestDocument, readSeal, sealDocument } from '../../protocol/seal/documents.js';
import type { RootSignature } from '../../protocol/seal/receipts/cose.js';
import { ReceiptIssuer, sealedTree } from '../../protocol/seal/receipts/issuer.js';
import { readSignatures, readTree, signersPathOf, TREE_FILE } from '../../report/files/tree-file.js';
import { asInput, inputError, usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { epochFolder, epochFolders } from '../ledger/files.js';
import { bankError } from '../service/bank-error.js';
import { DIFFERENCES_FILE, readDifferences } from '../service/differences-file.js';
import { type ConsortiumConfiguration, configurationAt } from '../service/reconfiguration.js';
import { expectSchema } from '../service/record-reader.js';
import type { NodeSetup } from '../service/types.js';
import type { EpochResult } from './types.js';

const epochShape = v.object({ state: v.picklist(['complete', 'seal-only', 'differs']) });

/**
 * The read side of a results folder. A folder appears and disappears by one rename on this thread, so each call
 * sees all of an epoch or nothing.
 */
export class ResultStore {
  readonly #folder: string;
  /** The issuer of the last receipt. Building one hashes every row, and keeping one holds every row. */
  #issuer: { readonly epoch: number; readonly issuer: WeakRef<ReceiptIssuer> } | null = null;

  constructor(
    private readonly setup: NodeSetup,
    private readonly schema: Schema | undefined,
    private readonly latest: () => ConsortiumConfiguration,
  ) {
    this.#folder = setup.config.results;
  }

  /**
   * Returns the result of an epoch or, for null, the oldest result. Returns null if it has not been written yet.
   * @throws `RESULT_PRUNED`, `SCHEMA_MISMATCH`, `INPUT_UNREADABLE`
   */
  next(wanted: number | null): EpochResult | null {
    const epoch = wanted ?? this.#epochs()[0];
    if (epoch === undefined || !this.#has(epoch)) return null;
    const { manifest, seal, state } = this.#readSeal(epoch);
    const folder = epochFolder(this.#folder, epoch);
    // The rows are checked against the seal's root, which shows nothing unless the banks signed that root.
    asInput(join(folder, 'seal.json'), () => checkSeal(manifest, seal, this.setup.suite));
    const sealed = { epoch, seal: sealDocument(manifest, seal), manifest: manifestDocument(manifest) };
    if (state !== 'complete')
      return { ...sealed, state, rows: null, partialRows: null, breaks: null, explanations: null };
    const { schema } = manifest;
    expectSchema(this.schema, manifest, epoch);
    const result = this.#readRows(epoch, manifest);
    asInput(folder, () => sealedTree({ seal, ...result }));
    const records = Array.from(resultRows(result), ({ values }) => values);
    return {
      ...sealed,
      state,
      rows: toRows(
        schema,
        records.filter((values) => !values.includes(undefined)),
      ),
      partialRows: toRows(
        schema,
        records.filter((values) => values.includes(undefined)),
      ),
      ...readDifferences(schema, join(folder, DIFFERENCES_FILE)),
    };
  }

  /**
   * Checks that the bank has the rows of an epoch, and returns the text of each key field under its schema.
   * @throws `RESULT_UNAVAILABLE`, `RESULT_PRUNED`, `USAGE_INVALID`, `VALUE_INVALID`
   */
  keyTexts(epoch: number, key: unknown): string[] {
    const { fields, keyIndexes, key: names } = this.#readComplete(epoch).manifest.schema;
    if (!isRowObject(key)) usageError(`key must be an object with the key fields: ${names.join(', ')}`);
    return keyIndexes.map((f) => formatValue(fields[f]!, readField(fields[f]!, key, true)));
  }

  /** Returns whether the bank has the f + 1 signatures of an epoch's root that a receipt needs. */
  isSigned(epoch: number): boolean {
    const { manifest } = configurationAt(this.latest(), epoch);
    return this.#signatures(epoch, manifest).length > manifest.faults;
  }

  /**
   * Returns the issuer of an epoch's receipts.
   * @throws `RESULT_UNAVAILABLE`, `RESULT_PRUNED`, `RECEIPT_NOT_SIGNED`, `RESULT_NOT_SEALED`, `INPUT_UNREADABLE`
   */
  issuer(epoch: number): ReceiptIssuer {
    const { manifest, seal } = this.#readComplete(epoch);
    const known = this.#issuer?.epoch === epoch && this.#issuer.issuer.deref();
    if (known) return known;
    const result = { manifest, seal, ...this.#readRows(epoch, manifest) };
    const issuer = new ReceiptIssuer(result, this.#signatures(epoch, manifest), this.setup.suite);
    this.#issuer = { epoch, issuer: new WeakRef(issuer) };
    return issuer;
  }

  #epochs(): number[] {
    return epochFolders(this.#folder).map((path) => Number(basename(path)));
  }

  /**
   * Returns whether an epoch's folder exists.
   * @throws `RESULT_PRUNED` if it never will, because a later one does
   */
  #has(epoch: number): boolean {
    if (existsSync(epochFolder(this.#folder, epoch))) return true;
    const next = this.#epochs().find((each) => each > epoch);
    if (next === undefined) return false;
    throw bankError(
      { code: 'RESULT_PRUNED', epoch, next },
      `this bank has pruned epoch ${epoch} or never received it; its next result is that of epoch ${next}`,
    );
  }

  #readSeal(epoch: number) {
    const folder = epochFolder(this.#folder, epoch);
    const { manifest } = configurationAt(this.latest(), epoch);
    const sealFile = join(folder, 'seal.json');
    const document = readJson(sealFile);
    const seal = asInput(sealFile, () => readSeal(document, manifest));
    if (seal.header.epoch !== epoch) inputError(sealFile, `it is the seal of epoch ${seal.header.epoch}`);
    const epochFile = join(folder, 'epoch.json');
    const details = readJson(epochFile);
    if (!v.is(epochShape, details)) inputError(epochFile, 'it has no valid "state"');
    return { manifest, seal, state: details.state };
  }

  #readComplete(epoch: number) {
    const sealed = this.#has(epoch) ? this.#readSeal(epoch) : null;
    if (sealed?.state === 'complete') return sealed;
    throw bankError(
      { code: 'RESULT_UNAVAILABLE', epoch },
      sealed
        ? `this bank has the seal of epoch ${epoch}, but not its rows`
        : `epoch ${epoch} is not sealed yet`,
    );
  }

  #readRows(epoch: number, manifest: Manifest) {
    const file = join(epochFolder(this.#folder, epoch), TREE_FILE);
    return asInput(file, () => readTree(manifest, this.#readSeal(epoch).seal, file, memoryBases(manifest)));
  }

  #signatures(epoch: number, manifest: Manifest): RootSignature[] {
    const file = signersPathOf(epochFolder(this.#folder, epoch));
    return existsSync(file) ? readSignatures(manifest, file) : [];
  }
}
