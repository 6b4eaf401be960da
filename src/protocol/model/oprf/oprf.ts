/**
 * The threshold oblivious pseudo-random function (OPRF) of the `private` profile. Banks compare OPRF outputs
 * in place of hashes of their records, so testing a guess of a record needs 2f + 1 servers and is charged to
 * a budget.
 *
 * The function is that of RFC 9497 (ristretto255-SHA512, verifiable mode), evaluated under a Shamir-shared
 * key as in 2HashTDH (Jarecki, Kiayias, Krawczyk and Xu, "TOPPSS", ACNS 2017). It departs from these in
 * adding blinds instead of multiplying, and in verifying a batch with one check element, so that the servers'
 * DLEQ proofs are needed only for a single input. Each budget is a plain token bucket.
 *
 * Every bank runs the client and the server of `bank/oprf/`, and `consortium/dkg/` generates the key. This
 * file has what they share with the verifier of a transcript. The OPRF's hash domains begin with `tag-`,
 * which is part of the format.
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { OprfTerms } from '../../../consortium/manifest/oprf-terms.js';
import type { IdentityScheme } from '../../../consortium/signing/suite.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import { ConcordatError } from '../../../errors/error.js';

/** The error of an OPRF client or server, or of the verification of its evidence or transcripts. */
export interface OprfProtocolError {
  /**
   * The kind of failure.
   * - `OPRF_MISUSED`: an option or argument of an OPRF client or server is invalid.
   * - `OPRF_COUNTS_UNUSABLE`: the stored counts of granted evaluations are damaged, or belong to another key.
   * - `OPRF_NOT_PROVEN`: the transcript proves no output.
   */
  readonly code: 'OPRF_MISUSED' | 'OPRF_COUNTS_UNUSABLE' | 'OPRF_NOT_PROVEN';
  /** An explanation for human readers. */
  readonly reason: string;
}

/** Throws an {@link OprfProtocolError}. */
export function throwOprfProtocolError(code: OprfProtocolError['code'], reason: string): never {
  throw new ConcordatError<OprfProtocolError>({ code, reason }, `OPRF: ${reason}`);
}

/** A bank in the role of an OPRF client or server, under one manifest. */
export interface OprfParty {
  /** The manifest, which must have the `private` profile. */
  readonly manifest: Manifest;
  /** The bank's index in the manifest. */
  readonly bank: number;
  /**
   * The bank's secrets. The `identity` key signs messages, and a client derives its blinds from the `vault`
   * secret.
   */
  readonly secrets: BankSecrets;
  /** The signature scheme, such as a suite's `identity`. */
  readonly identity: IdentityScheme;
  /** The wall-clock time of the start, in milliseconds since 1970. A server credits its downtime by it. */
  readonly now: number;
}

/**
 * Returns a manifest's OPRF terms.
 * @throws `OPRF_MISUSED` under the `shared` profile
 */
export const oprfTermsOf = (manifest: Manifest): OprfTerms =>
  manifest.oprf ?? throwOprfProtocolError('OPRF_MISUSED', 'the manifest does not have the private profile');

/** Returns `now` after checking that it is a whole number of milliseconds from 0. */
export const expectTime = (now: number): number =>
  Number.isSafeInteger(now) && now >= 0
    ? now
    : throwOprfProtocolError('OPRF_MISUSED', `${now} is not a valid time`);

/** Checks a party's index and time, and returns the OPRF terms of its manifest. */
export function checkParty({ manifest, bank, now }: OprfParty): OprfTerms {
  if (!manifest.banks[bank]) throwOprfProtocolError('OPRF_MISUSED', `the manifest has no bank ${bank}`);
  expectTime(now);
  return oprfTermsOf(manifest);
}
