import { expect, it } from 'vitest';
import { TaskTracker } from '../../../src/node/oprf/context.js';

it('starts no step that was queued behind a failing one, and reports the failure once', async () => {
  const events: unknown[] = [];
  const tracker = new TaskTracker((failure) => events.push(failure));
  const serialized = tracker.serializer();
  const failure = new Error('the disk is full');
  void serialized(() => Promise.reject(failure));
  await expect(serialized(() => events.push('second step'))).rejects.toBe(failure);
  expect(events).toEqual([failure]);
});
