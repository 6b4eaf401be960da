/**
 * The registration of the jobs. A manifest's schema decides the kind of a consortium, and the kind decides which jobs
 * its nodes run. Commands that run no node need only the rules, so the jobs are imported on use.
 */

import { genesisChain } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { isTable } from '../../data/schema/schema.js';
import type { Schema } from '../../data/schema/schema-types.js';
import { isMatching, MATCHING_RULES } from '../../matching/node/terms.js';
import { LOG_RULES } from '../../replication/node/rules.js';
import { TABLE_RULES } from '../reconciliation/rules.js';
import type { ConsortiumRules } from '../service/consortium-rules.js';
import type { Inspection } from '../service/inspection.js';
import type { CreateJobs } from '../service/job.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';

/** A kind of consortium: its rules, and the jobs of its nodes. */
interface ConsortiumKind extends ConsortiumRules {
  /** Reports what the jobs lack in a node's configuration, and returns the function that creates them. */
  inspect(inspection: Inspection): Promise<CreateJobs>;
}

/** The kind that reconciles a table, and may also run the log and decisions. */
export const TABLE: ConsortiumKind = {
  ...TABLE_RULES,
  async inspect(inspection) {
    const { inspectReplication } = await import('../../replication/node/inspect.js');
    const { inspectReconciliation } = await import('../reconciliation/inspect.js');
    const replication = await inspectReplication(inspection);
    const reconciliation = await inspectReconciliation(inspection);
    return (context) => [reconciliation(context), replication(context)];
  },
};

/** The kind that only runs the log and decisions. It has the same jobs, because a successor may add a table. */
const LOG: ConsortiumKind = {
  ...LOG_RULES,
  async inspect(inspection) {
    const { inspectReplication } = await import('../../replication/node/inspect.js');
    const { inspectWithoutTable } = await import('../reconciliation/inspect.js');
    const replication = await inspectReplication(inspection);
    const reconciliation = inspectWithoutTable(inspection);
    return (context) => [reconciliation(context), replication(context)];
  },
};

/** The kind that matches bilaterally, and runs the log with a state machine of its own. */
const MATCHING: ConsortiumKind = {
  ...MATCHING_RULES,
  async inspect(inspection) {
    const { inspectMatching } = await import('../../matching/node/inspect.js');
    return inspectMatching(inspection);
  },
};

/** Returns the kind of a consortium with this schema. */
export function kindOf(schema: Schema): ConsortiumKind {
  if (isMatching(schema)) return MATCHING;
  if (!isTable(schema)) return LOG;
  return TABLE;
}

/**
 * Checks that manifests with these schemas can take part in a reconfiguration.
 * @throws `USAGE_INVALID`
 */
export function expectCanSucceed(...schemas: readonly Schema[]): void {
  for (const schema of schemas) kindOf(schema).succession.expectPossible?.();
}

/** Returns the configuration of a genesis manifest. */
export const genesisConfiguration = (manifest: Manifest): ConsortiumConfiguration => ({
  manifest,
  chain: genesisChain(manifest),
  earlierEpochs: [],
  successionOf: ({ schema }) => kindOf(schema).succession,
});
