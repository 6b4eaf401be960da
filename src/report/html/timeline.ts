import { groupBy } from '../../data/maps.js';
import type { Report, Timeline } from '../model/report.js';
import { counted, grouped } from '../text/numbers.js';
import { bankAxis, type Figure } from './figures.js';
import { type Html, html } from './html.js';
import { PHASES, type Phase, stepOf } from './phases.js';
import { bytesCell, dataTable, decimalCell, numberCell, tableRow } from './table.js';

/** Returns the chart of messages over time, or null if no message arrived. */
export function timelineFigure(timeline: Timeline, report: Report): Figure | null {
  const { flows, deltaMs, endMs } = timeline;
  if (flows.length === 0) return null;
  const steps = stepsOf(timeline);
  const places = new Map(steps.map(({ name }, i) => [name, i]));
  const phases = (Object.keys(PHASES) as Phase[]).filter((phase) =>
    steps.some((step) => step.phase === phase),
  );
  const messages = sumOf(flows, 'messages');
  const last = steps.reduce((a, b) => (b.arrivedMs > a.arrivedMs ? b : a));
  return {
    name: 'timeline',
    finding: [
      `${counted(messages, 'message')} of ${counted(steps.length, 'type')} went between ${counted(report.banks, 'bank')} in ${inDelta(endMs, deltaMs)} Δ,`,
      `which is ${grouped(endMs)} ms.`,
      `The last to arrive was of type ${last.name}.`,
    ].join(' '),
    data: {
      ...bankAxis(report.perBank),
      deltaMs: Math.max(1, deltaMs),
      endMs,
      linked: flows.every(({ to }) => to !== null),
      steps: steps.map(({ name, phase }) => ({ name, phase })),
      flows: flows.map(({ step, from, to, sentMs, arrivedMs, messages, bytes }) => [
        places.get(step)!,
        from,
        to ?? -1,
        sentMs,
        arrivedMs,
        messages,
        bytes,
      ]),
    },
    legend: html`<div class="legend" role="group" aria-label="Kinds of messages shown" hidden>${phases.map(phaseButton)}</div>`,
    table: html`${stepTable(steps, deltaMs)}${senderTable(timeline, report)}`,
  };
}

function stepTable(steps: readonly StepTimes[], deltaMs: number): Html {
  return dataTable(
    ['Step', 'What it carries', ['First sent, Δ'], ['Last arrived, Δ'], ['Senders'], ['Messages'], ['Bytes']],
    steps.map((step) => stepRow(step, deltaMs)),
    'When the messages of every step were sent and arrived',
  );
}

/** Renders what each bank sent and when. A bank that sent nothing has no times. */
function senderTable({ flows, deltaMs }: Timeline, { perBank }: Report): Html {
  const rows = perBank.map(({ id }, bank) => {
    const own = flows.filter(({ from }) => from === bank);
    const times = own.map(({ sentMs }) => sentMs);
    const timeCell = (ms: number): Html => decimalCell(own.length === 0 ? null : inDelta(ms, deltaMs));
    return tableRow(
      html`<td><b>${id}</b></td>`,
      timeCell(Math.min(...times)),
      timeCell(Math.max(...times)),
      numberCell(sumOf(own, 'messages')),
      bytesCell(sumOf(own, 'bytes')),
    );
  });
  return dataTable(
    ['Bank', ['First sent, Δ'], ['Last sent, Δ'], ['Messages'], ['Bytes']],
    rows,
    'What every bank sent, and when',
    { isLong: perBank.length > 20 },
  );
}

const phaseButton = (phase: Phase): Html =>
  html`<button type="button" data-phase="${phase}" aria-pressed="true">\
<span class="mark ${phase}" aria-hidden="true">●</span>${PHASES[phase]}</button>`;

type StepTimes = ReturnType<typeof stepsOf>[number];

/** Sums the flows by message type, in the order in which the types were first sent. */
function stepsOf({ flows }: Timeline) {
  return [...groupBy(flows, ({ step }) => step)].map(([name, own]) => ({
    name,
    ...stepOf(name),
    sentMs: own.reduce((first, { sentMs }) => Math.min(first, sentMs), Infinity),
    arrivedMs: own.reduce((last, { arrivedMs }) => Math.max(last, arrivedMs), -Infinity),
    messages: sumOf(own, 'messages'),
    bytes: sumOf(own, 'bytes'),
    senders: new Set(own.map(({ from }) => from)),
  }));
}

const sumOf = (flows: Timeline['flows'], figure: 'messages' | 'bytes'): number =>
  flows.reduce((sum, flow) => sum + flow[figure], 0);

const inDelta = (ms: number, deltaMs: number): string => (ms / Math.max(1, deltaMs)).toFixed(2);

function stepRow(step: StepTimes, deltaMs: number): Html {
  const { name, meaning, sentMs, arrivedMs, senders, messages, bytes } = step;
  return tableRow(
    html`<td><b>${name}</b></td>`,
    html`<td>${meaning}</td>`,
    html`<td class="number">${inDelta(sentMs, deltaMs)}</td>`,
    html`<td class="number">${inDelta(arrivedMs, deltaMs)}</td>`,
    numberCell(senders.size),
    numberCell(messages),
    bytesCell(bytes),
  );
}

/**
 * Renders the note on how to read the timeline. With few banks the chart draws a line for each message; with
 * many it shows only the senders.
 */
export function timelineNote({ flows, deltaMs, resolutionMs }: Timeline): Html {
  const linked = flows.every(({ to }) => to !== null);
  const how = linked
    ? [
        'A line is a message, from the row of its sender when it was sent to the row of its receiver when it arrived;',
        'the dot at its end is the larger the more bytes it had.',
      ].join(' ')
    : [
        `A dot is what one bank sent within ${counted(resolutionMs, 'millisecond')}, the larger the more bytes;`,
        'the bar behind it lasts until the last of these messages arrived.',
        'Receivers are merged to keep the figure legible.',
      ].join(' ');
  return html`<p class="soft">${how} Δ, here ${grouped(deltaMs)} ms, is the network’s bound on a message’s delay.</p>`;
}
