import type { QuorumCertificate } from '../consensus/certificate.js';
import type { BankContext } from '../context.js';
import type { Statement } from '../signing/statement.js';
import type { LogEntry } from '../wire/write-ahead-log.js';
import {
  certifiedStatement,
  type Evidence,
  type StatementDetector,
  statementDetector,
  verifyEvidence,
} from './evidence.js';

/** Proofs of fault: found by this bank, shown by others, kept in its log over all epochs, told to everybody. */
export class EvidencePool {
  readonly #detector: StatementDetector;
  readonly #evidence: Evidence[] = [];
  /** Banks that showed evidence which does not hold. */
  readonly #falseAccusers = new Set<number>();
  /** Banks whose fault stands in a seal that this bank has seen. */
  readonly #sealed = new Set<number>();
  /** Who was shown which proof when it went by the word of the accused, by both banks. */
  readonly #sentProofs = new Set<string>();
  #hasNewProof = false;

  constructor(private readonly context: BankContext) {
    this.#detector = statementDetector(context.manifest, context.suite);
  }

  /** Every fault this bank has proof of. */
  get evidence(): readonly Evidence[] {
    return this.#evidence;
  }

  /** The proofs that no seal has which this bank has seen: what the next one is to hold. */
  get unsealed(): readonly Evidence[] {
    return this.#evidence.filter(({ accused }) => !this.#sealed.has(accused));
  }

  /** A seal with these proofs is part of the chain: later ones need not repeat them. */
  onSealed(evidence: readonly Evidence[]): void {
    for (const { accused } of evidence) {
      if (!this.#sealed.has(accused)) this.context.wal.write({ type: 'published', accused });
      this.#sealed.add(accused);
    }
  }

  /** Whether this bank was proven faulty. */
  isProven(bank: number): boolean {
    return this.#detector.isProven(bank);
  }

  /** Whether somebody was proven faulty since this was last asked. */
  takeHasNewProof(): boolean {
    const news = this.#hasNewProof;
    this.#hasNewProof = false;
    return news;
  }

  /** Takes over one entry of an earlier run's log. */
  restore(entry: LogEntry): void {
    if (entry.type === 'proven' && this.#detector.adopt(entry.evidence.accused, entry.evidence))
      this.#evidence.push(entry.evidence);
    if (entry.type === 'published') this.#sealed.add(entry.accused);
  }

  /** Forgets what banks signed in an epoch; proofs stay. */
  forgetEpoch(): void {
    this.#detector.clear();
  }

  /**
   * Notes what a bank signed, and accuses it, unless it is this one, if that contradicts what it signed before.
   * @param verified whether the signature was already checked
   */
  observe(bank: number, statement: Statement, signature: Uint8Array, verified: boolean): void {
    const evidence = this.#detector.observe(bank, { statement, signature }, verified);
    if (evidence && bank !== this.context.self) this.#publish(evidence);
  }

  /** Notes a verified certificate, and accuses those of its signers that were heard to vote otherwise in its place. */
  observeCertificate(certificate: QuorumCertificate): void {
    const statement = certifiedStatement(this.context.manifest, certificate);
    const { signers, signature } = certificate;
    for (const evidence of this.#detector.observeAggregate(signers, { statement, signature, certificate }))
      if (evidence.accused !== this.context.self) this.#publish(evidence);
  }

  /** Takes a proof of fault that this bank found, and tells everybody, unless every bank finds it by itself. */
  accuse(evidence: Evidence): void {
    if (evidence.accused === this.context.self || !this.#detector.adopt(evidence.accused, evidence)) return;
    if (isFoundByAll(evidence)) this.#record(evidence);
    else this.#publish(evidence);
  }

  /**
   * Evidence that bank `from` shows. What is known is not checked again, and nobody gets to show two false ones. Nor is
   * what every bank finds by itself: no honest one sends it, and a liar could make up a dealing of megabytes, prove itself
   * faulty by it, and have that go from bank to bank.
   * @throws why it does not hold
   */
  onEvidence(from: number, evidence: Evidence): void {
    const { manifest, suite } = this.context;
    if (this.isProven(evidence.accused) || this.#falseAccusers.has(from)) return;
    this.#falseAccusers.add(from);
    if (isFoundByAll(evidence)) return;
    verifyEvidence(manifest, evidence, suite);
    this.#falseAccusers.delete(from);
    if (!this.#detector.adopt(evidence.accused, evidence)) return;
    this.#record(evidence);
    this.#gossip(from, evidence);
  }

  /**
   * Shows a bank the proof against another, once: it goes by the word of one that this bank knows to be faulty. Were it to hear
   * of that by and by only, a leader could prove itself faulty to one bank, which then has nothing left to prove to the others
   * in the time that they wait for it.
   */
  sendProof(accused: number, to: number): void {
    const name = `${accused}/${to}`;
    const evidence = this.#evidence.find((each) => each.accused === accused);
    if (!evidence || isFoundByAll(evidence) || this.#sentProofs.has(name)) return;
    this.#sentProofs.add(name);
    this.context.sender.send(to, { type: 'evidence', evidence });
  }

  /**
   * Passes a proof on to the next f + 1 banks after this one, in a ring. A liar may show the proof of its own fault to one
   * bank only; of f + 1 banks one is honest and does the same, so it goes round to every honest bank, for a third of the
   * bytes that telling everybody would take from each.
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

/** Whether every bank comes to this proof by itself, when it opens what is agreed. It weighs as much as what was dealt. */
const isFoundByAll = ({ kind }: Evidence): boolean => kind === 'bad-slices' || kind === 'false-attestation';
