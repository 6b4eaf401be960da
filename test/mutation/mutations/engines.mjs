// @ts-check

/**
 * Faults in the rules for a lost log, and in other rules of the engines that need a precise order of messages.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const engines = [
  {
    name: 'linear-lost-votes',
    fault: 'votes although it lost its log',
    guarantee: 'no honest replica is proven faulty',
    edits: [
      {
        file: 'replication/core/linear/height.ts',
        find: 'if (this.#decision || this.abstains) return;',
        replace: 'if (this.#decision) return;',
      },
    ],
    campaign: 'engines',
    attack: 'linear: a second block',
    alarm: /^double-vote:/,
  },
  {
    name: 'linear-lost-times-out',
    fault: 'signs a timeout although it lost its log',
    guarantee: 'total order: the timeout denies a lock',
    edits: [
      {
        file: 'replication/core/linear/height.ts',
        find: 'round === 0 || this.abstains',
        replace: 'round === 0',
      },
    ],
    campaign: 'engines',
    attack: 'linear: a view change after',
    alarm: /^double-vote:/,
  },
  {
    name: 'linear-abstention-compacted-away',
    fault: 'forgets its abstention when the log is compacted',
    guarantee: 'no honest replica is proven faulty',
    edits: [
      {
        file: 'replication/core/linear/linear.ts',
        find: 'if (this.context.abstainsThrough !== 0)',
        replace: 'if (false)',
      },
    ],
    campaign: 'engines',
    attack: 'linear: a second block',
    alarm: /^double-vote:/,
  },
  {
    name: 'linear-rejoins-before-nonce',
    fault: 'rejoins at a height before the block of its nonce',
    guarantee: 'no honest replica is proven faulty',
    edits: [
      { file: 'replication/core/linear/linear.ts', find: '&& this.#height.first > input.index', replace: '' },
    ],
    campaign: 'engines',
    attack: 'linear: old blocks',
    alarm: /^double-vote:/,
  },
  {
    name: 'linear-abstaining-leader-awaited',
    fault: 'waits for a leader that abstains',
    guarantee: 'progress without a timeout',
    edits: [
      {
        file: 'replication/core/linear/linear.ts',
        find: 'message.abstains && from === this.#views.leader',
        replace: 'false',
      },
    ],
    campaign: 'engines',
    attack: 'linear: the leader loses',
    alarm: /^termination:/,
  },
  {
    name: 'linear-rollback-unnoticed',
    fault: 'ignores its own forgotten vote in a certificate',
    guarantee: 'a rolled-back replica stops',
    edits: [
      {
        file: 'replication/core/linear/linear.ts',
        find: 'this.#height.hasForgotten(certificate)',
        replace: 'false',
      },
    ],
    campaign: 'engines',
    attack: 'linear: a log is rolled',
    alarm: /^rollback:/,
  },
  {
    name: 'linear-latest-vote-compared',
    fault: 'compares a vote only with the previous one, even if that is forged',
    guarantee: 'an equivocation leaves a proof',
    edits: [
      {
        file: 'consortium/signing/equivocation-detector.ts',
        find: 'if (!later.verified) return null;',
        replace: '',
      },
    ],
    campaign: 'engines',
    attack: 'linear: a junk vote',
    alarm: /^evidence:/,
  },
  {
    name: 'pbft-rejoins-at-nonce',
    fault: 'rejoins before the window after its nonce is stable',
    guarantee: 'total order: a view change leaves out a certificate',
    edits: [
      {
        file: 'replication/core/pbft/pbft.ts',
        find: 'input.index - 1 + this.context.settings.window',
        replace: 'input.index',
      },
    ],
    campaign: 'engines',
    attack: 'pbft: a view change while',
    alarm: /^order:/,
  },
  {
    name: 'pbft-abstention-compacted-away',
    fault: 'forgets its abstention when the log is compacted',
    guarantee: 'no honest replica is proven faulty',
    edits: [
      { file: 'replication/core/pbft/wal.ts', find: 'if (this.firstView !== 0)', replace: 'if (false)' },
    ],
    campaign: 'engines',
    attack: 'pbft: a view change while',
    alarm: /^double-vote:/,
  },
  {
    name: 'pbft-rejoins-in-left-view',
    fault: 'votes in the view in which it rejoins',
    guarantee: 'total order: a forgotten view change leaves out its commits',
    edits: [
      {
        file: 'replication/core/pbft/pbft.ts',
        find: 'decided.statement.view + 1',
        replace: 'decided.statement.view',
      },
    ],
    campaign: 'engines',
    attack: 'pbft: a forgotten view change',
    alarm: /^order:/,
  },
  {
    name: 'pbft-lost-proposes',
    fault: 'proposes although it lost its log',
    guarantee: 'no honest replica is proven faulty',
    edits: [{ file: 'replication/core/pbft/ordering.ts', find: 'context.wal.mayVote &&', replace: '' }],
    campaign: 'engines',
    attack: 'pbft: the primary loses',
    alarm: /^double-vote:/,
  },
  {
    name: 'pbft-abstaining-primary-awaited',
    fault: 'waits for a primary that abstains',
    guarantee: 'progress without a timeout',
    edits: [
      { file: 'replication/core/pbft/pbft.ts', find: 'this.#abstaining.has(primary)', replace: 'false' },
    ],
    campaign: 'engines',
    attack: 'pbft: the primary loses',
    alarm: /^termination:/,
  },
  {
    name: 'pbft-complains-ahead',
    fault: 'complains about the primary of a view that no quorum has reached',
    guarantee: 'the bound on forgotten view changes',
    edits: [
      { file: 'replication/core/pbft/pbft.ts', find: '(wal.active || this.#views.isDue)', replace: 'true' },
    ],
    campaign: 'engines',
    attack: 'pbft: an unfit primary',
    alarm: /^order:/,
  },
  {
    name: 'pbft-rollback-unnoticed',
    fault: 'ignores its own forgotten signature in a certificate',
    guarantee: 'a rolled-back replica stops',
    edits: [
      {
        file: 'replication/core/pbft/context.ts',
        find: 'this.wal.abstains || !signers',
        replace: 'true || !signers',
      },
    ],
    campaign: 'engines',
    attack: 'pbft: a log is rolled',
    alarm: /^rollback:/,
  },
  {
    name: 'pbft-votes-during-view-change',
    fault: 'prepares before it has the new-view message',
    guarantee: 'total order: the new primary replaces a committed entry',
    edits: [
      { file: 'replication/core/pbft/ordering.ts', find: '} else if (wal.active) {', replace: '} else {' },
    ],
    campaign: 'engines',
    attack: 'pbft: a proposal before',
    alarm: /^order:/,
  },
  {
    name: 'pbft-proposes-during-view-change',
    fault: 'proposes before it has started its view',
    guarantee: 'total order: it may contradict its own new-view message',
    edits: [{ file: 'replication/core/pbft/ordering.ts', find: 'context.wal.active &&', replace: '' }],
    campaign: 'engines',
    attack: 'pbft: a proposal before',
    alarm: /^order:/,
  },
  {
    name: 'raft-lost-votes',
    fault: 'grants a vote although it lost its log',
    guarantee: 'total order: a leader lacks a committed entry',
    edits: [
      { file: 'replication/core/raft/raft.ts', find: 'upToDate && !this.#wal.abstains', replace: 'upToDate' },
    ],
    campaign: 'engines',
    attack: 'raft: a candidate without',
    alarm: /^order:/,
  },
  {
    name: 'raft-lost-campaigns',
    fault: 'stands for election although it lost its log',
    guarantee: 'total order: two leaders in one term',
    edits: [
      {
        file: 'replication/core/raft/raft.ts',
        find: 'hasLostState || this.#wal.abstains',
        replace: 'hasLostState',
      },
    ],
    campaign: 'engines',
    attack: 'raft: an election timeout after a forgotten',
    alarm: /^order:/,
  },
  {
    name: 'raft-abstention-compacted-away',
    fault: 'forgets its abstention when the log is compacted',
    guarantee: 'total order: a leader lacks a committed entry',
    edits: [
      {
        file: 'replication/core/raft/wal.ts',
        find: 'if (this.abstains) records',
        replace: 'if (false) records',
      },
    ],
    campaign: 'engines',
    attack: 'raft: a candidate without',
    alarm: /^order:/,
  },
  {
    name: 'raft-lost-counted',
    fault: 'commits with the acknowledgement of an abstaining replica',
    guarantee: 'total order: a forgotten vote elects a leader without the entry',
    edits: [
      {
        file: 'replication/core/raft/leader.ts',
        find: '!abstains && index > progress.counted',
        replace: 'index > progress.counted',
      },
    ],
    campaign: 'engines',
    attack: 'raft: a majority that needs',
    alarm: /^order:/,
  },
  {
    name: 'raft-lost-keeps-leader',
    fault: 'counts an abstaining replica in the quorum check',
    guarantee: 'a leader that cannot commit steps down',
    edits: [
      {
        file: 'replication/core/raft/leader.ts',
        find: 'progress.active && !progress.abstains',
        replace: 'progress.active',
      },
    ],
    campaign: 'engines',
    attack: 'raft: a leader whose only',
    alarm: /^termination:/,
  },
  {
    name: 'raft-match-never-falls',
    fault: 'insists on what a replica acknowledged before it lost its log',
    guarantee: 'the replica catches up',
    edits: [
      {
        file: 'replication/core/raft/leader.ts',
        find: 'abstains && index <= progress.match',
        replace: 'false',
      },
    ],
    campaign: 'engines',
    attack: 'raft: a majority that needs',
    alarm: /^termination:/,
  },
  {
    name: 'raft-backup-committed',
    fault: 'commits on a heartbeat without comparing its log',
    guarantee: 'total order: replaced entries of a backup are executed',
    edits: [
      {
        file: 'replication/core/raft/raft.ts',
        find: 'if (!holds(log, message.match)) return rejected(message.match);',
        replace: '',
      },
    ],
    campaign: 'engines',
    attack: 'raft: a backup with',
    alarm: /^order:/,
  },
  {
    name: 'raft-rollback-unnoticed',
    fault: 'ignores that it lacks entries which it acknowledged',
    guarantee: 'a rolled-back replica stops',
    edits: [
      {
        file: 'replication/core/raft/raft.ts',
        find: "message.type === 'heartbeat' && !this.#wal.abstains",
        replace: 'false',
      },
    ],
    campaign: 'engines',
    attack: 'raft: a log is rolled',
    alarm: /^rollback:/,
  },
  {
    name: 'raft-campaigns-while-fetching',
    fault: 'stands for election during a state transfer',
    guarantee: 'a leader has a state to continue from',
    edits: [
      {
        file: 'replication/core/raft/raft.ts',
        find: 'this.#leadership || isBehind ||',
        replace: 'this.#leadership ||',
      },
    ],
    campaign: 'engines',
    attack: 'raft: an election timeout during',
    alarm: /^state:/,
  },
  {
    name: 'raft-campaigns-without-state',
    fault: 'stands for election after it lost its state',
    guarantee: 'a leader has a state to continue from',
    edits: [
      { file: 'replication/core/raft/raft.ts', find: 'isBehind || hasLostState ||', replace: 'isBehind ||' },
    ],
    campaign: 'engines',
    attack: 'raft: an election timeout after the loss',
    alarm: /^state:/,
  },
  {
    name: 'host-empty-store-is-new',
    fault: 'takes an empty store for a new replica without asking',
    guarantee: 'no replica votes on a lost log',
    edits: [
      {
        file: 'replication/core/host/hosted-replica.ts',
        find: 'isEmpty && options.log === undefined',
        replace: 'false',
      },
    ],
    campaign: 'rejoining',
    attack: 'linear: an undeclared empty',
    alarm: /^abstention:/,
  },
  {
    name: 'host-known-by-nobody',
    fault: 'tells a peer that it is new although it has seen it run',
    guarantee: 'no replica votes on a lost log',
    edits: [
      {
        file: 'replication/core/host/first-start.ts',
        find: 'isKnown ? KINDS.known : KINDS.unknown',
        replace: 'KINDS.unknown',
      },
    ],
    campaign: 'rejoining',
    attack: 'raft: an undeclared empty',
    alarm: /^abstention:/,
  },
  {
    name: 'host-late-starter-abstains',
    fault: 'takes every replica that starts late for one that lost its disk',
    guarantee: 'progress with f replicas down',
    edits: [{ file: 'replication/core/host/first-start.ts', find: '!this.#hasSeenAll &&', replace: '' }],
    campaign: 'rejoining',
    attack: 'linear: a new replica',
    alarm: /^termination:/,
  },
  {
    name: 'host-one-nonce',
    fault: 'orders no further nonce after the first',
    guarantee: 'a replica rejoins a quiet log',
    edits: [
      {
        file: 'replication/core/host/hosted-replica.ts',
        find: 'this.#client.flush(this.#replica.abstains);',
        replace: 'this.#client.flush();',
      },
    ],
    campaign: 'rejoining',
    attack: 'pbft: a declared empty',
    alarm: /^termination:/,
  },
  {
    name: 'host-runs-on-after-rollback',
    fault: 'ignores that its engine has found a rollback',
    guarantee: 'a rolled-back replica stops',
    edits: [
      {
        file: 'replication/core/host/hosted-replica.ts',
        find: "event.type === 'rolled-back'",
        replace: 'false',
      },
    ],
    campaign: 'rejoining',
    attack: 'raft: an undeclared backup',
    alarm: /^rollback:/,
  },
  {
    name: 'host-engine-not-told',
    fault: 'recovers its client after a loss, but lets its engine vote',
    guarantee: 'no honest replica contradicts its votes',
    edits: [
      {
        file: 'replication/core/host/hosted-replica.ts',
        find: 'lost: this.#client.isRecovering',
        replace: 'lost: false',
      },
    ],
    campaign: 'replication',
    settings: {
      engine: 'pbft',
      replicas: 4,
      byzantine: [],
      healsAtMs: 5000,
      storeLoss: { replica: 0, backupAtMs: null, atMs: 3000, downMs: 10, declared: true },
    },
    alarm: /^(double-vote|accusation):/,
  },
];
