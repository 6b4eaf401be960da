/**
 * The row exchange, in which each bank of a pair learns the other's rows, for bytes in proportion to their difference.
 *
 * The bank with fewer rows is the **opener**. It describes its rows by the symbols of a rateless sketch, by a list of
 * ids, or in full. The **responder** asks for `more` until it knows which rows are common, and then sends the
 * `difference`. The opener ends with the `rest` of its rows. A field that often differs is left out of the ids, and
 * travels as a **column** of the common rows.
 *
 * Nothing rests on the ids or on the other bank's honesty: each bank checks the rows that it has put together against
 * the other's commitment. Rounds, symbols and decompressed bytes are bounded by the committed sizes.
 */

import { bitmapCodec } from '../../../crypto/encoding/bitmap.js';
import { equalBytes, joinBytes } from '../../../crypto/encoding/bytes.js';
import { compress } from '../../../crypto/encoding/compression.js';
import { decompress } from '../../../crypto/encoding/decompression.js';
import {
  bytes,
  type Decoded,
  decode,
  encode,
  fixed,
  list,
  Reader,
  restricted,
  struct,
  u32,
  union,
  varint,
  Writer,
} from '../../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../../crypto/encoding/error.js';
import type { MatchingRules } from '../../../data/matching-rules/rules.js';
import type { Value } from '../../../data/schema/value.js';
import { SketchDecoder } from '../../../data/sketch/sketch-decoder.js';
import { compareRows, otherSide, pick } from '../rows.js';
import { sortRows } from '../sort-rows.js';
import type { BothSides, SharedRow } from '../types.js';
import {
  type Counts,
  chooseColumns,
  chooseDescription,
  firstGuess,
  MAX_SAMPLE,
  sampleSize,
  symbolLimit,
} from './plan.js';
import { commitRows, patchRows, type RowCommitment, readColumns, writeColumns } from './row-codec.js';
import {
  compareSample,
  ExchangeKeys,
  ID_BYTES,
  looseFields,
  RowIds,
  type SampledRow,
  sampleRows,
} from './row-ids.js';

/**
 * The reason why an exchange fails: a message is invalid or out of turn, or the rows are not those of the other bank's
 * commitment. Between honest banks with n rows, colliding ids cause a failure with a probability of about n²/2^64.
 */
export type ExchangeFailure = 'malformed' | 'wrong-rows';

/** The inputs of a {@link RowExchange}. */
export interface RowExchangeOptions {
  readonly rules: MatchingRules;
  /** The side of this bank. */
  readonly side: keyof BothSides<unknown>;
  /** This bank's rows, in canonical order. */
  readonly rows: readonly SharedRow[];
  /** The commitments of both banks. The caller has checked the other's `count` and `bytes` against its limits. */
  readonly commitments: BothSides<RowCommitment>;
  /** The seeds under which the banks have committed, as revealed. */
  readonly seeds: BothSides<Uint8Array>;
}

/** The outcome of one step. After `done` or `failed`, the exchange must get no more messages. */
export type ExchangeStep =
  /** The bank sends `send`, if there is one, and waits for the next message. */
  | { readonly type: 'waiting'; readonly send: Uint8Array | null }
  /** The other bank's rows, in canonical order, match its commitment. It still needs `send`, if there is one. */
  | { readonly type: 'done'; readonly send: Uint8Array | null; readonly rows: readonly SharedRow[] }
  | { readonly type: 'failed'; readonly reason: ExchangeFailure };

/** The most messages that one bank sends in an exchange. */
export const MAX_EXCHANGE_MESSAGES = 8;

/** Returns an upper bound on the length of a message between banks with these commitments. */
export function maxExchangeMessageBytes({ first, second }: BothSides<RowCommitment>): number {
  return 2 * Math.max(first.bytes, second.bytes) + 16 * Math.max(first.count, second.count) + 65_536;
}

/** Returns the codec of the messages. `limit` bounds each list of bytes. */
export function exchangeMessageCodec(rules: MatchingRules, limit: number) {
  const loose = looseFields(rules);
  const body = bytes(limit, 'body');
  const description = struct<{ columns: number[]; body: Uint8Array }>({
    columns: restricted(bitmapCodec(rules.fields.length), 'columns', (fields) =>
      fields.every((field) => loose.includes(field)),
    ),
    body,
  });
  const sampled = struct<SampledRow>({ prefix: u32, fingerprints: fixed(loose.length) });
  return union({
    /** The next symbols of the opener's sketch, or the first ones if the columns have changed. */
    symbols: description,
    /** The opener's ids, in the order of its rows. */
    ids: description,
    /** The opener's rows, compressed. */
    rows: description,
    /** The responder's estimate of the number of differences, and perhaps a sample of its rows. */
    more: struct({ differences: varint, sample: list(sampled, MAX_SAMPLE, 'sample') }),
    /** Compressed: the rows that the responder lacks, the rows that only it has, and its columns. */
    difference: struct({ body }),
    /** Compressed: the rows that the responder lacks, and the values in which the opener's columns differ. */
    rest: struct({ body }),
  });
}

type Message = Decoded<ReturnType<typeof exchangeMessageCodec>>;
type Description = Extract<Message, { columns: number[] }>;

function fail(reason: ExchangeFailure): never {
  throw new ConcordatError({ code: 'EXCHANGE_FAILED', reason }, `the row exchange failed: ${reason}`);
}

/**
 * One bank's side of a row exchange. The caller calls `start` once, and then `receive` with each of the other
 * bank's messages, once and in order. Either bank may be the one that sends first, and an exchange can be done
 * without any message. It is deterministic, so replaying the received messages restores it after a crash.
 */
export class RowExchange {
  readonly #options: RowExchangeOptions;
  readonly #theirs: RowCommitment;
  readonly #isOpener: boolean;
  readonly #counts: Counts;
  readonly #limit: number;
  readonly #keys: ExchangeKeys;
  readonly #codec: ReturnType<typeof exchangeMessageCodec>;
  /** The type of the last message that this bank has sent, and the number of its messages. */
  #last: Message['type'] | null = null;
  #sent = 0;
  /** This bank's ids under the current columns. */
  #ids: RowIds | null = null;
  /** The opener's number of symbols sent under these columns, and the responder's decoder of them. */
  #symbols = 0;
  #decoder: SketchDecoder | null = null;
  #hasSampled = false;
  /** The indexes of the responder's rows that the opener lacks. */
  #extra: readonly number[] = [];

  constructor(options: RowExchangeOptions) {
    const { rules, side, commitments, seeds } = options;
    const opener = commitments.first.count <= commitments.second.count ? 'first' : 'second';
    this.#options = options;
    this.#theirs = commitments[otherSide(side)];
    this.#isOpener = side === opener;
    this.#counts = { opener: commitments[opener].count, responder: commitments[otherSide(opener)].count };
    this.#limit = maxExchangeMessageBytes(commitments);
    this.#keys = new ExchangeKeys(seeds);
    this.#codec = exchangeMessageCodec(rules, this.#limit);
  }

  /** Starts the exchange. It never throws. */
  start(): ExchangeStep {
    return this.#guard(() => {
      const { rows, side, seeds, commitments } = this.#options;
      // A bank that copies this bank's root, and then its seed, would claim the same rows without knowing them.
      if (equalBytes(seeds.first, seeds.second)) fail('wrong-rows');
      if (commitments[side].bytes === this.#theirs.bytes && this.#areTheirs(rows))
        return { type: 'done', send: null, rows };
      if (this.#counts.opener > 0)
        return {
          type: 'waiting',
          send: this.#isOpener ? this.#describe([], firstGuess(this.#counts)) : null,
        };
      // An opener without rows need not say so.
      if (!this.#isOpener) return this.#answerRows([], []);
      this.#useColumns([]);
      this.#last = 'rows';
      return { type: 'waiting', send: null };
    });
  }

  /** Handles the next untrusted message. It never throws. */
  receive(bytes: Uint8Array): ExchangeStep {
    return this.#guard(() => {
      const message = decode(this.#codec, bytes);
      const last = this.#last;
      if (this.#isOpener) {
        if (message.type === 'difference') return this.#onDifference(message.body);
        if (message.type === 'more' && last === 'symbols') return this.#onMore(message);
      } else if (last === 'difference') {
        if (message.type === 'rest') return this.#onRest(message.body);
      } else if ('columns' in message) return this.#onDescription(message);
      return fail('malformed');
    });
  }

  #guard(step: () => ExchangeStep): ExchangeStep {
    try {
      return step();
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      const isOwn = error.code === 'EXCHANGE_FAILED';
      return { type: 'failed', reason: isOwn ? (error.detail.reason as ExchangeFailure) : 'malformed' };
    }
  }

  // The opener.

  #describe(columns: number[], differences: number): Uint8Array {
    const { rules, rows } = this.#options;
    const ids = this.#useColumns(columns);
    // The last two messages are kept for a description that cannot fail, and for the rest.
    const sent = this.#sent < MAX_EXCHANGE_MESSAGES - 2 ? this.#symbols : null;
    const choice = chooseDescription(rules, rows, { counts: this.#counts, columns, differences, sent });
    if (choice === 'ids') return this.#send({ type: 'ids', columns, body: ids.bytes });
    if (choice === 'rows') {
      const writer = new Writer();
      writeColumns(writer, rules, rows);
      return this.#send({ type: 'rows', columns, body: compress(writer.view()) });
    }
    const body = ids.sketch.symbols(this.#symbols, choice);
    this.#symbols += choice;
    return this.#send({ type: 'symbols', columns, body });
  }

  #onMore({ differences, sample }: Extract<Message, { type: 'more' }>): ExchangeStep {
    const { rules, rows } = this.#options;
    if (sample.length > 0) {
      if (this.#hasSampled) fail('malformed');
      this.#hasSampled = true;
      const chosen = chooseColumns(rules, rows, this.#counts, compareSample(rules, this.#keys, rows, sample));
      if (chosen.columns.length > 0)
        return { type: 'waiting', send: this.#describe(chosen.columns, chosen.differences) };
    }
    return { type: 'waiting', send: this.#describe(this.#ids!.columns, differences) };
  }

  #onDifference(body: Uint8Array): ExchangeStep {
    const { rules, rows } = this.#options;
    const ids = this.#ids!;
    const reader = new Reader(decompress(body, this.#limit));
    const lacking =
      this.#last === 'symbols'
        ? ids
            .find(joinBytes(list(fixed(ID_BYTES), rows.length, 'ids').read(reader)))
            .map((index) => index ?? fail('malformed'))
        : bitmapCodec(rows.length).read(reader);
    // A repeated id would make this bank send one row many times.
    if (new Set(lacking).size < lacking.length) fail('malformed');
    const own = this.#rowsWithColumns(lacking);
    const extra = this.#readRows(reader, this.#theirs.count - rows.length + lacking.length);
    const common = readColumns(
      reader,
      rules,
      own.map((row) => row.slice()),
      ids.columns,
    );
    reader.finish();
    const theirs = this.#assemble(lacking, common, extra);
    const isKnown = this.#last === 'rows' || (lacking.length === 0 && ids.columns.length === 0);
    if (isKnown) return { type: 'done', send: null, rows: theirs };

    const writer = new Writer();
    writeColumns(
      writer,
      rules,
      lacking.sort((a, b) => a - b).map((index) => rows[index]!),
    );
    for (const field of ids.columns) {
      const changed = [...own.keys()].filter((i) => own[i]![field] !== common[i]![field]);
      bitmapCodec(own.length).write(writer, changed);
      writeColumns(writer, rules, pick(own, changed), [field]);
    }
    return { type: 'done', send: this.#send({ type: 'rest', body: compress(writer.view()) }), rows: theirs };
  }

  // The responder.

  #onDescription({ type, columns, body }: Description): ExchangeStep {
    if (type === 'rows') {
      const reader = new Reader(decompress(body, this.#theirs.bytes));
      const theirs = this.#readRows(reader, this.#theirs.count);
      reader.finish();
      return this.#answerRows(theirs, columns);
    }
    if (type === 'ids') {
      if (body.length !== ID_BYTES * this.#theirs.count) fail('malformed');
      return this.#awaitRest(this.#answerIds(body, columns));
    }
    const ids = this.#useColumns(columns);
    this.#decoder ??= new SketchDecoder(ids.sketch, symbolLimit(this.#counts));
    const decoder = this.#decoder;
    decoder.add(body);
    if (decoder.remoteCount !== this.#theirs.count) fail('malformed');
    if (!decoder.complete) return { type: 'waiting', send: this.#askForMore(decoder.estimate()) };
    const writer = new Writer();
    list(fixed(ID_BYTES), this.#theirs.count, 'ids').write(writer, [...decoder.remoteOnly]);
    const extra = ids.find(joinBytes(decoder.localOnly)) as number[];
    return this.#awaitRest(this.#sendDifference(writer, extra));
  }

  #askForMore(estimate: number): Uint8Array {
    const { rules, rows, side, commitments } = this.#options;
    if (this.#sent === MAX_EXCHANGE_MESSAGES - 2) fail('malformed');
    const differences = Math.min(estimate, this.#counts.opener + this.#counts.responder);
    const rowBytes = commitments[side].bytes / rows.length;
    const size = this.#hasSampled ? 0 : sampleSize(rules, this.#counts, differences, rowBytes);
    this.#hasSampled ||= size > 0;
    return this.#send({ type: 'more', differences, sample: sampleRows(rules, this.#keys, rows, size) });
  }

  #answerRows(received: SharedRow[], columns: number[]): ExchangeStep {
    // The check comes first, because rows that were chosen after the keys could make their ids collide.
    const rows = this.#checked(received.sort(compareRows));
    const { bytes } = new RowIds(this.#options.rules, this.#keys, rows, columns);
    return { type: 'done', send: this.#answerIds(bytes, columns), rows };
  }

  #answerIds(theirIds: Uint8Array, columns: number[]): Uint8Array {
    const found = this.#useColumns(columns).find(theirIds);
    const writer = new Writer();
    const lacking = [...found.keys()].filter((i) => found[i] === undefined);
    bitmapCodec(found.length).write(writer, lacking);
    const common = new Set(found);
    return this.#sendDifference(
      writer,
      [...this.#options.rows.keys()].filter((index) => !common.has(index)),
    );
  }

  /** Completes the difference, after the rows that this bank lacks, with its `extra` rows and its columns. */
  #sendDifference(writer: Writer, extra: number[]): Uint8Array {
    const { rules, rows } = this.#options;
    this.#extra = extra.sort((a, b) => a - b);
    writeColumns(writer, rules, pick(rows, extra));
    writeColumns(writer, rules, this.#rowsWithColumns(extra), this.#ids!.columns);
    return this.#send({ type: 'difference', body: compress(writer.view()) });
  }

  get #lackingCount(): number {
    return this.#theirs.count - this.#options.rows.length + this.#extra.length;
  }

  #awaitRest(send: Uint8Array): ExchangeStep {
    const isKnown = this.#lackingCount === 0 && this.#ids!.columns.length === 0;
    return isKnown
      ? { type: 'done', send, rows: this.#assemble(this.#extra, [], []) }
      : { type: 'waiting', send };
  }

  #onRest(body: Uint8Array): ExchangeStep {
    const { rules } = this.#options;
    const reader = new Reader(decompress(body, this.#limit));
    const lacking = this.#readRows(reader, this.#lackingCount);
    const common = this.#rowsWithColumns(this.#extra).map((row) => row.slice());
    for (const field of this.#ids!.columns) {
      const changed = bitmapCodec(common.length).read(reader);
      readColumns(reader, rules, pick(common, changed), [field]);
    }
    reader.finish();
    return { type: 'done', send: null, rows: this.#assemble(this.#extra, common, lacking) };
  }

  // Both.

  /** Returns this bank's ids without `columns`. If these have changed, the sketch starts again. */
  #useColumns(columns: number[]): RowIds {
    if (this.#ids?.columns.join() !== columns.join()) {
      this.#ids = new RowIds(this.#options.rules, this.#keys, this.#options.rows, columns);
      this.#symbols = 0;
      this.#decoder = null;
    }
    return this.#ids;
  }

  /** Returns the rows whose columns travel, if there are columns: all but `except`, in the order of their ids. */
  #rowsWithColumns(except: readonly number[]): SharedRow[] {
    const ids = this.#ids!;
    return ids.columns.length > 0 ? pick(this.#options.rows, ids.inOrder(except)) : [];
  }

  #send(message: Message): Uint8Array {
    this.#last = message.type;
    this.#sent++;
    return encode(this.#codec, message);
  }

  #readRows(reader: Reader, count: number): Value[][] {
    const { rules } = this.#options;
    // Each value takes at least a byte, so a short message cannot make this bank allocate many rows.
    if (count < 0 || count * rules.shared.length > reader.left) fail('malformed');
    const empty = Array.from({ length: count }, (): Value[] => rules.fields.map(() => null));
    return readColumns(reader, rules, empty);
  }

  #areTheirs(rows: readonly SharedRow[]): boolean {
    const { rules, side, seeds } = this.#options;
    const { root, count, bytes } = commitRows(rules, rows, seeds[otherSide(side)]);
    return (
      equalBytes(root, this.#theirs.root) && count === this.#theirs.count && bytes === this.#theirs.bytes
    );
  }

  /**
   * Puts the other bank's rows together, and checks them.
   * @param common its versions of the result of `#rowsWithColumns`
   */
  #assemble(onlyOurs: readonly number[], common: SharedRow[], onlyTheirs: SharedRow[]): SharedRow[] {
    const { rules, rows } = this.#options;
    const received = common.concat(onlyTheirs);
    const sorted = pick(received, sortRows(received, rules.shared).order);
    return this.#checked(this.#ids!.columns.length > 0 ? sorted : patchRows(rules, rows, onlyOurs, sorted));
  }

  /** Returns sorted rows if they are those of the other bank's commitment. */
  #checked(rows: SharedRow[]): SharedRow[] {
    return this.#areTheirs(rows) ? rows : fail('wrong-rows');
  }
}
