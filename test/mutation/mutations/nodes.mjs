// @ts-check

/**
 * Faults that the campaign of whole nodes has found. Its seeds are in test/campaign/nodes/regressions.ts.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const nodes = [
  {
    name: 'new-directory-not-synced',
    fault: 'does not sync the parent of a new directory',
    guarantee: 'durability: a power failure loses written results',
    edits: [{ file: 'system/output.ts', find: 'syncDirectory(dirname(level));', replace: '' }],
    campaign: 'nodes',
    attack: 'the results folder',
    alarm: /^(durability|recovery):/,
  },
  {
    name: 'half-erased-share-is-read',
    fault: 'reads a share that a crash has left half erased',
    guarantee: 'recovery: the node does not start again',
    edits: [{ file: 'node/oprf/share-file.ts', find: '|| readInput(path).includes(0)', replace: '' }],
    campaign: 'nodes',
    attack: 'a bank starts after',
    alarm: /share\.json.*not JSON/,
  },
  {
    name: 'departed-bank-awaited',
    fault: 'waits for the signature of a bank that has left the manifest',
    guarantee: 'termination: it misses two minutes of epochs',
    edits: [
      { file: 'node/reconciliation/connected-bank.ts', find: 'collector.onDeparted(from);', replace: '' },
    ],
    campaign: 'nodes',
    attack: 'a late bank',
    alarm: /^termination:/,
  },
  {
    name: 'rejection-not-reported',
    fault: 'does not say that its peers reject its links',
    guarantee: 'termination: its operator does not learn of the missed manifests',
    edits: [{ file: 'node/service/service.ts', find: "'rejected by peers'", replace: "'waiting'" }],
    campaign: 'nodes',
    attack: 'a bank that has missed',
    alarm: /^termination:/,
  },
  {
    name: 'switch-judged-by-log',
    fault: 'returns to the previous manifest while the successor has no log',
    guarantee: 'recovery: `--log lost` is applied to the wrong store',
    edits: [
      {
        file: 'replication/node/job.ts',
        find: '!existsSync(storeFolder(directory, chain.epoch))',
        replace: '!hasLog(directory, chain.epoch)',
      },
    ],
    campaign: 'nodes',
    attack: 'a power failure while a lost log',
    alarm: /from-1.log: there is no log/,
  },
  {
    name: 'switch-answered-before-write',
    fault: 'reports a switch of manifest before it is durable',
    guarantee: 'termination: abandoned links take the messages of the next session',
    edits: [
      {
        file: 'replication/core/host/hosted-replica.ts',
        find: 'this.#firstStart = this.#createFirstStart(false);',
        replace: 'this.#firstStart = this.#createFirstStart(false); this.#answer(this.#successorTicket, []);',
      },
    ],
    campaign: 'log',
    attack: 'a switch of manifest',
    alarm: /^broken:/,
  },
  {
    name: 'removed-bank-stays-down',
    fault: 'refuses to start once its removal is signed',
    guarantee: 'termination: the log lacks a quorum to close',
    edits: [{ file: 'node/jobs/inspect.ts', find: 'isRemoved ? previous : latest', replace: 'latest' }],
    campaign: 'nodes',
    attack: 'a removed bank',
    alarm: /^recovery:/,
  },
];
