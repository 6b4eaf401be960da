// @ts-check

/**
 * Faults in Raft and in the operations log.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const replication = [
  {
    name: 'raft-vote-not-persisted',
    fault: 'votes and enters terms without writing to its log',
    guarantee: 'total order: two leaders in one term',
    edits: [
      {
        file: 'replication/core/raft/wal.ts',
        find: 'this.persist(encode(recordCodec, record),',
        replace: "if (record.type !== 'hard-state') this.persist(encode(recordCodec, record),",
      },
    ],
    campaign: 'replication',
    settings: { replicas: 3, latencyMs: 200, pace: 0.1, healsAtMs: 60_000, crashes: 200, steps: 1000 },
    alarm: /^view:/,
  },
  {
    name: 'raft-entries-not-persisted',
    fault: 'acknowledges entries that are not in its log',
    guarantee: 'an acknowledged operation is lost',
    edits: [
      {
        file: 'replication/core/raft/wal.ts',
        find: 'this.persist(encode(recordCodec, record),',
        replace: "if (record.type !== 'entries') this.persist(encode(recordCodec, record),",
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^(order|error|acknowledged):/,
  },
  {
    name: 'raft-minority-commits',
    fault: 'commits with one replica fewer than a majority',
    guarantee: 'total order: a majority without the entry elects a leader',
    edits: [
      {
        file: 'replication/core/raft/leader.ts',
        find: '[Math.floor(replicas / 2)]!',
        replace: '[Math.floor(replicas / 2) - 1 || 0]!',
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^(order|acknowledged):/,
  },
  {
    name: 'raft-half-elects',
    fault: 'accepts the votes of half of the replicas as a majority',
    guarantee: 'total order: two leaders in one term',
    edits: [
      {
        file: 'replication/core/raft/raft.ts',
        find: 'votes > half && this.#role ===',
        replace: 'votes >= half && this.#role ===',
      },
      {
        file: 'replication/core/raft/raft.ts',
        find: 'else if (votes > half) this.#becomeLeader();',
        replace: 'else if (votes >= half) this.#becomeLeader();',
      },
    ],
    campaign: 'replication',
    settings: { replicas: 4, pace: 0.1, healsAtMs: 30_000 },
    alarm: /^order:/,
  },
  {
    name: 'raft-votes-twice',
    fault: 'votes for any candidate, even if it has already voted in the term',
    guarantee: 'total order: two leaders in one term',
    edits: [
      {
        file: 'replication/core/raft/raft.ts',
        find: 'const granted = free && upToDate &&',
        replace: 'const granted = upToDate &&',
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^(order|acknowledged):/,
  },
  {
    name: 'raft-votes-for-shorter-log',
    fault: 'votes for a candidate that lacks some of its entries',
    guarantee: 'total order: a leader without a committed entry replaces it',
    edits: [
      {
        file: 'replication/core/raft/raft.ts',
        find: 'const granted = free && upToDate &&',
        replace: 'const granted = free &&',
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^(order|acknowledged):/,
  },
  {
    name: 'raft-gap-accepted',
    fault: 'accepts entries without having the previous one',
    guarantee: 'total order: diverging logs are treated as equal',
    edits: [
      {
        file: 'replication/core/raft/raft.ts',
        find: 'if (!log.has(previous))',
        replace: 'if (log.term(previous.index) === null)',
      },
    ],
    campaign: 'replication',
    settings: {
      replicas: 3,
      clients: 3,
      submissions: 60,
      pace: 0.1,
      healsAtMs: 20_000,
      latencyMs: 200,
      interval: 100,
      message: 1,
    },
    alarm: /^(order|acknowledged):/,
  },
  {
    name: 'raft-late-message-cuts',
    fault: 'truncates its log after the previous entry, even if the message repeats a prefix of it',
    guarantee: 'durability: a late message removes entries that were acknowledged',
    edits: [
      { file: 'replication/core/raft/raft.ts', find: 'if (conflict >= 0) wal', replace: 'wal' },
      {
        file: 'replication/core/raft/raft.ts',
        find: 'previous.index + conflict, entries.slice(conflict)',
        replace: 'previous.index, entries',
      },
    ],
    campaign: 'replication',
    settings: {
      replicas: 3,
      clients: 3,
      submissions: 40,
      latencyMs: 200,
      duplicate: 0.5,
      reorder: 0.5,
      window: 256,
      message: 1,
      healsAtMs: 5000,
    },
    alarm:
      /^(order|acknowledged|termination):|^error: \d stops: the leader has this replica's acknowledgement/,
  },
  {
    name: 'raft-sent-counts-as-stored',
    fault: 'counts an entry towards a majority when it is sent, before it is acknowledged',
    guarantee: 'an acknowledged operation is lost with the leader',
    edits: [
      {
        file: 'replication/core/raft/leader.ts',
        find: '.map(({ counted }) => counted)]',
        replace: '.map(({ next }) => next - 1)]',
      },
    ],
    campaign: 'replication',
    settings: { replicas: 3, clients: 3, submissions: 40, pace: 0.1, healsAtMs: 20_000, window: 256 },
    alarm: /^(order|acknowledged):/,
  },
  {
    name: 'raft-vote-compacted-away',
    fault: 'leaves its term and vote out of the log when it is compacted',
    guarantee: 'total order: two leaders in one term',
    edits: [
      { file: 'replication/core/raft/wal.ts', find: "[{ type: 'hard-state', term, vote },", replace: '[' },
    ],
    campaign: 'replication',
    settings: {
      replicas: 3,
      latencyMs: 200,
      pace: 0.1,
      healsAtMs: 60_000,
      crashes: 200,
      steps: 1000,
      interval: 3,
    },
    alarm: /^view:/,
  },
  {
    name: 'raft-heartbeat-commits-all',
    fault: 'sends its commit index in heartbeats, whatever entries a follower has',
    guarantee: 'total order: an entry of another leader is executed',
    edits: [
      {
        file: 'replication/core/raft/leader.ts',
        find: 'match.term === 0 ? 0 : Math.min(index, committed)',
        replace: 'committed',
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^order:/,
  },
  {
    name: 'batch-executed-again',
    fault: 'executes every ordered batch, including one that it has already executed',
    guarantee: 'exactly once: an operation that a client resends is executed again',
    edits: [
      { file: 'replication/core/operations/bank-records.ts', find: 'if (known) return known;', replace: '' },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^once:/,
  },
  {
    name: 'batch-half-rolled-back',
    fault: 'keeps the effects of an atomic batch after one of its operations has failed',
    guarantee: 'rollback: a failed batch leaves changes behind',
    edits: [
      {
        file: 'replication/core/operations/outcome.ts',
        find: "transaction.end(outcomes.every(({ type }) => type === 'done'));",
        replace: 'transaction.end(true);',
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^(outcome|state):/,
  },
  {
    name: 'client-renumbers',
    fault: 'resends an operation under a new number',
    guarantee: 'exactly once: an operation whose answer was lost is executed twice',
    edits: [
      {
        file: 'replication/core/client/client.ts',
        find: 'if (reason !== null) this.#withdraw(batch, reason);',
        replace: `this.#close(batch.signed.batch.number);
    return this.#sign(this.#highest + 1, batch);`,
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^(once|linearizability):/,
  },
  {
    name: 'own-part-not-compared',
    fault: 'keeps its own part of the state without comparing it',
    guarantee: 'state transfer: a returning replica continues from a state that never existed',
    edits: [
      {
        file: 'replication/core/state/snapshot.ts',
        find: 'if (equalBytes(own.digest!, link.digest!)) {',
        replace: 'if (equalBytes(own.digest!, own.digest!)) {',
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^(state|error|checkpoint|outcome|once):/,
  },
  {
    name: 'state-released-too-early',
    fault: 'removes parts of the state that its last checkpoint needs',
    guarantee: 'state transfer: no replica can send a state to a returning one',
    edits: [
      {
        file: 'replication/core/operations/executor.ts',
        find: "names('garbage/', garbageName(index + 1)",
        replace: "names('garbage/', garbageName(index + 1000)",
      },
    ],
    campaign: 'replication',
    settings: {},
    alarm: /^(error|termination):/,
  },
];
