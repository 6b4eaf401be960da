import { utf8 } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import { identity } from '../../../crypto/keys/identity.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import type { Suite } from '../../signing/suite.js';
import { DEFAULT_BUDGET_PERIOD, type OprfLimits, type OprfTerms } from '../terms.js';
import { Dkg } from './dkg.js';
import { dkgHash } from './dleq.js';
import { createDkgOffer, dkgPredecessorOf, predecessorCodec } from './offer.js';
import { formerIndex, nextKeyVersion } from './resharing-rules.js';

/** A generation in which one process plays every bank. */
export interface OprfKeyOptions extends OprfLimits {
  /** In the order of the manifest. */
  readonly banks: readonly {
    /** The bank's name. */
    readonly id: string;
    /** Its keys. */
    readonly secrets: BankSecrets;
  }[];
  /** f. */
  readonly faults: number;
  /** 32 bytes, from which everything follows. */
  readonly entropy: Uint8Array;
  /** What is succeeded. Its key is shared anew wherever the rules allow that. */
  readonly before?:
    | {
        /** The `Manifest` in force. */
        readonly manifest: Parameters<typeof dkgPredecessorOf>[0];
        /** In the order of that manifest; null for one that is lost. */
        readonly shares: readonly (Uint8Array | null)[];
      }
    | undefined;
  /** A new key, although the old one could stay. */
  readonly newKey?: boolean | undefined;
}

/** A key with all its shares. */
export interface GeneratedOprfKey {
  /** For the manifest. */
  readonly terms: OprfTerms;
  /** In the order of the banks, 32 bytes each. */
  readonly shares: Uint8Array[];
}

/**
 * Runs a whole {@link Dkg}, with every message and check. For rehearsals and tests: the caller has all shares.
 * @throws {@link DkgError} `OPRF_KEY_PLAN_INVALID` where the key is to stay and too many shares are lost
 */
export function generateOprfKey(options: OprfKeyOptions, suite: Suite): GeneratedOprfKey {
  const { faults, budget, allowance, period = DEFAULT_BUDGET_PERIOD, entropy, before, newKey } = options;
  const predecessor = before ? dkgPredecessorOf(before.manifest) : null;
  const context = dkgHash('rehearsal', encode(predecessorCodec, predecessor));
  const banks = options.banks.map(({ id, secrets }) => {
    const bank = { id, identity: secrets.use('identity', (key) => identity.publicKey(key)) };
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
    terms: { version, budget, allowance, period, commitments },
    shares: banks.map(({ oneTime }, i) => receive(i, oneTime)),
  };
}
