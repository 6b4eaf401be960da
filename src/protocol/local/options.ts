import { loadBls } from '../../crypto/bls/bls-load.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { loadRistretto } from '../../crypto/oprf/ristretto-load.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { SimulatedOprfOptions } from '../../sim/hosts/tag-options.js';
import { defaultStatistics, PROFILES, type Profile, type StatisticsMode } from '../config/parameters.js';
import { profileFault } from '../config/profile.js';
import type { ProofsMode } from '../config/proof-terms.js';
import { oprfCost } from '../oprf/messages.js';
import type { OprfLimits } from '../oprf/terms.js';
import { defaultSuite } from '../signing/default-suite.js';
import type { Suite } from '../signing/suite.js';
import { integerOption, optionError } from './option-error.js';

/** The privacy profile of a dry run, and its OPRF limits under `private`. */
export interface ProfileOptions {
  /** The privacy profile; `shared` by default. Under `private` the banks generate an OPRF key and tag their records first. */
  readonly profile?: Profile;
  /** Evaluations that a server grants each bank in a period, of which each epoch has its own; by default what the changes of any book take, and 16 at least. */
  readonly oprfBudget?: number;
  /** And once, for the first tagging; by default what the largest book takes. */
  readonly oprfAllowance?: number;
}

/** The largest budget or allowance that a manifest can state. */
const MAX_EVALUATIONS = 2 ** 32 - 1;
const LEAST_DEFAULT_BUDGET = 16;
/** The most budgets that the tags of one epoch may take, so that a dry run ends in reasonable time. */
const MAX_PERIODS = 100;

/** Evaluations that a book takes after another. */
function costAfter(before: Dataset, book: Dataset): number {
  let tags = 0;
  for (const { keyDigest, digest } of book.entries) {
    const old = before.get(keyDigest);
    tags += old ? Number(!equalBytes(old.digest, digest)) : 2;
  }
  return oprfCost(tags);
}

/**
 * How a run gets its tags; undefined under the `shared` profile.
 * @param epochs the books of each epoch
 * @throws `OPTION_INVALID`
 */
export function oprfLimitsOf(
  { profile = 'shared', oprfBudget, oprfAllowance }: ProfileOptions,
  faults: number,
  epochs: readonly (readonly Dataset[])[],
): SimulatedOprfOptions | undefined {
  if (!PROFILES.includes(profile)) optionError('profile', 'is neither shared nor private');
  if (profile === 'shared') {
    for (const [option, value] of Object.entries({ oprfBudget, oprfAllowance }))
      if (value !== undefined) optionError(option, 'has no effect unless the profile is private');
    return undefined;
  }
  const fault = profileFault(profile, faults);
  if (fault) optionError('profile', fault);
  const changes = epochs
    .slice(1)
    .map((books, e) => Math.max(...books.map((book, i) => costAfter(epochs[e]![i]!, book))));
  const first = Math.max(...epochs[0]!.map(({ size }) => oprfCost(2 * size)));
  const budget = integerOption(
    'oprfBudget',
    oprfBudget ?? Math.max(LEAST_DEFAULT_BUDGET, ...changes),
    1,
    MAX_EVALUATIONS,
  );
  const allowance = integerOption('oprfAllowance', oprfAllowance ?? first, 0, MAX_EVALUATIONS);
  if (Math.max(first - allowance, ...changes) > MAX_PERIODS * budget)
    optionError('oprfBudget', `is so small that an epoch would wait for more than ${MAX_PERIODS} renewals`);
  return { budget, allowance };
}

/** Loads the backends of a run: libsodium only under the `private` profile. */
export async function loadSuite({ profile }: ProfileOptions): Promise<Suite> {
  return defaultSuite(await loadBls(), profile === 'private' ? await loadRistretto() : undefined);
}

/** The mode of statistics of a dry run that names none. Proofs are about totals, so requiring them asks for totals. */
export const dryRunStatistics = ({
  profile = 'shared',
  proofs,
}: ProfileOptions & { readonly proofs?: ProofsMode | undefined }): StatisticsMode =>
  proofs === 'required' ? 'aggregate' : defaultStatistics(profile);

/** What a report's parameters say of the profile. */
export const describeGuessing = (limits: OprfLimits | undefined): Record<string, string | number> =>
  limits
    ? { profile: 'private', oprfBudget: limits.budget, oprfAllowance: limits.allowance }
    : { profile: 'shared' };
