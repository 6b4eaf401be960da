import { equalBytes, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Partition } from '../../data/schema/key-range.js';
import { Manifest } from '../config/manifest.js';
import type { Profile } from '../config/parameters.js';
import { schemeOf } from '../config/post-quantum-keys.js';
import { type ProofTermsSummary, proofTermsSummary } from '../config/proof-terms.js';
import { evidenceName } from '../evidence/evidence.js';
import { draftDigest } from '../proposal/draft.js';
import { agreedValue } from '../proposal/value.js';
import type { Suite } from '../signing/suite.js';
import { type Seal, type SealError, sealCodec } from './seal.js';

/** Why the document of a manifest, seal or decision was refused before anything in it was verified. */
export type DocumentError =
  /** It is no such document, for the reason given. */
  | {
      readonly code: 'DOCUMENT_MALFORMED';
      readonly document: 'manifest' | 'seal' | 'decision';
      readonly reason: string;
    }
  /** A member says something else than the canonical bytes do. */
  | {
      readonly code: 'DOCUMENT_SUMMARY_MISMATCH';
      readonly document: 'manifest' | 'seal' | 'decision';
      readonly field: string;
    };

/**
 * A manifest as JSON. `canonical` is the manifest: the hexadecimal of its signed bytes and signatures. Everything else
 * is a summary for people; {@link readManifest} refuses a document whose summary says something else than its bytes.
 */
export interface ManifestDocument {
  /** Says what the document is. */
  readonly format: 'concordat-manifest';
  /** Of the format. */
  readonly version: 1;
  /** Name of the consortium. */
  readonly name: string;
  /** Digest of the manifest, 64 hexadecimal digits: what every signature of the consortium names. */
  readonly consortiumId: string;
  /** f, the Byzantine banks that it bears. */
  readonly faults: number;
  /** q = ⌈(n + f + 1)/2⌉. */
  readonly quorum: number;
  /** The privacy profile. */
  readonly profile: Profile;
  /** Name, version and digest (64 hexadecimal digits) of the schema. */
  readonly schema: { readonly name: string; readonly version: number; readonly digest: string };
  /** The range of keys that its seals are about; left out for a whole table. */
  readonly partition?: Partition;
  /** What all banks run with, by the names of `ProtocolParameters`. */
  readonly parameters: Readonly<Record<string, number | string | boolean | null>>;
  /** Whether one process made all keys: a seal under it proves nothing to others. */
  readonly rehearsal: boolean;
  /** On what keys proofs of statistics rest; left out where none are required. */
  readonly proofs?: ProofTermsSummary;
  /** `version`, `budget`, `allowance`, `period` and the hexadecimal `publicKey` of tags; left out under the `shared` profile. */
  readonly guessing?: Readonly<Record<string, number | string>>;
  /** The scheme in which executors co-sign seals; left out where they do not. The keys are in `canonical`. */
  readonly postQuantum?: string;
  /** Names of the roles for replicated operations, and of the banks that have each; left out where there are none. */
  readonly roles?: Readonly<Record<string, readonly string[]>>;
  /** In the order of the manifest: names and public keys, hexadecimal; the proofs of possession are in `canonical`. */
  readonly banks: readonly Readonly<Record<'id' | 'bls' | 'identity' | 'vrf' | 'x25519', string>>[];
  /** The manifest itself: body and signatures in strict encoding, hexadecimal. */
  readonly canonical: string;
}

/** A seal as JSON, in the same manner: `canonical` is the seal, the rest a summary that must fit it. */
export interface SealDocument {
  /** Says what the document is. */
  readonly format: 'concordat-seal';
  /** Of the format. */
  readonly version: 1;
  /** Digest of the manifest that it belongs to, 64 hexadecimal digits. */
  readonly consortiumId: string;
  /** The epoch's number, from 0. */
  readonly epoch: number;
  /** The agreed value, 64 hexadecimal digits. */
  readonly value: string;
  /** Merkle root of the result, 64 hexadecimal digits. */
  readonly resultRoot: string;
  /** How many keys fell into which class, by the names of `Totals`. */
  readonly totals: Readonly<Record<string, number>>;
  /** Names of the banks whose data is in the result. */
  readonly inputs: readonly string[];
  /** Names of the banks in the commit certificate: at least a quorum. */
  readonly signers: readonly string[];
  /** Names of the banks that signed the result: at least 2f + 1. */
  readonly executors: readonly string[];
  /** Whom the proofs in it accuse, and of what; {@link evidenceName} has the kinds. */
  readonly evidence: readonly { readonly accused: string; readonly kind: string }[];
  /** The overrides that hold in this epoch; left out where no register does. */
  readonly overrides?: {
    /** The number of the register's edition. */
    readonly edition: number;
    /** Numbers of the overrides that stand. */
    readonly standing: readonly number[];
    /** Names of the banks that signed the edition. */
    readonly signers: readonly string[];
  };
  /** The seal itself in strict encoding, hexadecimal. */
  readonly canonical: string;
}

/** The JSON document of a manifest. */
export function manifestDocument(manifest: Manifest): ManifestDocument {
  const postQuantum = schemeOf(manifest.banks);
  const { oprf: guessing } = manifest;
  return {
    format: 'concordat-manifest',
    version: 1,
    name: manifest.body.name,
    consortiumId: toHex(manifest.consortiumId),
    faults: manifest.faults,
    quorum: manifest.quorum,
    profile: manifest.profile,
    schema: {
      name: manifest.schema.name,
      version: manifest.schema.version,
      digest: toHex(manifest.schema.digest),
    },
    ...(manifest.schema.partition && { partition: manifest.schema.partition }),
    parameters: { ...manifest.parameters },
    rehearsal: manifest.dryRun,
    ...(manifest.proofs && { proofs: proofTermsSummary(manifest.proofs) }),
    ...(guessing && {
      guessing: {
        version: guessing.version,
        budget: guessing.budget,
        allowance: guessing.allowance,
        period: guessing.period,
        publicKey: toHex(guessing.commitments[0]!),
      },
    }),
    ...(postQuantum && { postQuantum }),
    ...(manifest.body.roles && {
      roles: Object.fromEntries(
        manifest.body.roles.map(({ name, banks }) => [name, banks.map((bank) => manifest.banks[bank]!.id)]),
      ),
    }),
    banks: manifest.banks.map((bank) => ({
      id: bank.id,
      bls: toHex(bank.bls),
      identity: toHex(bank.identity),
      vrf: toHex(bank.vrf),
      x25519: toHex(bank.x25519),
    })),
    canonical: toHex(manifest.encode()),
  };
}

/**
 * Reads and verifies a manifest document.
 * @param document parsed JSON, of any shape
 * @throws {@link DocumentError}, an encoding error, or as {@link Manifest.assemble}
 */
export function readManifest(document: unknown, suite: Suite): Manifest {
  const canonical = canonicalBytes('manifest', document);
  const manifest = Manifest.decode(canonical, suite);
  expectSummary('manifest', document, manifestDocument(manifest));
  return manifest;
}

/** The JSON document of a seal. */
export function sealDocument(manifest: Manifest, seal: Seal): SealDocument {
  const names = (banks: readonly number[]): string[] =>
    banks.map((bank) => manifest.banks[bank]?.id ?? `#${bank}`);
  const { overrides } = seal.header;
  return {
    format: 'concordat-seal',
    version: 1,
    consortiumId: toHex(seal.consortiumId),
    epoch: seal.header.epoch,
    value: toHex(agreedValue(draftDigest(seal.header), seal.agreed)),
    resultRoot: toHex(seal.root),
    totals: { ...seal.totals },
    inputs: names(seal.header.inputs),
    signers: names(seal.commit.signers),
    executors: names(seal.executors),
    evidence: seal.evidence.map((evidence) => ({
      accused: names([evidence.accused])[0]!,
      kind: evidenceName(evidence),
    })),
    ...(overrides && {
      overrides: {
        edition: overrides.number,
        standing: overrides.active,
        signers: names(overrides.signatures.map(({ bank }) => bank)),
      },
    }),
    canonical: toHex(encode(sealCodec(manifest.size), seal)),
  };
}

/**
 * Reads a seal document. Checks its form only: {@link checkSeal} verifies it.
 * @param document parsed JSON, of any shape
 * @throws {@link DocumentError}, `SEAL_WRONG_CONSORTIUM`, or an encoding error
 */
export function readSeal(document: unknown, manifest: Manifest): Seal {
  const seal = decodeSeal(canonicalBytes('seal', document), manifest);
  expectSummary('seal', document, sealDocument(manifest, seal));
  return seal;
}

/** The form of a seal depends on how many banks there are: one of another consortium is told by its first bytes. */
function decodeSeal(canonical: Uint8Array, manifest: Manifest): Seal {
  if (canonical.length >= 32 && !equalBytes(canonical.subarray(0, 32), manifest.consortiumId))
    throw new ConcordatError<SealError>(
      { code: 'SEAL_WRONG_CONSORTIUM' },
      `the seal belongs to another manifest, that of the consortium ${toHex(canonical.subarray(0, 32))}`,
    );
  return decode(sealCodec(manifest.size), canonical);
}

/** 32 MiB of hexadecimal: far above any manifest or seal, far below what hurts. */
const MAX_CANONICAL = 1 << 25;

/** The bytes that a document stands for, after a look at its format and version. */
export function canonicalBytes(document: 'manifest' | 'seal' | 'decision', json: unknown): Uint8Array {
  const malformed = (reason: string): never => {
    throw new ConcordatError<DocumentError>(
      { code: 'DOCUMENT_MALFORMED', document, reason },
      `this is not a ${document}: ${reason}`,
    );
  };
  if (typeof json === 'string') return malformed('it is text, not what JSON.parse makes of it');
  if (typeof json !== 'object' || json === null) return malformed('not a JSON object');
  const { format, version, canonical } = json as Record<string, unknown>;
  if (format !== `concordat-${document}`) {
    const found = typeof format === 'string' ? `is ${JSON.stringify(format.slice(0, 40))}, not` : 'is not';
    return malformed(`"format" ${found} "concordat-${document}"`);
  }
  if (version !== 1) return malformed('"version" is not 1');
  if (typeof canonical !== 'string') return malformed('"canonical" is not text');
  if (canonical.length > MAX_CANONICAL) return malformed('"canonical" is too long');
  return fromHex(canonical, 'canonical');
}

/** People read the summary: one that does not fit the verified bytes, or says more than they do, would deceive them. */
export function expectSummary(
  document: 'manifest' | 'seal' | 'decision',
  json: unknown,
  expected: object,
): void {
  for (const [field, value] of Object.entries(expected))
    if (!matchesJson((json as Record<string, unknown>)[field], value))
      throw new ConcordatError<DocumentError>(
        { code: 'DOCUMENT_SUMMARY_MISMATCH', document, field },
        `"${field}" of the ${document} does not fit its canonical bytes`,
      );
  for (const field of Object.keys(json as object))
    if (!Object.hasOwn(expected, field))
      throw new ConcordatError<DocumentError>(
        { code: 'DOCUMENT_SUMMARY_MISMATCH', document, field },
        `"${field}" of the ${document} is not among its canonical bytes`,
      );
}

/** Whether JSON has this value, whatever the order of its fields. Goes no deeper than `expected` does. */
export function matchesJson(json: unknown, expected: unknown): boolean {
  if (typeof expected !== 'object' || expected === null) return json === expected;
  if (typeof json !== 'object' || json === null || Array.isArray(json) !== Array.isArray(expected))
    return false;
  const fields = Object.entries(expected);
  return (
    Object.keys(json).length === fields.length &&
    fields.every(([field, value]) => matchesJson((json as Record<string, unknown>)[field], value))
  );
}
