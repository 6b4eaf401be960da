// @ts-check

/**
 * Faults of banks that were down, lost their log or change their manifest.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const sync = [
  {
    name: 'checkpoint-of-f-banks',
    fault: 'resumes at a checkpoint that only f banks report',
    guarantee: 'agreement: Byzantine banks give a returning bank another chain',
    edits: [{ file: 'protocol/sync/checkpoints.ts', find: 'count > faults', replace: 'count >= faults' }],
    campaign: 'epochs',
    settings: { strategies: ['false-history'], missedEpochs: 4, keepEpochs: 2, records: 1, disputed: 0 },
    alarm: /^agreement: .*false checkpoint/,
  },
  {
    name: 'checkpoint-counted-twice',
    fault: 'counts a checkpoint as often as one bank reports it',
    guarantee: 'agreement: one Byzantine bank vouches for a checkpoint alone',
    edits: [{ file: 'protocol/sync/checkpoints.ts', find: 'of new Map(named)', replace: 'of named' }],
    campaign: 'epochs',
    settings: { strategies: ['false-history'], missedEpochs: 4, keepEpochs: 2, records: 1, disputed: 0 },
    alarm: /^agreement: .*false checkpoint/,
  },
  {
    name: 'checkpoint-never-taken',
    fault: 'waits for seals that all other banks have pruned',
    guarantee: 'termination: a bank that was down for long never resumes',
    edits: [
      {
        file: 'protocol/sync/history-sync.ts',
        find: 'if (checkpoint) skip(checkpoint);',
        replace: 'void [checkpoint, skip];',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['false-history'], missedEpochs: 4, keepEpochs: 2, records: 1, disputed: 0 },
    alarm: /^termination:/,
  },
  {
    name: 'sealed-epochs-unverified',
    fault: 'adopts epochs that it missed without checking their seals',
    guarantee: 'agreement: a Byzantine bank gives a returning bank a false history',
    edits: [
      {
        file: 'protocol/seal/sealed-epoch.ts',
        find: 'checkSeal(manifest, seal, suite);',
        replace: 'void checkSeal;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['false-history'], missedEpochs: 2 },
    alarm: /^agreement: .*learnt of another/,
  },
  {
    name: 'unstarted-epoch-not-skipped',
    fault: 'waits for its host to start an epoch that the others have already sealed',
    guarantee: 'termination: a returning bank never resumes if a Byzantine bank reports one epoch too few',
    edits: [
      {
        file: 'protocol/sync/epoch-sync.ts',
        find: 'const sealed = this.#sealedAheadOf(this.host.runningEpoch() ?? this.host.nextChain().epoch);',
        replace:
          'if (this.host.runningEpoch() === null) return; const sealed = this.#sealedAheadOf(this.host.runningEpoch());',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['false-history'], missedEpochs: 2, records: 8, disputed: 0, healsAtMs: 10_000 },
    alarm: /^termination:/,
  },
  {
    name: 'lost-log-ignored',
    fault: 'keeps signing after it has lost its log',
    guarantee: 'integrity: an honest bank may contradict what it signed before',
    edits: [
      {
        file: 'protocol/wire/write-ahead-log.ts',
        find: 'return this.#hasAmnesia || epoch <= this.#abstainsThrough;',
        replace: 'return epoch < 0;',
      },
    ],
    campaign: 'epochs',
    settings: { diskLostAtStep: 14 },
    alarm: /^integrity: .*(lost its log and signs|contradicts itself)/,
  },
  {
    name: 'reconfiguration-ignored',
    fault: 'continues under a manifest after signing its successor',
    guarantee: 'reconfiguration: two manifests are in force at once',
    edits: [
      {
        file: 'protocol/wire/write-ahead-log.ts',
        find: 'this.abstains(epoch) || (this.#reconfigurationEpoch !== null && epoch >= this.#reconfigurationEpoch)',
        replace: 'this.abstains(epoch)',
      },
    ],
    campaign: 'epochs',
    settings: { reconfiguration: { joining: 1, leaving: [0], rekeyed: [2], late: [1] } },
    alarm: /^reconfiguration:/,
  },
];
