import { describe, expect, it } from 'vitest';
import { calmWith } from '../../../../campaign/replication/calm.mjs';
import { ENGINES } from '../../../../campaign/replication/engines.js';
import { drawScenarioFor, runReplication } from '../../../../campaign/replication/run.js';

describe.each(['linear', 'pbft'])('%s on a good network', (name) => {
  const engine = ENGINES[name]!;
  const run = (seed: number, fixed: Parameters<typeof drawScenarioFor>[2]) =>
    runReplication(drawScenarioFor(engine, seed, fixed), engine);

  it('keeps an honest leader, whatever batches a bank gives to whom', () => {
    for (let seed = 1; seed <= 4; seed++) {
      const verdict = run(seed, calmWith(3, 'deposer'));
      expect(verdict, `seed ${seed}`).toMatchObject({ violations: [], views: 0 });
      expect(verdict.acted).toContain('deposer');
    }
  });

  it('replaces a leader that orders one batch at a time, just within the timeout', () => {
    expect(run(1, { ...calmWith(0, 'slow-leader'), submissions: 60 })).toMatchObject({
      violations: [],
      views: 1,
    });
  });

  it('bounds what a peer can make it send and keep', () => {
    for (let seed = 1; seed <= 4; seed++)
      expect(run(seed, { ...calmWith(3, 'amplifier'), interval: 10 }).violations, `seed ${seed}`).toEqual([]);
  });
});

it('lets a new primary propose and resend a long queue while the log is still empty', () => {
  const engine = ENGINES.pbft!;
  expect(runReplication(drawScenarioFor(engine, 20897), engine).violations).toEqual([]);
});

it('lets a follower forward the full windows of two banks while the log is still empty', () => {
  const engine = ENGINES.linear!;
  expect(runReplication(drawScenarioFor(engine, 21957), engine).violations).toEqual([]);
});

it('sees the entries that a single replica replays in a start that is interrupted', () => {
  const engine = ENGINES.linear!;
  expect(runReplication(drawScenarioFor(engine, 42692), engine).violations).toEqual([]);
});
