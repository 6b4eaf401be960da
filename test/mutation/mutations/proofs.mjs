// @ts-check

/**
 * A small consortium that requires proofs of statistics.
 *
 * @type {import('../mutation.js').EpochSettings}
 */
const BASE = { banks: 5, statistics: 'on', provenRows: 64, records: 10, divergence: 0.2, disputed: 0 };

/**
 * Faults in proofs of statistics. The scenarios use the stand-in prover.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const proofs = [
  {
    name: 'slices-held-unproven',
    fault: 'holds a dealer’s slices without waiting for its proof',
    guarantee: 'proofs: false statistics are summed',
    edits: [
      {
        file: 'protocol/statistics/proof-exchange.ts',
        find: 'if (!round) hold();',
        replace: 'if (round !== undefined) hold();',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, strategies: ['withhold-proof'] },
    alarm: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'pairings-ignored',
    fault: 'accepts a proof whatever the result of its pairing check',
    guarantee: 'proofs: false statistics are summed',
    edits: [
      { file: 'protocol/statistics/proof-exchange.ts', find: 'if (at === null)', replace: 'if (at !== -1)' },
    ],
    campaign: 'epochs',
    settings: { ...BASE, strategies: ['forge-proof'] },
    alarm: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'proof-not-linked',
    fault: "does not check a proof against the dealer's statistics commitment",
    guarantee: 'proofs: false statistics are summed',
    edits: [
      {
        file: 'protocol/statistics/proof-check.ts',
        find: 'if (!linksTo(',
        replace: 'if (dealer < 0 && !linksTo(',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, strategies: ['forge-stats'] },
    alarm: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'row-commitments-unchecked',
    fault: 'does not check row commitments against the opened records',
    guarantee: 'proofs: false statistics are summed',
    edits: [
      {
        file: 'protocol/statistics/proof-check.ts',
        find: 'digest && equalBytes(digest, signedDigest)',
        replace: 'digest',
      },
    ],
    campaign: 'epochs',
    settings: {
      ...BASE,
      banks: 6,
      records: 1,
      divergence: 0,
      strategies: ['false-row-commitment'],
      noise: 1,
    },
    alarm: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'false-totals-kept',
    fault: 'keeps totals that include a false row',
    guarantee: 'proofs: false statistics are summed',
    edits: [{ file: 'protocol/finalize/finalizer.ts', find: 'hasUnprovenSummand ? null :', replace: '' }],
    campaign: 'epochs',
    settings: {
      ...BASE,
      banks: 6,
      records: 1,
      divergence: 0,
      strategies: ['false-row-commitment'],
      noise: 1,
    },
    alarm: /^proofs: .*do not match the datasets/,
  },
  {
    name: 'no-time-for-proofs',
    fault: 'gives dealers no extra time for proofs',
    guarantee: 'inclusion: honest dealers are late',
    edits: [{ file: 'consortium/consensus/pacemaker.ts', find: 'proofs?.provingTime ?? 0', replace: '0' }],
    campaign: 'epochs',
    settings: BASE,
    alarm: /^proofs: .*honest .* is unproven/,
  },
  {
    name: 'proving-time-in-every-wait',
    fault: 'adds the time for proofs to Δ',
    guarantee: 'termination in time: a silent leader costs three times `provingTime`',
    edits: [
      {
        file: 'consortium/consensus/pacemaker.ts',
        find: '{ faults, parameters }: Manifest): Pace { return { faults, delta: parameters.delta };',
        replace: `{ faults, parameters, proofs }: Manifest): Pace {
  return { faults, delta: parameters.delta + (proofs?.provingTime ?? 0) };`,
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, strategies: ['silent'], leads: true },
    alarm: /^termination: .*gave up on view 0/,
  },
];
