// The last release candidate sends a heartbeat every 30 s, answers none, and closes a link on which nothing arrives.
// These tests mix it with this release: first whole nodes, and then hours of their links on a fake clock.

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { LinkLayer } from '../host/transport/simulated-network.js';
import { costOf, HOUR, linkedPair, MINUTE, pass, SECOND } from '../host/transport/simulated-pair.isolated.js';
import { until } from '../node/service/world.js';
import { CANDIDATE, usePreviousRelease } from './previous-release.js';
import {
  awaitEvent,
  bundled,
  createHourlyConsortium,
  firstHour,
  HOUR_MS,
  logged,
  NEW,
  nodes,
  replaceText,
  sealOf,
  setClock,
  startNode,
  stopNode,
  useStory,
} from './story.js';

const OLD = bundled(CANDIDATE);
/** Two banks tolerate no fault, so every seal needs both releases. */
const PAIR = ['north', 'south'];

describe('a node of the last candidate and one of this release', { tags: 'long', timeout: 300_000 }, () => {
  useStory(CANDIDATE);

  async function expectSeal(epoch: number): Promise<void> {
    await until(() => [...nodes.values()].every((node) => logged('link up', [node]).length > 0));
    const time = firstHour + (epoch + 1) * HOUR_MS;
    replaceText('export.csv', `account,balance\n1,10\n2,${epoch}\n`, time);
    setClock(time);
    await awaitEvent('results written', epoch);
    for (const bank of PAIR) {
      expect(sealOf(bank, epoch)).toMatchObject({
        inputs: PAIR,
        resultRoot: sealOf('north', epoch).resultRoot,
      });
    }
  }

  it('seal in a consortium that the candidate has created', async () => {
    await createHourlyConsortium(OLD, PAIR, { profile: 'shared' });
    await Promise.all([startNode(OLD, 'north'), startNode(NEW, 'south')]);
    await expectSeal(0);
  });

  it('seal after one has upgraded and the other has rolled back', async () => {
    await Promise.all(PAIR.map(stopNode));
    await Promise.all([startNode(NEW, 'north'), startNode(OLD, 'south')]);
    await expectSeal(1);
    expect([...logged('evidence'), ...logged('message refused')]).toEqual([]);
  });
});

describe.each(['a', 'b'] as const)(
  'a link whose bank %s runs the last candidate',
  { tags: 'long' },
  (old) => {
    usePreviousRelease(CANDIDATE);

    async function mixedPair(...[changes]: Parameters<typeof linkedPair>) {
      const load = (name: string) => import(pathToFileURL(join(CANDIDATE.dist, 'host/transport', name)).href);
      const layer: LinkLayer = { ...(await load('link-transport.js')), ...(await load('port.js')) };
      return linkedPair(changes, { [old]: { layer } });
    }

    it('stays up through idle hours, for no more bytes than before, and then delivers', async () => {
      const { path, a, b } = await mixedPair();
      const { kB, connections } = await costOf(path, 3 * HOUR);
      // Each direction has a heartbeat of 89 bytes every 30 s, and TCP's acknowledgement of the other's.
      expect(kB).toBeLessThanOrEqual(Math.ceil((2880 * (89 + 66)) / 1000));
      a.send(1);
      b.send(2);
      await pass(SECOND);
      expect([connections, a.received, b.received, a.events, b.events]).toEqual([0, [2], [1], [], []]);
    });

    it('keeps its connection while messages take minutes, although the candidate answers no part of them', async () => {
      const { path, a, b } = await mixedPair({ bytesPerSecond: 4000 });
      for (const end of [a, b]) {
        end.send(1_000_000);
        await pass(5 * MINUTE);
      }
      expect([a.received, b.received, path.opened]).toEqual([[1_000_000], [1_000_000], []]);
    });

    it('replaces a dead connection within 130 s, as before', async () => {
      const { path, a, b } = await mixedPair();
      path.drop();
      a.send(1);
      b.send(2);
      await pass(130 * SECOND);
      expect([a.received, b.received]).toEqual([[2], [1]]);
    });

    it('goes down at this release if the path drops its large packets', async () => {
      const { a, b } = await mixedPair({ maxBytes: 1400 });
      const sender = old === 'a' ? b : a;
      sender.send(2000);
      await pass(5 * MINUTE);
      expect(sender.peer().reason).toBe('unacknowledged');
    });
  },
);
