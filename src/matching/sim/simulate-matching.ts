/** One period of bilateral matching in this process, for `concordat match`. */

import { loadSuite } from '../../consortium/manifest/load-suite.js';
import { MAX_BANKS } from '../../consortium/manifest/manifest.js';
import { expectTolerance, maxFaults } from '../../consortium/manifest/quorum.js';
import { matchingRules } from '../../data/matching-rules/compile.js';
import { choiceOption, expectKnownOptions, integerOption, optionError } from '../../data/option-error.js';
import { type Consortium, createConsortium, freshBytes, keysFrom } from '../../protocol/local/consortium.js';
import { dryRunSecrets } from '../../protocol/local/dry-run-secrets.js';
import { memoisedSuite } from '../../protocol/local/memoised-suite.js';
import { Random } from '../../protocol/local/random.js';
import { networkPreset } from '../../sim/network/presets.js';
import { Book } from '../core/book/book.js';
import { MemoryBookStore } from '../core/book/store.js';
import { unreportedResults } from '../core/pair/chain.js';
import { pairResultDocument } from '../core/pair/document.js';
import { MatchingSimulation } from './simulation.js';
import {
  MATCHING_ADVERSARIES,
  type MatchingAdversary,
  type SimulatedMatching,
  type SimulateMatchingOptions,
} from './types.js';

/** The number of events between two reports of progress. */
const PROGRESS_EVERY = 1000;
/** The time that Byzantine parties get to finish after the honest ones, in Δ. */
const STRAGGLER_DELTAS = 20;

/**
 * Runs one period of bilateral matching for each pair of parties in this process, with real keys and signatures, on a
 * simulated network. Any number of parties may be Byzantine: each costs only its own pairs.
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
  expectKnownOptions(options, {
    schema: true,
    books: true,
    adversaries: true,
    faults: true,
    network: true,
    seed: true,
    onProgress: true,
  });
  if (!(options.books instanceof Map)) optionError('books', 'is not a map with the rows of each party');
  const books = [...options.books].map(([name, rows]) => {
    const book = new Book(matchingRules(options.schema), name, new MemoryBookStore('one-period'));
    book.import({ kind: 'full', rows, digest: '', day: 0 });
    return book;
  });
  return matchBooks(books, 0, options);
}

/** The options of {@link matchBooks}. */
export interface MatchBooksOptions extends Omit<SimulateMatchingOptions, 'books'> {
  /** The manifest and the keys, with the parties in the order of the books. By default each run has new ones. */
  readonly consortium?: Consortium;
}

/** Runs the next period of each pair of these books, and returns all results that are not yet reported. */
export async function matchBooks(
  books: readonly Book[],
  day: number,
  options: MatchBooksOptions,
): Promise<SimulatedMatching> {
  return resultsOf(await runPeriod(books, day, options), options);
}

/** Runs the next period of each pair. Under a new manifest the chains go on as they do after a rotation of keys. */
export async function runPeriod(
  books: readonly Book[],
  day: number,
  options: MatchBooksOptions,
): Promise<MatchingSimulation> {
  const simulation = await createSimulation(books, options);
  const { nodes } = simulation;
  const pairs = (books.length * (books.length - 1)) / 2;
  let events = 0;
  for (const bank of nodes.keys()) simulation.onReading(bank, day);
  simulation.runUntil(() => {
    if (++events % PROGRESS_EVERY === 0) options.onProgress?.({ done: countConfirmed(simulation), pairs });
    return simulation.isDone;
  });
  simulation.runUntil(() => [...nodes.values()].every(({ isDone }) => isDone), STRAGGLER_DELTAS);
  return simulation;
}

/** Collects the results after {@link runPeriod}. */
export function resultsOf(
  simulation: MatchingSimulation,
  options: Pick<MatchBooksOptions, 'adversaries'> = {},
): SimulatedMatching {
  const { nodes, world } = simulation;
  const { books, consortium } = simulation.options;
  const { manifest } = consortium;
  const pairs = (books.length * (books.length - 1)) / 2;
  const violations = simulation.checkHonestPairs();
  const confirmed = countConfirmed(simulation);
  return {
    manifest,
    agreement: violations.length === 0,
    parties: books.map((book, bank) => {
      const coSigned = unreportedResults(book);
      return {
        name: book.bank,
        adversary: options.adversaries?.get(book.bank) ?? null,
        results: coSigned.map((pair) => pairResultDocument(book.rules, pair)),
        book,
        coSigned,
        statuses: nodes.get(bank)?.bank.pairs ?? [],
      };
    }),
    pairs: { confirmed, unconfirmed: pairs - confirmed },
    violations,
    traffic: world.traffic,
  };
}

async function createSimulation(
  books: readonly Book[],
  options: MatchBooksOptions,
): Promise<MatchingSimulation> {
  const { schema, seed } = options;
  if (books.length < 2 || books.length > MAX_BANKS)
    optionError('books', `is not a map with the rows of 2 to ${MAX_BANKS} parties`);
  const ids = books.map(({ bank }) => bank);
  const byzantine = byzantineParties(options, ids);
  const faults = options.faults ?? maxFaults(ids.length);
  expectTolerance(ids.length, faults);
  if (seed !== undefined) integerOption('seed', seed, 0, Number.MAX_SAFE_INTEGER);
  const network = networkPreset(options.network ?? 'synchronous', { banks: ids.length });
  const suite = memoisedSuite(await loadSuite());
  const random = new Random(seed ?? freshBytes());
  const consortium =
    options.consortium ??
    createConsortium({
      name: schema.name,
      ids,
      faults,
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
    conclusions: new Map(),
  });
}

/** Returns the strategy of each Byzantine party, by its index. */
function byzantineParties(
  { adversaries = new Map() }: MatchBooksOptions,
  ids: readonly string[],
): Map<number, MatchingAdversary> {
  for (const [party, adversary] of adversaries) {
    if (!ids.includes(party)) optionError('adversaries', `names "${party}", which is not a party`);
    choiceOption('adversaries', adversary, MATCHING_ADVERSARIES);
  }
  if (adversaries.size === ids.length) optionError('adversaries', 'leaves no honest party');
  return new Map([...adversaries].map(([party, adversary]) => [ids.indexOf(party), adversary]));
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
