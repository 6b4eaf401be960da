import { resolve } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { writeOutcome } from '../../../src/cli/outcome/outcome-files.js';
import { issue, sealedTable, toldReceipt } from '../../../src/cli/receipt/actions.js';
import { signaturesJson } from '../../../src/cli/receipt/result-files.js';
import { Folder } from '../../cli/folder.js';
import { consortium, Net } from '../fixtures/network.js';
import { proving } from '../proving/proving-fixture.js';

const load = (path: string) => import(/* @vite-ignore */ resolve(import.meta.dirname, '../../..', path));
const source = (path: string) => load(`src/${path}.ts`);
const attacks: Record<string, () => string[]> = await (
  await load('test/planted/witnessing.mjs')
).witnessAttacks(source);
const { c, suite, secrets, plain, under } = await (await load('test/planted/tagged-world.mjs')).taggedWorlds(
  source,
);
const { manifest, run, tagged, transcript } = under(5n);
const askNodeForTag = vi.hoisted(() => vi.fn());
vi.mock('../../../src/cli/receipt/ask-node.js', () => ({ askNodeForTag }));

describe('an epoch under tags', () => {
  it.each(Object.keys(attacks))('withstands the attack: %s', (name) => expect(attacks[name]!()).toEqual([]));

  it('is sealed after as many delays as one without', async () => {
    const times = [];
    for (const guessing of [undefined, manifest.guessing]) {
      const fixture = await consortium(4, 1, { guessing });
      const books = [0, 0, 1, 1].map((i) => fixture.datasets[i]!);
      const net = new Net(fixture, { datasets: guessing ? books.map((book) => tagged(book)) : books });
      expect(
        net
          .start()
          .run(9000, () => net.sealed([0, 1, 2, 3]))
          .sealed([0, 1, 2, 3]),
      ).toBe(true);
      times.push(net.now);
    }
    expect(times[1]).toBe(times[0]);
  });

  it('has the statistics of every bank proven', async () => {
    const fixture = await proving({}, { guessing: manifest.guessing });
    const net = new Net(fixture, { datasets: fixture.datasets.map((book) => tagged(book)) }).start().run();
    expect(net.output(0, 'sealed')[0]!.proofs!.map(({ state }) => state)).toEqual(Array(4).fill('proven'));
  });

  it('leaves files that verify, and receipts that tell of what was left out', async () => {
    const folder = new Folder();
    const quiet = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
    onTestFinished(() => {
      quiet.mockRestore();
      folder.remove();
    });
    const [sealed] = run(['1111', '1122', '3333', '4445'], {
      instead: { 1: [[plain(0).digest, null]] },
    }).sealed;
    const { seal } = sealed;
    writeOutcome(folder.at('o'), { manifest, bank: 'a', sealed });
    folder.write('o/manifest.json', JSON.stringify(c.manifestDocument(manifest)));
    const signatures = [0, 1, 2, 3].flatMap(
      (bank) => c.signRoot(manifest, seal, bank, secrets[bank], suite) ?? [],
    );
    folder.write('o/signers.json', signaturesJson(manifest.banks, signatures));
    const verified = () => sealedTable(manifest, seal, folder.at('o/reconciled.csv'));
    expect(verified().rows).toBe(4);
    expect(JSON.parse(folder.text('o/seal.json')).leftOut).toEqual([{ bank: 'b', records: 1 }]);

    const out = folder.at('receipt.json');
    const said = async (key: string, flags = {}) => {
      await issue(folder.at('o'), { key: [key], absent: true, out, ...flags });
      return toldReceipt(manifest, JSON.parse(folder.text('receipt.json')), suite).verdict;
    };
    askNodeForTag.mockImplementation((_, digest) => transcript(digest));
    expect(await said('1', { node: 'node.json' })).toMatch(/present$/);
    await expect(said('9')).rejects.toThrow('--node');
    for (const flags of [{ node: 'node.json' }, { tag: out }])
      expect(await said('9', flags)).toContain('absent, but 1 of the inputs');
    expect(askNodeForTag).toHaveBeenCalledOnce();

    const tree = JSON.parse(folder.text('o/tree.json'));
    for (const lie of [
      { incomplete: undefined },
      { witnesses: undefined },
      { witnesses: tree.witnesses.toReversed() },
    ]) {
      folder.write('o/tree.json', JSON.stringify({ ...tree, ...lie }));
      expect(verified).toThrow('not the result');
    }
  });
});
