import * as v from 'valibot';
import { concatBytes, equalBytes, fromHex, toHex, utf8 } from '../../crypto/encoding/bytes.js';
import { decode, encode, u53 } from '../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { hexOf } from '../../protocol/config/document-shapes.js';
import type { Authenticator } from '../engine/authenticator.js';
import type { Checkpoint } from '../engine/engine.js';
import { anchorCodec, anchorOf, checkpointOf } from '../state/anchor.js';
import { auditName, gapName } from '../state/names.js';
import type { OperationStore } from '../state/store.js';
import { type AuditRecord, decodeAudit, emptyAudit, verifyAudit } from './audit.js';

/** An audit log as JSON, up to a stable checkpoint. Bytes are hexadecimal. */
export interface AuditDocument {
  /** Says what the document is. */
  readonly format: 'concordat-audit';
  /** Of the format. */
  readonly version: 1;
  /** Name of the engine, which says how the checkpoint is proven. */
  readonly engine: string;
  /** Index of the bank that exported it. */
  readonly bank: number;
  /** Header and proof of the checkpoint, in strict encoding. */
  readonly anchor: string;
  /** In order, without a gap: see {@link decodeAudit}. */
  readonly records: readonly string[];
  /** Of the bank, over engine, anchor and number of records. */
  readonly signature: string;
}

/** Why an audit log was not exported, or its document refused. */
export type AuditExportError =
  /** No checkpoint has become stable at this replica yet. */
  | { readonly code: 'AUDIT_NOT_ANCHORED' }
  /** It is no such document, for the reason given. */
  | { readonly code: 'AUDIT_MALFORMED'; readonly reason: string }
  /** The bank that it names did not sign it. */
  | { readonly code: 'AUDIT_NOT_SIGNED'; readonly bank: number }
  /** The proof of its checkpoint does not hold. */
  | { readonly code: 'AUDIT_NOT_PROVEN'; readonly index: number };

/** What a sound {@link AuditDocument} says. */
export interface VerifiedAudit {
  /** Name of the engine. */
  readonly engine: string;
  /** Index of the bank that exported and signed it. */
  readonly bank: number;
  /** The checkpoint that it ends with. Nothing shows that there is no later one. */
  readonly checkpoint: Checkpoint;
  /** Whether a quorum signed that checkpoint. If not, all of it is the word of one bank. */
  readonly certified: boolean;
  /** Whether it begins with the consortium's first record. */
  readonly complete: boolean;
  /** Head of the log before its first record: the `head` of the export that it continues. */
  readonly previous: Uint8Array;
  /** Head of the log after its last record. */
  readonly head: Uint8Array;
  /** In order. */
  readonly records: readonly AuditRecord[];
}

/** How the audit logs of one engine in one consortium are checked. */
export interface AuditChecks {
  /** Checks what banks signed. */
  readonly authenticator: Pick<Authenticator, 'verify'>;
  /** Whether the proof of a checkpoint holds; null for an engine that has none. */
  readonly isProven: ((checkpoint: Checkpoint) => boolean) | null;
}

const ALL = Number.MAX_SAFE_INTEGER;
const hex = hexOf(0, ALL);
const documentSchema = v.strictObject({
  format: v.literal('concordat-audit'),
  version: v.literal(1),
  engine: v.pipe(v.string(), v.regex(/^[ -~]{1,64}$/)),
  bank: v.pipe(v.number(), v.safeInteger(), v.minValue(0)),
  anchor: hex,
  records: v.array(hex),
  signature: hex,
});

/** Read as a batch it would be of a bank that no consortium has. */
const statementOf = (engine: string, anchor: Uint8Array, records: number): Uint8Array =>
  concatBytes(utf8('audit export'), hash('audit', utf8(engine), anchor, encode(u53, records)));

/**
 * The audit log in a store, from entry `from` up to the last stable checkpoint. A replica that took over a state from others has no
 * records of what it missed: its export begins after that.
 * @throws {@link AuditExportError}, or `AUDIT_BROKEN` when the store was altered: that is not signed
 */
export function exportAudit(options: {
  readonly store: OperationStore;
  /** Name of the engine. */
  readonly engine: string;
  /** Index of the bank whose store and authenticator these are. */
  readonly bank: number;
  readonly authenticator: Pick<Authenticator, 'sign'>;
  /** Index of the first entry; all that are kept by default. */
  readonly from?: number;
}): AuditDocument {
  const { store, engine, bank, authenticator, from = 0 } = options;
  const kept = anchorOf(store) ?? refuse({ code: 'AUDIT_NOT_ANCHORED' }, 'no checkpoint is stable yet');
  const end = kept.header.index + 1;
  const gap = store.names(gapName(from), gapName(end), ALL).at(-1);
  const first = gap === undefined ? from : Number(gap.slice('gap/'.length)) + 1;
  const records = store.names(auditName(first), auditName(end), ALL).map((name) => store.get(name)!);
  verifyChain(records, kept.header.audit);
  const anchor = encode(anchorCodec, kept);
  return {
    format: 'concordat-audit',
    version: 1,
    engine,
    bank,
    anchor: toHex(anchor),
    records: records.map((record) => toHex(record)),
    signature: toHex(authenticator.sign(statementOf(engine, anchor, records.length))),
  };
}

/**
 * Checks an exported audit log offline: the exporter's signature, the proof of the checkpoint, and the chain that ends in it. The
 * document names its engine itself, so whoever expects a quorum behind it has to look at `certified`.
 * @param json anything
 * @param consortium the 32 bytes that replicas were opened with
 * @param checksOf by the name of an engine; null for one that is not known
 * @throws {@link AuditExportError}, `AUDIT_BROKEN`, or an encoding error
 */
export function checkAudit(
  json: unknown,
  consortium: Uint8Array,
  checksOf: (engine: string) => AuditChecks | null,
): VerifiedAudit {
  const parsed = v.safeParse(documentSchema, json, { abortEarly: true });
  if (!parsed.success)
    return malformed(`${v.getDotPath(parsed.issues[0]) ?? 'the document'} is not as an audit log has it`);
  const { engine, bank, signature } = parsed.output;
  const { authenticator, isProven } = checksOf(engine) ?? malformed(`there is no engine "${engine}"`);
  const encoded = parsed.output.records.map((record) => fromHex(record));
  const signed = fromHex(parsed.output.anchor);
  const anchor = decode(anchorCodec, signed);
  const head = anchor.header.audit;
  const { previous, records } = verifyChain(encoded, head);
  if (!authenticator.verify(bank, statementOf(engine, signed, encoded.length), fromHex(signature)))
    refuse({ code: 'AUDIT_NOT_SIGNED', bank }, `bank ${bank} of this consortium did not sign it`);
  const checkpoint = checkpointOf(anchor);
  if (isProven && !isProven(checkpoint))
    refuse({ code: 'AUDIT_NOT_PROVEN', index: checkpoint.index }, 'no quorum signed its checkpoint');
  const whole = equalBytes(previous, emptyAudit(consortium));
  return { engine, bank, checkpoint, certified: isProven !== null, complete: whole, previous, head, records };
}

function verifyChain(
  encoded: readonly Uint8Array[],
  head: Uint8Array,
): Pick<VerifiedAudit, 'previous' | 'records'> {
  const previous = encoded[0] ? decodeAudit(encoded[0]).previous : head;
  return { previous, records: verifyAudit(encoded, previous, head) };
}

const malformed = (reason: string): never => refuse({ code: 'AUDIT_MALFORMED', reason }, reason);

function refuse(detail: AuditExportError, message: string): never {
  throw new ConcordatError<AuditExportError>(detail, message);
}
