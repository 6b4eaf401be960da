import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Clock, Transport } from '../host/transport.js';
import type { OprfOptions } from '../oprf/types.js';
import type { FileSystem } from '../storage/file-system.js';
import type { Processes } from '../storage/processes.js';

/** What a signer gives to each of its services. */
export interface ServiceContext {
  /** The manifest in force. */
  readonly manifest: Manifest;
  /** The bank's name in it. */
  readonly bank: string;
  /** And its index. */
  readonly index: number;
  /** Its keys. With a token `identity` is a stand-in: sign through `suite.identity`. */
  readonly secrets: BankSecrets;
  /** The cryptography to sign with. */
  readonly suite: Suite;
  /** This service's own folder, which exists. */
  readonly directory: string;
  /** For the service of epochs, where the profile is `private`. */
  readonly oprf?: OprfOptions | undefined;
  /** Where files are. */
  readonly fileSystem: FileSystem;
  /** How locks find out who holds them. */
  readonly processes: Processes;
  /** The signer's timers: the host can ring none. */
  readonly clock: Clock;
  /** To the same service of the other signers. `from` is true whatever the host does; it may drop, delay and repeat. */
  readonly transport: Transport;
  /** Whether the service may have signed what its log does not have. */
  readonly lost: boolean;
  /** To be told the position of the log as it was found, and what was `granted`, before anything is added. @throws `SIGNER_ROLLED_BACK` */
  resume(position: number, granted?: number): void;
  /** Tells the host what happened: plain data without secrets. */
  emit(event: unknown): void;
  /** Stops the signer. */
  onFailure(failure: unknown): void;
}

/** A machine that signs, with the host that makes its log durable before it sends. */
export interface SignerService {
  /** Up to 32 lower-case letters, the same at all banks. */
  readonly name: string;
  /** Restores it. */
  open(context: ServiceContext): Promise<RunningService>;
}

/** A service that runs. */
export interface RunningService {
  /** A durable number that has grown if its log has. */
  position(): number;
  /** Of the one service that serves tags: the evaluations in its durable counts. */
  granted?(): number;
  /** Answers the host with plain data. Anything may be in `request`. */
  call(request: Uint8Array): Promise<unknown>;
  /** Waits until what has reached it was handled. */
  settled(): Promise<void>;
  /** Stops it, and closes its files. */
  close(): Promise<void>;
}
