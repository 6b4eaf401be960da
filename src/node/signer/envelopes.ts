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

/** Bytes that name one run of a signer. */
export const INCARNATION_BYTES = 16;
const MAC_LENGTH = 16;

/** How far a signer's record was when it said something. Only that signer can make or check the mac. */
export interface Stamp {
  readonly count: number;
  readonly incarnation: Uint8Array;
  readonly mac: Uint8Array;
}

const incarnation = fixed(INCARNATION_BYTES, 'incarnation');
export const stampCodec = struct<Stamp>({ count: u53, incarnation, mac: fixed(MAC_LENGTH, 'mac') });

/** What signers say to each other. */
export const envelopeCodec = union<{
  /** Of a service. */
  message: { readonly stamp: Stamp; readonly service: string; readonly bytes: Uint8Array };
  /** Which stamp of mine is the highest that you have seen? */
  ask: { readonly incarnation: Uint8Array };
  /** The answer to that incarnation. */
  seen: { readonly incarnation: Uint8Array; readonly stamp: Stamp | null };
}>({
  message: struct({ stamp: stampCodec, service: text(32, 'service'), bytes: bytes(1 << 27, 'message') }),
  ask: struct({ incarnation }),
  seen: struct({ incarnation, stamp: nullable(stampCodec) }),
});

export type Envelope = Decoded<typeof envelopeCodec>;

/**
 * Authenticates from signer to signer, past both hosts: HMAC-SHA-256 cut to 128 bits, under a key for each direction that follows
 * from the X25519 keys of the manifest. Not guaranteed: secrecy, order, or that an envelope comes once.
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

  /** Null for all that the signer of bank `from` did not make for this one. */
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

  /** Whether a signer with this bank's keys made it. */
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
