import { describe, expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../../src/testing/cluster.js';
import { Random } from '../../../src/virtual/random.js';
import { loadCryptography } from '../../campaign/nodes/cryptography.js';
import { SCHEMA } from '../../campaign/nodes/tables.js';

const cryptography = await loadCryptography();
const HOUR_MS = 3_600_000;

interface Outage {
  readonly seed: number;
  /** The time from each crash of east to its restart. */
  readonly downMs: number;
  readonly westReturns: boolean;
}

/**
 * Runs four nodes with the default timing under the `private` profile. For an hour, west is down and east loses power
 * whenever it has begun the epoch. Returns the view at the repair, and the time from then until north has sealed.
 */
async function afterCrashLoop({ seed, downMs, westReturns }: Outage) {
  let view = 0;
  let hasEastBegun = false;
  const cluster = new Cluster({
    ...cryptography(),
    banks: ['north', 'south', 'east', 'west'],
    terms: { schema: SCHEMA, parameters: {}, oprf: { allowances: [100, 100, 100, 100] } },
    random: new Random(seed),
    startTime: Date.UTC(2026, 0, 1),
    configOf: () => ({}),
    records: (bank) => [{ k: 1, v: bank.charCodeAt(0) }],
    onLog: (bank, _, event, fields) => {
      if (bank === 'east' && event === 'epoch begun') hasEastBegun = true;
      if (bank === 'north' && event === 'view') view = Number(fields.view);
    },
  });
  onTestFinished(() => cluster.close());
  const { scheduler } = cluster;
  const node = (bank: string) => cluster.nodes.get(bank)!;
  const isSealed = (): boolean => Boolean(node('north').read('results/000000/epoch.json'));
  for (const bank of ['north', 'south', 'east']) await node(bank).start();
  await scheduler.advance(1000);
  for (const bank of ['north', 'south']) await node(bank).handle!.requestEpoch();

  while (scheduler.now < HOUR_MS) {
    while (!hasEastBegun && scheduler.now < HOUR_MS) await scheduler.advance(10);
    await scheduler.advance(15);
    node('east').computer.crash('power');
    hasEastBegun = false;
    await scheduler.advance(downMs);
    await node('east').start();
  }
  expect(isSealed()).toBe(false);

  if (westReturns) await node('west').start();
  const repair = { at: scheduler.now, view };
  while (!isSealed() && scheduler.now < 2 * HOUR_MS) await scheduler.advance(1000);
  return { view: repair.view, waitMs: scheduler.now - repair.at };
}

describe('an epoch after a crash loop of an hour', { tags: 'long' }, () => {
  it.each<Outage>([
    { seed: 1, downMs: 110_000, westReturns: true },
    { seed: 2, downMs: 45_000, westReturns: false },
  ])('is sealed within 120 s of the repair: %j', async (outage) => {
    const { view, waitMs } = await afterCrashLoop(outage);
    expect(view).toBeGreaterThan(10);
    expect(waitMs).toBeLessThanOrEqual(120_000);
  });
});
