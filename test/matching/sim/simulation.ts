/** Bilateral matching on a simulated network. Each party runs the real `MatchingBank` in the common host. */

import type { Suite } from '../../../src/consortium/signing/suite.js';
import { equalOrAbsent } from '../../../src/crypto/encoding/bytes.js';
import type { Book } from '../../../src/matching/core/book/book.js';
import { chainsIn } from '../../../src/matching/core/pair/chain.js';
import { readPairMessage } from '../../../src/matching/core/pair/messages.js';
import { pairResultDigest } from '../../../src/matching/core/pair/result.js';
import type { Consortium } from '../../../src/protocol/local/consortium.js';
import type { Random } from '../../../src/protocol/local/random.js';
import type { NetworkModel } from '../../../src/virtual/network.js';
import type { CrashPoint } from '../../../src/virtual/process.js';
import type { TraceEvent } from '../../../src/virtual/trace.js';
import { SILENT_NODE, World } from '../../../src/virtual/world.js';
import { MatchingNode, type StepFilter } from './matching-node.js';

/** All that a Byzantine party knows and can do. */
export interface PartyContext {
  /** The names of all parties, in the order of the manifest. */
  readonly names: readonly string[];
  readonly book: Book;
  readonly random: Random;
  /** Starts the honest state machine again from the store. */
  reopen(): void;
  /** Signs a digest with the party's identity key. */
  sign(digest: Uint8Array): Uint8Array;
}

/** A party that runs the honest state machine, and changes what it gets and sends. */
export interface ByzantineParty {
  /** Returns the filter of the party's steps, or null if it stays silent. */
  filterFor(context: PartyContext): StepFilter | null;
}

/** The options of a {@link MatchingSimulation}. Banks are named by their index in the manifest. */
export interface MatchingSimulationOptions {
  readonly consortium: Consortium;
  readonly suite: Suite;
  readonly network: NetworkModel;
  readonly random: Random;
  readonly books: readonly Book[];
  readonly byzantine: ReadonlyMap<number, ByzantineParty>;
  readonly crashes?: readonly CrashPoint[];
  readonly mayCrash?: () => boolean;
  /** Returns an observer of an honest bank's steps. */
  readonly observe?: (bank: number) => StepFilter;
  readonly onTrace?: (event: TraceEvent) => void;
}

/** The time in which a bank must be done with a reading on a timely network, in Δ: three attempts, and some more. */
const PATIENCE = 3000;

/** Returns the kind under which a message's bytes are counted. */
function labelOf(bytes: Uint8Array): string {
  const message = readPairMessage(bytes);
  if (message?.type !== 'numbered') return message?.type ?? 'malformed';
  return ['commitment', 'seed'][message.index] ?? 'exchange';
}

/** A consortium that matches day after day. */
export class MatchingSimulation {
  readonly world: World;
  /** The hosts of all banks but the silent ones. */
  readonly nodes = new Map<number, MatchingNode>();
  readonly honest: readonly number[];

  constructor(readonly options: MatchingSimulationOptions) {
    const { books, byzantine, network, random, onTrace } = options;
    this.honest = [...books.keys()].filter((bank) => !byzantine.has(bank));
    for (const bank of books.keys()) this.#addNode(bank);
    this.world = new World({
      nodes: books.map((_, bank) => this.nodes.get(bank) ?? SILENT_NODE),
      network,
      random: random.fork('network'),
      label: labelOf,
      ...(onTrace && { onTrace }),
    });
  }

  #addNode(index: number): void {
    const { consortium, suite, books, byzantine, crashes = [], mayCrash, observe } = this.options;
    const random = this.options.random.fork(`bank/${index}`);
    const book = books[index]!;
    const hostileFilter = byzantine.get(index)?.filterFor({
      names: books.map(({ bank }) => bank),
      book,
      random: random.fork('strategy'),
      reopen: () => this.nodes.get(index)!.reopen(),
      sign: (digest) => consortium.secrets[index]!.sign(digest, suite.identity),
    });
    if (hostileFilter === null) return;
    const node = new MatchingNode({
      bank: {
        manifest: consortium.manifest,
        suite,
        secrets: consortium.secrets[index]!,
        book,
      },
      filter: hostileFilter ?? observe?.(index) ?? ((_, step) => step()),
      random,
      crashes: crashes.filter(({ bank }) => bank === index),
      mayCrash,
    });
    this.nodes.set(index, node);
  }

  /** Tells a bank that its book has changed. */
  onReading(bank: number, day: number): void {
    const node = this.nodes.get(bank);
    if (node) this.world.inject(bank, node.onReading(day));
  }

  /** Whether all honest banks are done with their latest readings. */
  get isDone(): boolean {
    return this.honest.every((bank) => this.nodes.get(bank)!.isDone);
  }

  /** Runs until a condition holds, for at most this many Δ. Returns whether it holds. */
  runUntil(until: () => boolean, deltas = PATIENCE): boolean {
    const { world, options } = this;
    const ms = deltas * options.network.deltaMs;
    // A world's clock stops at its last event, so an empty one moves it to the end.
    world.after(ms, () => {});
    return world.run({ until, maxTimeMs: world.now + ms, maxEvents: Number.MAX_SAFE_INTEGER }) === 'done';
  }

  /**
   * Requires that every pair of honest banks has a result for their latest readings, and the same one at both.
   * @returns one message for each violation, which starts with the name of the guarantee and a colon
   */
  checkHonestPairs(): string[] {
    const books = new Map(
      this.honest.map((bank) => this.options.books[bank]!).map((book) => [book.bank, book]),
    );
    const lastOf = (bank: string, counterparty: string): Uint8Array | null => {
      const last = chainsIn(books.get(bank)!.store).get(counterparty)?.last;
      return last ? pairResultDigest(last.result) : null;
    };
    return this.honest.flatMap((index) => {
      const { bank } = this.options.books[index]!;
      return this.nodes.get(index)!.bank.pairs.flatMap(({ counterparty, problem }) => {
        if (!books.has(counterparty)) return [];
        if (problem) return `liveness: ${bank} has no result with ${counterparty} (${problem})`;
        const isSame = equalOrAbsent(lastOf(bank, counterparty), lastOf(counterparty, bank));
        return isSame ? [] : `agreement: ${bank} has another result than ${counterparty}`;
      });
    });
  }
}
