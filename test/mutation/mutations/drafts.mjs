// @ts-check

/**
 * Faults in drafts, their conflict tables and the classification of keys.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const drafts = [
  {
    name: 'settled-bound-off-by-one',
    fault: 'settles a key with one supporter too few to outvote the Byzantine banks',
    guarantee: 'result: Byzantine banks settle a key that the honest holders do not',
    edits: [
      {
        file: 'data/conflict/key-class.ts',
        find: 'return Math.max(Math.ceil((voters + faults + 1) / 2), faults + 1);',
        replace: 'return Math.max(Math.ceil((voters + faults + 1) / 2) - 1, faults + 1);',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['dispute-storm'], divergence: 0.3 },
    alarm: /^result:/,
  },
  {
    name: 'authority-outvoted',
    fault: 'settles a key against the record of an authority',
    guarantee: 'result: stale copies outvote the trusted bank',
    edits: [
      {
        file: 'data/conflict/key-class.ts',
        find: ' && !outvotesAuthority(column, winner, rule)',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { authority: ['bank-2', 'bank-1'], divergence: 0.8 },
    alarm: /^(result|confidentiality):/,
  },
  {
    name: 'later-authority-disputes',
    fault: 'lets an authority dispute a key on which an earlier one agrees with the majority',
    guarantee: 'confidentiality: losing versions are opened without need',
    edits: [{ file: 'data/conflict/key-class.ts', find: 'trusted.find(', replace: 'trusted.findLast(' }],
    campaign: 'epochs',
    settings: { authority: ['bank-2', 'bank-1'], divergence: 0.8 },
    alarm: /^(result|confidentiality):/,
  },
  {
    name: 'authority-by-bank-index',
    fault: 'looks an authority up among all banks, and not among the inputs',
    guarantee: 'result: another bank is trusted while one is absent',
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: 'inputs.map((bank) => manifest.banks[bank]!.id)',
        replace: 'inputs.map((_, i) => manifest.banks[i]!.id)',
      },
    ],
    campaign: 'epochs',
    settings: { authority: ['bank-2', 'bank-1'], divergence: 0.8, banks: 7, strategies: ['silent'] },
    alarm: /^(result|confidentiality):/,
  },
  {
    name: 'column-unchecked',
    fault: 'attests a conflict table without checking its own column',
    guarantee: "result: the conflict table misstates an honest bank's records",
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: "if (checkColumn(decoded.table, column, (id) => keyed.holding(id))) return 'column-wrong';",
        replace: 'void checkColumn;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['persuasive-leader'] },
    alarm: /^result: .*the table/,
  },
  {
    name: 'common-root-unchecked',
    fault: 'attests a draft without checking that it holds the common set',
    guarantee: 'termination: the agreed records are not those that the inputs hold',
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: `if (common.size !== header.commonRecords || !equalBytes(root, header.commonRoot))
    return 'common-root-wrong';`,
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['persuasive-leader'] },
    alarm: /^(result: .*the table conceals|termination:)/,
  },
  {
    name: 'slots-skipped',
    fault: 'uses only every other slot as leader',
    guarantee: 'termination: a view runs out of slots before the Byzantine banks run out of objections',
    edits: [
      {
        file: 'protocol/proposal/proposer.ts',
        find: 'const index = this.#slot.index + 1;',
        replace: 'const index = this.#slot.index + 2;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['stingy-hoarder'], disputed: 0.5 },
    alarm: /^termination: .*slot/,
  },
  {
    name: 'chain-unchecked',
    fault: 'attests a draft of another chain, or under another schedule',
    guarantee: 'termination: a sealed epoch does not continue the chain',
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: "if (header.epoch !== chain.epoch || !equalBytes(header.parent, chain.parent)) return 'wrong-chain';",
        replace: '',
      },
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: 'header.schedule.some((bank, i) => bank !== chain.schedule[i])',
        replace: 'header.schedule.some((bank) => chain.schedule[bank] === undefined)',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['forking-leader'] },
    alarm: /^termination:/,
  },
  {
    name: 'false-abridgement-blocks-slot',
    fault: 'examines no further draft of a slot after a false abridged one',
    guarantee: 'inclusion: a leader keeps an input from dealing',
    edits: [
      {
        file: 'protocol/proposal/view.ts',
        find: 'const draft = restoreDraft(this.context, message.draft, state.newView);',
        replace:
          'const draft = restoreDraft(this.context, message.draft, state.newView); if (!draft || !matchesHeader(draft)) this.parts.proposals.markExamined(header.slot);',
      },
    ],
    campaign: 'epochs',
    settings: { statistics: 'on', provenRows: 1, strategies: ['false-abridgement'], leads: true },
    alarm: /^inclusion/,
  },
  {
    name: 'restored-table-unchecked',
    fault: 'does not check a restored conflict table against its digest',
    guarantee: 'termination: a bank waits for a record that nobody has',
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: 'equalBytes(tableDigest(salt, table), header.table)',
        replace: 'true',
      },
    ],
    campaign: 'epochs',
    settings: { statistics: 'on', provenRows: 1, strategies: ['false-abridgement'], leads: true },
    alarm: /^termination/,
  },
];
