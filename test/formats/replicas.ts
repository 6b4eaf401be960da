// The fixture `replicas.zip` has the stores of a program's replicas, for the engines that a node never uses.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { openKeystore } from '../../src/cli/keystore.js';
import { readManifest } from '../../src/consortium/manifest/documents.js';
import { loadSuite } from '../../src/consortium/manifest/load-suite.js';
import type { StateMachine } from '../../src/extensions/replication/core/index.js';
import { SqliteStore } from '../../src/extensions/replication/node/sqlite/index.js';
import { localTransport, openReplica } from '../../src/node/index.js';
import { PAIR, PASSWORD } from './banks.js';

export const ENGINES = ['pbft', 'raft'] as const;

/** Each operation appends its payload to the state's only value, and returns that value. */
const machine: StateMachine = {
  kinds: { note: [1] },
  execute({ payload }, state) {
    const notes = Uint8Array.of(...(state.get('notes') ?? []), ...payload);
    state.set('notes', notes);
    return notes;
  },
};

/** Opens both banks' replicas on their stores in `folder`, executes one operation, and returns its outcome. */
export async function appendNote(
  folder: string,
  engine: (typeof ENGINES)[number],
  log: 'new' | 'existing',
  note: number,
) {
  const suite = await loadSuite();
  const manifest = readManifest(JSON.parse(readFileSync(join(folder, 'north/manifest.json'), 'utf8')), suite);
  const transport = localTransport();
  const members = await Promise.all(
    PAIR.map(async (bank) => {
      const keystore = join(folder, bank, `${bank}.keystore.json`);
      const secrets = await openKeystore(keystore, { password: PASSWORD }, suite.bls);
      const store = await SqliteStore.open(join(folder, bank, `${engine}.sqlite`));
      const options = { manifest, bank, secrets, machine, store, transport, engine, log };
      return { store, replica: await openReplica(options) };
    }),
  );

  try {
    const [outcome] = await members[0]!.replica.submit([{ kind: 'note', payload: Uint8Array.of(note) }]);
    return outcome;
  } finally {
    for (const { replica, store } of members) {
      await replica.close();
      store.close();
    }
  }
}
