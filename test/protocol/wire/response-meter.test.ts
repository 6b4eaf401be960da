import { expect, it } from 'vitest';
import { Outbox } from '../../../src/consortium/machine/effects.js';
import { ResponseMeter } from '../../../src/protocol/wire/response-meter.js';
import { ResponseRateLimiter } from '../../../src/protocol/wire/response-rate-limiter.js';

it('counts an epoch once for a peer, and forgets it after ten epochs', () => {
  let epoch = 0;
  const meter = new ResponseMeter(() => epoch);
  for (epoch of [0, 0, 0, 3]) meter.onExceeded(1);
  expect(meter.demandOf(2).exceededEpochs).toBe(0);
  const counts = [];
  for (epoch of [3, 9, 10, 12, 13]) counts.push(meter.demandOf(1).exceededEpochs);
  expect(counts).toEqual([2, 2, 1, 1, 0]);
});

it('notices a peer that waits for each refill, and so is never refused', () => {
  const meter = new ResponseMeter(() => 0);
  const limiter = new ResponseRateLimiter(new Outbox(), 100, meter);
  const take = () => limiter.take({ to: 1, resource: 'draft' });
  expect([take(), take()]).toEqual([true, true]);
  expect(meter.demandOf(1).exceededEpochs).toBe(0);
  limiter.onTimer();
  expect(take()).toBe(true);
  expect(meter.demandOf(1).exceededEpochs).toBe(1);
});

it('does not count the requests with which a lagging bank polls', () => {
  const meter = new ResponseMeter(() => 0);
  const limiter = new ResponseRateLimiter(new Outbox(), 100, meter);
  const take = () => limiter.take({ to: 1, resource: 'seal', isPolling: true });
  expect([take(), take(), take()]).toEqual([true, true, false]);
  expect(meter.demandOf(1).exceededEpochs).toBe(0);
});
