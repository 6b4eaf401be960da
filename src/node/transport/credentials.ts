import { randomBytes } from 'node:crypto';
import { identity } from '../../crypto/keys/identity.js';
import { endorseLink, verifyLinkEndorsement } from '../signer/link-endorsement.js';
import type { LinkRefusal, Membership } from './contract.js';
import { type Greeting, greetingFrame } from './link.js';
import { badOption, linkError } from './link-error.js';
import type { Proven } from './peer.js';

/** Ties link keys to the identity keys of a manifest: this bank's, and those of others. */
export class Credentials {
  /** This bank's index. */
  readonly self: number;
  /** The frame that says who this bank is; null before the first `renew`. */
  greeting: Uint8Array | null = null;
  readonly #run = new Uint8Array(randomBytes(16));
  #renewAt = Number.POSITIVE_INFINITY;
  #renewing = false;

  constructor(
    private readonly membership: Membership,
    private readonly transport: string,
  ) {
    this.self = membership.manifest.indexOf(membership.bank);
    if (this.self < 0) throw badOption('bank', 'is no bank of the manifest');
  }

  /** Whether half of the endorsement's time is over. */
  get due(): boolean {
    return !this.#renewing && Date.now() >= this.#renewAt;
  }

  /** Has the key endorsed, and gives the new greeting. @throws `LINK_IDENTITY`, or what the signer throws */
  async renew(key: Uint8Array): Promise<Uint8Array> {
    const { manifest, bank } = this.membership;
    this.#renewing = true;
    try {
      const greeting = {
        consortium: manifest.consortiumId,
        run: this.#run,
        endorsement: await this.#endorse(key),
      };
      const proven = this.prove(greeting, key, this.self);
      if (typeof proven === 'string')
        throw linkError(
          { code: 'LINK_IDENTITY', bank },
          `these keys do not vouch for ${bank} under this manifest (${proven})`,
        );
      this.#renewAt = (Date.now() + proven.expires) / 2;
      this.greeting = greetingFrame(greeting);
      return this.greeting;
    } finally {
      this.#renewing = false;
    }
  }

  /**
   * Who greets so.
   * @param key what the handshake proved
   * @param expected the bank that it must be; any other than this one if left out
   */
  prove({ endorsement, run }: Greeting, key: Uint8Array, expected?: number): Proven | LinkRefusal {
    const said = verifyLinkEndorsement(this.membership.manifest, this.transport, endorsement, 0);
    if (!said || Buffer.compare(said.key, key) !== 0) return 'stranger';
    if (expected === undefined ? said.bank === this.self : said.bank !== expected) return 'wrong-bank';
    if (Date.now() >= said.expires) return 'expired';
    return { bank: said.bank, expires: said.expires, run: Buffer.from(run).toString('hex') };
  }

  async #endorse(key: Uint8Array): Promise<Uint8Array> {
    const { manifest, identity: own } = this.membership;
    if ('endorse' in own) return own.endorse(this.transport, key);
    // Who reads the link key from this process reads the identity key too: an end would add only a need for right clocks.
    const body = { bank: this.self, transport: this.transport, key, expires: Number.MAX_SAFE_INTEGER };
    return endorseLink(manifest, body, (digest) =>
      own.use('identity', (secret) => identity.sign(secret, digest)),
    );
  }
}
