/** Mistakes of banks that were away, lost their log, or change their manifest. */
const epochs = (mistake) => ({ campaign: 'epochs', ...mistake });

export const absence = [
  epochs({
    name: 'checkpoint-of-f-banks',
    does: 'goes on at a checkpoint that only f banks name',
    breaks: 'agreement: liars give a bank that was away another chain',
    settings: { liars: ['false-history'], misses: 4, keepEpochs: 2, records: 1, disputed: 0 },
    edits: [{ file: 'protocol/sync/checkpoints.ts', find: 'count > faults', replace: 'count >= faults' }],
    rings: /^agreement: .*false checkpoint/,
  }),
  epochs({
    name: 'checkpoint-counted-twice',
    does: 'counts a checkpoint as often as one bank names it',
    breaks: 'agreement: one liar vouches alone',
    settings: { liars: ['false-history'], misses: 4, keepEpochs: 2, records: 1, disputed: 0 },
    edits: [{ file: 'protocol/sync/checkpoints.ts', find: 'of new Map(named)', replace: 'of named' }],
    rings: /^agreement: .*false checkpoint/,
  }),
  epochs({
    name: 'checkpoint-never-taken',
    does: 'waits for seals that all others have pruned',
    breaks: 'termination: a bank that was away for long never goes on',
    settings: { liars: ['false-history'], misses: 4, keepEpochs: 2, records: 1, disputed: 0 },
    edits: [
      {
        file: 'protocol/sync/history-sync.ts',
        find: 'if (checkpoint) skip(checkpoint);',
        replace: 'void [checkpoint, skip];',
      },
    ],
    rings: /^termination:/,
  }),
  epochs({
    name: 'sealed-epochs-unverified',
    does: 'takes over epochs that were sealed without it, and does not check their seals',
    breaks: 'agreement: a liar gives a bank that was away another past',
    settings: { liars: ['false-history'], misses: 2 },
    edits: [
      {
        file: 'protocol/seal/sealed-epoch.ts',
        find: '  checkSeal(manifest, seal, suite);\n',
        replace: '  void checkSeal;\n',
      },
    ],
    rings: /^agreement: .*learnt of another/,
  }),
  epochs({
    name: 'unbegun-epoch-not-given-up',
    does: 'waits for its host to begin an epoch that others have sealed, though it has nothing for it',
    breaks: 'termination: a bank that was away never goes on, with a liar that tells it of one epoch fewer',
    settings: { liars: ['false-history'], misses: 2, records: 8, disputed: 0, healsAtMs: 10_000 },
    edits: [
      {
        file: 'protocol/sync/epoch-sync.ts',
        find: 'const sealed = this.#sealedAheadOf(this.host.runningEpoch() ?? this.host.nextChain().epoch);',
        replace:
          'if (this.host.runningEpoch() === null) return; const sealed = this.#sealedAheadOf(this.host.runningEpoch());',
      },
    ],
    rings: /^termination:/,
  }),
  epochs({
    name: 'lost-log-not-heeded',
    does: 'signs as before when it has lost its log',
    breaks: 'integrity: an honest bank may contradict what it signed before',
    settings: { loses: 14 },
    edits: [
      {
        file: 'protocol/wire/write-ahead-log.ts',
        find: '    return this.#hasAmnesia || epoch <= this.#abstainsThrough;\n',
        replace: '    return epoch < 0;\n',
      },
    ],
    rings: /^integrity: .*(lost its log and signs|contradicts itself)/,
  }),
  epochs({
    name: 'succession-not-heeded',
    does: 'goes on under a manifest of which it has signed that another succeeds it',
    breaks: 'reconfiguration: two manifests are in force at once',
    settings: { reconfiguration: { joining: 1, leaving: [0], rekeyed: [2], late: [1] } },
    edits: [
      {
        file: 'protocol/wire/write-ahead-log.ts',
        find: 'this.abstains(epoch) || (this.#reconfigurationEpoch !== null && epoch >= this.#reconfigurationEpoch)',
        replace: 'this.abstains(epoch)',
      },
    ],
    rings: /^reconfiguration:/,
  }),
];
