/** A script for a crash that few seeds reach: between setting a lost log aside and creating its replacement. */

import { deepStrictEqual } from 'node:assert/strict';
import { rmSync } from '../../../src/system/files.js';
import { Cluster } from '../../../src/testing/cluster.js';
import { Random } from '../../../src/virtual/random.js';
import type { Cryptography } from './cryptography.js';
import { MACHINE } from './replication-client.js';
import { DELTA, PERIOD_MS } from './scenario.js';
import { SCHEMA, tableOf } from './tables.js';

/** Rejects if the bank fails when its operator repeats `--log lost` under a successor manifest. */
export async function interruptRecovery(cryptography: Cryptography): Promise<void> {
  const failures: unknown[] = [];
  const cluster = new Cluster({
    ...cryptography(),
    banks: ['a', 'b', 'c', 'd'],
    random: new Random(1),
    startTime: Date.UTC(2030, 0, 1),
    terms: { schema: SCHEMA, parameters: { delta: DELTA, statistics: 'none' } },
    configOf: () => ({}),
    records: () => tableOf(0),
    machine: MACHINE,
    onLog: (_bank, _level, event, { code }) => event === 'failed' && failures.push(code),
  });
  try {
    const nodes = [...cluster.nodes.values()];
    const successor = cluster.prepareSuccessor({ rotate: ['d'] });
    for (const node of nodes) node.consentTo(successor);
    await Promise.all(nodes.map((node) => node.start()));
    for (let epoch = 0; epoch < 2; epoch++) {
      await Promise.all(nodes.map(({ handle }) => handle!.requestEpoch()));
      await cluster.scheduler.advance(PERIOD_MS);
    }
    const node = nodes[0]!;
    node.replaceDisk(node.backUp());
    node.computer.operate(() => rmSync(node.path('state/from-1/log')));
    const handle = await node.start();
    await cluster.scheduler.advance(PERIOD_MS);
    deepStrictEqual(failures, [], `recovery: the bank fails with ${failures}`);
    deepStrictEqual(handle.status().epoch, 2);
  } finally {
    await cluster.close();
  }
}
