import { generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';

/** Encodes one DER value of fewer than 256 bytes. */
function der(tag: number, ...parts: Uint8Array[]): Uint8Array {
  const body = Buffer.concat(parts);
  return Uint8Array.of(tag, ...(body.length < 128 ? [] : [0x81]), body.length, ...body);
}

// ASN.1 type bytes.
const INTEGER = 2;
const BITS = 3;
const OID = 6;
const TEXT = 12;
const UTC_TIME = 23;
const TIME = 24;
const SEQUENCE = 48;
const SET = 49;

/** Returns the 32 bytes of an Ed25519 public key, or null for any other kind of key. */
export const rawKey = (key: KeyObject | undefined): Uint8Array | null =>
  key?.asymmetricKeyType === 'ed25519'
    ? new Uint8Array(key.export({ type: 'spki', format: 'der' }).subarray(-32))
    : null;

/**
 * Generates an Ed25519 key and a self-signed certificate (RFC 5280, RFC 8410), both as PEM. The TLS of
 * Node.js lacks raw public keys (RFC 7250); peers read only the key from the certificate.
 */
export function generateCertificate(): { key: string; cert: string; publicKey: Uint8Array } {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  const ed25519 = der(SEQUENCE, der(OID, Uint8Array.of(43, 101, 112)));
  const commonName = der(SEQUENCE, der(OID, Uint8Array.of(85, 4, 3)), der(TEXT, Buffer.from('concordat')));
  const name = der(SEQUENCE, der(SET, commonName));
  const validity = der(
    SEQUENCE,
    der(UTC_TIME, Buffer.from('700101000000Z')),
    der(TIME, Buffer.from('99991231235959Z')),
  );
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  const body = der(SEQUENCE, der(INTEGER, Uint8Array.of(1)), ed25519, name, validity, name, spki);
  const signed = der(SEQUENCE, body, ed25519, der(BITS, Uint8Array.of(0), sign(null, body, privateKey)));
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    cert: new X509Certificate(signed).toString(),
    publicKey: rawKey(publicKey)!,
  };
}
