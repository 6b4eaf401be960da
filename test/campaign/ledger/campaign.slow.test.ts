import { expect, it } from 'vitest';
import { runScenario } from './run.js';
import { drawScenario, type Scenario } from './scenario.js';

const DAILY = { absence: 'vote', profile: 'shared', masterTable: false } as const;

/** Wrong, missing, phantom and outdated rows of bank d, which leave the exports or are corrected. */
const MISTAKES = [
  'xxxy ---- ---- ----',
  'xxx- ---- ---- ----',
  '---x ---- ---- ----',
  'xxxy ---- ---- xxxx',
  'xxxy xxxy xxxy xxx-',
  'xxxx ---x ---x ----',
  'xxxx ---y ---y ----',
  'xxxy ---y ---- ----',
  'xx-x ---x ---- ----',
];

it.each<[string, Scenario]>([
  ['two banks', { ...DAILY, outages: '.. .. ..', keys: ['xy -- --', 'xy -- xx', 'xx x- --'] }],
  ['two banks that may lack rows', { ...DAILY, absence: 'abstain', outages: '.. ..', keys: ['xy x-'] }],
  ['a daily table with an unreadable row', { ...DAILY, outages: '.... .... ...u ....', keys: MISTAKES }],
  [
    'a private master table with an outage',
    {
      absence: 'abstain',
      profile: 'private',
      masterTable: true,
      outages: '.... .... ...d ....',
      keys: MISTAKES,
    },
  ],
  [
    'a lapsed break that other banks repeat much later',
    {
      ...DAILY,
      absence: 'abstain',
      outages: '... ... ... ... ... ... ... ... ...',
      keys: ['zxy -xx -xx -xx -xx -xx -xx -xy -xx'],
    },
  ],
  [
    'a bank that loses the epoch of its mistake',
    { ...DAILY, outages: '.... ...r ...a ...a ...a ....', keys: ['---- xxxy ---- ---- ---- ----'] },
  ],
  [
    'corrections beside other breaks of the row, and an outage that discloses records',
    {
      ...DAILY,
      outages: '.... .... ..d. ....',
      keys: [
        'y-xx x-xx x-xx xxxx',
        'y-xx yxxx yxxx xxxx',
        'xxxy xxxy xxxy xxxy',
        'xxxy xxx- xxxy ----',
        'yxxx xyxx xyxx xxxx',
      ],
    },
  ],
  [
    'an outage that leaves a private row undecided, while people work on its breaks',
    {
      ...DAILY,
      profile: 'private',
      outages: '.... ..d. .... ....',
      keys: ['y-xx y-xx x-xx x-xx', 'y-xx y-xx yxxx xxxx', 'x-xx x-xx x-xx xxxx', 'xxxy xxxy xxxy xxxx'],
      work: 1,
    },
  ],
  [
    'mistakes that follow an undecided row, and an outage during their correction',
    {
      ...DAILY,
      profile: 'guarded',
      outages: '...d d... .... .... ....',
      keys: ['x-xx x-xx x-yx x-yx xxxx'],
    },
  ],
  [
    'a bank that owed on a tie, and is away after it has dropped the row',
    { ...DAILY, outages: '.... .... d... ....', keys: ['xyxz -zxx -zxx xxxx'] },
  ],
  [
    'a bank that owed on a tie, and is away when another corrects its value',
    { ...DAILY, outages: '.d.. .... d... ....', keys: ['xxy- xxyx xxxx xxxx'] },
  ],
  [
    'a missing row that is undecided when it is first seen',
    { ...DAILY, profile: 'guarded', outages: '.d.. .... ....', keys: ['-xxx -xxx xxxx'] },
  ],
  ['exports drawn from a seed', drawScenario(1)],
])('no break vanishes or is listed twice, and no bank gets a false alarm, with %s', async (_, scenario) => {
  expect((await runScenario(scenario)).violations).toEqual([]);
});
