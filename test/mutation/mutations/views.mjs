/** Mistakes in how long a view lasts, and in what is collected in it. */
const epochs = (mistake) => ({ campaign: 'epochs', ...mistake });

export const views = [
  epochs({
    name: 'view-without-limit',
    does: 'lets a view go on for as long as its leader proposes',
    breaks: 'termination in time: a slow leader keeps its view beyond 28Δ',
    settings: { liars: ['slow-leader'], leads: true },
    edits: [
      { file: 'protocol/consensus/pacemaker.ts', find: '=> 28 * deltaIn', replace: '=> 2800 * deltaIn' },
    ],
    rings: /^termination: .*gave up on view/,
  }),
  epochs({
    name: 'doubling-from-the-first-view',
    does: 'doubles all waits with every view',
    breaks: 'termination in time: f faulty leaders cost exponential time',
    settings: { banks: 7, records: 8, liars: ['silent'], leads: true },
    edits: [{ file: 'protocol/consensus/pacemaker.ts', find: 'Math.max(view - faults, 0)', replace: 'view' }],
    rings: /^termination: .*gave up on view 1/,
  }),
  epochs({
    name: 'sign-of-life-not-awaited',
    does: 'waits for an Open as long as for a draft',
    breaks: 'termination in time: a leader that is down costs 12Δ',
    settings: { liars: ['silent'], leads: true },
    edits: [{ file: 'protocol/consensus/pacemaker.ts', find: '=> 3 * deltaIn', replace: '=> 12 * deltaIn' }],
    rings: /^termination: .*gave up on view/,
  }),
  epochs({
    name: 'sign-of-life-awaited-for-less',
    does: 'waits Δ for an Open',
    breaks: 'termination: an honest leader that begins later loses its view',
    settings: { farLinks: true },
    edits: [{ file: 'protocol/consensus/pacemaker.ts', find: '=> 3 * deltaIn', replace: '=> deltaIn' }],
    rings: /^termination: .*views/,
  }),
  epochs({
    name: 'sign-of-life-not-heeded',
    does: 'gives up after 3Δ although the Open came',
    breaks: 'termination: an honest leader has no time to wait for a silent bank',
    settings: { liars: ['silent'] },
    edits: [
      { file: 'protocol/proposal/view.ts', find: 'this.parts.consensus.onLeaderAlive();\n', replace: '' },
    ],
    rings: /^termination: .*views/,
  }),
  epochs({
    name: 'first-justification-acted-on',
    does: 'commits, or does not, by the proof that came with the first Open',
    breaks:
      'termination and the order of leaders: a liar makes an honest view fail when it has seen its VRF output',
    settings: { records: 8, disputed: 0, liars: ['swap-justification'], leads: true, farLinks: true },
    edits: [
      {
        file: 'protocol/proposal/view.ts',
        find: 'if (isSame) this.#onJustified(state);',
        replace: 'if (isSame) void 0;',
      },
    ],
    rings: /^termination: .*views/,
  }),
  epochs({
    name: 'symbols-beyond-the-book',
    does: 'gives as many symbols as the leader seems to lack, however few records it has',
    breaks: 'bytes: a leader with an invented book draws hundreds of symbols for a record',
    settings: { liars: ['greedy-leader'], leads: true },
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'further > records + LIST_MARGIN',
        replace: 'false',
      },
    ],
    rings: /^bytes: .*further symbols/,
  }),
  epochs({
    name: 'altered-key-one-item',
    does: 'holds an estimate of items against the limit of keys, though a key in two versions is two items',
    breaks: 'termination: honest banks that differ within the bound never agree',
    settings: { records: 400, divergence: 0, disputed: 1, rateLimit: 0, differenceMargin: 0 },
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'minDifferingKeys({ estimate, surplus, received }) > keys',
        replace: 'estimate > keys',
      },
    ],
    rings: /^(termination|inclusion):/,
  }),
  epochs({
    name: 'first-sketch-unbounded',
    does: 'sizes a first sketch by the epoch before, beyond what a leader decodes',
    breaks: 'termination: honest banks are given up on',
    settings: { epochs: 2, initialSymbols: 8, differenceMargin: 0 },
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'return Math.min(',
        replace: 'return 1 + Math.max(',
      },
    ],
    rings: /^(termination|inclusion):/,
  }),
];
