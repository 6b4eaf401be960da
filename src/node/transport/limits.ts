import { badOption } from './link-error.js';

/** Bounds of a transport, each a positive whole number below 2³¹. Banks should agree on the first and on the heartbeat. */
export interface LinkLimits {
  /** Of one message; 128 MiB and 1 KiB for a signer's envelope. */
  readonly maxMessageBytes: number;
  /** That wait for one peer; 256 MiB. Beyond, the oldest messages are given up. At least `maxMessageBytes`. */
  readonly maxQueuedBytes: number;
  /** Likewise; 16,384. */
  readonly maxQueuedMessages: number;
  /** Callers that have not yet said who they are; 128. Beyond, the oldest of the address that has most is closed. */
  readonly maxHandshakes: number;
  /** From connecting until the bank is known, however many bytes come; 10 s. */
  readonly handshakeMs: number;
  /** Between two signs of life; 5 s. */
  readonly heartbeatMs: number;
  /** Without one, a link is ended; 30 s. At least three heartbeats. */
  readonly silenceMs: number;
  /** At which a frame must come that takes longer than `silenceMs`; 1,024. */
  readonly minBytesPerSecond: number;
  /** The first pause between dials, which doubles; 100 ms. Up to half of each is left out by chance. */
  readonly minBackoffMs: number;
  /** The longest; 5 s. */
  readonly maxBackoffMs: number;
  /** That a stop waits for acknowledgements; 2 s. */
  readonly lingerMs: number;
}

const DEFAULTS: LinkLimits = {
  maxMessageBytes: 2 ** 27 + 1024,
  maxQueuedBytes: 2 ** 28,
  maxQueuedMessages: 16_384,
  maxHandshakes: 128,
  handshakeMs: 10_000,
  heartbeatMs: 5000,
  silenceMs: 30_000,
  minBytesPerSecond: 1024,
  minBackoffMs: 100,
  maxBackoffMs: 5000,
  lingerMs: 2000,
};

/** These limits, checked, with the defaults for the rest. @throws `LINK_OPTION` */
export function linkLimits(given: Partial<LinkLimits> = {}): LinkLimits {
  const limits = { ...DEFAULTS, ...given };
  for (const [name, value] of Object.entries(limits)) {
    if (!Object.hasOwn(DEFAULTS, name)) throw badOption(`limits.${name}`, 'is no limit');
    if (!Number.isInteger(value) || value < 1 || value >= 2 ** 31)
      throw badOption(`limits.${name}`, 'must be a positive whole number below 2^31');
  }
  if (limits.maxQueuedBytes < limits.maxMessageBytes)
    throw badOption('limits.maxQueuedBytes', 'must be at least maxMessageBytes');
  if (limits.silenceMs < 3 * limits.heartbeatMs)
    throw badOption('limits.silenceMs', 'must be at least three times heartbeatMs');
  return limits;
}
