/** One bank's `ResultFetcher` among four banks, for lists that are too long to be sealed in a test. */

import { encode } from '../../../src/crypto/encoding/encoding.js';
import type { Base } from '../../../src/data/base/base.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { keyDigest } from '../../../src/data/schema/record.js';
import { ResultFetcher } from '../../../src/protocol/bank/sync/result-fetcher.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import { type ResultList, resultListCodec } from '../../../src/protocol/model/outcome/result.js';
import { resultRoot } from '../../../src/protocol/model/outcome/result-tree.js';
import { PART_BYTES } from '../../../src/protocol/wire/base-messages.js';
import { OFFER, type ResultRequestMessage } from '../../../src/protocol/wire/result-messages.js';
import { EMPTY_LIST } from './scripted-sync.js';

export const NOTE_BYTES = 16_000;

const schema = defineSchema({
  name: 'notes',
  version: 1,
  key: ['k'],
  absence: 'vote',
  fields: { k: { type: 'integer' }, note: { type: 'string', maxLength: NOTE_BYTES }, v: { type: 'integer' } },
});

/** Returns a list of rows that have a long note and an unresolved field. */
export function listOf(count: number): ResultList {
  const note = 'x'.repeat(NOTE_BYTES);
  const rows = Array.from({ length: count }, (_, k) => ({
    keyDigest: keyDigest(schema, [BigInt(k), note, 0n]),
    values: [BigInt(k), note, undefined],
  }));
  return { ...EMPTY_LIST, rows: rows.sort((a, b) => Buffer.compare(a.keyDigest, b.keyDigest)) };
}

/** The test stands in for the store, and for peer 1, which is the only one that is asked. */
export class ScriptedFetcher {
  readonly requests: ResultRequestMessage[] = [];
  readonly outputs: Output[] = [];
  readonly fetcher: ResultFetcher;
  readonly #manifest = { size: 4, faults: 1, schema, oprf: null, parameters: { delta: 200 } };
  readonly #empty = memoryBases(this.#manifest).empty;
  #base: Base | null = null;

  /** Begins a round for a seal with three inputs, this many disputed keys, and the root of this list. */
  constructor(
    disputed: number,
    private readonly list = EMPTY_LIST,
  ) {
    const context = {
      manifest: this.#manifest,
      sender: { send: (_: number, request: ResultRequestMessage) => this.requests.push(request) },
      outbox: { timer: () => {}, output: (output: Output) => this.outputs.push(output) },
    };
    this.fetcher = new ResultFetcher(context as never, { get: () => this.#base } as never, () => 1);
    const seal = {
      header: { epoch: 0, inputs: [0, 1, 2] },
      totals: { settled: 0, disputed, unvouched: 0 },
      base: this.#empty.summary,
      root: resultRoot({ base: this.#empty, list }),
    };
    this.fetcher.begin({ seal: seal as never, hasList: false }, [1]);
  }

  /** Offers a list of this length, and returns the refusal. */
  offer(length: number) {
    return this.fetcher.onPart(1, {
      epoch: 0,
      part: OFFER,
      length,
      resolution: null,
      bytes: new Uint8Array(0),
    });
  }

  /** Offers the true list, sends each part that is requested, and returns the list's length. */
  serve(): number {
    const list = encode(resultListCodec(schema), this.list);
    const { length } = list;
    this.offer(length);
    for (let part = 1; this.requests[part]; part++) {
      const bytes = list.subarray(PART_BYTES * (part - 1), PART_BYTES * part);
      this.fetcher.onPart(1, { epoch: 0, part, length, resolution: null, bytes });
    }
    return length;
  }

  /** Lets the seal's base arrive. */
  storeBase(longestRecord: number): void {
    this.#base = { longestRecord } as Base;
    this.fetcher.onBase(false);
  }
}
