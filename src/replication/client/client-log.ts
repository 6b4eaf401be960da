import {
  type Codec,
  type Decoded,
  decode,
  encode,
  list,
  nullable,
  struct,
  u8,
  u53,
  union,
} from '../../crypto/encoding/encoding.js';
import { labelCodec } from '../../protocol/config/roles.js';
import { BATCH_SIZE, type SignedBatch, signedBatchCodec } from '../operations/operation.js';
import type { SubmissionSpan } from './batcher.js';

/** A batch that a client has sent, with the submissions that it contains. */
export interface SentBatch {
  readonly signed: SignedBatch;
  readonly submissions: readonly SubmissionSpan[];
  /** The refusal code, if this is the empty batch that replaces a refused one. Otherwise null. */
  readonly withdrawn: string | null;
}

const entryCodec = union<{
  /** A batch is about to be sent. */
  sent: SentBatch;
  /** The result of the batch with this number is known. */
  settled: { readonly number: number };
  /** All numbers up to this one have been used. */
  used: { readonly number: number };
}>({
  sent: struct<SentBatch>({
    signed: signedBatchCodec,
    submissions: list(
      struct<SubmissionSpan>({ ticket: u53, operations: u8 }),
      BATCH_SIZE,
      'submissions',
    ) as Codec<readonly SubmissionSpan[]>,
    withdrawn: nullable(labelCodec),
  }),
  settled: struct({ number: u53 }),
  used: struct({ number: u53 }),
});

/** Encodes an entry of the client's write-ahead log. */
export const clientEntry = (entry: Decoded<typeof entryCodec>): Uint8Array => encode(entryCodec, entry);

/**
 * Encodes the entry that must be durable before a batch is sent, so that its number is not reused after a
 * restart.
 */
export const sentEntry = ({ signed, submissions, withdrawn }: SentBatch): Uint8Array =>
  clientEntry({ type: 'sent', signed, submissions, withdrawn });

/**
 * Replays a client's write-ahead log. Returns the highest used number and the unsettled batches, in order.
 * @throws an encoding error
 */
export function readClientLog(log: readonly Uint8Array[]): {
  readonly used: number;
  readonly open: readonly SentBatch[];
} {
  const open = new Map<number, SentBatch>();
  let used = 0;
  for (const bytes of log) {
    const entry = decode(entryCodec, bytes);
    const number = entry.type === 'sent' ? entry.signed.batch.number : entry.number;
    used = Math.max(used, number);
    if (entry.type === 'sent') open.set(number, entry);
    if (entry.type === 'settled') open.delete(number);
  }
  return { used, open: [...open.values()] };
}
