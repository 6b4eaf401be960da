/** The messages with which banks certify the output of the reconcile function. `finalize/resolver.ts` explains their use. */

import { bytes, fixed, nullable, oneOf, struct, varint } from '../../crypto/encoding/encoding.js';
import {
  FUNCTION_FAILURES,
  type FunctionFailure,
  MAX_ANSWER_BYTES,
} from '../../data/outcome/function-call.js';
import { type ResolutionClaim, resolutionClaimCodec } from '../seal/resolution.js';

/** An executor's vote for a resolution, or its reason for having no output, or both if it signs the output of others. */
export interface ResolutionVoteMessage {
  readonly epoch: number;
  readonly vote: { readonly claim: ResolutionClaim; readonly signature: Uint8Array } | null;
  readonly failure: FunctionFailure | null;
}

/** A request for the output with this digest or, without one, for the receiver's vote or certificate. */
export interface ResolutionRequestMessage {
  readonly epoch: number;
  readonly digest: Uint8Array | null;
}

/** An output: a salt of 32 bytes, followed by the function's answer. */
export interface ResolutionOutputMessage {
  readonly epoch: number;
  readonly output: Uint8Array;
}

export const OUTPUT_SALT_LENGTH = 32;
export const outputCodec = bytes(OUTPUT_SALT_LENGTH + MAX_ANSWER_BYTES, 'output');

export const resolutionVoteCodec = struct<ResolutionVoteMessage>({
  epoch: varint,
  vote: nullable(struct({ claim: resolutionClaimCodec, signature: fixed(96, 'signature') })),
  failure: nullable(oneOf(FUNCTION_FAILURES)),
});
export const resolutionRequestCodec = struct<ResolutionRequestMessage>({
  epoch: varint,
  digest: nullable(fixed(32, 'digest')),
});
export const resolutionOutputCodec = struct<ResolutionOutputMessage>({ epoch: varint, output: outputCodec });
