import { isTable } from '../../../data/schema/schema.js';
import { loadSqlite } from '../../../host/storage/sqlite.js';
import type { SideJob } from '../../../node/service/consortium-rules.js';
import {
  type CheckedConfig,
  type Inspection,
  type InspectOptions,
  isUsable,
} from '../../../node/service/inspection.js';
import type { Job, JobContext } from '../../../node/service/job.js';
import { configurationAt } from '../../../protocol/model/seal/reconfiguration-document.js';
import type { StateMachine } from '../core/operations/state-machine.js';
import { ReplicationJob } from './job.js';
import { logFirstEpoch } from './log-reconfiguration.js';
import {
  expectReplicaIntact,
  hasReplica,
  loadMachine,
  markReplicaNew,
  type ReplicaFiles,
  replicaFiles,
} from './node-replication.js';

/** The state machine of a log that orders only the banks' consents to a new manifest. */
const NO_OPERATIONS: StateMachine = { kinds: {}, execute: () => undefined };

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
async function inspectReplication({
  checked,
  consortium,
  options,
}: Inspection): Promise<(context: JobContext) => Job> {
  const { replication } = checked.valid;
  const file = replication?.machine;
  // Without a table, the manifest changes through the log, so a consortium that only takes decisions runs one
  // too.
  const first =
    replication && consortium && configurationAt(consortium, logFirstEpoch(consortium, { replication }));
  const needsLog = first && !isTable(first.manifest.schema);
  if (!file && !needsLog) return (context) => new ReplicationJob(context, undefined);
  await checked.check('replication', loadSqlite);
  const { directory } = checked.valid;
  if (directory && consortium) await checkReplica(checked, replicaFiles(directory, consortium), options);
  const machine = file ? await checked.check('replication.machine', () => loadMachine(file)) : NO_OPERATIONS;
  return (context) => new ReplicationJob(context, machine);
}

/** Checks that the replica's store is there, unless the operator has stated why it is not. */
async function checkReplica(
  checked: CheckedConfig,
  files: ReplicaFiles,
  { log, thorough }: InspectOptions,
): Promise<void> {
  if (!log && !hasReplica(files) && isUsable(checked, 'directory')) {
    checked.report(
      'directory',
      `${files.store} is missing or empty: start once with --log new if this bank has never run the replicated log, else with --log lost`,
    );
  }
  // A node that starts finds this when it opens the store.
  if (thorough) await checked.check('directory', () => expectReplicaIntact(files.store));
}
