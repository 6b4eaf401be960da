import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { afterAll, expect, it } from 'vitest';
import { manifestDocument } from '../../../src/consortium/manifest/documents.js';
import { BankStore } from '../../../src/node/storage/store.js';
import { consortium, Net } from '../../protocol/fixtures/network.js';
import { concordat } from '../built.js';

const cwd = mkdtempSync(`${tmpdir()}/concordat-log-`);
afterAll(() => rmSync(cwd, { recursive: true }));

it('a store is verified while it is open, and a damaged one is reported and left unchanged', async () => {
  const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
  const { manifest } = fixture;
  writeFileSync(`${cwd}/manifest.json`, JSON.stringify(manifestDocument(manifest)));
  const net = new Net(fixture);
  for (let epoch = 0; epoch < 3; epoch++) net.start().run();
  const store = await BankStore.open({ directory: cwd, manifest, bank: 'bank-0', log: 'new' });
  for (const sealed of net.output(0, 'sealed')) await store.appendSeal(sealed);
  await store.advance(net.banks[0]!.next, []);
  const log = (verb: string, bank = 'bank-0') =>
    concordat(cwd, 'log', verb, '.', '--manifest=manifest.json', `--bank=${bank}`);
  expect(await log('verify')).toMatchObject({ code: 0, stdout: expect.stringContaining('seals: 3') });
  await store.close();
  expect((await log('verify', 'bank-1')).code).toBe(2);
  const sound = readFileSync(`${cwd}/history`);
  const rotten = Buffer.from(sound.with(200, sound[200]! ^ 1));
  writeFileSync(`${cwd}/history`, rotten);
  expect([(await log('verify')).code, readFileSync(`${cwd}/history`)]).toEqual([1, rotten]);
});
