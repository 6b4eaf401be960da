import type { Clock } from '../../host/clock.js';
import type { Environment } from '../../host/host.js';
import type { FileSystem } from '../../host/storage/file-system.js';
import type { OprfParty } from '../../protocol/oprf/oprf.js';
import type { OprfJobPool } from './job-pool.js';
import type { OprfEvent, OprfOptions } from './types.js';

/** The dependencies that the OPRF client and server of a bank share. */
export interface OprfHostContext {
  readonly party: Omit<OprfParty, 'now'>;
  /** The bank's name. */
  readonly name: string;
  readonly options: OprfOptions;
  readonly fs: FileSystem;
  readonly pool: OprfJobPool;
  /** Returns the wall-clock time in Unix milliseconds. */
  now(): number;
  /** The monotonic clock, by which buckets refill. */
  readonly clock: Clock;
  /** Creates the environment for the client's or the server's host. */
  createEnvironment(): Environment;
  emit(event: OprfEvent): void;
  /** Stops both the client and the server, because one of them has failed. */
  fail(failure: unknown): void;
}

/** The OPRF folder of a bank, for reading it while its node may be running. */
export interface OprfFolder extends Pick<OprfHostContext, 'fs' | 'name'> {
  readonly directory: string;
  readonly manifest: OprfParty['manifest'];
}

/** The limits of the client's inbox, and of the server's. */
export const OPRF_INBOX_LIMITS = {
  /** One message takes a signature check and a signature, and the epoch gets its turn before the next. */
  batchInputs: 1,
  /** Half a megabyte for each bank, four times what an honest one has in flight. */
  queuedMessages: 32,
};
