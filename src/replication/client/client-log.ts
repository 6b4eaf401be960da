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

/** A batch that a client has sent, and whose operations are in it. */
export interface SentBatch {
  readonly signed: SignedBatch;
  readonly submissions: readonly SubmissionSpan[];
  /** Why its operations were refused: it is the empty one in their place. Null for one that has them. */
  readonly withdrawn: string | null;
}

const entryCodec = union<{
  /** A batch is about to be sent. */
  sent: SentBatch;
  /** What became of it is known. */
  settled: { readonly number: number };
  /** Numbers up to this one were used. */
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

/** An entry of a client's log. */
export const clientEntry = (entry: Decoded<typeof entryCodec>): Uint8Array => encode(entryCodec, entry);

/** The entry that has to be durable before a batch is sent: after a restart its number must not be used for another. */
export const sentEntry = ({ signed, submissions, withdrawn }: SentBatch): Uint8Array =>
  clientEntry({ type: 'sent', signed, submissions, withdrawn });

/**
 * The highest number that was used, and the batches of which nothing is known yet, in order.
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
