import {
  type QuorumCertificate,
  type VerifiedCertificate,
  verifyCertificate,
} from '../../../../consortium/consensus/certificate.js';
import type { Voters } from '../../../../consortium/consensus/committee.js';
import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import { quorum } from '../../../../consortium/manifest/quorum.js';
import type { Bls } from '../../../../crypto/bls/bls.js';
import { utf8 } from '../../../../crypto/encoding/bytes.js';
import { encode } from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { Allowances, MAX_FORGERIES } from '../engine/allowances.js';
import type { EngineOutput } from '../engine/engine.js';
import { LoggingOutbox } from '../engine/engine.js';
import { ResendBackoff } from '../engine/resend-backoff.js';
import { MAX_BLOCK } from './block.js';
import { type LinearMessage, type LinearRecord, linearCodecs } from './messages.js';

/** The timeouts and sizes of the linear engine. They may differ among replicas. */
export interface LinearSettings {
  /**
   * The milliseconds that pending operations may wait without progress before this replica asks for a view
   * change. Doubles once f + 1 leaders have failed. Default: 5,000.
   */
  readonly timeout: number;
  /** The milliseconds between status messages and retransmissions. Default: 1,000. */
  readonly heartbeat: number;
  /**
   * The receivers of votes. `all` saves two of five message delays but takes O(n²) messages. Default:
   * `leader`.
   */
  readonly votes: 'leader' | 'all';
  /**
   * The most payloads that this replica puts in a block, 1 to 64. They share the block's signatures. Default:
   * 32.
   */
  readonly payloads: number;
  /**
   * The bytes of blocks before the stable checkpoint that stay in memory for slightly lagging replicas.
   * Default: 1 MiB.
   */
  readonly kept: number;
}

/** The public keys and BLS backend that verify the linear engine's signatures. */
export interface LinearKeys {
  /** A manifest, or just its consortium id, fault bound and BLS public keys. */
  readonly manifest: Pick<Manifest, 'consortiumId' | 'faults' | 'keys'>;
  /** The BLS backend. With blst, a verification takes about a millisecond. */
  readonly bls: Bls;
}

/**
 * Returns the manifest's voters, with a consortium id derived for this engine. Votes have the same form as in
 * reconciliation, so under the original id a vote for height h could be replayed for epoch h.
 */
export function votersOf({ consortiumId, faults, keys }: LinearKeys['manifest']): Voters {
  return {
    consortiumId: hash('replication', consortiumId, utf8('linear/1')),
    keys,
    faults,
    size: keys.length,
    quorum: quorum(keys.length, faults),
  };
}

/**
 * The work that one peer may cause per heartbeat, for the kinds of work that cost far more than the message
 * that triggers them.
 */
export const LINEAR_ALLOWANCES = {
  /** Bytes of blocks, which may be exceeded by one response. */
  'block-bytes': 16 * MAX_BLOCK,
  /** Responses with blocks that the peer has already been sent in this heartbeat. */
  repeats: 4,
  /** Checkpoint certificates sent to the peer. */
  answers: 4,
  /** Verifications of certificates and proofs that may be valid and yet tell this replica nothing new. */
  verifications: 8,
  forgeries: MAX_FORGERIES,
};

/**
 * The records that need no sync. A quorum has durably locked a decided block, and signed a stable checkpoint
 * whose state it holds, so a replica that loses such a record learns it again.
 */
const RECOVERABLE: ReadonlySet<LinearRecord['type']> = new Set(['decided', 'stable']);

/** The configuration and outbox that all parts of one replica's linear engine share. */
export class LinearContext {
  readonly outbox = new LoggingOutbox<EngineOutput>();
  readonly allowances = new Allowances(LINEAR_ALLOWANCES);
  readonly backoff = new ResendBackoff();
  readonly others: readonly number[];
  readonly codecs: ReturnType<typeof linearCodecs>;
  /**
   * The last height at which this replica abstains because it lost its log: 0 if it never did, and null while
   * any height may hold a forgotten vote.
   */
  abstainsThrough: number | null = 0;

  constructor(
    readonly self: number,
    readonly voters: Voters,
    readonly bls: Bls,
    readonly sign: (digest: Uint8Array) => Uint8Array,
    readonly settings: LinearSettings,
    /** The index after which the first block starts. */
    readonly base = 0,
  ) {
    this.others = [...voters.keys.keys()].filter((replica) => replica !== self);
    this.codecs = linearCodecs(voters.size);
  }

  leaderOf(view: number): number {
    return view % this.voters.size;
  }

  /** Sends a message to the given replicas, skipping this one. */
  send(to: readonly number[], message: LinearMessage): void {
    const bytes = encode(this.codecs.message, message);
    for (const replica of to) if (replica !== this.self) this.outbox.send(replica, bytes);
  }

  /** Sends a message again to those of the given replicas whose pause for this subject is over. */
  resend(to: readonly number[], subject: string, message: LinearMessage): void {
    const bytes = encode(this.codecs.message, message);
    for (const replica of to) {
      if (replica !== this.self && this.backoff.permits(replica, subject, bytes.length)) {
        this.outbox.send(replica, bytes);
      }
    }
  }

  write(record: LinearRecord): void {
    this.outbox.persist(encode(this.codecs.record, record), !RECOVERABLE.has(record.type));
  }

  /** Reports a refused message. One that no honest replica sends counts against the sender's allowance. */
  refuse(from: number, code: string): void {
    if (code.startsWith('bad-') || code === 'unjustified') this.allowances.spend(from, 'forgeries');
    this.outbox.output({ type: 'refused', from, code });
  }

  /** Charges a peer's allowance. Returns false, and refuses the message, if that exceeds it. */
  spendAllowance(from: number, what: keyof typeof LINEAR_ALLOWANCES): boolean {
    const isAllowed = this.allowances.spend(from, what);
    if (!isAllowed) this.refuse(from, `too-many-${what}`);
    return isAllowed;
  }

  /** Returns whether a quorum signed the certificate. */
  verify(certificate: QuorumCertificate): certificate is VerifiedCertificate {
    return verifyCertificate(this.voters, this, certificate);
  }
}
