// Plays one film at a time: the clock, and the controls under the stage.
import { byteSize, grouped } from '../../../src/report/text/amount.js';
import { bankName } from '../play/film.js';
import { $, update } from './dom.js';
import { countUpTo, momentOf } from './moment.js';
import { bytesPanel, holdingsPanel, storyPanel } from './panels.js';
import { Stage } from './stage.js';

/** Real milliseconds that the longest flight takes at speed 1, and any wait at most. */
const FLIGHT_MS = 2400;
/** Between two updates of words and tables while playing. */
const WORDS_MS = 250;
const calm = matchMedia('(prefers-reduced-motion: reduce)');

/** A film waits until its stage is seen. */
const sight = new IntersectionObserver((seen) => film && seen.at(-1).intersectionRatio >= 0.5 && start(), {
  threshold: 0.5,
});

let film;
let stage;
let panels;
let time = 0;
/** The frame that is asked for; null in a pause. */
let frame = null;

/** Shows a film from its beginning, or none. It plays by itself unless the reader has asked for less motion. */
export function load(next) {
  pause();
  film = next;
  for (const part of document.querySelectorAll('[data-film]')) part.hidden = !film;
  if (!film) return;
  stage = new Stage(film);
  panels = [storyPanel(film, seek), holdingsPanel(film), bytesPanel(film)];
  $('#position').max = film.stops.length - 1;
  seek(0);
  if (!calm.matches) sight.observe($('#stage'));
}

const stopAt = () => countUpTo(film.stops, time) - 1;

function showWords() {
  const moment = momentOf(film, time);
  stage.show(moment);
  for (const show of panels) show(moment);
  const { from, to, kind, bytes } = film.flights;
  const last = moment.arrived - 1;
  const step = film.kinds[kind[last]];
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
  showWords();
}

function pause() {
  sight.disconnect();
  cancelAnimationFrame(frame);
  frame = null;
  $('#play').textContent = 'Play';
  $('#moment').ariaLive = 'polite';
}

/** Lets so many real milliseconds pass. */
function advance(realMs) {
  const { stops, flightMs } = film;
  for (let left = realMs, stop = stopAt(); left > 0 && stop < stops.length - 1; stop++) {
    const rate = Math.max(flightMs, stops[stop + 1] - stops[stop]) / FLIGHT_MS;
    const needed = (stops[stop + 1] - time) / rate;
    time = left >= needed ? stops[stop + 1] : time + left * rate;
    left -= needed;
  }
}

function start() {
  pause();
  if (time >= film.stops.at(-1)) time = 0;
  $('#play').textContent = 'Pause';
  // A screen reader is told of steps, not of a running clock.
  $('#moment').ariaLive = 'off';
  let before;
  let wordsAt = 0;
  frame = requestAnimationFrame(function next(now) {
    // A hidden tab gets no frames, and goes on where it was.
    advance(Math.min(WORDS_MS, now - (before ?? now)) * Number($('#speed').value));
    before = now;
    if (time >= film.stops.at(-1)) return seek(time);
    frame = requestAnimationFrame(next);
    stage.draw(time);
    if (now - wordsAt < WORDS_MS) return;
    wordsAt = now;
    showWords();
  });
}

function refit() {
  if (!film) return;
  stage.fit();
  stage.draw(time);
}

$('#play').onclick = () => (frame === null ? start() : seek(time));
$('#back').onclick = () => seek(film.stops.findLast((at) => at < time) ?? 0);
$('#step').onclick = () => seek(film.stops[stopAt() + 1] ?? time);
$('#end').onclick = () => seek(film.stops.at(-1));
$('#position').oninput = ({ target }) => seek(film.stops[target.valueAsNumber]);
calm.onchange = pause;
matchMedia('(prefers-color-scheme: dark)').onchange = refit;
new ResizeObserver(refit).observe($('#stage'));
