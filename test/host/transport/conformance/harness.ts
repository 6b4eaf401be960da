import { deepStrictEqual, ok } from 'node:assert';
import { setTimeout as sleep } from 'node:timers/promises';
import { BankSecrets } from '../../../../src/crypto/keys/keys.js';
import type { LinkLimits } from '../../../../src/host/transport/limits.js';
import { endorseLink } from '../../../../src/host/transport/link-endorsement.js';
import type {
  LinkEvent,
  LinkRefusal,
  Membership,
  PeerStatus,
  PeerTransport,
  TcpOptions,
} from '../../../../src/host/transport/types.js';
import type { CreateCarrier } from '../memory-streams.js';
import type { RawSocket, Relay, TestNetwork, TestTransport } from './network.js';
import { streamNetwork } from './stream-network.js';
import { type CreateTcp, tcpNetwork } from './tcp-network.js';
import { type TestBankName, type TestBanks, testBanks } from './test-banks.js';

/** Limits under which no deadline expires on a busy machine. A case about a deadline shortens it. */
const LIMITS = {
  heartbeatMs: 50,
  silenceMs: 600_000,
  handshakeMs: 100_000,
  minBackoffMs: 20,
  maxBackoffMs: 200,
  lingerMs: 1,
};

/** A running transport, with the messages and events that it has produced. */
export class Endpoint {
  readonly received: { from: number; bytes: Uint8Array }[] = [];

  constructor(
    readonly factory: TestTransport,
    readonly transport: PeerTransport,
    readonly events: LinkEvent[],
  ) {}

  /** The received messages, each as `from:text`. */
  get texts(): string[] {
    return this.received.map(({ from, bytes }) => `${from}:${Buffer.from(bytes).toString().trimEnd()}`);
  }

  get address(): string {
    return this.factory.address ?? this.transport.status().listening!;
  }

  /** Sends a text, padded with spaces to `length`. */
  send(to: number, text: string | number, length = 0): void {
    this.transport.send(to, new TextEncoder().encode(String(text).padEnd(length)));
  }

  peer(name: TestBankName): PeerStatus {
    return this.transport.status().peers.find(({ bank }) => bank === name)!;
  }

  /** Returns the number of refusals for this reason: the lower of what the counters and the events show. */
  refused(reason: LinkRefusal): number {
    const reported = this.events.reduce(
      (sum, event) => sum + (event.type === 'refused' && event.reason === reason ? event.count : 0),
      0,
    );
    return Math.min(reported, this.transport.status().refusals[reason]);
  }
}

/** The subject of the cases: a transport over TCP on 127.0.0.1, or `secureTransport` over streams in memory. */
export type Subject = { readonly tcp: CreateTcp } | { readonly streams: CreateCarrier };

export type BankOptions = Partial<TcpOptions & Pick<Membership, 'manifest' | 'bank' | 'identity'>>;

/** The banks and the network of one case. */
export class Harness {
  readonly cleanups: (() => unknown)[] = [];

  private constructor(
    readonly banks: TestBanks,
    private readonly network: TestNetwork,
    private readonly timeoutMs: number,
  ) {}

  /** Runs a case, and closes all that it opened. */
  static async run(
    subject: Subject,
    body: (harness: Harness) => Promise<void>,
    patienceMs = 30_000,
  ): Promise<void> {
    const network = 'tcp' in subject ? tcpNetwork(subject.tcp) : streamNetwork(subject.streams);
    const harness = new Harness(await testBanks(), network, patienceMs);
    try {
      await body(harness);
    } finally {
      await Promise.all(harness.cleanups.map((cleanup) => cleanup()));
    }
  }

  async bank(bank: TestBankName, options: BankOptions = {}): Promise<Endpoint> {
    const { listen = '127.0.0.1:0', peers = {}, limits, ...membership } = options;
    const factory = await this.network.transport({ listen, peers, limits: { ...LIMITS, ...limits } });
    return this.start(factory, bank, membership);
  }

  /** Starts links on a transport, by default under the first manifest. */
  async start(
    factory: TestTransport,
    bank: TestBankName,
    membership: Partial<Membership>,
  ): Promise<Endpoint> {
    const events: LinkEvent[] = [];
    const transport = factory.links({
      manifest: this.banks.manifest,
      bank,
      identity: this.banks.secrets(bank),
      onEvent: (event) => events.push(event),
      ...membership,
    });
    const end = new Endpoint(factory, transport, events);
    this.cleanups.push(() => transport.stop());
    await transport.start((from, bytes) => end.received.push({ from, bytes }));
    return end;
  }

  async relay(target: string | null): Promise<Relay> {
    const relay = await this.network.relay();
    relay.target = target;
    this.cleanups.push(() => relay.close());
    return relay;
  }

  /** Starts banks a and b, and waits until a has connected to b through a relay. */
  async pair(limits: Partial<LinkLimits> = {}, ofA: BankOptions = {}) {
    const b = await this.bank('b', { limits });
    const relay = await this.relay(b.address);
    const a = await this.bank('a', { limits, peers: { b: relay.address }, ...ofA });
    await this.until(
      'the link is up',
      () => a.peer('b').state === 'up' && b.peer('a').state === 'up',
      30_000,
    );
    return { a, b, relay };
  }

  /**
   * Returns a forger that endorses keys for the bank with this index, using the identity key of `by`.
   */
  endorser(by: TestBankName, bank: number, lifeMs = 86_400_000) {
    const sign = (digest: Uint8Array) => this.banks.secrets(by).sign(digest);
    return {
      endorse: async (transport: string, key: Uint8Array) =>
        endorseLink(this.banks.manifest, { bank, transport, key, expires: Date.now() + lifeMs }, sign),
    };
  }

  /** Returns a bank's secrets as if its identity key were in a token, which calls `onSign` before it signs. */
  tokenSecrets(name: TestBankName, onSign = (): void => {}): BankSecrets {
    const secrets = this.banks.secrets(name);
    const { bls, vrf, x25519, vault } = secrets;
    const sign = (message: Uint8Array): Uint8Array => {
      onSign();
      return secrets.sign(message);
    };
    return BankSecrets.withTokenKey(
      { bls, vrf, x25519, vault },
      { publicKey: secrets.publicIdentity(), sign, erase() {} },
    );
  }

  /** Opens a plain connection to a bank. */
  socket(to: Endpoint): RawSocket {
    const socket = this.network.connect(to.address);
    this.cleanups.push(() => socket.destroy());
    return socket;
  }

  /**
   * Waits until a condition holds. It counts pauses instead of reading a clock, so it waits longer on a busy
   * machine.
   */
  async until(what: string, holds: () => boolean, atLeastMs = 0): Promise<void> {
    for (let left = Math.max(this.timeoutMs, atLeastMs); !holds(); left -= 10) {
      ok(left > 0, `timed out waiting until ${what}`);
      await sleep(10);
    }
  }

  /** Waits until an endpoint has received these texts, and asserts that it received no others. */
  async expectTexts(end: Endpoint, expected: readonly string[]): Promise<void> {
    await this.until('all has arrived', () => end.received.length >= expected.length);
    deepStrictEqual(end.texts, expected);
  }

  expectRefusals(end: Endpoint, reason: LinkRefusal, times = 1): Promise<void> {
    return this.until(`"${reason}" is counted and reported`, () => end.refused(reason) >= times);
  }
}

export type ConformanceCases = Record<string, (harness: Harness) => Promise<void>>;

export const upTo = (count: number): number[] => [...Array(count).keys()];
