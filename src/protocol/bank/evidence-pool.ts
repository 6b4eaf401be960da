import type { VerifiedCertificate } from '../../consortium/consensus/certificate.js';
import type { Statement } from '../../consortium/signing/statement.js';
import { refusalOf } from '../../errors/error.js';
import type { LogEntry } from '../effects/write-ahead-log.js';
import {
  certifiedStatement,
  checkEvidence,
  type StatementDetector,
  statementDetector,
} from '../model/evidence/evidence.js';
import type { Evidence } from '../model/evidence/format.js';
import type { BankContext } from '../steps/shared/context.js';
import type { RefusalCode } from '../wire/refusal-code.js';

/**
 * Collects the evidence that this bank finds or receives, at most one proof per faulty bank. It logs the
 * proofs, keeps them across epochs, and spreads them to the other banks.
 */
export class EvidencePool {
  readonly #detector: StatementDetector;
  readonly #evidence: Evidence[] = [];
  /** The banks that have sent invalid evidence. Their further evidence is ignored. */
  readonly #falseAccusers = new Set<number>();
  /** The pairs of accused and receiver for which {@link EvidencePool.sendProof} has sent a proof. */
  readonly #sentProofs = new Set<string>();
  #hasNewProof = false;

  constructor(private readonly context: BankContext) {
    this.#detector = statementDetector(context.manifest, context.suite);
  }

  /** All proofs that this bank has. */
  get evidence(): readonly Evidence[] {
    return this.#evidence;
  }

  /** Returns whether a bank has been proven faulty. */
  isProven(bank: number): boolean {
    return this.#detector.isProven(bank);
  }

  /** Returns whether a proof was added since the last call. */
  takeHasNewProof(): boolean {
    const hasNewProof = this.#hasNewProof;
    this.#hasNewProof = false;
    return hasNewProof;
  }

  /** Restores the state from one entry of an earlier run's log. */
  restore(entry: LogEntry): void {
    if (entry.type === 'proven' && this.#detector.adopt(entry.evidence.accused, entry.evidence)) {
      this.#evidence.push(entry.evidence);
    }
  }

  /** Forgets the statements that were observed in an epoch, but keeps the proofs. */
  forgetEpoch(): void {
    this.#detector.clear();
  }

  /**
   * Records a signed statement, and accuses its signer if it conflicts with an earlier one. A bank never
   * accuses itself.
   * @param verified whether the caller has already verified the signature
   */
  observe(bank: number, statement: Statement, signature: Uint8Array, verified: boolean): void {
    const evidence = this.#detector.observe(bank, { statement, signature }, verified);
    if (evidence && bank !== this.context.self) this.#publish(evidence);
  }

  /** Records a verified certificate, and accuses each signer from which a conflicting vote was received. */
  observeCertificate(certificate: VerifiedCertificate): void {
    const statement = certifiedStatement(this.context.manifest, certificate);
    const { signers, signature } = certificate;
    for (const evidence of this.#detector.observeAggregate(signers, { statement, signature, certificate })) {
      if (evidence.accused !== this.context.self) this.#publish(evidence);
    }
  }

  /** Adds a proof that this bank found, and broadcasts it unless every bank finds it independently. */
  accuse(evidence: Evidence): void {
    if (evidence.accused === this.context.self || !this.#detector.adopt(evidence.accused, evidence)) return;
    if (isFoundByAll(evidence)) this.#record(evidence);
    else this.#publish(evidence);
  }

  /**
   * Handles evidence from another bank. It is verified only if the accused is not yet proven faulty and the
   * sender has never sent invalid evidence.
   *
   * The kinds that every bank finds by itself (see `isFoundByAll`) count as invalid, because no honest bank
   * sends them. Otherwise a Byzantine bank could make up megabytes of bad slices and have every bank forward
   * them.
   */
  onEvidence(from: number, evidence: Evidence): RefusalCode | null {
    const { manifest, suite } = this.context;
    if (this.isProven(evidence.accused) || this.#falseAccusers.has(from)) return null;
    this.#falseAccusers.add(from);
    if (isFoundByAll(evidence)) return null;
    const error = refusalOf(() => checkEvidence(manifest, evidence, suite));
    if (error) return error.code;
    this.#falseAccusers.delete(from);
    if (!this.#detector.adopt(evidence.accused, evidence)) return null;
    this.#record(evidence);
    this.#gossip(from, evidence);
    return null;
  }

  /**
   * Sends the proof against `accused`, once, to a bank that still relies on the accused. Without this, a
   * leader could reveal its fault to a single bank, which would then stop taking part in the view while the
   * others keep waiting for it.
   */
  sendProof(accused: number, to: number): void {
    const name = `${accused}/${to}`;
    const evidence = this.#evidence.find((each) => each.accused === accused);
    if (!evidence || isFoundByAll(evidence) || this.#sentProofs.has(name)) return;
    this.#sentProofs.add(name);
    this.context.sender.send(to, { type: 'evidence', evidence });
  }

  /**
   * Sends each proof, once, to a bank that is catching up, because it may have been down when the proof
   * spread.
   */
  sendProofs(to: number): void {
    for (const { accused } of this.#evidence) this.sendProof(accused, to);
  }

  /**
   * Forwards a proof to the next f + 1 banks in the ring of indices. A Byzantine bank may send the proof of
   * its own fault to a single bank. One of the f + 1 is honest and forwards it again, so it reaches every
   * honest bank, for a third of the bytes of a broadcast by each.
   */
  #gossip(from: number, evidence: Evidence): void {
    const { manifest, self, sender } = this.context;
    const n = manifest.banks.length;
    for (let step = 1; step <= Math.min(manifest.faults + 1, n - 1); step++) {
      const next = (self + step) % n;
      if (next !== from && next !== evidence.accused) sender.send(next, { type: 'evidence', evidence });
    }
  }

  #publish(evidence: Evidence): void {
    this.#record(evidence);
    this.context.sender.broadcast({ type: 'evidence', evidence });
  }

  #record(evidence: Evidence): void {
    this.#evidence.push(evidence);
    this.context.wal.write({ type: 'proven', evidence });
    this.context.outbox.output({ type: 'evidence', evidence });
    this.#hasNewProof = true;
  }
}

/**
 * Returns whether every bank finds this proof by itself when it opens the agreed slices. Such a proof is as
 * large as the dealer's dispersed payload.
 */
const isFoundByAll = ({ kind }: Evidence): boolean => kind === 'bad-slices' || kind === 'false-attestation';
