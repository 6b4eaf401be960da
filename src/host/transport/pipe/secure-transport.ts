/**
 * Links over an untrusted message pipe. From the bottom up: `piece-stream.ts` makes a byte stream of the
 * pipe's messages, `provider.ts` opens such streams and runs TLS 1.3 over them, and the link layer of the
 * parent folder authenticates banks and reconnects, exactly as it does over TCP.
 */

import { type LinkLimits, linkLimits } from '../limits.js';
import { badOption, linkError } from '../link-error.js';
import { LinkTransport } from '../link-transport.js';
import { SharedPort } from '../port.js';
import type { TransportFactory } from '../types.js';
import { PipeProvider } from './provider.js';

const DEFAULT_PIECE_BYTES = 1 << 16;
/** The smallest limit on a message. It leaves room for an `open` between two banks with the longest names. */
const MIN_PIECE_BYTES = 256;

/**
 * A way to pass binary messages between banks by name, such as a message broker or a WebSocket relay. It may
 * lose, repeat, reorder, read and forge messages.
 * @category Transports
 * @stable
 */
export interface MessagePipe {
  /**
   * Sends a message to the bank with this name, which is always a name from a manifest. If it throws or
   * returns a promise that rejects, the message counts as lost, and the failure is reported as `pipe-failed`.
   * Further messages are sent without waiting for the promise, but it must settle eventually: while 8 MiB for
   * one bank are unsettled, nothing more is sent on that bank's connections.
   */
  send(to: string, bytes: Uint8Array): unknown;
  /**
   * Arranges for `handler` to be called with every message for this bank, whose name is `bank`. It is called
   * once, when the first links start, and a promise that it returns is awaited. The handler does not keep the
   * bytes, and ignores them after the links have stopped. Closing the pipe is left to its owner.
   */
  onMessage(handler: (bytes: Uint8Array) => void, bank: string): unknown;
  /**
   * The size in bytes that no message passed to `send` exceeds: at least 256, and 65,536 by default. Subtract
   * what the pipe adds from its own limit. Banks need not agree on it.
   */
  readonly maxPieceBytes?: number | undefined;
}

/**
 * Creates an authenticated, encrypted and ordered transport over a message pipe that need not be trusted. No
 * bank listens on a port. Each pair of banks runs TLS 1.3 (RFC 8446) from end to end, under keys that the
 * manifest vouches for, and whatever the pipe loses is sent again. One transport serves one bank.
 *
 * The pipe still sees the names of the banks and the sizes and times of their messages, and it can delay or
 * cut any link for as long as it misbehaves.
 * @param options the limits that differ from the defaults. `minBackoffMs` and `maxBackoffMs` also bound the
 * wait for an acknowledgement.
 * @throws `LINK_OPTION`. Starting the links throws `LINK_LISTEN` if `onMessage` fails.
 * @example
 * ```ts
 * import { EventEmitter } from 'node:events';
 * import { secureTransport } from 'concordat/node';
 *
 * const broker = new EventEmitter(); // In production: NATS, Redis, a WebSocket relay.
 * // Pass this to `openBank`, `openReplica` or `openDecisions`.
 * const transport = secureTransport({
 *   send: (to, bytes) => broker.emit(to, bytes),
 *   onMessage: (handler, bank) => broker.on(bank, handler),
 * });
 * console.log(typeof transport.links); // function
 * ```
 * @category Transports
 * @stable
 */
export function secureTransport(
  pipe: MessagePipe,
  options: { readonly limits?: Partial<LinkLimits> | undefined } = {},
): TransportFactory {
  for (const name of ['send', 'onMessage'] as const)
    if (typeof pipe?.[name] !== 'function') throw badOption(name, 'must be a function');
  const { maxPieceBytes = DEFAULT_PIECE_BYTES } = pipe;
  if (!Number.isSafeInteger(maxPieceBytes) || maxPieceBytes < MIN_PIECE_BYTES)
    throw badOption('maxPieceBytes', `must be a whole number of at least ${MIN_PIECE_BYTES}`);
  const limits = linkLimits(options.limits);
  const peers: string[] = [];
  let bank: string | undefined;
  let provider: PipeProvider | undefined;
  let isSubscribed = false;

  async function subscribe(address: string): Promise<void> {
    try {
      await pipe.onMessage((bytes) => provider?.receive(bytes), address);
      isSubscribed = true;
    } catch (cause) {
      throw linkError(
        { code: 'LINK_LISTEN', address },
        `cannot receive messages for ${address}: ${cause}`,
        cause,
      );
    }
  }

  const port: SharedPort = new SharedPort({
    kind: 'pipe',
    limits,
    addressOf: (peer) => peer,
    async open(accept) {
      if (!isSubscribed) await subscribe(bank!);
      provider = new PipeProvider(
        {
          bank: bank!,
          peers,
          limits,
          maxPieceBytes,
          send: (to, bytes) => pipe.send(to, bytes),
          refuse: (reason, peer, cause) => port.refuse(reason, peer, null, cause),
        },
        accept,
      );
      return provider;
    },
  });

  return {
    links(membership) {
      const links = new LinkTransport(port, membership);
      bank ??= membership.bank;
      if (membership.bank !== bank)
        throw badOption('bank', `must be ${bank}: create one secureTransport for each bank`);
      for (const { id } of membership.manifest.banks) if (id !== bank && !peers.includes(id)) peers.push(id);
      return links;
    },
  };
}
