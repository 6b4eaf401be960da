import { fileURLToPath } from 'node:url';
import type { WorkflowBundle } from '@temporalio/worker';
import { isError } from '../../errors/error.js';
import { inspectNode } from '../../node/jobs/inspect.js';
import { bankError } from '../../node/service/bank-error.js';
import { formatProblem, readConfig } from '../../node/service/config.js';
import { type Logger, NodeLog } from '../../node/service/logger.js';
import { partitionConfig } from '../../node/service/partition-nodes.js';
import { type PartitionedBank, readPartitionedBank } from '../../node/setup/partitions.js';
import { ignoreSignal } from '../../system/signals.js';
import { builtProgram } from '../../system/thread.js';
import {
  connectionOptions,
  SHUTDOWN_SIGNALS,
  type TemporalOptions,
  taskQueueOf,
  throwUnavailable,
  withPackages,
} from './sdk.js';

/**
 * The options of {@link runWorker}.
 *
 * @category Temporal
 * @experimental
 */
export interface RunWorkerOptions extends TemporalOptions {
  /**
   * Receives the logs of the partitions' nodes, with the field `partition`. Without it they are not logged.
   */
  readonly logger?: Logger | undefined;
  /** Stops the worker. Its partitions close, and Temporal gives them to other workers. */
  readonly signal?: AbortSignal | undefined;
}

/** The bundled workflows. Bundling takes seconds, so the workers of one process share the result. */
let bundle: Promise<WorkflowBundle> | undefined;

/**
 * Runs one of a bank's Temporal workers, until `signal` aborts or the process receives a stop signal. The
 * worker runs each partition that it is given as a node in a child process, which takes the keystore's
 * password from `keys.passwordFile` or `CONCORDAT_PASSWORD`, and a hardware token's PIN from `keys.pinFile`
 * or `CONCORDAT_PIN`.
 *
 * A worker may be killed at any time. Another one resumes its partitions from their write-ahead logs, but
 * never while the old node may still run: a lock that a node left on another machine stays until a worker on
 * that machine, or the operator, removes it.
 *
 * After an error, call `process.exit`, because Temporal's SDK may have left a thread running.
 *
 * From this call on, the signals of log rotation have no default action: `SIGUSR1` opens no debugger, and
 * `SIGUSR2` stops neither the process nor the worker. If you call Temporal's `Runtime.install` first, its
 * `shutdownSignals` decide which signals stop the worker.
 *
 * @throws a `TEMPORAL_…` code; `CONFIG_INVALID` if its nodes could not start, as with a wrong password;
 * `INPUT_UNREADABLE` if the folder is not that of a partitioned bank
 * @category Temporal
 * @experimental
 */
export async function runWorker(options: RunWorkerOptions): Promise<void> {
  const { folder, namespace = 'default', logger, signal } = options;
  ignoreSignal('SIGUSR2');
  const bank = readPartitionedBank(folder);
  await expectNodesStart(bank);
  const log = new NodeLog(logger);
  const { bundleWorkflowCode, DefaultLogger, NativeConnection, Runtime, Worker } = await withPackages(
    () => import('@temporalio/worker'),
  );
  // These options apply only if the program has not installed a runtime of its own.
  Runtime.defaultOptions = { shutdownSignals: SHUTDOWN_SIGNALS, ...Runtime.defaultOptions };
  const { createActivities } = await withPackages(() => import('./activities.js'));
  const connection = await NativeConnection.connect(connectionOptions(options)).catch((error) =>
    throwUnavailable(options, error),
  );
  try {
    bundle ??= bundleWorkflowCode({
      workflowsPath: fileURLToPath(builtProgram('extensions/temporal/workflows.js')),
      logger: new DefaultLogger('ERROR'),
    });
    const workflowBundle = await bundle;
    // A failed `Worker.create` leaves a thread running, so the service is asked first.
    await connection.workflowService
      .describeNamespace({ namespace })
      .catch((error: unknown) => throwUnavailable(options, error));
    const taskQueue = taskQueueOf(bank);
    const worker = await Worker.create({
      connection,
      namespace,
      taskQueue,
      workflowBundle,
      activities: createActivities(bank, log),
      // The workflow limits how many partitions run. A limit here could keep back the one that the other
      // banks wait in.
      maxConcurrentActivityTaskExecutions: bank.count + 1,
      // With a single poll each, the workers take turns, and so get about equally many partitions.
      maxConcurrentActivityTaskPolls: 1,
      // By default the SDK holds heartbeats back for 80% of their timeout, so a short pause would look like a
      // dead worker.
      maxHeartbeatThrottleInterval: '1s',
      stickyQueueScheduleToStartTimeout: '2s',
    });
    const stop = (): void => {
      if (worker.getState() === 'RUNNING') worker.shutdown();
    };
    const running = worker.run();
    log.write('info', 'worker started', { taskQueue });
    signal?.addEventListener('abort', stop);
    if (signal?.aborted) stop();
    await running.finally(() => signal?.removeEventListener('abort', stop));
  } catch (error) {
    // The SDK's export of this class is deprecated.
    if (isError(error) && error.name === 'TransportError') throwUnavailable(options, error);
    throw error;
  } finally {
    await connection.close();
  }
}

/**
 * Checks that the bank's nodes can start, because Temporal would retry one that cannot for over an hour. This
 * also tries a hardware token's PIN once, whereas partitions that start together would each try a wrong one.
 *
 * Opening a keystore takes about a second. So of the partitions that open their keys in the same way, only
 * the first is inspected in full, and the others only have their `node.json` validated.
 */
async function expectNodesStart({ folder, count }: PartitionedBank): Promise<void> {
  const inspectedKeys = new Set<string>();
  for (let partition = 0; partition < count; partition++) {
    const file = partitionConfig(folder, partition);
    const checked = readConfig(file);
    const keys = JSON.stringify(checked.valid.keys);
    if (checked.problems.length === 0 && inspectedKeys.has(keys)) continue;

    const { setup, problems } = await inspectNode(file, { isStarting: true });
    if (!setup) throw bankError({ code: 'CONFIG_INVALID', problems }, problems.map(formatProblem).join('; '));
    setup.keyring.erase();
    inspectedKeys.add(keys);
  }
}
