import { equalBytes, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { bytes, type Codec, fixed, list, nullable, struct, u32 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import {
  CHUNK_ROWS,
  CHUNK_SIGNALS,
  type Column,
  isValue,
  MAX_VALUE,
  MIN_VALUE,
} from '../../crypto/proofs/chunk.js';
import { CIRCUIT_DIGEST } from '../../crypto/proofs/circuit-constants.js';
import { developmentKey, isDevelopmentKey } from '../../crypto/proofs/development-key.js';
import { MAX_KEY_LENGTH, VerificationKey } from '../../crypto/proofs/groth16.js';
import { chunkCount } from '../../crypto/proofs/statistics-proof.js';
import { statisticsFields } from '../../data/records/statistics.js';
import type { Schema } from '../../data/schema/schema.js';
import type { ProtocolParameters } from './parameters.js';
import { ascending, labelCodec } from './roles.js';

/** Whether statistics count only with a proof. */
export const PROOFS_MODES = ['none', 'required'] as const;

/** One of {@link PROOFS_MODES}. */
export type ProofsMode = (typeof PROOFS_MODES)[number];

/** What a consortium that requires proofs of statistics has agreed on. */
export interface ProofTerms {
  /**
   * Milliseconds in which every honest bank proves `maxRows` rows for two drafts and verifies the proofs of all others. A view
   * waits that long at most once, from a draft with rows to prove. Inclusion and termination rely on it as they do on Δ.
   */
  readonly provingTime: number;
  /** Most rows of the table that a bank proves, up to 2^14. Under a draft in which an input has more there are no totals. */
  readonly maxRows: number;
  /** Digest of the circuit, 32 bytes. */
  readonly circuit: Uint8Array;
  /** The verification key, encoded. */
  readonly key: Uint8Array;
  /** Digest of the transcript of the ceremony that made the key, 32 bytes; null for development keys. */
  readonly transcript: Uint8Array | null;
  /** For each of its two phases the banks that contributed, ascending. The manifest's signers vouch for it; the transcript shows it. */
  readonly contributors: readonly (readonly string[])[];
}

/** The encoding of {@link ProofTerms} in a manifest. */
export const proofTermsCodec = struct<ProofTerms>({
  provingTime: u32,
  maxRows: u32,
  circuit: fixed(32, 'circuit'),
  key: bytes(MAX_KEY_LENGTH, 'verification key'),
  transcript: nullable(fixed(32, 'transcript')),
  contributors: list(ascending(labelCodec, 256, 'contributors'), 2, 'phases') as Codec<
    ProofTerms['contributors']
  >,
});

/** The greatest {@link ProofTerms.maxRows}. */
export const MAX_PROVEN_ROWS = 1 << 14;

/** Most Groth16 proofs of one dealer: so many fit into a message. */
const MAX_CHUNKS = 1 << 12;

/** The greatest {@link ProofTerms.maxRows} under a schema: fewer with more than 16 numeric columns. */
export const maxProvenRows = (schema: Schema): number =>
  Math.min(
    MAX_PROVEN_ROWS,
    CHUNK_ROWS * Math.floor(MAX_CHUNKS / chunkCount(1, statisticsFields(schema).length)),
  );

/** Limits that suit one pair of numeric columns. */
export const DEFAULT_PROOF_LIMITS = { provingTime: 180_000, maxRows: 1024 } as const;

/** Milliseconds: the default time, longer in proportion where these rows and columns take more proofs than it is meant for. */
export const defaultProvingTime = (schema: Schema, maxRows: number): number =>
  DEFAULT_PROOF_LIMITS.provingTime *
  Math.max(
    1,
    chunkCount(maxRows, statisticsFields(schema).length) / chunkCount(DEFAULT_PROOF_LIMITS.maxRows, 2),
  );

/** Terms with the keys under which anybody proves anything. Only the manifest of a rehearsal takes them. */
export const developmentTerms = (): ProofTerms => ({
  ...DEFAULT_PROOF_LIMITS,
  circuit: fromHex(CIRCUIT_DIGEST),
  key: developmentKey().bytes,
  transcript: null,
  contributors: [],
});

/** What the circuit holds each numeric column to: the schema's bounds, within those of 64 bits. */
export const provenColumns = (schema: Schema): Column[] =>
  statisticsFields(schema).map(({ optional, min = MIN_VALUE, max = MAX_VALUE }) => ({
    mandatory: !optional,
    min,
    max,
  }));

/** Why proofs cannot go with this schema or these parameters, in words that follow "proofs"; null when they can. */
export function proofsConflict(
  schema: Schema,
  { statistics = 'aggregate' }: Partial<ProtocolParameters>,
): string | null {
  // Only a sum of shared statistics can leave out a dealer whose proof fails.
  if (statistics !== 'aggregate') return `cannot go with statistics ${statistics}, only with aggregate`;
  const fields = statisticsFields(schema);
  if (fields.length === 0) return 'would have nothing to prove: no field outside the key is a number';
  const wide = fields.find(({ min = 0n, max = 0n }) => !isValue(min) || !isValue(max));
  return wide ? `cannot hold "${wide.name}" to bounds beyond 64 bits` : null;
}

const decoded = new WeakMap<ProofTerms, VerificationKey>();

/** The key of these terms, decoded once. @throws `ProofError`, never for the terms of a verified manifest */
export function verificationKeyOf(terms: ProofTerms): VerificationKey {
  if (equalBytes(terms.key, developmentKey().bytes)) return developmentKey();
  if (!decoded.has(terms)) decoded.set(terms, VerificationKey.decode(terms.key));
  return decoded.get(terms)!;
}

/** What is wrong with the terms of a manifest or a proposal, in words; null when nothing is, or there are none. */
export function proofTermsFault(body: {
  readonly proofs?: ProofTerms | undefined;
  readonly schema: Schema;
  readonly parameters: ProtocolParameters;
  readonly faults: number;
  readonly dryRun?: boolean;
  readonly banks: readonly { readonly id: string }[];
}): string | null {
  const { proofs, faults, banks } = body;
  if (!proofs) return null;
  const { provingTime, maxRows, contributors } = proofs;
  const conflict = proofsConflict(body.schema, body.parameters);
  if (conflict) return `proofs ${conflict}`;
  if (provingTime < 1) return `provingTime is ${provingTime}, not 1 or more`;
  const most = maxProvenRows(body.schema);
  if (maxRows < 1 || maxRows > most) return `maxRows is ${maxRows}, not from 1 to ${most}`;
  if (toHex(proofs.circuit) !== CIRCUIT_DIGEST)
    return 'its proofs are of another circuit than this software has';
  if (unlessRefused(() => verificationKeyOf(proofs))?.signals !== CHUNK_SIGNALS)
    return 'its verification key is none for the circuit of statistics';
  if (!contributors.flat().every((name) => banks.some(({ id }) => id === name)))
    return 'a contributor to its proof keys is none of its banks';
  if (body.dryRun) return null;
  if (isDevelopmentKey(proofs.key) || !proofs.transcript)
    return 'development keys are for simulations and rehearsals: anybody proves anything under them';
  const fewest = Math.min(...[0, 1].map((phase) => contributors[phase]?.length ?? 0));
  return fewest > faults
    ? null
    : `${fewest} of its banks contributed to a phase of the ceremony, and ${faults + 1} must`;
}

/** {@link ProofTerms} for people and for JSON; digests in hex. */
export interface ProofTermsSummary extends Pick<ProofTerms, 'provingTime' | 'maxRows' | 'contributors'> {
  /** Where the keys come from. Under `development` keys anybody proves anything. */
  readonly keys: 'development' | 'ceremony';
  /** Digest of the verification key. */
  readonly key: string;
  /** Digest of the circuit. */
  readonly circuit: string;
  /** Digest of the ceremony's transcript. */
  readonly transcript: string | null;
}

/** Of terms that were checked. */
export const proofTermsSummary = (terms: ProofTerms): ProofTermsSummary => ({
  ...terms,
  keys: isDevelopmentKey(terms.key) || !terms.transcript ? 'development' : 'ceremony',
  key: toHex(verificationKeyOf(terms).digest),
  circuit: toHex(terms.circuit),
  transcript: terms.transcript && toHex(terms.transcript),
});
