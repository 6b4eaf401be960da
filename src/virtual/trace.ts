import { utf8 } from '../crypto/encoding/bytes.js';
import { hash } from '../crypto/hashes/hash.js';

/** An event at node `to`. `at` is the simulated time in milliseconds. */
export type TraceEvent =
  /** A node starts, crashes, or restarts after a crash. */
  | { readonly at: number; readonly kind: 'start' | 'crash' | 'restart'; readonly to: number }
  /** One of the node's timers fires. */
  | { readonly at: number; readonly kind: 'timer'; readonly to: number; readonly id: string }
  /** A message arrives. `label` is the type under which it is counted. */
  | {
      readonly at: number;
      readonly kind: 'deliver';
      readonly from: number;
      readonly to: number;
      readonly label: string;
      readonly bytes: Uint8Array;
      /** The time at which the sender first sent the message, before any retransmission. */
      readonly sentAt: number;
    };

/** Formats an event as one line of text, such as `123 deliver 0>2 draft 4096`. */
export function formatTraceEvent(event: TraceEvent): string {
  const { at, kind, to } = event;
  if (kind === 'deliver') return `${at} deliver ${event.from}>${to} ${event.label} ${event.bytes.length}`;
  return kind === 'timer' ? `${at} timer ${to} ${event.id}` : `${at} ${kind} ${to}`;
}

/**
 * A hash chain over all events of a simulation. Two simulations have the same digest only if they had the
 * same events with the same bytes.
 */
export class TraceDigest {
  /** The 32-byte SHA-256 chain over all events so far. */
  digest: Uint8Array = hash('simulation', utf8('trace'));
  /** The number of events so far. */
  events = 0;

  /** Adds an event. Pass this function to a `World` as `onTrace`. */
  readonly record = (event: TraceEvent): void => {
    const bytes = event.kind === 'deliver' ? event.bytes : new Uint8Array();
    this.digest = hash('simulation', this.digest, utf8(formatTraceEvent(event)), bytes);
    this.events++;
  };
}
