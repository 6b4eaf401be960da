/** Loads Temporal's optional packages, and defines what workers and clients have in common. */

import { ConcordatError } from '../../errors/error.js';
import type { PartitionedBank } from '../../node/setup/partitions.js';
import { importPackages } from '../../system/optional-packages.js';
import { STOP_SIGNALS } from '../../system/signals.js';

const PACKAGES = [
  '@temporalio/activity',
  '@temporalio/client',
  '@temporalio/worker',
  '@temporalio/workflow',
] as const;

/** The failures of {@link runWorker} and {@link runEpoch}. Each is the `detail` of a `ConcordatError`. */
export type TemporalError =
  /**
   * An optional package is missing, has an unsupported version, or fails to load. `install` is the command to
   * run.
   */
  | { readonly code: 'TEMPORAL_PACKAGE_MISSING'; readonly install: string }
  /** The Temporal service cannot be reached, or refuses a call. */
  | { readonly code: 'TEMPORAL_UNAVAILABLE'; readonly address: string }
  /** The workflow failed or was cancelled. The message names each partition that has no seal. */
  | { readonly code: 'TEMPORAL_EPOCH_FAILED'; readonly epoch: number };

/**
 * A partitioned bank and its Temporal service.
 *
 * @category Temporal
 * @experimental
 */
export interface TemporalOptions {
  /** The folder that `concordat node init` wrote. All workers must share it, and not have copies of it. */
  readonly folder: string;
  /** The `host:port` of the service, by default `localhost:7233`. */
  readonly address?: string | undefined;
  /** The namespace, by default `default`. All workers of a bank must always use the same one. */
  readonly namespace?: string | undefined;
  /** The API key of the service. It turns TLS on. */
  readonly apiKey?: string | undefined;
  /** True for TLS with the system's root certificates, or the certificates to use, in PEM. */
  readonly tls?:
    | boolean
    | {
        /** The root certificate of the service. */
        readonly serverRootCACertificate?: Uint8Array;
        /** The certificate and key for mutual TLS. */
        readonly clientCertPair?: Readonly<Record<'crt' | 'key', Uint8Array>>;
      }
    | undefined;
}

/** Returns the bank's task queue. Banks and consortia that share a namespace get different ones. */
export const taskQueueOf = ({ bank, consortiumId }: PartitionedBank): string =>
  `concordat-${bank}-${consortiumId.slice(0, 16)}`;

/**
 * Returns a module that imports Temporal's packages.
 * @throws `TEMPORAL_PACKAGE_MISSING`
 */
export function withPackages<T>(load: () => Promise<T>): Promise<T> {
  return importPackages(PACKAGES, load, ({ install, needs, cause }) => {
    throw new ConcordatError<TemporalError>(
      { code: 'TEMPORAL_PACKAGE_MISSING', install },
      `partitions on Temporal need ${needs} (in a clone of Concordat: node tools/ci-packages/install.mjs)`,
      { cause },
    );
  });
}

/**
 * The signals that stop a worker. The SDK's own list also has SIGUSR2, which log rotation sends.
 * @internal
 */
export const SHUTDOWN_SIGNALS: NodeJS.Signals[] = [...STOP_SIGNALS.map(([signal]) => signal), 'SIGQUIT'];

/**
 * Sends the log of Temporal's native core to stderr, for the whole process. By default its warnings go to
 * stdout as plain text, among the worker's JSON lines.
 * @throws `TEMPORAL_PACKAGE_MISSING`
 */
export async function forwardNativeLog(): Promise<void> {
  const { Runtime } = await withPackages(() => import('@temporalio/worker'));
  Runtime.install({ shutdownSignals: SHUTDOWN_SIGNALS, telemetryOptions: { logging: { forward: {} } } });
}

/** Returns the options of a connection, as Temporal's clients and workers take them. */
export const connectionOptions = ({ address = 'localhost:7233', apiKey, tls }: TemporalOptions) => ({
  address,
  ...(apiKey !== undefined && { apiKey }),
  ...(tls !== undefined && { tls }),
});

/** Throws `TEMPORAL_UNAVAILABLE` for an error of Temporal's packages. */
export function throwUnavailable(options: TemporalOptions, cause: unknown): never {
  const { address } = connectionOptions(options);
  throw new ConcordatError<TemporalError>(
    { code: 'TEMPORAL_UNAVAILABLE', address },
    `the Temporal service at ${address} cannot be used: ${(cause as Error).message}`,
    { cause },
  );
}
