/** The balance proof on a party's page. */

import type { MatchingRules } from '../../data/matching-rules/rules.js';
import type { Value } from '../../data/schema/value.js';
import { type Html, html } from '../../report/html/html.js';
import { type ColumnHead, dataTable, decimalCell } from '../../report/html/table.js';
import { grouped, groupedText } from '../../report/text/numbers.js';
import { clipped } from '../../report/text/printable.js';
import { counterpartySign } from '../core/balance-proof.js';
import { toleratedTotals } from '../core/matcher/match-rows.js';
import { maskedAmount, maskedRole, type PartyFindings, type StatedClosing } from './party-period.js';

/** The most accounts, and currencies, that are listed. A counterparty can invent any number of them. */
const MAX_LISTED = 500;
const MAX_NAME = 40;

type Proof = PartyFindings['proofs'][number];

/** Renders a cell with an amount, or an empty one for null. */
export const amountCell = (rules: MatchingRules, amount: bigint | null, currency: Value): Html =>
  decimalCell(maskedAmount(rules, amount, currency));

/** Returns the sum of the magnitudes of this period's tolerated differences, as one text for each currency. */
export function toleratedSums({ rules, outcomes }: PartyFindings): string[] {
  const sums = new Map<string, bigint>();
  for (const { rows, matches } of outcomes)
    for (const { currency, total } of toleratedTotals(rules, rows, matches.matches))
      sums.set(String(currency ?? ''), (sums.get(String(currency ?? '')) ?? 0n) + total);
  return [...sums].slice(0, MAX_LISTED).map(([currency, total]) => {
    const unit = clipped(maskedRole(rules, rules.currency, currency), MAX_NAME);
    return `${groupedText(maskedAmount(rules, total, currency || null))} ${unit}`.trim();
  });
}

/** Renders the proof for each account, and the closing balances that follow from a statement's. */
export function balanceSection(findings: PartyFindings): Html {
  const { rules, proofs } = findings;
  if (proofs.length === 0) return html`<p>None: no confirmed pair has rows.</p>${checksTable(findings)}`;
  const rows = proofs.slice(0, MAX_LISTED).map((proof) => {
    const { ours, theirs, open, accepted } = proof;
    const amounts = [ours, open.ours, open.theirs, accepted, theirs];
    return html`<tr>${accountCell(rules, proof)}${amounts.map((amount) => amountCell(rules, amount, proof.currency))}</tr>`;
  });
  const heads: ColumnHead[] = [
    'Account',
    ['Our total'],
    ['− our open'],
    ['+ their open'],
    ['− accepted'],
    ['= their total'],
  ];
  const rest = proofs.length - rows.length;
  const sums = toleratedSums(findings);
  const tolerated =
    sums.length === 0
      ? ''
      : ` Without regard to sign, tolerances accepted ${sums.join(', ')} in this period.`;
  return html`${dataTable(heads, rows, 'The balance proof of each account', { stacks: true, isLong: rows.length > 12 })}${closingTable(findings)}
<p class="soft">${rest > 0 ? `${grouped(rest)} more accounts are not shown. ` : ''}A total is the sum of a party’s matched and open rows, with our signs. The totals differ by the open rows and by the differences that matches accepted.${tolerated}</p>${checksTable(findings)}`;
}

/** Renders the comparison of the whole book with its export. */
function checksTable({ rules, book, checks }: PartyFindings): Html {
  if (checks.length === 0) return html``;
  const rows = checks.slice(0, MAX_LISTED).map((check) => {
    const { opening, live, total, closing, unexplained, currency } = check;
    const cells = [opening, live, total, closing].map((amount) => amountCell(rules, amount, currency));
    const verdict =
      unexplained === null
        ? html`<td class="number soft">unchecked</td>`
        : amountCell(rules, unexplained, currency);
    return html`<tr>${accountCell(rules, { ...check, counterparty: book.bank })}${cells}${verdict}</tr>`;
  });
  const heads: ColumnHead[] = [
    'Account',
    ['Opening balance'],
    ['Our book'],
    ['Total of the export'],
    ['Closing balance'],
    ['Unexplained'],
  ];
  return html`${dataTable(heads, rows, 'Our book against our export', { stacks: true, isLong: rows.length > 12 })}
<p class="soft">The book is our matched, open, offset and written-off rows. It must equal the total of a complete export, or lead from the opening to the closing balance together with any gap. Unless a statement gives the opening balance, it follows from the first closing balance.</p>`;
}

function accountCell(
  rules: MatchingRules,
  { counterparty, account, currency }: Pick<Proof, 'counterparty' | 'account' | 'currency'>,
): Html {
  const [name, ...more] = [
    maskedRole(rules, rules.counterparty, counterparty),
    maskedRole(rules, rules.account, account),
    maskedRole(rules, rules.currency, currency),
  ].map((text) => clipped(text, MAX_NAME));
  return html`<td class="wide"><b>${name!}</b> ${more.join(' ')}</td>`;
}

const isOf = (proof: Proof, { account, currency }: StatedClosing): boolean =>
  (proof.account ?? account) === account && (proof.currency ?? currency) === currency;

/** Returns the stated balance of a proof's account, unless that account has rows that the proof lacks. */
function statedBalance(
  findings: PartyFindings,
  proof: Proof,
  balances: readonly StatedClosing[] = [],
): bigint | null {
  const { rules, proofs, breaks } = findings;
  const [balance, second] = balances.filter((each) => isOf(proof, each));
  if (!balance || second || proofs.some((other) => other !== proof && isOf(other, balance))) return null;
  const lacksRows = breaks.some(
    ({ kind, ours }) =>
      (kind === 'outside' || kind === 'unconfirmed') &&
      (rules.account === null || String(ours[0]?.values[rules.account]) === balance.account),
  );
  return lacksRows ? null : balance.closing;
}

function closingTable(findings: PartyFindings): Html {
  const { rules, proofs } = findings;
  const balances = findings.book.balances();
  const theirSign = counterpartySign(rules);
  const rows = proofs.slice(0, MAX_LISTED).flatMap((proof) => {
    const ours = statedBalance(findings, proof, findings.balances);
    const stated = statedBalance(findings, proof, findings.theirBalances);
    const theirs = stated === null ? null : theirSign * stated;
    if (ours === null && theirs === null) return [];
    const own = balances.find((each) =>
      (['counterparty', 'account', 'currency'] as const).every((key) => each[key] === proof[key]),
    );
    const explained = proof.ours - proof.theirs + (own ? own.writtenOff - own.outdated : 0n);
    const cell = (amount: bigint | null, implied: () => bigint): Html =>
      html`<td class="number">${groupedText(maskedAmount(rules, amount ?? implied(), proof.currency))} <span class="soft">${amount === null ? 'expected' : 'stated'}</span></td>`;
    const unexplained =
      ours === null || theirs === null
        ? html`<td class="number soft">unknown</td>`
        : amountCell(rules, ours - theirs - explained, proof.currency);
    return html`<tr>${accountCell(rules, proof)}${cell(ours, () => theirs! + explained)}${cell(theirs, () => ours! - explained)}${amountCell(rules, explained, proof.currency)}${unexplained}</tr>`;
  });
  if (rows.length === 0) return html``;
  const heads: ColumnHead[] = [
    'Account',
    ['Our closing balance'],
    ['Their closing balance'],
    ['Open, accepted and written off'],
    ['Unexplained'],
  ];
  return html`${dataTable(heads, rows, 'The closing balances of each account', { stacks: true })}
<p class="soft">A stated balance is that of the bank statement. An expected balance is what the other book must show if both began with the same balance.</p>`;
}
