import { ConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../consortium/manifest.js';
import type { IdentityScheme } from '../statements/suite.js';
import type { GuessingTerms } from '../tag-key/terms.js';

/** Why a server or a client of tags cannot run, or a document of theirs proves nothing. */
export interface TaggingError {
  /** Options or arguments that do not fit; counts that are damaged or of another key; evidence or a transcript that fails. */
  readonly code: 'TAGGING_MISUSED' | 'TAGGING_COUNTS_UNUSABLE' | 'TAGGING_NOT_PROVEN';
  /** For people. */
  readonly reason: string;
}

/** Throws a {@link TaggingError}. */
export function taggingError(code: TaggingError['code'], reason: string): never {
  throw new ConcordatError<TaggingError>({ code, reason }, `tags: ${reason}`);
}

/** A bank as it asks for tags or serves them, under one manifest. */
export interface TagParty {
  /** With `guessing: quorum`. */
  readonly manifest: Manifest;
  /** The bank's index in it. */
  readonly bank: number;
  /** Its identity key signs; a client derives its blinds from the vault. */
  readonly secrets: BankSecrets;
  /** Signs and verifies, as a suite's. */
  readonly identity: IdentityScheme;
  /** The epoch that the bank's own chain has come to. */
  readonly epoch: number;
}

/** The terms of a manifest that has them. */
export const termsOf = (manifest: Manifest): GuessingTerms =>
  manifest.guessing ?? taggingError('TAGGING_MISUSED', 'the manifest says `guessing: open`');

/** Returns the number of an epoch that is one. */
export const expectEpoch = (epoch: number): number =>
  Number.isSafeInteger(epoch) && epoch >= 0 ? epoch : taggingError('TAGGING_MISUSED', `${epoch} is no epoch`);

/** The terms of a party that fits its manifest. */
export function checkParty({ manifest, bank, epoch }: TagParty): GuessingTerms {
  if (!manifest.banks[bank]) taggingError('TAGGING_MISUSED', `the manifest has no bank ${bank}`);
  expectEpoch(epoch);
  return termsOf(manifest);
}
