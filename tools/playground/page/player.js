// Plays one recorded trace at a time: the clock, and the controls under the stage.
import { byteSize, grouped } from '../../../src/report/text/numbers.js';
import { bankName } from '../play/recorded-trace.js';
import { $, update } from './dom.js';
import { countUpTo, momentOf } from './moment.js';
import { bytesPanel, holdingsPanel, storyPanel } from './panels.js';
import { Stage } from './stage.js';

/** The real milliseconds that the longest flight takes at speed 1. Longer waits are shortened to this. */
const FLIGHT_MS = 2400;
/** The interval between updates of text and tables during playback. */
const TEXT_INTERVAL_MS = 250;
const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)');

/** Starts playback once half of the stage is visible. */
const visibility = new IntersectionObserver(
  (seen) => trace && seen.at(-1).intersectionRatio >= 0.5 && start(),
  {
    threshold: 0.5,
  },
);

let trace;
let stage;
let panels;
let time = 0;
/** The id of the requested animation frame; null while paused. */
let frame = null;

/**
 * Shows a recorded trace from its beginning, or clears the player. Playback starts by itself unless the user
 * prefers reduced motion.
 */
export function load(next) {
  pause();
  trace = next;
  for (const part of document.querySelectorAll('[data-trace]')) part.hidden = !trace;
  if (!trace) return;
  stage = new Stage(trace);
  panels = [storyPanel(trace, seek), holdingsPanel(trace), bytesPanel(trace)];
  $('#position').max = trace.stops.length - 1;
  seek(0);
  if (!reducedMotion.matches) visibility.observe($('#stage'));
}

const stopAt = () => countUpTo(trace.stops, time) - 1;

function showText() {
  const moment = momentOf(trace, time);
  stage.show(moment);
  for (const show of panels) show(moment);
  const { from, to, kind, bytes } = trace.flights;
  const last = moment.arrived - 1;
  const step = trace.kinds[kind[last]];
  const clock = `${grouped(Math.floor(time))} ms, ${grouped(moment.arrived)} of ${grouped(from.length)} messages delivered.`;
  const latest = step
    ? ` Latest: ${bankName(from[last])} to ${bankName(to[last])}, “${step.name}” (${step.meaning}), ${byteSize(bytes[last])}.`
    : '';
  update($('#moment'), { textContent: clock + latest });
  update($('#position'), { value: String(stopAt()), ariaValueText: clock });
}

function seek(to) {
  pause();
  time = to;
  stage.draw(time);
  showText();
}

function pause() {
  visibility.disconnect();
  cancelAnimationFrame(frame);
  frame = null;
  $('#play').textContent = 'Play';
  $('#moment').ariaLive = 'polite';
}

/** Advances the simulated time by what corresponds to `realMs` real milliseconds. */
function advance(realMs) {
  const { stops, flightMs } = trace;
  for (let left = realMs, stop = stopAt(); left > 0 && stop < stops.length - 1; stop++) {
    const rate = Math.max(flightMs, stops[stop + 1] - stops[stop]) / FLIGHT_MS;
    const needed = (stops[stop + 1] - time) / rate;
    time = left >= needed ? stops[stop + 1] : time + left * rate;
    left -= needed;
  }
}

function start() {
  pause();
  if (time >= trace.stops.at(-1)) time = 0;
  $('#play').textContent = 'Pause';
  // A screen reader should announce single steps, not a running clock.
  $('#moment').ariaLive = 'off';
  let before;
  let textAt = 0;
  frame = requestAnimationFrame(function next(now) {
    // A hidden tab gets no frames. The cap lets playback resume where it was.
    advance(Math.min(TEXT_INTERVAL_MS, now - (before ?? now)) * Number($('#speed').value));
    before = now;
    if (time >= trace.stops.at(-1)) return seek(time);
    frame = requestAnimationFrame(next);
    stage.draw(time);
    if (now - textAt < TEXT_INTERVAL_MS) return;
    textAt = now;
    showText();
  });
}

function refit() {
  if (!trace) return;
  stage.fit();
  stage.draw(time);
}

$('#play').onclick = () => (frame === null ? start() : seek(time));
$('#back').onclick = () => seek(trace.stops.findLast((at) => at < time) ?? 0);
$('#step').onclick = () => seek(trace.stops[stopAt() + 1] ?? time);
$('#end').onclick = () => seek(trace.stops.at(-1));
$('#position').oninput = ({ target }) => seek(trace.stops[target.valueAsNumber]);
reducedMotion.onchange = pause;
matchMedia('(prefers-color-scheme: dark)').onchange = refit;
new ResizeObserver(refit).observe($('#stage'));
