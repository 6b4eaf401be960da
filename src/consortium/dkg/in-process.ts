import { utf8 } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { allowancesOf, type OprfLimits, type OprfTerms } from '../manifest/oprf-terms.js';
import type { Suite } from '../signing/suite.js';
import { Dkg } from './dkg.js';
import { dkgHash } from './dleq.js';
import { createDkgOffer, dkgPredecessorOf, predecessorCodec } from './offer.js';
import { formerIndex, nextKeyVersion } from './resharing-rules.js';

/** The options of {@link generateOprfKey}. */
export interface OprfKeyOptions extends OprfLimits {
  /** The banks, in manifest order. */
  readonly banks: readonly {
    /** The bank's name. */
    readonly id: string;
    /** The bank's secret keys. */
    readonly secrets: BankSecrets;
  }[];
  /** The number f of Byzantine banks to tolerate. */
  readonly faults: number;
  /** The 32 bytes from which all randomness is derived. */
  readonly entropy: Uint8Array;
  /** The configuration that is being replaced. Its OPRF key is reshared if the rules allow that. */
  readonly before?:
    | {
        /** The `Manifest` in force. */
        readonly manifest: Parameters<typeof dkgPredecessorOf>[0];
        /** The key shares in the order of that manifest, with null for a lost share. */
        readonly shares: readonly (Uint8Array | null)[];
      }
    | undefined;
  /** True to generate a new key even if the old one could be reshared. */
  readonly newKey?: boolean | undefined;
}

/** An OPRF key with all its shares. */
export interface GeneratedOprfKey {
  /** The OPRF terms for the manifest. */
  readonly terms: OprfTerms;
  /** The share of each bank, 32 bytes, in manifest order. */
  readonly shares: Uint8Array[];
}

/**
 * Runs a whole {@link Dkg} in one process, with every message and check. Use it only for dry runs and tests,
 * because the caller gets all shares.
 * @throws {@link DkgError} `OPRF_KEY_PLAN_INVALID` if the key is to be reshared and too many shares are lost
 */
export function generateOprfKey(options: OprfKeyOptions, suite: Suite): GeneratedOprfKey {
  const { faults, entropy, before, newKey } = options;
  const predecessor = before ? dkgPredecessorOf(before.manifest) : null;
  // The label is hashed into the key, so it is part of the format.
  const context = dkgHash('dry-run', encode(predecessorCodec, predecessor));
  const banks = options.banks.map(({ id, secrets }) => {
    const bank = { id, identity: secrets.publicIdentity() };
    const share = before?.shares[formerIndex(before.manifest, bank)] ?? null;
    return { ...bank, secrets, share, oneTime: dkgHash('one-time', entropy, context, utf8(id)) };
  });
  const version = nextKeyVersion(predecessor ?? undefined, { faults, banks }, newKey);
  const offers = banks.map((bank) =>
    createDkgOffer(bank.id, bank, predecessor, bank.secrets, suite.identity),
  );
  const dkg = new Dkg(
    { context, version, faults, banks, predecessor, offers },
    suite.identity,
    suite.ristretto,
  );
  const { commitments, receive } = dkg.combine(banks.map((bank, i) => dkg.deal(i, bank, bank.secrets)));
  return {
    terms: { version, allowances: allowancesOf(options, banks, predecessor), commitments },
    shares: banks.map(({ oneTime }, i) => receive(i, oneTime)),
  };
}
