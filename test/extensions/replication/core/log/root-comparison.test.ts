import { expect, it } from 'vitest';
import { RootComparison } from '../../../../../src/extensions/replication/core/log/root-comparison.js';

it('asks silent peers for their roots with growing pauses, and at once about the next checkpoint', () => {
  const asked: number[] = [];
  let tick = 0;
  const roots = new RootComparison(0, 4, 1, {
    send: (to) => void (to === 1 && asked.push(tick)),
    suspected: () => {},
  });
  roots.onCheckpoint({ index: 1, root: new Uint8Array(32) });
  for (; tick < 24; tick++) roots.tick();
  roots.onStable(1);
  roots.onCheckpoint({ index: 2, root: new Uint8Array(32) });
  for (; tick < 26; tick++) roots.tick();
  expect(asked).toEqual([1, 3, 7, 15, 23, 25]);
});
