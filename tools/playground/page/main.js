// The script of the playground page. The URL fragment alone decides what is run; the form and the gallery
// only write it. Without a fragment, the first attack of the gallery is run.
import { gunzipSync } from 'fflate';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { counted, duration } from '../../../src/report/text/numbers.js';
import { unmetNeeds } from '../play/needs.js';
import { DEFAULT_SCENARIO, fragmentOf, readScenario } from '../play/scenario.js';
import { $ } from './dom.js';
import { showComparison, showLaterDay } from './panels.js';
import { load } from './player.js';
import { showSummary } from './summary.js';

const form = $('form');
const fields = form.elements;
const cards = [...document.querySelectorAll('.gallery a')];
// The simulator is embedded compressed, because it is the largest part of the installed package.
const compressed = Uint8Array.from(atob($('#simulator').textContent), (byte) => byte.charCodeAt(0));
const source = URL.createObjectURL(new Blob([gunzipSync(compressed)], { type: 'text/javascript' }));
const traces = new Map();
/** The reader's own value of each field that was set for a strategy, by the field's name. */
const ownValues = new Map();
let worker = null;
let isBusy = false;
/** The scenario of the run on the screen, which the form may no longer show. Null if the link was refused. */
let shown = null;

const radioOf = (protocol) => $(`#protocols [value=${protocol}]`);
const hintOf = (select) => select.selectedOptions[0].dataset.hint;
// A number input accepts 1e2 and 7.0 as whole numbers, but a link must have digits only.
const settingOf = (name) =>
  fields[name].type === 'number' ? fields[name].valueAsNumber : fields[name].value;
const chosen = () => Object.fromEntries(Object.keys(DEFAULT_SCENARIO).map((name) => [name, settingOf(name)]));
const currentCard = (part) => $(`.gallery [aria-current=true] ${part}`)?.textContent;
const read = (fragment) =>
  readScenario(fragment, (name) => [...fields[name].options].map(({ value }) => value));

function setStatus(text, busy = false) {
  isBusy = busy;
  if (!busy && document.activeElement === $('#stop')) $('#theatre').focus();
  $('#stop').hidden = !busy;
  $('#status').textContent = text;
  $('#progress').textContent = '';
}

function stop(text) {
  if (isBusy) {
    worker.onmessage = null;
    worker.terminate();
    worker = null;
  }
  setStatus(text);
}

function watch(protocol) {
  radioOf(protocol).checked = true;
  $('#about').textContent = radioOf(protocol).dataset.hint;
  load(traces.get(protocol));
}

function explainForm() {
  for (const select of form.querySelectorAll('select'))
    $(`#hint-${select.name}`).textContent = hintOf(select);
  if (!fields.banks.validity.valid) return;
  const banks = fields.banks.valueAsNumber;
  fields.byzantine.max = banks - 1;
  $('#tolerated').textContent =
    `${banks} banks tolerate ${counted(maxFaults(banks), 'Byzantine bank')}. With more, nothing is promised: try it.`;
}

/** Takes back what earlier strategies needed, sets what the chosen ones need, and says what was changed. */
function meetNeeds() {
  for (const [name, value] of ownValues) fields[name].value = value;
  ownValues.clear();

  const changes = [];
  for (const [name, value] of Object.entries(unmetNeeds(chosen()))) {
    const field = fields[name];
    ownValues.set(name, field.value);
    field.value = value;
    changes.push(`${field.labels[0].firstChild.textContent}: ${field.selectedOptions?.[0].text ?? value}.`);
  }
  explainForm();
  $('#adjusted').textContent = changes.length > 0 ? `Set for this attack. ${changes.join(' ')}` : '';
}

function showResults() {
  showSummary(traces, shown, currentCard('.attack'));
  showComparison(traces);
}

function fillForm(scenario) {
  // The settings of a link become the reader's own, unless the form has just made that link.
  if (fragmentOf(scenario) !== fragmentOf(chosen())) ownValues.clear();
  for (const [name, value] of Object.entries(scenario)) fields[name].value = value;
  explainForm();
  $('#fault').textContent = hintOf(fields.fault);
}

function compute(scenario) {
  const began = performance.now();
  worker ??= new Worker(source);
  worker.onerror = ({ message = 'it could not be started' }) => {
    stop('');
    $('#problem').textContent = `The simulator failed: ${message}`;
  };
  worker.onmessage = ({ data: { progress, trace, day, done } }) => {
    if (progress) $('#progress').textContent = `${progress} …`;
    if (day) showLaterDay(day);
    if (done) setStatus(`All four protocols ran in your browser, in ${duration(performance.now() - began)}.`);
    if (!trace) return;
    traces.set(trace.protocol, trace);
    radioOf(trace.protocol).disabled = false;
    showResults();
    if (traces.size === 1) watch(trace.protocol);
  };
  setStatus('Computing, with real signatures:', true);
  worker.postMessage(scenario);
}

function run() {
  stop('');
  for (const protocol of traces.keys()) radioOf(protocol).disabled = true;
  traces.clear();
  shown = null;
  showResults();
  showLaterDay(null);
  load(null);
  for (const note of ['#problem', '#shared', '#adjusted']) $(note).textContent = '';

  const hash = location.hash || cards[0].hash;
  for (const card of cards) card.ariaCurrent = String(card.hash === hash);
  try {
    shown = read(hash.slice(1));
    const title = currentCard('strong');
    $('#title').textContent =
      `${title ? `${title}: ` : ''}${shown.banks} banks, ${shown.byzantine > 0 ? counted(shown.byzantine, 'Byzantine bank') : 'all honest'}`;
    fillForm(shown);
    compute(shown);
  } catch (error) {
    $('#title').textContent = 'Nothing was run';
    $('#problem').textContent = `This cannot be run: ${error.message}. Pick an attack, or make your own.`;
  }
  $('#share').hidden = !shown;
}

function runInView() {
  run();
  $('#theatre').focus({ preventScroll: true });
  $('#theatre').scrollIntoView();
}

form.oninput = ({ target }) => {
  ownValues.delete(target.name);
  explainForm();
};
fields.strategy.onchange = meetNeeds;
fields.second.onchange = meetNeeds;
form.onsubmit = (event) => {
  event.preventDefault();
  const hash = `#${fragmentOf(chosen())}`;
  if (hash === location.hash) runInView();
  else location.hash = hash;
};
$('#share').onclick = async () => {
  const { href } = new URL(`#${fragmentOf(shown)}`, location.href);
  try {
    await navigator.clipboard.writeText(href);
    $('#shared').textContent = `Copied: ${href}`;
  } catch {
    $('#shared').textContent = `Copy this: ${href}`;
  }
};
for (const card of cards) card.addEventListener('click', () => card.hash === location.hash && runInView());
$('#stop').onclick = () => stop('Stopped.');
$('#protocols').onchange = ({ target }) => watch(target.value);
addEventListener('hashchange', runInView);
fillForm(DEFAULT_SCENARIO);
if (location.hash) runInView();
else run();
