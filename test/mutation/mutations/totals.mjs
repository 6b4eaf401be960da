/** Mistakes in adding up column statistics. */
const epochs = (mistake) => ({ campaign: 'epochs', ...mistake });

export const totals = [
  epochs({
    name: 'totals-over-a-quorum',
    does: 'adds up the statistics of a quorum, however few that is',
    breaks: 'confidentiality: a bank and a liar subtract their own figures and have those of a third',
    settings: { statistics: 'aggregate', records: 8, disputed: 0, liars: ['silent'] },
    edits: [{ file: 'protocol/proposal/draft.ts', find: 'Math.max(quorum, faults + 3)', replace: 'quorum' }],
    rings: /^confidentiality: .*totals over/,
  }),
];
