import { expect, it } from 'vitest';
import { SerialQueue } from '../../src/system/serial-queue.js';

it('starts a task only when the one before it has ended, even if that one fails', async () => {
  const queue = new SerialQueue();
  const events: string[] = [];
  const first = queue.run(async () => {
    await new Promise(setImmediate);
    events.push('first');
    throw new Error('failed');
  });
  const second = queue.run(() => events.push('second'));
  await queue.settled();
  expect(events).toEqual(['first', 'second']);
  await expect(first).rejects.toThrow('failed');
  expect(await second).toBe(2);
});
