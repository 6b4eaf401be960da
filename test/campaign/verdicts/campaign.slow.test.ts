import { describe, expect, it } from 'vitest';
import { concordat } from '../../cli/built.js';
import { throughCommand, throughInference, throughLibrary } from './dry-runs.js';
import { throughNodes } from './nodes.js';
import { throughNotations } from './notations.js';
import { type Day, drawDryRun, type Scenario } from './scenario.js';

const PLAIN = {
  seed: 1,
  rows: 12,
  faults: 0,
  absence: 'vote',
  profile: 'shared',
  rule: 'majority',
  tolerance: 0,
} as const;
const dayOf = (...faults: Day['faults']): Day => ({ faults });
const without = (bank: number, kind: NonNullable<Day['trouble']>['kind'], day: Day): Day => ({
  ...day,
  trouble: { bank, kind },
});

const THREE = dayOf('none', 'none', 'none');
const FOUR = dayOf('none', 'none', 'none', 'none');
const ONE_WRONG = dayOf('none', 'none', 'none', 'wrong column');
const PRIVATE: Scenario = { ...PLAIN, profile: 'private', faults: 1, rows: 3, days: [FOUR] };
const TIPPED: Scenario = {
  ...PLAIN,
  faults: 1,
  days: [dayOf('none', 'none', 'in yen', 'in yen', 'yen as euros')],
};

describe.each<[string, Scenario]>([
  [
    'one of three large files is wrong',
    { ...PLAIN, rows: 300, days: [dayOf('none', 'none', 'wrong column')] },
  ],
  [
    'one of six large files is wrong',
    { ...PLAIN, rows: 300, faults: 1, days: [dayOf('none', 'none', ...ONE_WRONG.faults)] },
  ],
  ['an empty file abstains', { ...PLAIN, absence: 'abstain', days: [dayOf('none', 'empty', 'none')] }],
  ['an empty file votes', { ...PLAIN, days: [dayOf('none', 'empty', 'none')] }],
  ['two files have no common key', { ...PLAIN, absence: 'abstain', days: [dayOf('none', 'disjoint')] }],
  [
    'two pairs of files have no common key',
    { ...PLAIN, faults: 1, absence: 'abstain', days: [dayOf('disjoint', 'none', 'none', 'disjoint')] },
  ],
  ['a cut file abstains', { ...PLAIN, absence: 'abstain', days: [dayOf('none', 'cut')] }],
  ['a rate limit is given', { ...PLAIN, rule: 'median', rateLimit: 3, days: [dayOf('none', 'yesterday')] }],
  ['a row is booked twice', { ...PLAIN, carelessBank: 1, days: [THREE] }],
  ['a row is booked twice under the private profile', { ...PRIVATE, carelessBank: 1 }],
  ['a row is skipped under the private profile', { ...PRIVATE, absence: 'abstain', carelessBank: 1 }],
  ['the files are equal', { ...PLAIN, days: [THREE] }],
  ['all files are empty', { ...PLAIN, days: [dayOf('empty', 'empty')] }],
  [
    'one of three files is cut, and abstains',
    { ...PLAIN, absence: 'abstain', days: [dayOf('none', 'none', 'cut')] },
  ],
  [
    'a file is rounded within the tolerance',
    { ...PLAIN, rule: 'median', tolerance: 1, days: [dayOf('none', 'none', 'rounding')] },
  ],
  ['one of five files tips two votes', TIPPED],
  ['a median would come from another currency', { ...TIPPED, rule: 'median' }],
  ['the files are drawn from a seed', drawDryRun(10)],
])('if %s', (_, scenario) => {
  it('the library tells the truth', async () => expect(await throughLibrary(scenario)).toEqual([]));
  it('the command tells the truth', async () =>
    expect(await throughCommand(scenario, concordat)).toEqual([]));
});

it.each([
  dayOf('none', 'none'),
  dayOf('none', 'cut'),
  dayOf('none', 'none', 'cut'),
  dayOf('none', 'none', 'yesterday', 'empty', 'cut', 'slips'),
])('an inferred schema finds what a plain diff finds in files with the faults $faults', async (day) => {
  expect(await throughInference({ ...PLAIN, days: [day] }, concordat)).toEqual([]);
});

// Inference that guesses gives a false tick or a wrong value for each of these seeds.
it.each([6, 8, 11, 19, 20, 23])(
  'inference misreads no ambiguous day or number in the files of seed %i',
  async (seed) => {
    expect(await throughNotations(seed, concordat)).toEqual([]);
  },
);

it.each<[string, Partial<Scenario>, Day[]]>([
  [
    'the files are equal, and a bank is down for a day',
    { faults: 1 },
    [FOUR, without(1, 'down', FOUR), FOUR],
  ],
  [
    'a wrong bank is late, and then too different',
    { faults: 1 },
    [ONE_WRONG, without(3, 'late', ONE_WRONG), without(3, 'too different', FOUR), FOUR],
  ],
  [
    'a right bank is down while another stays wrong',
    { faults: 1 },
    [ONE_WRONG, without(1, 'down', ONE_WRONG), FOUR],
  ],
  [
    'a wrong bank is in the majority for a day, and then late',
    { seed: 14000030, rows: 33, rule: 'with', absence: 'abstain' },
    [
      dayOf('rounding', 'none', 'none'),
      dayOf('rounding', 'none', 'none'),
      dayOf('rounding', 'rounding', 'none'),
      without(0, 'late', dayOf('rounding', 'rounding', 'none')),
      THREE,
    ],
  ],
  [
    'the authority is down',
    { rule: 'authority' },
    [dayOf('wrong column', 'none', 'none'), without(0, 'down', dayOf('wrong column', 'none', 'none'))],
  ],
  [
    'each epoch opens other keys',
    { rateLimit: 3 },
    [dayOf('none', 'wrong column'), dayOf('none', 'wrong column'), dayOf('none', 'none')],
  ],
  [
    'keys become undecided and hidden',
    {},
    [dayOf('none', 'wrong column'), dayOf('none', 'cut'), dayOf('none', 'cut'), dayOf('none', 'none')],
  ],
  [
    'a bank refuses its file while that is empty or cut',
    { faults: 1, rows: 5, guardedBank: 2 },
    [FOUR, dayOf('none', 'none', 'empty', 'none'), dayOf('none', 'none', 'cut', 'none'), FOUR],
  ],
  [
    'the only holder of some keys is down',
    { absence: 'abstain' },
    [dayOf('none', 'cut', 'cut'), without(0, 'down', dayOf('none', 'cut', 'cut')), THREE],
  ],
  [
    'keys lose their holders under private',
    { faults: 1, profile: 'private', absence: 'abstain' },
    [FOUR, dayOf('none', 'cut', 'cut', 'cut'), without(1, 'down', dayOf('none', 'cut', 'cut', 'cut')), FOUR],
  ],
  [
    'a bank is left out after most rows were removed under guarded',
    { faults: 1, profile: 'guarded', rows: 5 },
    [
      FOUR,
      dayOf('none', 'disjoint', 'cut', 'cut'),
      without(2, 'down', dayOf('none', 'disjoint', 'cut', 'cut')),
      FOUR,
    ],
  ],
])('nodes tell the truth if %s', async (_, terms, days) => {
  expect(await throughNodes({ ...PLAIN, ...terms, days })).toEqual([]);
});
