// @ts-check

/**
 * Faults between the decision and the seal.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const finalization = [
  {
    name: 'seal-of-2f',
    fault: 'seals a result that 2f executors signed',
    guarantee: 'integrity: there may be two seals, or one that no honest executor computed',
    edits: [
      {
        file: 'consortium/manifest/quorum.ts',
        find: 'return 2 * faults + 1;',
        replace: 'return 2 * faults;',
      },
    ],
    campaign: 'epochs',
    settings: {},
    alarm: /^integrity: .*seal/,
  },
  {
    name: 'seal-unverified',
    fault: 'accepts a seal without verifying it',
    guarantee: 'agreement: a collector distributes another result',
    edits: [
      {
        file: 'protocol/finalize/finalizer.ts',
        find: '&& unlessRefused(() => checkSeal(manifest, seal, suite)) !== null',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['forging-collector'] },
    alarm: /^agreement:/,
  },
  {
    name: 'fetched-record-unchecked',
    fault: 'accepts any record as the requested winner of a settled row',
    guarantee: 'result: a Byzantine bank substitutes its own record',
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'toHex(id) + toHex(this.#keyed.key.versionDigest(entry.digest));',
        replace: "[...this.#missing.keys()].find((wanted) => wanted.startsWith(toHex(id))) ?? '';",
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['false-records'], divergence: 0.3 },
    alarm: /^(result|agreement):/,
  },
  {
    name: 'catch-up-unverified',
    fault: 'accepts the common set from one bank without comparing its root',
    guarantee: 'result: a Byzantine bank gives false records to an excluded bank',
    edits: [
      {
        file: 'protocol/finalize/common-records-sync.ts',
        find: 'if (!equalBytes(saltedRoot(draftSalt(saltProof), root), header.commonRoot)) {',
        replace: 'if (root.length === 0) {',
      },
    ],
    campaign: 'epochs',
    settings: { banks: 6, faults: 1, strategies: ['false-common'], divergence: 0.3, awayMs: 400 },
    alarm: /^(result|agreement):/,
  },
  {
    name: 'collector-not-followed',
    fault: 'waits for one collector forever',
    guarantee: 'termination: a collector that withholds the seal keeps the result from all banks',
    edits: [{ file: 'protocol/finalize/seal-builder.ts', find: 'this.#attempt++;', replace: '' }],
    campaign: 'epochs',
    settings: { strategies: ['keeping-collector'] },
    alarm: /^termination: .*did not seal/,
  },
  {
    name: 'pushed-to-holders',
    fault: 'pushes its settled winners to inputs that are listed with them',
    guarantee: 'confidentiality: a Byzantine bank that copied a digest receives the record',
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'served.filter(({ row, version }) => row.column[column] !== version)',
        replace: 'served.filter(() => column >= 0)',
      },
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'if (!this.#chargeRateLimit(to, part.length, entries)) break;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { divergence: 0.3 },
    alarm: /^confidentiality: .*that it holds/,
  },
  {
    name: 'first-holder-trusted',
    fault: 'waits for records to be pushed, and never fetches them',
    guarantee: 'termination: one holder that sends nothing keeps a bank from its result',
    edits: [{ file: 'protocol/finalize/record-exchange.ts', find: 'this.#attempt === 0 &&', replace: '' }],
    campaign: 'epochs',
    settings: { strategies: ['drip'], divergence: 0.3 },
    alarm: /^termination:/,
  },
  {
    name: 'early-records-unbounded',
    fault: 'keeps all records that arrive before the decision',
    guarantee: 'memory: a Byzantine bank exhausts it',
    edits: [
      {
        file: 'protocol/finalize/finalizer.ts',
        find: 'if (size > this.context.bufferSpaceFor(from)) return;',
        replace: '',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['early-records'] },
    alarm: /^(memory|bytes):/,
  },
];
