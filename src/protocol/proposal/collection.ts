import { equalBytes, fromHex, joinBytes, toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import {
  buildConflictTable,
  type ConflictRow,
  type ConflictTable,
  type Holdings,
  type TableRule,
} from '../../data/conflict/conflict.js';
import { SketchDecoder } from '../../data/sketch/sketch-decoder.js';
import { symbolsForBound } from '../../data/sketch/sketch-estimate.js';
import { SketchItems } from '../../data/sketch/sketch-items.js';
import type { KeyedRecords } from '../dispersal/own-data.js';
import type { VersionDifferences } from '../dispersal/records-digest.js';
import { hashSymbols } from '../wire/requests.js';
import type { SketchPart } from '../wire/view-messages.js';
import { rowsWithHiddenVersion } from './column.js';
import type { SignedCommitment } from './commitment.js';
import { maxFirstSymbols } from './first-symbols.js';
import {
  estimateDifferingKeys,
  furtherSymbols,
  MAX_PARTS,
  observedDifference,
  shouldSendList,
} from './further-symbols.js';
import type { NonAttester } from './silent-input.js';

/** One bank's sketch, as far as the leader has decoded it. */
interface BankSketch {
  readonly commitment: SignedCommitment;
  /**
   * Part 0, with which the bank signed for its records; null for the leader and for banks included by
   * request.
   */
  readonly sketch: SketchPart | null;
  readonly decoder: SketchDecoder;
  /** The number of further parts that were requested. */
  parts: number;
  /** The number of symbols that the last requested part must have. */
  due: number;
  /** The number of symbols in all requested parts together. */
  further: number;
  /** Whether the last part was already outstanding when the leader's timer last fired. */
  overdue: boolean;
  /**
   * The differences from the leader's records by key id in hex: the bank's version, or null if it lacks the
   * key. Null until decoded.
   */
  differences: VersionDifferences | null;
}

/** The items that only the leader has, and those that only the other bank has. */
type ItemDifference = Pick<SketchDecoder, 'localOnly' | 'remoteOnly'>;

/** The result of adding a bank's symbols. */
export type SketchProgress =
  | { readonly state: 'decoded' }
  /**
   * The leader must request part `part`, and reveal its own symbols `from … from + count − 1` in the request.
   */
  | { readonly state: 'need-symbols'; readonly part: number; readonly from: number; readonly count: number }
  /** The bank differs on too many keys: at least `keys`. */
  | { readonly state: 'too-different'; readonly keys: number }
  | { readonly state: 'undecodable' };

/**
 * The leader's side of set reconciliation in one view. It decodes each bank's sketch against its own records,
 * and builds the conflict table from the differences.
 */
export class SketchCollector {
  readonly #sketches = new Map<number, BankSketch>();
  readonly #undecodable = new Set<number>();

  constructor(
    private readonly options: {
      readonly self: number;
      readonly own: KeyedRecords;
      readonly maxDifferences: number;
    },
  ) {}

  /** The banks whose differences from the leader are known, ascending. */
  get decoded(): number[] {
    return [...this.#sketches]
      .filter(([, answer]) => answer.differences !== null)
      .map(([bank]) => bank)
      .sort((a, b) => a - b);
  }

  /** The number of banks that have answered, decoded or not. */
  get answered(): number {
    return this.#sketches.size;
  }

  /** Whether no bank that answered is still expected to send symbols. */
  get settled(): boolean {
    return [...this.#sketches].every(([bank, a]) => a.differences !== null || this.#undecodable.has(bank));
  }

  /** Returns the commitment of a bank that has answered. */
  commitment(bank: number): SignedCommitment | undefined {
    return this.#sketches.get(bank)?.commitment;
  }

  /** Adds the leader's own commitment, with no differences. */
  addOwn(commitment: SignedCommitment): void {
    this.#sketches.set(this.options.self, this.#newSketch(commitment, null, new Map()));
  }

  /** Adds a bank's commitment and the first part of its sketch. The caller has verified both signatures. */
  add(bank: number, commitment: SignedCommitment, sketch: SketchPart): SketchProgress {
    if (this.#sketches.has(bank)) return { state: 'undecodable' };
    const answer = this.#newSketch(commitment, sketch, null);
    this.#sketches.set(bank, answer);
    return this.#decode(bank, answer, sketch.symbols);
  }

  /** Adds a further part of a sketch. Returns null if it is not the part that was requested. */
  addMore(bank: number, part: number, symbols: Uint8Array): SketchProgress | null {
    const answer = this.#sketches.get(bank);
    if (answer?.parts !== part || answer.differences || this.#undecodable.has(bank)) return null;
    if (shouldSendList(answer.further, answer.commitment.records))
      return this.#compare(bank, answer, symbols);
    return this.#decode(bank, answer, symbols);
  }

  /**
   * Called when the leader's timer fires. Returns whether to keep waiting, which it does only for parts
   * requested since the timer last fired.
   */
  wait(): boolean {
    let waiting = false;
    for (const [bank, answer] of this.#sketches) {
      if (answer.differences !== null || this.#undecodable.has(bank)) continue;
      waiting ||= !answer.overdue;
      answer.overdue = true;
    }
    return waiting;
  }

  #newSketch(
    commitment: SignedCommitment,
    sketch: SketchPart | null,
    differences: VersionDifferences | null,
  ): BankSketch {
    const { own, maxDifferences } = this.options;
    const decoder = new SketchDecoder(own.sketch, symbolsForBound(maxDifferences));
    return { commitment, sketch, decoder, parts: 0, due: 0, further: 0, overdue: false, differences };
  }

  #decode(bank: number, answer: BankSketch, symbols: Uint8Array): SketchProgress {
    const { decoder } = answer;
    const before = decoder.received;
    try {
      decoder.add(symbols);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      return this.#giveUp(bank);
    }
    // Symbol 0 counts all records. A sketch with another count than the commitment's is not of the committed
    // dataset.
    if (decoder.remoteCount !== answer.commitment.records) return this.#giveUp(bank);
    if (answer.parts > 0 && decoder.received !== before + answer.due) return this.#giveUp(bank);
    if (decoder.complete) return this.#found(bank, answer, decoder);
    // The leader reveals as many symbols as it received, so without this bound the sender could choose how
    // many.
    const most = maxFirstSymbols(answer.commitment.records);
    if (answer.parts === 0 && decoder.received > most) return this.#giveUp(bank);
    const seen = observedDifference(decoder);
    const count = furtherSymbols(seen, this.options.maxDifferences);
    if (count === null) return this.#tooDifferent(bank, estimateDifferingKeys(seen));
    if (answer.parts === MAX_PARTS) return this.#giveUp(bank);
    answer.parts++;
    answer.due = count;
    answer.further += count;
    answer.overdue = false;
    const from = answer.parts === 1 ? 0 : before;
    return { state: 'need-symbols', part: answer.parts, from, count: decoder.received - from };
  }

  /**
   * Computes the differences from a bank's full list of items, which it sends when symbols would be longer.
   */
  #compare(bank: number, answer: BankSketch, list: Uint8Array): SketchProgress {
    const own = this.options.own.sketch.items;
    const theirs = SketchItems.fromList(own.key, list, answer.commitment.records);
    if (!theirs) return this.#giveUp(bank);
    return this.#found(bank, answer, { localOnly: own.without(theirs), remoteOnly: theirs.without(own) });
  }

  #found(bank: number, answer: BankSketch, apart: ItemDifference): SketchProgress {
    const differences = differencesOf(apart);
    if (!differences) return this.#giveUp(bank);
    if (differences.size > this.options.maxDifferences) return this.#tooDifferent(bank, differences.size);
    // If the bank does not attest, its column is checked against this digest. With a wrong digest no bank
    // could vote for the draft.
    const { records } = answer.sketch!;
    if (!records || !equalBytes(this.options.own.digest.of(differences).digest, records))
      return this.#giveUp(bank);
    answer.differences = differences;
    return { state: 'decoded' };
  }

  #tooDifferent(bank: number, keys: number): SketchProgress {
    this.#undecodable.add(bank);
    return { state: 'too-different', keys };
  }

  #giveUp(bank: number): SketchProgress {
    this.#undecodable.add(bank);
    return { state: 'undecodable' };
  }

  /**
   * Removes the input that differs most from the leader, never the leader itself. Returns the others, and the
   * number of keys on which the removed one differs.
   */
  withoutMostDifferent(inputs: readonly number[]): { readonly others: number[]; readonly most: number } {
    const count = (bank: number): number => this.#sketches.get(bank)!.differences!.size;
    const candidates = inputs.filter((bank) => bank !== this.options.self);
    const furthest = candidates.reduce((a, b) => (count(b) > count(a) ? b : a));
    return { others: inputs.filter((bank) => bank !== furthest), most: count(furthest) };
  }

  /** Replaces what is known about a bank with the contents of its inclusion request. */
  include(commitment: SignedCommitment, differences: VersionDifferences): void {
    this.#sketches.set(commitment.bank, this.#newSketch(commitment, null, differences));
    this.#undecodable.delete(commitment.bank);
  }

  /**
   * Returns the proof that stands in for an input's missing attestation.
   * @param rows the rows of the draft's conflict table
   * @param place the bank's position among the inputs
   * @param sketch signs the leader's own part 0, in case the leader is the non-attesting bank
   */
  nonAttester(
    bank: number,
    rows: readonly ConflictRow[],
    place: number,
    sketch: () => SketchPart,
  ): NonAttester {
    const { differences, sketch: shown } = this.#sketches.get(bank)!;
    const { records, symbols, signature } = shown ?? sketch();
    const versions = [...rowsWithHiddenVersion(rows, place)].map(({ id }) => {
      const name = toHex(id);
      return differences!.get(name) ?? this.options.own.find(name)!.version;
    });
    return {
      bank,
      records: records!,
      symbols: hashSymbols(symbols),
      signature,
      versions: joinBytes(versions),
    };
  }

  /**
   * Builds the conflict table of these inputs, which must all be decoded. A bank has the leader's version of
   * every key that is not among its differences.
   */
  table(inputs: readonly number[], rule: TableRule): ConflictTable {
    const ids = new Set<string>();
    for (const bank of inputs) for (const id of this.#sketches.get(bank)!.differences!.keys()) ids.add(id);
    const holdings: [Uint8Array, Holdings][] = [];
    for (const id of ids) {
      const own = this.options.own.find(id)?.version ?? null;
      const held = inputs.map((bank) => {
        const difference = this.#sketches.get(bank)!.differences!.get(id);
        return difference === undefined ? own : difference;
      });
      holdings.push([fromHex(id), held]);
    }
    return buildConflictTable(inputs.length, holdings, rule);
  }
}

/**
 * Indexes decoded differences by key id. Returns null if the bank has two versions of one key, which no
 * honest bank does.
 */
function differencesOf({ localOnly, remoteOnly }: ItemDifference): Map<string, Uint8Array | null> | null {
  const differences = new Map<string, Uint8Array | null>();
  for (const item of localOnly) differences.set(toHex(item.subarray(0, 8)), null);
  const seen = new Set<string>();
  for (const item of remoteOnly) {
    const id = toHex(item.subarray(0, 8));
    if (seen.has(id)) return null;
    seen.add(id);
    differences.set(id, item.subarray(8));
  }
  return differences;
}
