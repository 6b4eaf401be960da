/** One period of bilateral matching in this process, for `concordat match`. */

import { loadSuite } from '../../consortium/manifest/load-suite.js';
import { MAX_BANKS } from '../../consortium/manifest/manifest.js';
import { expectTolerance, maxFaults } from '../../consortium/manifest/quorum.js';
import { choiceOption, expectKnownOptions, integerOption, optionError } from '../../data/option-error.js';
import { createConsortium, freshBytes, freshKeys } from '../../protocol/local/consortium.js';
import { memoisedSuite } from '../../protocol/local/memoised-suite.js';
import { Random } from '../../protocol/local/random.js';
import { networkPreset } from '../../sim/network/presets.js';
import { confirmedPeers, periodSealDocument } from '../core/period/seal.js';
import type { BookRow } from '../core/types.js';
import type { Bookkeeper } from './matching-node.js';
import { MatchingSimulation } from './simulation.js';
import {
  MATCHING_ADVERSARIES,
  type MatchingAdversary,
  type SimulatedMatching,
  type SimulateMatchingOptions,
} from './types.js';

const PERIOD = 1;
/** The number of events between two reports of progress. */
const PROGRESS_EVERY = 1000;
/** The time that Byzantine parties get to learn the seal after the honest ones, in Δ. */
const STRAGGLER_DELTAS = 20;

/**
 * Runs one period of bilateral matching among parties in this process, with real keys and signatures and the real
 * replicated log, on a simulated network. With more than f Byzantine parties, the period may not end.
 * @throws `OPTION_INVALID`, `TOO_MANY_FAULTS`, or a schema error if the schema has no `matching`
 * @example
 * ```ts
 * import { defineSchema } from 'concordat';
 * import { simulateMatching } from 'concordat/sim';
 *
 * const schema = defineSchema({
 *   name: 'fees',
 *   version: 1,
 *   fields: { amount: { type: 'integer' } },
 *   matching: { amount: 'amount', mirror: { amount: 'negate' }, passes: [] },
 * });
 * const books = new Map([
 *   ['north', [{ id: '1', counterparty: 'south', values: [250n] }]],
 *   ['south', [{ id: '1', counterparty: 'north', values: [-250n] }]],
 * ]);
 * const { pairs } = await simulateMatching({ schema, books });
 * console.log(pairs.confirmed); // 1
 * ```
 * @category Simulating
 * @experimental
 */
export async function simulateMatching(options: SimulateMatchingOptions): Promise<SimulatedMatching> {
  const simulation = await createSimulation(options);
  const { honest, nodes, ends, checker, world } = simulation;
  const { manifest } = simulation.options.consortium;
  const pairs = (manifest.size * (manifest.size - 1)) / 2;
  let events = 0;
  for (const bank of nodes.keys()) simulation.allow(bank, PERIOD);
  const agreement = simulation.runUntil(() => {
    if (++events % PROGRESS_EVERY === 0) options.onProgress?.({ done: countCompleted(simulation), pairs });
    return simulation.hasEnded(PERIOD);
  });
  simulation.runUntil(() => simulation.hasEnded(PERIOD, [...nodes.keys()]), STRAGGLER_DELTAS);
  checker.expectConfirmed(PERIOD, honest);

  const seal = ends[honest[0]!]!.get(PERIOD)?.seal ?? null;
  const confirmed = seal ? manifest.banks.flatMap((_, bank) => confirmedPeers(seal, bank)).length / 2 : 0;
  const violations = [...checker.violations];
  return {
    manifest,
    agreement: agreement && seal !== null && !violations.some((each) => each.startsWith('agreement')),
    seal: seal && periodSealDocument(manifest, seal),
    parties: manifest.banks.map(({ id: name }, bank) => {
      const end = ends[bank]!.get(PERIOD) ?? null;
      const outcomes = end?.confirmed.map(({ outcome }) => outcome) ?? [];
      return { name, adversary: options.adversaries?.get(name) ?? null, outcomes, end };
    }),
    pairs: { confirmed, unconfirmed: pairs - confirmed },
    violations,
    traffic: world.traffic,
  };
}

async function createSimulation(options: SimulateMatchingOptions): Promise<MatchingSimulation> {
  expectKnownOptions(options, {
    schema: true,
    books: true,
    adversaries: true,
    faults: true,
    network: true,
    seed: true,
    onProgress: true,
  });
  const { schema, books, seed } = options;
  if (!(books instanceof Map) || books.size < 2 || books.size > MAX_BANKS)
    optionError('books', `is not a map with the rows of 2 to ${MAX_BANKS} parties`);
  const ids: string[] = [...books.keys()];
  const byzantine = byzantineParties(options, ids);
  const faults = options.faults ?? maxFaults(ids.length);
  expectTolerance(ids.length, faults);
  if (seed !== undefined) integerOption('seed', seed, 0, Number.MAX_SAFE_INTEGER);
  const network = networkPreset(options.network ?? 'synchronous', { banks: ids.length });
  const suite = memoisedSuite(await loadSuite());
  const random = new Random(seed ?? freshBytes());
  const consortium = createConsortium({
    name: schema.name,
    ids,
    faults,
    schema,
    suite,
    random: random.fork('consortium'),
    parameters: { delta: network.deltaMs },
    // The seeded generator is predictable, so an unseeded run must not derive its keys, and with them its salts, from it.
    keys: seed === undefined ? ids.map(() => freshKeys(suite.bls)) : undefined,
  });
  const bookkeepers = [...books.values()].map(singlePeriodBookkeeper);
  return new MatchingSimulation({ consortium, suite, network, random, bookkeepers, byzantine });
}

/** Returns the strategy of each Byzantine party, by its index. */
function byzantineParties(
  { adversaries = new Map() }: SimulateMatchingOptions,
  ids: readonly string[],
): Map<number, MatchingAdversary> {
  for (const [party, adversary] of adversaries) {
    if (!ids.includes(party)) optionError('adversaries', `names "${party}", which is not a party`);
    choiceOption('adversaries', adversary, MATCHING_ADVERSARIES);
  }
  if (adversaries.size === ids.length) optionError('adversaries', 'leaves no honest party');
  return new Map([...adversaries].map(([party, adversary]) => [ids.indexOf(party), adversary]));
}

/** Offers all rows, and carries nothing over. */
function singlePeriodBookkeeper(rows: readonly BookRow[]): Bookkeeper {
  const pairs = new Map<string, { rows: BookRow[]; manual: [] }>();
  for (const row of rows)
    if (!pairs.get(row.counterparty)?.rows.push(row))
      pairs.set(row.counterparty, { rows: [row], manual: [] });
  return { offer: () => pairs, store: () => {} };
}

/** Returns the number of pairs with a co-signed result. One that only one party has counts half. */
function countCompleted({ nodes, ends }: MatchingSimulation): number {
  let halves = 0;
  for (const [bank, node] of nodes)
    halves += (ends[bank]!.get(PERIOD)?.confirmed ?? node.status.completed).length;
  return Math.floor(halves / 2);
}
