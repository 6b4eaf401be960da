// Records `halted.zip` and `half-signed.zip` with the build of an earlier release:
//
//   node tools/run.mjs test/formats/record-interrupted.ts BUILT_CHECKOUT test/formats/releases/VERSION

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type * as nodeModule from '../../src/node/index.js';
import { memoryTransports } from '../host/transport/memory-streams.js';
import { memoryExchange, PASSWORD, packFolders, runEpoch, TABLE_BANKS } from './banks.js';
import { haltingRows, INTERRUPTED_EPOCH, sameRows } from './interrupted.js';

const [checkout, target] = process.argv.slice(2) as [string, string];
const load = (file: string) => import(pathToFileURL(resolve(checkout, 'dist', file)).href);
const { createKeys, createConsortium, openBank }: typeof nodeModule = await load('node/index.js');
const { defineSchema } = await load('index.js');
const { secureTransport } = await load('host/transport/secure-transport.js');
const { Bank } = await load('protocol/bank/bank.js');

const fields = { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } };
const schema = defineSchema({ name: 'accounts', version: 1, absence: 'vote', key: ['account'], fields });

// The recorded runs must lie in the past wherever the tests run.
const { now } = Date;
const offset = Date.UTC(2026, 2, 2) - now();
Date.now = () => now() + offset;

/** The banks of the present recording whose cores have given each type of output in the interrupted epoch. */
const outputs = new Map<string, Set<number>>();
/** The index of the bank that never learns its own result, and so signs none. */
let unsigning = -1;
const { step } = Bank.prototype;
Bank.prototype.step = function (input: { type: string }) {
  if (input.type === 'reconciled' && this.index === unsigning)
    return { persist: [], send: [], timers: [], output: [] };
  const effects = step.call(this, input);
  for (const { type } of [input, ...effects.output])
    outputs.set(type, new Set(outputs.get(type)).add(this.index));
  return effects;
};

/** Seals the first epoch, lets `interrupt` begin the second, and packs the folders of the running nodes. */
async function record(
  archive: string,
  rowsOf: (bank: string) => Record<string, string>[],
  interrupt: (banks: nodeModule.BankHandle[]) => Promise<void>,
): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'concordat-formats-'));
  const own = (bank: string) => ({ bank, folder: join(work, bank), password: PASSWORD });
  const members = [];
  for (const bank of TABLE_BANKS)
    members.push({ bank, fingerprint: await createKeys({ ...own(bank), kdfCost: 10 }) });
  const setup = {
    exchange: memoryExchange(),
    attempt: 'first',
    banks: members,
    schema,
    epochs: { gatherMs: 2000 },
  };
  const terms = { profile: 'shared', delta: 1000, maxDifferences: 32 } as const;
  await Promise.all(TABLE_BANKS.map((bank) => createConsortium({ ...own(bank), ...setup, terms })));

  const transportOf = memoryTransports(undefined, secureTransport);
  const open = (bank: string) =>
    openBank({
      config: join(work, bank, 'node.json'),
      password: PASSWORD,
      transport: transportOf(bank),
      records: ({ epoch }) => (epoch < INTERRUPTED_EPOCH ? sameRows(epoch) : rowsOf(bank)),
    });
  const banks = await Promise.all(TABLE_BANKS.map(open));
  await runEpoch(banks, 0);
  outputs.clear();
  await interrupt(banks);
  if (outputs.has('sealed')) throw new Error(`the epoch of ${archive} is sealed`);

  writeFileSync(join(target, archive), packFolders(work, TABLE_BANKS), { flag: 'wx' });
  await Promise.all(banks.map((bank) => bank.close({ force: true })));
  rmSync(work, { recursive: true });
}

/** Waits until so many cores have had an input or an output, and then until their steps are on disk. */
async function awaitStep(type: string, count: number): Promise<void> {
  while ((outputs.get(type)?.size ?? 0) < count) await setTimeout(50);
  await setTimeout(2000);
}

await record('halted.zip', haltingRows, async (banks) => {
  await Promise.all(banks.map((bank) => bank.requestEpoch()));
  await awaitStep('too-different', 1);
});

// West is down. The other three agree, and all but east, which is first in the manifest, sign the result.
await record(
  'half-signed.zip',
  () => sameRows(INTERRUPTED_EPOCH),
  async (banks) => {
    unsigning = 0;
    await banks.at(-1)!.close();
    await Promise.all(banks.slice(0, -1).map((bank) => bank.requestEpoch()));
    await awaitStep('reconciled', 2);
  },
);
