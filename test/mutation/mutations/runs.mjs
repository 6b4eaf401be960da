// @ts-check

const VIEW = 'protocol/proposal/view.ts';
const EPOCH = 'protocol/epoch.ts';

/**
 * Faults in the rules on runs, and in what a leader that is proven faulty is sent.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const runs = [
  {
    name: 'run-never-advances',
    fault: 'stays in its old run in later views',
    guarantee: 'freshness: stale records are sealed',
    edits: [
      { file: EPOCH, find: 'this.#current?.end(); this.runs.advance();', replace: 'this.#current?.end();' },
    ],
    campaign: 'epochs',
    // A partition ends the first view before anything is locked, and the second run starts meanwhile.
    settings: {
      runs: [
        [0, 0, 0, 0],
        [100, 100, 100, 100],
      ],
      partitions: [
        {
          fromMs: 35,
          untilMs: 600,
          groups: [
            [0, 1],
            [2, 3],
          ],
        },
      ],
      healsAtMs: 600,
    },
    alarm: /^freshness:/,
  },
  {
    name: 'run-advances-late',
    fault: 'changes its run only with the view, even if it has not used its records',
    guarantee: 'termination: a view is lost',
    edits: [
      {
        file: EPOCH,
        find: "this.#state.stage !== 'closing' && !this.#current?.usesRecords",
        replace: 'false',
      },
    ],
    campaign: 'runs',
    attack: 'a run starts before',
    alarm: /^termination:/,
  },
  {
    name: 'run-changes-within-view',
    fault: 'changes its records in the middle of a view',
    guarantee: 'termination: frequent runs end every view',
    edits: [{ file: EPOCH, find: '&& !this.#current?.usesRecords', replace: '' }],
    campaign: 'runs',
    attack: 'runs follow each other',
    alarm: /^(termination|freshness):/,
  },
  {
    name: 'earlier-run-not-loaded',
    fault: 'finalizes a locked value with the records of a later run',
    guarantee: 'termination: a locked value is never sealed',
    edits: [{ file: 'protocol/runs.ts', find: 'this.#active.run === run || !isCommitted', replace: 'true' }],
    campaign: 'runs',
    attack: 'a value is locked, and all banks restart',
    alarm: /^termination:/,
  },
  {
    name: 'earlier-run-not-kept',
    fault: 'lets its host drop the records of runs that it committed to',
    guarantee: 'termination: a locked value is never sealed',
    edits: [{ file: 'protocol/bank.ts', find: '[...this.committedRuns, ...loaded]', replace: 'loaded' }],
    campaign: 'runs',
    attack: 'a value is locked, and all banks restart',
    alarm: /^termination:/,
  },
  {
    name: 'lost-run-assumed-common',
    fault: 'takes its current records for the common ones whenever it is an input',
    guarantee: 'result: it is computed from the wrong records',
    edits: [
      {
        file: 'protocol/finalize/common-records-sync.ts',
        find: 'else this.#gaveUp = inputs.includes(context.self);',
        replace: 'else if (inputs.includes(context.self)) this.#common = common;',
      },
    ],
    campaign: 'runs',
    attack: 'an input of the locked',
    alarm: /^result:/,
  },
  {
    name: 'lost-run-serves-records',
    fault: 'serves common records although it has lost those of the decided run',
    guarantee: 'confidentiality: records of a later run leave the bank',
    edits: [
      { file: 'protocol/finalize/finalizer.ts', find: 'if (!catchUp.common) return null;', replace: '' },
    ],
    campaign: 'runs',
    attack: 'an input of the locked',
    alarm: /^confidentiality:/,
  },
  {
    name: 'run-goes-back',
    fault: 'returns to an earlier run after a restart',
    guarantee: 'freshness: stale records are attested',
    edits: [{ file: 'protocol/bank.ts', find: 'this.#wal.expectRun(this.#chain.epoch, run);', replace: '' }],
    campaign: 'runs',
    attack: 'a host returns',
    alarm: /^freshness:/,
  },
  {
    name: 'other-run-draft-accepted',
    fault: 'works on a fresh draft of another run',
    guarantee: 'freshness: records of two runs meet',
    edits: [{ file: VIEW, find: "if (!this.#isOwnRun(draft.header)) return 'other-run';", replace: '' }],
    campaign: 'runs',
    attack: 'a quorum in an earlier run',
    alarm: /^freshness:/,
  },
  {
    name: 'other-run-slices-voted',
    fault: 'votes for the agreed slices of a draft of another run',
    guarantee: 'freshness: an unlocked draft of an earlier run is finished',
    edits: [
      {
        file: VIEW,
        find: "if (!this.#isOwnRun(header)) return 'other-run'; if (!proposals.takeAttempt(slot, from))",
        replace: 'if (!proposals.takeAttempt(slot, from))',
      },
    ],
    campaign: 'runs',
    attack: 'a quorum in an earlier run',
    alarm: /^freshness:/,
  },
  {
    name: 'mixed-runs-attested',
    fault: 'attests a draft whose commitments are of several runs',
    guarantee: 'freshness: a stale input is sealed',
    edits: [
      { file: 'protocol/proposal/draft-checks.ts', find: 'runOf(input) !== runOf(header)', replace: 'false' },
    ],
    campaign: 'runs',
    attack: 'a leader lists a commitment',
    alarm: /^freshness:/,
  },
  {
    name: 'sketch-of-any-run',
    fault: 'does not bind the digest of its records to the run',
    guarantee: 'freshness: an old sketch vouches for a new commitment',
    edits: [{ file: 'protocol/commitment/records-digest.ts', find: ', ...runParts(this.run)', replace: '' }],
    campaign: 'runs',
    attack: 'a sketch of one run',
    alarm: /^freshness:/,
  },
  {
    name: 'inclusion-of-any-run',
    fault: 'takes an inclusion request with a commitment of another run',
    guarantee: 'termination: one bank ends every honest view',
    edits: [
      {
        file: 'protocol/proposal/inclusion.ts',
        find: 'if (runOf(commitment) !== own.run) return false;',
        replace: '',
      },
    ],
    campaign: 'runs',
    attack: 'a bank requests inclusion',
    alarm: /^termination:/,
  },
  {
    name: 'endless-runs-remembered',
    fault: 'remembers commitments of any run',
    guarantee: 'memory: a Byzantine bank exhausts it',
    edits: [
      { file: VIEW, find: "if (!this.#isOwnRun(message.commitment)) return 'other-run';", replace: '' },
    ],
    campaign: 'runs',
    attack: 'a bank names endless',
    alarm: /^memory:/,
  },
  {
    name: 'two-runs-equivocate',
    fault: 'takes commitments of two runs for equivocation',
    guarantee: 'integrity: an honest bank is accused',
    edits: [
      {
        file: 'protocol/evidence/evidence.ts',
        find: 'if (runOfStatement(a) !== runOfStatement(b)) return false;',
        replace: '',
      },
    ],
    campaign: 'runs',
    attack: 'commitments of one run',
    alarm: /^integrity:/,
  },
  {
    name: 'slices-framed-across-runs',
    fault: 'judges slices against a commitment of another run',
    guarantee: 'integrity: an honest dealer is accused',
    edits: [
      {
        file: 'protocol/evidence/slice-evidence.ts',
        find: "if (runOf(header) !== runOf(commitment)) return 'other-run';",
        replace: '',
      },
    ],
    campaign: 'runs',
    attack: 'honest slices are offered',
    alarm: /^integrity:/,
  },
  {
    name: 'secrets-repeat-across-runs',
    fault: 'derives the same secrets in every run',
    guarantee: 'confidentiality: a leader sees whether records have changed',
    edits: [{ file: 'protocol/commitment/own-data.ts', find: ', ...runParts(run)', replace: '' }],
    campaign: 'runs',
    attack: 'a leader compares',
    alarm: /^confidentiality:/,
  },
  {
    name: 'leader-audited-across-runs',
    fault: "compares a leader's symbols with a draft of another run",
    guarantee: 'integrity: an honest leader is suspected',
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: '|| runOf(draft.header) !== this.#run',
        replace: '',
      },
    ],
    campaign: 'runs',
    attack: 'an honest leader differs',
    alarm: /^integrity:/,
  },
  {
    name: 'leads-view-in-two-runs',
    fault: 'leads a view again after a restart, with the records of a later run',
    guarantee: 'confidentiality: a follower subtracts two sketches of the leader',
    edits: [
      {
        file: VIEW,
        find: 'if (this.#mayHaveLedOtherRun && !justification?.certificate) return;',
        replace: '',
      },
    ],
    campaign: 'runs',
    attack: 'a leader restarts in its view',
    alarm: /^confidentiality:/,
  },
  {
    name: 'sketch-to-proven-leader',
    fault: 'sends its sketch to a leader that is proven faulty',
    guarantee: 'confidentiality: the leader learns differences for nothing',
    edits: [{ file: VIEW, find: 'if (this.context.isProvenFaulty(this.#leader)) return;', replace: '' }],
    campaign: 'runs',
    attack: 'a leader that is proven faulty asks for a sketch',
    alarm: /^confidentiality:/,
  },
  {
    name: 'symbols-to-proven-leader',
    fault: 'sends further symbols to a leader that is proven faulty',
    guarantee: 'confidentiality: the leader learns differences for nothing',
    edits: [
      {
        file: VIEW,
        find: 'from !== this.#leader || this.context.isProvenFaulty(from)',
        replace: 'from !== this.#leader',
      },
    ],
    campaign: 'runs',
    attack: 'a leader asks for further',
    alarm: /^confidentiality:/,
  },
  {
    name: 'inclusion-request-to-proven-bank',
    fault: 'sends an inclusion request to a bank that is proven faulty',
    guarantee: 'confidentiality: that bank gets the symbols after all',
    edits: [{ file: VIEW, find: 'decoded && !this.context.isProvenFaulty(from)', replace: 'decoded' }],
    campaign: 'runs',
    attack: 'a leader that is proven faulty asks for an inclusion',
    alarm: /^confidentiality:/,
  },
  {
    name: 'partitions-of-two-cuts',
    fault: 'combines the seals of partitions of different cuts',
    guarantee: 'integrity: the combined table never existed',
    edits: [{ file: 'protocol/seal/partitions.ts', find: 'if (cut !== cuts[0])', replace: 'if (false)' }],
    campaign: 'runs',
    attack: 'partitions of two cuts',
    alarm: /^integrity: a mixture/,
  },
  {
    name: 'partitions-without-cut',
    fault: 'combines the seals of partitions that name no cut',
    guarantee: 'integrity: the combined table never existed',
    edits: [{ file: 'protocol/seal/partitions.ts', find: 'if (cut === null)', replace: 'if (false)' }],
    campaign: 'runs',
    attack: 'partitions that were requested',
    alarm: /^integrity: a mixture/,
  },
];
