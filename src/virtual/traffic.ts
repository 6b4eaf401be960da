/** A number of messages and their total size. */
export interface Volume {
  /** The number of messages. */
  readonly messages: number;
  /** The total size of the messages in bytes. */
  readonly bytes: number;
}

/**
 * The traffic of a dry run, in message bytes without transport headers. Every transmission counts, including
 * retransmissions and duplicates. A message that was lost or is still in flight appears in `sent` but not in
 * `received`.
 */
export interface Traffic {
  /** All transmissions. */
  readonly total: Volume;
  /** The transmissions by message label, in the order in which the labels first appeared. */
  readonly byLabel: Readonly<Record<string, Volume>>;
  /** The transmissions of each bank, by index. */
  readonly sent: readonly Volume[];
  /** The arrivals at each bank, by index. */
  readonly received: readonly Volume[];
}

const NONE: Volume = { messages: 0, bytes: 0 };

/** Counts the messages and bytes that banks send and receive. */
export class TrafficMeter {
  readonly #byLabel = new Map<string, Volume>();
  readonly #sent: Volume[];
  readonly #received: Volume[];
  #total = NONE;

  constructor(banks: number) {
    this.#sent = Array.from({ length: banks }, () => NONE);
    this.#received = Array.from({ length: banks }, () => NONE);
  }

  sent(from: number, label: string, bytes: number): void {
    this.#total = plus(this.#total, bytes);
    this.#byLabel.set(label, plus(this.#byLabel.get(label) ?? NONE, bytes));
    this.#sent[from] = plus(this.#sent[from]!, bytes);
  }

  received(to: number, bytes: number): void {
    this.#received[to] = plus(this.#received[to]!, bytes);
  }

  /** Returns an immutable copy of the counts so far. */
  snapshot(): Traffic {
    return {
      total: this.#total,
      byLabel: Object.fromEntries(this.#byLabel),
      sent: [...this.#sent],
      received: [...this.#received],
    };
  }
}

/** Returns the traffic between two snapshots of one meter. Labels without traffic in between are left out. */
export function trafficBetween(earlier: Traffic, later: Traffic): Traffic {
  const byLabel = Object.entries(later.byLabel)
    .map(([label, volume]) => [label, minus(volume, earlier.byLabel[label])] as const)
    .filter(([, volume]) => volume.messages > 0);
  return {
    total: minus(later.total, earlier.total),
    byLabel: Object.fromEntries(byLabel),
    sent: later.sent.map((volume, bank) => minus(volume, earlier.sent[bank])),
    received: later.received.map((volume, bank) => minus(volume, earlier.received[bank])),
  };
}

/** Returns the most bytes that any one bank sent and received together. */
export function maxBytesPerBank({ sent, received }: Traffic): number {
  return Math.max(0, ...sent.map((volume, bank) => volume.bytes + received[bank]!.bytes));
}

function plus(volume: Volume, bytes: number): Volume {
  return { messages: volume.messages + 1, bytes: volume.bytes + bytes };
}

function minus(a: Volume, b: Volume = NONE): Volume {
  return { messages: a.messages - b.messages, bytes: a.bytes - b.bytes };
}
