import { decode, encode } from 'cborg';
import * as v from 'valibot';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { concatBytes, equalBytes, isBytes, toHex, utf8 } from '../../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import type { Seal } from '../seal.js';
import { resultRootOf } from '../seal.js';

/** The header labels of COSE (RFC 9052), CWT claims in headers (RFC 9597) and COSE Receipts (RFC 9942). */
const LABEL = { alg: 1, kid: 4, claims: 15, iss: 1, sub: 2, vds: 395, vdp: 396, inclusion: -1 } as const;
const EDDSA = -8;
const RFC9162_SHA256 = 1;
/** The CBOR encoding of tag 18, which marks a COSE_Sign1. */
const SIGN1 = Uint8Array.of(0xd2);

/** One bank's signature of the root of a sealed result. A receipt carries a quorum of them. */
export interface RootSignature {
  /** The bank's index in the manifest. */
  readonly bank: number;
  /**
   * The Ed25519 signature (64 bytes) of the bank's identity key over the Sig_structure of a COSE_Sign1 whose
   * payload is the root.
   */
  readonly signature: Uint8Array;
}

/** A result root with the manifest and epoch that a {@link RootSignature} binds it to. */
export interface SealedRoot {
  readonly manifest: Manifest;
  readonly epoch: number;
  readonly root: Uint8Array;
}

/** The variable parts of a COSE Receipt of inclusion. */
export interface CoseReceipt extends RootSignature {
  readonly size: number;
  readonly index: number;
  readonly proof: readonly Uint8Array[];
}

/**
 * Encodes the protected header. It binds the consortium and the epoch, because the payload is only the root.
 */
function protectedHeader({ manifest, epoch }: SealedRoot, bank: number): Uint8Array {
  const { id } = manifest.banks[bank]!;
  const subject = `concordat/1/result/${toHex(manifest.consortiumId)}/${epoch}`;
  return encode(
    new Map<number, unknown>([
      [LABEL.alg, EDDSA],
      [LABEL.kid, utf8(id)],
      [
        LABEL.claims,
        new Map([
          [LABEL.iss, id],
          [LABEL.sub, subject],
        ]),
      ],
      [LABEL.vds, RFC9162_SHA256],
    ]),
  );
}

/**
 * Encodes the Sig_structure of RFC 9052 §4.4. It is longer than 32 bytes, so it cannot be mistaken for a
 * statement's digest.
 */
const toBeSigned = (sealed: SealedRoot, bank: number): Uint8Array =>
  encode(['Signature1', protectedHeader(sealed, bank), new Uint8Array(0), sealed.root]);

/**
 * Signs the root of a sealed result, so that receipts can be issued for it. Send the signature to the other banks: it
 * is public, and need not be logged. Every bank signs, because a receipt needs a quorum.
 *
 * @param seal the seal of this bank's own `sealed` output. It is not verified here.
 * @param bank this bank's index in the manifest
 */
export function signRoot(
  manifest: Manifest,
  seal: Seal,
  bank: number,
  secrets: BankSecrets,
  suite: Suite,
): RootSignature {
  const message = toBeSigned({ manifest, epoch: seal.header.epoch, root: resultRootOf(seal) }, bank);
  return { bank, signature: secrets.sign(message, suite.identity) };
}

/** Returns whether a bank of the manifest signed this root for this epoch. */
export function isRootSigned(
  sealed: SealedRoot,
  { bank, signature }: RootSignature,
  suite: Pick<Suite, 'identity'>,
): boolean {
  const key = sealed.manifest.banks[bank]?.identity;
  return key !== undefined && suite.identity.verify(key, toBeSigned(sealed, bank), signature);
}

/**
 * Encodes a receipt deterministically, as a tagged COSE_Sign1 with a detached payload and one inclusion
 * proof.
 */
export function encodeCose(
  sealed: SealedRoot,
  { bank, signature, size, index, proof }: CoseReceipt,
): Uint8Array {
  const proofs = new Map([[LABEL.inclusion, [encode([size, index, proof])]]]);
  return concatBytes(
    SIGN1,
    encode([protectedHeader(sealed, bank), new Map([[LABEL.vdp, proofs]]), null, signature]),
  );
}

const bytesOf = (length: number) =>
  v.custom<Uint8Array>((bytes) => isBytes(bytes) && bytes.length === length);
const parts = v.object({
  size: v.number(),
  index: v.number(),
  proof: v.array(bytesOf(32)),
  signature: bytesOf(64),
});

/**
 * Decodes exactly what {@link encodeCose} writes for this consortium and epoch. Returns null for anything
 * else, such as another algorithm, an extra header or an attached payload. It verifies neither the proof nor
 * the signature.
 * @param bytes at most a few thousand bytes
 */
export function decodeCose(sealed: SealedRoot, bytes: Uint8Array): CoseReceipt | null {
  const read = (cbor: Uint8Array) => decode(cbor, { useMaps: true, strict: true, allowIndefinite: false });
  try {
    const [header, unprotected, , signature] = read(bytes.subarray(SIGN1.length));
    const [size, index, proof] = read(unprotected.get(LABEL.vdp).get(LABEL.inclusion)[0]);
    const bank = sealed.manifest.indexOf(read(header).get(LABEL.claims).get(LABEL.iss));
    const receipt = { bank, ...v.parse(parts, { size, index, proof, signature }) };
    return bank >= 0 && equalBytes(encodeCose(sealed, receipt), bytes) ? receipt : null;
  } catch {
    return null; // The bytes are not CBOR, or have another structure.
  }
}
