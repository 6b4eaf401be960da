/**
 * The choice of the jobs. A manifest's schema decides the kind of a consortium, and the kind decides which
 * jobs its nodes run. Commands that run no node need only the rules, so the jobs are imported on use.
 */

import { genesisChain } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Schema } from '../../data/schema/schema-types.js';
import { throwUsageError } from '../../system/errors.js';
import { OTHER_KINDS, sideJobs } from '../extensions.js';
import { TABLE_RULES } from '../reconciliation/rules.js';
import type { ConsortiumRules } from '../service/consortium-rules.js';
import type { Inspection } from '../service/inspection.js';
import type { CreateJobs, Job, JobContext } from '../service/job.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';

/** A kind of consortium: its rules, and the jobs of its nodes. */
interface ConsortiumKind extends ConsortiumRules {
  /** Reports what the jobs lack in a node's configuration, and returns the function that creates them. */
  inspect(inspection: Inspection): Promise<CreateJobs>;
}

/** The kind that reconciles a table, and may also run the side jobs. */
export const TABLE: ConsortiumKind = {
  ...TABLE_RULES,
  async inspect(inspection) {
    const { inspectReconciliation, inspectWithoutTable } = await import('../reconciliation/inspect.js');
    const others: ((context: JobContext) => Job)[] = [];
    for (const job of await sideJobs()) others.push(await job.inspect(inspection));
    const main = this.takesRecords
      ? await inspectReconciliation(inspection)
      : inspectWithoutTable(inspection);
    return (context) => [main(context), ...others.map((create) => create(context))];
  },
};

const KINDS: readonly ConsortiumKind[] = [
  TABLE,
  // A consortium without a table has the jobs of one, because a successor may add it.
  ...OTHER_KINDS.map((rules) => ({ ...TABLE, ...rules })),
];

/** Returns the kind of a consortium with this schema. */
export const kindOf = (schema: Schema): ConsortiumKind =>
  KINDS.find((kind) => kind.isFor(schema)) ?? throwUsageError('no job is registered for this kind of schema');

/** Returns the configuration of a genesis manifest. */
export const genesisConfiguration = (manifest: Manifest): ConsortiumConfiguration => ({
  manifest,
  chain: genesisChain(manifest),
  successionOf: ({ schema }) => kindOf(schema).succession,
});
