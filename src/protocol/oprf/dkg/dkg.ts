import { equalBytes, joinBytes, uint64 } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import { lagrange, publicShare } from '../../../crypto/oprf/interpolation.js';
import type { Ristretto } from '../../../crypto/oprf/ristretto.js';
import { decodeScalar, encodeScalar, Scalars } from '../../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../../crypto/oprf/ristretto-noble.js';
import type { IdentityScheme } from '../../signing/suite.js';
import { type OprfTerms, oprfTermsFault, oprfThreshold } from '../terms.js';
import { deriveScalar, dkgHash, proveDleq, scalarOrNull, verifyDleq } from './dleq.js';
import {
  DEALING_FAULTS,
  type DkgComplaint,
  type DkgDealing,
  type DkgDealingFault,
  type DkgPlan,
  dkgDealingCodec,
  dkgError,
  dkgEvidenceCodec,
  MAX_DEALING_LENGTH,
  planCodec,
} from './messages.js';
import {
  commitToPart,
  type DkgContribution,
  type DkgOffer,
  type DkgPredecessor,
  keyPart,
  readOffer,
  receiverSecret,
} from './offer.js';
import {
  areEnoughDealers,
  formerIndex,
  keyVersionFault,
  type Shareholders,
  shareholdersFault,
} from './resharing-rules.js';

/** Whether these bytes are the share of the bank of this index under these commitments. */
export function isShareOf(
  { commitments }: Pick<OprfTerms, 'commitments'>,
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
export interface DkgResult {
  /** For the manifest's terms of guessing. */
  readonly commitments: readonly Uint8Array[];
  /**
   * The share of the bank of this index: a scalar, 32 bytes little-endian, secret. Store it before signing the manifest.
   * @throws {@link DkgError} `OPRF_KEY_NOT_OWN`, or `OPRF_KEY_DEALING_BAD` with this bank's complaint
   */
  receive(bank: number, oneTime: Uint8Array): Uint8Array;
}

/** What evidence against a dealing proves. */
export interface DkgVerdict {
  /** The dealer's name. */
  readonly accused: string;
  /** What is wrong with its dealing. */
  readonly fault: DkgDealingFault;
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
export class Dkg {
  /** Whether the key stays, and with it all tags. */
  readonly keepsKey: boolean;
  /** Indices of the banks that deal: all for a new key, else those that have a share. */
  readonly dealers: readonly number[];
  readonly #resharedFrom: DkgPredecessor | null;
  readonly #offers: readonly DkgOffer[];
  readonly #session: Uint8Array;
  readonly #group: Ristretto;

  /**
   * Checks a plan.
   * @param group the backend; all give the same bytes
   * @throws {@link DkgError} `OPRF_KEY_OFFER_INVALID` or `OPRF_KEY_PLAN_INVALID`
   */
  constructor(
    /** What is to be made, by whom. */
    readonly plan: DkgPlan,
    private readonly identity: IdentityScheme,
    group: Ristretto = nobleRistretto,
  ) {
    this.#group = group;
    const { banks, predecessor, version, offers } = plan;
    this.#offers = banks.map(
      (bank, i) =>
        readOffer(offers[i] ?? new Uint8Array(), bank, predecessor, identity) ??
        dkgError(
          { code: 'OPRF_KEY_OFFER_INVALID', bank: bank.id },
          `${bank.id} has signed no one-time key for ${predecessor ? 'a successor of this manifest' : 'a first key of tags'}`,
        ),
    );
    const fault =
      (predecessor && oprfTermsFault(predecessor.oprf, predecessor.faults)) ??
      shareholdersFault(plan) ??
      keyVersionFault(predecessor ?? undefined, plan, version);
    if (fault) dkgError({ code: 'OPRF_KEY_PLAN_INVALID' }, fault);
    const kept = predecessor?.oprf.version === version ? predecessor : null;
    this.#resharedFrom = kept;
    this.keepsKey = kept !== null;
    this.dealers = banks.flatMap((bank, i) =>
      !kept || (this.#offers[i]!.hasShare && formerIndex(kept, bank) >= 0) ? [i] : [],
    );
    if (kept && !areEnoughDealers(kept, this.dealers.length))
      dkgError(
        { code: 'OPRF_KEY_PLAN_INVALID' },
        `the key of tags must be a new one: it takes ${oprfThreshold(kept.faults)} shares, and the banks have ${this.dealers.length}`,
      );
    this.#session = dkgHash('session', encode(planCodec, plan));
  }

  /**
   * The signed dealing of the bank of this index; null where it is no dealer. It opens the bank's part of the public key, so the
   * caller must see to it that one `oneTime` deals for one plan only.
   * @throws {@link DkgError} `OPRF_KEY_NOT_OWN`
   */
  deal(dealer: number, { oneTime, share }: DkgContribution, secrets: BankSecrets): Uint8Array | null {
    this.#ownSecret(dealer, oneTime);
    if (!this.dealers.includes(dealer)) return null;
    const [group, context] = [this.#group, this.#context(dealer)];
    const secret = this.#resharedFrom ? share && scalarOrNull(share) : keyPart(oneTime);
    // Or a bank that took the wrong file would sign evidence against itself.
    if (secret === null || !this.#isBoundTo(dealer, group.multiplyBase(secret)))
      this.#notOwn(dealer, 'share');
    const polynomial = Array.from({ length: oprfThreshold(this.plan.faults) }, (_, power) =>
      power === 0 ? secret : deriveScalar(oneTime, 'coefficient', context, uint64(power)),
    );
    const r = deriveScalar(oneTime, 'ephemeral', context);
    const { images, proof } = proveDleq(group, context, r, []);
    const body = encode(dkgDealingCodec, {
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
    return dkgHash('dealing', this.#context(dealer), body);
  }

  /**
   * The sharing that the dealings of all dealers make.
   * @param dealings by the index of their banks; what stands for a bank that is no dealer is not read
   * @throws {@link DkgError} `OPRF_KEY_DEALING_MISSING` or `OPRF_KEY_DEALING_BAD`
   */
  combine(dealings: readonly (Uint8Array | null | undefined)[]): DkgResult {
    const [group, kept, { banks, faults }] = [this.#group, this.#resharedFrom, this.plan];
    const all = this.dealers.map((dealer) => {
      const dealing = dealings[dealer] ?? new Uint8Array();
      const dealt = this.#readDealing(dealer, dealing);
      if (typeof dealt === 'string') this.#accuse(dealer, dealing, dealt, null);
      return { dealer, dealing, dealt };
    });
    const weights = kept
      ? lagrange(this.dealers.map((i) => formerIndex(kept, banks[i]!)))
      : all.map(() => 1n);
    return {
      commitments: Array.from({ length: oprfThreshold(faults) }, (_, power) =>
        group.sum(
          weights,
          all.map(({ dealt }) => dealt.commitments[power]!),
        ),
      ),
      receive: (bank, oneTime) => {
        const secret = this.#ownSecret(bank, oneTime);
        const values = all.map(({ dealer, dealing, dealt }) => {
          const value = this.#decryptShare(dealer, dealt, bank, group.multiply(secret, dealt.ephemeral));
          if (value !== null) return value;
          const { images, proof } = proveDleq(group, this.#context(dealer), secret, [dealt.ephemeral]);
          return this.#accuse(dealer, dealing, 'wrong-share', { bank, shared: images[1]!, proof });
        });
        return encodeScalar(values.reduce((sum, value, i) => Scalars.create(sum + value * weights[i]!), 0n));
      },
    };
  }

  /**
   * Checks the evidence of a `OPRF_KEY_DEALING_BAD`, without any secret.
   * @param trusted banks whose keys the caller knows: evidence names its own, and anybody can make up a bank
   * @throws {@link DkgError} or an encoding error, whenever it convicts nobody
   */
  static verifyEvidence(
    evidence: Uint8Array,
    trusted: Shareholders['banks'],
    identity: IdentityScheme,
  ): DkgVerdict {
    const { plan, dealer, dealing, complaint } = decode(dkgEvidenceCodec, evidence);
    const accused = plan.banks[dealer];
    if (!accused || formerIndex({ ...plan, banks: trusted }, accused) < 0)
      refuseEvidence('the accused is none of these banks, or has another key');
    const dkg = new Dkg(plan, identity);
    if (!dkg.dealers.includes(dealer)) refuseEvidence('the accused was not to deal');
    const dealt = dkg.#readDealing(dealer, dealing);
    const verdict = { accused: accused.id, context: plan.context };
    if (typeof dealt === 'string') return { ...verdict, fault: dealt };
    const offer = complaint && dkg.#offers[complaint.bank];
    if (!complaint || !offer) refuseEvidence('the dealing is well formed, and no bank complains');
    const { bank, shared, proof } = complaint;
    if (!verifyDleq(dkg.#group, dkg.#context(dealer), [dealt.ephemeral], [offer.receiver, shared], proof))
      refuseEvidence('the complaint does not prove the key with which it opens the share');
    if (dkg.#decryptShare(dealer, dealt, bank, shared) !== null) refuseEvidence('the share is right');
    return { ...verdict, fault: 'wrong-share' };
  }

  #context(dealer: number): Uint8Array {
    return dkgHash('dealer', this.#session, uint64(dealer));
  }

  #pad(dealer: number, bank: number, shared: Uint8Array): bigint {
    return deriveScalar(shared, 'pad', this.#context(dealer), uint64(bank));
  }

  /** Whether this is the public side of the dealer's old share, or of the part that it pledged. */
  #isBoundTo(dealer: number, constant: Uint8Array): boolean {
    const [bank, kept] = [this.plan.banks[dealer]!, this.#resharedFrom];
    if (!kept) return equalBytes(commitToPart(bank.id, constant), this.#offers[dealer]!.partCommitment);
    return equalBytes(constant, publicShare(this.#group, kept.oprf.commitments, formerIndex(kept, bank)));
  }

  #readDealing(dealer: number, dealing: Uint8Array): DkgDealing | DkgDealingFault {
    const { banks, faults } = this.plan;
    const { id, identity } = banks[dealer]!;
    const body = dealing.subarray(0, -64);
    if (
      dealing.length > MAX_DEALING_LENGTH ||
      !this.identity.verify(identity, this.dealingDigest(dealer, body), dealing.subarray(-64))
    )
      dkgError(
        { code: 'OPRF_KEY_DEALING_MISSING', bank: id },
        `there is no dealing that ${id} signed for these banks and one-time keys`,
      );
    const dealt = unlessRefused(() => decode(dkgDealingCodec, body));
    if (
      !dealt ||
      dealt.commitments.length !== oprfThreshold(faults) ||
      dealt.padded.length !== banks.length ||
      dealt.commitments.some((each) => !this.#group.isElement(each)) ||
      dealt.padded.some((each) => scalarOrNull(each) === null)
    )
      return 'malformed';
    if (!this.#isBoundTo(dealer, dealt.commitments[0]!)) return 'other-secret';
    // Else a liar deals under an honest dealer's ephemeral key, and the complaints about it open that dealer's shares.
    if (!verifyDleq(this.#group, this.#context(dealer), [], [dealt.ephemeral], dealt.proof))
      return 'unproven-key';
    return dealt;
  }

  /** What a dealing gives a bank; null where that is not on the polynomial. */
  #decryptShare(dealer: number, dealt: DkgDealing, bank: number, shared: Uint8Array): bigint | null {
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
    dkgError(
      { code: 'OPRF_KEY_NOT_OWN', bank },
      `the ${what} that ${bank} has is not the one that the others expect`,
    );
  }

  #accuse(
    dealer: number,
    dealing: Uint8Array,
    fault: DkgDealingFault,
    complaint: DkgComplaint | null,
  ): never {
    const bank = this.plan.banks[dealer]!.id;
    const evidence = encode(dkgEvidenceCodec, { plan: this.plan, dealer, dealing, complaint });
    dkgError({ code: 'OPRF_KEY_DEALING_BAD', bank, fault, evidence }, `${bank} ${DEALING_FAULTS[fault]}`);
  }
}

function refuseEvidence(reason: string): never {
  dkgError({ code: 'OPRF_KEY_EVIDENCE_INVALID' }, `it convicts nobody: ${reason}`);
}
