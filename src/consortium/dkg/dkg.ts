/**
 * Distributed key generation (DKG) and resharing of the OPRF key, so that no party ever knows the key.
 *
 * A new key follows Pedersen's DKG ("A Threshold Cryptosystem without a Trusted Party", EUROCRYPT 1991):
 * every bank commits to its part, and then deals it by Feldman's verifiable secret sharing (VSS). To keep a
 * key, the shareholders deal their shares and the receivers interpolate (Desmedt and Jajodia, 1997).
 *
 * It departs from these in three ways. Shares are encrypted to one-time keys, so every message is public, and
 * a complaint carries a DLEQ proof. No dealer is ever disqualified: a bad dealing ends the attempt. No
 * broadcast channel is needed, because all banks sign the resulting manifest.
 */

import { equalBytes, joinBytes, uint64 } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { lagrange, publicShare } from '../../crypto/oprf/interpolation.js';
import type { Ristretto } from '../../crypto/oprf/ristretto.js';
import { decodeScalar, encodeScalar, Scalars } from '../../crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../crypto/oprf/ristretto-noble.js';
import { unlessRefused } from '../../errors/error.js';
import { type OprfTerms, oprfTermsFault, oprfThreshold } from '../manifest/oprf-terms.js';
import type { IdentityScheme } from '../signing/suite.js';
import { deriveScalar, dkgHash, proveDleq, scalarOrNull, verifyDleq } from './dleq.js';
import {
  DEALING_FAULTS,
  type DkgComplaint,
  type DkgDealing,
  type DkgDealingFault,
  type DkgPlan,
  dkgDealingCodec,
  dkgEvidenceCodec,
  isDealingFault,
  MAX_DEALING_LENGTH,
  planCodec,
  throwDkgError,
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

/** Returns whether `share` is the key share of the bank with this index under these VSS commitments. */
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

/** The result of combining all dealings, after every check that needs no secret. */
export interface DkgResult {
  /** The VSS commitments for the manifest's OPRF terms. */
  readonly commitments: readonly Uint8Array[];
  /**
   * Decrypts and returns a bank's secret share, a 32-byte little-endian scalar. Store it before signing the
   * manifest.
   * @throws {@link DkgError} `OPRF_KEY_NOT_OWN`, or `OPRF_KEY_DEALING_BAD` with this bank's complaint
   */
  receive(bank: number, oneTime: Uint8Array): Uint8Array;
}

/** The fault that verified evidence against a dealer proves. */
export interface DkgVerdict {
  /** The dealer's name. */
  readonly accused: string;
  /** The fault of the dealing. */
  readonly fault: DkgDealingFault;
  /** The digest of the proposal that the dealing was for, 32 bytes. */
  readonly context: Uint8Array;
}

/**
 * One run of the distributed key generation (DKG) that creates or reshares the OPRF key. Each bank makes an
 * offer, then deals, and then combines all dealings to get its share.
 *
 * A run need not terminate, because any bank can refuse, even after it has seen the public key. The code is
 * not constant-time.
 */
export class Dkg {
  /** True if the key is reshared, so that all OPRF outputs stay valid. */
  readonly keepsKey: boolean;
  /** The indices of the banks that deal: all banks for a new key, and otherwise those that have a share. */
  readonly dealers: readonly number[];
  readonly #resharedFrom: DkgPredecessor | null;
  readonly #offers: readonly DkgOffer[];
  readonly #session: Uint8Array;
  readonly #group: Ristretto;

  /**
   * Validates a plan.
   * @param group the ristretto255 backend; all give the same bytes
   * @throws {@link DkgError} `OPRF_KEY_OFFER_INVALID` or `OPRF_KEY_PLAN_INVALID`
   */
  constructor(
    /** The parameters and participants of this run. */
    readonly plan: DkgPlan,
    private readonly identity: IdentityScheme,
    group: Ristretto = nobleRistretto,
  ) {
    this.#group = group;
    const { banks, predecessor, version, offers } = plan;
    this.#offers = banks.map(
      (bank, i) =>
        readOffer(offers[i] ?? new Uint8Array(), bank, predecessor, identity) ??
        throwDkgError(
          { code: 'OPRF_KEY_OFFER_INVALID', bank: bank.id },
          `${bank.id} has signed no one-time key for ${predecessor ? 'a successor of this manifest' : 'a first OPRF key'}`,
        ),
    );
    const fault =
      (predecessor && oprfTermsFault(predecessor)) ??
      shareholdersFault(plan) ??
      keyVersionFault(predecessor ?? undefined, plan, version);
    if (fault) throwDkgError({ code: 'OPRF_KEY_PLAN_INVALID' }, fault);
    const kept = predecessor?.oprf.version === version ? predecessor : null;
    this.#resharedFrom = kept;
    this.keepsKey = kept !== null;
    this.dealers = banks.flatMap((bank, i) =>
      !kept || (this.#offers[i]!.hasShare && formerIndex(kept, bank) >= 0) ? [i] : [],
    );
    if (kept && !areEnoughDealers(kept, this.dealers.length)) {
      throwDkgError(
        { code: 'OPRF_KEY_PLAN_INVALID' },
        `the OPRF key must be a new one: resharing takes ${oprfThreshold(kept.faults)} shares, and the banks have ${this.dealers.length}`,
      );
    }
    this.#session = dkgHash('session', encode(planCodec, plan));
  }

  /**
   * Returns a bank's signed dealing, or null if the bank is not a dealer. A dealing reveals the bank's part
   * of the public key, so the caller must use each `oneTime` secret for only one plan.
   * @throws {@link DkgError} `OPRF_KEY_NOT_OWN`
   */
  deal(dealer: number, { oneTime, share }: DkgContribution, secrets: BankSecrets): Uint8Array | null {
    this.#ownSecret(dealer, oneTime);
    if (!this.dealers.includes(dealer)) return null;
    const group = this.#group;
    const context = this.#context(dealer);
    const secret = this.#resharedFrom ? share && scalarOrNull(share) : keyPart(oneTime);
    // Without this check, a bank that loaded the wrong share file would sign evidence against itself.
    if (secret === null || !this.#isBoundTo(dealer, group.multiplyBase(secret))) {
      this.#throwNotOwn(dealer, 'share');
    }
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
    return joinBytes([body, secrets.sign(this.dealingDigest(dealer, body), this.identity)]);
  }

  /** Returns the 32-byte digest that a dealer signs for the body of its dealing. */
  dealingDigest(dealer: number, body: Uint8Array): Uint8Array {
    return dkgHash('dealing', this.#context(dealer), body);
  }

  /**
   * Verifies the dealings of all dealers, and combines them into one sharing.
   * @param dealings the dealings by bank index; entries of banks that are not dealers are ignored
   * @throws {@link DkgError} `OPRF_KEY_DEALING_MISSING` or `OPRF_KEY_DEALING_BAD`
   */
  combine(dealings: readonly (Uint8Array | null | undefined)[]): DkgResult {
    const group = this.#group;
    const kept = this.#resharedFrom;
    const { banks, faults } = this.plan;
    const all = this.dealers.map((dealer) => {
      const dealing = dealings[dealer] ?? new Uint8Array();
      const dealt = this.#readDealing(dealer, dealing);
      if (isDealingFault(dealt)) this.#throwBadDealing(dealer, dealing, dealt, null);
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
          return this.#throwBadDealing(dealer, dealing, 'wrong-share', { bank, shared: images[1]!, proof });
        });
        return encodeScalar(values.reduce((sum, value, i) => Scalars.create(sum + value * weights[i]!), 0n));
      },
    };
  }

  /**
   * Verifies the evidence of an `OPRF_KEY_DEALING_BAD` error. No secret is needed.
   * @param trusted the banks whose keys the caller knows; the evidence lists its own banks, which anybody
   * could make up
   * @throws {@link DkgError} or an encoding error, if the evidence proves no fault
   */
  static verifyEvidence(
    evidence: Uint8Array,
    trusted: Shareholders['banks'],
    identity: IdentityScheme,
  ): DkgVerdict {
    const { plan, dealer, dealing, complaint } = decode(dkgEvidenceCodec, evidence);
    const accused = plan.banks[dealer];
    if (!accused || formerIndex({ ...plan, banks: trusted }, accused) < 0) {
      refuseEvidence('the accused is not one of these banks, or has another key');
    }
    const dkg = new Dkg(plan, identity);
    if (!dkg.dealers.includes(dealer)) refuseEvidence('the accused was not a dealer');
    const dealt = dkg.#readDealing(dealer, dealing);
    const verdict = { accused: accused.id, context: plan.context };
    if (isDealingFault(dealt)) return { ...verdict, fault: dealt };
    const offer = complaint && dkg.#offers[complaint.bank];
    if (!complaint || !offer) refuseEvidence('the dealing is well formed, and no bank complains');
    const { bank, shared, proof } = complaint;
    if (!verifyDleq(dkg.#group, dkg.#context(dealer), [dealt.ephemeral], [offer.receiver, shared], proof)) {
      refuseEvidence('the complaint does not prove the key with which it opens the share');
    }
    if (dkg.#decryptShare(dealer, dealt, bank, shared) !== null) refuseEvidence('the share is right');
    return { ...verdict, fault: 'wrong-share' };
  }

  #context(dealer: number): Uint8Array {
    return dkgHash('dealer', this.#session, uint64(dealer));
  }

  #pad(dealer: number, bank: number, shared: Uint8Array): bigint {
    return deriveScalar(shared, 'pad', this.#context(dealer), uint64(bank));
  }

  /**
   * Returns whether a dealer dealt the secret that it had to. The polynomial's constant commitment must be
   * the public key of its old share when resharing, and otherwise the key part that its offer committed to.
   */
  #isBoundTo(dealer: number, constant: Uint8Array): boolean {
    const bank = this.plan.banks[dealer]!;
    const kept = this.#resharedFrom;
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
    ) {
      throwDkgError(
        { code: 'OPRF_KEY_DEALING_MISSING', bank: id },
        `there is no dealing that ${id} signed for these banks and one-time keys`,
      );
    }
    const dealt = unlessRefused(() => decode(dkgDealingCodec, body));
    if (
      !dealt ||
      dealt.commitments.length !== oprfThreshold(faults) ||
      dealt.padded.length !== banks.length ||
      dealt.commitments.some((each) => !this.#group.isElement(each)) ||
      dealt.padded.some((each) => scalarOrNull(each) === null)
    ) {
      return 'malformed';
    }
    if (!this.#isBoundTo(dealer, dealt.commitments[0]!)) return 'other-secret';
    // Otherwise a Byzantine bank could reuse an honest dealer's ephemeral key, and complaints against it
    // would decrypt that dealer's shares.
    if (!verifyDleq(this.#group, this.#context(dealer), [], [dealt.ephemeral], dealt.proof)) {
      return 'unproven-key';
    }
    return dealt;
  }

  /** Decrypts a bank's share of a dealing. Returns null if it does not match the dealing's commitments. */
  #decryptShare(dealer: number, dealt: DkgDealing, bank: number, shared: Uint8Array): bigint | null {
    const value = Scalars.sub(decodeScalar(dealt.padded[bank]!), this.#pad(dealer, bank, shared));
    return isShareOf(dealt, bank, encodeScalar(value), this.#group) ? value : null;
  }

  #ownSecret(bank: number, oneTime: Uint8Array): bigint {
    const offer = this.#offers[bank];
    const secret = receiverSecret(oneTime, this.plan.predecessor);
    if (!offer || !equalBytes(offer.receiver, this.#group.multiplyBase(secret))) {
      this.#throwNotOwn(bank, 'one-time key');
    }
    return secret;
  }

  #throwNotOwn(index: number, what: string): never {
    const bank = this.plan.banks[index]?.id ?? `bank ${index}`;
    throwDkgError(
      { code: 'OPRF_KEY_NOT_OWN', bank },
      `the ${what} that ${bank} has is not the one that the others expect`,
    );
  }

  #throwBadDealing(
    dealer: number,
    dealing: Uint8Array,
    fault: DkgDealingFault,
    complaint: DkgComplaint | null,
  ): never {
    const bank = this.plan.banks[dealer]!.id;
    const evidence = encode(dkgEvidenceCodec, { plan: this.plan, dealer, dealing, complaint });
    throwDkgError(
      { code: 'OPRF_KEY_DEALING_BAD', bank, fault, evidence },
      `${bank} ${DEALING_FAULTS[fault]}`,
    );
  }
}

function refuseEvidence(reason: string): never {
  throwDkgError({ code: 'OPRF_KEY_EVIDENCE_INVALID' }, `the evidence proves no fault: ${reason}`);
}
