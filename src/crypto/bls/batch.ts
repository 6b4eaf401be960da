import { expectList, expectObject } from '../encoding/argument.js';
import type { Bls, ProvenKey } from './bls.js';

/** The maximum number of signatures in a batch. */
const MAX_CLAIMS = 2 ** 16;

/** A claim that the owner of a key signed a message. */
export interface SignedMessage {
  /** The signer's public key. */
  readonly key: ProvenKey;
  /** The message, of any length. Several claims may have the same one. */
  readonly message: Uint8Array;
  /** The signature: 96 bytes, untrusted. */
  readonly signature: Uint8Array;
}

/**
 * Returns the indices of the invalid signatures in a batch, ascending. An index is returned exactly if
 * {@link Bls.verify} rejects that claim, up to the error probability of {@link Bls.verifyBatch}. Malformed claims
 * count as invalid.
 *
 * The whole batch is checked first, and bisected only if that fails. Finding k invalid claims among m takes
 * at most 2k·log₂(m/k) + 2k − 1 batch checks, and 2m − 1 if all are invalid. Callers must limit the size of a
 * batch that untrusted parties can fill.
 * @throws `ArgumentError` `ARGUMENT_WRONG_TYPE` if `batch` is not an array or has more than 2^16 claims.
 */
export function findInvalid(bls: Bls, batch: readonly SignedMessage[]): number[] {
  expectObject(bls, 'bls', 'verifyBatch');
  const claims = Array.from(expectList(batch, 'batch', MAX_CLAIMS), (claim, index) => ({ claim, index }));
  const holds = (part: readonly (typeof claims)[number][]): boolean =>
    bls.verifyBatch(
      part.map(({ claim }) => claim?.key),
      part.map(({ claim }) => claim?.message),
      part.map(({ claim }) => claim?.signature),
    );
  return claims.length === 0 || holds(claims) ? [] : bisect(claims, holds).map(({ index }) => index);
}

/**
 * Finds the elements that make a group check fail, by bisection. `holds` checks a part of the group. The
 * caller already knows that the whole group fails, so that check is not repeated.
 *
 * If a group fails and its first half passes, its second half must fail and is not checked either. Finding k
 * bad elements among m takes at most 2k·log₂(m/k) + 2k − 2 checks.
 */
export function bisect<T>(group: readonly T[], holds: (part: readonly T[]) => boolean): T[] {
  if (group.length <= 1) return [...group];
  const middle = group.length >> 1;
  const left = group.slice(0, middle);
  const right = group.slice(middle);
  if (holds(left)) return bisect(right, holds);
  return [...bisect(left, holds), ...(holds(right) ? [] : bisect(right, holds))];
}
