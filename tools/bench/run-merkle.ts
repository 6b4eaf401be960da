// Computes one Merkle root in its own process, and sends the time and the additional memory to the parent.
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { processorTime } from './measure.js';
import { COMMITMENTS, RECORD_LENGTH } from './merkle-commitments.js';
import { randomBytes } from './random-bytes.js';

const [method, size] = process.argv.slice(2) as [keyof typeof COMMITMENTS, string];
const count = Number(size);
const table = randomBytes('table', 0, RECORD_LENGTH * count);
const record = (index: number): Uint8Array =>
  table.subarray(RECORD_LENGTH * index, RECORD_LENGTH * (index + 1));

globalThis.gc?.();
const before = process.memoryUsage().rss;
const start = processorTime();
const root = COMMITMENTS[method](count, record);
const ms = processorTime() - start;
// `maxRSS` is in kilobytes on every platform.
const peak = 1024 * process.resourceUsage().maxRSS;
process.send!({ ms, bytes: peak - before, resident: peak, root: toHex(root) });
process.disconnect();
