import { isConcordatError } from '../../crypto/encoding/error.js';
import {
  type Address,
  type ConnectionProvider,
  formatAddress,
  type InboundConnection,
  type OpenProvider,
} from './connection-provider.js';
import type { LinkLimits } from './limits.js';
import { type Hello, Link, type LinkEndReason } from './link.js';
import { linkError } from './link-error.js';
import type { LinkReporter } from './reporter.js';
import type { LinkRefusal } from './types.js';

/** The transport of one manifest, as its port sees it. */
export interface PortUser {
  readonly consortium: Uint8Array;
  /** Adopts an incoming link, or returns the reason for refusing it. */
  admit(hello: Hello, link: Link): LinkEndReason | null;
  heartbeat(): void;
}

interface PendingHandshake {
  readonly host: string;
  refuse(reason: LinkRefusal | null): void;
}

/**
 * A listening port that the transports of several manifests share. It is open while it has a user, and it
 * holds incoming connections until they authenticate.
 */
export class SharedPort {
  provider: ConnectionProvider | null = null;
  readonly #users = new Set<PortUser>();
  readonly #pending = new Set<PendingHandshake>();
  #turn: Promise<unknown> = Promise.resolve();
  #heartbeatTimer: NodeJS.Timeout | undefined;

  constructor(
    readonly kind: string,
    private readonly open: OpenProvider,
    private readonly listen: Address,
    readonly limits: LinkLimits,
    readonly reporter: LinkReporter,
  ) {}

  get handshakes(): number {
    return this.#pending.size;
  }

  join(user: PortUser): Promise<void> {
    return this.#serialized(async () => {
      if (this.#userOf(user))
        throw linkError({ code: 'LINK_STARTED' }, 'this manifest runs on this port already');
      this.provider ??= await this.open(this.listen, (from, destroy) => this.#accept(from, destroy)).catch(
        (cause) => {
          if (isConcordatError(cause)) throw cause;
          const address = formatAddress(this.listen);
          const hint = String(cause).includes('EADDRINUSE') ? '; is a second copy of this bank running?' : '';
          throw linkError(
            { code: 'LINK_LISTEN', address },
            `cannot listen on ${address}: ${cause}${hint}`,
            cause,
          );
        },
      );
      this.#users.add(user);
      this.#heartbeatTimer ??= setInterval(() => {
        for (const each of this.#users) each.heartbeat();
        this.reporter.flush();
      }, this.limits.heartbeatMs);
    });
  }

  leave(user: PortUser): Promise<void> {
    return this.#serialized(async () => {
      if (!this.#users.delete(user) || this.#users.size > 0) return;
      const { provider } = this;
      clearInterval(this.#heartbeatTimer);
      this.provider = null;
      this.#heartbeatTimer = undefined;
      for (const handshake of this.#pending) handshake.refuse(null);
      await provider?.close();
      this.reporter.flush();
    });
  }

  #serialized(task: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(task, task);
    this.#turn = done;
    return done;
  }

  #userOf({ consortium }: { readonly consortium: Uint8Array }): PortUser | undefined {
    return [...this.#users].find((user) => Buffer.compare(user.consortium, consortium) === 0);
  }

  #accept(from: Address, destroy: () => void): InboundConnection {
    const address = formatAddress(from);
    const settle = (): boolean => {
      clearTimeout(timer);
      return this.#pending.delete(handshake);
    };
    const refuse = (reason: LinkRefusal | null): void => {
      if (!settle()) return;
      if (reason) this.reporter.refuse(reason, null, address);
      destroy();
    };
    const timer = setTimeout(refuse, this.limits.handshakeMs, 'handshake-timeout');
    const handshake = { host: from.host, refuse };
    this.#pending.add(handshake);
    if (this.#pending.size > this.limits.maxHandshakes) this.#evictOne();
    return {
      closed: () => refuse('handshake'),
      secured: (stream) => {
        const link: Link = new Link(stream, address, this.limits, {
          ended: () => refuse('handshake'),
          hello: (hello) => {
            if (!settle()) return link.end('closed');
            const user = this.#userOf(hello);
            const reason = user ? user.admit(hello, link) : 'other-manifest';
            if (reason && reason !== 'closed') this.reporter.refuse(reason, null, address);
            if (reason) link.end(reason);
          },
        });
      },
    };
  }

  /**
   * Closes the oldest pending connection of the host that has the most. Refusing the newest instead would let
   * idle connections lock every bank out.
   */
  #evictOne(): void {
    const counts = new Map<string, number>();
    for (const { host } of this.#pending) counts.set(host, (counts.get(host) ?? 0) + 1);
    const more = (a: PendingHandshake, b: PendingHandshake) =>
      counts.get(b.host)! > counts.get(a.host)! ? b : a;
    [...this.#pending].reduce(more).refuse('crowded');
  }
}
