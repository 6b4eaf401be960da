import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { defineSchema } from '../../src/data/definition/schema-json.js';
import { openBank } from '../../src/node/bank/open-bank.js';
import { runOnce } from '../../src/node/bank/run-once.js';
import type { EpochResult, OpenBankOptions } from '../../src/node/bank/types.js';
import { EmbeddedWorld, ROWS } from '../node/bank/embedded-world.js';
import { TableCluster } from '../node/bank/table-cluster.js';
import { BANKS } from '../node/service/world.js';
import { transpiled } from './consumer.js';
import { blocksOf, textOf } from './documents.js';
import { Installed } from './installed.js';

/** A nightly program whose one row has the number of the night. It prints what it gets. */
const PROGRAM = `
import { runOnce } from 'concordat/node';

const [config, night] = process.argv.slice(2);
const { epoch, seal, isClean, rows } = await runOnce({
  config,
  records: () => [{ k: 1, v: night }],
  writeAheadLog: night === '1' ? 'new' : undefined,
});
const values = [];
for await (const { v } of rows) values.push(v);
console.log(JSON.stringify({ epoch, inputs: seal.inputs.toSorted(), isClean, values }));
`;

it('four processes call runOnce on three nights, and the one that misses the second is an input on the third', {
  tags: 'long',
  timeout: 300_000,
}, async () => {
  const project = new Installed();
  const world = new EmbeddedWorld();
  const ending = new AbortController();
  onTestFinished(() => {
    ending.abort();
    project.remove();
    world.remove();
  });
  await world.configure();
  const program = project.write('nightly.mjs', PROGRAM);

  async function runNight(night: number, banks: readonly string[], epochs: object): Promise<unknown[]> {
    const runs = banks.map(async (bank) => {
      world.alter(`${bank}/node.json`, { epochs });
      const args = [program, world.at(`${bank}/node.json`), String(night)];
      const { stdout } = await promisify(execFile)(process.execPath, args, { signal: ending.signal });
      return JSON.parse(stdout);
    });
    return Promise.all(runs);
  }

  const first = { epoch: 0, inputs: BANKS, isClean: true, values: ['1'] };
  expect(await runNight(1, BANKS, {})).toEqual(BANKS.map(() => first));
  // By default the others would wait 15 minutes for the absent bank.
  const present = BANKS.slice(0, 3);
  const second = { epoch: 1, inputs: present, isClean: false, values: ['2'] };
  expect(await runNight(2, present, { gatherMs: 100 })).toEqual(present.map(() => second));
  const third = { epoch: 2, inputs: BANKS, isClean: true, values: ['3'] };
  expect(await runNight(3, BANKS, {})).toEqual(BANKS.map(() => third));
});

const AsyncFunction = (async () => {}).constructor as FunctionConstructor;
const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, balance: { type: 'integer' } },
});

const NIGHTLY = 'docs/guides/lifecycle.md#run-only-at-night';
const MIRROR = 'docs/guides/database.md#mirror-the-table-in-a-program';

/** Returns the block of a section that has this text. */
const codeWith = (section: string, text: string): string =>
  blocksOf(textOf(section)).find(({ code }) => code.includes(text))!.code;

it('the guide’s recipe gives a crashed program its sealed rows once, while the other banks are gone', async () => {
  const world = new EmbeddedWorld();
  onTestFinished(() => world.remove());
  await world.configure();
  const records = () => ROWS;
  const runNight = () =>
    Promise.all(BANKS.map((bank) => runOnce({ config: world.at(`${bank}/node.json`), records })));
  const handled: unknown[] = [];
  const scope = {
    openBank: (options: OpenBankOptions) => openBank({ ...options, config: world.at('a/node.json') }),
    schema: undefined,
    password: undefined,
    records,
    async handleResult({ epoch, rows }: EpochResult) {
      for await (const row of rows ?? []) handled.push({ epoch, ...row });
    },
  };
  const code = codeWith(NIGHTLY, 'lastHandledEpoch').replace(/^import .*/, '');
  const recipe = new AsyncFunction('lastHandledEpoch', ...Object.keys(scope), code);

  // A crash on the first night leaves a log, but no result.
  await world.open(BANKS);
  await world.closeAll();
  await expect(recipe(-1, ...Object.values(scope))).rejects.toMatchObject({ code: 'RESULT_UNAVAILABLE' });

  await runNight();
  for (const lastHandledEpoch of [-1, 0]) await recipe(lastHandledEpoch, ...Object.values(scope));
  expect(handled).toEqual([{ epoch: 0, ...ROWS[0] }]);
  // The recipe has closed the bank, and has left no request behind.
  expect(await runNight()).toMatchObject(BANKS.map(() => ({ epoch: 1, isClean: true })));
});

it('the guide’s mirror trusts only sealed rows after its bank was restored from an older snapshot', async () => {
  const [source] = /async function mirror.*?^}/ms.exec(transpiled(codeWith(MIRROR, 'function mirror')))!;
  const table = new Map<bigint, { id: bigint }>();
  const doubtful = new Set<bigint>();
  const mirror = new Function('table', 'doubtful', `return ${source}`)(table, doubtful);
  let rows = [{ id: 1, balance: 1 }];
  const cluster = new TableCluster({ schema, records: () => rows });
  const node = cluster.node('d');
  await cluster.start();
  await cluster.seal(0);
  const snapshot = node.backUp();

  // The copy reflects epoch 1, which the restored bank misses together with epoch 2.
  const ofEpoch1 = [
    { id: 1n, balance: 9n },
    { id: 3n, balance: 5n },
  ];
  for (const row of ofEpoch1) table.set(row.id, row);
  rows = [
    { id: 1, balance: 9 },
    { id: 3, balance: 5 },
  ];
  await cluster.seal(1);
  node.replaceDisk(snapshot);
  rows = [{ id: 1, balance: 1 }];
  await cluster.seal(2, 'abc');
  const bank = await node.start();
  await cluster.seal(3);

  const mirroring = mirror(bank, 1);
  await cluster.scheduler.advance(1000);
  await bank.close();
  await mirroring;
  expect([...table.values()].filter(({ id }) => !doubtful.has(id))).toEqual([{ id: 1n, balance: 1n }]);
});
