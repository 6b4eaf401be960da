import {
  ascending,
  CLASSIFICATIONS,
  labelCodec,
  type RequiredPermissions,
} from '../../../../consortium/manifest/roles.js';
import { equalBytes } from '../../../../crypto/encoding/bytes.js';
import {
  decode,
  encode,
  fixed,
  list,
  mapped,
  nullable,
  oneOf,
  Reader,
  struct,
  text,
  throwEncodingError,
  u8,
  u16,
  u53,
} from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { ConcordatError } from '../../../../errors/error.js';
import { decodeOrCode } from '../engine/engine.js';
import { BATCH_SIZE } from './operation.js';

/**
 * An operation as the audit log records it. The payload is left out; the batch's digest commits to it.
 * @category Auditing
 * @experimental
 */
export interface AuditedOperation extends RequiredPermissions {
  /** The schema version of the payload. */
  readonly schema: number;
  /** The type of the operation's `OperationOutcome`. */
  readonly outcome: 'done' | 'failed' | 'denied' | 'rolled-back';
  /** The reason why the operation had no effect, or null if it was done. */
  readonly code: string | null;
}

const OUTCOMES = ['done', 'failed', 'denied', 'rolled-back'] as const;
/**
 * The statuses of an ordered batch: `executed` in this entry, `repeated` after an earlier execution, or
 * `expired` if its number is too old to tell.
 */
export const BATCH_STATUSES = ['executed', 'repeated', 'expired'] as const;

/**
 * The audit log's record of one non-empty entry. Records form a hash chain.
 * @category Auditing
 * @experimental
 */
export interface AuditRecord {
  /** The chain's 32-byte head before this record. */
  readonly previous: Uint8Array;
  /** The entry's index. */
  readonly index: number;
  /** The batches in the entry. */
  readonly batches: readonly {
    /** The id of the bank that submitted the batch. */
    readonly bank: string;
    /** The batch's number among those of its bank. */
    readonly number: number;
    /** The 32-byte digest of the batch's contents. */
    readonly digest: Uint8Array;
    /**
     * `executed` in this entry, `repeated` after an earlier execution, or `expired` if it is too old to tell.
     */
    readonly status: 'executed' | 'repeated' | 'expired';
    /** The batch's operations in order. Empty unless the status is `executed`. */
    readonly operations: readonly AuditedOperation[];
  }[];
}

const POSITION_FIELDS = { previous: fixed(32, 'previous'), index: u53 };
const positionCodec = struct(POSITION_FIELDS);

/** Consecutive operations that the audit log describes alike. */
interface Repetition {
  count: number;
  readonly operation: AuditedOperation;
}

const areAlike = (a: AuditedOperation, b: AuditedOperation): boolean =>
  a.kind === b.kind &&
  a.schema === b.schema &&
  a.classification === b.classification &&
  a.access === b.access &&
  a.outcome === b.outcome &&
  a.code === b.code &&
  a.compliance.length === b.compliance.length &&
  a.compliance.every((regime, i) => regime === b.compliance[i]);

function toRepetitions(operations: readonly AuditedOperation[]): Repetition[] {
  const repetitions: Repetition[] = [];
  for (const operation of operations) {
    const last = repetitions.at(-1);
    if (last && areAlike(last.operation, operation)) last.count++;
    else repetitions.push({ count: 1, operation });
  }
  return repetitions;
}

function fromRepetitions(repetitions: readonly Repetition[]): readonly AuditedOperation[] {
  if (repetitions.reduce((sum, { count }) => sum + count, 0) > BATCH_SIZE) {
    throwEncodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'operations' });
  }
  return repetitions.flatMap(({ count, operation }) => new Array<AuditedOperation>(count).fill(operation));
}

const repetitionCodec = struct<Repetition>({
  count: u8,
  operation: struct<AuditedOperation>({
    kind: labelCodec,
    schema: u16,
    classification: oneOf(CLASSIFICATIONS),
    compliance: ascending(labelCodec, 256, 'compliance'),
    access: nullable(labelCodec),
    outcome: oneOf(OUTCOMES),
    code: nullable(labelCodec),
  }),
});

export const recordCodec = struct<AuditRecord>({
  ...POSITION_FIELDS,
  batches: list(
    struct<AuditRecord['batches'][number]>({
      bank: text(64, 'bank id'),
      number: u53,
      digest: fixed(32, 'digest'),
      status: oneOf(BATCH_STATUSES),
      // Run-length encoding makes a batch of similar operations about as short as a single one.
      operations: mapped(list(repetitionCodec, BATCH_SIZE, 'operations'), toRepetitions, fromRepetitions),
    }),
    BATCH_SIZE,
    'batches',
  ),
});

/** The reason why an audit log's hash chain is invalid. */
export type AuditError = {
  /** The audit log's hash chain is broken at `record`. */
  readonly code: 'AUDIT_BROKEN';
  /**
   * The position of the invalid record, from 0. Equal to the number of records if only the final head is
   * wrong.
   */
  readonly record: number;
  readonly reason: string;
};

export const encodeAudit = (record: AuditRecord): Uint8Array => encode(recordCodec, record);

/**
 * Decodes an audit record.
 * @throws an encoding error
 */
export const decodeAudit = (encoded: Uint8Array): AuditRecord => decode(recordCodec, encoded);

/**
 * Decodes only a record's index and previous head. The next record's hash covers the rest.
 * @throws an encoding error
 */
export const auditPosition = (encoded: Uint8Array): Pick<AuditRecord, 'previous' | 'index'> =>
  positionCodec.read(new Reader(encoded));

/** Returns the 32-byte head of the hash chain whose last record is `encoded`. */
export const auditHead = (encoded: Uint8Array): Uint8Array => hash('audit', encoded);

/** Returns the head of a consortium's empty audit log. */
export const emptyAudit = (consortium: Uint8Array): Uint8Array =>
  hash('audit', consortium, new Uint8Array(0));

/**
 * Verifies that the records form a hash chain from one head to another, so that none was changed, dropped,
 * added or moved. The caller must authenticate the final head, usually by a checkpoint whose root commits to
 * it.
 *
 * @param from the head before the first record; {@link emptyAudit} for a complete log
 * @returns the decoded records
 * @throws {@link AuditError}
 */
export function verifyAudit(
  encoded: readonly Uint8Array[],
  from: Uint8Array,
  to: Uint8Array,
): readonly AuditRecord[] {
  let head = from;
  let index = 0;
  const records = encoded.map((bytes, i) => {
    const record = decodeOrCode(recordCodec, bytes);
    if (typeof record === 'string') throwBroken(i, record);
    if (!equalBytes(record.previous, head)) throwBroken(i, 'it does not follow the one before');
    // The hash chain does not constrain the indexes, and a decreasing one would show readers a false order.
    if (record.index <= index) throwBroken(i, 'its index does not ascend');
    head = auditHead(bytes);
    index = record.index;
    return record;
  });
  if (!equalBytes(head, to)) throwBroken(encoded.length, 'the log does not end at the expected head');
  return records;
}

function throwBroken(record: number, reason: string): never {
  throw new ConcordatError<AuditError>(
    { code: 'AUDIT_BROKEN', record, reason },
    `the audit log is broken at record ${record}: ${reason}`,
  );
}
