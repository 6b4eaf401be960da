// @ts-check

import { SECRET_SHARING } from './privacy.mjs';

/** @type {import('../mutation.js').EpochSettings} */
const THROUGH_LEADER = { statistics: 'on', records: 8, disputed: 0 };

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
    settings: { ...SECRET_SHARING, disputed: 0, strategies: ['silent'] },
    alarm: /^confidentiality: .*totals over/,
  },
  {
    name: 'opening-unchecked',
    fault: 'as leader, adds an opening without checking it',
    guarantee: 'termination: one Byzantine bank fails the views of honest leaders',
    edits: [
      {
        file: 'protocol/proposal/proposer.ts',
        find: 'if (!isValidOpening(manifest, commitment, opening)) return false;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['bad-opening'] },
    alarm: /^(termination|integrity):/,
  },
  {
    name: 'openings-checked-in-sum',
    fault: 'as leader, checks only the width of each opening, and relies on the check of their sum',
    guarantee: 'integrity: two banks whose errors cancel become inputs',
    edits: [
      {
        file: 'protocol/proposal/proposer.ts',
        find: 'if (!isValidOpening(manifest, commitment, opening)) return false;',
        replace: 'if (opening.length !== ownOpening(this.context).length) return false;',
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['cancelling-openings'], banks: 7 },
    alarm: /^integrity: .*without a valid opening/,
  },
  {
    name: 'opening-of-any-width',
    fault: 'accepts an opening with surplus zeros',
    guarantee: 'termination: one Byzantine bank fails the views of honest leaders',
    edits: [
      {
        file: 'protocol/statistics/openings.ts',
        find: 'if (opening.length !== statisticsWidth(manifest.schema) + 1) return false;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['overlong-opening'] },
    alarm: /^(termination|integrity):/,
  },
  {
    name: 'requested-opening-unchecked',
    fault: 'accepts an inclusion request with a bad opening',
    guarantee: 'termination: one Byzantine bank fails the views of honest leaders',
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: "if (!this.#hasValidOpening(request)) return 'inclusion-request-malformed';",
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['bad-opening'] },
    alarm: /^(termination|integrity):/,
  },
  {
    name: 'opening-checked-by-leader-only',
    fault: 'as attester, refuses a draft for an inclusion request with a bad opening',
    guarantee: 'termination: one Byzantine bank fails the views of honest leaders',
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: "if (!this.#hasValidOpening(request)) return 'inclusion-request-malformed';",
        replace:
          "if (this.context.chain.schedule[request.slot.view % this.context.manifest.size] === this.context.self) if (!this.#hasValidOpening(request)) return 'inclusion-request-malformed';",
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['bad-opening'] },
    alarm: /^termination:/,
  },
  {
    name: 'request-without-opening',
    fault: 'requests inclusion without its opening',
    guarantee: 'inclusion: a leader leaves out an honest bank',
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'opening: ownOpening(context)',
        replace: 'opening: []',
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['slandered-opening'], leads: true },
    alarm: /^inclusion:/,
  },
  {
    name: 'relayed-opening-blamed-on-owner',
    fault: "ignores a bank's inclusion request after another bank has relayed it with a bad opening",
    guarantee: 'inclusion: a leader leaves out an honest bank by calling its opening bad',
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: "if (!this.#hasValidOpening(request)) return 'inclusion-request-malformed';",
        replace: 'if (!this.#hasValidOpening(request)) { this.#unresponsive.add(bank); return null; }',
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['slandered-opening'], leads: true },
    alarm: /^inclusion:/,
  },
  {
    name: 'opening-sum-unchecked',
    fault: 'attests a draft without checking its sum against the commitments',
    guarantee: 'result: the totals are not those that the inputs committed to',
    edits: [
      {
        file: 'protocol/proposal/draft-checks.ts',
        find: '!isValidOpeningSum(context, draft.commitments, draft.openingSum)',
        replace: 'false',
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['false-sum'], leads: true },
    alarm: /^result: .*totals/,
  },
  {
    name: 'opening-sum-not-in-header',
    fault: "leaves the sum of openings out of a draft's header",
    guarantee: 'result: a bank that fetches the decided draft is given other totals',
    edits: [
      { file: 'protocol/draft/draft.ts', find: '[...commitments]), sum)', replace: '[...commitments]))' },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['swapped-sum'], leads: true },
    alarm: /^result: .*totals/,
  },
  {
    name: 'totals-over-few-inputs',
    fault: 'states the sum of a draft, however few its inputs are',
    guarantee: 'confidentiality: the totals reveal the figures of one bank',
    edits: [
      {
        file: 'protocol/statistics/openings.ts',
        find: 'if (header.inputs.length < minSummedBanks(manifest)) return null;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, strategies: ['silent'] },
    alarm: /^confidentiality: .*totals over/,
  },
  {
    name: 'openings-under-private',
    fault: 'sends statistics through the leader under `private`',
    guarantee: "confidentiality: the leader learns each bank's figures",
    edits: [
      {
        file: 'consortium/manifest/manifest.ts',
        find: 'this.oprf || this.proofs ?',
        replace: 'this.proofs ?',
      },
    ],
    campaign: 'epochs',
    settings: SECRET_SHARING,
    alarm: /^confidentiality: .*in clear/,
  },
  {
    name: 'openings-with-proofs',
    fault: 'sends statistics through the leader although proofs are required',
    guarantee: "confidentiality: the leader learns each bank's figures",
    edits: [
      { file: 'consortium/manifest/manifest.ts', find: 'this.oprf || this.proofs ?', replace: 'this.oprf ?' },
    ],
    campaign: 'epochs',
    settings: { ...THROUGH_LEADER, provenRows: 64 },
    alarm: /^confidentiality: .*in clear/,
  },
  {
    name: 'opening-decoded-unreduced',
    fault: 'decodes a scalar that is not below the group order',
    guarantee: 'integrity: an opening has one encoding',
    edits: [
      {
        file: 'crypto/groups/scalar-codec.ts',
        find: "encodingError({ code: 'ENCODING_NOT_CANONICAL', what: 'scalar', offset })",
        replace: '',
      },
    ],
    campaign: 'openings',
    attack: 'an unreduced scalar is',
    alarm: /^integrity: .*decodes/,
  },
  {
    name: 'opening-reduced',
    fault: 'reduces the values of an opening instead of refusing them',
    guarantee: 'integrity: an opening has one encoding',
    edits: [
      {
        file: 'crypto/sharing/pedersen.ts',
        find: 'if (![...values, blinding].every(isScalar)) return false;',
        replace: 'values = values.map((value) => value % ORDER);',
      },
    ],
    campaign: 'openings',
    attack: 'an unreduced scalar reaches',
    alarm: /^integrity: .*opens/,
  },
  {
    name: 'summand-outside-subgroup',
    fault: 'adds commitments that are outside the subgroup',
    guarantee: 'integrity: every commitment of a draft has an opening',
    edits: [
      {
        file: 'crypto/sharing/pedersen.ts',
        find: 'sum.add(decodePoint(commitment))',
        replace: 'sum.add(ZERO.constructor.fromBytes(commitment))',
      },
    ],
    campaign: 'openings',
    attack: 'two commitments',
    alarm: /^integrity: .*subgroup/,
  },
  {
    name: 'openings-checked-without-limit',
    fault: 'as leader, checks every opening that a bank sends',
    guarantee: 'bounded work for a Byzantine bank',
    edits: [{ file: 'protocol/proposal/proposer.ts', find: 'this.#openingsChecked.add(from);', replace: '' }],
    campaign: 'openings',
    attack: 'a bank sends',
    alarm: /^bounds: .*10 openings/,
  },
];
