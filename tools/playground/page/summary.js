// The summary at the top of a run: who lied, what it and the network did, and the bytes against naive broadcast.
import { byteSize, comparedWith, duration } from '../../../src/report/text/numbers.js';
import { NEEDS_LATER_EPOCH, unmetNeeds } from '../play/needs.js';
import { bankNames, honestBytes } from '../play/recorded-trace.js';
import { fragmentOf } from '../play/scenario.js';
import { $, element } from './dom.js';
import { verdictOf } from './panels.js';

const activeBanks = ({ departures }) => departures.map(({ bank }) => bank);

function whoLied({ attacks, changes }) {
  const active = attacks.filter(({ departures }) => departures.length > 0);
  if (active.length === 0) return 'Nobody.';
  const names = active.map((attack) => `${bankNames(activeBanks(attack))}, with “${attack.strategy}”.`);
  const proven = changes.filter((change) => change.proven).map(({ bank }) => bank);
  const proof = `The others hold ${proven.length > 0 ? `signed proof against ${bankNames(proven)}` : 'no proof'}.`;
  return [...names, proof].join(' ');
}

/** @param scene the gallery's words for the attack, which replace the strategy's own description */
function whatItDid(attack, scene) {
  const { strategy, description, banks, departures } = attack;
  const idle = banks.filter((bank) => !activeBanks(attack).includes(bank));
  const ofIdle = `${bankNames(idle)} sent exactly what an honest bank would have.`;
  const [first] = departures;
  if (first) {
    const plan = scene ?? `“${strategy}”: ${description}.`;
    const deed = `${plan} It begins at ${duration(first.at)}: ${first.text}`;
    return idle.length > 0 ? `${deed} ${ofIdle}` : deed;
  }

  const fact = `“${strategy}” did nothing: ${ofIdle}`;
  return NEEDS_LATER_EPOCH.has(strategy)
    ? `${fact} It needs a later day, and this page attacks only the first.`
    : fact;
}

/** Says which banks a partition has kept apart, and for how long. */
function partitionInWords({ fromMs, untilMs, groups }) {
  const parts = groups.map(bankNames).join('; ');
  return `From ${duration(fromMs)} to ${duration(untilMs)}, the network is torn into ${groups.length} parts: ${parts}.`;
}

/** Returns a link to the scenario with the settings that an idle strategy lacks, if there are any. */
function remedy({ attacks }, scenario) {
  const unmet = unmetNeeds(scenario);
  const isIdle = attacks.some(
    ({ strategy, departures }) => departures.length === 0 && !NEEDS_LATER_EPOCH.has(strategy),
  );
  if (!isIdle || Object.keys(unmet).length === 0) return '';
  return element(
    'a',
    { href: `#${fragmentOf({ ...scenario, ...unmet })}` },
    'Run it with the settings that it needs',
  );
}

function againstNaive(trace, naive) {
  const theirs = byteSize(honestBytes(naive));
  // A run that failed may have stopped early, so its bytes are no saving.
  const compared =
    trace.grade !== 'failed' && comparedWith(honestBytes(trace), honestBytes(naive), 'in naive broadcast');
  return compared ? `, ${compared} (${theirs})` : `, and ${theirs} in naive broadcast`;
}

function bytesInWords(trace, naive) {
  const honest = `Honest banks sent ${byteSize(honestBytes(trace))}${naive ? againstNaive(trace, naive) : ''}.`;
  if (trace.byzantine.length === 0) return honest;
  return `${honest} ${bankNames(trace.byzantine)} sent ${byteSize(trace.byzantineBytes)}.`;
}

/**
 * Summarises Concordat's run, or hides the summary while there is none.
 * @param scene the gallery's sentence on this scenario, if it has one
 */
export function showSummary(traces, scenario, scene) {
  const trace = traces.get('concordat');
  $('#summary').hidden = !trace;
  if (!trace) return;

  const deeds = trace.attacks.map((attack) => whatItDid(attack, scene));
  const tears = trace.partitions.map(partitionInWords);
  const withoutAttackers =
    scene ?? (tears.length > 0 ? 'All banks are honest.' : 'None: all banks are honest.');
  const events = [...(deeds.length > 0 ? deeds : [withoutAttackers]), ...tears];
  $('#summary-verdict').replaceChildren(verdictOf(trace));
  $('#who').textContent = whoLied(trace);
  $('#what').replaceChildren(events.join(' '), ' ', remedy(trace, scenario));
  $('#bytes').textContent = bytesInWords(trace, traces.get('naive'));
}
