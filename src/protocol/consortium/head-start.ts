import { type Codec, fixed, nullable, struct, u16 } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { Manifest } from './manifest.js';

/**
 * Whether an epoch's first view may use a key that it inherits from the epoch before, so that sketches leave without waiting for
 * the Open. All banks know that key early, and a liar could plant records that collide under it: so it follows only epochs in
 * which all went well, and each failure is followed by fresh keys, for twice as long as the one before.
 */
export interface HeadStart {
  /** Digest of the key that may be used, 32 bytes; null for none. */
  readonly key: Uint8Array | null;
  /** Epochs that still have none, this one included, because one that had a key failed. */
  readonly pause: number;
  /** Epochs with a key that failed, less those that went well since; 10 at most. */
  readonly failures: number;
}

/** Of the first epoch under a manifest. */
export const NO_HEAD_START: HeadStart = { key: null, pause: 0, failures: 0 };

const MOST_FAILURES = 10;

export const headStartCodec: Codec<HeadStart> = struct<HeadStart>({
  key: nullable(fixed(32, 'inherited key')),
  pause: u16,
  failures: u16,
});

/** What stands for a key in headers, and so in seals, which must not show it. */
export const inheritedKeyDigest = (key: Uint8Array): Uint8Array => hash('inherited-key', key);

/** @param key digest of the key that the epoch leaves; null unless its first view drafted all banks, none of them late */
export function nextHeadStart(before: HeadStart, key: Uint8Array | null): HeadStart {
  if (before.key && !key)
    return { key, pause: 2 ** before.failures, failures: Math.min(before.failures + 1, MOST_FAILURES) };
  const pause = Math.max(0, before.pause - 1);
  const failures = Math.max(0, before.failures - (before.key ? 1 : 0));
  return { key: pause > 0 ? null : key, pause, failures };
}

/** Whether epochs of a consortium take a head start where they can: see `Parameters.headStart`. */
export const takesHeadStart = ({ parameters, schema }: Pick<Manifest, 'parameters' | 'schema'>): boolean =>
  parameters.headStart ?? schema.absence === 'vote';
