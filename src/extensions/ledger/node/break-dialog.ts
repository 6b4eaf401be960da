/**
 * The dialog in which a person signs an action on a break, and the node's checks of what it sends.
 *
 * The journal is permanent, so a double click must sign once. Its second click meets one of two forms. If the
 * form is still the old one, the page drops the repeated action, and the node recognises one that is repeated
 * after a lost answer. If the form has been replaced, another button may lie under the pointer, but the node
 * accepts none of them until the person has chosen or typed something. The exception is an approval, which
 * the proposer cannot give.
 */

import { reasonsOf } from '../../../data/schema/schema.js';
import { remark, withCode } from '../../../node/operator/components.js';
import { bulletList, type Html, html } from '../../../report/html/html.js';
import { visibleText } from '../../../report/text/excerpts.js';
import { parseJsonAs } from '../../../system/json-file.js';
import { actionText, type PersonalAction } from '../journal.js';
import type { BreakRow, Ledger } from '../ledger.js';
import { actionShape, type SignedStatementText, STATEMENT_PREFIX, throwLedgerError } from '../statements.js';
import { statusBadge } from './breaks-panel.js';
import { entryFacts } from './shown-entry.js';

const actionsOf = (ledger: Ledger, id: string): readonly PersonalAction[] =>
  ledger.journal.work.get(id)?.actions ?? [];

/**
 * Returns the dialog for one break, with the data that the browser needs to sign a statement about it.
 * @throws `LEDGER_REFUSED`
 */
export function breakDialog(ledger: Ledger, id: string) {
  const line = ledger.row(id);
  const { people, head } = ledger.journal;
  const actions = actionsOf(ledger, id);

  const { field, state, agreedInFull, difference, sides } = entryFacts(ledger, line);
  const details = line.advice
    ? html`<h3>What to check</h3><p>${withCode(line.advice)}</p>`
    : html`<h3>Agreed</h3><div id="work-agreed">${agreedInFull}</div><h3>Who holds what</h3>${sides}\
${difference === '' ? '' : html`<p>Difference: ${difference}</p>`}`;
  const actionList = (title: string, actions: readonly PersonalAction[]): Html | '' =>
    actions.length > 0 ? html`<h3>${title}</h3>${bulletList(actions.map(actionText))}` : '';
  const epochs = line.first === line.last ? `epoch ${line.first}` : `epochs ${line.first} to ${line.last}`;
  const { markup } = html`<h2 id="work-title" tabindex="-1">${visibleText(line.key)} · ${field}</h2>
<p>${statusBadge(line)} · ${state} · ${epochs} · <code>${id}</code></p>
${line.status === 'superseded' ? remark('The ledger now lists this difference in another form, under the same key.') : ''}
${details}${actionList('Signed on another form of this break', ledger.actionsOnEarlierForms(id))}${actionList('Signed', actions)}
${people.length > 0 ? signingForm(ledger, line) : remark('Nobody can sign yet: run “concordat breaks policy”.')}`;

  return {
    markup,
    people,
    prefix: STATEMENT_PREFIX,
    origin: { ...ledger.statementHeader(), previous: head },
    id,
    key: visibleText(line.key),
    facts: line.facts,
    proposal: line.proposal,
    seen: actions.length,
  };
}

const signButton = (type: PersonalAction['type'], word: string): Html =>
  html`<button data-does="sign" value="${type}">${word}</button>`;

/** Renders a list to choose from. It shows the placeholder unless `chosen` is set. */
function choice(name: string, placeholder: string, values: readonly string[], chosen: string | null): Html {
  // An owner may since have left the policy.
  const listed = chosen === null || values.includes(chosen) ? values : [chosen, ...values];
  const options = listed.map(
    (value) => html`<option value="${value}"${value === chosen ? html` selected` : ''}>${value}</option>`,
  );
  const none = chosen === null ? html`<option value="">${placeholder}</option>` : '';
  return html`<select id="work-${name}">${none}${options}</select>`;
}

function signingForm({ journal, manifest }: Ledger, line: BreakRow): Html {
  const names = journal.people.map(({ name }) => name);
  const owner = html`<label>Owner ${choice('owner', 'nobody', names, line.owner)}</label>`;
  return html`<label class="wide">Your key, which stays in this browser <input id="work-key" type="file"></label>
<label class="wide">Comment, which is never redacted <input id="work-comment" maxlength="2000" autocomplete="off"></label>
<div class="actions">${owner}${signButton('assign', 'Assign')}${signButton('comment', 'Comment only')}</div>
<div class="actions">${resolutionControls(line, reasonsOf(manifest.schema))}</div>`;
}

function resolutionControls({ approver, proposal, reason }: BreakRow, reasons: readonly string[]): Html[] {
  if (approver) return [signButton('reopen', 'Reopen')];
  if (proposal) return [signButton('approve', `Approve as ${reason}`), signButton('reopen', 'Reject')];
  return [
    html`<label>Reason ${choice('reason', 'choose one', reasons, null)}</label>`,
    signButton('propose', 'Propose resolution'),
  ];
}

/** Returns what a person meant by an action, without its time and its place in the journal. */
const intentOf = ({ at, previous, epoch, root, consortium, ...intent }: PersonalAction): string =>
  JSON.stringify(intent);

/**
 * Appends a statement from the dialog, unless the journal already has its action.
 * @param seen the number of actions on the break that the dialog showed
 * @returns the id of the break, and whether the statement was appended
 * @throws `LEDGER_REFUSED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
 */
export function signOnce(
  ledger: Ledger,
  signed: SignedStatementText,
  seen: number,
): { id: string; isNew: boolean } {
  const action = parseJsonAs(actionShape, signed.text, 'the statement');
  if (action.type === 'policy') throwLedgerError('a policy is set with `concordat breaks policy`');
  const id = action.break;

  const unseen = actionsOf(ledger, id).slice(seen);
  if (unseen.some((each) => intentOf(each) === intentOf(action))) {
    ledger.journal.authorOf(action.by, signed);
    return { id, isNew: false };
  }
  if (unseen.length > 0) {
    throwLedgerError(`${unseen.at(-1)!.by} has worked on this break meanwhile: look at it again`);
  }

  expectDeliberate(action, ledger.row(id));
  ledger.append(signed);
  return { id, isNew: true };
}

/** Refuses an action that a click on an untouched form would make. */
function expectDeliberate(action: PersonalAction, { owner }: BreakRow): void {
  const hasComment = action.comment.trim() !== '';
  if (action.type === 'comment' && !hasComment) throwLedgerError('the comment is empty');
  if (action.type === 'reopen' && !hasComment) {
    throwLedgerError('to reject or reopen a resolution, give the reason as a comment');
  }
  if (action.type === 'assign' && action.owner === owner) throwLedgerError(`${owner} is already the owner`);
}
