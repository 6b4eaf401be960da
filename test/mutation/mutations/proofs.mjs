/** Mistakes in proofs of statistics. The prover is the stand-in. */
const PROVEN = {
  banks: 5,
  statistics: 'aggregate',
  provenRows: 64,
  records: 10,
  divergence: 0.2,
  disputed: 0,
};

export const proofs = [
  {
    name: 'slices-held-unproven',
    campaign: 'epochs',
    does: 'holds a dealer’s slices without waiting for its proof',
    breaks: 'proofs: false statistics are summed',
    settings: { ...PROVEN, liars: ['withhold-proof'] },
    edits: [
      {
        file: 'protocol/statistics/proof-exchange.ts',
        find: 'if (!round) hold();',
        replace: 'if (round !== undefined) hold();',
      },
    ],
    rings: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'pairings-ignored',
    campaign: 'epochs',
    does: 'takes a proof whatever the host says of its pairings',
    breaks: 'proofs: false statistics are summed',
    settings: { ...PROVEN, liars: ['forge-proof'] },
    edits: [
      { file: 'protocol/statistics/proof-exchange.ts', find: 'if (at === null)', replace: 'if (at !== -1)' },
    ],
    rings: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'proof-not-linked',
    campaign: 'epochs',
    does: 'does not hold a proof against the dealer’s statistics commitment',
    breaks: 'proofs: false statistics are summed',
    settings: { ...PROVEN, liars: ['forge-stats'] },
    edits: [
      {
        file: 'protocol/statistics/proof-check.ts',
        find: 'if (!linksTo(',
        replace: 'if (dealer < 0 && !linksTo(',
      },
    ],
    rings: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'rows-not-held-against-records',
    campaign: 'epochs',
    does: 'takes row commitments for true when the records are open',
    breaks: 'proofs: false statistics are summed',
    settings: { ...PROVEN, liars: ['false-row-commitment'], banks: 6, records: 1, divergence: 0, noise: 1 },
    edits: [
      {
        file: 'protocol/statistics/proof-check.ts',
        find: 'digest && equalBytes(digest, signedDigest)',
        replace: 'digest',
      },
    ],
    rings: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'spoilt-totals-kept',
    campaign: 'epochs',
    does: 'keeps totals in which there is a false row',
    breaks: 'proofs: false statistics are summed',
    settings: { ...PROVEN, liars: ['false-row-commitment'], banks: 6, records: 1, divergence: 0, noise: 1 },
    edits: [{ file: 'protocol/finalize/finalizer.ts', find: 'hasUnprovenSummand ? null : ', replace: '' }],
    rings: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'no-time-for-proofs',
    campaign: 'epochs',
    does: 'waits for dealers as long as without proofs',
    breaks: 'inclusion: honest dealers are late',
    settings: { ...PROVEN },
    edits: [{ file: 'protocol/consensus/pacemaker.ts', find: 'proofs?.provingTime ?? 0', replace: '0' }],
    rings: /^proofs: .*honest .* is unproven/,
  },
  {
    name: 'proving-time-in-every-wait',
    campaign: 'epochs',
    does: 'adds the time for proofs to Δ',
    breaks: 'termination in time: a silent leader costs three times `provingTime`',
    settings: { ...PROVEN, liars: ['silent'], leads: true },
    edits: [
      {
        file: 'protocol/consensus/pacemaker.ts',
        find: '{ faults, parameters }: Manifest): Pace {\n  return { faults, delta: parameters.delta };',
        replace:
          '{ faults, parameters, proofs }: Manifest): Pace {\n  return { faults, delta: parameters.delta + (proofs?.provingTime ?? 0) };',
      },
    ],
    rings: /^termination: .*gave up on view 0/,
  },
];
