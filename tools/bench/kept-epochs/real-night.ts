/** Starts the only bank of a simulated consortium on the real disk and clock, and lets it seal one epoch. */

import { equal } from 'node:assert/strict';
import { join } from 'node:path';
import { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { type LinkStatus, OWN_TRANSPORT, type TransportFactory } from '../../../src/host/transport/types.js';
import { openBank } from '../../../src/node/bank/open-bank.js';
import { suiteLoader } from '../../../src/node/jobs/inspect.js';
import { keystores } from '../../../src/node/service/keyring.js';
import type { Facility } from '../../../src/system/platform.js';
import type { Cluster } from '../../../src/testing/cluster.js';
import { withSubstitutes } from '../../../src/testing/scheduler.js';
import { processorTime } from '../measure.js';
import { recordsOf } from './simulated-history.js';

const NO_PEERS: TransportFactory = {
  [OWN_TRANSPORT]: true,
  links: () => ({
    start: async () => {},
    send() {},
    stop: async () => {},
    status: () => ({ listening: null, handshakes: 0, peers: [], refusals: {} as LinkStatus['refusals'] }),
  }),
};

/** Returns the processor time until the bank is in service, and from then until it has the epoch's result. */
export function runNight(cluster: Cluster, folder: string, epoch: number) {
  // The folder has the simulated signatures and the unencrypted keys of the cluster.
  const substitutes = new Map<Facility<unknown>, unknown>([
    [suiteLoader, async () => cluster.options.suite],
    [keystores, () => async () => new BankSecrets(cluster.keysOf('a/0').secrets)],
  ]);

  return withSubstitutes(substitutes, async () => {
    const began = processorTime();
    const bank = await openBank({
      config: join(folder, 'node.json'),
      records: () => recordsOf('a', epoch),
      transport: NO_PEERS,
    });
    try {
      const opened = processorTime();
      equal(await bank.requestEpoch(), epoch);
      equal((await bank.result(epoch)).state, 'complete');
      const sealed = processorTime();

      // The figures would mean nothing if the oldest epoch had been deleted.
      await bank.receipt({ epoch: 0, key: { id: 1 } });
      return { startMs: opened - began, epochMs: sealed - opened };
    } finally {
      await bank.close();
    }
  });
}
