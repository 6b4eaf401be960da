import { brotliCompressSync, constants } from 'node:zlib';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type NaiveOptions, runNaive } from '../../../src/sim/baseline/naive.js';
import { runCompressedNaive } from '../../../src/sim/baseline/naive-compressed.js';
import { NaiveMessages } from '../../../src/sim/baseline/naive-messages.js';
import { generate } from '../../../src/sim/datasets/generate.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { Random } from '../../../src/virtual/random.js';

const { datasets } = generate({
  banks: 4,
  records: 100,
  divergence: 0.1,
  honest: [0, 1, 2],
  random: new Random(1),
});
const broadcast = (more: Partial<NaiveOptions> = {}): NaiveOptions => ({
  datasets,
  faults: 1,
  network: networkPreset('synchronous', { banks: 4 }),
  random: new Random(1),
  ...more,
});
afterEach(() => vi.restoreAllMocks());

describe('naive broadcast, compressed', () => {
  it('counts each sent dataset at its Brotli size, and the digests uncompressed', () => {
    const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 14 };
    const bankDatasets = datasets.slice(1).flatMap((dataset) => new NaiveMessages().recordMessages(dataset));
    const saved = bankDatasets.reduce(
      (sum, dataset) => sum + dataset.length - brotliCompressSync(dataset, { params }).length,
      0,
    );
    expect(runCompressedNaive(broadcast({ silent: [0] }))?.bytes).toBe(
      runNaive(broadcast({ silent: [0] })).bytes - 3 * saved,
    );
  });

  it('has no figure on a host without brotli', () => {
    vi.spyOn(process, 'getBuiltinModule').mockReturnValue(undefined);
    expect(runCompressedNaive(broadcast())).toBeNull();
  });
});
