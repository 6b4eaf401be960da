// The script of the operator page. It fetches the node's view every second and patches only what differs, so
// that focus, selection and a screen reader's position are preserved.
const POLL_MS = 1000;
const TIMEOUT_MS = 8000;
const byId = (id) => document.getElementById(id);
const root = byId('node');
/** The query that selects the listed epochs, the shown breaks and the ledger's filter. A reload keeps it. */
const chosen = new URLSearchParams(sessionStorage.getItem('chosen') ?? '');
let timer;
let generation = 0;
let isPaused = false;
let shownAt = null;

/**
 * Sets an element's text only if it differs, because a screen reader announces every write to a live region.
 */
function setText(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

/** Patches the children of `shown` to match those of `wanted`. Elements with the same id are reused. */
function morph(shown, wanted) {
  const ids = new Set([...wanted.children].map(({ id }) => id));
  for (const child of [...shown.children]) if (child.id && !ids.has(child.id)) child.remove();
  const children = [...wanted.childNodes];
  for (const [i, next] of children.entries()) {
    const old = shown.childNodes[i] ?? null;
    if (old?.nodeName !== next.nodeName || old.id !== next.id) {
      if (old && !old.id && !next.id) old.replaceWith(next);
      else shown.insertBefore(next, old);
    } else if (!old.isEqualNode(next)) update(old, next);
  }
  while (shown.childNodes.length > children.length) shown.lastChild.remove();
}

function update(old, next) {
  if (old.nodeType === Node.TEXT_NODE) {
    old.data = next.data;
    return;
  }
  // The reader decides what is unfolded.
  if (old.nodeName === 'DETAILS') next.open = old.open;
  for (const name of old.getAttributeNames()) if (!next.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of next.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  morph(old, next);
}

/** Fails with the same words in every browser. Unlike a refusal, this error has no `status`. */
function throwUnanswered() {
  throw new Error('the node does not answer');
}

async function call(path, method = 'GET', body = undefined) {
  const headers = { authorization: `Bearer ${sessionStorage.getItem('token')}` };
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const response = await fetch(path, { method, body, headers, signal }).catch(throwUnanswered);
  const answer = await response.json().catch(throwUnanswered);
  if (!response.ok) throw Object.assign(new Error(answer.error), { status: response.status });
  return answer;
}

function showSignIn(isShown) {
  byId('entry').hidden = !isShown;
  for (const id of ['pause', 'leave']) byId(id).hidden = isShown;
  (isShown ? byId('token') : root).focus({ preventScroll: true });
}

/** Stops polling, and discards any response in flight. */
function stopPolling() {
  clearTimeout(timer);
  return ++generation;
}

function signOut(why = '') {
  stopPolling();
  sessionStorage.clear();
  for (const name of [...chosen.keys()]) chosen.delete(name);
  root.replaceChildren();
  byId('working').close();
  shownAt = null;
  isPaused = false;
  document.title = 'Concordat';
  setText('pause', 'Pause updates');
  setText('spoken', '');
  setText('alarm', why);
  showSignIn(true);
}

function markStale(why) {
  root.dataset.stale = '';
  document.title = `${why} · Concordat`;
  setText(
    'alarm',
    shownAt ? `${why}. This is the state at ${shownAt.toISOString().slice(11, 19)} UTC.` : `${why}.`,
  );
}

function show({ title, spoken, markup }) {
  const template = document.createElement('template');
  template.innerHTML = markup;
  morph(root, template.content);
  if (!shownAt) showSignIn(false);
  if (!shownAt || 'stale' in root.dataset) setText('alarm', '');
  delete root.dataset.stale;
  shownAt = new Date();
  document.title = title;
  setText('spoken', spoken);
}

async function refresh() {
  const ownGeneration = stopPolling();
  const view = await call(`/view?${chosen}`).catch((error) => ({ error }));
  if (ownGeneration !== generation) return;
  if (view.error?.status === 401) return signOut('The node rejected this token.');
  if (view.error) markStale('The node does not answer');
  else show(view);
  if (!isPaused) timer = setTimeout(refresh, POLL_MS);
  else if (!view.error) markStale('Updates are paused');
}

/** The handlers of buttons, by their `data-does` attribute or their id. live-dialog.js adds more. */
const actions = {
  pause() {
    isPaused = !isPaused;
    setText('pause', isPaused ? 'Resume updates' : 'Pause updates');
    return refresh();
  },
  ask: () => byId('confirm').showModal(),
  cancel: () => byId('confirm').close(),
  async asks() {
    byId('confirm').close();
    await call('/epochs', 'POST');
    await refresh();
  },
  async choose({ name, value }) {
    chosen.set(name, value);
    if (['status', 'words', 'key', 'own'].includes(name)) chosen.delete('skip');
    sessionStorage.setItem('chosen', chosen);
    await refresh();
    if (name === 'breaks') byId('breaks-title').focus();
  },
  async open({ value }) {
    const { url } = await call(`/ticket${value}`);
    const how = value.endsWith('.html') ? { target: '_blank', rel: 'noopener' } : { download: '' };
    Object.assign(document.createElement('a'), { href: url, ...how }).click();
  },
};

document.addEventListener('click', async ({ target, detail: clicks }) => {
  const button = target.closest('button');
  if (!button || button.getAttribute('aria-disabled') === 'true') return;
  // The first click of a double click may have put another button under the pointer.
  if (clicks > 1 && button.closest('#working')) return;
  if (!('stale' in root.dataset)) setText('alarm', '');
  try {
    await actions[button.dataset.does ?? button.id]?.(button);
  } catch (error) {
    setText(
      'alarm',
      error.status
        ? `Refused: ${error.message}.`
        : 'The node did not answer; it may still have received the request.',
    );
  }
});

root.addEventListener('input', ({ target }) => actions.choose(target));

document.addEventListener('submit', (event) => {
  event.preventDefault();
  // Characters that a header cannot hold are replaced, so that the node rejects the token like any wrong one.
  sessionStorage.setItem(
    'token',
    byId('token')
      .value.trim()
      .replace(/[^!-~]/g, '?'),
  );
  byId('token').value = '';
  resume();
});

/**
 * Connects the tabs of this node. A tab that is signed in gets a ticket for one whose report was reloaded. The
 * token never leaves its tab, so signing out ends that.
 */
const tabs = new BroadcastChannel('tickets');
const isReportPath = (path) => /^\/epochs\/\d+\/report\.html$/.test(path);
/** The path of the report to which this tab returns, if its ticket has expired. */
const report = [new URLSearchParams(location.search).get('report')].find(isReportPath);
const returnToReport = (url) => location.replace(url + location.hash);

tabs.addEventListener('message', async ({ data: { path, url } }) => {
  if (url && path === report) returnToReport(url);
  if (url || !isReportPath(path) || !sessionStorage.getItem('token')) return;
  // Without an answer, the other tab goes on asking for the token.
  const ticket = await call(`/ticket${path}`).catch(() => null);
  if (ticket) tabs.postMessage({ path, url: ticket.url });
});

/** Goes on with the token of this tab. */
async function resume() {
  if (!report) return refresh();
  try {
    const { url } = await call(`/ticket${report}`);
    // A report has no button for signing out.
    sessionStorage.removeItem('token');
    returnToReport(url);
  } catch (error) {
    signOut(error.status === 401 ? 'The node rejected this token.' : 'The node does not answer.');
  }
}

if (sessionStorage.getItem('token')) resume();
else if (report) {
  signOut('The link to this report has expired. Sign in to see it again.');
  tabs.postMessage({ path: report });
} else signOut();
