import { encode } from '../../crypto/encoding/encoding.js';
import type { Dataset } from '../../data/records/dataset.js';
import { FIRST_SYMBOLS } from '../../data/sketch/sketch-estimate.js';
import { evidenceCodec } from '../../protocol/evidence/evidence.js';
import type { Message, MessageOf } from '../../protocol/wire/messages.js';
import type { InclusionRequest } from '../../protocol/wire/view-messages.js';
import type { Alarm, CheckerFacts } from './facts.js';
import { symbolCounts } from './symbol-counts.js';

/** Bytes of an item, and of a symbol of a sketch at most. */
const ITEM_BYTES = 24;
const MAX_SYMBOL_BYTES = 33;
/** Symbols that list a difference of so many keys, and besides. */
const SYMBOLS_PER_KEY = 4;
const EXTRA_SYMBOLS = 128;
/** Bytes of signatures, names and numbers in a message. */
const OVERHEAD_BYTES = 1000;
/** Bytes of one signed Groth16 proof with its 42 signals. */
const PROOF_CLAIM_BYTES = 1600;

/**
 * Watches in one epoch that no message of an honest bank weighs more than what it is about: what a liar signed or asked for may
 * be as long as it likes, and is passed on by all who believe it is needed. Judged by how many records there are.
 */
export class MessageSizeChecker {
  /** Most records of any bank, as committed to. */
  readonly #records: number;
  /** By giver and receiver, bytes of raw records. */
  readonly #recordsSent = new Map<string, number>();

  constructor(
    private readonly facts: CheckerFacts,
    datasets: readonly Dataset[],
    private readonly alarm: Alarm,
  ) {
    this.#records = Math.max(0, ...datasets.map(({ size }) => size));
  }

  /** A message of an honest bank. */
  onMessage(from: number, to: number, message: Message): void {
    switch (message.type) {
      case 'evidence':
        this.#expect(
          from,
          'a proof of fault',
          encode(evidenceCodec, message.evidence).length,
          message.evidence.kind === 'false-proof' ? PROOF_CLAIM_BYTES : this.#maxEvidenceBytes(),
        );
        break;
      case 'refusal':
        for (const request of message.inclusionRequests) this.#onInclusionRequest(from, request);
        break;
      case 'draft':
        for (const request of message.inclusionRequests) this.#onInclusionRequest(from, request);
        break;
      case 'forward':
        for (const request of message.draft.inclusionRequests) this.#onInclusionRequest(from, request);
        break;
      case 'sketch-request':
        this.#onSymbols(from, message);
        break;
      case 'common-sketch':
        this.#expect(from, 'the common records', message.symbols.length, ITEM_BYTES * this.#records);
        break;
      case 'records':
        this.#onRecords(from, to, message);
        break;
    }
  }

  /** Signed parts, shares of the statistics of each field, and an audit path. */
  #maxEvidenceBytes(): number {
    const { faults, schema } = this.facts;
    return OVERHEAD_BYTES + 96 * schema.fields.length + 64 * (faults + 1);
  }

  #onInclusionRequest(from: number, { rows, symbols }: InclusionRequest): void {
    const limit =
      MAX_SYMBOL_BYTES * (SYMBOLS_PER_KEY * 2 * this.#records + EXTRA_SYMBOLS) +
      2 * ITEM_BYTES * this.#records;
    this.#expect(from, 'an amendment', ITEM_BYTES * rows.length + symbols.length, limit);
  }

  /** The first time a leader asks, it has been shown as many as travel with a Commitment, and shows as many. */
  #onSymbols(from: number, { part, symbols }: MessageOf<'sketch-request'>): void {
    const count = symbolCounts(symbols, part === 1)?.length ?? 0;
    if (part === 1)
      this.#expect(from, 'its first request', count, Math.max(FIRST_SYMBOLS, this.#records / 4), 'symbols');
  }

  /** All that there is goes to a bank once; what the network loses, once more from time to time. */
  #onRecords(from: number, to: number, { records }: MessageOf<'records'>): void {
    const { timely, ids } = this.facts;
    const name = `${from}/${to}`;
    const given = (this.#recordsSent.get(name) ?? 0) + records.length;
    this.#recordsSent.set(name, given);
    if (timely) this.#expect(from, `what it gives ${ids[to]}`, given, 4 * this.#records, 'records');
  }

  #expect(from: number, what: string, got: number, limit: number, unit = 'bytes'): void {
    if (got > limit)
      this.alarm('bytes', `${this.facts.ids[from]} sends ${what} in ${got} ${unit}, where ${limit} suffice`);
  }
}
