import { Duplex } from 'node:stream';
import { type Piece, PieceStream, type PieceStreamOptions } from './piece-stream.js';

/** The number of unsent bytes above which a write has to wait. */
const HIGH_WATER_BYTES = 1 << 17;

/**
 * One connection over a pipe, as a duplex stream for TLS. It drives a {@link PieceStream} with real timers.
 * Pieces are sent once in a turn of the event loop, so that writes and acknowledgements share messages.
 */
export class PipeConnection extends Duplex {
  readonly #stream: PieceStream;
  readonly #openedAt = performance.now();
  #resumeWriter: (() => void) | null = null;
  #immediate: NodeJS.Immediate | undefined;
  #timer: NodeJS.Timeout | undefined;

  /** @param onDestroy called synchronously, unlike the listeners of `close` */
  constructor(
    options: PieceStreamOptions,
    private readonly send: (piece: Piece) => void,
    private readonly onDestroy: () => void,
  ) {
    super();
    this.#stream = new PieceStream(options);
  }

  receive(piece: Piece): void {
    const ready = this.#stream.receive(piece, this.#now());
    if (!ready) {
      this.destroy();
      return;
    }
    for (const bytes of ready) if (!this.destroyed) this.push(bytes);
    this.#scheduleFlush();
  }

  /** There is no flow control towards the reader, because the link layer consumes all that arrives. */
  override _read(): void {}

  override _write(chunk: Uint8Array, _encoding: string, done: () => void): void {
    this.#stream.write(chunk);
    if (this.#stream.unsentBytes <= HIGH_WATER_BYTES) done();
    else this.#resumeWriter = done;
    this.#scheduleFlush();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearImmediate(this.#immediate);
    clearTimeout(this.#timer);
    this.onDestroy();
    done(error);
  }

  #now(): number {
    return Math.floor(performance.now() - this.#openedAt);
  }

  #scheduleFlush(): void {
    if (!this.destroyed) this.#immediate ??= setImmediate(() => this.#flush());
  }

  #flush(): void {
    this.#immediate = undefined;
    clearTimeout(this.#timer);
    // A synchronous pipe may close this connection from within `send`.
    for (const piece of this.#stream.poll(this.#now())) if (!this.destroyed) this.send(piece);
    if (this.destroyed) return;
    const { deadline, unsentBytes } = this.#stream;
    if (deadline !== null)
      this.#timer = setTimeout(() => this.#scheduleFlush(), Math.max(1, deadline - this.#now()));
    if (unsentBytes > HIGH_WATER_BYTES) return;
    const resume = this.#resumeWriter;
    this.#resumeWriter = null;
    resume?.();
  }
}
