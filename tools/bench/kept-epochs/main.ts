// Measures what a node pays in disk and start-up for keeping all its epochs.
//
//   npm run bench -- kept-epochs [EPOCHS=10000]
import { ok } from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadCryptography } from '../../../test/campaign/nodes/cryptography.js';
import { describeHost } from '../machine.js';
import { median } from '../measure.js';
import { duration } from '../table.js';
import { runNight } from './real-night.js';
import { ROWS, SimulatedHistory } from './simulated-history.js';

const DEFAULT_EPOCHS = 10_000;
/** The epochs of the short histories. */
const FEW_EPOCHS = 50;
const NIGHTS = 5;

const epochs = Number(process.argv[3] ?? DEFAULT_EPOCHS);
ok(Number.isInteger(epochs) && epochs > FEW_EPOCHS, `EPOCHS must be a whole number above ${FEW_EPOCHS}`);

console.error(describeHost());
const cryptography = await loadCryptography();

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(2)} MB`;

/** Returns the bytes in a folder's files, and those of the blocks that they and the folders take. */
function sizeOf(folder: string): { content: number; blocks: number } {
  const size = { content: 0, blocks: 0 };
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const stats = statSync(join(folder, name));
    if (stats.isFile()) size.content += stats.size;
    size.blocks += 512 * stats.blocks;
  }
  return size;
}

/** Lets some banks seal a number of epochs, and returns the table's row about the first of them. */
async function measure(banks: string, kept: number): Promise<string> {
  const history = new SimulatedHistory(banks, cryptography);
  const { size } = history.cluster.nodes;
  console.error(`sealing ${kept} epochs among ${size}`);
  await history.seal(kept);

  const root = mkdtempSync(join(tmpdir(), 'concordat-kept-'));
  try {
    const folder = join(root, 'a');
    history.copyTo(folder);
    const results = sizeOf(join(folder, 'results'));
    const state = sizeOf(join(folder, 'state'));
    const disk = [results.content, state.content, results.blocks + state.blocks].map(megabytes);

    // Only a bank without peers can run on the real disk. The first night warms the compiler up.
    const nights = [];
    for (let night = 0; size === 1 && night <= NIGHTS; night++) {
      nights.push(await runNight(history.cluster, folder, kept + night));
    }
    const timed = nights.slice(1);
    const times = (['startMs', 'epochMs'] as const).map((part) =>
      timed.length > 0 ? duration(median(timed.map((night) => night[part]))) : '',
    );
    return `| ${[size, kept.toLocaleString('en-US'), ...disk, ...times].join(' | ')} |`;
  } finally {
    rmSync(root, { recursive: true });
    await history.cluster.close();
  }
}

const rows = [await measure('abcd', FEW_EPOCHS), await measure('a', FEW_EPOCHS), await measure('a', epochs)];

console.log(`A node without \`keepResults\` and \`keepEpochs\` has sealed a table of ${ROWS} rows, one of which changes in each epoch. Among four banks that row is also a break.
The epochs ran in virtual time with simulated signatures, and the node's folder was then copied to the real disk, with its databases compacted. There the node starts, and seals
one more epoch. Times are processor times, as medians of ${NIGHTS} runs with a warm file cache, without loading the program or decrypting its keys.

| banks | kept epochs | results | state | disk blocks | start-up | first epoch |
| --: | --: | --: | --: | --: | --: | --: |
${rows.join('\n')}`);
