import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { openBank } from '../../../src/node/bank/open-bank.js';
import type { BankHandle, EpochResult, OpenBankOptions } from '../../../src/node/bank/types.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import { BANKS, World } from '../service/world.js';

/** The schema of a {@link World}, as a program would define it. */
export const schema = defineSchema({
  name: 'x',
  version: 1,
  absence: 'abstain',
  key: ['k'],
  fields: { k: { type: 'integer' }, v: { type: 'string' } },
});

export const ROWS = [{ k: 1n, v: 'one' }];

/** Reads a stream of a result to its end. */
async function toArray<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

/** Replaces the streams of a result by arrays. */
async function readStreams(result: EpochResult) {
  if (result.state !== 'complete') return result;
  const { rows, changes, corrections, overwrites, tree } = result;
  return {
    ...result,
    rows: await toArray(rows),
    changes: await toArray(changes),
    corrections: corrections && (await toArray(corrections)),
    overwrites: overwrites && (await toArray(overwrites)),
    tree: await toArray(tree),
  };
}

type ReadResult = Awaited<ReturnType<typeof readStreams>>;

/** The banks of a {@link World}, each opened with `openBank`. */
export class EmbeddedWorld extends World {
  readonly banks = new Map<string, BankHandle>();
  /** The errors that each bank has passed to `onError`. */
  readonly errors: { readonly bank: string; readonly error: Error }[] = [];
  readonly #opened: BankHandle[] = [];

  override configure(changes: object = {}): Promise<void> {
    // The long wait keeps every bank in every epoch, however slow the machine is.
    return super.configure({ data: undefined, epochs: { gatherMs: 120_000 }, ...changes });
  }

  /** Opens these banks. The first start of each creates its write-ahead log. */
  async open(names: Iterable<string>, options: Partial<OpenBankOptions> = {}): Promise<void> {
    for (const bank of names) {
      const write = (fields: LogFields, msg: string) => this.lines.push({ bank, msg, ...fields });
      const handle = await openBank({
        config: this.at(`${bank}/node.json`),
        records: () => ROWS,
        logger: { debug: write, info: write, warn: write, error: write },
        onError: (error) => this.errors.push({ bank, error }),
        writeAheadLog: this.banks.has(bank) ? undefined : 'new',
        ...options,
      });
      this.banks.set(bank, handle);
      this.#opened.push(handle);
    }
  }

  bank(name: string): BankHandle {
    return this.banks.get(name)!;
  }

  /** Waits for a bank's result of an epoch. */
  async result(name: string, epoch: number): Promise<ReadResult> {
    for await (const result of this.bank(name).results({ after: epoch - 1 })) return readStreams(result);
    throw new Error(`${name} closed before epoch ${epoch}`);
  }

  /** Has these banks request an epoch, and waits until they all have its result. */
  async seal(epoch: number, names: Iterable<string> = BANKS): Promise<ReadResult[]> {
    await Promise.all([...names].map((name) => this.bank(name).requestEpoch()));
    return Promise.all([...names].map((name) => this.result(name, epoch)));
  }

  async closeAll(): Promise<void> {
    await Promise.all(this.#opened.map((bank) => bank.close({ force: true })));
  }
}
