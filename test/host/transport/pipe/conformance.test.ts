import { describe, it } from 'vitest';
import { transportConformance } from '../conformance/conformance.js';
import { type Behaviour, Broker, meddling, unreliable } from './broker.js';

describe.each<[string, Behaviour, number?]>([
  [
    'delivers synchronously, in pieces of 256 bytes',
    ({ to, bytes }, broker) => broker.deliverNow(to, bytes),
    256,
  ],
  ['loses, repeats and reorders', unreliable],
  ['also reflects, cross-delivers, truncates, replays and forges', meddling],
])('over a pipe that %s', (_, behaviour, maxPieceBytes) => {
  let broker: Broker;
  for (const { name, run } of transportConformance({ pipe: (mailbox) => broker.pipe(mailbox) }))
    it(name, () => {
      broker = new Broker(behaviour, maxPieceBytes);
      return run();
    });
});
