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

/** One bank's answer to an Open, as far as the leader has decoded it. */
interface BankSketch {
  readonly commitment: SignedCommitment;
  /** The first part of its sketch, by which it signed for its records; null of the leader, and where its amendment does. */
  readonly sketch: SketchPart | null;
  readonly decoder: SketchDecoder;
  /** Parts of its sketch that were asked for. */
  parts: number;
  /** Symbols that the last of them must have. */
  due: number;
  /** Symbols of all of them together. */
  further: number;
  /** Whether that one was due already when the leader's time ran out before. */
  overdue: boolean;
  /** Differences from the leader's own records by key id (hex): the bank's version, or null where it lacks the key. */
  differences: VersionDifferences | null;
}

/** The items that only the leader has, and those that only a bank has. */
type ItemDifference = Pick<SketchDecoder, 'localOnly' | 'remoteOnly'>;

/** What became of the symbols a bank sent. */
export type SketchProgress =
  | { readonly state: 'decoded' }
  /** Part `part` is to be asked for, by showing the leader's own symbols `from … from + count − 1`. */
  | { readonly state: 'need-symbols'; readonly part: number; readonly from: number; readonly count: number }
  /** It differs on more keys than it may, on so many at least. */
  | { readonly state: 'too-different'; readonly keys: number }
  | { readonly state: 'undecodable' };

/**
 * The leader's side of one view: it collects commitments and sketches, decodes each against its own records, and knows
 * the differences between all of them.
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

  /** Banks whose records are known relative to the leader's own, ascending. */
  get decoded(): number[] {
    return [...this.#sketches]
      .filter(([, answer]) => answer.differences !== null)
      .map(([bank]) => bank)
      .sort((a, b) => a - b);
  }

  /** Banks that answered, decoded or not. */
  get answered(): number {
    return this.#sketches.size;
  }

  /** Whether no bank that answered is still expected to send symbols. */
  get settled(): boolean {
    return [...this.#sketches].every(([bank, a]) => a.differences !== null || this.#undecodable.has(bank));
  }

  /** The commitment of a bank that answered. */
  commitment(bank: number): SignedCommitment | undefined {
    return this.#sketches.get(bank)?.commitment;
  }

  /** Takes the leader's own commitment: it differs from itself in nothing. */
  addOwn(commitment: SignedCommitment): void {
    this.#sketches.set(this.options.self, this.#newSketch(commitment, null, new Map()));
  }

  /** Takes a bank's commitment and the first part of its sketch. The caller has verified both signatures. */
  add(bank: number, commitment: SignedCommitment, sketch: SketchPart): SketchProgress {
    if (this.#sketches.has(bank)) return { state: 'undecodable' };
    const answer = this.#newSketch(commitment, sketch, null);
    this.#sketches.set(bank, answer);
    return this.#decode(bank, answer, sketch.symbols);
  }

  /** Takes a part of the sketch; null when it is not the one that is due. */
  addMore(bank: number, part: number, symbols: Uint8Array): SketchProgress | null {
    const answer = this.#sketches.get(bank);
    if (answer?.parts !== part || answer.differences || this.#undecodable.has(bank)) return null;
    if (shouldSendList(answer.further, answer.commitment.records))
      return this.#compare(bank, answer, symbols);
    return this.#decode(bank, answer, symbols);
  }

  /**
   * The leader's time has run out. Returns whether it goes on waiting: for parts that it has asked for since its time ran
   * out last. Who does not give one in time is waited for no longer.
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
    // Symbol 0 counts all records: a sketch of another number of records than was committed to is not the commitment's.
    if (decoder.remoteCount !== answer.commitment.records) return this.#giveUp(bank);
    if (answer.parts > 0 && decoder.received !== before + answer.due) return this.#giveUp(bank);
    if (decoder.complete) return this.#found(bank, answer, decoder);
    // The leader shows as many of its own: who sent more than it may would choose how many.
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

  /** All items of a bank, in place of symbols that would be longer. */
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
    // Should it fall silent, its column is checked against this digest: of another one, nobody could vouch for it.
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
   * These inputs without the one that differs most from the leader, which itself always stays, and in how many keys that
   * one differs.
   */
  withoutMostDifferent(inputs: readonly number[]): { readonly others: number[]; readonly most: number } {
    const count = (bank: number): number => this.#sketches.get(bank)!.differences!.size;
    const candidates = inputs.filter((bank) => bank !== this.options.self);
    const furthest = candidates.reduce((a, b) => (count(b) > count(a) ? b : a));
    return { others: inputs.filter((bank) => bank !== furthest), most: count(furthest) };
  }

  /** Takes what a bank that was left out says of its records, in place of what was known of it. */
  include(commitment: SignedCommitment, differences: VersionDifferences): void {
    this.#sketches.set(commitment.bank, this.#newSketch(commitment, null, differences));
    this.#undecodable.delete(commitment.bank);
  }

  /**
   * What stands for an input that answered and does not attest.
   * @param rows of the draft's table
   * @param place of the bank among its inputs
   * @param sketch what the leader signs for its own records, should it have to stand for itself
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
   * The conflict table of these inputs, each of which must be decoded. Any bank's version under a key is the leader's
   * own unless its differences say otherwise.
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

/** Differences by key id; null when one bank shows two versions of a key, which no honest one does. */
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
