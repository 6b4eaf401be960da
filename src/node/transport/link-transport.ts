import { setTimeout as sleep } from 'node:timers/promises';
import { addressText, type OpenCarrier, parseAddress } from './carrier.js';
import type { LinkOptions, LinkStatus, Membership, PeerTransport } from './contract.js';
import { Credentials } from './credentials.js';
import { Dialler } from './dialler.js';
import { linkLimits } from './limits.js';
import type { Greeting, Link, LinkEnd } from './link.js';
import { badOption, linkError } from './link-error.js';
import { Peer } from './peer.js';
import { Port, type Tenant } from './port.js';
import { Reports } from './reports.js';

type Receive = (from: number, bytes: Uint8Array) => void;

/**
 * The link layer over a carrier. Opens nothing before its start.
 * @param kind names the carrier in endorsements
 * @throws `LINK_OPTION`
 */
export function linkTransport(kind: string, open: OpenCarrier, options: LinkOptions): PeerTransport {
  const listen = parseAddress(options.listen, 'listen', 0);
  return new LinkTransport(
    new Port(kind, open, listen, linkLimits(options.limits), new Reports(options.onEvent)),
    options,
  );
}

class LinkTransport implements PeerTransport, Tenant {
  readonly consortium: Uint8Array;
  readonly #credentials: Credentials;
  readonly #others = new Map<number, Dialler>();
  readonly #port: Port;
  readonly #manifest: Membership['manifest'];
  #receive: Receive | null = null;
  #started = false;
  #stopping: Promise<void> | null = null;

  constructor(port: Port, membership: Membership) {
    const credentials = new Credentials(membership, port.kind);
    this.#port = port;
    this.#manifest = membership.manifest;
    this.#credentials = credentials;
    this.consortium = this.#manifest.consortiumId;
    for (const [index, { id }] of this.#manifest.banks.entries()) {
      if (index === credentials.self) continue;
      const peer = new Peer(id, index, {
        limits: port.limits,
        reports: port.reports,
        receiver: () => this.#receive,
        prove: (greeting, link) => credentials.prove(greeting, link.pipe.key, index),
        down: (lasted) => this.#others.get(index)!.again(lasted),
      });
      this.#others.set(index, new Dialler(peer, port, credentials));
    }
    this.setPeers(membership.peers);
  }

  async start(receive: Receive): Promise<void> {
    if (this.#started || this.#stopping) throw linkError({ code: 'LINK_STARTED' }, 'a transport starts once');
    this.#started = true;
    try {
      await this.#port.join(this);
      if (!this.#stopping) await this.#credentials.renew(this.#port.carrier!.key);
    } catch (error) {
      await this.stop();
      throw error;
    }
    if (this.#stopping) return;
    this.#receive = receive;
    for (const dialler of this.#others.values()) dialler.start();
  }

  send(to: number, bytes: Uint8Array): void {
    if (this.#stopping) return;
    const other = this.#others.get(to);
    if (other) other.peer.send(bytes);
    else if (to === this.#credentials.self && this.#receive) setImmediate(() => this.#receive?.(to, bytes));
    else throw badOption('to', 'is no other bank of the manifest');
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  status(): LinkStatus {
    const { carrier, handshakes, reports } = this.#port;
    return {
      listening: carrier && addressText(carrier.bound),
      handshakes,
      refusals: { ...reports.counts },
      peers: [...this.#others.values()].map(({ peer, address, dialling }) => ({
        ...peer.status(),
        address: address && addressText(address),
        state: peer.up ? 'up' : dialling ? 'connecting' : 'down',
      })),
    };
  }

  setPeers(peers: Membership['peers']): void {
    const addresses = new Map(
      Object.entries(peers).map(([bank, address]) => {
        if (this.#manifest.indexOf(bank) < 0) throw badOption(`peers.${bank}`, 'is no bank of the manifest');
        return [bank, parseAddress(address, `peers.${bank}`)];
      }),
    );
    for (const dialler of this.#others.values()) dialler.moveTo(addresses.get(dialler.peer.bank) ?? null);
  }

  beside(membership: Membership): PeerTransport {
    return new LinkTransport(this.#port, membership);
  }

  admit(greeting: Greeting, link: Link): LinkEnd | null {
    if (!this.#receive) return 'closed';
    const proven = this.#credentials.prove(greeting, link.pipe.key);
    if (typeof proven === 'string') return proven;
    link.write(this.#credentials.greeting!);
    this.#others.get(proven.bank)!.peer.adopt(link, proven, proven.bank < this.#credentials.self);
    return null;
  }

  beat(): void {
    for (const peer of this.#peers) peer.beat();
    if (!this.#receive || !this.#credentials.due) return;
    this.#credentials.renew(this.#port.carrier!.key).then(
      (greeting) => {
        for (const peer of this.#peers) peer.renew(greeting);
      },
      () => this.#port.reports.refuse('not-renewed', null, null),
    );
  }

  get #peers(): Peer[] {
    return [...this.#others.values()].map(({ peer }) => peer);
  }

  async #stop(): Promise<void> {
    this.#receive = null;
    for (const dialler of this.#others.values()) dialler.stop();
    for (const peer of this.#peers) peer.flush();
    const end = performance.now() + this.#port.limits.lingerMs;
    do await sleep(5);
    while (this.#peers.some(({ busy }) => busy) && performance.now() < end);
    for (const peer of this.#peers) peer.close();
    await this.#port.leave(this);
  }
}
