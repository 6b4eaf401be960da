import { uint64 } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import { identity } from '../../crypto/keys/identity.js';
import { Dkg, type DkgResult } from '../oprf/dkg/dkg.js';
import { dkgHash } from '../oprf/dkg/dleq.js';
import { dkgError } from '../oprf/dkg/messages.js';
import { type DkgPredecessor, predecessorCodec } from '../oprf/dkg/offer.js';
import { DEFAULT_BUDGET_PERIOD, type OprfLimits, oprfNumbersFault } from '../oprf/terms.js';
import { type BankEntry, type ManifestBody, manifestDigest } from './manifest.js';
import type { Profile, ProtocolParameters } from './parameters.js';
import { expectNoHashPartition } from './profile.js';

/** A bank as all may know it before shares of the genesis seed are opened. */
export interface ProposedBank extends Omit<BankEntry, 'genesisShare'> {
  /** Under the `private` profile: the result of the function `keyOffer`. */
  readonly keyOffer?: Uint8Array | undefined;
}

/** The OPRF terms of a proposal, before the key is generated. */
export interface ProposedOprfTerms extends OprfLimits {
  /** 1 for a first key; the predecessor's to keep its key, one more for a new one. */
  readonly version: number;
  /** Where a manifest with a key of tags is succeeded. */
  readonly predecessor?: DkgPredecessor | null | undefined;
}

/** A manifest without shares and signatures: fixed before anybody opens a share, so that nobody chooses by the seed. */
export interface ManifestProposal extends Omit<ManifestBody, 'banks' | 'dryRun' | 'oprf'> {
  /** The privacy profile. Under `private`, `guessing` is present and every bank has a `keyOffer`. */
  readonly profile: Profile;
  /** The OPRF terms, under the `private` profile. */
  readonly oprf?: ProposedOprfTerms | undefined;
  /** In order of their ids. */
  readonly banks: readonly ProposedBank[];
}

/** The input of `propose`: a {@link ManifestProposal} in which the members that have defaults may be left out. */
export interface ManifestProposalOptions extends Omit<ManifestProposal, 'profile' | 'parameters'> {
  /** The privacy profile; `private` by default. */
  readonly profile?: Profile | undefined;
  /**
   * The number of records of the largest bank. Under `private` the OPRF limits are derived from it by `oprfLimitsFor`, unless
   * `guessing` states them.
   */
  readonly records?: number | undefined;
  /** The parameters that differ from their defaults. `statistics` defaults to `none` under `private`, else to `aggregate`. */
  readonly parameters?: Partial<ProtocolParameters> | undefined;
}

/** A bank's share of the genesis seed, opened for one proposal: the second message. */
export interface GenesisReveal {
  /** The bank's name. */
  readonly id: string;
  /** {@link proposalDigest}, 32 bytes. */
  readonly proposal: Uint8Array;
  /** 32 bytes. */
  readonly genesisShare: Uint8Array;
  /** Its dealing of the key of tags, where it is a dealer. */
  readonly dealing?: Uint8Array | undefined;
}

/** 32 bytes that name a proposal: over everything in the manifest but shares and signatures. */
export function proposalDigest({ oprf: guessing, ...proposal }: ManifestProposal): Uint8Array {
  const banks = proposal.banks.map((bank) => ({ ...bank, genesisShare: new Uint8Array(32) }));
  const digest = hash('proposal', manifestDigest({ ...proposal, dryRun: false, banks }));
  if (!guessing) return digest;
  const { version, budget, allowance, period = DEFAULT_BUDGET_PERIOD, predecessor = null } = guessing;
  return dkgHash(
    'proposal',
    digest,
    ...[version, budget, allowance, period].map(uint64),
    encode(predecessorCodec, predecessor),
    ...offersOf(banks),
  );
}

/** The making of the key that a proposal plans; null under the `shared` profile. @throws `DkgError`, `PROFILE_HASH_PARTITION` */
export function dkgOf(proposal: ManifestProposal): Dkg | null {
  const { oprf: guessing, faults, banks } = proposal;
  if (!guessing) {
    const bank = banks.find(({ keyOffer }) => keyOffer)?.id;
    if (bank === undefined) return null;
    dkgError(
      { code: 'OPRF_KEY_PLAN_INVALID' },
      `${bank} made its keys for the private profile, and the proposal has the shared one`,
    );
  }
  expectNoHashPartition('private', proposal.schema);
  const fault = oprfNumbersFault({ ...guessing, period: guessing.period ?? DEFAULT_BUDGET_PERIOD });
  if (fault) dkgError({ code: 'OPRF_KEY_PLAN_INVALID' }, fault);
  const { version, predecessor = null } = guessing;
  return new Dkg(
    { context: proposalDigest(proposal), version, predecessor, faults, banks, offers: offersOf(banks) },
    identity,
  );
}

const offersOf = (banks: readonly ProposedBank[]): Uint8Array[] =>
  banks.map(({ keyOffer }) => keyOffer ?? new Uint8Array());

/**
 * The sharing of the key of tags that the reveals of all banks make, from which each receives its share; null under the
 * `shared` profile. Of two reveals of one bank the first counts.
 * @throws {@link DkgError}
 */
export function keySharingOf(
  proposal: ManifestProposal,
  reveals: readonly GenesisReveal[],
): DkgResult | null {
  const dealings = proposal.banks.map((bank) => reveals.find(({ id }) => id === bank.id)?.dealing);
  return dkgOf(proposal)?.combine(dealings) ?? null;
}
