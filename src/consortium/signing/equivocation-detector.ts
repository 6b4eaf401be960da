import { equalBytes } from '../../crypto/encoding/bytes.js';

/** Describes the signed messages of one protocol to an {@link EquivocationDetector}. */
interface EquivocationRules<Signed, Proof> {
  /**
   * Names the position (phase, round and so on) in which a signer may sign only one message. Null if it may
   * sign many.
   */
  positionOf(signed: Signed): string | null;
  /** Returns whether two messages in the same position differ in what they state. */
  conflict(earlier: Signed, later: Signed): boolean;
  /** Returns whether `signer` signed the message. */
  verify(signer: number, signed: Signed): boolean;
  /**
   * Builds the proof from two verified, conflicting messages. If one has an aggregate signature, it is
   * `first`.
   */
  prove(signer: number, first: Signed, second: Signed): Proof;
  /** Called when two messages conflict but the signature of one is invalid. */
  onInvalidSignature?(signer: number): void;
}

interface Observed<Signed> {
  readonly signed: Signed;
  verified: boolean;
}

/**
 * Detects a signer that signs two conflicting messages in one position, and keeps one proof against each such
 * signer. Both the reconciliation protocol and the linear replication engine use it.
 *
 * Votes are observed without verification, because verifying each would cost what aggregation saves.
 * Signatures are verified only when two messages differ.
 */
export class EquivocationDetector<Signed extends { readonly signature: Uint8Array }, Proof> {
  readonly #proofs = new Map<number, Proof>();
  /** One message for each signer and position. */
  readonly #messages = new Map<string, Observed<Signed>>();
  /** One verified aggregate for each signer and position. */
  readonly #aggregates = new Map<string, Signed>();

  constructor(private readonly rules: EquivocationRules<Signed, Proof>) {}

  /** The first proof that was found or adopted against each faulty signer. */
  get proofs(): ReadonlyMap<number, Proof> {
    return this.#proofs;
  }

  /**
   * Records a message. Returns a proof the first time that the signer is proven faulty.
   * @param verified whether the caller has already verified the signature
   */
  observe(signer: number, signed: Signed, verified: boolean): Proof | null {
    const key = this.#keyOf(signer, signed);
    if (key === null) return null;
    const earlier = this.#messages.get(key);
    const later = { signed, verified };
    if (!earlier) {
      this.#messages.set(key, later);
      return this.#checkAgainstAggregate(signer, key);
    }
    if (!this.rules.conflict(earlier.signed, signed)) {
      this.#keepValidSignature(signer, key, earlier, later);
      return null;
    }
    if (this.#proofs.has(signer)) return null;
    if (this.#isValid(signer, later) && this.#isValid(signer, earlier)) {
      return this.#prove(signer, earlier.signed, signed);
    }
    this.rules.onInvalidSignature?.(signer);
    if (!later.verified) return null;
    this.#messages.set(key, later);
    return this.#checkAgainstAggregate(signer, key);
  }

  /**
   * Records a verified aggregate signature. Returns proofs against the signers that it proves faulty for the
   * first time.
   */
  observeAggregate(signers: readonly number[], aggregate: Signed): Proof[] {
    return signers.flatMap((signer) => {
      const key = this.#keyOf(signer, aggregate);
      if (key === null) return [];
      this.#aggregates.set(key, aggregate);
      return this.#checkAgainstAggregate(signer, key) ?? [];
    });
  }

  /** Stores a proof that the caller has verified. Returns false if the signer was already proven faulty. */
  adopt(signer: number, proof: Proof): boolean {
    if (this.#proofs.has(signer)) return false;
    this.#proofs.set(signer, proof);
    return true;
  }

  /** Returns whether a signer has been proven faulty. */
  isProven(signer: number): boolean {
    return this.#proofs.has(signer);
  }

  /** Forgets all observed messages, but keeps the proofs. */
  clear(): void {
    this.#messages.clear();
    this.#aggregates.clear();
  }

  #keyOf(signer: number, signed: Signed): string | null {
    const position = this.rules.positionOf(signed);
    return position === null ? null : `${signer}/${position}`;
  }

  #isValid(signer: number, observed: Observed<Signed>): boolean {
    observed.verified ||= this.rules.verify(signer, observed.signed);
    return observed.verified;
  }

  /**
   * Handles a repeated message: keeps the copy with a valid signature, because an invalid one would hide a
   * later equivocation.
   */
  #keepValidSignature(signer: number, key: string, earlier: Observed<Signed>, later: Observed<Signed>): void {
    if (equalBytes(earlier.signed.signature, later.signed.signature)) earlier.verified ||= later.verified;
    else if (!this.#isValid(signer, earlier) && this.#isValid(signer, later)) this.#messages.set(key, later);
  }

  #checkAgainstAggregate(signer: number, key: string): Proof | null {
    const aggregate = this.#aggregates.get(key);
    const signed = this.#messages.get(key)?.signed;
    if (!aggregate || !signed || this.#proofs.has(signer)) return null;
    if (!this.rules.conflict(aggregate, signed)) return null;
    if (this.rules.verify(signer, signed)) return this.#prove(signer, aggregate, signed);
    this.#messages.delete(key);
    return null;
  }

  #prove(signer: number, first: Signed, second: Signed): Proof {
    const proof = this.rules.prove(signer, first, second);
    this.#proofs.set(signer, proof);
    return proof;
  }
}
