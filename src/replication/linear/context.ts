import type { Bls } from '../../crypto/bls/bls.js';
import { utf8 } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { quorum } from '../../protocol/config/quorum.js';
import {
  type QuorumCertificate,
  type Voters,
  verifyCertificate,
} from '../../protocol/consensus/certificate.js';
import { Outbox } from '../../protocol/wire/outbox.js';
import type { EngineOutput } from '../engine/engine.js';
import { type LinearMessage, type LinearRecord, linearCodecs } from './messages.js';

/** Times and sizes of the linear engine. Replicas may differ in all of them. */
export interface LinearSettings {
  /** Milliseconds that the oldest operation may wait until another leader is wished for; 5,000. Doubles once f + 1 leaders have failed. */
  readonly timeout: number;
  /** Milliseconds after which a replica says where it stands, and repeats what has had no effect; 1,000. */
  readonly heartbeat: number;
  /** Where votes go: to the `leader`, the default, or to `all`, which saves two of five delays and takes n² messages. */
  readonly votes: 'leader' | 'all';
  /** Most payloads that this replica puts into one block, 1 to 64; 32. All of them share the block's signatures. */
  readonly payloads: number;
  /** Milliseconds that a leader waits, after a block of several payloads, for as many again; 10, and 0 for never. */
  readonly gather: number;
  /** Bytes of blocks before the stable checkpoint that stay in memory, for replicas that are a little behind; 1 MiB. */
  readonly kept: number;
}

/** The public side of the linear engine's signatures. */
export interface LinearKeys {
  /** A manifest, or these three of it: the id, f, and the BLS key of each replica. */
  readonly manifest: Pick<Manifest, 'consortiumId' | 'faults' | 'keys'>;
  /** The backend: with blst a signature is checked in about a millisecond. */
  readonly bls: Bls;
}

/** The replicas under an id of this engine's own: no vote for a height is one for the epoch of that number. */
export function votersOf({ consortiumId, faults, keys }: LinearKeys['manifest']): Voters {
  return {
    consortiumId: hash('replication', consortiumId, utf8('linear/1')),
    keys,
    faults,
    size: keys.length,
    quorum: quorum(keys.length, faults),
  };
}

/** What all parts of one replica's engine share: who it is, and the effects of the step. */
export class LinearContext {
  readonly outbox = new Outbox<EngineOutput>();
  readonly others: readonly number[];
  readonly codecs: ReturnType<typeof linearCodecs>;

  constructor(
    readonly self: number,
    readonly voters: Voters,
    readonly bls: Bls,
    readonly sign: (digest: Uint8Array) => Uint8Array,
    readonly settings: LinearSettings,
  ) {
    this.others = [...voters.keys.keys()].filter((replica) => replica !== self);
    this.codecs = linearCodecs(voters.size);
  }

  leaderOf(view: number): number {
    return view % this.voters.size;
  }

  /** To those of these replicas that are others. */
  send(to: readonly number[], message: LinearMessage): void {
    const bytes = encode(this.codecs.message, message);
    for (const replica of to) if (replica !== this.self) this.outbox.send(replica, bytes);
  }

  write(record: LinearRecord): void {
    this.outbox.persist(encode(this.codecs.record, record));
  }

  refuse(from: number, code: string): void {
    this.outbox.output({ type: 'refused', from, code });
  }

  /** Whether a quorum signed it. */
  verify(certificate: QuorumCertificate): boolean {
    return verifyCertificate(this.voters, this, certificate);
  }
}
