/**
 * Stores the data from which a bank computes an epoch's result, from its arrival until that result is written.
 * Other banks may leave as soon as they have the seal, and nobody could then supply the data again.
 */

import { chainCodec } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import {
  bytes,
  type Decoded,
  decode,
  encode,
  fixed,
  list,
  mapped,
  nullable,
  oneOf,
  struct,
  text,
  u16,
  u32,
  u53,
} from '../../crypto/encoding/encoding.js';
import { decodeWireRecord, encodeWireRecord, MAX_WIRE_RECORD_BYTES } from '../../data/oprf/wire-record.js';
import type { Entry } from '../../data/records/dataset.js';
import { openedStatisticsCodec } from '../../data/records/statistics.js';
import { forEachInSteps, type Steps } from '../../data/steps.js';
import type { StateFile } from '../../host/storage/state-file.js';
import type { Output } from '../../protocol/effects/effects.js';
import { draftCodec } from '../../protocol/model/draft/draft.js';
import type { CollectedData } from '../../protocol/model/outcome/collected-data.js';
import { KEY_ID_LENGTH } from '../../protocol/model/sketch/sketch-key.js';

/** The version of these records. It is part of their names, so a release ignores those of another. */
export const COLLECTED_VERSION = 1;

/** The output with which a bank hands over the data. */
export type CollectedOutput = Extract<Output, { type: 'reconcile-by-rules' }>;

/** The names of all versions, which begin with the epoch. */
const NAME = /^collected\/(\d+)\//;
/** The number of bytes of records after which a piece ends. */
const PIECE_BYTES = 1 << 20;
const MAX_LENGTH = 2 ** 32 - 1;

const keyIdCodec = mapped(fixed(KEY_ID_LENGTH, 'key id'), fromHex, toHex);

/** Returns the codec of the first piece, in a consortium of `banks` banks. */
export function collectedHeaderCodec(banks: number) {
  const state = oneOf(['proven', 'unproven', 'false-rows', 'unopened-rows', 'not-asked']);
  return struct({
    chain: chainCodec,
    value: fixed(32, 'value'),
    draft: draftCodec(banks),
    run: u53,
    self: nullable(u16),
    statistics: openedStatisticsCodec,
    proofs: nullable(list(struct({ bank: u16, state, rows: u32, unchecked: u32 }), banks, 'proofs')),
    /** `fetched` counts the records that come before the opened versions. */
    difference: nullable(
      struct({ extra: list(keyIdCodec, MAX_LENGTH), fetched: u32, removed: list(u32, MAX_LENGTH) }),
    ),
    notes: text(MAX_LENGTH, 'notes'),
  });
}

/** The codec of each further piece. */
export const collectedRecordsCodec = list(nullable(bytes(MAX_WIRE_RECORD_BYTES, 'record')), MAX_LENGTH);

/** An epoch's data as it is stored. */
export type StoredData = Decoded<ReturnType<typeof collectedHeaderCodec>> & {
  /** The fetched common records, and then each row's versions. That of the base is null. */
  readonly records: readonly (Entry | null)[];
};

/** Yields the records in the order of {@link StoredData.records}. */
function* recordsOf({ difference, opened }: CollectedData): Generator<Entry | null> {
  yield* difference?.fetched ?? [];
  for (const [{ baseVersion }, entries] of opened) {
    for (const [v, entry] of entries.entries()) yield v + 1 === baseVersion ? null : entry;
  }
}

function* piecesOf(banks: number, output: CollectedOutput, notes: string): Generator<Uint8Array> {
  const { collected, request } = output;
  const { chain, value, decoded, run, difference, proofs } = collected;
  yield encode(collectedHeaderCodec(banks), {
    chain,
    value,
    draft: decoded.draft,
    run,
    self: request.self ?? null,
    statistics: request.statistics,
    proofs: proofs && [...proofs],
    difference: difference && {
      extra: [...difference.extra],
      fetched: difference.fetched.length,
      removed: [...difference.removed],
    },
    notes,
  });

  const records: (Uint8Array | null)[] = [];
  let size = 0;
  for (const entry of recordsOf(collected)) {
    const record = entry && encodeWireRecord(entry);
    records.push(record);
    size += record?.length ?? 1;
    if (size < PIECE_BYTES) continue;
    yield encode(collectedRecordsCodec, records.splice(0));
    size = 0;
  }
  if (records.length > 0) yield encode(collectedRecordsCodec, records);
}

/**
 * The collected data of unwritten epochs, in a node's state file. The bank's own claims are not among them,
 * because the `RunStore` has those. Methods throw the errors of {@link StateFile}.
 */
export class CollectedStore {
  constructor(private readonly state: StateFile) {}

  /** The epochs of which anything is stored, under any manifest. */
  get epochs(): number[] {
    return [...new Set(this.#names().map(({ epoch }) => epoch))];
  }

  /**
   * Stores an epoch's data in one transaction.
   * @param notes any text that the caller needs back with it
   */
  save(manifest: Manifest, output: CollectedOutput, notes: string): void {
    this.state.setPieces(nameOf(manifest, output.epoch), piecesOf(manifest.size, output, notes));
  }

  /** Stores an output of the reconcile function. */
  saveOutput(
    manifest: Manifest,
    { epoch, digest, output }: Extract<Output, { type: 'function-output' }>,
  ): void {
    this.state.setPieces(`${nameOf(manifest, epoch)}/${toHex(digest)}`, [output]);
  }

  /**
   * Returns an epoch's data, or null if none is stored. A record that does not decode is null.
   * @throws `EncodingError`
   */
  *load(manifest: Manifest, epoch: number): Steps<StoredData | null> {
    const pieces = this.state.pieces(nameOf(manifest, epoch));
    const first = pieces.next();
    if (first.done) return null;
    const header = decode(collectedHeaderCodec(manifest.size), first.value);
    const records: (Entry | null)[] = [];
    for (const piece of pieces) {
      yield* forEachInSteps(decode(collectedRecordsCodec, piece), (record) =>
        records.push(record && decodeWireRecord(manifest, record)),
      );
    }
    return { ...header, records };
  }

  /** Returns the output of the reconcile function that was stored under this digest, if any. */
  loadOutput(manifest: Manifest, epoch: number, digest: Uint8Array): Uint8Array | undefined {
    const [output] = this.state.pieces(`${nameOf(manifest, epoch)}/${toHex(digest)}`);
    return output;
  }

  /** Removes all that is stored of earlier epochs. */
  removeBefore(first: number): void {
    for (const { name, epoch } of this.#names()) if (epoch < first) this.state.setPieces(name, []);
  }

  #names(): { name: string; epoch: number }[] {
    return this.state.names().flatMap((name) => {
      const epoch = NAME.exec(name)?.[1];
      return epoch === undefined ? [] : { name, epoch: Number(epoch) };
    });
  }
}

const nameOf = ({ consortiumId }: Manifest, epoch: number): string =>
  `collected/${epoch}/${COLLECTED_VERSION}/${toHex(consortiumId)}`;
