// @ts-check

/**
 * Faults in the use of OPRF outputs in an epoch. The attacks are in ../attacks/oprf-epoch.ts.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const oprfEpoch = [
  {
    name: 'oprf-epoch-any-dataset',
    fault: 'starts with a dataset that has no OPRF outputs',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [
      {
        file: 'protocol/bank.ts',
        find: 'expectOprfKey(this.options.manifest.oprf?.commitments[0], dataset);',
        replace: '',
      },
    ],
    campaign: 'oprf-epoch',
    attack: 'a plain dataset, or one of another OPRF key',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-any-key',
    fault: 'accepts OPRF outputs of another OPRF key',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [
      {
        file: 'data/records/dataset.ts',
        find: '!equalBytes(dataset.oprf.publicKey, publicKey)',
        replace: 'false',
      },
    ],
    campaign: 'oprf-epoch',
    attack: 'a plain dataset, or one of another OPRF key',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-key-unbound',
    fault: "leaves the key's OPRF output out of the record's digest",
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [
      {
        file: 'data/oprf/wire-record.ts',
        find: 'concatBytes(keyDigest, recordOutput)',
        replace: 'recordOutput',
      },
      { file: 'data/oprf/element-cache.ts', find: 'copyDigest(keyDigests, row, memory, at)', replace: 'at' },
    ],
    campaign: 'oprf-epoch',
    attack: 'a true record under a made-up element of its key',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-root-guessable',
    fault: "derives the result's salt from the draft alone",
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [{ file: 'protocol/finalize/finalizer.ts', find: 'salt: manifest.oprf', replace: 'salt: false' }],
    campaign: 'oprf-epoch',
    attack: 'the right guess at the result root, with the draft and the OPRF outputs of all keys',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-records-unpadded',
    fault: 'deals records without padding',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [
      { file: 'protocol/dispersal/avid-dealer.ts', find: "manifest.profile === 'private'", replace: 'false' },
    ],
    campaign: 'oprf-epoch',
    attack: 'the length of slices that are never opened',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-proof-guessable',
    fault: 'binds proofs to nothing secret',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [{ file: 'protocol/statistics/rows.ts', find: ', ...held', replace: '' }],
    campaign: 'oprf-epoch',
    attack: 'the right guess at a proof, without the OPRF outputs of the common records',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-elements-in-leaves',
    fault: 'hashes OPRF elements into the leaves of the data root',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [
      {
        file: 'protocol/slices/slice-payload.ts',
        find: 'withoutOprfElements(manifest, record)',
        replace: 'record',
      },
    ],
    campaign: 'oprf-epoch',
    attack: 'payloads with other OPRF elements, or none',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-no-room',
    fault: 'limits payloads as if they had no OPRF elements',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [{ file: 'protocol/slices/slice-payload.ts', find: '+ oprfElementBytes({ oprf })', replace: '' }],
    campaign: 'oprf-epoch',
    attack: 'payloads with other OPRF elements, or none',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-twins-unreported',
    fault: 'reports no break for one record under two OPRF outputs',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [{ file: 'data/outcome/breaks.ts', find: 'this.#reportFalseElements();', replace: '' }],
    campaign: 'oprf-epoch',
    attack: 'a dataset with made-up OPRF elements',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-learned-from-f',
    fault: 'caches OPRF elements that only f banks hold',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [{ file: 'data/outcome/outcome.ts', find: '<= faults', replace: '< faults' }],
    campaign: 'oprf-epoch',
    attack: 'a made-up OPRF element for the caches of others',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-row-of-f',
    fault: 'creates a row under an OPRF output that only f banks opened',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [
      {
        file: 'data/outcome/decide.ts',
        find: '.length <= request.faults',
        replace: '.length < request.faults',
      },
    ],
    campaign: 'oprf-epoch',
    attack: 'an OPRF element ground to the id of a row in which nothing else opens',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-absent-by-element',
    fault: 'accepts an OPRF element without a transcript for a key that has no row',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [{ file: 'protocol/seal/receipts/claim.ts', find: 'isRow && witness &&', replace: 'witness &&' }],
    campaign: 'oprf-epoch',
    attack: 'a present key called absent by a made-up OPRF element',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-any-transcript',
    fault: 'accepts the transcript of another input',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [
      {
        file: 'protocol/seal/receipts/check-receipt.ts',
        find: '!equalBytes(input, digest)',
        replace: 'false',
      },
    ],
    campaign: 'oprf-epoch',
    attack: 'a present key called absent by another transcript',
    alarm: /^oprf-epoch:/,
  },
  {
    name: 'oprf-epoch-promise-new-key',
    fault: 'judges a promise under another OPRF key',
    guarantee: 'privacy and integrity under the `private` profile',
    edits: [
      {
        file: 'node/ledger/promises.ts',
        find: '!haveSameOprfKey(stored.manifest, manifest)',
        replace: 'false',
      },
    ],
    campaign: 'oprf-epoch',
    attack: 'a promise kept by a new key',
    alarm: /^oprf-epoch:/,
  },
];
