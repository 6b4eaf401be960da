import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { concurrently } from '../../runner/bundled-cli.js';
import { BANKS, MANIFEST, World } from './world.js';

it('real nodes under --once wait for a late bank by default, and all exit with 0', async () => {
  const world = new World();
  onTestFinished(() => world.remove());
  await world.configure();
  function start(bank: string) {
    const run = concurrently(world.at(bank), 'node', '--once', '--log', 'new');
    onTestFinished(() => void run.child.kill('SIGKILL'));
    const isInService = new Promise((resolve) => {
      run.child.stdout!.on('data', (chunk) => String(chunk).includes('"in service"') && resolve(null));
    });
    return { run, started: Promise.race([isInService, run]) };
  }

  const punctual = BANKS.slice(0, 3).map(start);
  await Promise.all(punctual.map(({ started }) => started));
  // A quorum of long-running nodes would begin after 2Δ.
  await delay(4 * MANIFEST.parameters.delta);
  expect(existsSync(world.at('a/results/000000'))).toBe(false);
  await Promise.all([...punctual, start('d')].map(({ run }) => run));
  expect(world.json('a/results/000000/epoch.json')).toMatchObject({ state: 'complete', notCompared: [] });
}, 240_000);
