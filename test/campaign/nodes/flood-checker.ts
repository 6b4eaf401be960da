/** Notices retries that flood a slow link. A link loses nothing while both ends run, so a second copy of a frame is waste. */

import { hash } from 'node:crypto';
import { getOrInsert } from '../../../src/data/maps.js';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import type { SimulatedProcess } from '../../../src/testing/computer.js';

/** Smaller frames are statuses, votes and polls, which banks repeat by design for as long as they wait. */
const MIN_FRAME_BYTES = 1000;
/** The bytes of copies that are tolerated in any case, so that a few retries of a rare message are no flood. */
const TOLERATED_BYTES = 32_000;

/** Requires that retries at most double the bytes of each channel, and of each type of message in epochs. */
export class FloodChecker {
  /** The hashes of the frames so far, by sender and receiver. A restarted bank may need everything again. */
  readonly #sent = new Map<SimulatedProcess, Map<SimulatedProcess, Set<string>>>();
  readonly #bytes = new Map<string, { originals: number; copies: number }>();

  /** Counts a frame between two honest banks. */
  onSend(from: SimulatedProcess, to: SimulatedProcess, frame: Uint8Array): void {
    if (from === to || frame.length < MIN_FRAME_BYTES) return;
    const { channel, message } = decodeFrame(frame);
    const kind = channel === 'epochs' ? messageTypeOf(message) : channel!;
    const receivers = getOrInsert(this.#sent, from, () => new Map<SimulatedProcess, Set<string>>());
    const sent = getOrInsert(receivers, to, () => new Set<string>());
    const bytes = getOrInsert(this.#bytes, kind, () => ({ originals: 0, copies: 0 }));
    const id = hash('sha256', frame);
    bytes[sent.has(id) ? 'copies' : 'originals'] += frame.length;
    sent.add(id);
  }

  *violations(): Iterable<string> {
    for (const [kind, { originals, copies }] of this.#bytes)
      if (copies > originals + TOLERATED_BYTES)
        yield `flooding: ${originals} bytes of ${kind} messages were followed by ${copies} bytes of copies`;
  }
}
