/** Mutations that break a promise of the `private` profile. Each is caught by the cross-epoch checker, `PrivacyChecker`. */

const PRIVATE = {
  epochs: 2,
  records: 6,
  divergence: 0,
  disputed: 0,
  scattered: 1,
  absence: 'abstain',
  oprf: { budget: 32, allowance: 32 },
};

const mutation = ({ settings, ...rest }) => ({
  campaign: 'epochs',
  settings: { ...PRIVATE, ...settings },
  rings: /^privacy: .*can read a record/,
  ...rest,
});

const holderThreshold = (replace) => [
  {
    file: 'protocol/proposal/draft.ts',
    find: "profile === 'private' ? 2 * faults + 1 : faults + 1",
    replace,
  },
];

export const privacy = [
  mutation({
    name: 'threshold-low-two-new-views',
    does: 'discloses keys with f + 1 holders under `private`',
    breaks: 'privacy: a leader that opens a view twice has records of one bank handed out',
    settings: { liars: ['two-new-views'], leads: true },
    edits: holderThreshold('faults + 1'),
  }),
  mutation({
    name: 'threshold-low-listed-keys',
    does: 'discloses keys with f + 1 holders under `private`',
    breaks: "privacy: a bank that lists another's keys has their records opened",
    settings: { liars: ['key-lister'] },
    edits: holderThreshold('faults + 1'),
  }),
  mutation({
    name: 'threshold-low-bilateral',
    does: 'discloses keys with f + 1 holders under `private`',
    breaks: 'privacy: trades between two banks are handed to the others, although no bank lies',
    edits: holderThreshold('faults + 1'),
  }),
  mutation({
    name: 'threshold-one-short',
    does: 'discloses keys with 2f holders under `private`',
    breaks: 'privacy: f Byzantine banks have the records of f honest ones opened',
    settings: { banks: 7, liars: ['key-lister'], epochs: 1 },
    edits: holderThreshold('2 * faults'),
  }),
  mutation({
    name: 'private-plain-digests',
    does: 'sketches plain digests under `private`',
    breaks: 'privacy: every leader can run a dictionary attack',
    rings: /^privacy: .*confirms guesses/,
    edits: [
      {
        file: 'data/oprf/element-cache.ts',
        find: '    this.size = size;\n',
        replace: `    for (const [row, entry] of plain.entries.entries()) {
      keyDigests.set(entry.keyDigest, DIGEST * row);
      digests.set(entry.digest, DIGEST * row);
    }
    this.size = size;
`,
      },
    ],
  }),
  mutation({
    name: 'private-opens-totals',
    does: 'opens totals by default under `private`',
    breaks:
      'privacy: totals can be differenced, a bank isolated and the sum chosen, although nobody asked for totals',
    rings: /^privacy: .*did not choose/,
    edits: [
      {
        file: 'protocol/config/parameters.ts',
        find: "profile === 'private' ? 'none'",
        replace: "profile === 'private' ? 'aggregate'",
      },
    ],
  }),
];
