// Turns the options of a sweep into its points, and refuses a grid that would take too long.

import { MAX_BANKS } from '../../consortium/manifest/manifest.js';
import { PROFILES } from '../../consortium/manifest/parameters.js';
import { profileFault } from '../../consortium/manifest/profile.js';
import { maxFaults } from '../../consortium/manifest/quorum.js';
import { choiceOption, expectKnownOptions, integerOption, optionError } from '../../data/option-error.js';
import type { SweepPoint } from '../../report/model/sweep.js';
import { counted } from '../../report/text/numbers.js';
import { type AdversaryName, resolveAdversary } from '../adversaries/adversaries.js';
import { checkDataOptions } from '../simulate/generated-plan.js';
import { booleanOption } from '../simulate/measured-consortium.js';

/**
 * The options of {@link sweep}. Every combination of the values in the lists is run.
 * @category Simulating
 * @stable
 */
export interface SweepOptions {
  /** The numbers of banks, each from 2 to 256; `[4, 7, 10]` by default. */
  readonly banks?: readonly number[];
  /** The numbers of records; `[10, 100, 1000]` by default. */
  readonly records?: readonly number[];
  /** The shares of keys on which one honest bank has an error; `[0.01]` by default. */
  readonly divergence?: readonly number[];
  /** The shares of further keys on which no version settles; `[0]` by default. */
  readonly disputed?: readonly number[];
  /** The privacy profiles; `['shared']` by default. */
  readonly profile?: readonly ('shared' | 'private')[];
  /** The strategies; `['none']` by default. Each gets runs of its own, in which f banks follow it. */
  readonly adversary?: readonly (AdversaryName | 'none')[];
  /** Determines the data, the keys, the network and the adversaries' choices in every simulation; 1 by default. */
  readonly seed?: number;
  /** Runs the grid even if it is estimated to take more than ten minutes of processor time. */
  readonly force?: boolean;
  /** Called before the first simulation and after each, with the numbers of finished and of all simulations. */
  readonly onProgress?: (done: number, total: number) => void;
}

/** The validated points of a sweep, in the order of its rows. */
export interface Grid {
  readonly points: readonly SweepPoint[];
  readonly seed: number;
}

const OPTIONS: Readonly<Record<keyof SweepOptions, true>> = {
  banks: true,
  records: true,
  divergence: true,
  disputed: true,
  profile: true,
  adversary: true,
  seed: true,
  force: true,
  onProgress: true,
};

/** The most processor time that a grid may be estimated to take without `force`. */
const MAX_SECONDS = 600;
/** The most points of any grid. More would take days, and listing them could exhaust the memory. */
const MAX_POINTS = 100_000;

/**
 * Validates every point before any is run.
 * @throws `OPTION_INVALID`, `ADVERSARY_UNKNOWN`
 */
export function planGrid(options: SweepOptions): Grid {
  expectKnownOptions(options, OPTIONS);
  const seed = integerOption('seed', options.seed ?? 1, 0, Number.MAX_SAFE_INTEGER);
  if (options.onProgress !== undefined && typeof options.onProgress !== 'function')
    optionError('onProgress', 'is not a function');
  const lists = {
    profile: listOption('profile', options.profile ?? (['shared'] as const)),
    adversary: listOption('adversary', options.adversary ?? ['none']),
    banks: ascending(listOption('banks', options.banks ?? [4, 7, 10])),
    records: ascending(listOption('records', options.records ?? [10, 100, 1000])),
    divergence: ascending(listOption('divergence', options.divergence ?? [0.01])),
    disputed: ascending(listOption('disputed', options.disputed ?? [0])),
  };
  const count = Object.values(lists).reduce((product, { length }) => product * length, 1);
  if (count > MAX_POINTS) {
    const [longest] = Object.entries(lists).sort(([, a], [, b]) => b.length - a.length)[0]!;
    optionError(longest, `and the other lists make ${counted(count, 'run')}, above the limit of 100,000`);
  }
  const points: SweepPoint[] = [];
  for (const profile of lists.profile)
    for (const adversary of lists.adversary)
      for (const banks of lists.banks)
        for (const records of lists.records)
          for (const divergence of lists.divergence)
            for (const disputed of lists.disputed)
              points.push({ banks, records, divergence, disputed, profile, adversary });
  for (const point of points) checkPoint(point);
  const seconds = points.reduce((sum, point) => sum + estimatedSeconds(point), 0);
  if (!booleanOption('force', options.force) && seconds > MAX_SECONDS)
    optionError(
      'force',
      `is needed for a grid this large: ${counted(count, 'run')} would take roughly ${roughly(seconds)} of processor time, and the limit is ${roughly(MAX_SECONDS)}`,
    );
  return { points, seed };
}

/**
 * Estimates the processor time of one point. The terms were fitted to runs on a small virtual machine, and may be
 * off by a factor of three.
 */
export function estimatedSeconds({ banks, records, divergence, disputed, profile }: SweepPoint): number {
  const signatures = 0.03 * banks + 0.006 * banks ** 2;
  const datasets = 5e-5 * banks * records;
  const differences = 1e-4 * banks * records * divergence;
  const disputes = 2e-4 * banks ** 2 * records * disputed;
  const oprf = profile === 'private' ? 1.5e-3 * banks ** 2 * records : 0;
  return signatures + datasets + differences + disputes + oprf;
}

function checkPoint(point: SweepPoint): void {
  const { banks, profile, adversary } = point;
  integerOption('banks', banks, 2, MAX_BANKS);
  checkDataOptions(point, banks);
  const fault = profileFault(choiceOption('profile', profile, PROFILES), maxFaults(banks));
  if (fault) optionError('profile', fault);
  if (adversary === 'none') return;
  if (typeof adversary !== 'string') optionError('adversary', 'must list names of built-in strategies');
  resolveAdversary(adversary);
  if (maxFaults(banks) === 0)
    optionError(
      'adversary',
      `${adversary} needs at least 4 banks, because ${banks} tolerate no Byzantine bank`,
    );
}

function listOption<T>(option: string, values: readonly T[]): readonly T[] {
  if (!Array.isArray(values)) optionError(option, 'is not a list');
  if (values.length === 0) optionError(option, 'is an empty list');
  const seen = new Set<T>();
  for (const value of values as readonly T[]) {
    if (value === undefined || value === null) optionError(option, `lists ${value}`);
    if (seen.has(value)) optionError(option, `lists ${value} twice`);
    seen.add(value);
  }
  return values;
}

const ascending = (values: readonly number[]): number[] => [...values].sort((a, b) => a - b);

function roughly(seconds: number): string {
  if (seconds < 2 * 3600) return counted(Math.ceil(seconds / 60), 'minute');
  if (seconds < 2 * 86_400) return counted(Math.round(seconds / 3600), 'hour');
  return counted(Math.round(seconds / 86_400), 'day');
}
