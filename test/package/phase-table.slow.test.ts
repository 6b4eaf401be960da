import { expect, it } from 'vitest';
import { countingSuite } from '../../src/consortium/signing/counting-suite.js';
import { grouped } from '../../src/report/text/numbers.js';
import { SimulatedConsortium } from '../../src/sim/hosts/simulated-consortium.js';
import { ProcessorMeter } from '../../src/sim/metrics/processor-meter.js';
import { planOnGeneratedData } from '../../src/sim/simulate/generated-plan.js';
import { textOf } from './documents.js';

/** The rows of the table: the overview's step, the part of that step, and its message types. */
const PHASES: readonly (readonly [step: string, part: string, types: readonly string[]])[] = [
  ['(before)', 'agreeing to start', ['start-barrier']],
  ['Compare', "the leader's VRF proofs", ['new-view']],
  ['Compare', 'commitments and sketches', ['commitment']],
  ['Compare', 'the conflict table', ['draft']],
  ['Escrow', 'slices', ['slices']],
  ['Agree', 'votes', ['vote']],
  ['Agree', 'certificates, passed on', ['certificate']],
  ['Resolve', 'disclosure', ['release', 'records']],
  ['Resolve', 'the seal', ['result', 'seal', 'compact-seal']],
];

/** Every message takes equally long, so the time at which it is sent gives its round after the start. */
const LATENCY_MS = 10;

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

it('the simulator’s table has the rounds, bytes and verifications of each phase of a real epoch', async () => {
  const plan = await planOnGeneratedData({ banks: 7, records: 1000, disputed: 0.01, seed: 2 });
  const work = { signatures: 0, verifications: 0 };
  // With verifications as its clock, the meter also counts those that the simulator computes only once.
  const meter = new ProcessorMeter(7, () => work.verifications);
  const phases = PHASES.map(([step, part, types]) => {
    return { step, part, types, sentAt: [] as number[], bytes: 0, verified: 0 };
  });
  const start = phases[0]!;
  let current = phases[1]!;
  const record = new SimulatedConsortium({
    schema: plan.schema,
    banks: plan.epochs[0]!,
    faults: plan.faults,
    adversaries: plan.adversaries,
    parameters: plan.manifestParameters,
    seed: 2,
    meter,
    startBarrier: true,
    suite: countingSuite(plan.suite, work),
    network: { ...plan.network, latencyMs: { min: LATENCY_MS, max: LATENCY_MS }, jitterMs: 0 },
    onTrace(event) {
      current.verified += sum(meter.take());
      if (event.kind !== 'deliver') return;
      const phase = phases.find(({ types }) => types.includes(event.label))!;
      phase.sentAt.push(event.sentAt);
      phase.bytes += event.bytes.length;
      // Statuses have no signatures. The work that follows the last of them is that of the first leader.
      if (phase !== start) current = phase;
    },
  }).runEpoch();
  current.verified += sum(meter.take());

  expect(sum(phases.map(({ bytes }) => bytes))).toBe(record.traffic.total.bytes);
  expect(sum(phases.map(({ verified }) => verified))).toBe(
    sum(record.work.map((each) => each.verifications)),
  );
  const delays = record.startDelays;
  const roundAt = (ms: number) => delays + 1 + (ms - phases[1]!.sentAt[0]!) / LATENCY_MS;
  const rows = phases.map((phase) => {
    const { step, part, sentAt, bytes, verified } = phase;
    const rounds = phase === start ? [1, delays] : sentAt.map(roundAt);
    const span = [...new Set([Math.min(...rounds), Math.max(...rounds)])].join('–');
    return `| ${step} | ${part} | ${span} | ${sentAt.length} | ${grouped(bytes)} | ${verified} |\n`;
  });
  expect(textOf('docs/guides/simulator.md#simulate-an-epoch')).toContain(rows.join(''));
});
