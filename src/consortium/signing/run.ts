/**
 * The run of a signed object. A run is a non-negative integer that says which export of the banks' records is
 * meant, by convention its scheduled time in Unix milliseconds. Run 0 is omitted from objects and encodings.
 */

import { uint64 } from '../../crypto/encoding/bytes.js';
import { type Codec, restricted, varint, withOptionalMember } from '../../crypto/encoding/encoding.js';
import { Reader } from '../../crypto/encoding/io.js';
import { unlessRefused } from '../../errors/error.js';

/** An object that belongs to a run. */
interface InRun {
  readonly run?: number;
}

/** Returns the run of a commitment or a header. */
export const runOf = ({ run = 0 }: InRun): number => run;

/** Returns the member that puts an object into a run, for use with spread syntax. */
export const inRun = (run: number): InRun => (run > 0 ? { run } : {});

/** Scheduled times are whole seconds. This offset tells a requested run from a scheduled one. */
export const REQUEST_OFFSET_MS = 500;

/** Returns the scheduled time of a run or of its retries (`run + 1` and so on), or 0 for a requested run. */
export const scheduledTimeOf = (run: number): number =>
  run % 1000 < REQUEST_OFFSET_MS ? run - (run % 1000) : 0;

/** Returns the trailing parts that bind a hash to a run. */
export const runParts = (run: number): Uint8Array[] => (run > 0 ? [uint64(run)] : []);

/** Precedes an encoded run. No minimal varint, `u53` or `u16` bank index starts with these bytes. */
const MARKER = Uint8Array.of(0x81, 0);
const runCodec = restricted(varint, 'run', (run) => run > 0);

/** Extends a codec by the optional member `run`, which is written first. */
export function withRun<T extends InRun>(base: Codec<Omit<T, 'run'>>): Codec<T> {
  return withOptionalMember<T, 'run'>('run', runCodec as Codec<NonNullable<T['run']>>, base, MARKER);
}

/**
 * Returns the run for which a statement is unique. Only commitments are signed once in each run; every other
 * statement is signed once whatever the run, so this returns 0 for it.
 */
export function runOfStatement({
  type,
  body,
}: {
  readonly type: string;
  readonly body?: Uint8Array;
}): number {
  if (type !== 'commitment' || !body) return 0;
  const reader = new Reader(body);
  return (reader.skipPrefix(MARKER) && unlessRefused(() => runCodec.read(reader))) || 0;
}
