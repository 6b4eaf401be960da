/** Mistakes in PBFT: found by four replicas, one of them faulty in the way that the spoiled rule is there for. */
const inPbft = ({ settings, edits, ...mistake }) => ({
  ...mistake,
  campaign: 'replication',
  settings: { engine: 'pbft', replicas: 4, ...settings },
  edits: edits.map((edit) => ({ ...edit, file: `replication/pbft/${edit.file}` })),
});

export const pbft = [
  {
    name: 'pbft-quorum-of-2f',
    does: 'takes one replica fewer for a quorum',
    breaks: 'total order: two quorums share only a liar',
    settings: { adversaries: ['twins'] },
    edits: [
      {
        file: 'statements.ts',
        find: 'quorum(replicas, this.faults);',
        replace: 'quorum(replicas, this.faults) - 1;',
      },
    ],
    rings: /^order:/,
  },
  {
    name: 'pbft-signer-counted-twice',
    does: 'counts the signatures of a certificate, not its signers',
    breaks: 'total order: one liar is a quorum',
    settings: { adversaries: ['false-commit'] },
    edits: [
      { file: 'statements.ts', find: 'replica < (signers[i + 1]', replace: 'replica <= (signers[i + 1]' },
    ],
    rings: /^order:/,
  },
  {
    name: 'pbft-vote-unverified',
    does: 'believes the name in a vote',
    breaks: 'total order: one liar votes for all',
    settings: { adversaries: ['false-commit'] },
    edits: [{ file: 'context.ts', find: 'this.committee.isSigned(vote)', replace: 'true' }],
    rings: /^order:/,
  },
  {
    name: 'pbft-prepared-is-committed',
    does: 'executes what is prepared, without the third phase',
    breaks: 'total order: the next view does not hear of it',
    settings: {
      adversaries: ['equivocator', 'selective'],
      pace: 0.1,
      latencyMs: 200,
      healsAtMs: 10000,
      submissions: 8,
      interval: 100,
    },
    edits: [
      {
        file: 'ordering.ts',
        find: 'tally.decision ??= committee.certify(vote, tally.commit);',
        replace: 'tally.decision ??= wal.slots.get(index).prepared.statement;',
      },
    ],
    rings: /^order:/,
  },
  {
    name: 'pbft-prepare-forgotten',
    does: 'does not read its prepares back after a crash',
    breaks: 'an honest primary gives out one index twice',
    settings: { faulty: [], crashes: 60, steps: 600, healsAtMs: 15000, pace: 0.1, submissions: 15 },
    edits: [
      {
        file: 'disk.ts',
        find: '      this.#apply(record!);\n    }\n',
        replace:
          '      this.#apply(record!);\n    }\n    for (const slot of this.slots.values()) delete slot.accepted;\n',
      },
    ],
    rings: /^double-vote:/,
  },
  {
    name: 'pbft-prepared-forgotten',
    does: 'does not read its prepared certificates back after a crash',
    breaks: 'total order: no view change shows what was committed',
    settings: {
      adversaries: ['half-commit'],
      crashes: 60,
      steps: 600,
      healsAtMs: 10000,
      pace: 0.1,
      submissions: 8,
      latencyMs: 200,
      interval: 100,
    },
    edits: [
      {
        file: 'disk.ts',
        find: '      this.#apply(record!);\n    }\n',
        replace:
          '      this.#apply(record!);\n    }\n    for (const slot of this.slots.values()) delete slot.prepared;\n',
      },
    ],
    rings: /^order:/,
  },
  {
    name: 'pbft-view-change-not-persisted',
    does: 'leaves a view without writing that down',
    breaks: 'it votes again in a view that it has reported on',
    settings: {
      adversaries: ['mute'],
      crashes: 60,
      steps: 600,
      healsAtMs: 15000,
      pace: 0.1,
      submissions: 15,
    },
    edits: [
      {
        file: 'disk.ts',
        find: '    this.persist(encode(',
        replace: "    if (record.type !== 'left') this.persist(encode(",
      },
    ],
    rings: /^view:/,
  },
  {
    name: 'pbft-view-change-empty',
    does: 'shows nothing that it has prepared when it leaves a view',
    breaks: 'total order: a committed index is given out again',
    settings: {
      adversaries: ['half-commit'],
      pace: 0.1,
      latencyMs: 200,
      healsAtMs: 10000,
      submissions: 8,
      interval: 100,
    },
    edits: [
      { file: 'view-change.ts', find: 'highestCertificates(certificates, disk.stable)', replace: '[]' },
    ],
    rings: /^order:/,
  },
  {
    name: 'pbft-claims-not-compared',
    does: 'enters a new view that leaves out what its own reports claim',
    breaks: 'total order: a primary drops what was committed',
    settings: {
      faulty: [{ replica: 1, adversaries: ['false-new-view'] }],
      pace: 0.1,
      latencyMs: 200,
      healsAtMs: 10000,
      submissions: 8,
      interval: 100,
    },
    edits: [{ file: 'new-view.ts', find: "return 'prepared-left-out';", replace: 'continue;' }],
    rings: /^order:/,
  },
  {
    name: 'pbft-reports-unverified',
    does: 'does not verify the view changes in a new view',
    breaks: 'total order: a primary reports for all that nothing was prepared',
    settings: {
      faulty: [{ replica: 1, adversaries: ['false-new-view'] }],
      pace: 0.1,
      latencyMs: 200,
      healsAtMs: 10000,
      submissions: 8,
      interval: 100,
    },
    edits: [
      { file: 'new-view.ts', find: 'verifyClaims(report, view, committee, window))', replace: 'true)' },
    ],
    rings: /^order:/,
  },
  {
    name: 'pbft-new-view-certificates-unverified',
    does: 'does not verify the certificates in a new view',
    breaks: 'total order: a primary replaces what was committed',
    settings: {
      faulty: [{ replica: 1, adversaries: ['false-new-view'] }],
      pace: 0.1,
      latencyMs: 200,
      healsAtMs: 10000,
      submissions: 8,
      interval: 100,
    },
    edits: [{ file: 'new-view.ts', find: "committee.verifyCertificate(each, 'prepare')", replace: 'true' }],
    rings: /^order:/,
  },
  {
    name: 'pbft-no-null-requests',
    does: 'leaves the gaps before a prepared index open in a new view',
    breaks: 'termination: nothing after a gap is executed',
    settings: { adversaries: ['exhauster'] },
    edits: [{ file: 'new-view.ts', find: 'digests.set(index, nothing);', replace: ';' }],
    rings: /^termination:/,
  },
  {
    name: 'pbft-checkpoint-unverified',
    does: 'believes a certificate of a checkpoint',
    breaks: 'termination: it waits for a state that never was',
    settings: { adversaries: ['false-checkpoint'] },
    edits: [
      {
        file: 'checkpoints.ts',
        find: "context.committee.verifyCertificate(certificate, 'checkpoint')",
        replace: 'true',
      },
    ],
    rings: /^termination:/,
  },
  {
    name: 'pbft-payload-unchecked',
    does: 'prepares whatever the primary proposes',
    breaks: 'validity: something is executed in the name of another bank',
    settings: { adversaries: ['impostor'] },
    edits: [{ file: 'ordering.ts', find: '!options.accept(payload)', replace: 'false' }],
    rings: /^validity:/,
  },
  {
    name: 'pbft-no-request-timer',
    does: 'waits for an operation for ever',
    breaks: 'termination: a primary passes over one bank',
    settings: { adversaries: ['censor'] },
    edits: [
      { file: 'pbft.ts', find: "isBackup && this.#oldestOperation ? 'request' : null", replace: 'null' },
    ],
    rings: /^termination:/,
  },
  {
    name: 'pbft-no-retransmission',
    does: 'sends no vote or certificate again',
    breaks: 'termination: who has missed the last commits never executes',
    settings: { adversaries: ['selective'] },
    edits: [{ file: 'retransmission.ts', find: 'if (other.stalled) this', replace: 'if (false) this' }],
    rings: /^termination:/,
  },
  {
    name: 'pbft-proof-across-indexes',
    does: 'takes votes for two indexes for a contradiction',
    breaks: 'an honest replica is proven faulty',
    settings: { adversaries: ['slanderer'] },
    edits: [{ file: 'evidence.ts', find: ' && a.index === b.index', replace: '' }],
    rings: /^accusation:/,
  },
].map(inPbft);
