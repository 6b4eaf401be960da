import { rmSync } from 'node:fs';
import { pino } from 'pino';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { withStateFile } from '../../../src/host/storage/state-file.js';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { NodeLog } from '../../../src/node/service/logger.js';
import { NodeService } from '../../../src/node/service/service.js';
import { Bank } from '../../../src/protocol/bank/bank.js';
import { BANKS, MANIFEST, until, World } from './world.js';

const DAY = 86_400_000;
/** Every day at noon, by a clock that the tests move. */
const DAILY = { cron: '0 12 * * *' };
/** The files have the real time, which is years behind that clock. */
const SETTINGS = {
  data: { source: 'data.csv', maxAgeSeconds: null },
  epochs: { ...DAILY, gatherMs: 600_000 },
};
const FIRST_NOON = Date.UTC(2031, 4, 5, 12);

let world: World;
let offset = 0;
beforeEach(() => {
  world = new World();
  const { now } = Date;
  vi.spyOn(Date, 'now').mockImplementation(() => now() + offset);
  setClock(FIRST_NOON - DAY / 4);
});
afterEach(async ({ task }) => {
  await world.halt();
  vi.restoreAllMocks();
  world.remove();
  if (task.result?.state === 'fail') console.log(world.lines.map((line) => JSON.stringify(line)).join('\n'));
});

function setClock(time: number): void {
  offset += time - Date.now();
}

function exportBalance(banks: Iterable<string>, balance: string): void {
  for (const bank of banks) world.write(`${bank}/data.csv`, `k,v\n1,${balance}\n`);
}

/** Checks that all banks seal the run of this time with this balance, that nobody dissents, and that they say so. */
async function expectSealed(time: number, balance: string): Promise<void> {
  await world.sealed(BANKS, 0);
  const run = { run: time, scheduled: new Date(time).toJSON() };
  for (const bank of BANKS) {
    expect(world.json(`${bank}/results/000000/epoch.json`)).toMatchObject(run);
    expect(world.lines).toContainEqual(expect.objectContaining({ bank, msg: 'epoch sealed', ...run }));
  }
  expect(world.table('a', 0)).toBe(`k,v\n1,${balance}\n`);
  expect(world.report('a', 0, 'breaks.csv').trim().split('\n')).toHaveLength(1);
}

describe('a state file', () => {
  it.each(['run', 'barrier'])('is reported with the remedy if its entry "%s" is invalid', async (name) => {
    await world.configure();
    const { setup } = await inspectNode(world.at('a/node.json'), { log: 'new' });
    withStateFile(world.at('a/state'), (state) =>
      state.setPieces(`${name}/${toHex(MANIFEST.consortiumId)}`, [Uint8Array.of(0)]),
    );
    const service = new NodeService(setup!, new NodeLog(pino({ enabled: false })), { log: 'new' });
    await expect(service.run()).rejects.toThrow('node.sqlite: it is truncated or damaged; remove it');
  });
});

describe('records that waited for a quorum', () => {
  it('are not sealed days later, when one export was late and another bank died', async () => {
    // The three banks that are ready must still be waiting for d when c dies.
    await world.configure(SETTINGS);
    exportBalance('abc', 'old');
    rmSync(world.at('d/data.csv'));
    await world.start(BANKS, { log: 'new' });
    setClock(FIRST_NOON);
    await world.said('abc', 'waiting');
    await world.said('d', 'records unreadable');
    await world.halt('c');

    setClock(FIRST_NOON + 3 * DAY);
    const nextAt = (bank: string) => world.nodes.get(bank)!.service.monitor.status().nextAt?.getTime();
    await until(() => [...'abd'].every((bank) => nextAt(bank) === FIRST_NOON + 4 * DAY));
    exportBalance(BANKS, 'new');
    await world.start('c');
    await expectSealed(FIRST_NOON + 3 * DAY, 'new');
  });

  it('are withdrawn by banks that began the epoch and then lost touch', async () => {
    await world.configure(SETTINGS);
    exportBalance(BANKS, 'old');
    // The banks begin, and the leader commits, but no message of the epoch gets through.
    let isCutOff = true;
    const { step } = Bank.prototype;
    const inputs = vi.spyOn(Bank.prototype, 'step').mockImplementation(function (this: Bank, input) {
      const effects = step.call(this, input);
      return isCutOff ? { ...effects, send: [] } : effects;
    }).mock.calls;
    await world.start(BANKS, { log: 'new' });
    setClock(FIRST_NOON);
    await world.said(BANKS, 'epoch begun');

    for (const bank of BANKS) rmSync(world.at(`${bank}/data.csv`));
    setClock(FIRST_NOON + DAY);
    await world.said(BANKS, 'records withdrawn');
    await until(() => inputs.filter(([{ type }]) => type === 'withdraw').length === BANKS.length);
    // One bank also restarts, and must not go back to the records that it has stored.
    await world.halt('d');
    await world.start('d');
    isCutOff = false;
    exportBalance(BANKS, 'new');
    await expectSealed(FIRST_NOON + DAY, 'new');
  });
});
