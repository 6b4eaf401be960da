// @ts-check

/**
 * Faults that let stale records, or those of several runs, be sealed.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const freshness = [
  {
    name: 'watermark-not-awaited',
    fault: "votes before its feed has reached the run's time",
    file: 'node/feeds/fed-table.ts',
    find: 'await this.#awaitWatermark(needed, signal);',
    replace: 'void needed;',
    campaign: 'feeds',
    attack: 'a feed stops before the run',
    alarm: /^a dead feed votes/,
  },
  {
    name: 'other-run-draft-accepted',
    fault: 'works on a fresh draft of another run',
    file: 'protocol/proposal/view.ts',
    find: "if (!this.#isOwnRun(draft.header)) return 'other-run';",
    replace: '',
    campaign: 'runs',
    attack: 'a quorum in an earlier run',
    alarm: /^freshness:/,
  },
  {
    name: 'mixed-runs-attested',
    fault: 'attests a draft whose commitments are of several runs',
    file: 'protocol/context.ts',
    find: 'runOf(commitment) !== own.run',
    replace: 'runOf(commitment) < 0',
    campaign: 'runs',
    attack: 'a leader lists a commitment',
    alarm: /^freshness:/,
  },
  {
    name: 'sketch-of-any-run',
    fault: 'does not bind the digest of its records to the run',
    file: 'protocol/commitment/data-tree.ts',
    find: ', ...runParts(this.run)',
    replace: '',
    campaign: 'runs',
    attack: 'a sketch of one run',
    alarm: /^freshness:/,
  },
  {
    name: 'partitions-of-two-cuts',
    fault: 'combines the seals of partitions of different cuts',
    file: 'protocol/seal/partitions.ts',
    find: 'if (cut !== cuts[0])',
    replace: 'if (false)',
    campaign: 'runs',
    attack: 'partitions of two cuts',
    alarm: /^integrity: a mixture/,
  },
  {
    name: 'barrier-one-bank-names-run',
    fault: 'joins a run that f banks name',
    file: 'protocol/barrier/status.ts',
    find: 'count > this.thresholds.faults',
    replace: 'count > 0',
    campaign: 'barrier',
    attack: 'one bank asks for a run',
    alarm: /^validity:/,
  },
  {
    name: 'barrier-keeps-old-export',
    fault: 'keeps records beyond their age limit',
    file: 'protocol/barrier/epoch-gate.ts',
    find: 'isTooOld(read, now) || ',
    replace: '',
    campaign: 'barrier',
    attack: 'the export grows too old after the bank has said go',
    alarm: /^freshness:/,
  },
  {
    name: 'barrier-resumes-without-records',
    fault: 'resumes a run whose records it has lost',
    file: 'protocol/barrier/epoch-gate.ts',
    find: 'stored?.epoch !== epoch || stored.run !== begun.run',
    replace: 'false',
    campaign: 'barrier',
    attack: 'a bank restarts after it has begun',
    alarm: /^commitment:/,
  },
];
