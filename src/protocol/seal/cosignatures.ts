/**
 * Post-quantum co-signatures: executors sign a sealed epoch once more with a post-quantum scheme, in a
 * separate document.
 */

import * as v from 'valibot';
import { wrongType } from '../../crypto/encoding/argument.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import {
  POST_QUANTUM_SIZES,
  type PostQuantumImplementation,
  type PostQuantumName,
  type PostQuantumVerifier,
  postQuantumVerifier,
} from '../../crypto/keys/post-quantum.js';
import { header, hex } from '../config/document-shapes.js';
import type { Manifest } from '../config/manifest.js';
import { checkCrossSignatures, isSameKey, schemeOf } from '../config/post-quantum-keys.js';
import { agreedValue, draftDigest } from '../proposal/draft.js';
import { statementDigest } from '../signing/statement.js';
import { executorsOf, resultStatement, type Seal } from './seal.js';

/** The reasons to refuse co-signatures. */
export type CosignatureError =
  /** The document is malformed, or belongs to another seal, scheme or genesis manifest. */
  | { readonly code: 'COSIGNATURES_MISMATCH'; readonly reason: string }
  /** The signature under this name is not a valid signature of an executor. */
  | { readonly code: 'COSIGNATURE_INVALID'; readonly bank: string }
  /** Only `got` signatures are by trusted keys, and `wanted` (f + 1) are required. */
  | { readonly code: 'COSIGNATURES_TOO_FEW'; readonly got: number; readonly wanted: number };

/** A seal with the context that its co-signatures cover. */
export interface CosignedSeal {
  /** The manifest of the seal's epoch. */
  readonly manifest: Manifest;
  /** The seal. */
  readonly seal: Seal;
  /** The id of the consortium's first manifest, 32 bytes. */
  readonly genesisId: Uint8Array;
}

/**
 * The result of verifying a seal's post-quantum co-signatures.
 *
 * @category Seals
 * @experimental
 */
export interface VerifiedCosignatures {
  /** The signature scheme. */
  readonly scheme: PostQuantumName;
  /** The names of the executors whose signatures are valid under keys of the trusted manifest. */
  readonly signers: readonly string[];
  /** The number of signatures that is required, f + 1. */
  readonly wanted: number;
}

const FORMAT = 'concordat-cosignatures';

/**
 * Returns the digest that executors co-sign. It binds the manifest, epoch, result root, totals and agreed value, and through the
 * value the link to the previous epoch. It omits signers and evidence, in which the seals of honest banks can differ. The value is
 * recomputed, so that nothing depends on a classical certificate.
 */
export function cosignedDigest({ manifest, seal, genesisId }: CosignedSeal): Uint8Array {
  const claim = { ...seal, value: agreedValue(draftDigest(seal.header), seal.agreed) };
  return hash(
    'cosignature',
    genesisId,
    statementDigest(manifest.consortiumId, resultStatement(seal.header.epoch, claim)),
  );
}

/** Returns the JSON document for co-signatures, which are given by bank index. */
export const cosignaturesDocument = (
  { manifest, seal, genesisId }: CosignedSeal,
  signatures: ReadonlyMap<number, Uint8Array>,
): object => ({
  format: FORMAT,
  version: 1,
  scheme: schemeOf(manifest.banks),
  // This member's name is part of the file format.
  founding: toHex(genesisId),
  epoch: seal.header.epoch,
  signatures: [...signatures]
    .sort(([a], [b]) => a - b)
    .map(([bank, signature]) => ({ bank: manifest.banks[bank]!.id, signature: toHex(signature) })),
});

/**
 * Reads a document and verifies each signature in it, without requiring a minimum number.
 * @throws {@link CosignatureError}
 */
export function readCosignatures(
  manifest: Manifest,
  seal: Seal,
  document: unknown,
  scheme: PostQuantumVerifier,
): { genesisId: Uint8Array; signatures: Map<number, Uint8Array> } {
  const signed = v.strictObject({
    bank: v.pipe(v.string(), v.maxLength(64)),
    signature: hex(POST_QUANTUM_SIZES[scheme.name].signature),
  });
  const shape = v.strictObject({
    ...header(FORMAT),
    scheme: v.literal(scheme.name),
    founding: hex(32),
    epoch: v.literal(seal.header.epoch),
    signatures: v.pipe(v.array(signed), v.maxLength(manifest.executors)),
  });
  const parsed = v.safeParse(shape, document, { abortEarly: true });
  if (!parsed.success)
    mismatch(`"${v.getDotPath(parsed.issues[0])?.slice(0, 40) ?? 'format'}" does not match this seal`);
  const genesisId = parsed.output.founding;
  const digest = cosignedDigest({ manifest, seal, genesisId });
  const executors = executorsOf(seal.header, manifest.executors);
  const signatures = new Map<number, Uint8Array>();
  for (const { bank, signature } of parsed.output.signatures) {
    const index = manifest.indexOf(bank);
    if (signatures.has(index)) mismatch(`${bank} is named twice`);
    const key = executors.includes(index) && manifest.banks[index]?.postQuantum?.key;
    if (!key || !scheme.verify(key, digest, signature))
      refuse(
        { code: 'COSIGNATURE_INVALID', bank },
        `the signature of ${bank} is not a valid executor's signature on this seal`,
      );
    signatures.set(index, signature);
  }
  return { genesisId, signatures };
}

/**
 * Verifies that f + 1 executors, and so at least one honest bank, co-signed a seal. This relies only on the
 * post-quantum scheme, SHA-256 and the trusted manifest, and on no elliptic curve. It complements
 * `checkSeal`, and says nothing about the seal's signers or evidence.
 *
 * @param document parsed JSON of any shape
 * @param genesis the first manifest, if that is the one you trust and `manifest` follows from it.
 * Reconfigurations have only classical signatures, so only keys that are in `genesis` count, and the larger f
 * of the two manifests applies.
 * @throws {@link CosignatureError}, `CROSS_SIGNATURE_INVALID`
 */
export function checkCosignatures(
  manifest: Manifest,
  seal: Seal,
  document: unknown,
  scheme: PostQuantumVerifier,
  genesis?: Manifest,
): VerifiedCosignatures {
  checkCrossSignatures(manifest.banks, scheme);
  const read = readCosignatures(manifest, seal, document, scheme);
  if (genesis && !equalBytes(genesis.consortiumId, read.genesisId))
    mismatch('they belong to another genesis manifest');
  const trusted = genesis ?? manifest;
  const signers = [...read.signatures.keys()]
    .map((bank) => manifest.banks[bank]!)
    .filter((bank) => trusted.banks.some((known) => isSameKey(known.postQuantum, bank.postQuantum)))
    .map(({ id }) => id);
  const got = signers.length;
  const wanted = Math.max(trusted.faults, manifest.faults) + 1;
  if (got < wanted)
    refuse(
      { code: 'COSIGNATURES_TOO_FEW', got, wanted },
      `${got} are by keys of the trusted manifest, but ${wanted} are needed`,
    );
  return { scheme: scheme.name, signers, wanted };
}

/**
 * Verifies co-signatures like {@link checkCosignatures}, with the caller's implementation of the scheme that the manifests name.
 * @param trusted the manifest that the caller trusts: `manifest` itself, or the genesis manifest that it follows from
 * @throws {@link CosignatureError}, `CROSS_SIGNATURE_INVALID`, `ArgumentError`
 */
export function checkCosignaturesWith(
  {
    manifest,
    trusted,
    seal,
  }: { readonly manifest: Manifest; readonly trusted: Manifest; readonly seal: Seal },
  document: unknown,
  implementation: PostQuantumImplementation,
): VerifiedCosignatures {
  const name = schemeOf(trusted.banks);
  if (!name) mismatch('the trusted manifest has no post-quantum keys');
  if (
    typeof implementation?.verify !== 'function' ||
    implementation.lengths?.publicKey !== POST_QUANTUM_SIZES[name].key
  )
    wrongType('scheme', `the implementation of ${name} from @noble/post-quantum`);
  const scheme = postQuantumVerifier(name, implementation);
  return checkCosignatures(manifest, seal, document, scheme, trusted === manifest ? undefined : trusted);
}

function mismatch(reason: string): never {
  refuse({ code: 'COSIGNATURES_MISMATCH', reason }, reason);
}

function refuse(detail: CosignatureError, message: string): never {
  throw new ConcordatError<CosignatureError>(detail, `co-signatures refused: ${message}`);
}
