/** Seals many epochs on simulated computers, and copies one node's folder to the real disk. */

import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { loadSqlite } from '../../../src/host/storage/sqlite.js';
import { Cluster, type SimulatedNode } from '../../../src/testing/cluster.js';
import { DiskDirectory, type DiskEntry, directoryAt } from '../../../src/testing/disk.js';
import { Random } from '../../../src/virtual/random.js';
import type { Cryptography } from '../../../test/campaign/nodes/cryptography.js';

export const ROWS = 10;

const SCHEMA = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, balance: { type: 'integer' } },
});

/** Returns a table whose first row changes in each epoch. Bank b always has another value in that row. */
export const recordsOf = (bank: string, epoch: number) =>
  Array.from({ length: ROWS }, (_, id) => ({ id, balance: id > 0 ? 0 : 2 * epoch + Number(bank === 'b') }));

/** A consortium without any limit on what it keeps. Its banks are named by single letters. */
export class SimulatedHistory {
  readonly cluster: Cluster;

  constructor(banks: string, cryptography: Cryptography) {
    this.cluster = new Cluster({
      ...cryptography(),
      banks: [...banks],
      terms: { schema: SCHEMA, profile: 'shared', parameters: { delta: 20, statistics: 'none' } },
      random: new Random(1),
      startTime: Date.UTC(2026, 0, 1),
      configOf: () => ({}),
      records: (bank, { epoch }) => recordsOf(bank, epoch),
    });
  }

  /** Seals this many epochs, and stops the nodes. */
  async seal(epochs: number): Promise<void> {
    const handles = [];
    for (const node of this.cluster.nodes.values()) handles.push(await node.start({ until: epochs - 1 }));
    await Promise.all(handles.map(({ closed }) => closed));
  }

  /** Writes the folder of bank a to a new real folder. */
  copyTo(folder: string): void {
    const node = this.cluster.nodes.get('a')!;
    copy(node, node.path(''), directoryAt(node.computer.disk, node.path('')), folder);
  }
}

function copy(node: SimulatedNode, path: string, entry: DiskEntry, target: string): void {
  if (entry instanceof DiskDirectory) {
    mkdirSync(target, { mode: entry.mode });
    for (const [name, each] of entry.entries) copy(node, join(path, name), each, join(target, name));
  } else if (/(bases|\.sqlite)$/.test(path)) {
    // A simulated database is a journal of queries, so SQLite itself must write the real file.
    node.computer.operate(() => {
      const database = new (loadSqlite().DatabaseSync)(':memory:', { readOnly: false });
      database.prepare('ATTACH ? AS file').run(path);
      database.exec(`VACUUM file INTO '${target.replaceAll("'", "''")}'`);
      database.close();
    });
    chmodSync(target, entry.mode);
  } else {
    writeFileSync(target, entry.content, { mode: entry.mode });
  }
}
