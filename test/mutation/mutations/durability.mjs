// @ts-check

/** @typedef {import('../mutation.js').Mutation} Mutation */

/**
 * Returns a mutation of one edit under `src/replication`, which a scripted attack on the log must catch.
 * @param {{ name: string, fault: string, guarantee: string, file: string, find: string, replace: string, attack: string, alarm?: RegExp }} mutation
 * @returns {Mutation}
 */
const scripted = ({ file, find, replace, alarm = /^broken:/, ...rest }) => ({
  ...rest,
  edits: [{ file: `replication/core/${file}`, find, replace }],
  campaign: 'log',
  alarm,
});

const POWER_FAILURE = 'an answered operation survives a power failure';

/**
 * Faults in what is synced, and when.
 *
 * @type {readonly Mutation[]}
 */
export const durability = [
  scripted({
    name: 'linear-votes-not-synced',
    fault: 'sends votes without syncing them',
    guarantee: 'total order: a power failure makes it forget a vote that it has sent',
    file: 'linear/context.ts',
    find: '!RECOVERABLE.has(record.type)',
    replace: 'false',
    attack: POWER_FAILURE,
    alarm: /^error:.* of this replica that its log/,
  }),
  scripted({
    name: 'linear-lock-not-synced',
    fault: 'sends its commit vote without syncing its lock',
    guarantee: 'total order: after a power failure a timeout hides a decided block',
    file: 'linear/context.ts',
    find: '!RECOVERABLE.has(record.type)',
    replace: "record.type === 'proposal'",
    attack: 'batches that arrive together',
  }),
  scripted({
    name: 'pbft-votes-not-synced',
    fault: 'sends votes without syncing them',
    guarantee: 'total order: a power failure makes it forget a vote that it has sent',
    file: 'pbft/wal.ts',
    find: '!RECOVERABLE.has(record.type)',
    replace: 'false',
    attack: POWER_FAILURE,
    alarm: /^error:.* of this replica that its log/,
  }),
  scripted({
    name: 'pbft-prepared-not-synced',
    fault: 'sends its commit without syncing the prepare certificate',
    guarantee: 'total order: after a power failure a view change hides a decided payload',
    file: 'pbft/wal.ts',
    find: "new Set(['decided', 'stable'])",
    replace: "new Set(['decided', 'stable', 'prepared'])",
    attack: 'every voting phase',
  }),
  scripted({
    name: 'raft-entries-not-synced',
    fault: 'acknowledges entries without syncing them',
    guarantee: 'an acknowledged operation is lost in a power failure',
    file: 'raft/wal.ts',
    find: "record.type !== 'committed'",
    replace: "record.type !== 'committed' && record.type !== 'entries'",
    attack: 'every voting phase',
  }),
  scripted({
    name: 'checkpoint-not-synced',
    fault: 'votes for a checkpoint without syncing its state',
    guarantee: 'state transfer: peers discard their logs for a state that nobody has',
    file: 'log/replica.ts',
    find: 'this.#outbox.requireSync(); this.#onCheckpoint(',
    replace: 'this.#onCheckpoint(',
    attack: 'a checkpoint is durable',
  }),
  scripted({
    name: 'recovered-log-not-synced',
    fault: 'acts on log records that a killed process wrote but did not sync',
    guarantee: 'total order: a later power failure makes it forget a vote that it has sent',
    file: 'log/replica.ts',
    find: 'this.#outbox.requireSync(); this.#stepEngine(input);',
    replace: 'this.#stepEngine(input);',
    attack: 'a restarted replica syncs',
  }),
  scripted({
    name: 'log-not-replayed',
    fault: 'serves its last checkpoint after a restart, before it has executed the later entries again',
    guarantee: 'a read after a restart misses an acknowledged operation',
    file: 'host/hosted-replica.ts',
    find: 'this.#replay();',
    replace: '',
    attack: 'a killed replica',
  }),
  scripted({
    name: 'raft-commit-index-not-logged',
    fault: 'does not log its commit index',
    guarantee: 'a read after a restart misses an acknowledged operation',
    file: 'raft/delivery.ts',
    find: 'this.wal.setCommitted(this.#committed);',
    replace: '',
    attack: 'a killed replica',
  }),
];
