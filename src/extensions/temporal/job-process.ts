/**
 * The process that runs one partition's node until an epoch is sealed. A node computes on its own thread,
 * which in the worker's process would delay the heartbeats and the other partitions.
 */

import { RunningBank } from '../../node/bank/running-bank.js';
import { errorFields, type LogFields, type Logger } from '../../node/service/logger.js';
import { ignoreUserSignals, STOP_SIGNALS } from '../../system/signals.js';

/** A line of the node's log, as this process sends it to the worker. */
export interface LogLine {
  readonly level: keyof Logger;
  readonly fields: LogFields;
  readonly event: string;
}

const forward = (level: keyof Logger) => (fields: LogFields, event: string) =>
  // A line is lost if the worker has gone.
  new Promise((resolve) => process.send!({ level, fields, event } satisfies LogLine, resolve));
const logger = {
  debug: forward('debug'),
  info: forward('info'),
  warn: forward('warn'),
  error: forward('error'),
};

ignoreUserSignals();

// The node closes if the worker dies or gives the attempt up. That releases the lock, which a worker on
// another machine could not remove.
const stopped = new Promise((resolve) => {
  process.on('disconnect', resolve);
  for (const [signal] of STOP_SIGNALS) process.on(signal, resolve);
  if (!process.connected) resolve(null);
});

const [config, epoch, cut] = process.argv.slice(2);
try {
  const bank = await RunningBank.start(
    { config: config!, logger },
    { until: Number(epoch), cut: Number(cut), awaitsAll: true },
  );
  void stopped.then(() => bank.close({ force: true }));
  await bank.closed;
  await logger.debug({}, 'partition closed');
} catch (error) {
  await logger.error(errorFields(error), 'partition failed');
  process.exitCode = 1;
}
process.exit();
