import { decode, encode } from 'cborg';
import * as v from 'valibot';
import { concatBytes, equalBytes, toHex, utf8 } from '../../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import type { Manifest } from '../../config/manifest.js';
import type { Suite } from '../../signing/suite.js';
import { executorsOf, type Seal } from '../seal.js';

/** Labels of RFC 9052, of CWT claims in headers (RFC 9597), and of COSE Receipts (RFC 9942). */
const LABEL = { alg: 1, kid: 4, claims: 15, iss: 1, sub: 2, vds: 395, vdp: 396, inclusion: -1 } as const;
const EDDSA = -8;
const RFC9162_SHA256 = 1;
/** Tag 18 as CBOR. */
const SIGN1 = Uint8Array.of(0xd2);

/** A bank's word that a root is the sealed one of an epoch. One serves all receipts of that epoch. */
export interface RootSignature {
  /** Its index in the manifest. */
  readonly bank: number;
  /** Ed25519, by its identity key, over the Sig_structure of a COSE_Sign1 whose payload is the root; 64 bytes. */
  readonly signature: Uint8Array;
}

/** What is signed. */
export interface SealedRoot {
  readonly manifest: Manifest;
  readonly epoch: number;
  readonly root: Uint8Array;
}

/** A COSE Receipt of inclusion, without what is the same in all. */
export interface CoseReceipt extends RootSignature {
  readonly size: number;
  readonly index: number;
  readonly proof: readonly Uint8Array[];
}

/** The payload is the bare root, so consortium and epoch are bound here. */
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

/** RFC 9052 §4.4. Longer than 32 bytes, so that it is the digest of no statement. */
const toBeSigned = (sealed: SealedRoot, bank: number): Uint8Array =>
  encode(['Signature1', protectedHeader(sealed, bank), new Uint8Array(0), sealed.root]);

/**
 * A bank's signature for the receipts of an epoch; null where it is no executor of it. An epoch has one sealed root, so this
 * needs no journal.
 * @param seal one that the caller has checked, such as that of the output `sealed`
 */
export function signRoot(
  manifest: Manifest,
  seal: Seal,
  bank: number,
  secrets: BankSecrets,
  suite: Suite,
): RootSignature | null {
  if (!executorsOf(seal.header, manifest.executors).includes(bank)) return null;
  const message = toBeSigned({ manifest, epoch: seal.header.epoch, root: seal.root }, bank);
  return { bank, signature: secrets.use('identity', (key) => suite.identity.sign(key, message)) };
}

/** Whether a bank of the manifest signed this root for this epoch. */
export function isRootSigned(sealed: SealedRoot, { bank, signature }: RootSignature, suite: Suite): boolean {
  const key = sealed.manifest.banks[bank]?.identity;
  return key !== undefined && suite.identity.verify(key, toBeSigned(sealed, bank), signature);
}

/** A tagged COSE_Sign1 with a detached payload and one proof of inclusion, in deterministic encoding. */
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
  v.custom<Uint8Array>((bytes) => bytes instanceof Uint8Array && bytes.length === length);
const parts = v.object({
  size: v.number(),
  index: v.number(),
  proof: v.array(bytesOf(32)),
  signature: bytesOf(64),
});

/**
 * Reads exactly what {@link encodeCose} writes for this consortium and epoch; null for anything else, such as another
 * algorithm, a header more or an attached payload. Checks neither proof nor signature.
 * @param bytes a few thousand at most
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
    return null; // no CBOR, or of another shape
  }
}
