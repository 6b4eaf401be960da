/**
 * The link layer: reliable, ordered and authenticated delivery among the banks of a manifest, over
 * connections that may break. A connection provider (TLS or libp2p) supplies encrypted streams under an
 * ephemeral key, and each end proves with an endorsement by its identity key that this key is its own.
 * Messages are numbered, and queued until they are acknowledged, so a new connection resumes where the last
 * one stopped. The framing is our own.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { formatAddress, type OpenProvider, parseAddress } from './connection-provider.js';
import { Credentials } from './credentials.js';
import { Dialer } from './dialer.js';
import { linkLimits } from './limits.js';
import type { Hello, Link, LinkEndReason } from './link.js';
import { badOption, linkError } from './link-error.js';
import { Peer } from './peer.js';
import { type PortUser, SharedPort } from './port.js';
import { LinkReporter } from './reporter.js';
import type { LinkOptions, LinkStatus, Membership, PeerTransport } from './types.js';

type Receive = (from: number, bytes: Uint8Array) => void;

/**
 * Creates a transport over a connection provider. Nothing is opened before `start`.
 * @param kind the provider's name in endorsements
 * @throws `LINK_OPTION`
 */
export function linkTransport(kind: string, open: OpenProvider, options: LinkOptions): PeerTransport {
  const listen = parseAddress(options.listen, 'listen', 0);
  return new LinkTransport(
    new SharedPort(kind, open, listen, linkLimits(options.limits), new LinkReporter(options.onEvent)),
    options,
  );
}

class LinkTransport implements PeerTransport, PortUser {
  readonly consortium: Uint8Array;
  readonly #credentials: Credentials;
  readonly #dialers = new Map<number, Dialer>();
  readonly #port: SharedPort;
  readonly #manifest: Membership['manifest'];
  #receive: Receive | null = null;
  #started = false;
  #stopping: Promise<void> | null = null;

  constructor(port: SharedPort, membership: Membership) {
    const credentials = new Credentials(membership, port.kind);
    this.#port = port;
    this.#manifest = membership.manifest;
    this.#credentials = credentials;
    this.consortium = this.#manifest.consortiumId;
    for (const [index, { id }] of this.#manifest.banks.entries()) {
      if (index === credentials.self) continue;
      const peer = new Peer(id, index, {
        limits: port.limits,
        reporter: port.reporter,
        receiver: () => this.#receive,
        verify: (hello, link) => credentials.verify(hello, link.stream.key, index),
        down: (lasted) => this.#dialers.get(index)!.scheduleDial(lasted),
      });
      this.#dialers.set(index, new Dialer(peer, port, credentials));
    }
    this.setPeers(membership.peers);
  }

  async start(receive: Receive): Promise<void> {
    if (this.#started || this.#stopping)
      throw linkError({ code: 'LINK_STARTED' }, 'a transport can be started only once');
    this.#started = true;
    try {
      await this.#port.join(this);
      if (!this.#stopping) await this.#credentials.renew(this.#port.provider!.key);
    } catch (error) {
      await this.stop();
      throw error;
    }
    if (this.#stopping) return;
    this.#receive = receive;
    for (const dialer of this.#dialers.values()) dialer.start();
  }

  send(to: number, bytes: Uint8Array): void {
    if (this.#stopping) return;
    const other = this.#dialers.get(to);
    if (other) other.peer.send(bytes);
    else if (to === this.#credentials.self && this.#receive) setImmediate(() => this.#receive?.(to, bytes));
    else throw badOption('to', 'is not another bank of the manifest');
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  status(): LinkStatus {
    const { provider, handshakes, reporter } = this.#port;
    return {
      listening: provider && formatAddress(provider.bound),
      handshakes,
      refusals: { ...reporter.counts },
      peers: [...this.#dialers.values()].map(({ peer, address, isDialing }) => ({
        ...peer.status(),
        address: address && formatAddress(address),
        state: peer.up ? 'up' : isDialing ? 'connecting' : 'down',
      })),
    };
  }

  setPeers(peers: Membership['peers']): void {
    const addresses = new Map(
      Object.entries(peers).map(([bank, address]) => {
        if (this.#manifest.indexOf(bank) < 0)
          throw badOption(`peers.${bank}`, 'is not a bank of the manifest');
        return [bank, parseAddress(address, `peers.${bank}`)];
      }),
    );
    for (const dialer of this.#dialers.values()) dialer.setAddress(addresses.get(dialer.peer.bank) ?? null);
  }

  beside(membership: Membership): PeerTransport {
    return new LinkTransport(this.#port, membership);
  }

  admit(hello: Hello, link: Link): LinkEndReason | null {
    if (!this.#receive) return 'closed';
    const verified = this.#credentials.verify(hello, link.stream.key);
    if (typeof verified === 'string') return verified;
    link.write(this.#credentials.hello!);
    this.#dialers.get(verified.bank)!.peer.adopt(link, verified, verified.bank < this.#credentials.self);
    return null;
  }

  heartbeat(): void {
    for (const peer of this.#peers) peer.heartbeat();
    if (!this.#receive || !this.#credentials.isRenewalDue) return;
    this.#credentials.renew(this.#port.provider!.key).then(
      (hello) => {
        for (const peer of this.#peers) peer.renew(hello);
      },
      () => this.#port.reporter.refuse('not-renewed', null, null),
    );
  }

  get #peers(): Peer[] {
    return [...this.#dialers.values()].map(({ peer }) => peer);
  }

  async #stop(): Promise<void> {
    this.#receive = null;
    for (const dialer of this.#dialers.values()) dialer.stop();
    for (const peer of this.#peers) peer.flush();
    const end = performance.now() + this.#port.limits.lingerMs;
    do await sleep(5);
    while (this.#peers.some(({ busy }) => busy) && performance.now() < end);
    for (const peer of this.#peers) peer.close();
    await this.#port.leave(this);
  }
}
