// The script of the review page. The server renders and escapes all markup; this script moves the focus and sends decisions.

const byId = (id) => document.getElementById(id);
const entries = () => [...document.querySelectorAll('[data-entry]')];
const focusedEntry = () => document.activeElement.closest('[data-entry]');
const MOVES = { ArrowDown: 1, j: 1, ArrowUp: -1, k: -1 };

// The token comes in the fragment, which is sent to nobody. It is taken out of the address, and survives a reload.
if (location.hash) sessionStorage.token = location.hash.slice(1);
history.replaceState(null, '', '/');

const query = { party: 0, list: 'proposals', search: '', skip: 0, ticked: [] };
let queue = Promise.resolve();
let pending = 0;

async function call(path, body) {
  const headers = { authorization: `Bearer ${sessionStorage.token}` };
  const response = await fetch(path, { method: 'POST', headers, body: JSON.stringify(body) }).catch(() => {
    throw new Error('the command no longer runs');
  });
  const answer = await response.json();
  if (!response.ok) throw new Error(answer.error);
  return answer;
}

function say(text, tone) {
  byId('said').textContent = text;
  byId('said').className = tone;
}

/** Runs tasks one after another, so that no answer overtakes an earlier one. */
function enqueue(task) {
  pending++;
  byId('view').ariaBusy = 'true';
  queue = queue
    .then(task)
    .catch((error) => say(`Not done: ${error.message}.`, 'bad'))
    .then(() => {
      pending--;
      byId('view').ariaBusy = String(pending > 0);
    });
}

/** Shows the list with these changes to the query, and puts the focus on the entry at an index. */
async function show(changes, index = 0) {
  const view = await call('/view', Object.assign(query, changes));
  query.skip = view.skip;
  if (byId('party').length === 0)
    for (const [id, names] of Object.entries(view.choices))
      byId(id).append(...names.map((name) => new Option(name)));
  byId('view').innerHTML = view.list;
  byId('selection').innerHTML = view.selection;
  const all = entries();
  for (const entry of all) entry.checked = query.ticked.includes(entry.dataset.entry);
  if (!document.activeElement.matches('header :is(input, select)')) (all[index] ?? all.at(-1))?.focus();
}

/** The handlers of buttons, by their names. */
const actions = {
  list: ({ value }) => show({ list: value, skip: 0, ticked: [] }),
  page: ({ value }) => show({ skip: Number(value) }),
  untick: () => show({ ticked: [] }),
  async decide(button) {
    if (!byId('by').reportValidity() || !byId('reason').reportValidity()) return;
    const entry = button.closest('[data-entry]');
    const index = Math.max(0, entries().indexOf(entry ?? focusedEntry()));
    try {
      await call('/decide', {
        party: query.party,
        decision: button.value,
        ids: entry ? [entry.dataset.entry] : query.ticked,
        by: byId('by').value,
        reason: byId('reason').value,
      });
      query.ticked = [];
      say(button.value === 'reopen' ? 'Taken back.' : 'Saved. You can take it back under “Decided”.', 'good');
    } finally {
      await show({}, index);
    }
  },
  async finish() {
    await call('/finish', {});
    for (const part of document.querySelectorAll(
      'header :is(label, select, input, button, p), main > div > *',
    ))
      part.remove();
    say('Finished. The command now carries out the decisions, and you can close this page.', 'good');
  },
};

document.addEventListener('click', ({ target, detail }) => {
  const button = target.closest('button');
  // A decision that comes early, or with a double click, would concern rows that the person has not seen.
  if (!button || (button.name === 'decide' && (pending > 0 || detail > 1))) return;
  enqueue(() => actions[button.name](button));
});

document.addEventListener('input', ({ target }) => {
  if (target.id === 'search')
    enqueue(() => query.search === target.value || show({ search: target.value, skip: 0 }));
  else if (target.id === 'party') enqueue(() => show({ party: target.selectedIndex, skip: 0, ticked: [] }));
  else if (target.dataset.entry) {
    query.ticked = query.ticked.filter((id) => id !== target.dataset.entry);
    if (target.checked) query.ticked.push(target.dataset.entry);
    enqueue(async () => {
      byId('selection').innerHTML = (await call('/view', query)).selection;
    });
  }
});

document.addEventListener('keydown', (event) => {
  const { key, target } = event;
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (target.matches('header :is(input, select)')) {
    if (key !== 'Enter' && (key !== 'ArrowDown' || target.id !== 'search')) return;
    target.blur();
    entries()[0]?.focus();
  } else if (key === '/') byId('search')?.select();
  else if (key in MOVES) entries()[entries().indexOf(focusedEntry()) + MOVES[key]]?.focus();
  else {
    const isInReach = (button) => [null, focusedEntry()].includes(button.closest('[data-entry]'));
    const button = [...document.querySelectorAll('button')].find(
      (each) => each.ariaKeyShortcuts === key && isInReach(each),
    );
    if (!button) return;
    if (!event.repeat) button.click();
  }
  event.preventDefault();
});

enqueue(() => show({}));
