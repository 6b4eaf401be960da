import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Signer } from '../host/signer.js';
import type { Transport } from '../host/transport.js';
import type { LinkLimits } from './limits.js';

/**
 * A {@link Transport} among the banks of one manifest that says how it fares.
 *
 * While both ends run, a message arrives once and in order, however often the connection breaks, or its sender reports
 * `queue-full` or `too-large`. After a restart of the receiver, what it had not acknowledged comes again. Not guaranteed: that
 * what waits outlives its sender, or that what was acknowledged is on a disk. It starts once.
 */
export interface PeerTransport extends Transport {
  /** Listens and begins to dial; waits for no peer. @throws `LinkError`, or what the signer throws */
  start(receive: (from: number, bytes: Uint8Array) => void): Promise<void>;
  /**
   * Queues a message, also before the start. The bytes are not copied: leave them as they are. No state of a peer makes it throw.
   * @throws `LINK_OPTION` when `to` is no bank of the manifest
   */
  send(to: number, bytes: Uint8Array): void;
  /** Delivers nothing more, gives peers that are up `lingerMs` to take what waits, and closes. May be called again. */
  stop(): Promise<void>;
  /** How things stand now. Counters run from the start. */
  status(): LinkStatus;
  /** Replaces the addresses that are dialled. Links that are up and queues stay. @throws `LINK_OPTION`, and changes nothing then */
  setPeers(peers: Membership['peers']): void;
  /**
   * A transport for another manifest, with its banks and their indexes, on the same port and with the same limits and `onEvent`.
   * Both run side by side and no message crosses over; the port is open while any of them runs.
   * @throws `LINK_OPTION`
   */
  beside(membership: Membership): PeerTransport;
}

/** Who a bank is under one manifest, and where the others are. */
export interface Membership {
  /** Its banks get in, and nobody else. */
  readonly manifest: Manifest;
  /** This bank's name in it. */
  readonly bank: string;
  /** What vouches for the link key: the bank's own secrets, or its signer. Banks may differ in this. */
  readonly identity: BankSecrets | Pick<Signer, 'endorse'>;
  /** `host:port` or `[v6]:port` by the name of the bank. One that is left out is not dialled, but may call. The own is ignored. */
  readonly peers: Readonly<Record<string, string>>;
}

/** What a {@link PeerTransport} is made of. */
export interface LinkOptions extends Membership {
  /** `host:port` or `[v6]:port` to listen on; port 0 takes a free one. */
  readonly listen: string;
  /** Those that differ from the defaults. */
  readonly limits?: Partial<LinkLimits> | undefined;
  /** For the log; holds no secret and no text of a peer's. Must not throw. */
  readonly onEvent?: ((event: LinkEvent) => void) | undefined;
}

/** Every name under which a connection or a message is given up, with its meaning: a closed set, fit for a label of a metric. */
export const LINK_REFUSALS = {
  /** Nonsense, or a port scan. */
  handshake: 'it did not speak this transport',
  /** See `handshakeMs`. */
  'handshake-timeout': 'it did not say in time who it is',
  /** See `maxHandshakes`. */
  crowded: 'too many connections had not yet said who they are',
  /** Also a copied endorsement. */
  stranger: 'no bank of the manifest vouches for its key',
  /** Usual for a while when the manifest changes. */
  'other-manifest': 'it named a manifest that does not run here',
  /** Addresses are mixed up. */
  'wrong-bank': 'it is another bank than was dialled, or this bank itself',
  /** Only with a signer. */
  expired: 'the endorsement of its key has expired, or a clock is wrong',
  /** Of a dial. */
  unreachable: 'it is down, cannot be reached, or does not speak this transport',
  /** Of a dial. */
  rejected: 'it hung up on our greeting; its log says why',
  /** Of a bank that was let in. */
  malformed: 'it sent what is no frame, or acknowledged what was not sent',
  /** See `maxMessageBytes`. */
  'too-large': 'a message was over the limit',
  /** See `minBytesPerSecond`. */
  'too-slow': 'a frame came too slowly',
  /** A half-open link. */
  silent: 'nothing was heard for too long',
  /** See `maxQueuedBytes`. */
  'queue-full': 'the oldest message that waited for it was given up',
  /** Tried again at every heartbeat. */
  'not-renewed': 'the signer did not renew the endorsement of our key',
} as const;

/** A key of {@link LINK_REFUSALS}. */
export type LinkRefusal = keyof typeof LINK_REFUSALS;

/** What a log should say. */
export type LinkEvent =
  /** The bank of this name has proven itself, from or at `address`. Told again, with no `down` between, if it restarted unnoticed. */
  | { readonly type: 'up'; readonly bank: string; readonly address: string }
  /** Its link has ended. */
  | { readonly type: 'down'; readonly bank: string; readonly reason: LinkRefusal | 'closed' }
  /** The first of a reason and bank is told at once, further ones once a heartbeat as their `count`, with the last `address`. */
  | {
      readonly type: 'refused';
      readonly reason: LinkRefusal;
      readonly bank: string | null;
      readonly address: string | null;
      readonly count: number;
    };

/** One direction between two banks. */
export interface LinkTraffic {
  /** Messages, each once. */
  readonly messages: number;
  /** Their own bytes, as the simulator counts them. */
  readonly bytes: number;
  /** With frames, acknowledgements, heartbeats and repetitions; without handshakes and what encryption and TCP add. */
  readonly framedBytes: number;
}

/** How it stands with one other bank. */
export interface PeerStatus {
  /** Its name. */
  readonly bank: string;
  /** Its index in the manifest. */
  readonly index: number;
  /** Where it is dialled; null if it is not. */
  readonly address: string | null;
  /** `connecting` while a dial is under way, `down` between two. */
  readonly state: 'up' | 'connecting' | 'down';
  /** When it last came up or went down, in milliseconds since 1970. */
  readonly since: number;
  /** Why the last link or dial ended; null while it is up, and at first. */
  readonly reason: LinkRefusal | 'closed' | null;
  /** How often it came up. */
  readonly connects: number;
  /** Messages that it has not acknowledged. */
  readonly queuedMessages: number;
  /** Their bytes. */
  readonly queuedBytes: number;
  /** Messages for it that were given up. */
  readonly dropped: number;
  /** To it. */
  readonly sent: LinkTraffic;
  /** From it. */
  readonly received: LinkTraffic;
}

/** A transport at one moment; plain data. */
export interface LinkStatus {
  /** `host:port` as bound; null while the port is closed. */
  readonly listening: string | null;
  /** Callers that have not yet said who they are. */
  readonly handshakes: number;
  /** All other banks, in the order of the manifest. */
  readonly peers: readonly PeerStatus[];
  /** How often each happened, under all manifests on this port. */
  readonly refusals: Readonly<Record<LinkRefusal, number>>;
}
