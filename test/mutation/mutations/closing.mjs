/** Mistakes between agreement and the seal. */
const epochs = (mistake) => ({ campaign: 'epochs', settings: {}, ...mistake });

export const closing = [
  epochs({
    name: 'seal-of-2f',
    does: 'seals a result that 2f executors signed',
    breaks: 'integrity: there may be two seals, or one that no honest executor computed',
    edits: [
      {
        file: 'protocol/config/quorum.ts',
        find: '  return 2 * faults + 1;',
        replace: '  return 2 * faults;',
      },
    ],
    rings: /^integrity: .*seal/,
  }),
  epochs({
    name: 'seal-unverified',
    does: 'takes a seal without verifying it',
    breaks: 'agreement: a collector gives out another result',
    settings: { liars: ['forging-collector'] },
    edits: [
      {
        file: 'protocol/finalize/finalizer.ts',
        find: ' && unlessRefused(() => checkSeal(manifest, seal, suite)) !== null',
        replace: '',
      },
    ],
    rings: /^agreement:/,
  }),
  epochs({
    name: 'fetched-record-unchecked',
    does: 'takes any record for the winner of a settled row that it asked for',
    breaks: 'result: a liar puts its own record in its place',
    settings: { liars: ['false-records'], divergence: 0.3 },
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'toHex(this.#keyed.key.item(entry.keyDigest, entry.digest));',
        replace: "[...this.#missing.keys()].find((wanted) => wanted.startsWith(toHex(id))) ?? '';",
      },
    ],
    rings: /^(result|agreement):/,
  }),
  epochs({
    name: 'catch-up-unverified',
    does: 'takes the records under U from one bank without comparing their root',
    breaks: 'result: a liar gives a bank that was left out other records',
    settings: {
      banks: 6,
      faults: 1,
      liars: ['false-common'],
      divergence: 0.3,
      awayMs: 400,
    },
    edits: [
      {
        file: 'protocol/finalize/common-records-sync.ts',
        find: '    if (!equalBytes(saltedRoot(draftSalt(saltProof), root), header.commonRoot)) {',
        replace: '    if (root.length === 0) {',
      },
    ],
    rings: /^(result|agreement):/,
  }),
  epochs({
    name: 'collector-not-followed',
    does: 'waits for one collector for ever',
    breaks: 'termination: a collector that keeps the seal keeps the result from everybody',
    settings: { liars: ['keeping-collector'] },
    edits: [
      {
        file: 'protocol/finalize/seal-builder.ts',
        find: '    this.#attempt++;\n',
        replace: '',
      },
    ],
    rings: /^termination: .*did not seal/,
  }),
  epochs({
    name: 'unasked-to-holders',
    does: 'sends its settled winners unasked also to inputs that are listed with them',
    breaks: 'confidentiality: a liar that copied a digest is given the record',
    settings: { divergence: 0.3 },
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
    rings: /^confidentiality: .*that it holds/,
  }),
  epochs({
    name: 'first-holder-trusted',
    does: 'waits for records to come unasked, and never fetches them',
    breaks: 'termination: one holder that sends nothing keeps a bank from its result',
    settings: { liars: ['drip'], divergence: 0.3 },
    edits: [{ file: 'protocol/finalize/record-exchange.ts', find: 'this.#attempt === 0 &&', replace: '' }],
    rings: /^termination:/,
  }),
  epochs({
    name: 'early-records-unbounded',
    does: 'keeps all records that come before the decision',
    breaks: 'memory: a liar fills it',
    settings: { liars: ['early-records'] },
    edits: [
      {
        file: 'protocol/finalize/finalizer.ts',
        find: 'if (size > this.context.bufferSpaceFor(from)) return;',
        replace: '',
      },
    ],
    rings: /^(memory|bytes):/,
  }),
];
