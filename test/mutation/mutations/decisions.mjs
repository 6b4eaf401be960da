const HOARDING = {
  banks: 4,
  rounds: 3,
  adversaries: ['hoard'],
  attempts: 8,
  split: 1,
  drop: 0.1,
  late: 0.4,
  crash: 0,
};
const FORGING = { banks: 4, adversaries: ['forge'] };

/** Mistakes in signed decisions. */
export const decisions = [
  {
    name: 'decision-lock-ignored',
    campaign: 'decisions',
    settings: HOARDING,
    does: 'votes its opinion in a new attempt though it is locked',
    breaks: 'agreement: both outcomes are certified',
    edits: [
      { file: 'replication/decisions/lock.ts', find: 'state.lock?.choice ?? opinion', replace: 'opinion' },
    ],
    rings: /^agreement:/,
  },
  {
    name: 'decision-lock-lowered',
    campaign: 'decisions',
    settings: HOARDING,
    does: 'takes an older lock for its own',
    breaks: 'agreement: both outcomes are certified',
    edits: [
      {
        file: 'replication/decisions/lock.ts',
        find: 'attempt <= state.lock.attempt',
        replace: 'attempt === state.lock.attempt',
      },
    ],
    rings: /^agreement:/,
  },
  {
    name: 'decision-lock-not-restored',
    campaign: 'decisions',
    settings: { ...HOARDING, crash: 0.15 },
    does: 'is free of its lock after a restart',
    breaks: 'agreement: both outcomes are certified',
    edits: [
      { file: 'replication/decisions/decision.ts', find: 'this.#persist({ quorum });', replace: '' },
      {
        file: 'replication/decisions/decision.ts',
        find: 'this.#recordOwnVote(next, vote);\n    }',
        replace: 'this.#recordOwnVote({ ...next, lock: null }, vote);\n    }',
      },
    ],
    rings: /^agreement:/,
  },
  {
    name: 'decision-lock-not-shown',
    campaign: 'decisions',
    settings: HOARDING,
    does: 'keeps its lock to itself',
    breaks: 'termination: banks that are locked and banks that are not never meet',
    edits: [{ file: 'replication/decisions/decision.ts', find: 'quorum: this.#lock,', replace: '' }],
    rings: /^termination:/,
  },
  {
    name: 'decision-vote-not-persisted',
    campaign: 'decisions',
    settings: {},
    does: 'votes without writing it into its log',
    breaks: 'integrity: an honest bank changes its vote',
    edits: [
      { file: 'replication/decisions/decision.ts', find: 'this.#persist({ votes: [vote] });', replace: '' },
    ],
    rings: /^integrity:/,
  },
  {
    name: 'decision-certificate-not-persisted',
    campaign: 'decisions',
    settings: {},
    does: 'forgets its certificate in a crash',
    breaks: 'finality: what was final is open again',
    edits: [
      {
        file: 'replication/decisions/decision.ts',
        find: 'this.#persist({ quorum: certificate });',
        replace: '',
      },
    ],
    rings: /^finality:/,
  },
  {
    name: 'decision-confirms-alone',
    campaign: 'decisions',
    settings: {},
    does: 'signs the next round without a quorum in this one',
    breaks: 'confirmation: rounds confirm nothing',
    edits: [
      {
        file: 'replication/decisions/decision.ts',
        find: 'isBacked && nextRound',
        replace: 'this.#state.round > 0 && nextRound',
      },
    ],
    rings: /^confirmation:/,
  },
  {
    name: 'decision-threshold-sinks',
    campaign: 'decisions',
    settings: {},
    does: 'needs one vote less for each proven liar',
    breaks: 'certificate: fewer than a quorum decide',
    edits: [
      {
        file: 'replication/decisions/decision.ts',
        find: 'equal.length >= this.#context.terms.threshold',
        replace: 'equal.length >= this.#context.terms.threshold - this.#votes.proofs.size',
      },
    ],
    rings: /^certificate:/,
  },
  {
    name: 'decision-invited-by-one',
    campaign: 'decisions',
    settings: {},
    does: 'follows a single bank to a later attempt',
    breaks: 'attempts: a liar uses up the attempts',
    edits: [{ file: 'replication/decisions/decision.ts', find: 'this.#voter.faults + 1', replace: '1' }],
    rings: /^attempts:/,
  },
  {
    name: 'decision-majority-for-quorum',
    campaign: 'decisions',
    settings: { banks: 5, adversaries: ['two-faced'] },
    does: 'takes a majority for a Byzantine quorum',
    breaks: 'agreement: both outcomes are certified',
    edits: [
      {
        file: 'replication/decisions/terms.ts',
        find: 'threshold: quorum }',
        replace: 'threshold: (banks) => (banks >> 1) + 1 }',
      },
    ],
    rings: /^agreement:/,
  },
  {
    name: 'decision-changer-counted',
    campaign: 'decisions',
    settings: {},
    does: 'counts a bank that changed its vote',
    breaks: 'counting: a proven liar has a say',
    edits: [
      {
        file: 'replication/decisions/votes.ts',
        find: 'vote && !this.proofs.has(bank)',
        replace: 'vote',
      },
    ],
    rings: /^counting:/,
  },
  {
    name: 'decision-voter-repeated',
    campaign: 'decisions',
    settings: FORGING,
    does: 'takes one voter several times in a quorum',
    breaks: 'certificate: a liar decides alone',
    edits: [
      { file: 'replication/decisions/votes.ts', find: 'vote.bank <= votes', replace: 'vote.bank < votes' },
    ],
    rings: /^certificate:/,
  },
  {
    name: 'decision-quorum-unverified',
    campaign: 'decisions',
    settings: FORGING,
    does: 'does not check the signatures of a quorum',
    breaks: 'certificate: a liar decides alone',
    edits: [
      {
        file: 'replication/decisions/votes.ts',
        find: 'for (const vote of votes) this.checkVote(vote);',
        replace: '',
      },
    ],
    rings: /^certificate:/,
  },
  {
    name: 'decision-rounds-mixed',
    campaign: 'decisions',
    settings: FORGING,
    does: 'takes votes of earlier rounds in a certificate',
    breaks: 'certificate: something is final that nobody is locked on',
    edits: [{ file: 'replication/decisions/votes.ts', find: 'vote.round !== round', replace: 'false' }],
    rings: /^certificate:/,
  },
  {
    name: 'decision-terms-unsigned',
    campaign: 'decisions',
    settings: FORGING,
    does: 'signs votes without the terms',
    breaks: 'certificate: a certificate serves for another question',
    edits: [{ file: 'replication/decisions/votes.ts', find: '[this.digest, encode', replace: '[encode' }],
    rings: /^certificate:/,
  },
  {
    name: 'decision-new-opinion-accused',
    campaign: 'decisions',
    settings: FORGING,
    does: 'takes votes of two attempts for a changed vote',
    breaks: 'accusation: an honest bank is held faulty',
    edits: [
      { file: 'replication/decisions/votes.ts', find: 'first.attempt !== second.attempt', replace: 'false' },
    ],
    rings: /^accusation:/,
  },
];
