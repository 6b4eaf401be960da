import { createHash } from 'node:crypto';
import type { Transport } from './transport.js';
import type { PeerTransport } from './types.js';

/** Smaller frames always pass. They include heartbeats, which mean something each time they arrive. */
const MIN_BYTES = 512;
/** The most frames remembered for one peer. Forgetting them costs one more copy of each. */
const MAX_REMEMBERED = 4096;

/**
 * Holds back the copy of a frame while the links still have the original, where it would only delay
 * everything behind it. Links are first in, first out, so they have exactly the last `queuedMessages` frames
 * that they were given. Links that report no status get every frame.
 */
export class CopyFilter {
  /** For each peer, the number of frames that have passed, and the numbers of the repeatable ones by hash. */
  readonly #peers: { passed: number; readonly numbers: Map<string, number> }[] = [];

  constructor(private readonly links: Transport & Partial<Pick<PeerTransport, 'status'>>) {}

  /**
   * Returns whether to send a frame. Every frame for these links must come through here.
   * @param isRepeatable whether its sender repeats it for as long as it is needed. Only then may a copy be
   * held back, because the receiver may have dropped the original without having acknowledged it yet.
   */
  passes(to: number, frame: Uint8Array, isRepeatable: boolean): boolean {
    this.#peers[to] ??= { passed: 0, numbers: new Map() };
    const peer = this.#peers[to];
    if (isRepeatable && frame.length >= MIN_BYTES) {
      const hash = createHash('sha256').update(frame).digest('base64');
      const original = peer.numbers.get(hash);
      if (original !== undefined && original >= peer.passed - this.#queuedFor(to)) return false;
      if (peer.numbers.size >= MAX_REMEMBERED) peer.numbers.clear();
      peer.numbers.set(hash, peer.passed);
    }
    peer.passed++;
    return true;
  }

  #queuedFor(to: number): number {
    return this.links.status?.().peers.find(({ index }) => index === to)?.queuedMessages ?? 0;
  }
}
