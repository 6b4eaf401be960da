/**
 * The invitation: a public file that tells a joining bank all it needs to know about the consortium. The
 * manifests in it verify themselves. The joining bank must still compare the ids with the members, because
 * anybody can create a consortium.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { manifestDocument, readManifest } from '../../consortium/manifest/documents.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { asInput } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { genesisConfiguration } from '../jobs/registry.js';
import {
  address,
  CheckedFile,
  configSchema,
  epochsSchema,
  type NodeConfig,
  replicationSchema,
  strictSection,
} from '../service/config.js';
import {
  type ConsortiumConfiguration,
  configurationsUpTo,
  nextConfiguration,
  reconfigurationFile,
} from '../service/reconfiguration.js';

const FORMAT = 'concordat-invitation';

/** The services that a consortium's nodes may run beside epochs. */
const SERVICES = ['decisions', 'log'] as const;

const invitationSchema = strictSection({
  format: v.literal(FORMAT, `must be ${FORMAT}`),
  version: v.literal(1, 'must be 1'),
  roles: v.array(v.string(), 'must be a list of roles'),
  services: v.array(v.picklist(SERVICES), `must be a list of ${SERVICES.join(', ')}`),
  peers: v.record(v.string(), address, 'must be an object of addresses by bank'),
  transport: configSchema.entries.transport,
  epochs: strictSection({ cron: epochsSchema.entries.cron, timezone: epochsSchema.entries.timezone }),
  logFirstEpoch: replicationSchema.entries.firstEpoch,
  genesis: v.unknown(),
  reconfigurations: v.array(v.unknown(), 'must be a list'),
});

/** Returns the path of the invitation in the exchange folder of a change. */
export const invitationFile = (exchange: string): string => join(exchange, 'invitation.json');

/** Returns the path at which members publish the signed reconfiguration for the joining bank. */
export const admissionFile = (exchange: string): string => join(exchange, 'reconfiguration.json');

/** Returns the invitation that a member writes for a bank that gets these roles. */
export function invitationDocument(
  config: NodeConfig,
  inForce: ConsortiumConfiguration,
  roles: readonly string[],
): object {
  const [genesis, ...later] = configurationsUpTo(inForce);
  const configured = { decisions: config.replication, log: config.replication?.machine };
  return {
    format: FORMAT,
    version: 1,
    roles,
    services: SERVICES.filter((service) => configured[service]),
    peers: { [config.bank]: config.listen, ...config.peers },
    transport: config.transport,
    epochs: { cron: config.epochs.cron, timezone: config.epochs.timezone },
    logFirstEpoch: config.replication?.firstEpoch,
    genesis: manifestDocument(genesis!.manifest),
    reconfigurations: later.map(({ chain }) => readJson(reconfigurationFile(config.successors, chain.epoch))),
  };
}

/**
 * Reads an invitation, and verifies the chain of manifests in it.
 * @throws `INPUT_UNREADABLE`, `USAGE_INVALID`
 */
export function readInvitation(file: string, suite: Suite) {
  const invitation = new CheckedFile(file, invitationSchema).orThrow();
  let inForce = genesisConfiguration(asInput(file, () => readManifest(invitation.genesis, suite)));
  for (const json of invitation.reconfigurations) inForce = nextConfiguration(inForce, json, file, suite);
  return { ...invitation, inForce };
}
