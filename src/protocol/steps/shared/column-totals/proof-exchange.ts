import { LAST_DRAFT_INDEX, type Slot, slotKey } from '../../../../consortium/signing/slot.js';
import type { Statement } from '../../../../consortium/signing/statement.js';
import { equalBytes, eraseBytes, joinBytes, toHex, uint64, utf8 } from '../../../../crypto/encoding/bytes.js';
import { encode } from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import type { Claim } from '../../../../crypto/proofs/groth16.js';
import {
  chunkProofs,
  type ProofSubject,
  prepareStatistics,
  type StatisticsProof,
  statisticsProofCodec,
} from '../../../../crypto/proofs/statistics-proof.js';
import { throwWrongType } from '../../../../errors/argument.js';
import type { DecodedDraft } from '../../../model/draft/decoded-draft.js';
import { claimStatement } from '../../../model/evidence/proof-evidence.js';
import type { AcceptedSlices } from '../../../model/slices/slice-check.js';
import type { MessageOf } from '../../../wire/messages.js';
import type { ProofAnswer, ProofMessage } from '../../../wire/proofs.js';
import type { RefusalCode } from '../../../wire/refusal-code.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import {
  checkProof,
  isProofFault,
  type ProofCheckContext,
  type ProofFault,
  proofCheckContextOf,
} from './proof-check.js';
import { areProofsDue, namedRowsDigest, ownRows, proofSubjectOf } from './rows.js';

/**
 * Returns how often a bank runs the prover in one epoch at most; a restart resets the count. It allows two
 * drafts in each view until the view timeout stops doubling.
 */
const maxProofAttempts = (faults: number): number => 2 * (faults + 11);

/** Builds the message for a well-formed proof, and signs each claim (the Groth16 proof of one chunk). */
export function proofMessage(
  subject: ProofSubject,
  { draft: { header }, digest }: DecodedDraft,
  proof: StatisticsProof,
  sign: (statement: Statement) => Uint8Array,
): MessageOf<'proof'> {
  const claims = chunkProofs(subject, proof) ?? throwWrongType('proofs', 'one proof for each witness');
  return {
    type: 'proof',
    epoch: header.epoch,
    slot: header.slot,
    draftDigest: digest,
    proof: encode(statisticsProofCodec(proof.rows.length, subject.columns.length), proof),
    signatures: joinBytes(claims.map((claim) => sign(claimStatement(header.epoch, claim)))),
  };
}

/** The state of all proofs under one draft. */
interface Round extends ProofCheckContext {
  /** The dealers that have sent a proof. Only a dealer's first proof under a draft is checked. */
  readonly received: Set<number>;
  /**
   * The `namedRowsDigest` of each dealer whose proof is valid: the digest of the row commitments that can
   * later be checked against records.
   */
  readonly proven: Map<number, Uint8Array>;
  /** The dealers with valid slices, each with the digest in its header and a callback that stores them. */
  readonly waiting: Map<number, { readonly namedRows: Uint8Array; readonly hold: () => void }>;
}

/**
 * Produces this bank's proof of statistics, and checks the proofs of the dealers whose slices it receives.
 * The host runs the Groth16 prover and verifier. Linking these proofs to the Pedersen commitments is our own
 * construction; see docs/reference/protocol.md.
 *
 * Nothing here is logged. Slices that a bank has attested to were verified before, and after a restart it can
 * simply prove again, because two claims never count as an equivocation.
 */
export class ProofExchange {
  /** The rounds of the current view, by slot. A round is null if its draft needs no proofs. */
  readonly #rounds = new Map<string, Round | null>();
  /** Proofs that arrived before their draft, by slot and dealer. */
  readonly #early = new Map<string, Map<number, ProofMessage>>();
  /**
   * The callbacks of the jobs that the host is running. A job's id is a hash of its contents, so an answer
   * cannot match another job.
   */
  readonly #jobs = new Map<string, (answer: ProofAnswer) => void>();
  #attempts = 0;

  constructor(private readonly context: EpochContext) {}

  /**
   * Starts proving, and accepting proofs, under a draft that this bank has checked and is an input of. Bad
   * proofs that arrived early are reported here, because their handler has already returned.
   */
  begin(decoded: DecodedDraft): void {
    const { manifest, own, self, outbox } = this.context;
    const name = slotKey(decoded.draft.header.slot);
    if (!manifest.proofs || this.#rounds.has(name)) return;
    const round: Round | null = areProofsDue(manifest, decoded)
      ? {
          ...proofCheckContextOf(own, decoded, self),
          received: new Set(),
          proven: new Map(),
          waiting: new Map(),
        }
      : null;
    this.#rounds.set(name, round);
    if (round) this.#prove(round);
    for (const [dealer, message] of this.#early.get(name) ?? []) {
      const code = this.onMessage(dealer, message);
      if (code) outbox.output({ type: 'refused', from: dealer, code });
    }
    this.#early.delete(name);
  }

  /**
   * Calls `hold`, which stores a dealer's slices, once the dealer has sent a valid proof that matches its
   * slices header, or at once if no proof is needed.
   */
  whenProven({ slot, header: { dealer }, namedRows }: AcceptedSlices, hold: () => void): void {
    const round = this.#rounds.get(slotKey(slot));
    if (!round) hold();
    else if (namedRows && !round.waiting.has(dealer)) {
      round.waiting.set(dealer, { namedRows, hold });
      this.#match(round, dealer);
    }
  }

  /**
   * Returns whether valid slices of a dealer have arrived under a draft that requires proofs, with or without
   * its proof.
   */
  hasDealt(slot: Slot, dealer: number): boolean {
    return this.#rounds.get(slotKey(slot))?.waiting.has(dealer) ?? false;
  }

  /** Handles a dealer's proof in the current view. Returns the reason for refusing it, or null. */
  onMessage(from: number, message: ProofMessage): RefusalCode | null {
    if (!this.context.manifest.proofs) return 'proof-unasked';
    if (message.slot.index > LAST_DRAFT_INDEX) return 'no-such-slot';
    const name = slotKey(message.slot);
    const round = this.#rounds.get(name);
    if (round === undefined) {
      const early = this.#early.get(name) ?? new Map<number, ProofMessage>();
      if (!early.has(from) && bufferedSizeOf(message) <= this.context.bufferSpaceFor(from)) {
        this.#early.set(name, early.set(from, message));
      }
      return null;
    }
    if (!round?.decoded.dealers.includes(from) || !equalBytes(message.draftDigest, round.decoded.digest)) {
      return 'proof-unasked';
    }
    if (round.received.has(from)) return null;
    round.received.add(from);
    const fault = this.#check(round, from, message);
    if (fault) this.#suspect(from, fault);
    return fault && 'proof-invalid';
  }

  /**
   * Handles the host's answer to a `prove` or `verify` request.
   * @throws `ArgumentError` if the answer does not fit the request
   */
  onAnswer(answer: ProofAnswer): void {
    const callback = this.#jobs.get(answer.job);
    this.#jobs.delete(answer.job);
    callback?.(answer);
  }

  /** Returns the bytes of a bank's proofs that are buffered until their draft arrives. */
  bufferedBytes(bank: number): number {
    return [...this.#early.values()].reduce((total, early) => total + bufferedSizeOf(early.get(bank)), 0);
  }

  /** Drops all state of the current view. */
  close(): void {
    for (const kept of [this.#rounds, this.#early, this.#jobs]) kept.clear();
  }

  #prove(round: Round): void {
    const { manifest, own, self, outbox, wal, sender } = this.context;
    const { decoded } = round;
    const { epoch, slot, inputs } = decoded.draft.header;
    if (wal.isMuted(epoch)) return;
    // Records with colliding ids are in the statistics, but neither among the common records nor in a row, so
    // no valid proof exists.
    const hasCollisions = own.keyed(decoded.newView.sketchKey).colliding.length > 0;
    if (hasCollisions || ++this.#attempts > maxProofAttempts(manifest.faults)) {
      outbox.output({
        type: 'refused',
        from: self,
        code: hasCollisions ? 'PROVING_ID_COLLISION' : 'PROVING_TOO_OFTEN',
      });
      return;
    }
    const subject = proofSubjectOf(manifest, decoded, self, own);
    const secret = own.entropy('proof', subject.binding);
    const { blinding } = own.statistics('on');
    const { committed, witnesses } = prepareStatistics(
      subject,
      ownRows(own, decoded, self),
      blinding,
      secret,
    );
    eraseBytes(secret);
    const publish = (proofs: readonly Uint8Array[]): void => {
      const message = proofMessage(subject, decoded, { ...committed, proofs }, (each) => wal.sign(each));
      for (const bank of inputs) if (bank !== self) sender.send(bank, message);
      this.#accept(
        round,
        self,
        namedRowsDigest([...round.named.values()].map(({ commitment }) => commitment)),
      );
    };
    if (witnesses.length === 0) publish([]);
    else {
      const job = toHex(subject.binding);
      this.#jobs.set(job, (answer) => publish(answer.type === 'proved' ? answer.proofs : []));
      outbox.output({ type: 'prove', epoch, view: slot.view, job, witnesses });
    }
  }

  #check(round: Round, dealer: number, { epoch, slot, proof, signatures }: ProofMessage): ProofFault | null {
    const { manifest, outbox } = this.context;
    const checked = checkProof(manifest, round, dealer, proof);
    if (isProofFault(checked)) return checked;
    const { claims, namedRows } = checked;
    const signatureOf = (i: number): Uint8Array => signatures.slice(64 * i, 64 * i + 64);
    const isSigned = (claim: Claim, i: number) =>
      verifyAndObserve(this.context, dealer, claimStatement(epoch, claim), signatureOf(i));
    if (signatures.length !== 64 * claims.length || !claims.every(isSigned)) return 'a malformed proof';
    if (claims.length === 0) {
      this.#accept(round, dealer, namedRows);
      return null;
    }
    const job = toHex(hash('proving', utf8('job'), round.decoded.digest, uint64(dealer), proof));
    this.#jobs.set(job, (answer) => {
      const at = answer.type === 'verified' ? answer.falseClaim : -1;
      if (at === null) this.#accept(round, dealer, namedRows);
      else {
        const claim = claims[at] ?? throwWrongType('falseClaim', 'the index of a claim, or null');
        this.context.accuse({
          kind: 'false-proof',
          accused: dealer,
          epoch,
          claim,
          signature: signatureOf(at),
        });
      }
    });
    outbox.output({ type: 'verify', epoch, view: slot.view, job, claims });
    return null;
  }

  #accept(round: Round, dealer: number, namedRows: Uint8Array): void {
    round.proven.set(dealer, namedRows);
    this.#match(round, dealer);
  }

  /**
   * Stores a dealer's slices if its proof and its slices header have the same row commitments. They must
   * agree, because only the header is checked against the records later.
   */
  #match({ proven, waiting }: Round, dealer: number): void {
    const rows = proven.get(dealer);
    const slices = waiting.get(dealer);
    if (!rows || !slices) return;
    if (equalBytes(rows, slices.namedRows)) slices.hold();
    else this.#suspect(dealer, 'a false row commitment');
  }

  #suspect(bank: number, reason: ProofFault): void {
    this.context.outbox.output({ type: 'suspected', epoch: this.context.chain.epoch, bank, reason });
  }
}

const bufferedSizeOf = (message: ProofMessage | undefined): number =>
  message ? message.proof.length + message.signatures.length : 0;
