// @ts-check

/**
 * Faults of a matching node in succession and recovery.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const matchingNodes = [
  {
    name: 'matching-successor-unverified',
    fault: 'follows a reconfiguration without checking its signatures',
    guarantee: 'succession: one bank replaces the others’ keys',
    edits: [
      {
        file: 'matching/core/succession.ts',
        find: 'checkReconfiguration(inForce, reconfiguration, suite);',
        replace: '',
      },
    ],
    campaign: 'matching-nodes',
    attack: 'a reconfiguration that',
    alarm: /^succession:/,
  },
  {
    name: 'matching-consent-forgotten',
    fault: 'forgets for which successor it has signed',
    guarantee: 'succession: a manifest has two successors',
    edits: [
      {
        file: 'matching/node/manifest-change.ts',
        find: 'if (!existsSync(file)) return;',
        replace: 'return;',
      },
    ],
    campaign: 'matching-nodes',
    attack: 'a bank that has signed',
    alarm: /^succession:/,
  },
  {
    name: 'matching-manifest-returns',
    fault: 'consents to an earlier manifest',
    guarantee: 'succession: retired keys return',
    edits: [
      {
        file: 'matching/node/job.ts',
        find: 'equalBytes(manifest.consortiumId, successor.consortiumId)',
        replace: 'false',
      },
    ],
    campaign: 'matching-nodes',
    attack: 'a manifest with retired',
    alarm: /^succession:/,
  },
  {
    name: 'matching-loss-ignored',
    fault: 'goes on from a restored book without a restart',
    guarantee: 'uniqueness: a parent has two results',
    edits: [{ file: 'matching/node/periods.ts', find: 'isNeeded: true', replace: 'isNeeded: false' }],
    campaign: 'matching-nodes',
    attack: 'a restored bank',
    alarm: /^fork:/,
  },
];
