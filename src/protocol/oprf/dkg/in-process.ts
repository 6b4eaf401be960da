import { utf8 } from '../../../crypto/encoding/bytes.js';
import { encode } from '../../../crypto/encoding/encoding.js';
import { identity } from '../../../crypto/keys/identity.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import type { Suite } from '../../signing/suite.js';
import { labelled } from './dleq.js';
import { KeyGeneration } from './generation.js';
import { keyOffer, keyPredecessor, predecessorCodec } from './offer.js';
import { formerPlace, nextKeyVersion } from './rules.js';
import { DEFAULT_BUDGET_PERIOD, type GuessingLimits, type GuessingTerms } from './terms.js';

/** A generation in which one process plays every bank. */
export interface TagKeyOptions extends GuessingLimits {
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
        readonly manifest: Parameters<typeof keyPredecessor>[0];
        /** In the order of that manifest; null for one that is lost. */
        readonly shares: readonly (Uint8Array | null)[];
      }
    | undefined;
  /** A new key, although the old one could stay. */
  readonly newKey?: boolean | undefined;
}

/** A key with all its shares. */
export interface GeneratedTagKey {
  /** For the manifest. */
  readonly terms: GuessingTerms;
  /** In the order of the banks, 32 bytes each. */
  readonly shares: Uint8Array[];
}

/**
 * Runs a whole {@link KeyGeneration}, with every message and check. For rehearsals and tests: the caller has all shares.
 * @throws {@link TagKeyError} `TAG_KEY_PLAN_INVALID` where the key is to stay and too many shares are lost
 */
export function generateTagKey(options: TagKeyOptions, suite: Suite): GeneratedTagKey {
  const { faults, budget, allowance, period = DEFAULT_BUDGET_PERIOD, entropy, before, newKey } = options;
  const predecessor = before ? keyPredecessor(before.manifest) : null;
  const context = labelled('rehearsal', encode(predecessorCodec, predecessor));
  const banks = options.banks.map(({ id, secrets }) => {
    const bank = { id, identity: secrets.use('identity', (key) => identity.publicKey(key)) };
    const share = before?.shares[formerPlace(before.manifest, bank)] ?? null;
    return { ...bank, secrets, share, oneTime: labelled('one-time', entropy, context, utf8(id)) };
  });
  const version = nextKeyVersion(predecessor ?? undefined, { faults, banks }, newKey);
  const offers = banks.map((bank) => keyOffer(bank.id, bank, predecessor, bank.secrets, suite.identity));
  const generation = new KeyGeneration(
    { context, version, faults, banks, predecessor, offers },
    suite.identity,
    suite.ristretto,
  );
  const { commitments, receive } = generation.combine(
    banks.map((bank, i) => generation.deal(i, bank, bank.secrets)),
  );
  return {
    terms: { version, budget, allowance, period, commitments },
    shares: banks.map(({ oneTime }, i) => receive(i, oneTime)),
  };
}
