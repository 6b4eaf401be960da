import type { MessageOf } from '../wire/messages.js';

/** What a message, and each record in it, counts for besides the records' bytes: their place in memory. */
const PLACE_COST = 1 << 9;

/**
 * Records that came before this bank knew what is agreed: a holder sends them when it has decided itself. Nothing can be checked
 * yet, so each sender has its own bounded room; what does not fit is fetched later.
 */
export class EarlyRecords {
  readonly #messages: MessageOf<'records'>[] = [];
  readonly #bytes = new Map<number, number>();

  /** Keeps a message if it weighs no more than `room` bytes. */
  keep(from: number, message: MessageOf<'records'>, room: number): void {
    const weight = message.records.reduce((sum, { record }) => sum + record.length + PLACE_COST, PLACE_COST);
    if (weight > room) return;
    this.#messages.push(message);
    this.#bytes.set(from, this.bytesOf(from) + weight);
  }

  /** Bytes that are kept of a bank. */
  bytesOf(bank: number): number {
    return this.#bytes.get(bank) ?? 0;
  }

  /** All that were kept; they are no longer. */
  take(): MessageOf<'records'>[] {
    this.#bytes.clear();
    return this.#messages.splice(0);
  }
}
