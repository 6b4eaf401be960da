import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { ResultWriter } from '../../../src/node/results/result-writer.js';
import { ledgerAt } from '../../extensions/ledger/cli/breaks-fixture.js';
import { expectMode } from '../../platform.js';
import { bankFiles } from '../../report/files/bank-files.js';
import { BANKS, founded, freeAddresses, KEYS, until } from '../service/world.js';
import { EmbeddedWorld } from './embedded-world.js';

const schema = defineSchema({
  name: 'x',
  version: 1,
  absence: 'vote',
  key: ['k'],
  fields: { k: { type: 'integer' }, v: { type: 'string' } },
});
const BREAKS = 1000;
const TOKEN = 'x'.repeat(43);

/** Returns a bank's row: most keys are outvoted at d, and some are unresolved, or held by only one or two banks. */
function rowsOf(bank: string, k: number) {
  if (k < 970) return [{ k, v: bank === 'd' ? 'wrong' : 'right' }];
  if (k < 980) return [{ k, v: 'ab'.includes(bank) ? 'one' : 'other' }];
  return (k < 990 ? 'cd' : 'd').includes(bank) ? [{ k, v: 'rare' }] : [];
}

it('an unchanged epoch with 1,000 open breaks keeps at most 10 kB, and pruning keeps seals and ledger', {
  tags: 'long',
  timeout: 300_000,
}, async () => {
  const world = new EmbeddedWorld();
  const added = vi.spyOn(ResultWriter.prototype, 'add');
  onTestFinished(async () => {
    added.mockRestore();
    await world.closeAll();
    world.remove();
  });
  await world.configure();
  const [listen] = await freeAddresses(1);
  world.secret('a/token', TOKEN);
  world.alter('a/node.json', { http: { listen, tokenFile: 'token' } });
  const manifest = manifestDocument(founded(KEYS, schema));
  for (const bank of BANKS) world.write(`${bank}/manifest.json`, manifest);
  const open = async () => {
    for (const bank of BANKS)
      await world.open(bank, {
        records: () => Array.from({ length: BREAKS }, (_, k) => rowsOf(bank, k)).flat(),
      });
  };
  /** Sums a closed bank's files, except those of the current epoch, which the next one replaces. */
  const keptBytes = (bank: string): number =>
    readdirSync(world.at(bank), { recursive: true, encoding: 'utf8' })
      .filter((name) => /^results|^state.(breaks|from-0.(bases|history)$)/.test(name))
      .map((name) => statSync(world.at(`${bank}/${name}`)))
      .reduce((sum, stats) => sum + (stats.isFile() ? stats.size : 0), 0);

  await open();
  await world.seal(0);
  // A table's second epoch is the first in which a break has a past, so it stores each break once more.
  await world.seal(1);
  await world.closeAll();
  const before = BANKS.map(keptBytes);
  await open();
  expect((await world.seal(2)).map(({ breaks }) => breaks!.length)).toEqual(BANKS.map(() => BREAKS));
  await world.closeAll();
  for (const [i, bank] of BANKS.entries())
    expect.soft(keptBytes(bank) - before[i]!).toBeLessThanOrEqual(10_000);

  const ledger = await ledgerAt(world.at('d/node.json'));
  const { id } = ledger.breaks().find(({ key }) => key === '0')!;
  for (const bank of 'ad') world.alter(`${bank}/node.json`, { keepResults: 1 });
  await open();
  await world.seal(3);
  const [last] = await world.seal(4);
  await until(() => [...'ad'].every((bank) => !existsSync(world.at(`${bank}/results/000003`))));
  for (const each of [await ledger.refresh(), await ledgerAt(world.at('d/node.json'))]) {
    expect(each.row(id)).toMatchObject({ first: 0, age: 5 });
    expect(each.verify()).toMatchObject({ seals: 5, missing: 0 });
  }

  const [direct] = added.mock.calls.find(([{ bank, sealed }]) => bank === 'a' && sealed.epoch === 4)!;
  const ids = direct.sealed.outcome!.breaks.map((each) => Buffer.from(each.id).toString('hex'));
  expect(last!.breaks!.map((each) => each.keyId).sort()).toEqual(ids.sort());
  const files = bankFiles(direct);
  const headers = { authorization: `Bearer ${TOKEN}` };
  for (const name of ['breaks.csv', 'explain.jsonl', 'report.html']) {
    const served = await (await fetch(`http://${listen}/epochs/4/${name}`, { headers })).text();
    expect(served === [...files.get(name)!].join(''), name).toBe(true);
  }
  expectMode(world.at('a/state/breaks/node.sqlite'), 0, 0o077);

  await world.closeAll();
  rmSync(world.at('a/results/observations'), { recursive: true });
  await expect(ledgerAt(world.at('a/node.json'))).rejects.toThrow('restore that folder');
});
