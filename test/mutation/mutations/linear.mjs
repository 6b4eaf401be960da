// @ts-check

/**
 * Faults in the linear engine. Those in the code that it shares with epochs are in consensus.mjs and
 * certificates.mjs.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const linear = [
  {
    name: 'linear-certificate-unchecked',
    fault: 'accepts a certificate without verifying it',
    guarantee: 'total order: a leader decides alone',
    edits: [
      {
        file: 'replication/core/linear/height.ts',
        find: "if (!this.context.verify(message.certificate)) return 'bad-certificate';",
        replace: '',
      },
    ],
    campaign: 'replication',
    settings: { engine: 'linear', replicas: 4, adversaries: ['false-certificate'] },
    alarm: /^order/,
  },
  {
    name: 'linear-small-quorum',
    fault: 'accepts one vote fewer than a quorum',
    guarantee: 'total order: two blocks at one height',
    edits: [
      {
        file: 'replication/core/linear/context.ts',
        find: 'quorum(keys.length, faults),',
        replace: 'quorum(keys.length, faults) - 1,',
      },
    ],
    campaign: 'replication',
    settings: { engine: 'linear', replicas: 4, adversaries: ['twins'] },
    alarm: /^order/,
  },
  {
    name: 'linear-justification-unchecked',
    fault: 'does not verify the timeout certificate of the previous round',
    guarantee: 'total order: a new leader hides the lock',
    edits: [
      {
        file: 'replication/core/linear/height.ts',
        find: 'justification && !verifyTimeoutCertificate(context.voters, context, justification)',
        replace: 'false',
      },
    ],
    campaign: 'replication',
    settings: {
      engine: 'linear',
      replicas: 7,
      healsAtMs: 0,
      submissions: 3,
      byzantine: [
        { replica: 0, adversaries: ['secret-decision'] },
        { replica: 1, adversaries: ['usurper'] },
      ],
    },
    alarm: /^order/,
  },
  {
    name: 'linear-lock-not-persisted',
    fault: 'does not write its lock to the log',
    guarantee: 'a timeout contradicts a second-phase vote',
    edits: [
      {
        file: 'replication/core/linear/height-log.ts',
        find: 'this.context.write(record);',
        replace: "if (record.type !== 'locked') this.context.write(record);",
      },
    ],
    campaign: 'replication',
    settings: {
      engine: 'linear',
      replicas: 4,
      adversaries: ['secret-decision'],
      healsAtMs: 20_000,
      crashes: 30,
      steps: 150,
    },
    alarm: /^double-vote/,
  },
  {
    name: 'linear-compaction-forgets-votes',
    fault: 'leaves the open height out of the compacted log',
    guarantee: 'a replica votes twice, or cannot read its log',
    edits: [
      {
        file: 'replication/core/linear/linear.ts',
        find: 'records.push(...this.#height.log.records);',
        replace: '',
      },
    ],
    campaign: 'replication',
    settings: {
      engine: 'linear',
      replicas: 4,
      interval: 3,
      taskMs: 50,
      healsAtMs: 20_000,
      crashes: 60,
      steps: 400,
    },
    alarm: /^(double-vote|error: .*write-ahead log is corrupt)/,
  },
  {
    name: 'linear-payload-unchecked',
    fault: 'votes for payloads that it has not checked',
    guarantee: 'an operation is executed that no bank signed',
    edits: [{ file: 'replication/core/linear/height.ts', find: '&& this.accept(payload)', replace: '' }],
    campaign: 'replication',
    settings: { engine: 'linear', replicas: 4, adversaries: ['impostor'] },
    alarm: /^validity/,
  },
  {
    name: 'linear-gap-allowed',
    fault: 'lets a block begin at any index',
    guarantee: 'progress: an index is never filled',
    edits: [
      {
        file: 'replication/core/linear/height.ts',
        find: "if (block.first !== this.first) return 'bad-block';",
        replace: '',
      },
    ],
    campaign: 'replication',
    settings: { engine: 'linear', replicas: 4, adversaries: ['misplaced'] },
    alarm: /^termination/,
  },
  {
    name: 'linear-history-unbound',
    fault: 'accepts any block with a valid certificate while it catches up',
    guarantee: 'total order',
    edits: [
      {
        file: 'replication/core/linear/linear.ts',
        find: "'commit' || !isCertificateFor(certificate, block)",
        replace: "'commit'",
      },
    ],
    campaign: 'replication',
    settings: { engine: 'linear', replicas: 4, adversaries: ['false-history', 'selective'] },
    alarm: /^order/,
  },
  {
    name: 'linear-checkpoint-of-one',
    fault: 'accepts a checkpoint that fewer than a quorum signed',
    guarantee: 'a false state becomes the stable one',
    edits: [
      {
        file: 'replication/core/linear/checkpoints.ts',
        find: 'voters.keys, voters.quorum,',
        replace: 'voters.keys, 1,',
      },
    ],
    campaign: 'replication',
    settings: { engine: 'linear', replicas: 4, adversaries: ['false-checkpoint'] },
    alarm: /^(termination|error: .*differs from that of)/,
  },
  {
    name: 'linear-any-block-is-progress',
    fault: 'gives the leader more time with every block',
    guarantee: 'progress: a leader that decides nothing useful stays in office',
    edits: [
      {
        file: 'replication/core/linear/linear.ts',
        find: 'this.#views.catchUpTo(block.view);',
        replace: 'this.#views.catchUpTo(block.view); this.#views.onOldestChanged(true);',
      },
    ],
    campaign: 'replication',
    settings: { engine: 'linear', replicas: 4, adversaries: ['filibuster'], healsAtMs: 0, pace: 1, loss: 0 },
    alarm: /^termination/,
  },
  {
    name: 'linear-one-wish-joined',
    fault: 'joins the wish of a single replica',
    guarantee: 'progress: a Byzantine replica ends every view',
    edits: [
      {
        file: 'replication/core/linear/view-synchronizer.ts',
        find: 'this.#wishedBy(voters.faults + 1)',
        replace: 'this.#wishedBy(1)',
      },
    ],
    campaign: 'replication',
    settings: {
      engine: 'linear',
      replicas: 4,
      adversaries: ['restless'],
      healsAtMs: 0,
      latencyMs: 200,
      duplicate: 0,
      clients: 1,
      submissions: 3,
    },
    alarm: /^termination/,
  },
  {
    name: 'linear-view-not-persisted',
    fault: 'enters views without writing to its log',
    guarantee: 'a replica goes back to an earlier view',
    edits: [
      {
        file: 'replication/core/linear/view-synchronizer.ts',
        find: 'this.#view > before.view || this.wish > before.wish',
        replace: 'false',
      },
    ],
    campaign: 'replication',
    settings: {
      engine: 'linear',
      replicas: 4,
      adversaries: ['mute'],
      healsAtMs: 20_000,
      crashes: 30,
      steps: 150,
    },
    alarm: /^(view|error: .*(later view|their order))/,
  },
  {
    name: 'linear-proof-across-rounds',
    fault: 'treats votes of two rounds as an equivocation',
    guarantee: 'an honest replica is proven faulty',
    edits: [
      {
        file: 'replication/core/linear/evidence.ts',
        find: 'if (one.epoch !== other.epoch || roundKey(one) !== roundKey(other)) return null;',
        replace: '',
      },
    ],
    campaign: 'replication',
    settings: { engine: 'linear', replicas: 4, adversaries: ['slander'] },
    alarm: /^accusation/,
  },
];
