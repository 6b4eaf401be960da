import { type Html, html } from '../../report/html/html.js';
import { byteSize, counted, duration, grouped, perPeriod } from '../../report/text/amount.js';
import { badge, remark, table, time } from './components.js';
import { type Monitor, PHASES, type ProgressPhase } from './monitor.js';
import { COUNTS_LOST_ADVICE, describeWait } from './oprf-status.js';
import type { PastEpoch } from './result-reader.js';

const STEPS: Readonly<Record<ProgressPhase, readonly [name: string, meaning: string]>> = {
  asked: ['Ask', 'waiting until enough banks ask'],
  gathering: ['Gather', 'banks read their exports'],
  agreeing: ['Agree', 'banks compare, and vote on the inputs'],
  opening: ['Open', 'disputed records are opened'],
  sealing: ['Compute', 'the result is computed and signed'],
  sealed: ['Seal', 'sealed'],
};

/** Where the latest epoch stands, in a sentence that changes only with its phase or its leader. */
export function describeProgress({ progress }: Monitor): string {
  if (!progress) return 'No epoch has begun since the node started.';
  const view = progress.view > 0 ? `, in view ${progress.view} after a change of leader` : '';
  return `Epoch ${progress.epoch}: ${STEPS[progress.phase][1]}${view}.`;
}

/** The epoch under way, step by step, with the time that each took. */
export function progressSection(monitor: Monitor): Html {
  const { progress } = monitor;
  const { nextAt, manifest } = monitor.status();
  const reached = progress ? PHASES.indexOf(progress.phase) : -1;
  const isUnderWay = reached >= PHASES.indexOf('agreeing') && progress?.phase !== 'sealed';
  const starts = PHASES.map((phase) => progress?.began[phase]);
  const steps = PHASES.map((phase, i) => {
    const name = html`<b>${STEPS[phase][0]}</b>`;
    if (i > reached) return html`<li>${name} to come</li>`;
    if (phase === 'sealed') return html`<li class="done">${name} done</li>`;
    const start = starts[i];
    if (start === undefined) return html`<li>${name} not at this bank</li>`;
    const took = duration(
      Math.round((starts.slice(i + 1).find((at) => at !== undefined) ?? monitor.now()) - start),
    );
    return i === reached
      ? html`<li aria-current="step">${name} for ${took} now</li>`
      : html`<li class="done">${name} done in ${took}</li>`;
  });
  const next = nextAt ? html`The schedule asks next at ${time(nextAt)}.` : 'This node has no schedule.';
  return html`<p>${describeProgress(monitor)}</p><ol class="steps">${steps}</ol>
<div class="actions"><button id="ask" class="main" aria-disabled="${String(isUnderWay)}">Ask for an epoch</button><span class="soft">One begins when ${manifest.faults + 1} of the banks ask. ${next}</span></div>`;
}

/** The other banks, and the connections that were refused. */
export function peersSection(monitor: Monitor, last: PastEpoch | null, faulty: ReadonlySet<string>): Html {
  const { manifest, linked } = monitor.status();
  const rows = manifest.banks
    .filter(({ id }) => id !== monitor.bank)
    .map(({ id }) => {
      const { sent, received, refused, lastReceivedAt } = monitor.traffic(id);
      return {
        cells: [
          html`<strong>${id}</strong> ${faulty.has(id) ? badge('bad', 'proven faulty') : ''}`,
          linked.includes(id) ? badge('good', 'up') : badge('bad', 'down'),
          lastReceivedAt ? time(lastReceivedAt) : 'not yet',
          !last ? '' : last.inputs.includes(id) ? 'included' : badge('odd', 'left out'),
          byteSize(sent),
          byteSize(received),
          grouped(refused),
        ],
      };
    });
  const refusals = [...monitor.linkRefusals]
    .map(([reason, count]) => `${reason} ${grouped(count)}`)
    .join(', ');
  return html`${table('The other banks', ['Bank', 'Link', 'Last heard', 'Last result', ['Sent'], ['Received'], ['Messages refused']], rows)}${remark(`Counted since the node started. Connections refused or failed: ${refusals || 'none'}.`)}`;
}

/** What this bank buys, and what it has granted to each. */
export function oprfSection(monitor: Monitor): Html {
  const {
    manifest: { oprf: guessing },
    oprf: tags,
  } = monitor.status();
  if (!guessing || !tags?.status) return remark('The node is starting.');
  const { status: standing, progress, wait, silent } = tags;
  const { meters, backend, threads } = standing;
  const troubles = [
    wait && `This bank takes no part in epochs: ${describeWait(wait)}`,
    standing.countsLost && `Counts were lost. From then on ${COUNTS_LOST_ADVICE}`,
    meters.length === 0 && 'This bank has no share of the key, and grants nothing',
  ].flatMap((text) => (text ? html`<p class="callout">${text}.</p>` : []));
  const now = progress
    ? html`<label>Buying tags: ${grouped(progress.done)} of ${grouped(progress.total)} <progress value="${progress.done}" max="${progress.total}"></progress></label>`
    : `This bank keeps ${counted(standing.kept, 'tag')}, and is request none.`;
  const rows = meters.map(({ bank, used, drawn, left, total, refused }) => ({
    cells: [
      html`<strong>${bank}</strong> ${silent.has(bank) ? badge('odd', 'did not reply') : ''}`,
      ...[used, drawn].map(grouped),
      left === 0 ? badge('odd', 'none') : grouped(left),
      ...[total, refused].map(grouped),
    ],
  }));
  const how = backend ? ` Arithmetic: ${backend}, ${counted(Math.max(1, threads), 'thread')}.` : '';
  return html`<p>${now}</p>${table('Evaluations that this node has granted', ['Granted to', ['Of the budget'], ['Of the allowance'], ['Left now'], ['Under this key'], ['Requests refused']], rows)}${remark(`Key ${guessing.version}. Each bank has a budget of ${grouped(guessing.budget)} evaluations ${perPeriod(guessing.period)}, and an allowance of ${grouped(guessing.allowance)} once. Any of them may be a guess.${how}`)}${troubles}`;
}

const LEVELS = { info: badge('soft', 'note'), warn: badge('odd', 'warning'), error: badge('bad', 'error') };

/** What the node had to say, newest first. */
export function noticesSection({ notices }: Monitor): Html {
  if (notices.length === 0) return remark('Nothing to tell since the node started.');
  const rows = notices.map(({ level, text, at, count }) => ({
    cells: [LEVELS[level], time(at), text, grouped(count)],
  }));
  return html`${table('Notices, newest first', ['Level', 'Last at', 'What', ['Times']], rows)}${remark('The latest since the node started. Earlier ones are in its log.')}`;
}
