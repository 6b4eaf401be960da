/** Mistakes in votes that go to all. */
const epochs = (mistake) => ({ campaign: 'epochs', ...mistake });

export const votes = [
  epochs({
    name: 'pool-of-2f',
    does: 'makes a certificate for itself of one vote fewer than a quorum',
    breaks: 'agreement: two such sets need share no honest bank',
    settings: { votes: 'all' },
    edits: [
      {
        file: 'protocol/consensus/voting.ts',
        find: 'electorate?.length ?? quorum',
        replace: 'electorate?.length ?? quorum - 1',
      },
    ],
    rings: /^(integrity|termination):/,
  }),
  epochs({
    name: 'electorate-of-liars',
    does: 'makes a certificate of attestations whose electorate is no quorum',
    breaks: 'termination: a liar alone locks banks on what nobody proposed',
    settings: { votes: 'all', liars: ['lone-elector'], farLinks: true },
    edits: [{ file: 'protocol/consensus/voting.ts', find: ' || electorate.length < quorum', replace: '' }],
    rings: /^termination:/,
  }),
  epochs({
    name: 'vote-for-each-certificate',
    does: 'sends its second vote to all whenever it is shown the certificate',
    breaks: 'bytes: a liar has each copy answered n times',
    settings: {
      banks: 7,
      records: 8,
      disputed: 0,
      initialSymbols: 8,
      votes: 'all',
      liars: ['certificate-echo'],
      leads: true,
      compared: true,
      farLinks: true,
    },
    edits: [
      {
        file: 'protocol/consensus/voting.ts',
        find: '    if (this.#cast.has(roundKey(vote))) return;\n',
        replace: '',
      },
    ],
    rings: /^cost:/,
  }),
  epochs({
    name: 'any-vote-contrary',
    does: 'takes a vote for contrary to a certificate without comparing the two',
    breaks: 'integrity: every honest signer is accused',
    settings: { votes: 'all' },
    edits: [
      {
        file: 'protocol/evidence/equivocation-detector.ts',
        find: 'if (!this.rules.conflict(aggregate, signed)) return null;',
        replace: '',
      },
    ],
    rings: /^integrity:/,
  }),
];
