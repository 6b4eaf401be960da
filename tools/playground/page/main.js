// The script of the playground page. The URL fragment alone decides what is run; the form and the gallery
// only write it. Without a fragment, the first attack of the gallery is run.
import { gunzipSync } from 'fflate';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { counted, duration } from '../../../src/report/text/numbers.js';
import { DEFAULT_SCENARIO, fragmentOf, readScenario } from '../play/scenario.js';
import { $ } from './dom.js';
import { showComparison } from './panels.js';
import { load } from './player.js';

const form = $('form');
const fields = form.elements;
const cards = [...document.querySelectorAll('.gallery a')];
// The simulator is embedded compressed, because it is the largest part of the installed package.
const compressed = Uint8Array.from(atob($('#simulator').textContent), (byte) => byte.charCodeAt(0));
const source = URL.createObjectURL(new Blob([gunzipSync(compressed)], { type: 'text/javascript' }));
const traces = new Map();
let worker = null;
let isBusy = false;

const radioOf = (protocol) => $(`#protocols [value=${protocol}]`);
const hintOf = (select) => select.selectedOptions[0].dataset.hint;
// A number input accepts 1e2 and 7.0 as whole numbers, but a link must have digits only.
const settingOf = (name) =>
  fields[name].type === 'number' ? fields[name].valueAsNumber : fields[name].value;
const chosen = () =>
  `#${fragmentOf(Object.fromEntries(Object.keys(DEFAULT_SCENARIO).map((name) => [name, settingOf(name)])))}`;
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
  $('#shared').textContent = '';
  if (!fields.banks.validity.valid) return;
  const banks = fields.banks.valueAsNumber;
  fields.byzantine.max = banks - 1;
  $('#tolerated').textContent =
    `${banks} banks tolerate ${counted(maxFaults(banks), 'Byzantine bank')}. With more, nothing is promised: try it.`;
}

function fillForm(scenario) {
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
  worker.onmessage = ({ data: { progress, trace, done } }) => {
    if (progress) $('#progress').textContent = `${progress} …`;
    if (done) setStatus(`All four protocols ran in your browser, in ${duration(performance.now() - began)}.`);
    if (!trace) return;
    traces.set(trace.protocol, trace);
    radioOf(trace.protocol).disabled = false;
    showComparison(traces);
    if (traces.size === 1) watch(trace.protocol);
  };
  setStatus('Computing, with real signatures:', true);
  worker.postMessage(scenario);
}

function run() {
  stop('');
  for (const protocol of traces.keys()) radioOf(protocol).disabled = true;
  traces.clear();
  showComparison(traces);
  load(null);
  $('#problem').textContent = '';
  const hash = location.hash || cards[0].hash;
  for (const card of cards) card.ariaCurrent = String(card.hash === hash);
  $('#scene').textContent = $('.gallery [aria-current=true] .attack')?.textContent ?? '';
  try {
    const scenario = read(hash.slice(1));
    const title = $('.gallery [aria-current=true] strong')?.textContent;
    $('#title').textContent =
      `${title ? `${title}: ` : ''}${scenario.banks} banks, ${scenario.byzantine > 0 ? counted(scenario.byzantine, 'Byzantine bank') : 'all honest'}`;
    fillForm(scenario);
    compute(scenario);
  } catch (error) {
    $('#title').textContent = 'Nothing was run';
    $('#problem').textContent = `This cannot be run: ${error.message}. Pick an attack, or make your own.`;
  }
}

function runInView() {
  run();
  $('#theatre').focus({ preventScroll: true });
  $('#theatre').scrollIntoView();
}

form.oninput = explainForm;
form.onsubmit = (event) => {
  event.preventDefault();
  if (chosen() === location.hash) runInView();
  else location.hash = chosen();
};
$('#share').onclick = async () => {
  if (!form.reportValidity()) return;
  const { href } = new URL(chosen(), location.href);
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
