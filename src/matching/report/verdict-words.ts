/** A verdict and its reasons in words, the same for the terminal and the pages. */

import type { MatchingRules } from '../../data/matching-rules/rules.js';
import { counted, groupedText } from '../../report/text/numbers.js';
import type { MatchVerdict, VerdictReason } from '../core/book/verdict.js';
import { maskedAmount, maskedRole } from './party-period.js';

/** The title of each verdict, and the tone in which it is shown. */
export const VERDICT_WORDS = {
  'does-not-balance': { title: 'Does not balance', tone: 'bad' },
  'has-breaks': { title: 'Has breaks', tone: 'odd' },
  'not-checked': { title: 'Not checked', tone: 'odd' },
  reconciled: { title: 'Reconciled', tone: 'good' },
} as const satisfies Record<MatchVerdict, object>;

/** The mark of each tone, for readers who do not see colours. */
export const MARKS = { good: '✔', odd: '!', bad: '✘' } as const;

/** Describes a reason, and what to do about it, with sensitive values masked. */
export function reasonText(rules: MatchingRules, reason: VerdictReason): string {
  const { kind, party, counterparty, account = null, currency = null, amount = null, count = 0 } = reason;
  const name = `${party} ${maskedRole(rules, rules.account, account)}`.trim();
  const sum = amount === null ? '' : `${groupedText(maskedAmount(rules, amount, currency))} `;
  const texts: Record<VerdictReason['kind'], string> = {
    unexplained: `the closing balance of ${name} is ${sum}off its book: is a statement or a row missing, or counted twice? A wrong first balance lasts until \`breaks restart\``,
    'balances-differ': `the closing balances of ${name} and ${counterparty} differ by ${sum}more than their rows explain: is one of them wrong, or do the files begin on different days?`,
    breaks: `${party} has ${counted(count, 'break')}`,
    withdrawals: `${party} has ${counted(count, 'match', 'matches')} whose withdrawal waits: see breaks.csv`,
    gap: `statements of ${name} are missing${sum && `, with a total of ${sum.trim()}`}`,
    'opening-row': `the open row of ${sum}in ${name} looks like an opening balance: if it is one, write it off, or leave it out with "where" in the dialect`,
    unconfirmed: `no result of ${party} with ${counterparty} covers the latest rows`,
    outside: `${party} has ${counted(count, 'row')} whose counterparty is not one of the other parties`,
    skipped: `${counted(count, 'row')} of ${party} could not be read`,
    notified: `entries of ${party} came without booked balances and are skipped: read the statement that has them`,
    unchecked: `nothing shows that ${name} has all its rows: that takes a full export, or a closing balance after the first`,
    empty: `${party} has no rows`,
  };
  return currency === null ? texts[kind] : `${maskedRole(rules, rules.currency, currency)}: ${texts[kind]}`;
}
