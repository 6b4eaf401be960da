import { expect, it } from 'vitest';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import { SIZE, TableCluster } from './table-cluster.js';

/** The longest timeout of the OPRF client, with a margin. */
const TIMEOUT_MS = 11_000;

it('a link that comes up makes a node repeat its lost OPRF request, and only to that peer', async () => {
  const cluster = new TableCluster({ oprf: {} });
  const lostTo: number[] = [];
  cluster.node('a').wrapLinks = (links) => {
    const send = links.send.bind(links);
    links.send = (to, bytes) => {
      const isBatch = decodeFrame(bytes).channel === 'oprf' && bytes.length > 32 * SIZE;
      if (isBatch && to >= 2) lostTo.push(to);
      else send(to, bytes);
    };
    return links;
  };
  await cluster.start();
  await cluster.request(0, 'a');
  // After the fourth repetition, the pause is longer than four timeouts.
  for (let copies = 1; copies <= 5; copies++)
    await cluster.until('a', () => lostTo.filter((to) => to === 3).length >= copies);
  await cluster.scheduler.advance(TIMEOUT_MS);
  lostTo.length = 0;

  cluster.network.setCut('a', 'd', true);
  cluster.network.heal();
  await cluster.scheduler.advance(TIMEOUT_MS);
  expect(lostTo).toEqual([3]);
});
