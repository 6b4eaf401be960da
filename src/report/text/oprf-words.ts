import { rationedBound } from '../../consortium/manifest/oprf-terms.js';
import { guessesInWords } from '../../consortium/manifest/profile.js';
import type { Report } from '../model/report.js';
import { counted, grouped } from './numbers.js';

/** The warning of a run that opens statistics under the `private` profile. */
const STATISTICS_LEAK = [
  'statistics are opened:',
  'a series of totals reveals a single changed balance exactly, a leader can isolate a bank that it may leave out,',
  'and a Byzantine bank can shift the sum at will;',
  '--statistics none closes that',
].join(' ');

/**
 * Returns label and text pairs on the use of the OPRF and the number of guesses that it allows. Empty under
 * the `shared` profile.
 */
export function oprfFacts({ oprf, faults, statistics }: Report): [string, string][] {
  if (!oprf) return [];
  const { threshold, daysWaited, bound, byzantineOutputs, perBank } = oprf;
  const sum = (figure: 'asked' | 'got' | 'allowance') =>
    grouped(perBank.reduce((total, each) => total + each[figure], 0));
  const obtained = byzantineOutputs > 0 ? `; they obtained ${counted(byzantineOutputs, 'output')}` : '';
  const facts: [string, string][] = [
    [
      'OPRF',
      `${sum('asked')} outputs requested and ${sum('got')} obtained, each from ${counted(threshold, 'bank')}`,
    ],
    ['Budget', `${sum('allowance')} evaluations a day for all banks together`],
    [
      'Guesses',
      `${counted(faults, 'Byzantine bank')} can test ${grouped(bound.in30Days)} in 30 days, ${grouped(bound.soFar)} so far${obtained}`,
    ],
  ];
  const allowances = perBank.map(({ allowance }) => allowance);
  if (rationedBound(allowances, faults)) facts.push(['Limits', guessesInWords(allowances, faults)]);
  if (statistics) facts.push(['Warning', STATISTICS_LEAK]);
  if (daysWaited > 0) facts.push(['Delayed', `by ${counted(daysWaited, 'day')}, while banks saved tokens`]);
  return facts;
}
