import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ResultWriter } from '../../../src/node/results/result-writer.js';
import { Folder } from '../../cli/folder.js';
import { consortium, Net } from '../../protocol/fixtures/network.js';

const fixture = await consortium(1, 0);
const { manifest } = fixture;
const sealed = new Net(fixture).start().run().output(0, 'sealed')[0]!;

let folder: Folder;
let writer: ResultWriter;

beforeEach(() => {
  folder = new Folder();
  const config = { results: folder.at('results'), directory: folder.path, ledger: folder.at('ledger') };
  writer = new ResultWriter({ ...config, bank: manifest.banks[0]!.id, keepResults: 1 });
  writer.add({ manifest, bank: manifest.banks[0]!.id, sealed, tableEpoch: 0 }, null);
  for (const _ of writer.flush(() => {}));
});
afterEach(() => {
  writer.state.close();
  folder.remove();
});

it('a result whose rows the store has lost is written as its seal, and holds up no later one', () => {
  expect(sealed.outcome).not.toBeNull();
  expect(folder.json('results/000000/epoch.json').state).toBe('seal-only');
  expect([writer.pending, writer.progress.published]).toEqual([[], 1]);
});

it('a bank that keeps only seals prunes the bases before the current one, once it has that', () => {
  const pruneBefore = vi.fn();
  const { root } = sealed.seal.base;
  const store = { positionOf: () => 1, wasReceived: () => true };
  writer.pruner.prune(() => {});
  for (const current of [null, root, root]) writer.pruner.pruneBases([0], current, store, pruneBefore);
  expect(pruneBefore.mock.calls).toEqual([[root]]);
});
