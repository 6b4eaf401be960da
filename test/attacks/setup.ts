// Mistakes of an operator that the setup must refuse, on simulated computers.

import { isConcordatError } from '../../src/errors/error.js';
import { Cluster } from '../../src/testing/cluster.js';
import { Random } from '../../src/virtual/random.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';
import { loseFiles } from '../campaign/nodes/files.js';
import { clearFolder, initFolder } from '../campaign/nodes/new-folder.js';
import { createRecoverable, RecoveryAttempt } from '../campaign/nodes/recovery-attempt.js';
import { MACHINE } from '../campaign/nodes/replication-client.js';
import { SCHEMA, tableOf } from '../campaign/nodes/tables.js';
import { attackTitled, once } from './attack.js';

const cryptography = once(loadCryptography);

/** Rejects with `violation` if the command succeeds, and with its own error if that is not the expected refusal. */
async function expectRefusal(command: Promise<unknown>, refusal: string, violation: string): Promise<void> {
  try {
    await command;
  } catch (error) {
    if (isConcordatError(error, 'USAGE_INVALID') && error.message.includes(refusal)) return;
    throw error;
  }
  throw new Error(violation);
}

async function repeatSetup(cluster: Cluster, lost: RegExp, refusal: string): Promise<void> {
  const node = cluster.nodes.get('a')!;
  clearFolder(node);
  await initFolder(cluster, node);
  loseFiles(node, lost);
  await expectRefusal(
    initFolder(cluster, node),
    refusal,
    'integrity: a lost log is replaced by an empty one',
  );
}

/** The attacks by title. Each gets a cluster of one bank, which has not started. */
export const SETUP_ATTACKS: Readonly<Record<string, (cluster: Cluster) => Promise<void>>> = {
  'a setup is repeated without the log and the configuration': (cluster) =>
    repeatSetup(cluster, /^(state|node\.json)/, 'has a manifest and no log'),
  'a setup is repeated without the log and the manifest': (cluster) =>
    repeatSetup(cluster, /^(state|manifest\.json)/, 'so this bank is set up'),
  async 'a recovery of a replicated log is prepared without --end-log'(cluster) {
    const node = cluster.nodes.get('a')!;
    await node.start();
    node.computer.crash('kill');
    const attempt = new RecoveryAttempt(cluster);
    const unasked = attempt.prepare('a', { from: 1, endLog: false });
    await expectRefusal(
      unasked,
      'Give --end-log',
      'durability: a recovery that ends the log is prepared without consent',
    );
    await attempt.prepare('a', { from: 1, endLog: true });
  },
};

/** Runs an attack, and rejects if it breaks a rule. */
export async function attack(title: string): Promise<void> {
  const cluster = new Cluster({
    ...(await cryptography())(),
    banks: ['a'],
    deal: createRecoverable,
    random: new Random(1),
    startTime: Date.UTC(2030, 0, 1),
    terms: { schema: SCHEMA, parameters: { statistics: 'none' } },
    configOf: () => ({}),
    records: () => tableOf(0),
    machine: MACHINE,
  });
  await attackTitled(SETUP_ATTACKS, title)(cluster).finally(() => cluster.close());
}
