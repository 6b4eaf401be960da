import * as v from 'valibot';
import { hexOf } from '../../../../consortium/manifest/document-shapes.js';
import { concatBytes, equalBytes, fromHex, toHex, utf8 } from '../../../../crypto/encoding/bytes.js';
import { decode, encode, u53 } from '../../../../crypto/encoding/encoding.js';
import { expectDocumentVersion } from '../../../../crypto/encoding/versions.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { ConcordatError } from '../../../../errors/error.js';
import type { Authenticator } from '../engine/authenticator.js';
import type { Checkpoint } from '../engine/engine.js';
import {
  type AuditAnchor,
  anchorCodec,
  anchorOf,
  auditName,
  checkpointOf,
  gapName,
} from '../state/layout.js';
import type { OperationStore } from '../state/store.js';
import { type AuditRecord, decodeAudit, emptyAudit, verifyAudit } from './audit.js';
import { areFinalCheckpoints, type LogConfiguration } from './configuration.js';

/**
 * An exported audit log as JSON, ending at a stable checkpoint. Bytes are hexadecimal.
 * @category Auditing
 * @experimental
 */
export interface AuditDocument {
  /** Identifies the kind of document. */
  readonly format: 'concordat-audit';
  /** The version of the format. */
  readonly version: 2;
  /** The name of the engine, which determines how the checkpoint is verified. */
  readonly engine: string;
  /**
   * The id of the manifest under which the log was exported, if it had one. It only helps to find that
   * manifest.
   */
  readonly manifest?: string;
  /** The index of the exporting bank. */
  readonly bank: number;
  /** The checkpoint's header and proof, in canonical encoding. */
  readonly anchor: string;
  /** The final checkpoint of each earlier manifest of the log, oldest first and in the same encoding. */
  readonly finals: readonly string[];
  /** The encoded records, in order and without gaps. `verifyAuditLog` decodes them. */
  readonly records: readonly string[];
  /** The exporting bank's signature over the engine, the anchor and the number of records. */
  readonly signature: string;
}

/** The reason why an audit log could not be exported, or why an export was refused. */
export type AuditExportError =
  /** No checkpoint has become stable at this replica yet. */
  | { readonly code: 'AUDIT_NOT_ANCHORED' }
  /** The document is not a well-formed audit export. */
  | { readonly code: 'AUDIT_MALFORMED'; readonly reason: string }
  /** The signature of the exporting bank is invalid. */
  | { readonly code: 'AUDIT_NOT_SIGNED'; readonly bank: number }
  /** The proof of the checkpoint is invalid. */
  | { readonly code: 'AUDIT_NOT_PROVEN'; readonly index: number }
  /** The export does not show that the log passed through exactly the given manifests. */
  | { readonly code: 'AUDIT_OTHER_MANIFESTS'; readonly exported: number; readonly given: number };

/**
 * The contents of a verified {@link AuditDocument}.
 * @category Auditing
 * @experimental
 */
export interface VerifiedAudit {
  /** The name of the engine. */
  readonly engine: string;
  /** The index of the bank that exported and signed the log. */
  readonly bank: number;
  /** @internal The checkpoint at which the export ends. Later ones may exist. */
  readonly checkpoint: Checkpoint;
  /**
   * Whether a quorum signed the checkpoint at which the export ends. If not, the export rests on the
   * exporter's word alone.
   */
  readonly certified: boolean;
  /** Whether the export begins with the consortium's first record. */
  readonly complete: boolean;
  /**
   * The hash chain's head before the first record. If this export continues an earlier one, it equals that
   * export's `head`.
   */
  readonly previous: Uint8Array;
  /** The hash chain's head after the last record. */
  readonly head: Uint8Array;
  /** The records, in order. */
  readonly records: readonly AuditRecord[];
}

/** The verifiers for the audit logs of one engine in one consortium. */
export interface AuditChecks {
  /** Verifies the exporter's signature. */
  readonly authenticator: Pick<Authenticator, 'verify'>;
  /** Verifies a checkpoint's proof. Null for an engine whose checkpoints are not signed. */
  readonly isProven: ((checkpoint: Checkpoint) => boolean) | null;
  /** The manifest and its predecessors. Without them, a log that was reconfigured is refused. */
  readonly configuration: Pick<LogConfiguration, 'id' | 'predecessors'>;
}

const ALL = Number.MAX_SAFE_INTEGER;
const hex = hexOf(0, ALL);
const documentSchema = v.strictObject({
  format: v.literal('concordat-audit'),
  version: v.literal(2),
  engine: v.pipe(v.string(), v.regex(/^[ -~]{1,64}$/)),
  manifest: v.optional(hex),
  bank: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
  anchor: hex,
  finals: v.array(hex),
  records: v.array(hex),
  signature: hex,
});

/**
 * Builds the statement that the exporter signs. It cannot be mistaken for a batch: its first bytes would name
 * a bank that no consortium has.
 */
const statementOf = (engine: string, anchor: Uint8Array, records: number): Uint8Array =>
  concatBytes(utf8('audit export'), hash('audit', utf8(engine), anchor, encode(u53, records)));

/**
 * Exports a store's audit log from entry `from` to the last stable checkpoint. A replica has no records for
 * the entries that it skipped by state transfer, so its export begins after the last such gap.
 * @throws `AuditExportError`, or `AUDIT_BROKEN` if the store was altered, in which case nothing is
 * signed
 */
export function exportAudit(options: {
  readonly store: OperationStore;
  /** The name of the engine. */
  readonly engine: string;
  /** The index of the bank that owns the store and the authenticator. */
  readonly bank: number;
  readonly authenticator: Pick<Authenticator, 'sign'>;
  /** The index of the first entry to export. Default: the oldest that is kept. */
  readonly from?: number;
  /** The final checkpoints of the log's earlier manifests, oldest first. */
  readonly finals?: readonly AuditAnchor[];
}): AuditDocument {
  const { store, engine, bank, authenticator, from = 0, finals = [] } = options;
  const kept = anchorOf(store);
  if (!kept || kept.header.index < (finals.at(-1)?.header.index ?? 0)) {
    return refuse({ code: 'AUDIT_NOT_ANCHORED' }, 'no checkpoint is stable yet');
  }
  const end = kept.header.index + 1;
  const gap = store.names(gapName(from), gapName(end), ALL).at(-1);
  const first = gap === undefined ? from : Number(gap.slice('gap/'.length)) + 1;
  const records = store.names(auditName(first), auditName(end), ALL).map((name) => store.get(name)!);
  verifyChain(records, kept.header.audit);
  const anchor = encode(anchorCodec, kept);
  return {
    format: 'concordat-audit',
    version: 2,
    engine,
    bank,
    anchor: toHex(anchor),
    finals: finals.map((each) => toHex(encode(anchorCodec, each))),
    records: records.map((record) => toHex(record)),
    signature: toHex(authenticator.sign(statementOf(engine, anchor, records.length))),
  };
}

/**
 * Verifies an exported audit log offline: the exporter's signature, the checkpoint's proof, and the hash
 * chain that ends in it. The document names its own engine, so a caller that expects a quorum's signatures
 * must check `certified`.
 * @param json untrusted parsed JSON
 * @param consortium the 32-byte consortium id with which the replicas were opened
 * @param checksOf returns the verifiers for an engine's name, or null for an unknown engine
 * @throws `AuditExportError`, `AUDIT_BROKEN`, or an encoding error
 */
export function checkAudit(
  json: unknown,
  consortium: Uint8Array,
  checksOf: (engine: string) => AuditChecks | null,
): VerifiedAudit {
  expectDocumentVersion(json);
  const parsed = v.safeParse(documentSchema, json, { abortEarly: true });
  if (!parsed.success) {
    return throwMalformed(`${v.getDotPath(parsed.issues[0]) ?? 'the document'} is not valid in an audit log`);
  }
  const { engine, bank, signature } = parsed.output;
  const checks = checksOf(engine) ?? throwMalformed(`there is no engine "${engine}"`);
  const { authenticator, isProven, configuration } = checks;
  const encoded = parsed.output.records.map((record) => fromHex(record));
  const signed = fromHex(parsed.output.anchor);
  const anchor = decode(anchorCodec, signed);
  const head = anchor.header.audit;
  const { previous, records } = verifyChain(encoded, head);
  const finals = parsed.output.finals.map((each) => decode(anchorCodec, fromHex(each)));
  expectManifests(finals, configuration);
  if (!authenticator.verify(bank, statementOf(engine, signed, encoded.length), fromHex(signature))) {
    refuse({ code: 'AUDIT_NOT_SIGNED', bank }, `bank ${bank} of this consortium did not sign it`);
  }
  const checkpoint = checkpointOf(anchor);
  // Until the manifest has a stable checkpoint of its own, an export ends at its predecessor's final one.
  const isBase = parsed.output.anchor === parsed.output.finals.at(-1);
  if (isProven && !isBase && !isProven(checkpoint)) {
    refuse({ code: 'AUDIT_NOT_PROVEN', index: checkpoint.index }, 'no quorum signed its checkpoint');
  }
  for (const { header } of finals) {
    const next = records.findIndex(({ index }) => index > header.index);
    // An export that begins after a final checkpoint cannot be compared with it, unless it claims to be
    // whole.
    if (next === 0 && !equalBytes(previous, emptyAudit(consortium))) continue;
    if (records.length > 0 && !equalBytes(records[next]?.previous ?? head, header.audit)) {
      throwMalformed(`its records do not pass through the final checkpoint at entry ${header.index}`);
    }
  }
  const whole = equalBytes(previous, emptyAudit(consortium));
  return { engine, bank, checkpoint, certified: isProven !== null, complete: whole, previous, head, records };
}

function expectManifests(
  finals: readonly AuditAnchor[],
  configuration: Pick<LogConfiguration, 'id' | 'predecessors'>,
): void {
  if (areFinalCheckpoints(finals, configuration)) return;
  const exported = finals.length;
  const given = configuration.predecessors.length;
  refuse(
    { code: 'AUDIT_OTHER_MANIFESTS', exported, given },
    exported === given
      ? 'it does not prove that each manifest closed the log for the next'
      : `its log had ${exported} earlier manifests, but ${given} were given`,
  );
}

function verifyChain(
  encoded: readonly Uint8Array[],
  head: Uint8Array,
): Pick<VerifiedAudit, 'previous' | 'records'> {
  const previous = encoded[0] ? decodeAudit(encoded[0]).previous : head;
  return { previous, records: verifyAudit(encoded, previous, head) };
}

const throwMalformed = (reason: string): never => refuse({ code: 'AUDIT_MALFORMED', reason }, reason);

function refuse(detail: AuditExportError, message: string): never {
  throw new ConcordatError<AuditExportError>(detail, message);
}
