import { type Codec, decode } from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';

/** The reason why a store cannot be used. */
export type StoreError =
  /** The value under `name` is not what was written. The replica must fetch its state from its peers. */
  | { readonly code: 'STORE_CORRUPT'; readonly name: string; readonly reason: string }
  /** The store belongs to another consortium, or was written by another version. */
  | { readonly code: 'STORE_FOREIGN'; readonly reason: string };

/** Throws `STORE_CORRUPT`. */
export function storeCorrupt(name: string, reason: string): never {
  throw new ConcordatError<StoreError>(
    { code: 'STORE_CORRUPT', name, reason },
    `the store has something else under "${name}" than was written there: ${reason}`,
  );
}

/**
 * Decodes a stored value. The replica wrote it itself, so a decoding error means corruption.
 * @throws {@link StoreError} `STORE_CORRUPT`
 */
export function decodeFromStore<T>(codec: Codec<T>, name: string, stored: Uint8Array): T {
  try {
    return decode(codec, stored);
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return storeCorrupt(name, error.code);
  }
}

/** Throws `STORE_FOREIGN`. */
export function storeForeign(reason: string): never {
  throw new ConcordatError<StoreError>({ code: 'STORE_FOREIGN', reason }, `the store is not ours: ${reason}`);
}
