/** One period of bilateral matching among simulated nodes, with their keys, messages and signatures. */

import { loadSuite } from '../../../src/consortium/manifest/load-suite.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { Book } from '../../../src/matching/core/book/book.js';
import { unreportedResults } from '../../../src/matching/core/pair/chain.js';
import {
  type Consortium,
  createConsortium,
  freshBytes,
  keysFrom,
} from '../../../src/protocol/local/consortium.js';
import { dryRunSecrets } from '../../../src/protocol/local/dry-run-secrets.js';
import { memoisedSuite } from '../../../src/protocol/local/memoised-suite.js';
import { Random } from '../../../src/protocol/local/random.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { type ByzantineParty, MatchingSimulation } from './simulation.js';
import type { SimulatedMatching } from './types.js';

/** The time that Byzantine parties get to finish after the honest ones, in Δ. */
const STRAGGLER_DELTAS = 20;

/** The options of {@link matchBooks}. */
export interface MatchBooksOptions {
  /** A schema with `matching` rules. */
  readonly schema: Schema;
  /** The manifest and the keys, with the parties in the order of the books. By default each run has new ones. */
  readonly consortium?: Consortium;
  /** The Byzantine parties, by the indexes of their books. */
  readonly byzantine?: ReadonlyMap<number, ByzantineParty> | undefined;
  /** Makes the run repeatable, and its keys and salts known to anyone who knows the seed. By default they are random. */
  readonly seed?: number | undefined;
}

/** Runs the next period of each pair of these books, and returns all results that are not yet reported. */
export async function matchBooks(
  books: readonly Book[],
  day: number,
  options: MatchBooksOptions,
): Promise<SimulatedMatching> {
  return resultsOf(await runPeriod(books, day, options));
}

/** Runs the next period of each pair. Under a new manifest the chains go on as they do after a rotation of keys. */
export async function runPeriod(
  books: readonly Book[],
  day: number,
  options: MatchBooksOptions,
): Promise<MatchingSimulation> {
  const simulation = await createSimulation(books, options);
  const { nodes } = simulation;
  for (const bank of nodes.keys()) simulation.onReading(bank, day);
  simulation.runUntil(() => simulation.isDone);
  simulation.runUntil(() => [...nodes.values()].every(({ isDone }) => isDone), STRAGGLER_DELTAS);
  return simulation;
}

/** Collects the results after {@link runPeriod}. */
export function resultsOf(simulation: MatchingSimulation): SimulatedMatching {
  const { books, consortium } = simulation.options;
  const { manifest } = consortium;
  const pairs = (books.length * (books.length - 1)) / 2;
  const violations = simulation.checkHonestPairs();
  const confirmed = countConfirmed(simulation);
  return {
    manifest,
    agreement: violations.length === 0,
    parties: books.map((book) => ({ name: book.bank, book, coSigned: unreportedResults(book) })),
    pairs: { confirmed, unconfirmed: pairs - confirmed },
    violations,
    traffic: simulation.world.traffic,
  };
}

async function createSimulation(
  books: readonly Book[],
  options: MatchBooksOptions,
): Promise<MatchingSimulation> {
  const { schema, seed, byzantine = new Map() } = options;
  const ids = books.map(({ bank }) => bank);
  const network = networkPreset('synchronous', { banks: ids.length });
  const suite = memoisedSuite(await loadSuite());
  const random = new Random(seed ?? freshBytes());
  const consortium =
    options.consortium ??
    createConsortium({
      name: schema.name,
      ids,
      faults: maxFaults(ids.length),
      schema,
      suite,
      random: random.fork('consortium'),
      parameters: { delta: network.deltaMs },
      // The seeded generator is predictable, so an unseeded run must not derive its keys, and with them its salts, from it.
      keys: seed === undefined ? ids.map(() => keysFrom(suite.bls, dryRunSecrets(freshBytes()))) : undefined,
    });
  return new MatchingSimulation({
    consortium,
    suite,
    network,
    random,
    books,
    byzantine,
  });
}

/** Returns the number of pairs whose two banks both have a result for their reading. */
function countConfirmed({ nodes, options }: MatchingSimulation): number {
  const partners = new Map<string, Set<string>>();
  let count = 0;
  for (const [index, node] of nodes) {
    const { bank } = options.books[index]!;
    const names = node.bank.pairs.flatMap(({ counterparty, problem }) => (problem ? [] : counterparty));
    count += names.filter((name) => partners.get(name)?.has(bank)).length;
    partners.set(bank, new Set(names));
  }
  return count;
}
