import { randomInt } from 'node:crypto';
import { type Address, addressText } from './carrier.js';
import type { LinkRefusal } from './contract.js';
import type { Credentials } from './credentials.js';
import { Link } from './link.js';
import type { Peer } from './peer.js';
import type { Port } from './port.js';

/** Calls one bank while its link is down, with exponential back-off and jitter. */
export class Dialler {
  address: Address | null = null;
  #running = false;
  #failures = 0;
  #pause: NodeJS.Timeout | undefined;
  #attempt: AbortController | null = null;

  constructor(
    readonly peer: Peer,
    private readonly port: Port,
    private readonly credentials: Credentials,
  ) {}

  get dialling(): boolean {
    return this.#attempt !== null;
  }

  start(): void {
    this.#running = true;
    // The lower index goes first, so that two that start together seldom shake hands twice.
    if (this.credentials.self < this.peer.index) void this.#dial();
    else this.again(true);
  }

  moveTo(address: Address | null): void {
    if (address?.host === this.address?.host && address?.port === this.address?.port) return;
    this.address = address;
    this.#attempt?.abort('cancelled');
    this.again(true);
  }

  /** Dials after a pause; after the shortest if `afresh`. */
  again(afresh: boolean): void {
    clearTimeout(this.#pause);
    if (afresh) this.#failures = 0;
    if (!this.#running || this.peer.up) return;
    const { minBackoffMs, maxBackoffMs } = this.port.limits;
    const longest = Math.min(maxBackoffMs, minBackoffMs * 2 ** this.#failures++);
    this.#pause = setTimeout(() => void this.#dial(), longest * (randomInt(500, 1001) / 1000));
  }

  stop(): void {
    this.#running = false;
    clearTimeout(this.#pause);
    this.#attempt?.abort('cancelled');
  }

  async #dial(): Promise<void> {
    const { address, peer, port } = this;
    if (!address || peer.up || this.#attempt) return;
    const attempt = new AbortController();
    this.#attempt = attempt;
    const deadline = setTimeout(() => attempt.abort(), port.limits.handshakeMs);
    const reason = await this.#call(address, attempt.signal, () => {
      clearTimeout(deadline);
      if (this.#attempt === attempt) this.#attempt = null;
    });
    if (!reason || peer.up) return;
    if (attempt.signal.reason !== 'cancelled') {
      peer.reason = reason;
      port.reports.refuse(reason, peer.bank, addressText(address));
    }
    this.again(false);
  }

  /** Null once the peer has the link. `over` is called as soon as the signal must no longer end it. */
  async #call(address: Address, signal: AbortSignal, over: () => void): Promise<LinkRefusal | null> {
    const { peer, port, credentials } = this;
    const pipe = await port.carrier?.dial(address, signal).catch(() => null);
    if (!pipe || signal.aborted) {
      over();
      pipe?.destroy();
      return 'unreachable';
    }
    return new Promise((resolve) => {
      const ours = credentials.greeting!;
      const link: Link = new Link(pipe, addressText(address), port.limits, {
        ended: (reason) => {
          over();
          resolve(reason === 'closed' ? 'rejected' : reason === 'malformed' ? 'handshake' : reason);
        },
        greeting: (greeting) => {
          const proven = credentials.prove(greeting, pipe.key, peer.index);
          if (typeof proven === 'string') return link.end(proven);
          over();
          peer.adopt(link, proven, credentials.self < peer.index);
          if (ours !== credentials.greeting) peer.renew(credentials.greeting!);
          resolve(null);
        },
      });
      signal.addEventListener('abort', () => link.end('handshake-timeout'));
      link.write(ours);
    });
  }
}
