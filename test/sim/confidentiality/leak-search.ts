import { equalBytes, joinBytes, toHex, utf8 } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import { OPRF_ELEMENT_LENGTH } from '../../../src/data/oprf/wire-record.js';
import type { Dataset, Entry } from '../../../src/data/records/dataset.js';
import { integerCodec } from '../../../src/data/schema/integer.js';
import { NO_TABLE } from '../../../src/data/schema/schema.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { MAX_CLAIMS } from '../../../src/protocol/model/slices/slice-header.js';
import { decodePayload } from '../../../src/protocol/model/slices/slice-payload.js';
import { messageCodec, messageTypeOf } from '../../../src/protocol/wire/message-codec.js';

/** A byte string that reveals something about a record to anyone who finds it. */
export interface Secret {
  /** The bytes in hex, which identify the secret. */
  readonly name: string;
  /** A description for failure messages. */
  readonly what: string;
  readonly bytes: Uint8Array;
}

/** The minimum length of a secret. Shorter byte strings occur by chance, and are not searched for. */
const LEAST_SECRET = 8;

/**
 * Returns the secrets of a record: its canonical bytes; the unsalted digests of the record and its key,
 * against which guesses can be tested, or their OPRF outputs and elements; and each sufficiently long value,
 * both as text and as canonical bytes.
 */
export function secretsOf({ bytes, keyDigest, digest, values, oprfElements: elements }: Entry): Secret[] {
  const secrets = [secret('record', bytes), secret('key digest', keyDigest), secret('record digest', digest)];
  if (elements)
    secrets.push(
      secret('key element', elements.subarray(0, OPRF_ELEMENT_LENGTH)),
      secret('record element', elements.subarray(OPRF_ELEMENT_LENGTH)),
    );
  for (const value of values) {
    if (typeof value === 'string') secrets.push(secret('text', utf8(value)));
    if (typeof value !== 'bigint') continue;
    secrets.push(secret('number as text', utf8(`${value}`)), secret('number', encode(integerCodec, value)));
  }
  return secrets.filter((each) => each.bytes.length >= LEAST_SECRET);
}

const secret = (what: string, bytes: Uint8Array): Secret => ({ name: toHex(bytes), what, bytes });

/**
 * Returns the secrets of all records in these datasets, by name. For a dataset with OPRF outputs they include
 * the plain digests and the omitted records.
 */
export function secretsIn(
  datasets: Iterable<Pick<Dataset, 'entries'> & Partial<Pick<Dataset, 'oprf'>>>,
): Map<string, Secret> {
  const secrets = new Map<string, Secret>();
  for (const { entries, oprf: oprfRounds } of datasets)
    for (const entry of [...entries, ...(oprfRounds?.plain.entries ?? [])])
      for (const each of secretsOf(entry)) secrets.set(each.name, each);
  return secrets;
}

/** A secret, and the offset of the eight bytes by which it is indexed. */
interface Indexed {
  readonly secret: Secret;
  readonly offset: number;
}

/**
 * Searches bytes for many secrets at once, at any offset. Each secret is indexed by its most varied window of
 * eight bytes, since a window of zeros would match everywhere, so a search reads each byte once.
 *
 * It finds only literal bytes, and nothing that is compressed, encrypted, split or encoded differently.
 */
export class LeakSearch {
  readonly #index = new Map<number, Indexed[]>();

  /** @param secrets the secrets to find. Those shorter than {@link LEAST_SECRET} bytes are ignored. */
  constructor(secrets: Iterable<Secret>) {
    for (const each of secrets) {
      if (each.bytes.length < LEAST_SECRET) continue;
      const offset = windowOf(each.bytes);
      const place = windowAt(viewOf(each.bytes), offset);
      const found = this.#index.get(place) ?? [];
      found.push({ secret: each, offset });
      this.#index.set(place, found);
    }
  }

  /** Returns each secret that occurs in these bytes, once. */
  find(bytes: Uint8Array): Secret[] {
    const found = new Set<Secret>();
    const view = viewOf(bytes);
    for (let at = 0; at + LEAST_SECRET <= bytes.length; at++)
      for (const { secret: each, offset } of this.#index.get(windowAt(view, at)) ?? []) {
        const start = at - offset;
        const there = start >= 0 && bytes.subarray(start, start + each.bytes.length);
        if (there && equalBytes(there, each.bytes)) found.add(each);
      }
    return [...found];
  }
}

/** Returns the bytes of a message, followed by its records if it has any, since those may be compressed. */
export function inflatedMessage(bytes: Uint8Array): Uint8Array {
  const message = messageTypeOf(bytes) === 'records' && unlessRefused(() => decode(messageCodec(4), bytes));
  return message && message.type === 'records' ? joinBytes([bytes, ...message.records]) : bytes;
}

/** Returns the bytes of a payload, followed by its records, since those may be compressed. */
export function inflatedPayload(bytes: Uint8Array): Uint8Array {
  const payload = unlessRefused(() => decodePayload(NO_TABLE, MAX_CLAIMS, bytes).voted);
  return payload ? joinBytes([bytes, ...payload.records]) : bytes;
}

const viewOf = (bytes: Uint8Array): DataView =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/** Hashes eight bytes to a number below 2^32. Different windows may collide. */
const windowAt = (view: DataView, at: number): number =>
  (view.getUint32(at) ^ Math.imul(view.getUint32(at + 4), 0x9e3779b1)) >>> 0;

function windowOf(bytes: Uint8Array): number {
  let best = 0;
  let most = 0;
  for (let at = 0; at + LEAST_SECRET <= bytes.length; at++) {
    const different = new Set(bytes.subarray(at, at + LEAST_SECRET)).size;
    if (different > most) [best, most] = [at, different];
  }
  return best;
}
