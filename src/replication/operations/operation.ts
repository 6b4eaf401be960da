import {
  bool,
  bytes,
  type Codec,
  decode,
  encode,
  encodingError,
  fixed,
  list,
  nullable,
  oneOf,
  struct,
  u16,
  u53,
} from '../../crypto/encoding/encoding.js';
import { hash } from '../../crypto/hashes/hash.js';
import {
  ascending,
  CLASSIFICATIONS,
  labelCodec,
  type RequiredPermissions,
} from '../../protocol/config/roles.js';
import { type Authenticator, SIGNATURE_LENGTH } from '../engine/authenticator.js';

/** Something to be done at every bank, in the same order. */
export interface Operation extends RequiredPermissions {
  /** Version of the schema that `payload` follows, for its kind. */
  readonly schema: number;
  /** What the state machine takes, at most {@link MAX_OPERATION} bytes. */
  readonly payload: Uint8Array;
}

/** Operations that one bank submits together and signs once. `bank` and `number` are their identity: they are done once. */
export interface OperationBatch {
  /** Index of the bank that submits them. */
  readonly bank: number;
  /** Unique among the batches of this bank, from 1. */
  readonly number: number;
  /** Whether they are done all or not at all; if not, each stands alone. */
  readonly atomic: boolean;
  /** At most {@link BATCH_SIZE}. A batch without any uses up its number: one that was sent before cannot be executed any more. */
  readonly operations: readonly Operation[];
}

/** A batch as it travels: what was signed, in its one form. */
export interface SignedBatch {
  /** What `body` says. */
  readonly batch: OperationBatch;
  /** The batch in strict encoding: this is what the bank signed. */
  readonly body: Uint8Array;
  /** 64 bytes. */
  readonly signature: Uint8Array;
}

/** Most operations in a batch, and in an entry of the order. */
export const BATCH_SIZE = 100;
/** Longest payload of an operation in bytes. */
export const MAX_OPERATION = 1 << 16;
/** Longest batch in bytes: an entry has room for several. */
export const MAX_BATCH = 1 << 17;
/** Most regimes that one operation names. */
const MAX_REGIMES = 8;

/**
 * How many batches of a bank may be under way at once. What became of one is kept until that whose number is so much higher is
 * executed: until then a repetition is told from a new one, and answered.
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

/** Of an operation. Nothing is read more often, and a literal is made faster than `struct` adds one field after the other. */
export const operationCodec: Codec<Operation> = {
  write: struct<Operation>(FIELDS).write,
  read: (reader) => ({
    kind: FIELDS.kind.read(reader),
    schema: FIELDS.schema.read(reader),
    classification: FIELDS.classification.read(reader),
    compliance: FIELDS.compliance.read(reader),
    access: FIELDS.access.read(reader),
    payload: FIELDS.payload.read(reader),
  }),
};

const batchCodec: Codec<OperationBatch> = struct<OperationBatch>({
  bank: u16,
  number: u53,
  atomic: bool,
  operations: list(operationCodec, BATCH_SIZE, 'operations') as Codec<readonly Operation[]>,
});

const wireCodec = struct<{ readonly body: Uint8Array; readonly signature: Uint8Array }>({
  body: bytes(MAX_BATCH, 'batch'),
  signature: fixed(SIGNATURE_LENGTH, 'signature'),
});

function expectNumber({ number }: OperationBatch): void {
  if (number === 0) encodingError({ code: 'ENCODING_OUT_OF_RANGE', what: 'batch number' });
}

/** A batch with its signature. One that does not decode is refused as it is decoded. */
export const signedBatchCodec: Codec<SignedBatch> = {
  write: (writer, { body, signature }) => wireCodec.write(writer, { body, signature }),
  read: (reader) => {
    const { body, signature } = wireCodec.read(reader);
    const batch = decode(batchCodec, body);
    expectNumber(batch);
    return { batch, body, signature };
  },
};

/**
 * A batch under its bank's signature.
 * @throws an encoding error when something in it is out of bounds
 */
export function signBatch(batch: OperationBatch, authenticator: Pick<Authenticator, 'sign'>): SignedBatch {
  const body = encode(batchCodec, batch);
  const signed = { batch, body, signature: authenticator.sign(body) };
  // What nobody would take must not leave the bank that made it.
  expectNumber(batch);
  encode(signedBatchCodec, signed);
  return signed;
}

/** 32 bytes that name a batch with everything in it. */
export const batchDigest = ({ body }: SignedBatch): Uint8Array => hash('operations', body);

/** The identity of a batch as text. */
export const batchId = ({ bank, number }: Pick<OperationBatch, 'bank' | 'number'>): string =>
  `${bank}/${number}`;
