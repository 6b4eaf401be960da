import * as v from 'valibot';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import {
  POST_QUANTUM_SIZES,
  type PostQuantumName,
  type PostQuantumScheme,
} from '../../crypto/keys/post-quantum.js';
import { header, hex } from '../config/document-shapes.js';
import type { Manifest } from '../config/manifest.js';
import { checkCrossSignatures, isSameKey, schemeOf } from '../config/post-quantum-keys.js';
import { draftDigest } from '../proposal/draft.js';
import { agreedValue } from '../proposal/value.js';
import { statementDigest } from '../signing/statement.js';
import { executorsOf, resultStatement, type Seal } from './seal.js';

/** Why co-signatures were refused. */
export type CosignatureError =
  /** The document is none, or of another seal, scheme or founding. */
  | { readonly code: 'COSIGNATURES_MISMATCH'; readonly reason: string }
  /** It has a signature in this name that is not that of an executor. */
  | { readonly code: 'COSIGNATURE_INVALID'; readonly bank: string }
  /** Only `got` count, of the f + 1 that are `wanted`. */
  | { readonly code: 'COSIGNATURES_TOO_FEW'; readonly got: number; readonly wanted: number };

/** What is co-signed. */
export interface CosignedSeal {
  /** The manifest of the seal's epoch. */
  readonly manifest: Manifest;
  /** The seal. */
  readonly seal: Seal;
  /** Id of the consortium's first manifest, 32 bytes. */
  readonly genesisId: Uint8Array;
}

/** What checked co-signatures say. */
export interface VerifiedCosignatures {
  /** In which they are. */
  readonly scheme: PostQuantumName;
  /** Names of the executors whose signatures hold under keys of the trusted manifest. */
  readonly signers: readonly string[];
  /** f + 1. */
  readonly wanted: number;
}

const FORMAT = 'concordat-cosignatures';

/**
 * Binds manifest, epoch, result root, totals and the agreed value, under which the header stands with its link to the epoch before.
 * Not signers and evidence, in which honest banks' seals differ. The value is computed anew, so that no certificate is believed.
 */
export function cosignedDigest({ manifest, seal, genesisId: founding }: CosignedSeal): Uint8Array {
  const claim = { ...seal, value: agreedValue(draftDigest(seal.header), seal.agreed) };
  return hash(
    'cosignature',
    founding,
    statementDigest(manifest.consortiumId, resultStatement(seal.header.epoch, claim)),
  );
}

/** The JSON document of co-signatures, which are given by the index of their bank. */
export const cosignaturesDocument = (
  { manifest, seal, genesisId: founding }: CosignedSeal,
  signatures: ReadonlyMap<number, Uint8Array>,
): object => ({
  format: FORMAT,
  version: 1,
  scheme: schemeOf(manifest.banks),
  founding: toHex(founding),
  epoch: seal.header.epoch,
  signatures: [...signatures]
    .sort(([a], [b]) => a - b)
    .map(([bank, signature]) => ({ bank: manifest.banks[bank]!.id, signature: toHex(signature) })),
});

/** The signatures of a document, however few, each verified. @throws {@link CosignatureError} */
export function readCosignatures(
  manifest: Manifest,
  seal: Seal,
  document: unknown,
  scheme: PostQuantumScheme,
): { founding: Uint8Array; signatures: Map<number, Uint8Array> } {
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
    mismatch(`"${v.getDotPath(parsed.issues[0])?.slice(0, 40) ?? 'format'}" is not what this seal needs`);
  const { founding } = parsed.output;
  const digest = cosignedDigest({ manifest, seal, genesisId: founding });
  const executors = executorsOf(seal.header, manifest.executors);
  const signatures = new Map<number, Uint8Array>();
  for (const { bank, signature } of parsed.output.signatures) {
    const index = manifest.indexOf(bank);
    if (signatures.has(index)) mismatch(`${bank} is named twice`);
    const key = executors.includes(index) && manifest.banks[index]?.postQuantum?.key;
    if (!key || !scheme.verify(key, digest, signature))
      refuse({ code: 'COSIGNATURE_INVALID', bank }, `that of ${bank} is not an executor's on this seal`);
    signatures.set(index, signature);
  }
  return { founding, signatures };
}

/**
 * Checks that f + 1 executors, so an honest one, co-signed a seal. That rests on the scheme, SHA-256 and the trusted manifest, and on no
 * curve. It comes on top of `checkSeal`, and says nothing of the seal's list of signers or its evidence.
 *
 * @param document parsed JSON, of any shape
 * @param genesis the first manifest, where it is that which you trust and `manifest` came by successions. Those have classical
 * signatures only, so only keys that the founding has count, and its f does too.
 * @throws {@link CosignatureError}, `CROSS_SIGNATURE_INVALID`
 */
export function checkCosignatures(
  manifest: Manifest,
  seal: Seal,
  document: unknown,
  scheme: PostQuantumScheme,
  genesis?: Manifest,
): VerifiedCosignatures {
  checkCrossSignatures(manifest.banks, scheme);
  const read = readCosignatures(manifest, seal, document, scheme);
  if (genesis && !equalBytes(genesis.consortiumId, read.founding)) mismatch('they are of another founding');
  const trusted = genesis ?? manifest;
  const signers = [...read.signatures.keys()]
    .map((bank) => manifest.banks[bank]!)
    .filter((bank) => trusted.banks.some((known) => isSameKey(known.postQuantum, bank.postQuantum)))
    .map(({ id }) => id);
  const [got, wanted] = [signers.length, Math.max(trusted.faults, manifest.faults) + 1];
  if (got < wanted)
    refuse(
      { code: 'COSIGNATURES_TOO_FEW', got, wanted },
      `${got} by keys of the trusted manifest, and ${wanted} are wanted`,
    );
  return { scheme: scheme.name, signers, wanted };
}

function mismatch(reason: string): never {
  refuse({ code: 'COSIGNATURES_MISMATCH', reason }, reason);
}

function refuse(detail: CosignatureError, message: string): never {
  throw new ConcordatError<CosignatureError>(detail, `co-signatures refused: ${message}`);
}
