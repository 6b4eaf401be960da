import type { Checkpoint } from '../engine/engine.js';
import { isFullAnswer } from '../state/snapshot.js';
import type { LogEffects } from './messages.js';

/** The time that a source has to answer before the next replica is asked. */
const SOURCE_TIMEOUT_MS = 5000;
/** That time doubles at most this often. */
const MAX_DOUBLINGS = 6;
export const TRANSFER_TIMER = 'log/transfer';

/**
 * Downloads the state of a checkpoint from one peer at a time: first those that the engine names, then the
 * rest. It moves to the next peer if one times out, no longer has the state, or sends parts that do not match
 * the root; verified parts are kept. It switches to a later checkpoint only when no peer serves the current
 * one, because otherwise a large state would never complete.
 */
export class StateTransfer {
  #checkpoint: Checkpoint | null = null;
  #sources: readonly number[] = [];
  #source = 0;
  /** The id of the latest request. */
  #requestId: number;
  /** The number of sources that have failed since the last valid response. */
  #failedSources = 0;
  /** The number of those sources that no longer had the checkpoint, or sent too short a response. */
  #goneSources = 0;
  /**
   * The number of times that the timeout has doubled. It carries over from an abandoned checkpoint to the
   * next.
   */
  #doublings = 0;
  #later: { readonly checkpoint: Checkpoint; readonly sources: readonly number[] } | null = null;
  #positions: readonly string[] = [];

  constructor(
    private readonly index: number,
    private readonly replicas: number,
    private readonly effects: Omit<LogEffects, 'refused'>,
    random: () => number,
  ) {
    // Start at a random id, because responses to requests from before a restart may still arrive.
    this.#requestId = Math.floor(random() * 2 ** 32);
  }

  /** The checkpoint that is being fetched, or null. */
  get checkpoint(): Checkpoint | null {
    return this.#checkpoint;
  }

  /** Starts to fetch a checkpoint, or remembers it as the fallback if a transfer is running. */
  begin(checkpoint: Checkpoint, sources: readonly number[]): void {
    if (this.#checkpoint) {
      this.#later = { checkpoint, sources };
      return;
    }
    const all = Array.from({ length: this.replicas }, (_, replica) => replica);
    this.#sources = [...new Set([...sources, ...all])].filter((replica) => replica !== this.index);
    this.#checkpoint = checkpoint;
    this.#source = 0;
    this.#positions = [];
    this.#failedSources = 0;
    this.#goneSources = 0;
    this.effects.task({ type: 'fetch', checkpoint });
  }

  /** Requests the parts that the store is still missing. */
  onWanted(index: number, positions: readonly string[]): void {
    if (index !== this.#checkpoint?.index) return;
    // Only verified parts count as progress. Otherwise two Byzantine peers could keep this replica asking for
    // a pruned checkpoint forever.
    this.#failedSources = 0;
    this.#goneSources = 0;
    this.#positions = positions;
    this.#ask();
  }

  /** Handles a peer's response. */
  onParts(from: number, requestId: number, parts: readonly Uint8Array[] | null): void {
    // A duplicate or late response would be checked against the next request, and an honest peer would be
    // blamed.
    if (requestId !== this.#requestId || from !== this.#sources[this.#source]) return;
    if (this.#positions.length === 0) return;
    // A short response counts as a failure. Otherwise a Byzantine source could stall the transfer by sending
    // one part at a time.
    if (!parts || !isFullAnswer(parts, this.#positions)) {
      this.#goneSources++;
      this.tryNextSource();
      return;
    }
    // No request is open until the store reports which parts are still missing.
    this.#positions = [];
    this.effects.task({ type: 'take', from, parts });
  }

  /** Suspects a peer whose parts do not match the checkpoint's root, and asks the next one. */
  onInvalidPart(from: number, positions: readonly string[]): void {
    this.effects.suspected(from, 'false-state');
    this.#positions = positions;
    this.tryNextSource();
  }

  /**
   * Repeats the open request to the next source. Abandons the checkpoint instead if all sources have failed
   * and at least one no longer serves it.
   */
  tryNextSource(): void {
    if (this.#positions.length === 0) return;
    this.#failedSources++;
    // An honest source was late too. Late answers are discarded, so a slow link needs a longer timeout.
    if (this.#failedSources % this.#sources.length === 0 && 2 * this.#goneSources <= this.#sources.length) {
      this.#doublings = Math.min(this.#doublings + 1, MAX_DOUBLINGS);
    }
    if (this.#failedSources >= this.#sources.length && this.#goneSources > 0) {
      const later = this.#later;
      // The timeout stays, or one Byzantine source could keep it too short by denying every checkpoint.
      this.#abandon();
      if (later) this.begin(later.checkpoint, later.sources);
      else this.effects.unavailable();
      return;
    }
    this.#source = (this.#source + 1) % this.#sources.length;
    this.#ask();
  }

  /** Ends the transfer and cancels its timer. */
  end(): void {
    this.#doublings = 0;
    this.#abandon();
  }

  #abandon(): void {
    this.#checkpoint = null;
    this.#later = null;
    this.#positions = [];
    this.effects.timer(TRANSFER_TIMER, null);
  }

  #ask(): void {
    const requestId = ++this.#requestId;
    const { index } = this.#checkpoint!;
    const source = this.#sources[this.#source]!;
    this.effects.send(source, { type: 'ask', requestId, index, positions: this.#positions });
    this.effects.timer(TRANSFER_TIMER, SOURCE_TIMEOUT_MS * 2 ** this.#doublings);
  }
}
