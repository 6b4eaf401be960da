import { reasonsOf } from '../../data/schema/schema.js';
import { type Html, html } from '../../report/html/html.js';
import { failureLine } from '../../report/terminal/failure.js';
import { promiseText, sideTexts } from '../ledger/export.js';
import { actText } from '../ledger/journal.js';
import { type Ledger, type LedgerLine, STATUSES } from '../ledger/ledger.js';
import { overrideText, registerSummary } from '../ledger/registers.js';
import { PREFIX } from '../ledger/statements.js';
import { remark, state, table } from './parts.js';

const ROWS = 20;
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
const items = (texts: readonly string[]): Html =>
  html`<ul>${texts.map((text) => html`<li>${text}</li>`)}</ul>`;

/** The page asks every second; the lines change only with an epoch, a statement or a promise. */
const listed = new WeakMap<Ledger, { stamp: string; lines: LedgerLine[] }>();

function linesOf(ledger: Ledger): LedgerLine[] {
  const stamp = JSON.stringify([ledger.epoch, ledger.journal.head, ledger.promises()]);
  if (listed.get(ledger)?.stamp !== stamp) listed.set(ledger, { stamp, lines: ledger.lines() });
  return listed.get(ledger)!.lines;
}

function overridesPart(ledger: Ledger): Html | '' {
  const events = ledger.overrideEvents().slice(-5).reverse();
  if (!events[0]) return '';
  let standing: string[] = [];
  try {
    const register = !events[0].isLapse && ledger.registers.last();
    if (register)
      standing = registerSummary(ledger.manifest, register).overrides.map(
        (each) => `Override ${overrideText(each)}`,
      );
  } catch (error) {
    standing = [failureLine(error)];
  }
  return html`<h3>Overrides</h3><div class="${events[0].isLapse ? 'callout' : ''}">${items([...standing, ...events.map(({ epoch, text }) => `Epoch ${epoch}: ${text}`)])}</div>`;
}

/** The ledger in the page. @param query `status`, and `skip`, how many rows come before those shown */
export async function ledgerSection(ledger: Ledger, query: URLSearchParams): Promise<Html> {
  try {
    await ledger.refresh();
  } catch (error) {
    return html`<p class="callout">The ledger cannot be shown: ${failureLine(error)}</p>`;
  }
  const all = linesOf(ledger);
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
  const rows = lines.slice(skip, skip + ROWS).map((line) => ({
    id: `break-${line.id}`,
    cells: [
      html`<button class="link" data-does="work" value="${line.id}" aria-haspopup="dialog">${line.key}</button>`,
      line.field,
      line.class,
      state(TONES[line.status], line.status),
      `${line.age} (${line.first}–${line.last})`,
      line.owner ?? '',
      line.reason ?? '',
      line.promises.length === 0
        ? ''
        : line.promises.map(
            ({ bank, due, verdict }) => html`<div>${state(TONES[verdict], verdict)} ${bank}, by ${due}</div>`,
          ),
    ],
  }));
  const turn = (to: number, word: string) =>
    html`<button data-does="choose" name="skip" value="${to}" aria-disabled="${String(to < 0 || to >= lines.length)}">${word}</button>`;
  const broken = ledger
    .promises()
    .filter(({ verdict }) => verdict === 'broken')
    .slice(-3);
  return html`<div>${broken.map((each) => html`<p class="callout">Promise of ${promiseText(each)}.</p>`)}</div>
<div class="actions filters">${['current', ...STATUSES, 'promised'].map((each) => html`<button data-does="choose" name="status" value="${each}" aria-pressed="${String(each === chosen)}">${each} ${having(each).length}</button>`)}</div>
<div>${rows.length > 0 ? table('The ledger of breaks', ['Key', 'Field', 'Class', 'Status', 'Age (epochs)', 'Owner', 'Reason', 'Promise'], rows) : remark('There are none.')}</div>
<div class="actions">${lines.length > ROWS ? [turn(skip - ROWS, 'Previous'), turn(skip + ROWS, 'Next')] : ''}${['csv', 'xlsx', 'json'].map((format) => html`<button class="link" data-does="open" value="/ledger.${format}">Export ${format.toUpperCase()}</button>`)}</div>
<div>${ledger.unnamed > 0 ? remark(`Not listed, as this bank may not know their keys: ${ledger.unnamed}.`) : ''}</div>${overridesPart(ledger)}`;
}

/** One break with its form, and what the browser needs to sign about it. @throws `LEDGER_REFUSED` */
export function workView(ledger: Ledger, id: string) {
  const line = ledger.line(id);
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
<label class="wide">Comment, which is never masked <input id="work-comment" maxlength="2000" autocomplete="off"></label>
<div class="actions">${select(
    'owner',
    'Owner',
    people.map(({ name }) => name),
  )}${button('assign', 'Assign')}${button('comment', 'Comment only')}</div><div class="actions">${resolution}</div>`;
  const history = [
    ...(work.get(id)?.acts ?? []).map(actText),
    ...line.promises.map((each) => `Promise of ${promiseText(each)}`),
  ];
  const { markup } = html`<h2 id="work-title" tabindex="-1">${line.key} · ${line.field}</h2>
<p>${state(TONES[line.status], line.status)} · ${line.class} · epochs ${line.first} to ${line.last} · <code>${id}</code></p>
<h3>Sides</h3>${items(sideTexts(line))}${history.length > 0 ? html`<h3>Signed</h3>${items(history)}` : ''}
${people.length > 0 ? form : remark('Nobody can sign yet: run “concordat breaks policy”.')}`;
  return {
    markup,
    people,
    prefix: PREFIX,
    origin: { ...ledger.origin(), previous: head },
    id,
    facts: line.facts,
    proposal: line.proposal,
  };
}
