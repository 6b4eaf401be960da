import { Option } from 'commander';
import type { Bls } from '../../crypto/bls/bls.js';
import type { Proposal } from '../../protocol/consortium/proposal.js';
import { readManifest } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/statements/default-suite.js';
import { type KeyPredecessor, keyPredecessor } from '../../protocol/tag-key/offer.js';
import { type KeyHolders, nextKeyVersion } from '../../protocol/tag-key/rules.js';
import { GUESSING_MODES, type GuessingMode } from '../../protocol/tag-key/terms.js';
import { asInput } from '../files/bank-files.js';
import { readJson } from '../files/input.js';
import { usageError } from '../terminal/cli-error.js';
import { oneOf } from '../terminal/options.js';

/** `--shares`. */
export const sharesOption = (): Option =>
  new Option(
    '--shares <folder>',
    'the bank’s shares of the key of tags (default: shares, beside the keystore)',
  );

/** `--lost-share`. */
export const lostShareOption = (): Option =>
  new Option('--lost-share', 'this bank has lost its share of the key of tags, and is to get another');

/** `--new-key`. */
export const newKeyOption = (): Option =>
  new Option('--new-key', 'replace the key of tags: every book is tagged again');

/** `--guessing`, of a founding. */
export const foundingGuessingOption = (): Option =>
  new Option(
    '--guessing <mode>',
    'open; or quorum: no guess of a record can be tested offline (default: open, or as in --succeeds)',
  ).argParser(oneOf(GUESSING_MODES));

/** `--succeeds`. */
export const succeedsOption = (): Option =>
  new Option('--succeeds <file>', 'the manifest in force, where it has a key of tags to hand on');

/** What `keygen` and `manifest` are told of guessing. */
export interface GuessingFlags {
  readonly guessing?: GuessingMode;
  readonly succeeds?: string;
}

/** What `manifest` is told besides. */
export interface GuessingTermsFlags extends GuessingFlags {
  readonly tagBudget?: number;
  readonly tagAllowance?: number;
  readonly newKey?: boolean;
}

/** Whether guessing is to take a quorum, and after which key. @throws `USAGE_INVALID`, `INPUT_UNREADABLE` */
export function wantedKey(
  { guessing, succeeds }: GuessingFlags,
  bls: Bls,
): { predecessor: KeyPredecessor | null } | null {
  if (succeeds !== undefined) {
    const json = readJson(succeeds);
    const predecessor = keyPredecessor(asInput(succeeds, () => readManifest(json, defaultSuite(bls))));
    if (predecessor && guessing === 'open')
      usageError(
        `--guessing open: under ${succeeds} it takes a quorum, and no successor makes it open again`,
      );
    if (predecessor) return { predecessor };
  }
  return guessing === 'quorum' ? { predecessor: null } : null;
}

/** The terms of guessing that these flags propose. @throws as {@link wantedKey} */
export function proposedGuessing(
  holders: KeyHolders,
  flags: GuessingTermsFlags,
  bls: Bls,
): Pick<Proposal, 'guessing'> {
  const wanted = wantedKey(flags, bls);
  if (flags.newKey && !wanted?.predecessor)
    usageError('--new-key goes with --succeeds, of a manifest that has a key of tags');
  if (!wanted) {
    if ((flags.tagBudget ?? flags.tagAllowance) === undefined) return {};
    usageError('--tag-budget and --tag-allowance go with --guessing quorum');
  }
  const { predecessor } = wanted;
  const {
    tagBudget: budget = predecessor?.guessing.budget,
    tagAllowance: allowance = predecessor?.guessing.allowance,
  } = flags;
  if (budget === undefined || allowance === undefined)
    usageError(
      '--guessing quorum needs --tag-budget (twice the records that are new or changed in an epoch) and --tag-allowance (twice the largest book)',
    );
  return {
    guessing: {
      version: nextKeyVersion(predecessor ?? undefined, holders, flags.newKey),
      budget,
      allowance,
      period: predecessor?.guessing.period,
      predecessor,
    },
  };
}
