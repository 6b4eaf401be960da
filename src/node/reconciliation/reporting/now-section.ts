/**
 * The section "Now" of the operator page. It takes the node's state from {@link Monitor.state}, as the badge
 * and `/ready` do, so that they cannot contradict each other.
 */

import { type Html, html } from '../../../report/html/html.js';
import { counted, duration } from '../../../report/text/numbers.js';
import { time, withCode } from '../../operator/components.js';
import {
  type EpochProgress,
  type Monitor,
  type NodeState,
  PHASES,
  type ProgressPhase,
} from '../../operator/monitor.js';
import { withoutRepeatedAdvice } from '../../operator/repeated-advice.js';
import type { EpochStatus } from './epoch-metrics.js';

/** The phases that a bank can tell apart, named after the steps of docs/explanation/how-it-works.md. */
const STEPS: Readonly<Record<ProgressPhase, readonly [name: string, meaning: string]>> = {
  asked: ['Start: request', 'waiting until enough banks ask'],
  gathering: ['Start: read', 'banks read their exports'],
  agreeing: ['Compare, Escrow, Agree', 'banks compare their tables, escrow disputed records and vote'],
  opening: ['Resolve: disclose', 'disputed records are disclosed'],
  sealing: ['Resolve: sign', 'the result is computed and signed'],
  resolving: ['Resolve: reconcile function', 'the reconcile function runs, and its output is certified'],
  sealed: ['Seal', 'sealed'],
};

/** Returns the progress of the epoch that runs or is due, or else of the last sealed one. */
function progressOf({ progress }: Monitor, { epoch, wait }: EpochStatus): EpochProgress | null {
  // An epoch returns to its start if a run is given up.
  if (wait) {
    const began = progress?.epoch === wait.epoch ? progress.began : {};
    return { epoch: wait.epoch, view: 0, phase: wait.isAsked ? 'gathering' : 'asked', began };
  }
  if (!progress || progress.phase === 'sealed') return progress;
  const isNoLongerDue = wait === null && !hasBegun(progress);
  return isNoLongerDue || progress.epoch < epoch ? null : progress;
}

const hasBegun = ({ phase }: EpochProgress): boolean => PHASES.indexOf(phase) >= PHASES.indexOf('agreeing');

/**
 * Says what the node is doing, and what keeps it from more. The text has no times, because a screen reader
 * announces each change.
 */
export function describeNow(monitor: Monitor, status: EpochStatus, state = monitor.state): string {
  const { verdict, halt, obstacles } = state;
  if (halt) return halt;
  if (verdict === 'Failed') return 'This node is out of service.';

  const progress = progressOf(monitor, status);
  const notReady = obstacles.length > 0 ? ` This node is not ready: ${obstacles.join('; ')}.` : '';
  if (!progress) return `No epoch is under way at this node.${notReady}`;
  if (status.wait) {
    return `Epoch ${progress.epoch} is due, and has not begun here: ${status.wait.causes.join('; ')}.${notReady}`;
  }
  const view = progress.view > 0 ? `, in view ${progress.view} after a change of leader` : '';
  return `Epoch ${progress.epoch}: ${STEPS[progress.phase][1]}${view}.${notReady}`;
}

/** Renders the phases of an epoch, with the time that each took. */
function stepItems(monitor: Monitor, progress: EpochProgress | null, { manifest }: EpochStatus): Html[] {
  const { verdict, halt } = monitor.state;
  const reached = progress ? PHASES.indexOf(progress.phase) : -1;
  const starts = PHASES.map((phase, i) => (i <= reached ? progress?.began[phase] : undefined));
  const isHeldUp =
    halt !== null ||
    verdict === 'Failed' ||
    (verdict !== 'Ready' && progress !== null && !hasBegun(progress));
  return PHASES.map((phase, i) => {
    if (phase === 'resolving' && !manifest.parameters.reconcileFunction) return html``;
    const name = html`<b>${STEPS[phase][0]}</b>`;
    if (i > reached) return html`<li>${name} to come</li>`;
    if (phase === 'sealed') return html`<li class="done">${name} done</li>`;
    if (i === reached && isHeldUp) return html`<li aria-current="step" class="held">${name} held up</li>`;
    const start = starts[i];
    if (start === undefined) {
      return i === reached
        ? html`<li aria-current="step">${name} now</li>`
        : html`<li>${name} not at this bank</li>`;
    }
    if (phase === 'gathering' && i < reached && progress?.began.agreeing === undefined) {
      return html`<li>${name} the others went on</li>`;
    }
    const end = starts.slice(i + 1).find((at) => at !== undefined) ?? monitor.now();
    const took = duration(Math.round(end - start));
    return i === reached
      ? html`<li aria-current="step">${name} for ${took} now</li>`
      : html`<li class="done">${name} done in ${took}</li>`;
  });
}

/** Returns the node's state without its advice, which the top of the page gives. */
function factsOf({ state, notReadyReasons }: Monitor): NodeState {
  const factOf = (message: string): string => withoutRepeatedAdvice(message, notReadyReasons);
  return { ...state, halt: state.halt && factOf(state.halt), obstacles: state.obstacles.map(factOf) };
}

/** Renders the section. */
export function nowSection(monitor: Monitor, status: EpochStatus): Html {
  const { nextAt, manifest, missedTimes } = status;
  const progress = progressOf(monitor, status);
  const isUnderWay = progress !== null && hasBegun(progress) && progress.phase !== 'sealed';
  const next = nextAt ? html`The schedule asks next at ${time(nextAt)}.` : 'This node has no schedule.';
  const missed = missedTimes
    ? ` ${counted(missedTimes, 'scheduled time')} got no epoch since the node started or changed its manifest.`
    : '';
  const description = describeNow(monitor, status, factsOf(monitor));
  return html`<p>${withCode(description)}</p><ol class="steps">${stepItems(monitor, progress, status)}</ol>
<div class="actions"><button id="ask" class="main" aria-disabled="${String(isUnderWay)}">Ask for an epoch</button>\
<span class="soft">One is due when ${manifest.faults + 1} of the banks ask. ${next}${missed}</span></div>`;
}
