import type { Report } from '../model/report.js';
import { byteSize, counted, grouped, perPeriod } from './amount.js';

/** The warning of a run that opens statistics under the `private` profile. */
const STATISTICS_LEAK =
  'statistics are opened: a series of totals reveals a single changed balance exactly, a leader can isolate a bank that it may leave out, and a Byzantine bank can shift the sum at will; --statistics none closes that';

/** What tags cost and what they bound, as labelled lines; none under the `shared` profile. */
export function oprfFacts({ oprf: tags, bytes, faults, statistics }: Report): [string, string][] {
  if (!tags) return [];
  const {
    threshold,
    budget,
    allowance,
    period,
    periodsWaited,
    bound,
    byzantineOutputs: boughtByLiars,
    perBank,
  } = tags;
  const sum = (figure: 'asked' | 'got') => grouped(perBank.reduce((total, each) => total + each[figure], 0));
  const bought = boughtByLiars > 0 ? `; liars bought ${counted(boughtByLiars, 'tag')}` : '';
  const facts: [string, string][] = [
    ['Tags', `${sum('asked')} asked for and ${sum('got')} got, each from ${counted(threshold, 'bank')}`],
    [
      '',
      `${byteSize(tags.bytes)} in ${counted(tags.messages, 'message')} ahead of the epoch, beside its own ${byteSize(bytes.total)}`,
    ],
    [
      'Budget',
      `${counted(budget, 'evaluation')} ${perPeriod(period)} and ${grouped(allowance)} once, from each bank for each`,
    ],
    [
      'Guesses',
      `${counted(faults, 'lying bank')} can test ${grouped(bound.perPeriod)} ${perPeriod(period)}, ${grouped(bound.soFar)} in all so far${bought}`,
    ],
  ];
  if (statistics) facts.push(['Warning', STATISTICS_LEAK]);
  if (periodsWaited > 0)
    facts.push([
      'Delayed',
      `by ${counted(periodsWaited, 'renewal')} of the budget; raise --oprf-budget or --oprf-allowance to avoid that`,
    ]);
  return facts;
}
