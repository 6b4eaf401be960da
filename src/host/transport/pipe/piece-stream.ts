/**
 * A reliable byte stream over messages that may be lost, repeated or reordered, as a state machine without
 * IO or a clock. It cuts the stream into numbered pieces, and acknowledges them selectively.
 *
 * Loss is detected as in RACK-TLP (RFC 8985): a piece counts as lost only when the receiver reports that a
 * later message has arrived without it. A timeout sends a small probe and never data, so a pipe that is slow
 * but keeps the order causes no retransmission at all. The window follows the queueing delay, as in LEDBAT
 * (RFC 6817), so that one large transfer cannot fill a slow pipe for minutes.
 *
 * Nothing here is authenticated. A forged piece corrupts the stream, which TLS above it detects. This layer
 * only guarantees that no input makes it hold or resend an unbounded amount.
 */

/** The most pieces in flight. It is also the number of bits in an acknowledgement's bitmap. */
export const WINDOW_PIECES = 64;
/** The most bytes in flight, and the most that a receiver holds out of order. */
export const MAX_WINDOW_BYTES = 1 << 21;
/** The largest payload of a piece. */
export const MAX_PAYLOAD_BYTES = 1 << 18;
const MIN_WINDOW_BYTES = 1 << 13;
const INITIAL_WINDOW_BYTES = 1 << 15;
/** The delay above the shortest round trip at which the window stops growing and shrinks. */
const TARGET_DELAY_MS = 500;
const EMPTY = new Uint8Array(0);

/** One message of a stream. It always acknowledges the other direction, and may carry bytes. */
export interface Piece {
  /** The sender's time in milliseconds. */
  readonly sentAt: number;
  /** The `sentAt` of the last piece that the sender received. */
  readonly echo: number;
  /** The sender has received all pieces below this number. */
  readonly next: number;
  /** Bit i is set if the sender holds piece `next + i`. Trailing zero bytes are omitted. */
  readonly held: Uint8Array;
  /** Whether the sender asks for an acknowledgement at once. */
  readonly probe: boolean;
  /** The number of the payload in the stream. It is meaningless if the payload is empty. */
  readonly number: number;
  readonly payload: Uint8Array;
}

export interface PieceStreamOptions {
  readonly maxPayloadBytes: number;
  /** The shortest and the longest wait for an acknowledgement before a probe. */
  readonly minTimeoutMs: number;
  readonly maxTimeoutMs: number;
}

interface UnacknowledgedPiece {
  readonly payload: Uint8Array;
  sentAt: number;
  resends: number;
  isLost: boolean;
}

/**
 * One end of a stream. Call `poll` after `write` or `receive` and at `deadline`, and send what it returns.
 * Times are whole milliseconds on any clock that never goes back.
 */
export class PieceStream {
  readonly #unsent: Uint8Array[] = [];
  #unsentBytes = 0;
  /** The pieces in flight, in order. The first has the number `#acknowledged`. */
  readonly #flight: UnacknowledgedPiece[] = [];
  #flightBytes = 0;
  #acknowledged = 0;
  #acknowledgedAt = 0;
  #windowBytes = INITIAL_WINDOW_BYTES;
  #smoothedRoundTripMs = 0;
  #minRoundTripMs = Number.POSITIVE_INFINITY;
  /** The number of probes since the last progress, and the time of the next one. */
  #probes = 0;
  #probeAt = 0;
  #lastSentAt = 0;

  /** The payloads that arrived early, by number. */
  readonly #held = new Map<number, Uint8Array>();
  #heldBytes = 0;
  #next = 0;
  #echo = 0;
  #acknowledgeAt: number | null = null;

  constructor(private readonly options: PieceStreamOptions) {}

  /** The bytes that wait for room in the window. The caller should stop writing while there are many. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /** The bytes that arrived early. They never exceed {@link MAX_WINDOW_BYTES}. */
  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The time at which `poll` is due, or null if the stream is idle. */
  get deadline(): number | null {
    if (this.#flight.length === 0) return this.#acknowledgeAt;
    return Math.min(this.#probeAt, this.#acknowledgeAt ?? this.#probeAt);
  }

  /** Appends bytes to the stream, without copying them. */
  write(bytes: Uint8Array): void {
    if (bytes.length > 0) this.#unsent.push(bytes);
    this.#unsentBytes += bytes.length;
  }

  /**
   * Processes a piece. Returns the bytes that are now in order, or null if the other end lacks bytes that were
   * acknowledged in its name. Those bytes are gone, so the stream must then be abandoned.
   */
  receive(piece: Piece, now: number): Uint8Array[] | null {
    const isPlausible =
      piece.next <= this.#acknowledged + this.#flight.length && piece.echo <= this.#lastSentAt;
    if (isPlausible) {
      if (piece.next < this.#acknowledged && piece.echo > this.#acknowledgedAt) return null;
      if (piece.next > this.#acknowledged) this.#release(piece, now);
      this.#detectLosses(piece, now);
    }
    // The last time is echoed rather than the highest, because a forged time would stay the highest for ever.
    this.#echo = piece.sentAt;
    if (piece.probe) this.#acknowledgeAt = now;
    return piece.payload.length > 0 ? this.#reassemble(piece, now) : [];
  }

  /** Returns the pieces to send now. */
  poll(now: number): Piece[] {
    const payloads = [...this.#retransmissions(now), ...this.#firstTransmissions(now)];
    const probe = this.#flight.length > 0 && now >= this.#probeAt;
    if (probe) {
      this.#probes++;
      this.#scheduleProbe(now);
    }
    if (payloads.length === 0) {
      if (!probe && (this.#acknowledgeAt === null || now < this.#acknowledgeAt)) return [];
      payloads.push({ number: 0, payload: EMPTY });
    }
    this.#acknowledgeAt = null;
    this.#lastSentAt = now;
    const header = { sentAt: now, echo: this.#echo, next: this.#next, held: this.#heldBitmap(), probe };
    return payloads.map((payload) => ({ ...header, ...payload }));
  }

  /** Forgets the acknowledged pieces, and adapts the timeout and the window to the round trip. */
  #release({ next, echo }: Piece, now: number): void {
    let released = 0;
    for (const { payload } of this.#flight.splice(0, next - this.#acknowledged)) released += payload.length;
    this.#flightBytes -= released;
    this.#acknowledged = next;
    this.#acknowledgedAt = now;

    const roundTripMs = now - echo;
    const weight = this.#minRoundTripMs === Number.POSITIVE_INFINITY ? 1 : 1 / 4;
    this.#smoothedRoundTripMs += weight * (roundTripMs - this.#smoothedRoundTripMs);
    this.#minRoundTripMs = Math.min(this.#minRoundTripMs, roundTripMs);
    if (roundTripMs > this.#minRoundTripMs + TARGET_DELAY_MS) this.#resizeWindow(-released / 2);
    // A window that is not in use says nothing about the pipe, so it does not grow.
    else if (this.#unsentBytes > 0) this.#resizeWindow(released);
    this.#probes = 0;
    this.#scheduleProbe(now);
  }

  /** Marks the pieces that were overtaken. Each bitmap is read afresh, so a forged one has no lasting effect. */
  #detectLosses({ next, held, echo }: Piece, now: number): void {
    const { minTimeoutMs, maxTimeoutMs } = this.options;
    const reorderingMs = this.#timeoutMs / 4;
    for (const [index, piece] of this.#flight.entries()) {
      const bit = this.#acknowledged + index - next;
      const isHeld = bit < WINDOW_PIECES && ((held[bit >> 3] ?? 0) & (1 << (bit & 7))) !== 0;
      if (isHeld || piece.isLost || echo <= piece.sentAt + reorderingMs) continue;
      // Each piece backs off, or a stream of small forged reports would have the whole window sent each time.
      if (now < piece.sentAt + Math.min(maxTimeoutMs, minTimeoutMs * (2 ** piece.resends - 1))) continue;
      piece.isLost = true;
      this.#resizeWindow(-piece.payload.length);
    }
  }

  *#retransmissions(now: number): Generator<Pick<Piece, 'number' | 'payload'>> {
    for (const [index, piece] of this.#flight.entries()) {
      if (!piece.isLost) continue;
      piece.isLost = false;
      piece.sentAt = now;
      piece.resends++;
      this.#probes = 0;
      this.#scheduleProbe(now);
      yield { number: this.#acknowledged + index, payload: piece.payload };
    }
  }

  *#firstTransmissions(now: number): Generator<Pick<Piece, 'number' | 'payload'>> {
    // At least two pieces fit into the window, because the receiver delays its answer to a single one.
    const maxLength = Math.min(this.options.maxPayloadBytes, MAX_PAYLOAD_BYTES, this.#windowBytes >> 1);
    while (this.#unsentBytes > 0 && this.#flight.length < WINDOW_PIECES) {
      const length = Math.min(this.#unsentBytes, maxLength);
      if (this.#flightBytes + length > this.#windowBytes) return;
      if (this.#flight.length === 0) this.#scheduleProbe(now);
      const payload = this.#takeUnsent(length);
      const number = this.#acknowledged + this.#flight.length;
      this.#flight.push({ payload, sentAt: now, resends: 0, isLost: false });
      this.#flightBytes += length;
      yield { number, payload };
    }
  }

  #takeUnsent(length: number): Uint8Array {
    const parts: Uint8Array[] = [];
    for (let left = length; left > 0; ) {
      const chunk = this.#unsent.shift()!;
      if (chunk.length > left) this.#unsent.unshift(chunk.subarray(left));
      parts.push(chunk.subarray(0, left));
      left -= chunk.length;
    }
    this.#unsentBytes -= length;
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts);
  }

  #reassemble({ number, payload }: Piece, now: number): Uint8Array[] {
    // A single piece in order waits briefly for a reply that can carry its acknowledgement.
    const mayWait = number === this.#next && this.#held.size === 0 && this.#acknowledgeAt === null;
    this.#acknowledgeAt = mayWait ? now + Math.floor(this.options.minTimeoutMs / 4) : now;
    if (number !== this.#next) {
      const isInWindow = number > this.#next && number < this.#next + WINDOW_PIECES;
      if (isInWindow && !this.#held.has(number) && this.#heldBytes + payload.length <= MAX_WINDOW_BYTES) {
        this.#held.set(number, payload);
        this.#heldBytes += payload.length;
      }
      return [];
    }
    const ready = [payload];
    for (this.#next++; this.#held.has(this.#next); this.#next++) {
      const early = this.#held.get(this.#next)!;
      this.#held.delete(this.#next);
      this.#heldBytes -= early.length;
      ready.push(early);
    }
    return ready;
  }

  #heldBitmap(): Uint8Array {
    if (this.#held.size === 0) return EMPTY;
    const bits = [...this.#held.keys()].map((number) => number - this.#next);
    const bitmap = new Uint8Array((Math.max(...bits) >> 3) + 1);
    for (const bit of bits) bitmap[bit >> 3]! |= 1 << (bit & 7);
    return bitmap;
  }

  get #timeoutMs(): number {
    const { minTimeoutMs, maxTimeoutMs } = this.options;
    return Math.min(maxTimeoutMs, minTimeoutMs + Math.ceil(2 * this.#smoothedRoundTripMs));
  }

  #scheduleProbe(now: number): void {
    this.#probeAt = now + Math.min(this.options.maxTimeoutMs, this.#timeoutMs * 2 ** this.#probes);
  }

  #resizeWindow(change: number): void {
    this.#windowBytes = Math.max(MIN_WINDOW_BYTES, Math.min(MAX_WINDOW_BYTES, this.#windowBytes + change));
  }
}
