// @ts-check

/**
 * Faults in which data leaves a bank, and when.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const disclosure = [
  {
    name: 'release-before-commit',
    fault: 'releases its slices when a value is prepared, before it is decided',
    guarantee: 'confidentiality: versions are opened although their draft may never be agreed',
    edits: [
      {
        file: 'protocol/epoch.ts',
        find: 'const digest = this.#drafts.digestOf(certificate.value);',
        replace: `const prepared = this.#drafts.get(certificate.value);
    if (prepared) this.#finalizer.begin(certificate, prepared, this.#slices);
    const digest = this.#drafts.digestOf(certificate.value);`,
      },
    ],
    campaign: 'epochs',
    settings: { disputed: 0.5 },
    alarm: /^confidentiality:/,
  },
  {
    name: 'sketch-symbols-unlimited',
    fault: 'gives a leader the symbols for the largest difference, however little the two differ',
    guarantee: 'confidentiality: a leader reads the id and the digest of every record',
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
    campaign: 'epochs',
    settings: {
      records: 300,
      divergence: 0.01,
      disputed: 0,
      initialSymbols: 8,
      byzantine: [{ bank: 0, strategies: ['greedy-leader'], trigger: { kind: 'always' } }],
      firstLeader: 0,
    },
    alarm: /^confidentiality:/,
  },
  {
    name: 'slices-of-others',
    fault: 'sends every bank the slice of the next bank',
    guarantee: 'confidentiality: banks get slices that are not theirs',
    edits: [
      {
        file: 'protocol/dispersal/slice-store.ts',
        find: 'for (const [receiver, fragment] of fragments.entries()) {',
        replace: `for (const [receiver] of fragments.entries()) {
      const fragment = fragments[(receiver + 1) % fragments.length]!;`,
      },
    ],
    campaign: 'epochs',
    settings: { disputed: 0.5 },
    alarm: /^confidentiality:/,
  },
  {
    name: 'rate-limit-ignored',
    fault: 'opens rows beyond the rate limit',
    guarantee: 'confidentiality: Byzantine banks make a bank open its dataset',
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'version > 0 && remaining[input]! > 0',
        replace: 'version > 0',
      },
    ],
    campaign: 'epochs',
    settings: { disputed: 0.5, rateLimit: 2 },
    alarm: /^confidentiality:/,
  },
  {
    name: 'rate-limit-one-too-many',
    fault: "opens one record more than a bank's rate limit",
    guarantee: 'confidentiality: Byzantine banks make a bank open more than it allows',
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'version > 0 && remaining[input]! > 0',
        replace: 'version > 0 && remaining[input]! >= 0',
      },
    ],
    campaign: 'epochs',
    settings: { disputed: 0.5, rateLimit: 2 },
    alarm: /^confidentiality:/,
  },
  {
    name: 'too-many-dealers',
    fault: 'makes f + 2 holders of a disputed version open it',
    guarantee: 'confidentiality: a bank opens a record that it was not required to open',
    edits: [
      {
        file: 'data/conflict/disclosure.ts',
        find: 'holders.slice(0, faults + 1)',
        replace: 'holders.slice(0, faults + 2)',
      },
    ],
    campaign: 'epochs',
    settings: { banks: 7, disputed: 0.5 },
    alarm: /^confidentiality:/,
  },
  {
    name: 'records-without-entitlement',
    fault: 'serves the winner of a settled row to any bank, including one that is listed with it',
    guarantee: 'confidentiality: a record goes to a bank that holds it according to the conflict table',
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'served && served.row.column[column] !== served.version ?',
        replace: 'served ?',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['greedy'], divergence: 0.3 },
    alarm: /^confidentiality:/,
  },
  {
    name: 'common-records-to-inputs',
    fault: 'serves records of the common set to any bank, including an input',
    guarantee: 'confidentiality: a record goes to a bank that has committed to holding it',
    edits: [
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'return column < 0 ? this.#keyed.find(id)?.entry : undefined;',
        replace: 'return this.#keyed.find(id)?.entry;',
      },
      {
        file: 'protocol/finalize/record-exchange.ts',
        find: 'if (!this.read.draft.header.inputs.includes(bank)) {',
        replace: '{',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['greedy'] },
    alarm: /^confidentiality:/,
  },
  {
    name: 'closed-versions-shown',
    fault: 'shows the digests of versions that the rate limit closed, so that they are requested and served',
    guarantee: 'confidentiality: a bank with a list of likely records finds the right one',
    edits: [
      {
        file: 'data/conflict/withheld-digests.ts',
        find: 'if (plan?.closed.has(row)) return false;',
        replace: 'if (plan?.closed.has(row)) return true;',
      },
    ],
    campaign: 'epochs',
    settings: { disputed: 0.5, rateLimit: 2 },
    alarm: /^result: .*shows versions that stay closed/,
  },
  {
    name: 'closed-versions-hidden-whole',
    fault: 'shows nothing at all about versions that the rate limit closed',
    guarantee: 'result: a leader lists agreeing banks under different versions, and so closes settled keys',
    edits: [
      {
        file: 'data/conflict/withheld-digests.ts',
        find: "return keyClass === 'settled' && winner! > 0 && !shown[winner! - 1] && support > 2 * rule.faults;",
        replace: 'return keyClass !== keyClass && winner === support;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['falsify', 'key-splitter'], leads: true, disputed: 0, rateLimit: 0 },
    alarm: /^result: .*which is settled/,
  },
  {
    name: 'penalties-forgotten',
    fault: 'gives every bank its whole rate limit in each epoch, whatever it claimed and did not open',
    guarantee: "confidentiality: a Byzantine bank has other banks' records opened in every epoch",
    edits: [
      {
        file: 'consortium/manifest/chain.ts',
        find: 'decayed(penalty) + (unopened.get(bank) ?? 0)',
        replace: 'decayed(penalty) + 0 * (unopened.get(bank) ?? 0)',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['false-attestation'], epochs: 2, records: 60, disputed: 0.7, rateLimit: 4 },
    alarm: /^(confidentiality|result):/,
  },
];
