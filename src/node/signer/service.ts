import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Clock } from '../host/clock.js';
import type { Transport } from '../host/transport.js';
import type { OprfOptions } from '../oprf/types.js';
import type { FileSystem } from '../storage/file-system.js';
import type { Processes } from '../storage/processes.js';

/** The environment that a signer provides to each of its services. */
export interface ServiceContext {
  /** The manifest in force. */
  readonly manifest: Manifest;
  /** The bank's name in the manifest. */
  readonly bank: string;
  /** The bank's index in the manifest. */
  readonly index: number;
  /**
   * The bank's keys. With a PKCS#11 token, `identity` is a placeholder, so always sign through
   * `suite.identity`.
   */
  readonly secrets: BankSecrets;
  /** The cryptographic suite to sign with. */
  readonly suite: Suite;
  /** The service's own folder, which already exists. */
  readonly directory: string;
  /** The OPRF settings of the epoch service, under the `private` profile. */
  readonly oprf?: OprfOptions | undefined;
  /** The file system to use. */
  readonly fileSystem: FileSystem;
  /** The process table that lock files use to check their owners. */
  readonly processes: Processes;
  /** The signer's timers, which the host cannot trigger. */
  readonly clock: Clock;
  /**
   * The links to the same service at the other signers. The host can drop, delay and repeat messages, but
   * cannot forge their sender.
   */
  readonly transport: Transport;
  /** Whether the service may have signed something that is missing from its log. */
  readonly lost: boolean;
  /**
   * Checks for a rollback. Before it writes anything, the service must call this with the initial values of
   * `position` and `granted` (see {@link RunningService}).
   * @throws `SIGNER_ROLLED_BACK`
   */
  resume(position: number, granted?: number): void;
  /** Sends an event to the host. It must be plain data without secrets. */
  emit(event: unknown): void;
  /** Stops the signer. */
  onFailure(failure: unknown): void;
}

/**
 * A state machine that runs inside a signer, where it has the bank's keys.
 * @category Signer services
 * @experimental
 */
export interface SignerService {
  /** The service's name: up to 32 lower-case letters, the same at all banks. */
  readonly name: string;
  /** @internal Restores the service from its folder and starts it. It must make its log durable before it sends. */
  open(context: ServiceContext): Promise<RunningService>;
}

/** A started {@link SignerService}. */
export interface RunningService {
  /**
   * Returns a durable number that grows whenever the service's log does, so that a rollback can be detected.
   */
  position(): number;
  /**
   * Returns the number of OPRF evaluations granted, as stored on disk. Only the service that runs the OPRF
   * server has this method.
   */
  granted?(): number;
  /** Answers an untrusted request of the host with plain data. */
  call(request: Uint8Array): Promise<unknown>;
  /** Waits until every input received so far has been handled. */
  settled(): Promise<void>;
  /** Stops the service and closes its files. */
  close(): Promise<void>;
}
