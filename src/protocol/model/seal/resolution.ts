/**
 * The certificate of a resolution, which is the output of the reconcile function for one seal. It travels
 * inside that seal.
 */

import type { Statement } from '../../../consortium/signing/statement.js';
import { bitmapCodec } from '../../../crypto/encoding/bitmap.js';
import { concatBytes } from '../../../crypto/encoding/bytes.js';
import { type Codec, encode, fixed, struct, varint } from '../../../crypto/encoding/encoding.js';

/** A resolution as executors sign it. */
export interface ResolutionClaim {
  /** The Merkle root of the resolved result, 32 bytes. */
  readonly root: Uint8Array;
  /** The digest of the function's salted answer, 32 bytes, against which a fetched copy is checked. */
  readonly digest: Uint8Array;
  /** The number of disputed keys that still have an unresolved field. */
  readonly unresolved: number;
}

/** The aggregate BLS signature of q executors on a resolution. */
export interface ResolutionCertificate {
  readonly claim: ResolutionClaim;
  /** The indices of the signers, ascending. */
  readonly signers: readonly number[];
  readonly signature: Uint8Array;
}

export const resolutionClaimCodec = struct<ResolutionClaim>({
  root: fixed(32, 'resolution root'),
  digest: fixed(32, 'resolution digest'),
  unresolved: varint,
});

export const resolutionCertificateCodec = (banks: number): Codec<ResolutionCertificate> =>
  struct<ResolutionCertificate>({
    claim: resolutionClaimCodec,
    signers: bitmapCodec(banks),
    signature: fixed(96, 'signature'),
  });

/**
 * Returns the statement of a vote for the resolution of the seal with this root. An executor may sign one in
 * an epoch.
 */
export const resolutionStatement = (
  epoch: number,
  sealedRoot: Uint8Array,
  claim: ResolutionClaim,
): Statement => ({
  type: 'resolution',
  epoch,
  slot: null,
  body: concatBytes(sealedRoot, encode(resolutionClaimCodec, claim)),
});
