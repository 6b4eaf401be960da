/**
 * The messages with which banks certify the output of the reconcile function.
 * `steps/resolve/function-certifier.ts` explains their use.
 */

import {
  bytes,
  type Decoded,
  fixed,
  nullable,
  oneOf,
  struct,
  varint,
} from '../../crypto/encoding/encoding.js';
import { FUNCTION_FAILURES, MAX_ANSWER_BYTES } from '../model/outcome/function-call.js';
import { resolutionClaimCodec } from '../model/seal/resolution.js';

/**
 * An executor's vote for a resolution, or its reason for having no output, or both if it signs the output of
 * others.
 */
export type ResolutionVoteMessage = Decoded<typeof resolutionVoteCodec>;

/** A request for the output with this digest or, without one, for the receiver's vote or certificate. */
export type ResolutionRequestMessage = Decoded<typeof resolutionRequestCodec>;

/** An output: a salt of 32 bytes, followed by the function's answer. */
export type ResolutionOutputMessage = Decoded<typeof resolutionOutputCodec>;

export const OUTPUT_SALT_LENGTH = 32;
export const outputCodec = bytes(OUTPUT_SALT_LENGTH + MAX_ANSWER_BYTES, 'output');

export const resolutionVoteCodec = struct({
  epoch: varint,
  vote: nullable(struct({ claim: resolutionClaimCodec, signature: fixed(96, 'signature') })),
  failure: nullable(oneOf(FUNCTION_FAILURES)),
});
export const resolutionRequestCodec = struct({
  epoch: varint,
  digest: nullable(fixed(32, 'digest')),
});
export const resolutionOutputCodec = struct({ epoch: varint, output: outputCodec });
