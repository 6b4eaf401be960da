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
];
