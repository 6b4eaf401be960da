// @ts-check

/**
 * Faults in the leader schedule.
 *
 * @type {readonly import('../mutation.js').Mutation[]}
 */
export const schedule = [
  {
    name: 'demoted-by-deciding-slot',
    fault: 'demotes the leaders of all views below the deciding one, instead of below the drafting one',
    guarantee:
      'leader schedule: two seals of one epoch give two schedules, and a bank whose draft was agreed leads last',
    edits: [
      {
        file: 'protocol/seal/sealed-epoch.ts',
        find: 'const { view } = seal.header.slot;',
        replace: 'const { view } = seal.commit.slot;',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['undecided-leader'], epochs: 3 },
    alarm: /^schedule:/,
  },
  {
    name: 'failed-views-ignored',
    fault: 'does not demote the leaders of failed views',
    guarantee: 'leader schedule: a leader loses nothing by withholding its draft until it is drawn first',
    edits: [
      {
        file: 'crypto/hashes/leader-schedule.ts',
        find: 'const failed = new Set(previous.slice(0, view));',
        replace: 'const failed = new Set<number>();',
      },
    ],
    campaign: 'epochs',
    settings: { strategies: ['silent'], epochs: 4 },
    alarm: /^schedule:/,
  },
];
