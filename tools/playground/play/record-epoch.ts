import { genesisChain, leaderOf } from '../../../src/consortium/manifest/chain.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { groupBy } from '../../../src/data/maps.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import { sortedRows } from '../../../src/protocol/model/outcome/result.js';
import { stepOf } from '../../../src/report/html/phases.js';
import { counted, grouped, groupedText, percent } from '../../../src/report/text/numbers.js';
import { NAIVE_ATTACKS, runNaive } from '../../../src/sim/baseline/naive.js';
import type { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { accuracyOf, measureEpoch } from '../../../src/sim/metrics/measure.js';
import type { Consortium } from '../../../src/virtual/consortium.js';
import { type EpochRecord, wasSilent } from '../../../src/virtual/epoch-record.js';
import { propagationBoundMs } from '../../../src/virtual/network.js';
import { Random } from '../../../src/virtual/random.js';
import type { Traffic } from '../../../src/virtual/traffic.js';
import { firstDepartures, type Send } from './departure.js';
import { type PreparedScenario, simulationOf } from './prepare.js';
import {
  type Attack,
  bankName,
  type Departure,
  type RecordedTrace,
  type RunSummary,
  TraceRecorder,
} from './recorded-trace.js';
import { sampleOf } from './sample.js';

type Judgement = Pick<RunSummary, 'grade' | 'verdict'>;

const failed = (verdict: string): Judgement => ({ grade: 'failed', verdict });
const untested = (verdict: string): Judgement => ({ grade: 'untested', verdict });

const TOO_MANY_FAULTS = failed('Agreement, but with too many Byzantine banks to trust it');

/** The sentence that is narrated when the first message of a type is sent. */
const FIRST_MESSAGE_NARRATION: Readonly<Record<string, string>> = {
  commitment: 'Banks send the leader a short fingerprint of their datasets, not the datasets themselves.',
  draft: 'From the fingerprints the leader drafts a list of where the datasets differ.',
  refusal: 'A bank checks the draft and refuses to sign it.',
  slices: 'Banks hand out slices: locked pieces of disputed records or totals. One alone opens nothing.',
  proposal: 'Not all slices have come. The leader proposes to go on with those that have.',
  'start-barrier': 'The banks tell each other that they are ready to begin.',
  vote: 'Banks vote with their signatures, in two rounds.',
  timeout: 'A bank has had enough of this leader and asks for the next.',
  release: 'Now that nobody can change their story, the disputed records are decrypted.',
  fetch: 'A bank asks for the records that it lacks or has wrong.',
  result: 'Banks compute the result and sign it.',
};

/** Descriptions of messages for readers who do not know the protocol. They replace those of the report. */
const PLAIN_MEANINGS: Readonly<Record<string, string>> = {
  'new-view': 'the leader starts a round',
  commitment: 'the fingerprint of a dataset',
  'sketch-request': 'asks for a longer fingerprint',
  sketch: 'the rest of a fingerprint',
  draft: 'the list of differences',
  vote: 'a signature for a draft',
  certificate: 'enough votes, rolled into one',
  slices: 'locked pieces of a secret',
  result: 'a signature for the result',
  seal: 'the proof of what was agreed',
  'compact-seal': 'the seal, in short',
};

const accuracyInWords = (accuracy: number | null): string =>
  `${percent(accuracy ?? 0)} of the values match the true records, which only the simulator knows; an undecided value counts as wrong.`;

function narrateOutput(recorder: TraceRecorder, at: number, output: Output, { manifest }: Consortium): void {
  if (output.type === 'view') {
    const leader = leaderOf(genesisChain(manifest), output.view);
    const how =
      output.view === 0
        ? 'is drawn to lead: it chairs the round, but decides nothing alone'
        : `takes over as leader, for attempt ${output.view + 1}`;
    recorder.narrate(at, `${bankName(leader)} ${how}.`, leader);
  } else if (output.type === 'agreed')
    recorder.narrate(
      at,
      `At least ${manifest.quorum} of ${manifest.size} banks have signed the same draft. It is decided.`,
    );
  else if (output.type === 'sealed')
    recorder.narrate(at, 'The result is sealed: signed so that anybody can check it later.');
  else if (output.type === 'suspected')
    recorder.narrate(at, `${bankName(output.bank)} is suspected, without proof: ${output.reason}.`);
  else if (output.type === 'evidence') {
    recorder.narrate(
      at,
      `${bankName(output.evidence.accused)} is caught: its own signature proves that it broke the rules.`,
    );
    recorder.change(at, output.evidence.accused, { proven: true });
  }
}

/**
 * Describes a bank's refusal of a message. Its sender is named only if it has attacked by then, because honest
 * banks can refuse each other too. One that gets a second draft while it still waits for late banks does not
 * attest that draft: see rule 6 of "Blind claims" in the specification.
 */
function refusalInWords(
  at: number,
  bank: number,
  { from, code }: Extract<Output, { type: 'refused' }>,
  departures: readonly Departure[],
): string {
  const hasAttacked = departures.some((departure) => departure.bank === from && departure.at <= at);
  if (hasAttacked) return `A message of ${bankName(from)} is checked and thrown out.`;
  return code === 'voucher-omitted'
    ? `${bankName(bank)} cannot yet check what the draft of ${bankName(from)} says about a late bank, so it does not sign. Neither has broken a rule.`
    : `${bankName(bank)} cannot use a message, although its sender has broken no rule.`;
}

const bytesSentBy = (banks: Iterable<number>, { sent }: Traffic): number =>
  [...banks].reduce((sum, bank) => sum + sent[bank]!.bytes, 0);

/** Returns what became of each strategy, from the records and the messages that the Byzantine banks sent. */
function attacksOf(prepared: PreparedScenario, { datasets }: EpochRecord, sends: readonly Send[]): Attack[] {
  const { adversaries } = prepared;
  const banksByAdversary = groupBy([...adversaries.keys()], (bank) => adversaries.get(bank)!);
  const departures = firstDepartures(prepared, datasets, sends);
  return [...banksByAdversary].map(([{ name, description = '' }, banks]) => ({
    strategy: name,
    description,
    banks,
    departures: departures.filter(({ bank }) => banks.includes(bank)),
  }));
}

function judgeEpoch(run: {
  readonly agreement: boolean;
  readonly isViolated: boolean;
  readonly isBeyond: boolean;
  readonly attacks: readonly Attack[];
}): Judgement {
  const { agreement, isViolated, isBeyond, attacks } = run;
  if (!agreement) return failed('No agreement');
  if (isViolated) {
    return failed(isBeyond ? 'Too many Byzantine banks: the guarantees fail' : 'A guarantee is broken');
  }
  if (isBeyond) return TOO_MANY_FAULTS;
  const idle = attacks.filter(({ departures }) => departures.length === 0);
  if (idle.length === 0) return { grade: 'sound', verdict: 'All honest banks agree' };
  return untested(`Agreement, but ${idle.length < attacks.length ? 'one' : 'the'} attack never happened`);
}

/**
 * Records one epoch of the real protocol under the invariant checker. The narration follows the honest banks.
 */
export function recordEpoch(
  prepared: PreparedScenario,
  onProgress: (text: string) => void,
): { trace: RecordedTrace; record: EpochRecord } {
  const { consortium, network, adversaries, data, honest } = prepared;
  const { manifest } = consortium;
  const recorder = new TraceRecorder(propagationBoundMs(network), (label) => ({
    ...stepOf(label),
    ...(PLAIN_MEANINGS[label] && { meaning: PLAIN_MEANINGS[label] }),
  }));
  const outputs: { at: number; bank: number; output: Output }[] = [];
  const sends: Send[] = [];
  const simulation: SimulatedConsortium = simulationOf(prepared, {
    onSend: (from, to, bytes) => {
      if (adversaries.has(from)) sends.push({ at: simulation.now, from, to, bytes });
    },
    onTrace: (event) => {
      if (event.kind !== 'deliver') return;
      recorder.deliver(event);
      const isNarrated = !adversaries.has(event.from) || event.label === 'draft';
      if (isNarrated && FIRST_MESSAGE_NARRATION[event.label])
        recorder.narrate(event.sentAt, FIRST_MESSAGE_NARRATION[event.label]!);
      onProgress(`Concordat, message ${recorder.delivered}`);
    },
    onOutput: (bank, output) => {
      if (adversaries.has(bank)) return;
      narrateOutput(recorder, simulation.now, output, consortium);
      outputs.push({ at: simulation.now, bank, output });
    },
  });
  const record = simulation.runEpoch();

  onProgress('the same run without the attack');
  const attacks = attacksOf(prepared, record, sends);
  const departures = attacks.flatMap((attack) => attack.departures);
  for (const { at, text } of departures) recorder.narrate(at, text);

  const { valuesIn, ...sample } = sampleOf(data.truth, record.datasets);
  for (const { at, bank, output } of outputs) {
    if (output.type === 'refused') recorder.narrate(at, refusalInWords(at, bank, output, departures));
    if (output.type === 'view') recorder.change(at, bank, { state: 'its own data' });
    if (output.type === 'agreed') recorder.change(at, bank, { state: 'the agreed draft' });
    if (output.type !== 'sealed') continue;
    const { seal, outcome } = output;
    const absent = [...manifest.banks.keys()].filter((each) => !seal.header.inputs.includes(each));
    if (absent.length > 0)
      recorder.narrate(at, `It was reached without the dataset of ${absent.map(bankName).join(', ')}.`);
    recorder.change(
      at,
      bank,
      outcome
        ? {
            state: `result ${toHex(seal.root).slice(0, 6)}`,
            done: true,
            decided: valuesIn(sortedRows(outcome)),
          }
        : { state: 'the seal alone' },
    );
  }
  const { agreement, accuracy, keys, disclosed, statistics, statisticsWithheld } = measureEpoch(record, {
    manifest,
    honest,
    truth: data.truth,
  });
  // The network's partitions are timed from the moment at which the banks enter the first view.
  const beganAt = outputs.find(({ output }) => output.type === 'view')?.at ?? 0;
  const { violations } = simulation.checker;
  const isBeyond = adversaries.size > manifest.faults;
  const total = statistics?.fields.find(({ field }) => field === 'amount');
  const trace = recorder.finish({
    protocol: 'concordat',
    ...judgeEpoch({ agreement, isViolated: violations.length > 0, isBeyond, attacks }),
    attacks,
    findings: [
      isBeyond &&
        `${manifest.size} banks tolerate ${counted(manifest.faults, 'Byzantine bank')}; with ${adversaries.size} nothing is promised.`,
      agreement &&
        `Of ${counted(keys.total, 'payment')}, ${counted(keys.unanimous, 'was', 'were')} identical, ${grouped(keys.settled)} had a clear majority, ${counted(keys.disputed, 'was', 'were')} disputed and ${grouped(keys.unvouched)} had too few holders.`,
      agreement && accuracyInWords(accuracy),
      total &&
        `The amounts of ${statistics!.banks.length} banks add up to ${groupedText(total.sum)}, as each bank stated its own.`,
      statisticsWithheld,
      violations.length === 0
        ? 'The referee, who sees inside every bank, found no guarantee broken.'
        : `The referee raised ${counted(violations.length, 'alarm')}; the first: ${violations[0]}.`,
    ].filter((text) => typeof text === 'string'),
    ...record.traffic.total,
    byzantineBytes: bytesSentBy(adversaries.keys(), record.traffic),
    shown: `${grouped(disclosed.rawRecords)} of ${grouped(disclosed.ofRecords)}`,
    banks: manifest.size,
    byzantine: [...adversaries.keys()],
    partitions: network.partitions.map((each) => ({
      ...each,
      fromMs: beganAt + each.fromMs,
      untilMs: beganAt + each.untilMs,
    })),
    ...sample,
  });
  return { trace, record };
}

/**
 * Records naive broadcast of the same epoch's datasets. Banks that were silent in the epoch are silent here
 * too, and equivocating banks send different tables. The findings name each strategy that the baseline does not model.
 */
export function recordNaive(
  { consortium, network, adversaries, honest, data, seed }: PreparedScenario,
  record: EpochRecord,
): RecordedTrace {
  const recorder = new TraceRecorder(propagationBoundMs(network), (label) => stepOf(label, 'naive'));
  const { datasets } = record;
  const silent = [...adversaries.keys()].filter((bank) => wasSilent(record, bank));
  const active = [...adversaries].filter(([bank]) => !silent.includes(bank));
  const equivocating = active
    .filter(([, { name }]) => NAIVE_ATTACKS.get(name) === 'equivocating')
    .map(([bank]) => bank);
  const unmodelled = new Set(active.map(([, { name }]) => name).filter((name) => !NAIVE_ATTACKS.has(name)));
  const senders = datasets.map((_, bank) => new Set([bank]));
  const lastAt = datasets.map(() => 0);
  for (const bank of honest) recorder.change(0, bank, { state: 'its own data' });
  recorder.narrate(0, 'Every bank sends its whole dataset to every other.');
  const result = runNaive({
    datasets,
    faults: consortium.manifest.faults,
    network,
    silent,
    equivocating,
    falsifying: active.map(([bank]) => bank).filter((bank) => !equivocating.includes(bank)),
    random: new Random(seed).fork('naive'),
    onTrace: (event) => {
      if (event.kind !== 'deliver') return;
      const { at, from, to, label, sentAt } = event;
      recorder.deliver(event);
      lastAt[to] = at;
      if (equivocating.includes(from))
        recorder.narrate(
          sentAt,
          `${bankName(from)} sends each bank a different dataset: a copy of that bank’s own.`,
        );
      if (label === 'digest')
        recorder.narrate(
          sentAt,
          'Each merges the datasets and tells the others a fingerprint of what it got.',
        );
      else if (!adversaries.has(to))
        recorder.change(at, to, { state: `records of ${senders[to]!.add(from).size} banks` });
    },
  });
  const { valuesIn, ...sample } = sampleOf(data.truth, datasets);
  const roots = new Set<string>();
  for (const bank of honest) {
    const union = result.unions[bank];
    if (!union) continue;
    roots.add(toHex(union.digest));
    recorder.change(lastAt[bank]!, bank, {
      state: `result ${toHex(union.digest).slice(0, 6)}`,
      done: result.agreed,
      decided: valuesIn(union.records),
    });
  }
  const isSplit = roots.size > 1;
  const isBeforePartition = network.partitions.some(({ untilMs }) => result.timeMs < untilMs);
  const judge = (): Judgement => {
    if (!result.agreed) return failed(isSplit ? 'Honest banks disagree' : 'No agreement');
    if (adversaries.size > consortium.manifest.faults) return TOO_MANY_FAULTS;
    if (unmodelled.size > 0) return untested('Agreement, but this attack is not modelled');
    if (isBeforePartition) return untested('Agreement, but before the network tore');
    return { grade: 'sound', verdict: 'Agreement, with nothing to prove it' };
  };
  const sizeOf = (some: typeof datasets): string => grouped(some.reduce((sum, { size }) => sum + size, 0));
  return recorder.finish({
    protocol: 'naive',
    ...judge(),
    findings: [
      ...(isSplit
        ? [
            `The honest banks hold ${roots.size} different results. Nothing is signed, so nobody can prove who lied.`,
          ]
        : []),
      ...(result.agreed && equivocating.length > 0
        ? ['Equivocation tipped no vote. Put more payments in dispute to get close ones.']
        : []),
      ...[...unmodelled].map(
        (name) => `Naive broadcast does not model “${name}”, so such a bank only sends its dataset.`,
      ),
      ...(result.agreed ? [accuracyInWords(accuracyOf(result.records, data.truth).accuracy)] : []),
    ],
    ...result.traffic.total,
    byzantineBytes: bytesSentBy(adversaries.keys(), result.traffic),
    shown: `${sizeOf(datasets.filter((_, bank) => !silent.includes(bank) && !equivocating.includes(bank)))} of ${sizeOf(datasets)}`,
    banks: datasets.length,
    byzantine: [...adversaries.keys()],
    partitions: network.partitions,
    ...sample,
  });
}
