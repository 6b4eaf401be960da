import { destination, type Logger, pino, stdTimeFunctions } from 'pino';
import type { NodeConfig } from '../node/service/config.js';
import { printableJson } from '../system/json-file.js';

/** The size limit of the lines that wait for a slow reader or disk. Further lines are dropped and counted. */
const MAX_BUFFER_BYTES = 1 << 22;

/**
 * Opens a logger that writes JSON lines to standard output (1) or standard error (2). A failed write does not
 * stop the node.
 */
export function openLogger({ logLevel: level = 'info', bank }: Partial<NodeConfig>, dest: 1 | 2): Logger {
  const stream = destination({ dest, sync: true, maxLength: MAX_BUFFER_BYTES, retryEAGAIN: () => false });
  let dropped = 0;
  stream.on('error', () => {});
  stream.on('drop', () => {
    dropped++;
    stream.write(''); // Retries the buffered lines.
  });
  return pino(
    {
      level,
      base: { bank, pid: process.pid },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      hooks: { streamWrite: printableJson },
      mixin: () => (dropped > 0 ? { droppedLines: dropped } : {}),
    },
    stream,
  );
}
