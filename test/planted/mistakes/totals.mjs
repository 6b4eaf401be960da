/** Mistakes in adding up column statistics. */
const epochs = (mistake) => ({ campaign: 'epochs', ...mistake });

export const totals = [
  epochs({
    name: 'totals-over-a-quorum',
    does: 'adds up the statistics of a quorum, however few that is',
    breaks: 'confidentiality: a bank and a liar subtract their own figures and have those of a third',
    settings: { statistics: 'aggregate', totals: 'masked', records: 8, disputed: 0, liars: ['silent'] },
    edits: [{ file: 'protocol/drafts/value.ts', find: 'Math.max(quorum, faults + 3)', replace: 'quorum' }],
    rings: /^confidentiality: .*totals over/,
  }),
  epochs({
    name: 'masks-of-every-epoch',
    does: 'binds masks to the pair of banks alone',
    breaks: 'confidentiality: two epochs give the change of a bank’s figures',
    settings: { statistics: 'aggregate', totals: 'masked', records: 8, disputed: 0, epochs: 3 },
    edits: [{ file: 'protocol/totals/masks.ts', find: 'draft, ...pair', replace: '...pair' }],
    rings: /^confidentiality: .*mask/,
  }),
  epochs({
    name: 'one-mask-for-all-figures',
    does: 'hides count, sum and squares under one mask',
    breaks: 'confidentiality: the count is known, and so are the others',
    settings: { statistics: 'aggregate', totals: 'masked', records: 8, disputed: 0, epochs: 2 },
    edits: [{ file: 'protocol/totals/masks.ts', find: 'key, uint64(i), ', replace: 'key, ' }],
    rings: /^confidentiality: .*mask/,
  }),
  epochs({
    name: 'masks-added-by-both',
    does: 'has both partners add their mask',
    breaks: 'totals: there are none, though nobody lies',
    settings: { statistics: 'aggregate', totals: 'masked', records: 8, disputed: 0, epochs: 2 },
    edits: [{ file: 'protocol/totals/masks.ts', find: 'ORDER - mask', replace: 'mask' }],
    rings: /^totals:/,
  }),
  epochs({
    name: 'shared-beside-masks',
    does: 'shares statistics with disputed records in an epoch of masks',
    breaks: 'integrity: its shares fit no hidden point, and are evidence against it',
    settings: { statistics: 'aggregate', totals: 'masked', epochs: 2 },
    edits: [{ file: 'protocol/slices/dealer.ts', find: ' && !masked ?', replace: ' ?' }],
    rings: /^integrity: .*accuses honest/,
  }),
  epochs({
    name: 'totals-unchecked',
    does: 'takes a leader’s word for the totals',
    breaks: 'the result: it has totals that nobody committed to',
    settings: {
      statistics: 'aggregate',
      totals: 'masked',
      records: 8,
      disputed: 0,
      epochs: 2,
      liars: ['false-mask'],
    },
    edits: [
      {
        file: 'protocol/totals/totals.ts',
        find: '!opens(this.context, draft, told)',
        replace: 'false',
      },
    ],
    rings: /^result: .*totals/,
  }),
  epochs({
    name: 'masks-after-a-loss',
    does: 'goes on with masks when they did not add up',
    breaks: 'totals: one liar keeps every epoch from them',
    settings: {
      statistics: 'aggregate',
      totals: 'masked',
      records: 8,
      disputed: 0,
      epochs: 3,
      liars: ['false-mask'],
    },
    edits: [{ file: 'protocol/totals/totals.ts', find: "? 'masked-last'", replace: "? 'masked'" }],
    rings: /^totals: .*again/,
  }),
  epochs({
    name: 'masks-over-two-sets',
    does: 'tries again without one input when the sum is wrong',
    breaks: 'confidentiality: the difference of two sums is that bank’s figures',
    settings: {
      statistics: 'aggregate',
      totals: 'masked',
      records: 8,
      disputed: 0,
      epochs: 2,
      liars: ['false-mask'],
    },
    edits: [
      {
        file: 'protocol/totals/totals.ts',
        find: '!opens(this.context, draft, told)',
        replace:
          "!opens(this.context, draft, told) && !this.context.courier.broadcast({ type: 'summand', epoch: chain.epoch, point: told.points[0], scalars: maskedStatistics(this.context, { ...draft, header: { ...draft.header, inputs: draft.header.inputs.slice(0, -1) } }) })",
      },
    ],
    rings: /^confidentiality: .*two totals/,
  }),
  epochs({
    name: 'summand-when-prepared',
    does: 'gives its summand for a draft that is only prepared',
    breaks: 'confidentiality: liars see the sum, let the view fail and commit anew, for a second summand',
    settings: { statistics: 'aggregate', totals: 'masked', records: 8, disputed: 0, epochs: 2 },
    edits: [
      {
        file: 'protocol/settling/closing.ts',
        find: 'get seal()',
        replace: 'early(draft) { this.#totals.begin(draft); } get seal()',
      },
      {
        file: 'protocol/epoch.ts',
        find: 'const digest = this.#drafts.digestOf(certificate.value);',
        replace:
          'const digest = this.#drafts.digestOf(certificate.value); if (this.holds(certificate.value)) this.#closing.early(this.#drafts.draft(digest));',
      },
    ],
    rings: /^confidentiality: .*before agreement/,
  }),
  epochs({
    name: 'points-in-the-open',
    does: 'shows statistics commitments before agreement in an epoch of masks',
    breaks: 'totals: a leader takes the others’ points from its own, and chooses them',
    settings: { statistics: 'aggregate', totals: 'masked', records: 8, disputed: 0, epochs: 2 },
    edits: [
      {
        file: 'protocol/consortium/masking.ts',
        find: "hash('totals-mask', uint64(bank), point)",
        replace: 'point',
      },
    ],
    rings: /^totals: .*liars saw/,
  }),
];
