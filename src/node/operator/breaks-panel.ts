/**
 * Renders the break ledger on the operator page: the filtered list, and the dialog in which a person signs an
 * action.
 */

import { reasonsOf } from '../../data/schema/schema.js';
import { bulletList, type Html, html } from '../../report/html/html.js';
import { failureLine } from '../../report/terminal/failure.js';
import { sideTexts } from '../ledger/export.js';
import { actionText } from '../ledger/journal.js';
import { type BreakRow, isCurrent, type Ledger, STATUSES } from '../ledger/ledger.js';
import { type Effect, STATEMENT_PREFIX } from '../ledger/statements.js';
import { badge, remark, table } from './components.js';

const ROWS_PER_PAGE = 20;
/** The most breaks that the dialog offers for a manual match. */
const MAX_PARTNERS = 500;
const EFFECT_NOTES: Record<Effect, string> = {
  match: 'A match takes effect in the first period for which the counterparty has approved it too.',
  rejection: 'A rejection hides the proposal at this bank from the next period on. Its rows stay open.',
  withdrawal:
    'A withdrawal opens the rows in the next period. For an old match, the counterparty must approve it too.',
  'write-off': 'A write-off takes effect when the next period starts.',
  restart:
    'A restart dissolves all matches of the pair. It needs the counterparty’s approval, and complete exports.',
};
const TONES = {
  open: 'odd',
  proposed: 'odd',
  approved: 'soft',
  standing: 'good',
  resolved: 'good',
  cleared: 'good',
} as const;

/** Caches the rows, because the page polls every second but they change only with a new epoch or statement. */
const rowCache = new WeakMap<Ledger, { stamp: string; lines: BreakRow[] }>();

function cachedRows(ledger: Ledger): BreakRow[] {
  const stamp = JSON.stringify([ledger.epoch, ledger.journal.head]);
  if (rowCache.get(ledger)?.stamp !== stamp) rowCache.set(ledger, { stamp, lines: ledger.breaks() });
  return rowCache.get(ledger)!.lines;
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
    all.filter((line) => (wanted === 'current' ? isCurrent(line) : line.status === wanted));
  const { subject, ageUnit, whyUnlisted } = ledger.wording;
  // Only a resolution with an effect can wait as `approved`.
  const filters = ['current', ...STATUSES].filter((each) => ledger.effects || each !== 'approved');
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
      ...(ledger.effects ? [line.effect ?? ''] : []),
    ],
  }));
  const pageButton = (to: number, word: string) =>
    html`<button data-does="choose" name="skip" value="${to}" aria-disabled="${String(to < 0 || to >= lines.length)}">${word}</button>`;
  return html`<div class="actions filters">${filters.map((each) => html`<button data-does="choose" name="status" value="${each}" aria-pressed="${String(each === chosen)}">${each} ${having(each).length}</button>`)}</div>
<div>${rows.length > 0 ? table('The ledger of breaks', [subject, 'Field', 'Class', 'Status', `Age (${ageUnit})`, 'Owner', 'Reason', ...(ledger.effects ? ['Effect'] : [])], rows) : remark('There are none.')}</div>
<div class="actions">${lines.length > ROWS_PER_PAGE ? [pageButton(skip - ROWS_PER_PAGE, 'Previous'), pageButton(skip + ROWS_PER_PAGE, 'Next')] : ''}${['csv', 'xlsx', 'json'].map((format) => html`<button class="link" data-does="open" value="/ledger.${format}">Export ${format.toUpperCase()}</button>`)}</div>
<div>${ledger.unnamed > 0 ? remark(`Not listed, as ${whyUnlisted}: ${ledger.unnamed}.`) : ''}</div>`;
}

/** Renders the breaks that can be ticked for a manual match. */
function partnerChoice(partners: readonly BreakRow[]): Html | '' {
  if (partners.length === 0) return '';
  const boxes = partners
    .slice(0, MAX_PARTNERS)
    .map(
      (each) =>
        html`<label><input type="checkbox" name="with" value="${each.id}" data-facts="${each.facts}"><span>${sideTexts(each).join('; ')}</span></label>`,
    );
  const more = partners.length - boxes.length;
  return html`<fieldset><legend>Rows to match it with</legend><div id="work-partners">${boxes}</div>${more > 0 ? remark(`For ${more} more, use “concordat breaks match”.`) : ''}</fieldset>`;
}

/** Renders the effect of a break's resolution, with the rows of its other breaks. */
function effectPart(ledger: Ledger, line: BreakRow): Html | '' {
  const { id, status, effect, together } = line;
  if (!effect || status === 'cleared') return '';
  const totals = ledger.effects?.totalsOf(line);
  const others = together.filter((other) => other !== id).flatMap((other) => sideTexts(ledger.row(other)));
  return html`${others.length > 0 ? html`<h3>To be matched with</h3>${bulletList(others)}` : ''}${totals ? html`<p><b>Amounts:</b> ${totals}</p>` : ''}${remark(EFFECT_NOTES[effect])}`;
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
  const { effects, partners } =
    line.proposal || !ledger.effects ? { effects: [], partners: [] } : ledger.effects.choices(id);
  const [lead = id] = line.together;
  let resolution = [
    select('reason', 'Reason', reasonsOf(ledger.manifest.schema)),
    ...effects.map((effect) => button(effect, `Propose ${effect}`)),
    button('propose', ledger.wording.propose),
  ];
  if (line.proposal)
    resolution = [
      button('approve', `Approve ${line.effect ? `the ${line.effect} ` : ''}as ${line.reason}`),
      button('reopen', 'Reject'),
    ];
  if (line.approver) resolution = [button('reopen', 'Reopen')];
  if (lead !== id) resolution = [html`<button data-does="work" value="${lead}">Go to the proposal</button>`];
  if (line.effect && line.status === 'cleared') resolution = [];
  const form = html`<label class="wide">Your key, which stays in this browser <input id="work-key" type="file"></label>
<label class="wide">Comment, which is never redacted <input id="work-comment" maxlength="2000" autocomplete="off"></label>
<div class="actions">${select(
    'owner',
    'Owner',
    people.map(({ name }) => name),
  )}${button('assign', 'Assign')}${button('comment', 'Comment only')}</div>${partnerChoice(partners)}<div class="actions">${resolution}</div>`;
  const history = (work.get(id)?.actions ?? []).map((action) => actionText(action, ledger.unit));
  const { markup } = html`<h2 id="work-title" tabindex="-1">${line.key} · ${line.field}</h2>
<p>${badge(TONES[line.status], line.status)} · ${line.class} · ${ledger.unit}s ${line.first} to ${line.last} · <code>${id}</code></p>
<h3>Sides</h3>${bulletList(sideTexts(line))}${effectPart(ledger, line)}${history.length > 0 ? html`<h3>Signed</h3>${bulletList(history)}` : ''}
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
