import { createHmac } from 'node:crypto';
import { x25519 } from '@noble/curves/ed25519.js';
import { equalSecrets, eraseBytes, joinBytes, uint64 } from '../../crypto/encoding/bytes.js';
import {
  bytes,
  type Decoded,
  decode,
  encode,
  fixed,
  nullable,
  struct,
  text,
  u53,
  union,
} from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { keyedHash } from '../../crypto/hashes/hash.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../../protocol/config/manifest.js';

/** The length of an incarnation: the random id of one run of a signer. */
export const INCARNATION_BYTES = 16;
const MAC_LENGTH = 16;

/**
 * The rollback counter that a signer attaches to each message. Peers keep the highest stamp, and return it
 * when that signer restarts. Only that signer can create or verify the MAC.
 */
export interface Stamp {
  readonly count: number;
  readonly incarnation: Uint8Array;
  readonly mac: Uint8Array;
}

const incarnation = fixed(INCARNATION_BYTES, 'incarnation');
export const stampCodec = struct<Stamp>({ count: u53, incarnation, mac: fixed(MAC_LENGTH, 'mac') });

/** The messages between signers. */
export const envelopeCodec = union<{
  /** A message of a service. */
  message: { readonly stamp: Stamp; readonly service: string; readonly bytes: Uint8Array };
  /** Asks for the highest stamp that the receiver has seen from the sender. */
  ask: { readonly incarnation: Uint8Array };
  /** Reports that stamp to the incarnation that asked. */
  seen: { readonly incarnation: Uint8Array; readonly stamp: Stamp | null };
}>({
  message: struct({ stamp: stampCodec, service: text(32, 'service'), bytes: bytes(1 << 27, 'message') }),
  ask: struct({ incarnation }),
  seen: struct({ incarnation, stamp: nullable(stampCodec) }),
});

export type Envelope = Decoded<typeof envelopeCodec>;

/**
 * Authenticates messages from signer to signer, so that neither host can forge them. Uses HMAC-SHA-256
 * truncated to 128 bits, with a key for each direction derived from the manifest's X25519 keys. It provides
 * no secrecy, ordering or replay protection.
 */
export class EnvelopeAuthenticator {
  readonly #keys = new Map<number, { readonly out: Uint8Array; readonly into: Uint8Array }>();

  constructor(
    private readonly manifest: Manifest,
    private readonly self: number,
    private readonly secrets: BankSecrets,
  ) {
    secrets.alsoErase(this);
  }

  seal(to: number, envelope: Envelope): Uint8Array {
    const body = encode(envelopeCodec, envelope);
    return joinBytes([macOf(this.#keysWith(to).out, body), body]);
  }

  /** Returns the envelope, or null unless the signer of bank `from` sealed it for this signer. */
  open(from: number, sealed: Uint8Array): Envelope | null {
    if (from === this.self || !this.manifest.banks[from]) return null;
    const body = sealed.subarray(MAC_LENGTH);
    const mac = macOf(this.#keysWith(from).into, body);
    if (!equalSecrets(mac, sealed.subarray(0, MAC_LENGTH))) return null;
    return unlessRefused(() => decode(envelopeCodec, body));
  }

  stamp(count: number, incarnation: Uint8Array): Stamp {
    const mac = this.secrets.use('vault', (key) =>
      keyedHash('signer-stamp', key, this.manifest.consortiumId, uint64(count), incarnation),
    );
    return { count, incarnation, mac: mac.subarray(0, MAC_LENGTH) };
  }

  /** Returns whether a signer with this bank's keys created the stamp. */
  isOwn({ count, incarnation, mac }: Stamp): boolean {
    return equalSecrets(mac, this.stamp(count, incarnation).mac);
  }

  erase(): void {
    for (const { out, into } of this.#keys.values()) eraseBytes(out, into);
    this.#keys.clear();
  }

  #keysWith(peer: number) {
    const { manifest, self, secrets } = this;
    if (!this.#keys.has(peer)) {
      const shared = secrets.use('x25519', (key) =>
        x25519.getSharedSecret(key, manifest.banks[peer]!.x25519),
      );
      const key = (from: number, to: number) =>
        keyedHash('signer-envelope', shared, manifest.consortiumId, uint64(from), uint64(to));
      this.#keys.set(peer, { out: key(self, peer), into: key(peer, self) });
      eraseBytes(shared);
    }
    return this.#keys.get(peer)!;
  }
}

const macOf = (key: Uint8Array, body: Uint8Array): Uint8Array =>
  createHmac('sha256', key).update(body).digest().subarray(0, MAC_LENGTH);
