import type { Checkpoint } from '../engine/engine.js';
import type { ExecutorTask } from '../operations/task.js';
import { isFullAnswer } from '../state/parts.js';
import type { LogMessage } from './messages.js';

/** Milliseconds after which another replica is asked for parts of a state. */
const SOURCE_TIMEOUT_MS = 5000;
const TRANSFER_TIMER = 'log/transfer';

/** What a transfer may cause, in the step that it is told of something. */
export interface StateTransferEffects {
  task(task: ExecutorTask): void;
  send(to: number, message: LogMessage): void;
  timer(id: string, after: number | null): void;
  suspected(replica: number, reason: string): void;
  /** Nobody has the state of the checkpoint any more. */
  unavailable(): void;
}

/**
 * Gets the state of a checkpoint from the others, from one at a time: those that the engine names first, then all. Who sends nothing,
 * no longer has it, or sends what does not fit the root, is followed by the next one; what came before it stays. A later checkpoint
 * takes its place only when nobody gives it any more: else a large state would never be whole.
 */
export class StateTransfer {
  #checkpoint: Checkpoint | null = null;
  #sources: readonly number[] = [];
  #source = 0;
  /** Number of the last question. */
  #requestId: number;
  /** Replicas that were asked since the last answer that was true. */
  #failedSources = 0;
  /** Whether one of them said that it does not have the checkpoint any more. */
  #isGone = false;
  #later: { readonly checkpoint: Checkpoint; readonly sources: readonly number[] } | null = null;
  #positions: readonly string[] = [];

  constructor(
    private readonly index: number,
    private readonly replicas: number,
    private readonly effects: StateTransferEffects,
    random: () => number,
  ) {
    // Answers to what was asked before a restart may still come.
    this.#requestId = Math.floor(random() * 2 ** 32);
  }

  /** The checkpoint that is being fetched, null for none. */
  get checkpoint(): Checkpoint | null {
    return this.#checkpoint;
  }

  /** The engine can go on from this checkpoint. */
  begin(checkpoint: Checkpoint, sources: readonly number[]): void {
    if (this.#checkpoint) {
      this.#later = { checkpoint, sources };
      return;
    }
    const all = Array.from({ length: this.replicas }, (_, replica) => replica);
    this.#sources = [...new Set([...sources, ...all])].filter((replica) => replica !== this.index);
    [this.#checkpoint, this.#source, this.#positions] = [checkpoint, 0, []];
    [this.#failedSources, this.#isGone] = [0, false];
    this.effects.task({ type: 'fetch', checkpoint });
  }

  /** The store wants these parts. */
  onWanted(index: number, positions: readonly string[]): void {
    if (index !== this.#checkpoint?.index) return;
    // Only parts that fit are progress: else two liars could keep this replica asking for a checkpoint that is gone.
    [this.#failedSources, this.#isGone] = [0, false];
    this.#positions = positions;
    this.#ask();
  }

  /** A replica answered. */
  onParts(from: number, requestId: number, parts: readonly Uint8Array[] | null): void {
    // An answer that comes twice, or late, would be held against the next question, and an honest replica for a liar.
    if (requestId !== this.#requestId || from !== this.#sources[this.#source]) return;
    if (this.#positions.length === 0) return;
    // A liar that gave one part at a time, each just in time, would hold this replica for as long as the state is large.
    if (!parts || !isFullAnswer(parts, this.#positions)) {
      this.#isGone = true;
      this.tryNextSource();
      return;
    }
    // Until the store has said what is wanted next, nothing is.
    this.#positions = [];
    this.effects.task({ type: 'take', from, parts });
  }

  /** What a replica sent does not fit the checkpoint's root. */
  onInvalidPart(from: number, positions: readonly string[]): void {
    this.effects.suspected(from, 'false-state');
    this.#positions = positions;
    this.tryNextSource();
  }

  /** Asks the next replica for what the last one did not give. */
  tryNextSource(): void {
    if (this.#positions.length === 0) return;
    if (++this.#failedSources >= this.#sources.length && this.#isGone) {
      const later = this.#later;
      this.end();
      if (later) this.begin(later.checkpoint, later.sources);
      else this.effects.unavailable();
      return;
    }
    this.#source = (this.#source + 1) % this.#sources.length;
    this.#ask();
  }

  /** The state is here. */
  end(): void {
    this.#checkpoint = null;
    this.#later = null;
    this.#positions = [];
    this.effects.timer(TRANSFER_TIMER, null);
  }

  #ask(): void {
    const [requestId, { index }] = [++this.#requestId, this.#checkpoint!];
    this.effects.send(this.#sources[this.#source]!, {
      type: 'ask',
      requestId,
      index,
      positions: this.#positions,
    });
    this.effects.timer(TRANSFER_TIMER, SOURCE_TIMEOUT_MS);
  }
}
