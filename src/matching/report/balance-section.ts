/** The balance proof on a party's page. The book has computed all of its figures. */

import { type Html, html } from '../../report/html/html.js';
import { dataTable, decimalCell } from '../../report/html/table.js';
import { grouped, groupedText } from '../../report/text/numbers.js';
import { clipped } from '../../report/text/printable.js';
import type { Account } from '../core/types.js';
import { maskedAmount, maskedRole, type PartyFindings } from './party-period.js';

/** The most accounts that a table lists. A counterparty can invent any number of them. */
const MAX_LISTED = 500;
const MAX_NAME = 40;

/** A cell: an amount, a word in its place, or an amount with a word after it. */
type Cell = bigint | null | string | readonly [amount: bigint, word: string];

/** Renders the closing balances of both parties, the proof of their difference, and the book against its export. */
export function balanceSection({ rules, book, proofs, closings, checks }: PartyFindings): Html {
  function table<Row extends Account & { readonly counterparty?: string }>(
    caption: string,
    all: readonly Row[],
    columns: Readonly<Record<string, (row: Row) => Cell>>,
    note: string,
  ): Html {
    if (all.length === 0) return html``;
    const rows = all.slice(0, MAX_LISTED).map((row) => {
      const [name, ...more] = [
        maskedRole(rules, rules.counterparty, row.counterparty ?? book.bank),
        maskedRole(rules, rules.account, row.account),
        maskedRole(rules, rules.currency, row.currency),
      ].map((text) => clipped(text, MAX_NAME));
      const cells = Object.values(columns).map((column) => {
        const cell = column(row);
        if (typeof cell === 'string') return html`<td class="number soft">${cell}</td>`;
        if (typeof cell === 'bigint' || cell === null)
          return decimalCell(maskedAmount(rules, cell, row.currency));
        return html`<td class="number">${groupedText(maskedAmount(rules, cell[0], row.currency))} <span class="soft">${cell[1]}</span></td>`;
      });
      return html`<tr><td class="wide"><b>${name!}</b> ${more.join(' ')}</td>${cells}</tr>`;
    });
    const heads = Object.keys(columns).map((title) => [title] as const);
    const rest = all.length - rows.length;
    return html`<h3>${caption}</h3>${dataTable(['Account', ...heads], rows, caption, { stacks: true, isLong: rows.length > 12 })}
<p class="soft">${rest > 0 ? `${grouped(rest)} more accounts are not shown. ` : ''}${note}</p>`;
  }
  const closingTable = table(
    'Closing balances',
    closings,
    {
      Ours: ({ ours, isStated }) => [ours, isStated.ours ? 'stated' : 'expected'],
      Theirs: ({ theirs, isStated }) => [theirs, isStated.theirs ? 'stated' : 'expected'],
      Explained: ({ explained }) => explained,
      Unexplained: ({ unexplained }) => unexplained ?? 'unknown',
    },
    'Open rows, write-offs, gaps and accepted differences are explained. An expected balance follows from the rows and the opening balance. A party that has given none is taken to begin where the other does.',
  );
  const proofTable = table(
    'From our total to theirs',
    proofs,
    {
      'Our total': ({ ours }) => ours,
      '− our open': ({ open }) => open.ours,
      '+ their open': ({ open }) => open.theirs,
      '− accepted': ({ accepted }) => accepted,
      '= their total': ({ theirs }) => theirs,
    },
    'A total is the sum of a party’s matched and open rows, with our signs. The totals differ by the open rows and by the differences that matches accepted.',
  );
  const checkTable = table(
    'Our book against our export',
    checks,
    {
      'Opening balance': ({ opening }) => opening,
      'Our book': ({ live }) => live,
      'Closing balance': ({ closing }) => closing,
      Unexplained: ({ unexplained }) => unexplained ?? 'unchecked',
    },
    'The book is our matched, open, offset and written-off rows. It must equal the total of a full export, or lead from the opening to the closing balance. Unless a statement gives the opening balance, it follows from the first closing balance.',
  );
  return checks.length + proofs.length === 0
    ? html`<p>None.</p>`
    : html`${closingTable}${proofTable}${checkTable}`;
}
