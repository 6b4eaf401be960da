import { loadSqlite } from '../../host/storage/sqlite.js';
import type { SideJob } from '../../node/service/consortium-rules.js';
import {
  type CheckedConfig,
  type Inspection,
  type InspectOptions,
  isUsable,
} from '../../node/service/inspection.js';
import type { Job, JobContext } from '../../node/service/job.js';
import { ReplicationJob } from './job.js';
import {
  expectReplicaNotTruncated,
  hasReplica,
  loadMachine,
  markReplicaNew,
  replicaFile,
} from './node-replication.js';

/** The setup of the log and the decisions. */
export const REPLICATION: SideJob = {
  async expectNodeTerms({ replication }) {
    if (!replication?.machine) return;
    loadSqlite();
    await loadMachine(replication.machine);
  },
  createState(directory, { replication }) {
    if (replication) markReplicaNew(directory);
  },
  inspect: inspectReplication,
};

/** Checks the `replication` section, and returns the function that creates the job. */
async function inspectReplication({ checked, options }: Inspection): Promise<(context: JobContext) => Job> {
  const file = checked.valid.replication?.machine;
  if (!file) return (context) => new ReplicationJob(context, undefined);
  await checked.check('replication', loadSqlite);
  await checkReplica(checked, options);
  const machine = await checked.check('replication.machine', () => loadMachine(file));
  return (context) => new ReplicationJob(context, machine);
}

/** Checks that the replica's store is there, unless the operator has stated why it is not. */
export async function checkReplica(checked: CheckedConfig, { log, thorough }: InspectOptions): Promise<void> {
  const { directory } = checked.valid;
  if (directory && !log && !hasReplica(directory) && isUsable(checked, 'directory'))
    checked.report(
      'directory',
      `${replicaFile(directory)} is missing or empty: start once with --log new if this bank has never run the replicated log, else with --log lost`,
    );
  // A node that starts finds this when it opens the store.
  if (directory && thorough) await checked.check('directory', () => expectReplicaNotTruncated(directory));
}
