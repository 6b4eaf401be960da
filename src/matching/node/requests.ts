/**
 * The requests for a period. A bank's rows are final once it has begun a period, which may then wait long for a
 * quorum. So a bank first only tells the others that it wants the period, and reads its export when f + 1 banks do.
 * Nothing that a bank signs depends on these messages.
 */

import { decode, encode, struct, u53 } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';

/** A bank's request for a period. */
export interface PeriodRequest {
  readonly period: number;
  /** The scheduled time that calls for the period, in Unix milliseconds, or 0 if an operator asked. */
  readonly scheduled: number;
}

const requestCodec = struct<PeriodRequest>({ period: u53, scheduled: u53 });

/** Returns the message that carries a request. */
export const encodeRequest = (request: PeriodRequest): Uint8Array => encode(requestCodec, request);

/** The latest request of each bank, this one included. */
export class PeriodRequests {
  readonly #latest = new Map<number, PeriodRequest>();

  constructor(private readonly faults: number) {}

  set(bank: number, request: PeriodRequest): void {
    this.#latest.set(bank, request);
  }

  /** Takes in a peer's message, and returns whether it is well formed. */
  receive(from: number, message: Uint8Array): boolean {
    const request = unlessRefused(() => decode(requestCodec, message));
    if (request) this.set(from, request);
    return request !== null;
  }

  /** Returns the request of a bank for a period, if it has made one. */
  of(bank: number, period: number): PeriodRequest | undefined {
    const request = this.#latest.get(bank);
    return request?.period === period ? request : undefined;
  }

  /**
   * Returns the latest scheduled time that f + 1 requests for a period have reached, so that Byzantine banks cannot
   * move it forward. Returns null if there are fewer requests.
   */
  agreedTime(period: number): number | null {
    const times = [...this.#latest.keys()].flatMap((bank) => this.of(bank, period)?.scheduled ?? []);
    return times.sort((a, b) => b - a)[this.faults] ?? null;
  }
}
