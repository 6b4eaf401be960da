/**
 * Keeps consortia off the older protocols, which have known faults. A node opens their folders and finishes
 * their epochs, but creates no consortium and begins no epoch under them.
 */

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { PROTOCOL_VERSION } from '../../consortium/manifest/protocol-version.js';
import { throwUsageError } from '../../system/errors.js';
import { facility } from '../../system/platform.js';
import { shellQuoted } from '../../system/shell.js';
import type { NodeSetup } from './job.js';
import { bankFolder, partitionConfig } from './partition-nodes.js';

/** The protocols that are in use. Only tests add an older one, in order to act as an earlier release. */
export const currentProtocols = facility(new Set([PROTOCOL_VERSION]));

/** Returns whether a manifest must move to the newest protocol. One without a table has no epochs. */
export const mustUpgrade = ({ hasTable, protocol }: Manifest): boolean =>
  hasTable && !currentProtocols().has(protocol);

/** The fact that a node reports for as long as its manifest must upgrade. */
export const OLDER_PROTOCOL = 'the manifest has an older protocol, under which this release begins no epoch';

/** Returns the action that follows {@link OLDER_PROTOCOL}. */
export const upgradeAction = (command = `concordat node change --protocol ${PROTOCOL_VERSION}`): string =>
  [
    `Every operator runs \`${command}\`, which keeps the table.`,
    `A program passes terms: { protocol: ${PROTOCOL_VERSION} } to changeConsortium instead.`,
    'See docs/guides/upgrade.md',
  ].join(' ');

/** The fact and the action together. */
export const UPGRADE_ADVICE = `${OLDER_PROTOCOL}. ${upgradeAction()}`;

/**
 * Returns the command with which a bank moves to the newest protocol, or null if it need not.
 * @param file the path of the node's `node.json`
 */
export function upgradeCommand({ config, consortium: inForce }: NodeSetup, file: string): string | null {
  const { manifest } = inForce;
  if (!mustUpgrade(manifest)) return null;

  // All partitions change together, through the first.
  const isFurther = Boolean(manifest.schema.partition?.index);
  const changing = isFurther ? partitionConfig(bankFolder({ config, inForce }), 0) : file;
  return `concordat node change --config ${shellQuoted(changing)} --protocol ${PROTOCOL_VERSION}`;
}

/**
 * Checks the protocol of a first manifest for which this bank has yet to reveal its share.
 * @throws `USAGE_INVALID`
 */
export function expectCurrentProtocol(protocol: number): void {
  if (currentProtocols().has(protocol)) return;
  throwUsageError(
    [
      `the term "protocol" is ${protocol}, but this release creates a consortium only with protocol ${PROTOCOL_VERSION}.`,
      'Leave the term out, and install this release at all banks',
    ].join(' '),
  );
}
