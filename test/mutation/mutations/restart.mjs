// @ts-check

/**
 * Faults of a node that restarts. The attacks are in test/node/restart-attacks.ts.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const restart = [
  {
    name: 'restart-forgets-signatures',
    fault: 'restarts without its record of signed statements',
    guarantee: 'integrity: it signs conflicting statements',
    edits: [{ file: 'protocol/bank.ts', find: 'this.#wal.restore(entry);', replace: '' }],
    campaign: 'restart',
    attack: 'other records after a restart',
    alarm: /^equivocation:/,
  },
  {
    name: 'restart-forgets-lock',
    fault: 'restarts with its signatures, but without its certificates',
    guarantee: 'agreement: a later view may decide another value',
    edits: [
      {
        file: 'protocol/bank.ts',
        find: 'for (const entry of this.#log) safety.restore(entry);',
        replace: '',
      },
    ],
    campaign: 'restart',
    attack: 'another value in a later view',
    alarm: /^lock:/,
  },
  {
    name: 'node-survives-token',
    fault: 'takes the failure of its token for a bad message',
    guarantee: 'the state machine continues from a half-completed step',
    edits: [{ file: 'crypto/encoding/error.ts', find: '&& !(error instanceof DeviceError)', replace: '' }],
    campaign: 'restart',
    attack: 'a token that fails',
    alarm: /^token:/,
  },
];
