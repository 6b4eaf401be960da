import { equalBytes } from '../../crypto/encoding/bytes.js';
import {
  type Codec,
  decode,
  encode,
  fixed,
  list,
  nullable,
  oneOf,
  Reader,
  struct,
  u16,
  u53,
} from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import {
  ascending,
  CLASSIFICATIONS,
  labelCodec,
  type RequiredPermissions,
} from '../../protocol/config/roles.js';
import { BATCH_SIZE } from './operation.js';

/** What the audit log says of one operation: everything but its payload, which the digest of its batch binds. */
export interface AuditedOperation extends RequiredPermissions {
  /** Version of the schema that its payload follows. */
  readonly schema: number;
  /** What became of it: the type of its `Outcome`. */
  readonly outcome: (typeof OUTCOMES)[number];
  /** Why it was not done; null when it was. */
  readonly code: string | null;
}

const OUTCOMES = ['done', 'failed', 'denied', 'rolled-back'] as const;
/** Executed now, executed before, or so old that nobody knows any more. */
export const BATCH_STATUSES = ['executed', 'repeated', 'expired'] as const;

/** One entry of the order with operations in it, as the audit log keeps it. */
export interface AuditRecord {
  /** Head of the log before this record: 32 bytes. */
  readonly previous: Uint8Array;
  /** The entry's index. */
  readonly index: number;
  /** What was in it. */
  readonly batches: readonly {
    /** Index of the bank that submitted it. */
    readonly bank: number;
    /** Its number among the batches of this bank. */
    readonly number: number;
    /** 32 bytes over all that the bank signed: see `batchDigest`. */
    readonly digest: Uint8Array;
    /** Whether it was executed now. */
    readonly status: (typeof BATCH_STATUSES)[number];
    /** Of an executed one, in order. */
    readonly operations: readonly AuditedOperation[];
  }[];
}

const POSITION_FIELDS = { previous: fixed(32, 'previous'), index: u53 };
const positionCodec = struct(POSITION_FIELDS);

const recordCodec: Codec<AuditRecord> = struct<AuditRecord>({
  ...POSITION_FIELDS,
  batches: list(
    struct<AuditRecord['batches'][number]>({
      bank: u16,
      number: u53,
      digest: fixed(32, 'digest'),
      status: oneOf(BATCH_STATUSES),
      operations: list(
        struct<AuditedOperation>({
          kind: labelCodec,
          schema: u16,
          classification: oneOf(CLASSIFICATIONS),
          compliance: ascending(labelCodec, 256, 'compliance'),
          access: nullable(labelCodec),
          outcome: oneOf(OUTCOMES),
          code: nullable(labelCodec),
        }),
        BATCH_SIZE,
        'operations',
      ) as Codec<readonly AuditedOperation[]>,
    }),
    BATCH_SIZE,
    'batches',
  ) as Codec<AuditRecord['batches']>,
});

/** Why an audit log was refused. */
export type AuditError = {
  readonly code: 'AUDIT_BROKEN';
  /** Which record, from 0; the number of records when it is the end that does not fit. */
  readonly record: number;
  readonly reason: string;
};

/** A record's bytes. */
export const encodeAudit = (record: AuditRecord): Uint8Array => encode(recordCodec, record);

/** @throws an encoding error */
export const decodeAudit = (encoded: Uint8Array): AuditRecord => decode(recordCodec, encoded);

/**
 * Where a record stands in its log; the rest, which the next record binds, is not read.
 * @throws an encoding error
 */
export const auditPosition = (encoded: Uint8Array): Pick<AuditRecord, 'previous' | 'index'> =>
  positionCodec.read(new Reader(encoded));

/** The head of an audit log whose last record is this one: 32 bytes that commit to all before it. */
export const auditHead = (encoded: Uint8Array): Uint8Array => hash('audit', encoded);

/** The head of a log without records: every consortium has its own. */
export const emptyAudit = (consortium: Uint8Array): Uint8Array =>
  hash('audit', consortium, new Uint8Array(0));

/**
 * Checks that records follow one another from one head to another: none was changed, left out, added or put elsewhere.
 * That the last head is that of the consortium shows a checkpoint, whose root binds it.
 *
 * @param from the head before the first record: {@link emptyAudit} for a whole log
 * @returns the records
 * @throws {@link AuditError}
 */
export function verifyAudit(
  encoded: readonly Uint8Array[],
  from: Uint8Array,
  to: Uint8Array,
): readonly AuditRecord[] {
  let [head, index] = [from, 0];
  const records = encoded.map((bytes, i) => {
    const record = decodeOrThrow(bytes, i);
    if (!equalBytes(record.previous, head)) broken(i, 'it does not follow the one before');
    // The chain holds whatever the numbers say; one that falls would show people an order that never was.
    if (record.index <= index) broken(i, 'its index does not ascend');
    [head, index] = [auditHead(bytes), record.index];
    return record;
  });
  if (!equalBytes(head, to))
    broken(encoded.length, 'the log ends before or beyond the head that it should have');
  return records;
}

function decodeOrThrow(bytes: Uint8Array, i: number): AuditRecord {
  try {
    return decodeAudit(bytes);
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    return broken(i, error.code);
  }
}

function broken(record: number, reason: string): never {
  throw new ConcordatError<AuditError>(
    { code: 'AUDIT_BROKEN', record, reason },
    `the audit log is broken at record ${record}: ${reason}`,
  );
}
