// @ts-check

/** @type {import('../mutation.js').EpochSettings} Six banks with one fault, a few of which hold newer values. */
const SIX_BANKS = { banks: 6, newer: 0.6, disputed: 0, strategies: ['stale-values'] };

/** @type {import('../mutation.js').Mutation[]} */
export const latest = [
  {
    name: 'newer-values-overruled',
    fault: 'lets a clear majority settle a key although f + 1 banks hold a newer value',
    file: 'consortium/manifest/protocol-version.ts',
    find: 'hearsNewerValues: true',
    replace: 'hearsNewerValues: false',
    campaign: 'epochs',
    settings: SIX_BANKS,
    alarm: /^result: .* an older value than the newest$/,
  },
  {
    name: 'f-banks-dispute-a-majority',
    fault: 'discloses the other versions of a key although only f banks hold them',
    file: 'protocol/model/conflict/key-class.ts',
    find: 'holders - support > rule.faults',
    replace: 'holders - support >= rule.faults',
    campaign: 'epochs',
    settings: SIX_BANKS,
    alarm: /^confidentiality:/,
  },
  {
    name: 'minority-heard-without-latest',
    fault: 'discloses the versions of f + 1 outvoted banks although no field has the rule `latest`',
    file: 'protocol/model/draft/draft.ts',
    find: 'rules.hearsNewerValues && hasLatest(schema)',
    replace: 'rules.hearsNewerValues',
    campaign: 'epochs',
    settings: { banks: 6, divergence: 0.5, disputed: 0, strategies: ['dispute-storm'] },
    alarm: /^confidentiality:/,
  },
  {
    name: 'newer-values-heard-under-14',
    fault: 'changes the verdicts of older protocols, and discloses versions that they keep hidden',
    file: 'protocol/model/draft/draft.ts',
    find: 'rules.hearsNewerValues && hasLatest(schema)',
    replace: 'hasLatest(schema)',
    campaign: 'epochs',
    settings: { ...SIX_BANKS, protocol: 14 },
    alarm: /^confidentiality:/,
  },
];
