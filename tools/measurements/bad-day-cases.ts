// The runs behind the table of bad days on the page on costs.

import type { Report } from '../../src/report/model/report.js';
import { isSound } from '../../src/report/text/findings.js';
import { byteSize, grouped } from '../../src/report/text/numbers.js';
import { TruthCache } from '../../src/sim/datasets/generate.js';
import { generateDatasets, simulate } from '../../src/sim/index.js';
import {
  type GeneratedPlanOptions,
  planOnGeneratedData,
  simulationReport,
} from '../../src/sim/simulate/generated-plan.js';
import { MeasuredConsortium } from '../../src/sim/simulate/measured-consortium.js';
import type { BankKeys } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';

export const COLUMNS = [
  'banks',
  'records',
  'day',
  'Concordat',
  'from honest banks',
  'naive',
  'compressed',
  'Concordat loses to',
  'messages',
  'rounds',
];

/** One kind of day, and the simulation that measures it. */
export interface Day {
  readonly name: string;
  readonly records: number;
  run(banks: number): Promise<Report>;
}

/** The default size of a simulated table. */
const RECORDS = 1000;
/** The size on the days on which most keys are disputed, which are slow to simulate among 31 banks. */
const FEW_RECORDS = 200;

const dayWith = (name: string, { records = RECORDS, ...options }: GeneratedPlanOptions): Day => ({
  name,
  records,
  run: (banks) => simulationReport({ ...options, banks, records, compress: true }),
});

/** The days on which few records differ. They are cheap enough for a test to repeat among seven banks. */
export const MILD_DAYS: readonly Day[] = [
  dayWith('no fault', {}),
  dayWith('1% of the keys are disputed', { disputed: 0.01 }),
  dayWith('*f* banks are silent', { adversaries: ['silent'] }),
];

/** The days on which the banks differ on nearly every key. */
export const DIVERGENT_DAYS: readonly Day[] = [
  { name: 'each bank holds a random half', records: FEW_RECORDS, run: runRandomHalves },
  dayWith('every amount differs by cents', { records: FEW_RECORDS, noise: 1 }),
];

async function runRandomHalves(banks: number): Promise<Report> {
  const names = Array.from({ length: banks }, (_, i) => `bank-${i + 1}`);
  const { schema, truth } = generateDatasets({ banks: names, records: FEW_RECORDS });
  const random = new Random(1);
  const half = () => random.shuffle(truth.toObjects()).slice(truth.size / 2);
  const datasets = Object.fromEntries(names.map((name) => [name, half()]));
  return (await simulate({ schema, datasets, seed: 1, compress: true })).report;
}

/** Returns the options of an attack. Some strategies act only after the first epoch, on the table that it sealed. */
export const attack = (strategy: string, epochs: number): GeneratedPlanOptions => ({
  adversaries: [strategy],
  records: RECORDS,
  churn: 0.01,
  epochs,
});

/** The costliest epoch of one strategy. */
export interface AttackCost {
  readonly strategy: string;
  /** The epoch, counted from 1. */
  readonly epoch: number;
  /** The bytes that honest banks sent. An attacker's own do not count, because it can send as many as it likes. */
  readonly bytes: number;
}

/** Returns the day on which f banks run a strategy. */
export const attackDay = (title: string, { strategy, epoch }: AttackCost): Day =>
  dayWith(`${title}: \`${strategy}\`, epoch ${epoch}`, attack(strategy, epoch));

/** Runs built-in strategies, and returns their costs in descending order. */
export async function measureAttacks(
  strategies: readonly string[],
  banks: number,
  epochs: number,
): Promise<AttackCost[]> {
  const truths = new TruthCache();
  const keyCache = new Map<string, BankKeys>();
  const costs: AttackCost[] = [];
  for (const strategy of strategies) {
    const plan = await planOnGeneratedData({ ...attack(strategy, epochs), banks }, truths);
    const consortium = new MeasuredConsortium({
      ...plan,
      keyCache,
      baseline: false,
      skipsRecomputation: true,
    });
    const byEpoch = plan.epochs.map((datasets) => {
      consortium.startEpoch(datasets)();
      return honestBytes(expectSound(consortium.finish().report, strategy));
    });
    console.error(`${banks} banks, ${strategy}: ${byEpoch.map(byteSize).join(', ')}`);
    const bytes = Math.max(...byEpoch);
    costs.push({ strategy, epoch: byEpoch.indexOf(bytes) + 1, bytes });
  }
  return costs.sort((a, b) => b.bytes - a.bytes);
}

/** Throws if a run failed, since a failed run could look cheap. */
export function expectSound(report: Report, name: string): Report {
  if (!isSound(report)) throw new Error(`${name}: ${report.violations[0] ?? 'agreement was not reached'}`);
  return report;
}

export const honestBytes = ({ perBank }: Report): number =>
  perBank.reduce((sum, { adversary, bytesSent }) => sum + (adversary === null ? bytesSent : 0), 0);

/** Runs a day, and returns one cell for each of `COLUMNS`. */
export async function measureDay({ name, records, run }: Day, banks: number): Promise<string[]> {
  const report = expectSound(await run(banks), name);
  const { bytes, messages, rounds } = report;
  const broadcasts = [report.naive!.bytes, report.naive!.compressedBytes!];
  const losses = broadcasts.filter((each) => each < bytes.total).length;
  return [
    String(banks),
    grouped(records),
    name,
    ...[bytes.total, honestBytes(report), ...broadcasts].map(byteSize),
    ['neither', '**compressed**', '**both**'][losses]!,
    ...[messages.total, rounds].map(grouped),
  ];
}
