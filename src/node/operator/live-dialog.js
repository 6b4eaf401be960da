// The part of the operator page's script in which a person works on a break. It follows live.js, and uses
// its names. A comment is never lost without a word: it is signed, or it stays and the page says so.

/** The break shown in the dialog. It is not refreshed, so that a person signs exactly what they looked at. */
let working;
/** The field with the chosen key file. It moves from one break's form to the next, until signing out. */
let keyField = null;
/** The comments that are typed but not signed, by the id of their break. */
const unsignedComments = new Map();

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

/** Shows a break in the dialog, with the chosen key and any comment that is not signed. */
function showBreak(dialog) {
  working = dialog;
  byId('work-body').innerHTML = dialog.markup;
  keyField ??= byId('work-key');
  byId('work-key')?.replaceWith(keyField);
  if (byId('work-comment')) byId('work-comment').value = unsignedComments.get(dialog.id) ?? '';
  setText('work-signed', '');
  setText('work-said', unsignedComments.has(dialog.id) ? NOT_SIGNED : '');
  byId('working').showModal();
  byId('work-title').focus();
}

/** Shows the present state of a break that has changed since it was opened. The person's choices stay. */
function showChanges(dialog) {
  const isChanged = ['seen', 'facts', 'proposal'].some((name) => dialog[name] !== working[name]);
  if (!isChanged) return;
  const choices = changedChoices().map(({ id, value }) => ({ id, value }));
  showBreak(dialog);
  for (const { id, value } of choices) if (byId(id)) byId(id).value = value;
}

/** Returns the lists of the form in which the person has chosen something. */
const changedChoices = () =>
  [...byId('working').querySelectorAll('select')].filter(
    ({ value, options }) => value !== ([...options].find((each) => each.defaultSelected)?.value ?? ''),
  );

/** Signs the action that the form describes at this moment. Returns the signer, the comment and the statement. */
async function signForm(type) {
  const { id, facts, proposal } = working;
  const [owner, reason, comment] = ['owner', 'reason', 'comment'].map((name) => byId(`work-${name}`)?.value);
  if (type === 'assign' && !owner) throw new Error('choose the owner');
  if (type === 'propose' && !reason) throw new Error('choose the reason');

  const key = await readKey(keyField.files[0]);
  const own = hex(fromBase64((await crypto.subtle.exportKey('jwk', key)).x));
  // Work on other breaks moves the journal's head, so the statement needs the present one.
  const { origin, people, prefix } = await fetchBreak(id);
  const by = people.find((each) => each.key === own)?.name;
  if (!by) throw new Error('this key is not in the bank’s policy');

  const more = { assign: { owner }, propose: { reason }, approve: { proposal } }[type];
  const text = JSON.stringify({ ...origin, type, by, break: id, facts, comment, ...more });
  const signature = hex(await crypto.subtle.sign('Ed25519', key, new TextEncoder().encode(prefix + text)));
  return { by, comment, body: JSON.stringify({ text, signature }) };
}

/** Signs the action of a button, and says what became of it. By `seen`, the node recognises a repeat. */
async function sign({ value: type, textContent: label }) {
  const { id, seen } = working;
  const isShown = () => byId('working').open && working.id === id;
  let statement;
  try {
    statement = await signForm(type);
    const { dialog } = await call(`/ledger?seen=${seen}`, 'POST', statement.body);
    // The person may have typed on while the node answered.
    if (unsignedComments.get(id) === statement.comment) unsignedComments.delete(id);
    if (!isShown()) return setText('alarm', '');
    if (working.seen !== seen) return;
    showBreak(dialog);
    if (!unsignedComments.has(id)) setText('work-signed', `Signed by ${statement.by}: ${label}.`);
  } catch (error) {
    const present = error.status === 409 && (await fetchBreak(id).catch(() => null));
    if (present && isShown()) showChanges(present);
    const isUnanswered = statement && !error.status;
    const outcome = isUnanswered
      ? `The node did not answer, and may have “${label}” already. Press it again: it is signed only once.`
      : `“${label}” was not signed: ${error.message}.`;
    setText(isShown() ? 'work-said' : 'alarm', outcome);
  }
}

Object.assign(actions, {
  work: async ({ value }) => showBreak(await fetchBreak(value)),
  sign,
  done: () => byId('working').close(),
  leave() {
    unsignedComments.clear();
    keyField = null;
    signOut();
  },
});

// The answer to the last action would pass for an answer to what is typed or chosen now.
byId('working').addEventListener('input', ({ target }) => {
  if (target === keyField) return;
  const comment = byId('work-comment').value;
  if (comment.trim() === '') unsignedComments.delete(working.id);
  else unsignedComments.set(working.id, comment);
  setText('work-signed', '');
  setText('work-said', unsignedComments.has(working.id) ? NOT_SIGNED : '');
});

byId('working').addEventListener('keydown', ({ key, target, repeat, isComposing }) => {
  if (key !== 'Enter' || target.id !== 'work-comment' || repeat || isComposing) return;
  // The journal is permanent, so Enter does not guess whether the comment belongs to another action.
  if (changedChoices().length === 0) sign(byId('working').querySelector('button[value=comment]'));
  else setText('work-said', 'Nothing is signed yet. Press the button of the action that you mean.');
});

byId('working').addEventListener('close', () => {
  // This event comes late, so another break may be open by now.
  if (byId('working').open) return;
  byId('work-body').replaceChildren();
  if (!unsignedComments.has(working.id) || byId('entry').hidden === false) return;
  setText('alarm', `Your comment on ${working.key} is not signed. Open that break again to sign it.`);
});

addEventListener('beforeunload', (event) => {
  if (unsignedComments.size > 0) event.preventDefault();
});
