// @ts-check

/**
 * Faults in the duration of a view, and in the sketches that a leader collects.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const views = [
  {
    name: 'view-without-limit',
    fault: 'lets a view continue for as long as its leader proposes',
    guarantee: 'termination in time: a slow leader keeps its view beyond 28Δ',
    edits: [
      { file: 'consortium/consensus/pacemaker.ts', find: '=> 28 * deltaIn', replace: '=> 2800 * deltaIn' },
    ],
    campaign: 'epochs',
    settings: { strategies: ['slow-leader'], leads: true },
    alarm: /^termination: .*gave up on view/,
  },
  {
    name: 'doubling-from-the-first-view',
    fault: 'doubles all waits with every view',
    guarantee: 'termination in time: f faulty leaders cost exponential time',
    edits: [
      { file: 'consortium/consensus/pacemaker.ts', find: 'Math.max(view - faults, 0)', replace: 'view' },
    ],
    campaign: 'epochs',
    settings: { banks: 7, records: 8, strategies: ['silent'], leads: true },
    alarm: /^termination: .*gave up on view 1/,
  },
  {
    name: 'new-view-wait-too-long',
    fault: 'waits as long for a new-view message as for a draft',
    guarantee: 'termination in time: a leader that is down costs 12Δ',
    edits: [
      { file: 'consortium/consensus/pacemaker.ts', find: '=> 3 * deltaIn', replace: '=> 12 * deltaIn' },
    ],
    campaign: 'epochs',
    settings: { strategies: ['silent'], leads: true },
    alarm: /^termination: .*gave up on view/,
  },
  {
    name: 'new-view-wait-too-short',
    fault: 'waits only Δ for a new-view message',
    guarantee: 'termination: an honest leader that starts late loses its view',
    edits: [{ file: 'consortium/consensus/pacemaker.ts', find: '=> 3 * deltaIn', replace: '=> deltaIn' }],
    campaign: 'epochs',
    settings: { farLinks: true },
    alarm: /^termination: .*views/,
  },
  {
    name: 'new-view-does-not-extend-wait',
    fault: 'times out after 3Δ although the new-view message has arrived',
    guarantee: 'termination: an honest leader has no time to wait for a silent bank',
    edits: [
      { file: 'protocol/proposal/view.ts', find: 'this.parts.consensus.onLeaderAlive();', replace: '' },
    ],
    campaign: 'epochs',
    settings: { strategies: ['silent'] },
    alarm: /^termination: .*views/,
  },
  {
    name: 'first-justification-acted-on',
    fault: 'decides whether to commit from the justification of the first new-view message alone',
    guarantee:
      'termination and leader schedule: a Byzantine bank makes an honest view fail after seeing its VRF output',
    edits: [
      {
        file: 'protocol/proposal/view.ts',
        find: 'if (isSame) this.#onJustified(state);',
        replace: 'if (isSame) void 0;',
      },
    ],
    campaign: 'epochs',
    settings: { records: 8, disputed: 0, strategies: ['swap-justification'], leads: true, farLinks: true },
    alarm: /^termination: .*views/,
  },
  {
    name: 'symbols-beyond-the-dataset',
    fault: 'sends as many symbols as the leader seems to lack, however few records it has',
    guarantee: 'bytes: a leader with an invented dataset obtains hundreds of symbols for each record',
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'further > records + LIST_MARGIN',
        replace: 'false',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['greedy-leader'], leads: true },
    alarm: /^bytes: .*further symbols/,
  },
  {
    name: 'altered-key-one-item',
    fault:
      'compares an estimate of items with the limit on keys, although a key in two versions is two items',
    guarantee: 'termination: honest banks that differ within the bound never agree',
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'minDifferingKeys({ estimate, surplus, received }) > keys',
        replace: 'estimate > keys',
      },
    ],
    campaign: 'epochs',
    settings: { records: 400, divergence: 0, disputed: 1, rateLimit: 0, differenceMargin: 0 },
    alarm: /^(termination|inclusion):/,
  },
  {
    name: 'first-sketch-unbounded',
    fault: 'sizes a first sketch by the previous epoch, beyond what a leader decodes',
    guarantee: 'termination: the leader gives up on honest banks',
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'return Math.min(',
        replace: 'return 1 + Math.max(',
      },
    ],
    campaign: 'epochs',
    settings: { epochs: 2, initialSymbols: 8, differenceMargin: 0 },
    alarm: /^(termination|inclusion):/,
  },
];
