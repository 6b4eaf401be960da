/** Drives the consensus of one bank by hand. The tests play its application and the other three banks. */

import {
  type Ballot,
  ballotStatement,
  type QuorumCertificate,
  type SignedBallot,
  type TimeoutCertificate,
  timeoutStatement,
} from '../../../src/consortium/consensus/certificate.js';
import { Consensus } from '../../../src/consortium/consensus/consensus.js';
import type { CheckedProposal, Timeout } from '../../../src/consortium/consensus/host.js';
import { Safety } from '../../../src/consortium/consensus/safety.js';
import { Outbox } from '../../../src/consortium/machine/effects.js';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import type { Slot } from '../../../src/consortium/signing/slot.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import {
  type LogEntry,
  logEntryCodec,
  WriteAheadLog,
} from '../../../src/protocol/effects/write-ahead-log.js';
import { withVoteRoute } from '../../campaign/epochs/routes.js';
import { consortium } from '../../protocol/fixtures/network.js';

const { manifest, suite, secrets, sign } = await consortium(4, 1);

/** Manifests under which final votes go to all banks, and to the leader alone. */
export const TO_ALL = manifest;
export const TO_LEADER = withVoteRoute(manifest, 'leader');

export const EPOCH = 5;
export const A = new Uint8Array(32).fill(0xaa);
export const B = new Uint8Array(32).fill(0xbb);
const QUORUM = [0, 1, 2];

export const at = (view: number, index = 0): Slot => ({ view, index });

/** Returns a bank's vote, by default a prepare vote for {@link A}. */
export function voteOf(bank: number, slot: Slot, change: Partial<Ballot> = {}): SignedBallot {
  const ballot: Ballot = { phase: 'prepare', epoch: EPOCH, slot, value: A, electorate: null, ...change };
  return { ...ballot, signature: sign(bank, ballotStatement(ballot, 4)) };
}

/** Returns the certificate of such votes of banks 0 to 2. */
export function prepared(slot: Slot, change: Partial<Ballot> = {}): QuorumCertificate {
  const { electorate, ...vote } = voteOf(0, slot, change);
  const signature = suite.bls.aggregate(QUORUM.map((bank) => voteOf(bank, slot, change).signature));
  return { ...vote, attested: electorate !== null, signers: QUORUM, signature };
}

export const committed = (slot: Slot): QuorumCertificate => prepared(slot, { phase: 'commit' });

export function timeoutOf(
  bank: number,
  view: number,
  certificate: QuorumCertificate | null = null,
  epoch = EPOCH,
): Timeout {
  const signature = sign(bank, timeoutStatement(epoch, view, certificate?.slot ?? null));
  return { epoch, view, certificate, justification: null, signature };
}

/** Returns the certificate of such timeouts of banks 0 to 2. */
export function ended(
  view: number,
  certificate: QuorumCertificate | null = null,
  epoch = EPOCH,
): TimeoutCertificate {
  const signatures = QUORUM.map((bank) => timeoutOf(bank, view, certificate, epoch).signature);
  const highSlots = QUORUM.map(() => certificate?.slot ?? null);
  return { epoch, view, signers: QUORUM, highSlots, certificate, signature: suite.bls.aggregate(signatures) };
}

/** Returns the same certificate with a signature that does not verify. */
export const forged = <T extends { readonly signature: Uint8Array }>(certificate: T): T => ({
  ...certificate,
  signature: timeoutOf(0, 99).signature,
});

/** One bank of four. Bank v leads view v, and messages to the bank itself are not delivered. */
export class Driver {
  readonly consensus: Consensus<SignedBallot, string>;
  readonly safety: Safety;
  readonly wal: WriteAheadLog;
  /** The timers that are set, with their durations. */
  readonly timers: Record<string, number> = {};
  readonly votes: { to: number; vote: SignedBallot; attachment: string | null }[] = [];
  readonly certificates: { to: number | undefined; certificate: QuorumCertificate }[] = [];
  readonly timeouts: Timeout[] = [];
  /** The views and certificates that were reported to the application. */
  readonly entered: number[] = [];
  readonly prepared: QuorumCertificate[] = [];
  readonly decided: QuorumCertificate[] = [];
  /** Whether the application holds the contents of every value, or of none. */
  hasContents = true;
  readonly #outbox = new Outbox();

  constructor(
    private readonly self = 3,
    private readonly manifest: Manifest = TO_LEADER,
    private readonly entries: LogEntry[] = [],
  ) {
    const { consortiumId } = manifest;
    const outbox = this.#outbox;
    this.wal = new WriteAheadLog({ banks: 4, consortiumId, secrets: secrets[self]!, suite, outbox });
    this.safety = new Safety(EPOCH, 4, this.wal);
    for (const entry of entries) {
      this.wal.restore(entry);
      this.safety.restore(entry);
    }
    this.consensus = new Consensus<SignedBallot, string>({
      committee: manifest,
      suite,
      epoch: EPOCH,
      self,
      wal: this.wal,
      safety: this.safety,
      timers: {
        timer: (id, after) => {
          if (after === null) delete this.timers[id];
          else this.timers[id] = after;
        },
      },
      sender: {
        vote: (to, vote, attachment) => this.votes.push({ to, vote, attachment }),
        certificate: (certificate, to) => this.certificates.push({ to, certificate }),
        timeout: (timeout) => this.timeouts.push(timeout),
      },
      application: {
        leader: (view) => view % 4,
        holds: () => this.hasContents,
        enteredView: (view) => this.entered.push(view),
        prepared: (certificate) => this.prepared.push(certificate),
        decided: (certificate) => this.decided.push(certificate),
      },
    });
  }

  /** The entries of the write-ahead log. */
  get log(): LogEntry[] {
    for (const bytes of this.#outbox.take().persist) this.entries.push(decode(logEntryCodec(4), bytes));
    return this.entries;
  }

  /** Starts the bank, and takes it into a view in which nothing has been prepared. */
  start(view = 0): this {
    this.consensus.start();
    if (view > 0) this.consensus.onJustification(ended(view - 1));
    return this;
  }

  /** Returns the same bank after a restart, before it starts. */
  restored(): Driver {
    return new Driver(this.self, this.manifest, [...this.log]);
  }

  /** Lets a timer expire. */
  fire(id: string): boolean {
    delete this.timers[id];
    return this.consensus.onTimer(id);
  }

  /** Asks for a prepare vote for {@link A}. */
  vote(slot: Slot, change: Partial<CheckedProposal<string>> = {}): boolean {
    const ballot = { phase: 'prepare', epoch: EPOCH, slot, value: A, electorate: null } as const;
    return this.consensus.vote({ ballot, attachment: null, validated: true, ...change });
  }

  /** Delivers the same vote of each of these banks. */
  hear(banks: readonly number[], slot: Slot, change: Partial<Ballot> = {}): this {
    for (const bank of banks) this.consensus.onVote(bank, voteOf(bank, slot, change));
    return this;
  }
}
