import { ConcordatError } from '../../crypto/encoding/error.js';

/**
 * All that a host can ask of whoever holds its bank's keys. There is no request for a signature: the machines that sign run
 * behind this interface, with their logs and timers. `LocalSigner` is one in this process, `connectSigner` reaches one in another.
 */
export interface Signer {
  /** Names who hears from it from now on; null for nobody, and then what it says waits, up to 128 MiB. */
  attach(listener: SignerListener | null): void;
  /** Bytes that the link with bank `from` delivered. The signer finds out by itself whether they are that bank's. Never throws. */
  deliver(from: number, bytes: Uint8Array): void;
  /**
   * A request in the encoding of a service. It waits until other banks have confirmed the signer's record, and is answered when
   * all that it led to is durable.
   * @throws {@link SignerError}, an encoding error, or what the service throws
   */
  call(service: string, request: Uint8Array): Promise<unknown>;
  /**
   * Has the identity key say that links under this public key, of at most 1,024 bytes, are the bank's. Waits for no other bank.
   * @param transport names the kind of link, such as `tls`; at most 64 bytes
   * @returns what `verifyLinkEndorsement` takes; it holds for as long as the signer's operator has said
   */
  endorse(transport: string, key: Uint8Array): Promise<Uint8Array>;
  /** Ends the use of it: a signer of this process stops, one in another goes on. */
  close(): Promise<void>;
}

/** Who hears from a {@link Signer}. One that throws stops it. */
export interface SignerListener {
  /** Bytes for the link with a bank. */
  send(to: number, bytes: Uint8Array): void;
  /** What happened in a service, once it is durable. */
  event(service: string, event: unknown): void;
  /** The signer has stopped by itself, or cannot be reached any more. */
  failed(failure: unknown): void;
}

/** Why a signer does not run, or does not do what it is asked. What its files throw is a `LogError`. */
export type SignerError =
  /** Its record is older than what it has said, or a copy of it runs elsewhere. `by` names what showed that. */
  | { readonly code: 'SIGNER_ROLLED_BACK'; readonly by: 'anchor' | 'log' | 'peer' }
  /** The record was declared lost, and this service has no safe way to vote again under this manifest. */
  | { readonly code: 'SIGNER_CANNOT_RESUME'; readonly service: string }
  /** An option has a value that it cannot run with. */
  | { readonly code: 'SIGNER_OPTION'; readonly option: string }
  /** Its operator has not allowed this: a service, a successor, operations or a vote. */
  | { readonly code: 'SIGNER_REFUSED'; readonly what: string }
  /** Another host is connected, or too many requests wait. */
  | { readonly code: 'SIGNER_BUSY' }
  /** A frame on the socket is longer than `limit` bytes, or as many wait for an end that does not read. */
  | { readonly code: 'SIGNER_TOO_LARGE'; readonly limit: number }
  /** The socket cannot be made or reached, or has ended. What was asked may have been done. */
  | { readonly code: 'SIGNER_UNREACHABLE'; readonly path: string }
  /** Something in the signer's process threw what has no code; its operator is told what. */
  | { readonly code: 'SIGNER_FAILED' }
  /** It was closed. */
  | { readonly code: 'SIGNER_CLOSED' };

/** An error of a signer, to be thrown or to reject with. */
export function signerError(
  detail: SignerError,
  message: string,
  cause?: unknown,
): ConcordatError<SignerError> {
  return new ConcordatError<SignerError>(detail, message, { cause });
}
