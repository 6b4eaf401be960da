import { isConcordatError } from '../../crypto/encoding/error.js';
import { type Address, addressText, type Caller, type Carrier, type OpenCarrier } from './carrier.js';
import type { LinkRefusal } from './contract.js';
import type { LinkLimits } from './limits.js';
import { type Greeting, Link, type LinkEnd } from './link.js';
import { linkError } from './link-error.js';
import type { Reports } from './reports.js';

/** The transport of one manifest, as its port sees it. */
export interface Tenant {
  readonly consortium: Uint8Array;
  /** Takes the link of a caller over, or says why not. */
  admit(greeting: Greeting, link: Link): LinkEnd | null;
  beat(): void;
}

interface Waiting {
  readonly host: string;
  refuse(reason: LinkRefusal | null): void;
}

/** A listening port, open while it has a tenant, and the callers that have not yet said who they are. */
export class Port {
  carrier: Carrier | null = null;
  readonly #tenants = new Set<Tenant>();
  readonly #waiting = new Set<Waiting>();
  #turn: Promise<unknown> = Promise.resolve();
  #heart: NodeJS.Timeout | undefined;

  constructor(
    readonly kind: string,
    private readonly open: OpenCarrier,
    private readonly listen: Address,
    readonly limits: LinkLimits,
    readonly reports: Reports,
  ) {}

  get handshakes(): number {
    return this.#waiting.size;
  }

  join(tenant: Tenant): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#tenantOf(tenant))
        throw linkError({ code: 'LINK_STARTED' }, 'this manifest runs on this port already');
      this.carrier ??= await this.open(this.listen, (from, destroy) => this.#knock(from, destroy)).catch(
        (cause) => {
          if (isConcordatError(cause)) throw cause;
          const address = addressText(this.listen);
          throw linkError({ code: 'LINK_LISTEN', address }, `cannot listen on ${address}: ${cause}`, cause);
        },
      );
      this.#tenants.add(tenant);
      this.#heart ??= setInterval(() => {
        for (const each of this.#tenants) each.beat();
        this.reports.flush();
      }, this.limits.heartbeatMs);
    });
  }

  leave(tenant: Tenant): Promise<void> {
    return this.#inTurn(async () => {
      if (!this.#tenants.delete(tenant) || this.#tenants.size > 0) return;
      const { carrier } = this;
      clearInterval(this.#heart);
      [this.carrier, this.#heart] = [null, undefined];
      for (const waiting of this.#waiting) waiting.refuse(null);
      await carrier?.close();
      this.reports.flush();
    });
  }

  #inTurn(task: () => Promise<void>): Promise<void> {
    const done = this.#turn.then(task, task);
    this.#turn = done;
    return done;
  }

  #tenantOf({ consortium }: { readonly consortium: Uint8Array }): Tenant | undefined {
    return [...this.#tenants].find((tenant) => Buffer.compare(tenant.consortium, consortium) === 0);
  }

  #knock(from: Address, destroy: () => void): Caller {
    const address = addressText(from);
    const settle = (): boolean => {
      clearTimeout(timer);
      return this.#waiting.delete(waiting);
    };
    const refuse = (reason: LinkRefusal | null): void => {
      if (!settle()) return;
      if (reason) this.reports.refuse(reason, null, address);
      destroy();
    };
    const timer = setTimeout(refuse, this.limits.handshakeMs, 'handshake-timeout');
    const waiting = { host: from.host, refuse };
    this.#waiting.add(waiting);
    if (this.#waiting.size > this.limits.maxHandshakes) this.#makeRoom();
    return {
      left: () => refuse('handshake'),
      secured: (pipe) => {
        const link: Link = new Link(pipe, address, this.limits, {
          ended: () => refuse('handshake'),
          greeting: (greeting) => {
            if (!settle()) return link.end('closed');
            const tenant = this.#tenantOf(greeting);
            const reason = tenant ? tenant.admit(greeting, link) : 'other-manifest';
            if (reason && reason !== 'closed') this.reports.refuse(reason, null, address);
            if (reason) link.end(reason);
          },
        });
      },
    };
  }

  /** Refusing the newcomer would let idle connections shut every bank out. */
  #makeRoom(): void {
    const counts = new Map<string, number>();
    for (const { host } of this.#waiting) counts.set(host, (counts.get(host) ?? 0) + 1);
    const more = (a: Waiting, b: Waiting) => (counts.get(b.host)! > counts.get(a.host)! ? b : a);
    [...this.#waiting].reduce(more).refuse('crowded');
  }
}
