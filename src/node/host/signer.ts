import { ConcordatError } from '../../crypto/encoding/error.js';

/**
 * The interface between a host and the holder of its bank's keys. It has no request for a signature: the
 * state machines that sign run behind it, with their own logs and timers. `LocalSigner` runs in this process;
 * `connectSigner` reaches a signer in another one.
 */
export interface Signer {
  /** Sets the listener. While it is null, the signer buffers up to 128 MiB of messages and events. */
  attach(listener: SignerListener | null): void;
  /** Passes on bytes received from bank `from`. The signer authenticates them itself. Never throws. */
  deliver(from: number, bytes: Uint8Array): void;
  /**
   * Sends an encoded request to one of the signer's services, such as `epochs`. The request waits until other
   * banks have confirmed that the signer was not restored from an old backup, and is answered once all its
   * effects are durable.
   * @throws an error of the signer, an encoding error, or whatever the service throws
   */
  call(service: string, request: Uint8Array): Promise<unknown>;
  /**
   * Signs, with the identity key, that a link key (the public key of a transport's handshake, at most 1,024
   * bytes) belongs to this bank. This needs no confirmation from other banks.
   * @param transport the kind of link, such as `tls`; at most 64 bytes
   * @returns an endorsement for `verifyLinkEndorsement`, valid for the signer's `endorsementMs`
   */
  endorse(transport: string, key: Uint8Array): Promise<Uint8Array>;
  /** Stops a local signer, or disconnects from a remote one, which keeps running. */
  close(): Promise<void>;
}

/** The receiver of a {@link Signer}'s messages and events. A listener that throws stops the signer. */
export interface SignerListener {
  /** Sends bytes to the bank with this index. */
  send(to: number, bytes: Uint8Array): void;
  /** Receives an event of a service, after it is durable. */
  event(service: string, event: unknown): void;
  /** Called when the signer has stopped by itself or has become unreachable. */
  failed(failure: unknown): void;
}

/** The errors of a signer. Its files throw `LogError` instead. */
export type SignerError =
  /**
   * The signer's record (its durable count of its own progress) is older than messages that it has sent, or a
   * copy of the signer runs elsewhere. `by` names what revealed this.
   */
  | { readonly code: 'SIGNER_ROLLED_BACK'; readonly by: 'anchor' | 'log' | 'peer' }
  /** The record was declared lost, and this service has no safe way to vote again under this manifest. */
  | { readonly code: 'SIGNER_CANNOT_RESUME'; readonly service: string }
  /** An option has an invalid value. */
  | { readonly code: 'SIGNER_OPTION'; readonly option: string }
  /** The signer's operator has not allowed this service, successor, operation or vote. */
  | { readonly code: 'SIGNER_REFUSED'; readonly what: string }
  /** Another host is connected, or too many requests are pending. */
  | { readonly code: 'SIGNER_BUSY' }
  /** A frame on the socket, or the data that the other end has not read yet, exceeds `limit` bytes. */
  | { readonly code: 'SIGNER_TOO_LARGE'; readonly limit: number }
  /** The socket cannot be created or reached, or has closed. A pending request may have been executed. */
  | { readonly code: 'SIGNER_UNREACHABLE'; readonly path: string }
  /** The signer's process threw an error without a code. Only its operator sees the details. */
  | { readonly code: 'SIGNER_FAILED' }
  /** The signer was closed. */
  | { readonly code: 'SIGNER_CLOSED' };

/** Creates a {@link SignerError}. */
export function signerError(
  detail: SignerError,
  message: string,
  cause?: unknown,
): ConcordatError<SignerError> {
  return new ConcordatError<SignerError>(detail, message, { cause });
}
