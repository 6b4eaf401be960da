import { ConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../config/manifest.js';
import type { IdentityScheme } from '../signing/suite.js';
import type { OprfTerms } from './terms.js';

/** Why a server or a client of tags cannot run, or a document of theirs proves nothing. */
export interface OprfProtocolError {
  /** Options or arguments that do not fit; counts that are damaged or of another key; evidence or a transcript that fails. */
  readonly code: 'OPRF_MISUSED' | 'OPRF_COUNTS_UNUSABLE' | 'OPRF_NOT_PROVEN';
  /** For people. */
  readonly reason: string;
}

/** Throws a {@link OprfProtocolError}. */
export function oprfProtocolError(code: OprfProtocolError['code'], reason: string): never {
  throw new ConcordatError<OprfProtocolError>({ code, reason }, `tags: ${reason}`);
}

/** A bank as it asks for tags or serves them, under one manifest. */
export interface OprfParty {
  /** Under the `private` profile. */
  readonly manifest: Manifest;
  /** The bank's index in it. */
  readonly bank: number;
  /** Its identity key signs; a client derives its blinds from the vault. */
  readonly secrets: BankSecrets;
  /** Signs and verifies, as a suite's. */
  readonly identity: IdentityScheme;
  /** The time on the bank's own clock, in milliseconds since 1970. */
  readonly now: number;
}

/** The terms of a manifest that has them. */
export const oprfTermsOf = (manifest: Manifest): OprfTerms =>
  manifest.oprf ?? oprfProtocolError('OPRF_MISUSED', 'the manifest has the shared profile');

/** Returns a time in milliseconds since 1970, after checking that it is one. */
export const expectTime = (now: number): number =>
  Number.isSafeInteger(now) && now >= 0 ? now : oprfProtocolError('OPRF_MISUSED', `${now} is no time`);

/**
 * The end of the budget period that contains `now` (milliseconds), in seconds since 1970. It also serves as the period's name.
 * Periods are aligned to 1970, so that all servers renew at about the same moment: with the default, at midnight UTC.
 */
export const periodEndAt = ({ period }: Pick<OprfTerms, 'period'>, now: number): number =>
  (Math.floor(expectTime(now) / (1000 * period)) + 1) * period;

/** The terms of a party that fits its manifest. */
export function checkParty({ manifest, bank, now }: OprfParty): OprfTerms {
  if (!manifest.banks[bank]) oprfProtocolError('OPRF_MISUSED', `the manifest has no bank ${bank}`);
  expectTime(now);
  return oprfTermsOf(manifest);
}
