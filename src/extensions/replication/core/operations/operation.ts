import {
  ascending,
  CLASSIFICATIONS,
  labelCodec,
  type RequiredPermissions,
} from '../../../../consortium/manifest/roles.js';
import { copyBytes, isBytes } from '../../../../crypto/encoding/bytes.js';
import {
  bool,
  bytes,
  type Codec,
  decode,
  encode,
  fixed,
  list,
  nullable,
  oneOf,
  restricted,
  struct,
  text,
  throwEncodingError,
  u8,
  u16,
  u53,
} from '../../../../crypto/encoding/encoding.js';
import { hash } from '../../../../crypto/hashes/hash.js';
import { type Authenticator, SIGNATURE_LENGTH } from '../engine/authenticator.js';

/**
 * A command for the replicated state machine. Every bank executes operations in the same order.
 * @category Writing a state machine
 * @experimental
 */
export interface Operation extends RequiredPermissions {
  /** The schema version of `payload`, for this kind of operation. */
  readonly schema: number;
  /** The state machine's input, at most 65,536 bytes. */
  readonly payload: Uint8Array;
}

/**
 * An operation as a caller submits it. Only `kind` and `payload` are needed. The defaults are schema version
 * 1, the classification `internal`, no compliance regime and no required role.
 * @category Running a replica
 * @experimental
 */
export type OperationInput = Pick<Operation, 'kind' | 'payload'> & Partial<Operation>;

/**
 * Fills in the defaults of an operation. It copies the payload, which is signed later, so the caller may
 * reuse its buffer.
 */
export function completeOperation(input: OperationInput): Operation {
  const { kind, payload, schema = 1, classification = 'internal', compliance = [], access = null } = input;
  // Anything but bytes is left to the codec, whose error names it.
  const copy = isBytes(payload) ? copyBytes(payload) : payload;
  return { kind, schema, classification, compliance, access, payload: copy };
}

/**
 * Operations that one bank submits and signs together. `bank` and `number` identify the batch, which is
 * executed at most once.
 */
export interface OperationBatch {
  /** The index of the submitting bank. */
  readonly bank: number;
  /** The batch's sequence number at its bank, from 1. */
  readonly number: number;
  /** A random number that the bank draws at every start, so that no batch equals one from an earlier run. */
  readonly incarnation: number;
  /** Whether the operations succeed or fail together. Otherwise each is independent. */
  readonly atomic: boolean;
  /**
   * Up to {@link BATCH_SIZE} operations. Executing an empty batch only marks its number as used, which
   * cancels any other batch sent under that number.
   */
  readonly operations: readonly Operation[];
  /** The idempotency keys, in the order of their operations. In an atomic batch a key covers all of them. */
  readonly keys: readonly KeySpan[];
}

/** An idempotency key, which covers a batch's operations from `from` up to, but not including, `to`. */
export interface KeySpan {
  /** The idempotency key. */
  readonly key: string;
  /** The position of its first operation in the batch. */
  readonly from: number;
  /** The position after its last operation. */
  readonly to: number;
}

/** The fields that identify a batch. */
export type BatchIdentity = Pick<OperationBatch, 'bank' | 'number'>;

/** A batch with its encoding and its bank's signature. */
export interface SignedBatch {
  /** The decoded `body`. */
  readonly batch: OperationBatch;
  /** The canonical encoding that the bank signed. */
  readonly body: Uint8Array;
  /** The 64-byte signature. */
  readonly signature: Uint8Array;
}

/** The maximum number of operations in a batch, and in an entry. */
export const BATCH_SIZE = 100;
/** The maximum length of an operation's payload in bytes. */
export const MAX_OPERATION = 1 << 16;
/** The maximum length of a batch in bytes. An entry has room for several. */
export const MAX_BATCH = 1 << 17;
/** The most compliance regimes that one operation may name. */
const MAX_REGIMES = 8;

/**
 * The number of batches that a bank may have in flight. The result of batch k is kept until batch
 * k + `BATCH_WINDOW` is executed; until then, retries are recognized and answered.
 */
export const BATCH_WINDOW = 64;

const FIELDS = {
  kind: labelCodec,
  schema: u16,
  classification: oneOf(CLASSIFICATIONS),
  compliance: ascending(labelCodec, MAX_REGIMES, 'compliance'),
  access: nullable(labelCodec),
  payload: bytes(MAX_OPERATION, 'payload'),
};

/**
 * Encodes an operation. This is a hot path, so it names the fields, which is faster than `struct`.
 */
export const operationCodec: Codec<Operation> = {
  write(writer, operation) {
    FIELDS.kind.write(writer, operation.kind);
    FIELDS.schema.write(writer, operation.schema);
    FIELDS.classification.write(writer, operation.classification);
    FIELDS.compliance.write(writer, operation.compliance);
    FIELDS.access.write(writer, operation.access);
    FIELDS.payload.write(writer, operation.payload);
  },
  read: (reader) => ({
    kind: FIELDS.kind.read(reader),
    schema: FIELDS.schema.read(reader),
    classification: FIELDS.classification.read(reader),
    compliance: FIELDS.compliance.read(reader),
    access: FIELDS.access.read(reader),
    payload: FIELDS.payload.read(reader),
  }),
};

/** The maximum number of characters in an idempotency key. */
export const MAX_IDEMPOTENCY_KEY = 128;

/**
 * Returns whether a caller may choose this key. Those that start with `#` are reserved for generated
 * references.
 */
export const isIdempotencyKey = (key: unknown): boolean =>
  typeof key === 'string' && key.length <= MAX_IDEMPOTENCY_KEY && /^(?!#)[!-~]+$/.test(key);

export const idempotencyKeyCodec = restricted(text(MAX_IDEMPOTENCY_KEY, 'key'), 'key', isIdempotencyKey);

const operationsCodec = list(operationCodec, BATCH_SIZE, 'operations');

/**
 * Returns whether a batch's keys are distinct, and cover separate operations that can be skipped on their
 * own.
 */
function hasSoundKeys({ keys, operations, atomic }: OperationBatch): boolean {
  let end = 0;
  for (const { from, to } of keys) {
    if (from < end || to <= from || to > operations.length) return false;
    if (atomic && to - from < operations.length) return false;
    end = to;
  }
  return new Set(keys.map(({ key }) => key)).size === keys.length;
}

export const batchCodec = restricted(
  struct<OperationBatch>({
    bank: u16,
    number: u53,
    incarnation: u53,
    atomic: bool,
    operations: operationsCodec,
    keys: list(struct<KeySpan>({ key: idempotencyKeyCodec, from: u8, to: u8 }), BATCH_SIZE, 'keys'),
  }),
  'idempotency keys',
  hasSoundKeys,
);

const wireCodec = struct({
  body: bytes(MAX_BATCH, 'batch'),
  signature: fixed(SIGNATURE_LENGTH, 'signature'),
});

function expectNumber({ number }: OperationBatch): void {
  if (number === 0) throwEncodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'batch number' });
}

/** Encodes a signed batch. Decoding also decodes the body, so a malformed batch is refused at once. */
export const signedBatchCodec: Codec<SignedBatch> = {
  write: wireCodec.write,
  read: (reader) => {
    const { body, signature } = wireCodec.read(reader);
    const batch = decode(batchCodec, body);
    expectNumber(batch);
    return { batch, body, signature };
  },
};

/**
 * Encodes and signs a batch.
 * @throws an encoding error if a field is out of bounds
 */
export function signBatch(
  contents: Omit<OperationBatch, 'incarnation' | 'keys'> & Partial<OperationBatch>,
  authenticator: Pick<Authenticator, 'sign'>,
): SignedBatch {
  const batch = { incarnation: 0, keys: [], ...contents };
  const body = encode(batchCodec, batch);
  const signed = { batch, body, signature: authenticator.sign(body) };
  // Fail here if every replica would refuse the batch as malformed.
  expectNumber(batch);
  encode(signedBatchCodec, signed);
  return signed;
}

/** The length of the bank's index, with which the body of a batch begins. */
const BANK_LENGTH = 2;

/**
 * Returns the 32-byte digest of a batch's contents. It leaves out the bank's index, so that a batch keeps its
 * digest when it is signed again under another manifest.
 */
export const batchDigest = ({ body }: SignedBatch): Uint8Array =>
  hash('operations', body.subarray(BANK_LENGTH));

/** Returns the 32-byte digest that tells whether an idempotency key is used for the same submission again. */
export const submissionDigest = (operations: readonly Operation[], atomic: boolean): Uint8Array =>
  hash('operations', encode(bool, atomic && operations.length > 1), encode(operationsCodec, [...operations]));

/** Returns a batch's identity as text: its bank and number. */
export const batchId = ({ bank, number }: BatchIdentity): string => `${bank}/${number}`;
