// @ts-check

/**
 * One fault for each check that a node makes in the recovery of a consortium.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const recoveryChecks = [
  {
    name: 'recovery-ends-log-unasked',
    fault: 'prepares a recovery that ends the replicated log without consent',
    file: 'node/setup/recovery.ts',
    find: 'node.config.replication?.machine && !endLog',
    replace: 'false',
    campaign: 'setup',
    attack: 'a recovery of a replicated log',
    alarm: /^durability: a recovery/,
  },
];
