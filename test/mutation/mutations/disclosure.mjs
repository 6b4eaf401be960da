/** Mistakes in what leaves a bank, and when. */
const epochs = (mistake) => ({ campaign: 'epochs', settings: {}, rings: /^confidentiality:/, ...mistake });

export const disclosure = [
  epochs({
    name: 'release-before-commit',
    does: 'gives back the slices that it holds when a value is prepared, not when it is decided',
    breaks: 'confidentiality: versions are open though their draft may never be agreed',
    settings: { disputed: 0.5 },
    edits: [
      {
        file: 'protocol/epoch.ts',
        find: '    const digest = this.#drafts.digestOf(certificate.value);\n',
        replace:
          '    const prepared = this.#drafts.get(certificate.value);\n    if (prepared) this.#finalizer.begin(certificate, prepared, this.#slices);\n    const digest = this.#drafts.digestOf(certificate.value);\n',
      },
    ],
  }),
  epochs({
    name: 'symbols-for-the-asking',
    does: 'shows a leader as many symbols of its sketch as any difference may take, however little the two differ',
    breaks: 'confidentiality: a leader reads the id and the digest of every record',
    settings: {
      records: 300,
      divergence: 0.01,
      disputed: 0,
      initialSymbols: 8,
      byzantine: [{ bank: 0, strategies: ['greedy-leader'], trigger: { kind: 'always' } }],
      firstLeader: 0,
    },
    edits: [
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'if (decoder.complete) return {',
        replace: 'if (decoder.received < 0) return {',
      },
      {
        file: 'protocol/proposal/sketch-exchange.ts',
        find: 'const count = furtherSymbols(observed, differenceLimit(manifest));',
        replace: 'const count = furtherSymbols({ ...observed, estimate: 2000 }, differenceLimit(manifest));',
      },
    ],
  }),
  epochs({
    name: 'slices-of-others',
    does: 'sends every bank the slice of the one after it',
    breaks: 'confidentiality: banks get slices that are not theirs',
    settings: { disputed: 0.5 },
    edits: [
      {
        file: 'protocol/dispersal/slice-store.ts',
        find: 'for (const [receiver, fragment] of fragments.entries()) {',
        replace:
          'for (const [receiver] of fragments.entries()) {\n      const fragment = fragments[(receiver + 1) % fragments.length]!;',
      },
    ],
  }),
  epochs({
    name: 'rate-limit-ignored',
    does: 'opens rows beyond the rate limit',
    breaks: 'confidentiality: liars have a bank open its book',
    settings: { disputed: 0.5, rateLimit: 2 },
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'if (version > 0 && remaining[input]! > 0) eligible[version - 1]!.push(input);',
        replace: 'if (version > 0) eligible[version - 1]!.push(input);',
      },
    ],
  }),
  epochs({
    name: 'rate-limit-one-too-many',
    does: 'opens one record more than the rate limit of a bank',
    breaks: 'confidentiality: liars have a bank open more than it allows',
    settings: { disputed: 0.5, rateLimit: 2 },
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'if (version > 0 && remaining[input]! > 0) eligible[version - 1]!.push(input);',
        replace: 'if (version > 0 && remaining[input]! >= 0) eligible[version - 1]!.push(input);',
      },
    ],
  }),
  epochs({
    name: 'too-many-dealers',
    does: 'has f + 2 holders of a disputed version open it',
    breaks: 'confidentiality: a bank opens a record that it was not required to open',
    settings: { banks: 7, disputed: 0.5 },
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'supporters.slice(0, faults + 1)',
        replace: 'supporters.slice(0, faults + 2)',
      },
    ],
  }),
  epochs({
    name: 'records-without-entitlement',
    does: 'serves the winner of a settled row to any bank that asks, also to one that is listed with it',
    breaks: 'confidentiality: a record goes to a bank that the table says holds it',
    settings: { liars: ['greedy'], divergence: 0.3 },
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'served && served.row.column[column] !== served.version ?',
        replace: 'served ?',
      },
    ],
  }),
  epochs({
    name: 'common-records-to-inputs',
    does: 'serves any record on which the inputs agree to any bank, also to an input',
    breaks: 'confidentiality: a record goes to a bank that has committed to holding it',
    settings: { liars: ['greedy'] },
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'return column < 0 ? this.#keyed.find(id)?.entry : undefined;',
        replace: 'return this.#keyed.find(id)?.entry;',
      },
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: '[...this.#served.keys()]',
        replace: 'this.#keyed.ids',
      },
    ],
  }),
  epochs({
    name: 'closed-versions-shown',
    does: 'shows the digests of versions that the rate limit closed, and so has them asked for and handed out',
    breaks: 'confidentiality: whoever has a list of likely records finds which one it is',
    settings: { disputed: 0.5, rateLimit: 2 },
    rings: /^result: .*shows versions that stay closed/,
    edits: [
      {
        file: 'data/conflict/withheld-digests.ts',
        find: 'if (plan?.closed.has(row as ConflictRow)) return row.digests.map(() => false);',
        replace: 'if (plan?.closed.has(row as ConflictRow)) return row.digests.map(() => true);',
      },
    ],
  }),
  epochs({
    name: 'closed-versions-hidden-whole',
    does: 'shows nothing at all of versions that the rate limit closed',
    breaks: 'result: a leader lists banks that agree in several versions, and has settled keys closed',
    settings: { liars: ['falsify', 'key-splitter'], leads: true, disputed: 0, rateLimit: 0 },
    rings: /^result: .*which is settled/,
    edits: [
      {
        file: 'data/conflict/withheld-digests.ts',
        find: "return keyClass === 'settled' && winner! > 0 && !shown[winner! - 1] && support > 2 * rule.faults;",
        replace: 'return keyClass !== keyClass && winner === support;',
      },
    ],
  }),
  epochs({
    name: 'penalties-forgotten',
    does: 'lets every bank begin each epoch with its whole rate limit, whatever it claimed and did not open',
    breaks: 'confidentiality: a liar has records of others opened in every epoch anew',
    settings: { liars: ['false-attestation'], epochs: 2, records: 60, disputed: 0.7, rateLimit: 4 },
    rings: /^(confidentiality|result):/,
    edits: [
      {
        file: 'protocol/config/chain.ts',
        find: 'decayed(penalty) + (unopened.get(bank) ?? 0)',
        replace: 'decayed(penalty) + 0 * (unopened.get(bank) ?? 0)',
      },
    ],
  }),
];
