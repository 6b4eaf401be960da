/** Reads a simulated node's files from outside, as its operator or an auditor would. */

import type { Suite } from '../../../src/consortium/signing/suite.js';
import { genesisConfiguration } from '../../../src/node/jobs/registry.js';
import { readConfig } from '../../../src/node/service/config.js';
import { latestConfiguration, readManifestFile } from '../../../src/node/service/reconfiguration.js';
import type { StoppedNode } from '../../../src/node/setup/recovery-position.js';
import type { SimulatedNode } from '../../../src/testing/cluster.js';
import { DiskFile, findEntry, setEntry, syncEntry } from '../../../src/testing/disk.js';

/** Returns the content of every file at or below a path, by its path in the node's folder. */
export function filesOf(node: SimulatedNode, path = ''): Map<string, Buffer> {
  const entry = findEntry(node.computer.disk, node.path(path));
  if (entry instanceof DiskFile) return new Map([[path, entry.content]]);
  const names = [...(entry?.entries.keys() ?? [])];
  return new Map(names.flatMap((name) => [...filesOf(node, path ? `${path}/${name}` : name)]));
}

/** Kills a node, and deletes each file or folder whose whole path the pattern matches. */
export function loseFiles(node: SimulatedNode, pattern: RegExp): void {
  node.computer.crash('kill');
  const paths = new Set([...filesOf(node).keys()].flatMap((path) => pattern.exec(path)?.[0] ?? []));
  for (const path of paths) setEntry(node.computer.disk, node.path(path), undefined);
  syncEntry(node.computer.disk);
}

/** Reads a node's configuration and manifests as `readNode` does, but with the simulation's suite. */
export const readSimulatedNode = (node: SimulatedNode, suite: Suite): StoppedNode =>
  node.computer.operate(() => {
    const config = readConfig(node.path('node.json')).orThrow();
    const genesis = genesisConfiguration(readManifestFile(config.manifest, suite));
    return { config, suite, consortium: latestConfiguration(genesis, config.successors, suite) };
  });
