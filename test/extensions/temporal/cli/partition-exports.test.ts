import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import {
  describeEarlierEpoch,
  exportWarnings,
} from '../../../../src/extensions/temporal/cli/partition-exports.js';
import { epochFolder } from '../../../../src/node/results/folders.js';
import type { NodeConfig } from '../../../../src/node/service/config.js';
import { reconfigurationFile } from '../../../../src/node/service/reconfiguration.js';
import { Folder } from '../../../cli/folder.js';

const AFTER_ALL_FILES = new Date('2200-01-01T00:00Z');

/** Returns a bank of two partitions that has these exports, each given as `EPOCH-PARTITION`. */
function bankWith(exports: readonly string[], name = '{epoch}') {
  const folder = new Folder();
  onTestFinished(() => folder.remove());
  for (const each of exports) folder.write(`${each}.csv`, '');
  const configs = [0, 1].map((partition) => ({
    data: { source: folder.at(`${name}-${partition}.csv`) },
    results: folder.at(`results-${partition}`),
    successors: folder.path,
  })) as NodeConfig[];
  const seal = (partition: number, epoch: number) =>
    mkdirSync(epochFolder(configs[partition]!.results, epoch), { recursive: true });
  const named = (epoch: number, cut = AFTER_ALL_FILES) =>
    exportWarnings(configs, epoch, cut).flatMap((line) => /(\w+-\d)\.csv/.exec(line)?.[1] ?? []);
  return { folder, configs, seal, named };
}

it('the missing export of every open epoch is named, with its epoch and a remedy', () => {
  const { configs, seal, named } = bankWith(['1-0', '2-0', '2-1']);
  seal(0, 0);
  expect(named(2)).toEqual(['0-1', '1-1']);
  expect(exportWarnings(configs, 2, AFTER_ALL_FILES)).toEqual([
    expect.stringMatching(/partition 1 is missing.* epoch 0\./),
    expect.stringMatching(/partition 1 is missing.* epoch 1\./),
    expect.stringContaining('--cut'),
  ]);
  seal(1, 1);
  expect(exportWarnings(configs, 2, AFTER_ALL_FILES)).toEqual([]);
});

it('an export that is later than the cut is named, unless its epoch is sealed', () => {
  const { folder, seal, named } = bankWith(['0-0', '0-1']);
  const written = statSync(folder.at('0-1.csv')).ctimeMs;
  expect(named(0, new Date(Math.ceil(written)))).toEqual([]);
  seal(0, 0);
  expect(named(0, new Date(Math.floor(written) - 1))).toEqual(['0-1']);
  expect(named(0, new Date(1000))).toEqual(['0-1']);
});

it('a bank that has just been admitted needs no export of an earlier epoch', () => {
  const { folder, configs, named } = bankWith(['5-0', '5-1', '6-0', '6-1']);
  writeFileSync(reconfigurationFile(folder.path, 5), '{}');
  expect([named(5), named(6)]).toEqual([[], []]);
  expect(describeEarlierEpoch(configs[0]!, 5)).toBeNull();
  expect(describeEarlierEpoch(configs[0]!, 6)).toMatch(/epoch 5, .*5-0\.csv$/);
});

it('a machine without the exports of this epoch gets no warning', () => {
  expect(bankWith([]).named(1)).toEqual([]);
});

it('an export that serves all epochs is named once, however far the epoch is', () => {
  expect(bankWith(['all-0'], 'all').named(Number.MAX_SAFE_INTEGER)).toEqual(['all-1']);
});
