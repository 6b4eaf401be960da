/** Creates a simulated node's folder with the code of `concordat node init`, in place of the files that the cluster writes. */

import { sideJobs } from '../../../src/node/extensions.js';
import { genesisConfiguration } from '../../../src/node/jobs/registry.js';
import { NewNodeFolder } from '../../../src/node/setup/node-folder.js';
import { renameSync, rmSync } from '../../../src/system/files.js';
import { deferSignals } from '../../../src/system/signals.js';
import type { Cluster, SimulatedNode } from '../../../src/testing/cluster.js';
import { awaitProcess } from '../../../src/testing/handle.js';

/** Leaves a node that has never started with only its keys. The cluster will not create its state. */
export function clearFolder(node: SimulatedNode): void {
  node.computer.operate(() => {
    for (const name of ['node.json', 'manifest.json']) rmSync(node.path(name));
    renameSync(node.path('keystore.json'), node.path(`${node.name}.keystore.json`));
  });
  node.statedLog = undefined;
}

/** Begins the setup of a node that reads `data.csv`. Call it inside the node's process. */
export const newFolderOf = (node: SimulatedNode): NewNodeFolder =>
  new NewNodeFolder(
    { bank: node.name, out: node.path(''), data: node.path('data.csv') },
    { exchange: node.path('exchange'), onStatus() {} },
  );

/** Creates a node's folder for the cluster's first manifest, without replication. */
export async function initFolder(cluster: Cluster, node: SimulatedNode): Promise<void> {
  // The setup would otherwise print a command's last words when the test's process is stopped.
  deferSignals(() => '');
  // The setup imports these modules, which takes real time.
  await cluster.scheduler.hold(sideJobs);
  const genesis = genesisConfiguration(cluster.generations[0]!.manifest);
  const agreed = {
    transport: 'custom',
    peers: undefined,
    epochs: { gatherMs: 5000 },
    replication: undefined,
    proofKeys: undefined,
  };
  const { process } = node.computer;
  await awaitProcess(
    process,
    process.enter(async () => newFolderOf(node).finish(genesis, agreed)),
  );
}
