// @ts-check

/**
 * Faults in the receipts and the break ledger of bilateral matching.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const matchRecords = [
  {
    name: 'match-receipt-unsigned',
    fault: 'accepts a result without checking its signatures',
    guarantee: 'receipt: one bank invents a match',
    edits: [
      {
        file: 'matching/core/pair/document.ts',
        find: "if (!isCoSigned({ manifest, suite }, coSigned)) refuse('RESULT_UNSIGNED');",
        replace: '',
      },
    ],
    campaign: 'match-receipts',
    attack: 'one bank cannot sign',
    alarm: /^receipt: a forged/,
  },
  {
    name: 'match-receipt-outside-body',
    fault: 'accepts a match without its Merkle path',
    guarantee: 'receipt: a signed result proves any rows',
    edits: [{ file: 'matching/core/receipt.ts', find: 'expectInBody(receipt);', replace: '' }],
    campaign: 'match-receipts',
    attack: 'a signed result proves',
    alarm: /^receipt: a forged/,
  },
  {
    name: 'match-receipt-hides-retired-key',
    fault: 'ignores the manifests after that of a result',
    guarantee: 'receipt: a stolen key passes for a current one',
    edits: [
      { file: 'matching/core/pair/document.ts', find: 'manifests.slice(index + 1)', replace: '[manifest]' },
    ],
    campaign: 'match-receipts',
    attack: 'a retired key',
    alarm: /^receipt: a retired key/,
  },
  {
    name: 'decision-without-checker',
    fault: 'passes a proposed resolution to the book',
    guarantee: 'approval: one person changes the book',
    edits: [{ file: 'matching/node/period-ledger.ts', find: '|| !approver', replace: '' }],
    campaign: 'approvals',
    attack: 'one person alone',
    alarm: /^approval: one person/,
  },
  {
    name: 'approval-not-revoked',
    fault: 'leaves a reopened approval in the book',
    guarantee: 'approval: a revoked match takes effect',
    edits: [
      {
        file: 'matching/node/period-ledger.ts',
        find: '...revocations, ...approvals.values()',
        replace: '...approvals.values()',
      },
    ],
    campaign: 'approvals',
    attack: 'reopening revokes',
    alarm: /^approval: a revoked/,
  },
];
