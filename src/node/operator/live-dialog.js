// The part of the operator page's script in which a person works on a break. It follows live.js, and uses
// its names. A comment is never lost without a word: it is signed, or it stays and the page says so.

/** The break shown in the dialog. It is not refreshed, so that a person signs exactly what they looked at. */
let working;
/** The field with the chosen key file. It moves from one break's form to the next, until signing out. */
let keyField = null;
/** The comments that are typed but not signed, by the id of their break. */
const unsignedComments = new Map();
/** The actions that are handed in but not answered. They are sent in turn, because each names the last. */
const pendingActions = new Set();
let lastSending = Promise.resolve();

/** The most times that an action is signed, while epochs or other people's actions keep overtaking it. */
const MAX_SIGNINGS = 5;

const NOT_SIGNED = 'This comment is not signed yet.';

const hex = (bytes) => [...new Uint8Array(bytes)].map((byte) => byte.toString(16).padStart(2, '0')).join('');
const fromBase64 = (text) =>
  Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (each) => each.charCodeAt(0));

async function readKey(file) {
  try {
    const pem = await file.text();
    return await crypto.subtle.importKey(
      'pkcs8',
      fromBase64(pem.replace(/-----.*?-----|\s/g, '')),
      'Ed25519',
      true,
      ['sign'],
    );
  } catch {
    throw new Error('choose the file of your Ed25519 key, without a password');
  }
}

const fetchBreak = (id) => call(`/ledger/${encodeURIComponent(id)}`);

const isShown = (id) => byId('working').open && working.id === id;
const pendingOn = (id) => [...pendingActions].filter((action) => action.id === id);

/** Replaces both lines of the dialog's answer, so that a refusal never stands beside an earlier success. */
function say({ signed = '', said = '' }) {
  setText('work-signed', signed);
  setText('work-said', said);
}

/** Says what is not signed yet. Only if nothing is left does it show the last success. */
function sayProgress(signed = '') {
  if (unsignedComments.has(working.id)) say({ said: NOT_SIGNED });
  else if (pendingOn(working.id).length > 0) say({ said: 'Signing…' });
  else say({ signed });
}

/** Sets the comment on a break that has not been handed in, and shows it if that break is open. */
function setComment(id, comment) {
  if (comment.trim() === '') unsignedComments.delete(id);
  else unsignedComments.set(id, comment);
  const field = isShown(id) && byId('work-comment');
  if (field && field.value !== comment) field.value = comment;
}

/** Shows a break in the dialog, with the chosen key and any comment that is not signed. */
function showBreak(dialog) {
  working = dialog;
  byId('work-body').innerHTML = dialog.markup;
  keyField ??= byId('work-key');
  byId('work-key')?.replaceWith(keyField);
  if (byId('work-comment')) byId('work-comment').value = unsignedComments.get(dialog.id) ?? '';
  sayProgress();
  byId('working').showModal();
  byId('work-title').focus();
}

/** Shows the present state of the open break. The person's choices, the focus and the caret stay. */
function showChanges(dialog) {
  const isChanged = ['seen', 'facts', 'proposal'].some((name) => dialog[name] !== working[name]);
  if (!isChanged) return;
  const choices = changedChoices().map(({ id, value }) => ({ id, value }));
  const focused = document.activeElement.id;
  const { selectionStart, selectionEnd } = byId('work-comment');
  showBreak(dialog);
  for (const { id, value } of choices) if (byId(id)) byId(id).value = value;
  byId(focused)?.focus();
  byId('work-comment')?.setSelectionRange(selectionStart, selectionEnd);
}

/** Returns the lists of the form in which the person has chosen something. */
const changedChoices = () =>
  [...byId('working').querySelectorAll('select')].filter(
    ({ value, options }) => value !== ([...options].find((each) => each.defaultSelected)?.value ?? ''),
  );

/** Returns the signer of an action, its signed statement, and the seal and the journal's head that it names. */
async function signStatement({ type, id, facts, proposal, owner, reason, comment, keyFile }) {
  if (type === 'assign' && !owner) throw new Error('choose the owner');
  if (type === 'propose' && !reason) throw new Error('choose the reason');

  const key = await readKey(keyFile);
  const own = hex(fromBase64((await crypto.subtle.exportKey('jwk', key)).x));
  // Work on other breaks moves the journal's head, so the statement needs the present one.
  const { origin, people, prefix } = await fetchBreak(id);
  const by = people.find((each) => each.key === own)?.name;
  if (!by) throw new Error('this key is not in the bank’s policy');

  const more = { assign: { owner }, propose: { reason }, approve: { proposal } }[type];
  const text = JSON.stringify({ ...origin, type, by, break: id, facts, comment, ...more });
  const signature = hex(await crypto.subtle.sign('Ed25519', key, new TextEncoder().encode(prefix + text)));
  return { by, origin, body: JSON.stringify({ text, signature }) };
}

/**
 * Hands in the action of a button, as the form describes it at this moment. The comment leaves its field at
 * once, so that the person can type the next one while the node answers.
 */
function sign({ value: type, textContent: label }) {
  const { id, facts, proposal, seen } = working;
  const [owner, reason, comment] = ['owner', 'reason', 'comment'].map((name) => byId(`work-${name}`)?.value);
  const isSame = (other) => other.type === type && other.owner === owner && other.reason === reason;
  const isRepeat = comment === '' && pendingOn(id).some(isSame);
  if (isRepeat) return;

  const [keyFile] = keyField.files;
  const action = { type, label, id, facts, proposal, seen, owner, reason, comment, keyFile };
  pendingActions.add(action);
  setComment(id, '');
  sayProgress();
  lastSending = lastSending.then(() => send(action));
}

const isSameOrigin = (a, b) =>
  ['consortium', 'epoch', 'root', 'previous'].every((name) => a[name] === b[name]);

/** Signs and sends an action, and says what became of it. By `seen`, the node recognises a repeat. */
async function send(action, signings = 1) {
  if (!pendingActions.has(action)) return;
  const { id, label, seen } = action;
  let statement;
  try {
    statement = await signStatement(action);
    const { dialog } = await call(`/ledger?seen=${seen}`, 'POST', statement.body);
    pendingActions.delete(action);
    // The person knows their own action, although the dialog did not list it yet.
    for (const next of pendingOn(id)) next.seen = Math.max(next.seen, seen + 1);
    if (!isShown(id)) return;
    showChanges(dialog);
    sayProgress(`Signed by ${statement.by}: ${label}.`);
  } catch (error) {
    const present = error.status === 409 && (await fetchBreak(id).catch(() => null));
    // A seal or another action has come between signing and sending. The new statement names the same facts,
    // so the node still refuses it if the break has changed.
    const isOvertaken = present && statement && !isSameOrigin(statement.origin, present.origin);
    if (isOvertaken && signings < MAX_SIGNINGS) return send(action, signings + 1);
    if (present && isShown(id)) showChanges(present);
    const isUnanswered = statement && !error.status;
    const outcome = isUnanswered
      ? `The node did not answer, and may have “${label}” already. Press it again: it is signed only once.`
      : `“${label}” was not signed: ${error.message}.`;
    giveBack(id, outcome);
  }
}

/** Cancels the pending actions on a break after the first has failed, and returns their comments to the field. */
function giveBack(id, outcome) {
  const cancelled = pendingOn(id);
  for (const action of cancelled) pendingActions.delete(action);
  const comments = [...cancelled.map(({ comment }) => comment), unsignedComments.get(id)];
  setComment(id, comments.filter(Boolean).join(' '));
  const said = cancelled.length > 1 ? `${outcome} What you entered after it is not signed.` : outcome;
  if (isShown(id)) say({ said });
  else setText('alarm', said);
}

Object.assign(actions, {
  work: async ({ value }) => showBreak(await fetchBreak(value)),
  sign,
  done: () => byId('working').close(),
  leave() {
    unsignedComments.clear();
    pendingActions.clear();
    keyField = null;
    signOut();
  },
});

// The answer to the last action would pass for an answer to what is typed or chosen now.
byId('working').addEventListener('input', ({ target }) => {
  if (target === keyField) return;
  setComment(working.id, byId('work-comment').value);
  sayProgress();
});

byId('working').addEventListener('keydown', ({ key, target, repeat, isComposing }) => {
  if (key !== 'Enter' || target.id !== 'work-comment' || repeat || isComposing) return;
  // The journal is permanent, so Enter does not guess whether the comment belongs to another action.
  if (changedChoices().length === 0) sign(byId('working').querySelector('button[value=comment]'));
  else say({ said: 'Nothing is signed yet. Press the button of the action that you mean.' });
});

byId('working').addEventListener('close', () => {
  // This event comes late, so another break may be open by now.
  if (byId('working').open) return;
  byId('work-body').replaceChildren();
  if (!unsignedComments.has(working.id) || byId('entry').hidden === false) return;
  setText('alarm', `Your comment on ${working.key} is not signed. Open that break again to sign it.`);
});

addEventListener('beforeunload', (event) => {
  if (unsignedComments.size + pendingActions.size > 0) event.preventDefault();
});
