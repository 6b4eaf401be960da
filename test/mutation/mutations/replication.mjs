/** Mistakes in Raft and in the operations log: found by running replicas and clients under crashes, partitions and bad links. */
const inReplication = (file, mistake) => ({
  campaign: 'replication',
  settings: {},
  ...mistake,
  edits: mistake.edits.map((edit) => ({ ...edit, file: `replication/${edit.file ?? file}` })),
});
const raft = (file, mistake) => inReplication(`raft/${file}`, mistake);

export const replication = [
  raft('wal.ts', {
    name: 'raft-vote-not-persisted',
    settings: { replicas: 3, latencyMs: 200, pace: 0.1, healsAtMs: 60_000, crashes: 200, steps: 1000 },
    does: 'votes, and comes to terms, without writing it into its log',
    breaks: 'total order: two leaders in one term',
    edits: [
      {
        find: '    this.persist(encode(recordCodec, record));\n',
        replace: "    if (record.type !== 'hard-state') this.persist(encode(recordCodec, record));\n",
      },
    ],
    rings: /^view:/,
  }),
  raft('wal.ts', {
    name: 'raft-entries-not-persisted',
    does: 'says that it has entries which are not in its log',
    breaks: 'an acknowledged operation is lost',
    edits: [
      {
        find: '    this.persist(encode(recordCodec, record));\n',
        replace: "    if (record.type !== 'entries') this.persist(encode(recordCodec, record));\n",
      },
    ],
    rings: /^(order|error|acknowledged):/,
  }),
  raft('leader.ts', {
    name: 'raft-minority-commits',
    does: 'commits what a majority but one has',
    breaks: 'total order: a majority without the entry elects a leader',
    edits: [{ find: '[Math.floor(replicas / 2)]!', replace: '[Math.floor(replicas / 2) - 1 || 0]!' }],
    rings: /^(order|acknowledged):/,
  }),
  raft('raft.ts', {
    name: 'raft-half-elects',
    does: 'takes half of the replicas for a majority when it counts votes',
    breaks: 'total order: two leaders in one term',
    edits: [
      { find: 'votes > half && this.#role ===', replace: 'votes >= half && this.#role ===' },
      {
        find: 'else if (votes > half) this.#becomeLeader();',
        replace: 'else if (votes >= half) this.#becomeLeader();',
      },
    ],
    rings: /^order:/,
  }),
  raft('raft.ts', {
    name: 'raft-votes-twice',
    does: 'votes for whoever asks, also when it has voted in the term',
    breaks: 'total order: two leaders in one term',
    edits: [
      { find: 'const granted = free && upToDate;', replace: 'const granted = upToDate || free === null;' },
    ],
    rings: /^(order|acknowledged):/,
  }),
  raft('raft.ts', {
    name: 'raft-votes-for-shorter-log',
    does: 'votes for who lacks entries that it has',
    breaks: 'total order: a leader without a committed entry replaces it',
    edits: [
      { find: 'const granted = free && upToDate;', replace: 'const granted = free || upToDate === null;' },
    ],
    rings: /^(order|acknowledged):/,
  }),
  raft('raft.ts', {
    name: 'raft-gap-taken',
    settings: { replicas: 3, clients: 3, submissions: 60, pace: 0.1, healsAtMs: 20_000 },
    does: 'takes entries without having the one before them',
    breaks: 'total order: logs that part are taken for equal',
    edits: [
      { find: '      if (!log.has(previous)) {', replace: '      if (log.term(previous.index) === null) {' },
    ],
    rings: /^(order|acknowledged):/,
  }),
  raft('raft.ts', {
    name: 'raft-late-message-cuts',
    does: 'replaces all after the previous entry by what a message brings, be it the same and shorter',
    breaks: 'termination: a late message cuts off what a later one has brought, again and again',
    edits: [
      { find: '      if (conflict >= 0) wal', replace: '      wal' },
      {
        find: 'previous.index + conflict, entries.slice(conflict)',
        replace: 'previous.index, entries',
      },
    ],
    rings: /^(order|acknowledged|termination):/,
  }),
  raft('leader.ts', {
    name: 'raft-sent-counts-as-stored',
    does: 'counts for a majority what it has sent to a follower, before the follower says that it has it',
    breaks: 'an acknowledged operation is lost with the leader',
    edits: [{ find: '.map(({ match }) => match)]', replace: '.map(({ next }) => next - 1)]' }],
    rings: /^(order|acknowledged):/,
  }),
  raft('wal.ts', {
    name: 'raft-vote-compacted-away',
    settings: {
      replicas: 3,
      latencyMs: 200,
      pace: 0.1,
      healsAtMs: 60_000,
      crashes: 200,
      steps: 1000,
      interval: 3,
    },
    does: 'leaves its term and vote out of the log when it is compacted',
    breaks: 'total order: two leaders in one term',
    edits: [{ find: "[{ type: 'hard-state', term, vote },", replace: '[' }],
    rings: /^view:/,
  }),
  raft('leader.ts', {
    name: 'raft-heartbeat-commits-all',
    does: 'tells followers by heartbeat how far it has committed, whatever they have',
    breaks: 'total order: an entry of another leader is executed',
    edits: [
      { find: 'commit: Math.min(match, committed) }', replace: 'commit: Math.max(0 * match, committed) }' },
    ],
    rings: /^order:/,
  }),
  inReplication('operations/executor.ts', {
    name: 'batch-executed-again',
    does: 'executes every batch in the order, also one that it has executed',
    breaks: 'exactly once: what a client sends again is done again',
    edits: [{ find: '    if (known) return known;\n', replace: '' }],
    rings: /^once:/,
  }),
  inReplication('operations/outcome.ts', {
    name: 'batch-half-rolled-back',
    does: 'keeps what operations of an atomic batch did before one of them failed',
    breaks: 'rollback: something remains of what did not happen',
    edits: [
      {
        find: "if (outcomes.every(({ type }) => type === 'done')) whole.merge(part);",
        replace: 'whole.merge(part);',
      },
    ],
    rings: /^(outcome|state):/,
  }),
  inReplication('client/client.ts', {
    name: 'client-counts-anew',
    does: 'sends an operation again under a new number',
    breaks: 'exactly once: an operation whose answer was lost is done twice',
    edits: [
      {
        find: '      if (sent) this.#send(sent);\n',
        replace:
          '      if (sent) {\n        this.#open.delete(sent.signed.batch.number);\n        const batch = { ...sent.signed.batch, number: ++this.#lastNumber };\n        const again = { ...sent, signed: signBatch(batch, this.options.authenticator) };\n        this.#open.set(batch.number, again);\n        this.#send(again);\n      }\n',
      },
    ],
    rings: /^once:/,
  }),
  inReplication('state/snapshot.ts', {
    name: 'own-part-not-compared',
    does: 'keeps its own part of the state wherever it has one, be it the same or not',
    breaks: 'state transfer: a replica that was away goes on from a state that never was',
    edits: [
      {
        find: 'own !== null && equalBytes(own.digest!, link.digest!)',
        replace: 'own !== null && equalBytes(own.digest!, own.digest!)',
      },
    ],
    rings: /^(state|error|checkpoint|outcome|once):/,
  }),
  inReplication('operations/executor.ts', {
    name: 'state-released-too-early',
    does: 'removes parts of the state that its last checkpoint needs',
    breaks: 'state transfer: no replica can give a state to one that was away',
    edits: [
      {
        find: "names('garbage/', garbageName(index + 1)",
        replace: "names('garbage/', garbageName(index + 1000)",
      },
    ],
    rings: /^(error|termination):/,
  }),
];
