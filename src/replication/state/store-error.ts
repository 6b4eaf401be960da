import { type Codec, decode } from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';

/** Why a store cannot be used. */
export type StoreError =
  /** Something else stands under `name` than was written there. The replica has to get its state from the others. */
  | { readonly code: 'STORE_CORRUPT'; readonly name: string; readonly reason: string }
  /** It belongs to another consortium, or was written by another version. */
  | { readonly code: 'STORE_FOREIGN'; readonly reason: string };

/** @throws {@link StoreError} `STORE_CORRUPT` */
export function storeCorrupt(name: string, reason: string): never {
  throw new ConcordatError<StoreError>(
    { code: 'STORE_CORRUPT', name, reason },
    `the store has something else under "${name}" than was written there: ${reason}`,
  );
}

/**
 * Decodes what a store has under `name`. The replica wrote that itself, so what does not decode was altered.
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

/** @throws {@link StoreError} `STORE_FOREIGN` */
export function storeForeign(reason: string): never {
  throw new ConcordatError<StoreError>({ code: 'STORE_FOREIGN', reason }, `the store is not ours: ${reason}`);
}
