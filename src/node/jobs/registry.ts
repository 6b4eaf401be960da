/**
 * The registration of the jobs. A manifest's schema decides the kind of a consortium, and the kind decides which jobs
 * its nodes run. Commands that run no node need only the rules, so the jobs are imported on use.
 */

import { genesisChain } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Schema } from '../../data/schema/schema-types.js';
import { MATCHING_RULES } from '../../matching/node/terms.js';
import { LOG_RULES } from '../../replication/node/rules.js';
import { usageError } from '../../system/errors.js';
import type { readBookFiles, readTableFiles } from '../datasets/tables.js';
import type { LedgerOptions } from '../ledger/contract.js';
import type { Ledger } from '../ledger/ledger.js';
import { TABLE_RULES } from '../reconciliation/rules.js';
import type { ConsortiumRules, SideJob } from '../service/consortium-rules.js';
import type { Inspection } from '../service/inspection.js';
import type { CreateJobs, Job, JobContext } from '../service/job.js';
import type { ConsortiumConfiguration } from '../service/reconfiguration.js';

/** A kind of consortium: its rules, and the jobs of its nodes. */
interface ConsortiumKind extends ConsortiumRules {
  /** Reports what the jobs lack in a node's configuration, and returns the function that creates them. */
  inspect(inspection: Inspection): Promise<CreateJobs>;
  /** Imports the function that reads the banks' files for the main job. */
  fileReader(): Promise<typeof readTableFiles | typeof readBookFiles>;
  /** Creates the break ledger over the results of the main job. */
  createLedger(options: LedgerOptions): Promise<Ledger>;
}

/** The jobs that may run beside reconciliation. */
const SIDE_JOBS: readonly (() => Promise<SideJob>)[] = [
  async () => (await import('../../replication/node/inspect.js')).REPLICATION,
];

/** Imports the jobs that may run beside reconciliation. */
export const sideJobs = (): Promise<SideJob[]> => Promise.all(SIDE_JOBS.map((load) => load()));

/** The kind that reconciles a table, and may also run the side jobs. */
export const TABLE: ConsortiumKind = {
  ...TABLE_RULES,
  fileReader: async () => (await import('../datasets/tables.js')).readTableFiles,
  async inspect(inspection) {
    const { inspectReconciliation, inspectWithoutTable } = await import('../reconciliation/inspect.js');
    const others: ((context: JobContext) => Job)[] = [];
    for (const job of await sideJobs()) others.push(await job.inspect(inspection));
    const main = this.takesRecords
      ? await inspectReconciliation(inspection)
      : inspectWithoutTable(inspection);
    return (context) => [main(context), ...others.map((create) => create(context))];
  },
  async createLedger(options) {
    const { EpochLedger } = await import('../ledger/epoch-ledger.js');
    return new EpochLedger(options);
  },
};

const KINDS: readonly ConsortiumKind[] = [
  TABLE,
  {
    ...MATCHING_RULES,
    fileReader: async () => (await import('../datasets/tables.js')).readBookFiles,
    async inspect(inspection) {
      const { inspectMatching } = await import('../../matching/node/inspect.js');
      return inspectMatching(inspection);
    },
    async createLedger(options) {
      const { PeriodLedger } = await import('../../matching/node/period-ledger.js');
      return new PeriodLedger(options);
    },
  },
  // A consortium that only runs the log and decisions has the jobs of a table, because a successor may add one.
  { ...TABLE, ...LOG_RULES },
];

/** Returns the kind of a consortium with this schema. */
export const kindOf = (schema: Schema): ConsortiumKind =>
  KINDS.find((kind) => kind.isFor(schema)) ?? usageError('no job is registered for this kind of schema');

/**
 * Checks that a manifest with one schema can be followed by one with the other.
 * @throws `USAGE_INVALID`
 */
export function expectCanSucceed(before: Schema, after: Schema): void {
  for (const schema of [before, after]) kindOf(schema).succession.expectPossible?.(before, after);
}

/** Returns the configuration of a genesis manifest. */
export const genesisConfiguration = (manifest: Manifest): ConsortiumConfiguration => ({
  manifest,
  chain: genesisChain(manifest),
  successionOf: ({ schema }) => kindOf(schema).succession,
});
