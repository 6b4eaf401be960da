// A feed that is late, dead or ahead of a run. The bank must vote only for its table as of the run's time.

import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { claimsOf } from '../../../src/data/base/claims.js';
import { FedTable } from '../../../src/node/feeds/fed-table.js';
import { ProgramFeed } from '../../../src/node/feeds/program-feed.js';
import { datasetOf, schema, type Table, tableOf } from '../../node/feeds/tables.js';

const HOUR_MS = 3_600_000;
const thisHour = (): number => Date.now() - (Date.now() % HOUR_MS);

/** Returns the table for which a bank votes in a run after one call of `apply`, or null if it sits out. */
async function voteAfter(changedAt: number, watermark: number, run: number): Promise<Table | null> {
  const base = memoryBases({ schema, oprf: null }).empty;
  const feed = new ProgramFeed();
  const table = new FedTable(feed, {
    schema,
    lateAfterMs: HOUR_MS,
    checkEveryMs: HOUR_MS,
    readWhole: async () => claimsOf(base, datasetOf({ 1: 'old' })),
    report: () => {},
  });
  feed.apply(schema, [{ upsert: { k: 1, v: 'new' }, at: new Date(changedAt) }], new Date(watermark));
  const controller = new AbortController();
  const reading = table.read(run, base, controller.signal).then(
    ({ claims }) => tableOf(claims),
    () => null,
  );
  // The read needs no IO, so it has ended by the next turn unless it waits for the feed.
  await nextTurn();
  controller.abort();
  await table.close();
  return reading;
}

const ATTACKS: Readonly<Record<string, () => Promise<void>>> = {
  async 'a feed stops before the run'() {
    const run = thisHour() - HOUR_MS;
    assert.equal(await voteAfter(run - 2, run - 1, run), null, 'a dead feed votes');
    assert.deepEqual(await voteAfter(run - 2, run, run), { 1: 'new' }, 'a live feed does not vote');
  },
  async 'a feed promises the future and dies'() {
    const run = thisHour() + 2 * HOUR_MS;
    assert.equal(await voteAfter(thisHour(), run, run), null, 'a dead feed votes');
  },
  async 'a feed is ahead of the run'() {
    const run = thisHour() - HOUR_MS;
    assert.deepEqual(await voteAfter(run + 1, run + 2, run), { 1: 'old' }, 'a later change votes');
  },
};

/** Runs an attack, and rejects if it breaks a rule. */
export const attack = (title: string): Promise<void> => ATTACKS[title]!();
