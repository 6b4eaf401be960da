// @ts-check

/**
 * Faults in the handling of votes that are sent to all banks.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const votes = [
  {
    name: 'pool-of-2f',
    fault: 'builds a certificate from one vote fewer than a quorum',
    guarantee: 'agreement: two such sets need share no honest bank',
    edits: [
      {
        file: 'consortium/consensus/voting.ts',
        find: 'electorate?.length ?? quorum',
        replace: 'electorate?.length ?? quorum - 1',
      },
    ],
    campaign: 'epochs',
    settings: { votes: 'all' },
    alarm: /^(integrity|termination):/,
  },
  {
    name: 'electorate-below-quorum',
    fault: 'builds a certificate from attestations whose electorate is not a quorum',
    guarantee: 'termination: one Byzantine bank locks banks on a value that nobody proposed',
    edits: [{ file: 'consortium/consensus/voting.ts', find: '|| electorate.length < quorum', replace: '' }],
    campaign: 'epochs',
    settings: { votes: 'all', strategies: ['lone-elector'], farLinks: true },
    alarm: /^termination:/,
  },
  {
    name: 'vote-for-each-certificate',
    fault: 'broadcasts its commit vote whenever it receives the certificate',
    guarantee: 'bytes: each copy from a Byzantine bank is answered n times',
    edits: [
      {
        file: 'consortium/consensus/voting.ts',
        find: 'if (this.#cast.has(roundKey(vote))) return;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: {
      banks: 7,
      records: 8,
      disputed: 0,
      initialSymbols: 8,
      votes: 'all',
      strategies: ['certificate-echo'],
      leads: true,
      compared: true,
      farLinks: true,
    },
    alarm: /^cost:/,
  },
  {
    name: 'any-vote-contrary',
    fault: 'treats a vote as conflicting with a certificate without comparing the two',
    guarantee: 'integrity: every honest signer is accused',
    edits: [
      {
        file: 'consortium/signing/equivocation-detector.ts',
        find: 'if (!this.rules.conflict(aggregate, signed)) return null;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { votes: 'all' },
    alarm: /^integrity:/,
  },
];
