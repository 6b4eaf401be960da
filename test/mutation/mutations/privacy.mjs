// @ts-check

/**
 * A small consortium under the `private` profile, in which keys have few holders.
 *
 * @type {import('../mutation.js').EpochSettings}
 */
const BASE = {
  epochs: 2,
  records: 6,
  divergence: 0,
  disputed: 0,
  scattered: 1,
  absence: 'abstain',
  oprf: {},
};

/**
 * A small consortium that secret-shares its statistics, so that every input deals.
 *
 * @type {import('../mutation.js').EpochSettings}
 */
export const SECRET_SHARING = { ...BASE, epochs: 1, divergence: 0.2, scattered: 0, statistics: 'on' };

/**
 * Faults that break a promise of the `private` profile. The cross-epoch `PrivacyChecker` catches them.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const privacy = [
  {
    name: 'threshold-low-two-new-views',
    fault: 'discloses keys with f + 1 holders under `private`',
    guarantee: "privacy: a leader that starts a view twice obtains one bank's records",
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: "profile === 'private' ? 2 * faults + 1 : faults + 1",
        replace: 'faults + 1',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, strategies: ['two-new-views'], leads: true },
    alarm: /^privacy: .*can read a record/,
  },
  {
    name: 'threshold-low-listed-keys',
    fault: 'discloses keys with f + 1 holders under `private`',
    guarantee: "privacy: a bank that lists another's keys has their records opened",
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: "profile === 'private' ? 2 * faults + 1 : faults + 1",
        replace: 'faults + 1',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, strategies: ['key-lister'] },
    alarm: /^privacy: .*can read a record/,
  },
  {
    name: 'threshold-low-bilateral',
    fault: 'discloses keys with f + 1 holders under `private`',
    guarantee: 'privacy: trades between two banks reach the others, although all banks are honest',
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: "profile === 'private' ? 2 * faults + 1 : faults + 1",
        replace: 'faults + 1',
      },
    ],
    campaign: 'epochs',
    settings: BASE,
    alarm: /^privacy: .*can read a record/,
  },
  {
    name: 'threshold-one-short',
    fault: 'discloses keys with 2f holders under `private`',
    guarantee: 'privacy: f Byzantine banks have the records of f honest ones opened',
    edits: [
      {
        file: 'protocol/draft/draft.ts',
        find: "profile === 'private' ? 2 * faults + 1 : faults + 1",
        replace: '2 * faults',
      },
    ],
    campaign: 'epochs',
    settings: { ...BASE, epochs: 1, banks: 7, strategies: ['key-lister'] },
    alarm: /^privacy: .*can read a record/,
  },
  {
    name: 'private-plain-digests',
    fault: 'sketches plain digests under `private`',
    guarantee: 'privacy: every leader can run a dictionary attack',
    edits: [
      {
        file: 'data/oprf/element-cache.ts',
        find: 'this.size = size;',
        replace: `for (const [row, entry] of plain.entries.entries()) {
      keyDigests.set(entry.keyDigest, DIGEST * row);
      digests.set(entry.digest, DIGEST * row);
    }
    this.size = size;`,
      },
    ],
    campaign: 'epochs',
    settings: BASE,
    alarm: /^privacy: .*confirms guesses/,
  },
  {
    name: 'private-opens-totals',
    fault: 'opens totals by default under `private`',
    guarantee:
      'privacy: totals can be differenced, a bank isolated and the sum chosen, although nobody asked for totals',
    edits: [
      {
        file: 'consortium/manifest/parameters.ts',
        find: "profile === 'private' ? 'none'",
        replace: "profile === 'private' ? 'on'",
      },
    ],
    campaign: 'epochs',
    settings: BASE,
    alarm: /^privacy: .*did not choose/,
  },
];
