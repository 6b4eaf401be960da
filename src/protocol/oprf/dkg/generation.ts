import { equalBytes, joinBytes, uint64 } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import { lagrange, publicShare } from '../../../crypto/oprf/interpolation.js';
import type { Ristretto } from '../../../crypto/oprf/ristretto.js';
import { decodeScalar, encodeScalar, Scalars } from '../../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../../crypto/oprf/ristretto-noble.js';
import type { IdentityScheme } from '../../signing/suite.js';
import { derived, labelled, proveLogarithm, provesLogarithm, scalarOrNull } from './dleq.js';
import {
  accusationCodec,
  type Complaint,
  DEALING_FAULTS,
  type Dealt,
  dealtCodec,
  type KeyDealingFault,
  type KeyPlan,
  MAX_DEALING_LENGTH,
  planCodec,
  tagKeyError,
} from './messages.js';
import {
  type KeyContribution,
  type KeyPredecessor,
  keyPart,
  type Offer,
  pledgeOf,
  readOffer,
  receiverSecret,
} from './offer.js';
import { areEnoughDealers, formerPlace, holdersFault, type KeyHolders, keyVersionFault } from './rules.js';
import { type GuessingTerms, guessingTermsFault, tagThreshold } from './terms.js';

/** Whether these bytes are the share of the bank of this index under these commitments. */
export function isShareOf(
  { commitments }: Pick<GuessingTerms, 'commitments'>,
  bank: number,
  share: Uint8Array,
  group: Ristretto = nobleRistretto,
): boolean {
  const value = scalarOrNull(share);
  return (
    value !== null &&
    bank >= 0 &&
    equalBytes(group.multiplyBase(value), publicShare(group, commitments, bank))
  );
}

/** All dealings of a generation, checked as far as anybody can. */
export interface KeySharing {
  /** For the manifest's terms of guessing. */
  readonly commitments: readonly Uint8Array[];
  /**
   * The share of the bank of this index: a scalar, 32 bytes little-endian, secret. Store it before signing the manifest.
   * @throws {@link TagKeyError} `TAG_KEY_NOT_OWN`, or `TAG_KEY_DEALING_BAD` with this bank's complaint
   */
  receive(bank: number, oneTime: Uint8Array): Uint8Array;
}

/** What evidence against a dealing proves. */
export interface KeyVerdict {
  /** The dealer's name. */
  readonly accused: string;
  /** What is wrong with its dealing. */
  readonly fault: KeyDealingFault;
  /** The proposal or rotation that it dealt for, 32 bytes. */
  readonly context: Uint8Array;
}

/**
 * One making or resharing of the key of tags, without a dealer who knows it. A new key is Pedersen's (Eurocrypt 1991): every bank
 * pledges a part and then deals it by Feldman's scheme. To keep a key, holders deal their shares, and all interpolate (Desmedt and
 * Jajodia 1997). Every message is public. No dealer is ever dropped, and no broadcast is needed: all banks sign the outcome.
 *
 * Not guaranteed: that it ends, since any bank can refuse, also once it has seen the public key; constant time.
 */
export class KeyGeneration {
  /** Whether the key stays, and with it all tags. */
  readonly keepsKey: boolean;
  /** Indices of the banks that deal: all for a new key, else those that have a share. */
  readonly dealers: readonly number[];
  readonly #kept: KeyPredecessor | null;
  readonly #offers: readonly Offer[];
  readonly #session: Uint8Array;
  readonly #group: Ristretto;

  /**
   * Checks a plan.
   * @param group the backend; all give the same bytes
   * @throws {@link TagKeyError} `TAG_KEY_OFFER_INVALID` or `TAG_KEY_PLAN_INVALID`
   */
  constructor(
    /** What is to be made, by whom. */
    readonly plan: KeyPlan,
    private readonly identity: IdentityScheme,
    group: Ristretto = nobleRistretto,
  ) {
    this.#group = group;
    const { banks, predecessor, version, offers } = plan;
    this.#offers = banks.map(
      (bank, i) =>
        readOffer(offers[i] ?? new Uint8Array(), bank, predecessor, identity) ??
        tagKeyError(
          { code: 'TAG_KEY_OFFER_INVALID', bank: bank.id },
          `${bank.id} has signed no one-time key for ${predecessor ? 'a successor of this manifest' : 'a first key of tags'}`,
        ),
    );
    const fault =
      (predecessor && guessingTermsFault(predecessor.guessing, predecessor.faults)) ??
      holdersFault(plan) ??
      keyVersionFault(predecessor ?? undefined, plan, version);
    if (fault) tagKeyError({ code: 'TAG_KEY_PLAN_INVALID' }, fault);
    const kept = predecessor?.guessing.version === version ? predecessor : null;
    this.#kept = kept;
    this.keepsKey = kept !== null;
    this.dealers = banks.flatMap((bank, i) =>
      !kept || (this.#offers[i]!.holds && formerPlace(kept, bank) >= 0) ? [i] : [],
    );
    if (kept && !areEnoughDealers(kept, this.dealers.length))
      tagKeyError(
        { code: 'TAG_KEY_PLAN_INVALID' },
        `the key of tags must be a new one: it takes ${tagThreshold(kept.faults)} shares, and the banks have ${this.dealers.length}`,
      );
    this.#session = labelled('session', encode(planCodec, plan));
  }

  /**
   * The signed dealing of the bank of this index; null where it is no dealer. It opens the bank's part of the public key, so the
   * caller must see to it that one `oneTime` deals for one plan only.
   * @throws {@link TagKeyError} `TAG_KEY_NOT_OWN`
   */
  deal(dealer: number, { oneTime, share }: KeyContribution, secrets: BankSecrets): Uint8Array | null {
    this.#ownSecret(dealer, oneTime);
    if (!this.dealers.includes(dealer)) return null;
    const [group, context] = [this.#group, this.#context(dealer)];
    const secret = this.#kept ? share && scalarOrNull(share) : keyPart(oneTime);
    // Or a bank that took the wrong file would sign evidence against itself.
    if (secret === null || !this.#isBoundTo(dealer, group.multiplyBase(secret)))
      this.#notOwn(dealer, 'share');
    const polynomial = Array.from({ length: tagThreshold(this.plan.faults) }, (_, power) =>
      power === 0 ? secret : derived(oneTime, 'coefficient', context, uint64(power)),
    );
    const r = derived(oneTime, 'ephemeral', context);
    const { images, proof } = proveLogarithm(group, context, r, []);
    const body = encode(dealtCodec, {
      commitments: polynomial.map((coefficient) => group.multiplyBase(coefficient)),
      ephemeral: images[0]!,
      proof,
      padded: this.#offers.map(({ receiver }, bank) => {
        const value = polynomial.reduceRight((sum, each) => Scalars.create(sum * BigInt(bank + 1) + each));
        return encodeScalar(Scalars.add(value, this.#pad(dealer, bank, group.multiply(r, receiver))));
      }),
    });
    return joinBytes([
      body,
      secrets.use('identity', (key) => this.identity.sign(key, this.dealingDigest(dealer, body))),
    ]);
  }

  /** What the bank of this index signs of a dealing, 32 bytes. */
  dealingDigest(dealer: number, body: Uint8Array): Uint8Array {
    return labelled('dealing', this.#context(dealer), body);
  }

  /**
   * The sharing that the dealings of all dealers make.
   * @param dealings by the index of their banks; what stands for a bank that is no dealer is not read
   * @throws {@link TagKeyError} `TAG_KEY_DEALING_MISSING` or `TAG_KEY_DEALING_BAD`
   */
  combine(dealings: readonly (Uint8Array | null | undefined)[]): KeySharing {
    const [group, kept, { banks, faults }] = [this.#group, this.#kept, this.plan];
    const all = this.dealers.map((dealer) => {
      const dealing = dealings[dealer] ?? new Uint8Array();
      const dealt = this.#read(dealer, dealing);
      if (typeof dealt === 'string') this.#accuse(dealer, dealing, dealt, null);
      return { dealer, dealing, dealt };
    });
    const weights = kept
      ? lagrange(this.dealers.map((i) => formerPlace(kept, banks[i]!)))
      : all.map(() => 1n);
    return {
      commitments: Array.from({ length: tagThreshold(faults) }, (_, power) =>
        group.sum(
          weights,
          all.map(({ dealt }) => dealt.commitments[power]!),
        ),
      ),
      receive: (bank, oneTime) => {
        const secret = this.#ownSecret(bank, oneTime);
        const values = all.map(({ dealer, dealing, dealt }) => {
          const value = this.#open(dealer, dealt, bank, group.multiply(secret, dealt.ephemeral));
          if (value !== null) return value;
          const { images, proof } = proveLogarithm(group, this.#context(dealer), secret, [dealt.ephemeral]);
          return this.#accuse(dealer, dealing, 'wrong-share', { bank, shared: images[1]!, proof });
        });
        return encodeScalar(values.reduce((sum, value, i) => Scalars.create(sum + value * weights[i]!), 0n));
      },
    };
  }

  /**
   * Checks the evidence of a `TAG_KEY_DEALING_BAD`, without any secret.
   * @param trusted banks whose keys the caller knows: evidence names its own, and anybody can make up a bank
   * @throws {@link TagKeyError} or an encoding error, whenever it convicts nobody
   */
  static judge(evidence: Uint8Array, trusted: KeyHolders['banks'], identity: IdentityScheme): KeyVerdict {
    const { plan, dealer, dealing, complaint } = decode(accusationCodec, evidence);
    const accused = plan.banks[dealer];
    if (!accused || formerPlace({ ...plan, banks: trusted }, accused) < 0)
      unfounded('the accused is none of these banks, or has another key');
    const generation = new KeyGeneration(plan, identity);
    if (!generation.dealers.includes(dealer)) unfounded('the accused was not to deal');
    const dealt = generation.#read(dealer, dealing);
    const verdict = { accused: accused.id, context: plan.context };
    if (typeof dealt === 'string') return { ...verdict, fault: dealt };
    const offer = complaint && generation.#offers[complaint.bank];
    if (!complaint || !offer) unfounded('the dealing is well formed, and no bank complains');
    const { bank, shared, proof } = complaint;
    if (
      !provesLogarithm(
        generation.#group,
        generation.#context(dealer),
        [dealt.ephemeral],
        [offer.receiver, shared],
        proof,
      )
    )
      unfounded('the complaint does not prove the key with which it opens the share');
    if (generation.#open(dealer, dealt, bank, shared) !== null) unfounded('the share is right');
    return { ...verdict, fault: 'wrong-share' };
  }

  #context(dealer: number): Uint8Array {
    return labelled('dealer', this.#session, uint64(dealer));
  }

  #pad(dealer: number, bank: number, shared: Uint8Array): bigint {
    return derived(shared, 'pad', this.#context(dealer), uint64(bank));
  }

  /** Whether this is the public side of the dealer's old share, or of the part that it pledged. */
  #isBoundTo(dealer: number, constant: Uint8Array): boolean {
    const [bank, kept] = [this.plan.banks[dealer]!, this.#kept];
    if (!kept) return equalBytes(pledgeOf(bank.id, constant), this.#offers[dealer]!.pledge);
    return equalBytes(constant, publicShare(this.#group, kept.guessing.commitments, formerPlace(kept, bank)));
  }

  #read(dealer: number, dealing: Uint8Array): Dealt | KeyDealingFault {
    const { banks, faults } = this.plan;
    const { id, identity } = banks[dealer]!;
    const body = dealing.subarray(0, -64);
    if (
      dealing.length > MAX_DEALING_LENGTH ||
      !this.identity.verify(identity, this.dealingDigest(dealer, body), dealing.subarray(-64))
    )
      tagKeyError(
        { code: 'TAG_KEY_DEALING_MISSING', bank: id },
        `there is no dealing that ${id} signed for these banks and one-time keys`,
      );
    const dealt = unlessRefused(() => decode(dealtCodec, body));
    if (
      !dealt ||
      dealt.commitments.length !== tagThreshold(faults) ||
      dealt.padded.length !== banks.length ||
      dealt.commitments.some((each) => !this.#group.isElement(each)) ||
      dealt.padded.some((each) => scalarOrNull(each) === null)
    )
      return 'malformed';
    if (!this.#isBoundTo(dealer, dealt.commitments[0]!)) return 'other-secret';
    // Else a liar deals under an honest dealer's ephemeral key, and the complaints about it open that dealer's shares.
    if (!provesLogarithm(this.#group, this.#context(dealer), [], [dealt.ephemeral], dealt.proof))
      return 'unproven-key';
    return dealt;
  }

  /** What a dealing gives a bank; null where that is not on the polynomial. */
  #open(dealer: number, dealt: Dealt, bank: number, shared: Uint8Array): bigint | null {
    const value = Scalars.sub(decodeScalar(dealt.padded[bank]!), this.#pad(dealer, bank, shared));
    return isShareOf(dealt, bank, encodeScalar(value), this.#group) ? value : null;
  }

  #ownSecret(bank: number, oneTime: Uint8Array): bigint {
    const [offer, secret] = [this.#offers[bank], receiverSecret(oneTime, this.plan.predecessor)];
    if (!offer || !equalBytes(offer.receiver, this.#group.multiplyBase(secret)))
      this.#notOwn(bank, 'one-time key');
    return secret;
  }

  #notOwn(index: number, what: string): never {
    const bank = this.plan.banks[index]?.id ?? `bank ${index}`;
    tagKeyError(
      { code: 'TAG_KEY_NOT_OWN', bank },
      `the ${what} that ${bank} has is not the one that the others expect`,
    );
  }

  #accuse(dealer: number, dealing: Uint8Array, fault: KeyDealingFault, complaint: Complaint | null): never {
    const bank = this.plan.banks[dealer]!.id;
    const evidence = encode(accusationCodec, { plan: this.plan, dealer, dealing, complaint });
    tagKeyError({ code: 'TAG_KEY_DEALING_BAD', bank, fault, evidence }, `${bank} ${DEALING_FAULTS[fault]}`);
  }
}

function unfounded(reason: string): never {
  tagKeyError({ code: 'TAG_KEY_EVIDENCE_INVALID' }, `it convicts nobody: ${reason}`);
}
