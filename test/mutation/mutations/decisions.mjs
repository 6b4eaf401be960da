// @ts-check

/**
 * Faults in signed decisions.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const decisions = [
  {
    name: 'decision-lock-ignored',
    fault: 'votes for its own opinion in a new attempt although it is locked',
    guarantee: 'agreement: both outcomes are certified',
    edits: [
      {
        file: 'replication/core/decisions/lock.ts',
        find: 'state.lock?.choice ?? opinion',
        replace: 'opinion',
      },
    ],
    campaign: 'decisions',
    settings: {
      banks: 4,
      rounds: 3,
      adversaries: ['hoard'],
      attempts: 8,
      split: 1,
      drop: 0.1,
      late: 0.4,
      crash: 0,
    },
    alarm: /^agreement:/,
  },
  {
    name: 'decision-lock-lowered',
    fault: 'replaces its lock by an older one',
    guarantee: 'agreement: both outcomes are certified',
    edits: [
      {
        file: 'replication/core/decisions/lock.ts',
        find: 'attempt <= state.lock.attempt',
        replace: 'attempt === state.lock.attempt',
      },
    ],
    campaign: 'decisions',
    settings: {
      banks: 4,
      rounds: 3,
      adversaries: ['hoard'],
      attempts: 8,
      split: 1,
      drop: 0.1,
      late: 0.4,
      crash: 0,
    },
    alarm: /^agreement:/,
  },
  {
    name: 'decision-lock-not-restored',
    fault: 'forgets its lock in a restart',
    guarantee: 'agreement: both outcomes are certified',
    edits: [
      { file: 'replication/core/decisions/decision.ts', find: 'this.#persist({ quorum });', replace: '' },
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'this.#recordOwnVote(next, vote); }',
        replace: 'this.#recordOwnVote({ ...next, lock: null }, vote); }',
      },
    ],
    campaign: 'decisions',
    settings: {
      banks: 4,
      rounds: 3,
      adversaries: ['hoard'],
      attempts: 8,
      split: 1,
      drop: 0.1,
      late: 0.4,
      crash: 0.15,
    },
    alarm: /^agreement:/,
  },
  {
    name: 'decision-lock-not-shown',
    fault: 'does not send its lock',
    guarantee: 'termination: locked and unlocked banks never converge',
    edits: [{ file: 'replication/core/decisions/decision.ts', find: 'quorum: this.#lock,', replace: '' }],
    campaign: 'decisions',
    settings: {
      banks: 4,
      rounds: 3,
      adversaries: ['hoard'],
      attempts: 8,
      split: 1,
      drop: 0.1,
      late: 0.4,
      crash: 0,
    },
    alarm: /^termination:/,
  },
  {
    name: 'decision-vote-not-persisted',
    fault: 'votes without writing to its log',
    guarantee: 'integrity: an honest bank changes its vote',
    edits: [
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'this.#persist({ votes: [vote] });',
        replace: '',
      },
    ],
    campaign: 'decisions',
    settings: {},
    alarm: /^integrity:/,
  },
  {
    name: 'decision-certificate-not-persisted',
    fault: 'forgets its certificate in a crash',
    guarantee: 'finality: a final decision is open again',
    edits: [
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'this.#persist({ quorum: certificate });',
        replace: '',
      },
    ],
    campaign: 'decisions',
    settings: {},
    alarm: /^finality:/,
  },
  {
    name: 'decision-confirms-alone',
    fault: 'signs the next round without a quorum in this one',
    guarantee: 'confirmation: rounds confirm nothing',
    edits: [
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'isBacked && nextRound',
        replace: 'this.#state.round > 0 && nextRound',
      },
    ],
    campaign: 'decisions',
    settings: {},
    alarm: /^confirmation:/,
  },
  {
    name: 'decision-threshold-sinks',
    fault: 'needs one vote fewer for each bank that is proven faulty',
    guarantee: 'certificate: fewer than a quorum decide',
    edits: [
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'equal.length >= this.#context.terms.threshold',
        replace: 'equal.length >= this.#context.terms.threshold - this.#votes.proofs.size',
      },
    ],
    campaign: 'decisions',
    settings: {},
    alarm: /^certificate:/,
  },
  {
    name: 'decision-invited-by-one',
    fault: 'follows a single bank to a later attempt',
    guarantee: 'attempts: a Byzantine bank uses up the attempts',
    edits: [{ file: 'replication/core/decisions/decision.ts', find: 'this.#voter.faults + 1', replace: '1' }],
    campaign: 'decisions',
    settings: {},
    alarm: /^attempts:/,
  },
  {
    name: 'decision-majority-for-quorum',
    fault: 'accepts a majority as a Byzantine quorum',
    guarantee: 'agreement: both outcomes are certified',
    edits: [
      {
        file: 'replication/core/decisions/terms.ts',
        find: 'threshold: quorum }',
        replace: 'threshold: (banks) => (banks >> 1) + 1 }',
      },
    ],
    campaign: 'decisions',
    settings: { banks: 5, adversaries: ['two-faced'] },
    alarm: /^agreement:/,
  },
  {
    name: 'decision-changer-counted',
    fault: 'counts a bank that changed its vote',
    guarantee: 'counting: a bank that is proven faulty affects the outcome',
    edits: [
      {
        file: 'replication/core/decisions/votes.ts',
        find: 'vote && !this.proofs.has(bank)',
        replace: 'vote',
      },
    ],
    campaign: 'decisions',
    settings: {},
    alarm: /^counting:/,
  },
  {
    name: 'decision-voter-repeated',
    fault: 'counts one voter several times in a quorum',
    guarantee: 'certificate: a Byzantine bank decides alone',
    edits: [
      {
        file: 'replication/core/decisions/votes.ts',
        find: 'vote.bank <= votes',
        replace: 'vote.bank < votes',
      },
    ],
    campaign: 'decisions',
    settings: { banks: 4, adversaries: ['forge'] },
    alarm: /^certificate:/,
  },
  {
    name: 'decision-quorum-unverified',
    fault: 'does not check the signatures of a quorum',
    guarantee: 'certificate: a Byzantine bank decides alone',
    edits: [
      {
        file: 'replication/core/decisions/votes.ts',
        find: 'for (const vote of votes) this.checkVote(vote);',
        replace: '',
      },
    ],
    campaign: 'decisions',
    settings: { banks: 4, adversaries: ['forge'] },
    alarm: /^certificate:/,
  },
  {
    name: 'decision-rounds-mixed',
    fault: 'accepts votes of earlier rounds in a certificate',
    guarantee: 'certificate: an outcome is final although no bank is locked on it',
    edits: [{ file: 'replication/core/decisions/votes.ts', find: 'vote.round !== round', replace: 'false' }],
    campaign: 'decisions',
    settings: { banks: 4, adversaries: ['forge'] },
    alarm: /^certificate:/,
  },
  {
    name: 'decision-terms-unsigned',
    fault: 'signs votes without the terms',
    guarantee: 'certificate: a certificate is valid for another question',
    edits: [
      { file: 'replication/core/decisions/votes.ts', find: '[this.digest, encode', replace: '[encode' },
    ],
    campaign: 'decisions',
    settings: { banks: 4, adversaries: ['forge'] },
    alarm: /^certificate:/,
  },
  {
    name: 'decision-new-opinion-accused',
    fault: 'treats votes of two attempts as a changed vote',
    guarantee: 'accusation: an honest bank is accused',
    edits: [
      {
        file: 'replication/core/decisions/votes.ts',
        find: 'first.attempt !== second.attempt',
        replace: 'false',
      },
    ],
    campaign: 'decisions',
    settings: { banks: 4, adversaries: ['forge'] },
    alarm: /^accusation:/,
  },
  {
    name: 'decision-host-forgets-votes',
    fault: 'sends its votes without writing them',
    guarantee: 'equivocation: a restarted bank signs another choice',
    edits: [
      { file: 'replication/node/decision-host.ts', find: 'if (entries.length > 0)', replace: 'if (false)' },
    ],
    campaign: 'decision-host',
    attack: 'a restarted bank repeats its vote, and signs no other',
    alarm: /^equivocation: two choices/,
  },
  {
    name: 'decision-host-reuses-id',
    fault: 'votes on a second subject under one id',
    guarantee: 'equivocation: one id is certified for two questions',
    edits: [
      {
        file: 'replication/node/decision-host.ts',
        find: 'isFirstVote && bound.some((other) => other !== known)',
        replace: 'false',
      },
    ],
    campaign: 'decision-host',
    attack: 'a restarted bank repeats its vote, and signs no other',
    alarm: /^equivocation: two questions/,
  },
  {
    name: 'decision-host-sends-first',
    fault: 'sends a vote while it is still being written',
    guarantee: 'equivocation: a vote that others hold is missing from the log',
    edits: [
      {
        file: 'host/host.ts',
        find: 'if (written) {',
        replace:
          'if (written) { for (const { send } of steps) for (const { to, bytes } of send) this.environment.send(to, bytes);',
      },
    ],
    campaign: 'decision-host',
    attack: 'a vote that could not be written is never sent',
    alarm: /^durability: a vote was sent/,
  },
  {
    name: 'decision-host-forgets-loss',
    fault: 'forgets in a restart that its log was lost',
    guarantee: 'equivocation: a bank votes again where it may have voted',
    edits: [
      {
        file: 'replication/node/decision-host.ts',
        find: "if (record.type === 'lost') isLost = true;",
        replace: "if (record.type === 'lost') isLost = false;",
      },
    ],
    campaign: 'decision-host',
    attack: 'a bank that lost its log gets the certificates back, and votes only where it never has',
    alarm: /^equivocation: a bank votes again/,
  },
  {
    name: 'decision-host-drops-certificate',
    fault: 'writes a certificate only if it has voted',
    guarantee: 'durability: a restart loses a signed document',
    edits: [
      {
        file: 'replication/node/decision-host.ts',
        find: 'if (isCertified) question.sender = null;',
        replace: '',
      },
    ],
    campaign: 'decision-host',
    attack: 'a bank learns of a question from a vote, and keeps a certificate that it did not sign',
    alarm: /^durability: a certificate/,
  },
  {
    name: 'decision-host-never-resends',
    fault: 'stops resending its votes after the timeout',
    guarantee: 'termination: a bank that was restarted never gets the earlier votes',
    edits: [
      { file: 'replication/node/decision-host.ts', find: 'stalled.push(question)', replace: 'continue' },
    ],
    campaign: 'decision-host',
    attack: 'votes that are hours apart decide, although a voter has forgotten the earlier ones',
    alarm: /^termination:/,
  },
  {
    name: 'decision-host-unbounded-questions',
    fault: 'remembers every question of a peer',
    guarantee: 'memory: one bank exhausts it',
    edits: [
      {
        file: 'replication/node/decision-host.ts',
        find: 'charged.length >= MAX_QUESTIONS',
        replace: 'false',
      },
    ],
    campaign: 'decision-host',
    attack: 'a flood of questions takes bounded memory and no disk, and displaces only its own',
    alarm: /^memory:/,
  },
  {
    name: 'decision-host-logs-strangers',
    fault: 'writes the proofs of questions that it has not voted on',
    guarantee: 'disk: one bank fills it',
    edits: [
      {
        file: 'replication/node/decision-host.ts',
        find: 'question.sender === null ? unwritten.splice(0) : []',
        replace: 'unwritten.splice(0)',
      },
    ],
    campaign: 'decision-host',
    attack: 'a flood of questions takes bounded memory and no disk, and displaces only its own',
    alarm: /^disk:/,
  },
  {
    name: 'decision-earlier-lock-ignored',
    fault: 'ignores the lock of an earlier manifest',
    guarantee: 'agreement: two manifests certify opposite outcomes',
    edits: [
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'this.#inheritance.choice ?? choice',
        replace: 'choice',
      },
    ],
    campaign: 'decisions',
    settings: { banks: 4, rounds: 3, adversaries: ['hoard'], attempts: 2, crash: 0, change: 'add' },
    alarm: /^agreement:/,
  },
  {
    name: 'decision-vote-not-repeated',
    fault: 'does not repeat its vote under a new manifest',
    guarantee: 'termination: an open question loses its votes',
    edits: [
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'isNewManifest && !this.#certificate',
        replace: 'false',
      },
    ],
    campaign: 'decision-host',
    attack: 'an open question keeps its votes through a new manifest, a failed write, and a bank that sleeps',
    alarm: /^termination:/,
  },
  {
    name: 'decision-earlier-certificate-not-final',
    fault: 'takes the certificate of an earlier manifest for a lock',
    guarantee: 'finality: a decided question is open again',
    edits: [
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'this.#certificate || !hasCertificate(record)',
        replace: 'true',
      },
    ],
    campaign: 'decision-host',
    attack: 'a certificate stays final under its own manifest, and reaches a newcomer',
    alarm: /^finality:/,
  },
  {
    name: 'decision-earlier-lock-not-logged',
    fault: 'keeps the lock of an earlier manifest only in memory',
    guarantee: 'durability: a restart frees a newcomer from the lock',
    edits: [
      {
        file: 'replication/core/decisions/decision.ts',
        find: 'this.#outbox.persist(record.context.encode({ quorum }));',
        replace: '',
      },
    ],
    campaign: 'decision-host',
    attack: 'an earlier lock binds a newcomer for good, and does not let a bank with a lost log vote blindly',
    alarm: /^durability:/,
  },
  {
    name: 'decision-host-lock-passes-for-vote',
    fault: 'votes after a lost log on any question that it knows',
    guarantee: 'equivocation: an honest bank is proven faulty',
    edits: [
      {
        file: 'replication/node/decision-host.ts',
        find: 'isFirstVote && this.#isLost',
        replace: '!known && this.#isLost',
      },
    ],
    campaign: 'decision-host',
    attack: 'an earlier lock binds a newcomer for good, and does not let a bank with a lost log vote blindly',
    alarm: /^equivocation:/,
  },
  {
    name: 'decision-overlap-assumed',
    fault: 'assumes that the quorums of any two manifests overlap',
    guarantee: 'silence: opposite outcomes go unreported',
    edits: [
      {
        file: 'replication/core/decisions/inheritance.ts',
        find: 'quorumsOverlap(record.context, each)',
        replace: 'true',
      },
    ],
    campaign: 'decision-host',
    attack: 'a certificate against an earlier lock is contested if the quorums need not overlap',
    alarm: /^silence:/,
  },
  {
    name: 'decision-retired-keys-trusted',
    fault: 'accepts a quorum of retired keys from f members',
    guarantee: 'forgery: former members decide a question',
    edits: [
      {
        file: 'replication/core/decisions/inheritance.ts',
        find: '<= this.current.committee.faults',
        replace: '< this.current.committee.faults',
      },
    ],
    campaign: 'decision-host',
    attack: 'a certificate of retired keys counts only if f + 1 members send it',
    alarm: /^forgery:/,
  },
];
