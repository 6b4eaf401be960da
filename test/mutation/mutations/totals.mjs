// @ts-check

/**
 * Faults in adding up column statistics.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const totals = [
  {
    name: 'totals-over-a-quorum',
    fault: 'adds up the statistics of a quorum, however small it is',
    guarantee:
      'confidentiality: a bank and a Byzantine bank subtract their own figures and learn those of a third',
    edits: [{ file: 'protocol/draft/draft.ts', find: 'Math.max(quorum, faults + 3)', replace: 'quorum' }],
    campaign: 'epochs',
    settings: { statistics: 'on', records: 8, disputed: 0, strategies: ['silent'] },
    alarm: /^confidentiality: .*totals over/,
  },
];
