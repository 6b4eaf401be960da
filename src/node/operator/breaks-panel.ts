/**
 * Renders the break ledger on the operator page: the filtered list, and the dialog in which a person signs an
 * action.
 */

import { reasonsOf } from '../../data/schema/schema.js';
import { bulletList, type Html, html } from '../../report/html/html.js';
import { failureLine } from '../../report/terminal/failure.js';
import { promiseText, sideTexts } from '../ledger/export.js';
import { actionText } from '../ledger/journal.js';
import { type BreakRow, type Ledger, STATUSES } from '../ledger/ledger.js';
import { overrideSetSummary, overrideText } from '../ledger/override-sets.js';
import { STATEMENT_PREFIX } from '../ledger/statements.js';
import { badge, remark, table } from './components.js';

const ROWS_PER_PAGE = 20;
const TONES = {
  open: 'odd',
  proposed: 'odd',
  overridden: 'soft',
  resolved: 'good',
  cleared: 'good',
  pending: 'soft',
  kept: 'good',
  broken: 'bad',
  unproven: 'odd',
} as const;

/**
 * Caches the rows, because the page polls every second but they change only with a new epoch, statement or
 * promise.
 */
const rowCache = new WeakMap<Ledger, { stamp: string; lines: BreakRow[] }>();

function cachedRows(ledger: Ledger): BreakRow[] {
  const stamp = JSON.stringify([ledger.epoch, ledger.journal.head, ledger.promises()]);
  if (rowCache.get(ledger)?.stamp !== stamp) rowCache.set(ledger, { stamp, lines: ledger.breaks() });
  return rowCache.get(ledger)!.lines;
}

function overridesPart(ledger: Ledger): Html | '' {
  const events = ledger.overrideEvents().slice(-5).reverse();
  if (!events[0]) return '';
  let active: string[] = [];
  try {
    const overrideSet = !events[0].isLapse && ledger.overrideSets.last();
    if (overrideSet)
      active = overrideSetSummary(ledger.manifest, overrideSet).overrides.map(
        (each) => `Override ${overrideText(each)}`,
      );
  } catch (error) {
    active = [failureLine(error)];
  }
  return html`<h3>Overrides</h3><div class="${events[0].isLapse ? 'callout' : ''}">${bulletList([...active, ...events.map(({ epoch, text }) => `Epoch ${epoch}: ${text}`)])}</div>`;
}

/**
 * Renders the ledger's section.
 * @param query `status` filters the breaks, and `skip` is the number of rows before the first one shown
 */
export async function ledgerSection(ledger: Ledger, query: URLSearchParams): Promise<Html> {
  try {
    await ledger.refresh();
  } catch (error) {
    return html`<p class="callout">The ledger cannot be shown: ${failureLine(error)}</p>`;
  }
  const all = cachedRows(ledger);
  const having = (wanted: string) =>
    all.filter(({ status, promises }) =>
      wanted === 'promised'
        ? promises.length > 0
        : wanted === 'current'
          ? status !== 'cleared'
          : status === wanted,
    );
  const chosen = query.get('status') ?? 'current';
  const lines = having(chosen);
  const asked = Number(query.get('skip'));
  const skip = Number.isInteger(asked) && asked > 0 && asked < lines.length ? asked : 0;
  const rows = lines.slice(skip, skip + ROWS_PER_PAGE).map((line) => ({
    id: `break-${line.id}`,
    cells: [
      html`<button class="link" data-does="work" value="${line.id}" aria-haspopup="dialog">${line.key}</button>`,
      line.field,
      line.class,
      badge(TONES[line.status], line.status),
      `${line.age} (${line.first}–${line.last})`,
      line.owner ?? '',
      line.reason ?? '',
      line.promises.length === 0
        ? ''
        : line.promises.map(
            ({ bank, due, verdict }) => html`<div>${badge(TONES[verdict], verdict)} ${bank}, by ${due}</div>`,
          ),
    ],
  }));
  const pageButton = (to: number, word: string) =>
    html`<button data-does="choose" name="skip" value="${to}" aria-disabled="${String(to < 0 || to >= lines.length)}">${word}</button>`;
  const broken = ledger
    .promises()
    .filter(({ verdict }) => verdict === 'broken')
    .slice(-3);
  return html`<div>${broken.map((each) => html`<p class="callout">Promise of ${promiseText(each)}.</p>`)}</div>
<div class="actions filters">${['current', ...STATUSES, 'promised'].map((each) => html`<button data-does="choose" name="status" value="${each}" aria-pressed="${String(each === chosen)}">${each} ${having(each).length}</button>`)}</div>
<div>${rows.length > 0 ? table('The ledger of breaks', ['Key', 'Field', 'Class', 'Status', 'Age (epochs)', 'Owner', 'Reason', 'Promise'], rows) : remark('There are none.')}</div>
<div class="actions">${lines.length > ROWS_PER_PAGE ? [pageButton(skip - ROWS_PER_PAGE, 'Previous'), pageButton(skip + ROWS_PER_PAGE, 'Next')] : ''}${['csv', 'xlsx', 'json'].map((format) => html`<button class="link" data-does="open" value="/ledger.${format}">Export ${format.toUpperCase()}</button>`)}</div>
<div>${ledger.unnamed > 0 ? remark(`Not listed, as this bank may not know their keys: ${ledger.unnamed}.`) : ''}</div>${overridesPart(ledger)}`;
}

/**
 * Returns the dialog for one break, with the data that the browser needs to sign a statement about it.
 * @throws `LEDGER_REFUSED`
 */
export function breakDialog(ledger: Ledger, id: string) {
  const line = ledger.row(id);
  const { people, work, head } = ledger.journal;
  const select = (name: string, label: string, values: readonly string[]) =>
    html`<label>${label} <select id="work-${name}">${values.map((value) => html`<option value="${value}">${value}</option>`)}</select></label>`;
  const button = (type: string, word: string) =>
    html`<button data-does="sign" value="${type}">${word}</button>`;
  const resolution = !line.proposal
    ? [select('reason', 'Reason', reasonsOf(ledger.manifest.schema)), button('propose', 'Propose resolution')]
    : line.approver
      ? [button('reopen', 'Reopen')]
      : [button('approve', `Approve as ${line.reason}`), button('reopen', 'Reject')];
  const form = html`<label class="wide">Your key, which stays in this browser <input id="work-key" type="file"></label>
<label class="wide">Comment, which is never redacted <input id="work-comment" maxlength="2000" autocomplete="off"></label>
<div class="actions">${select(
    'owner',
    'Owner',
    people.map(({ name }) => name),
  )}${button('assign', 'Assign')}${button('comment', 'Comment only')}</div><div class="actions">${resolution}</div>`;
  const history = [
    ...(work.get(id)?.actions ?? []).map(actionText),
    ...line.promises.map((each) => `Promise of ${promiseText(each)}`),
  ];
  const { markup } = html`<h2 id="work-title" tabindex="-1">${line.key} · ${line.field}</h2>
<p>${badge(TONES[line.status], line.status)} · ${line.class} · epochs ${line.first} to ${line.last} · <code>${id}</code></p>
<h3>Sides</h3>${bulletList(sideTexts(line))}${history.length > 0 ? html`<h3>Signed</h3>${bulletList(history)}` : ''}
${people.length > 0 ? form : remark('Nobody can sign yet: run “concordat breaks policy”.')}`;
  return {
    markup,
    people,
    prefix: STATEMENT_PREFIX,
    origin: { ...ledger.statementHeader(), previous: head },
    id,
    facts: line.facts,
    proposal: line.proposal,
  };
}
