import { createHash } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import type { Dataset } from '../../../src/data/records/dataset.js';
import type { Schema } from '../../../src/data/schema/schema.js';
import type { Bank } from '../../../src/protocol/bank.js';
import type { Input } from '../../../src/protocol/wire/effects.js';
import type { Build } from './build.js';
import { type Cost, meter } from './cost.js';

/** Eight fields, about 100 canonical bytes a record. */
export const FIELDS = {
  payment: { type: 'integer' },
  beneficiary: { type: 'string' },
  account: { type: 'string' },
  amount: { type: 'decimal', scale: 2 },
  currency: { type: 'enum', values: ['EUR', 'USD', 'GBP'] },
  valueDate: { type: 'date' },
  bookedAt: { type: 'timestamp' },
  cleared: { type: 'boolean' },
} as const;
/** One in this many records has a different amount in the next epoch. */
const CHANGE_EVERY = 100;
const ROWS_AT_ONCE = 10_000;

function row(index: number, isChanged: boolean): string {
  const mixed = Math.imul(index + 1, 0x9e3779b1) >>> 0;
  const booked = new Date(Date.UTC(2026, 0, 5) + mixed).toISOString();
  return [
    740_000_000_000 + 97 * index,
    `Bergström & Kowalski Shipping ${mixed.toString(36)} AG`,
    `XX00CNCD${String(mixed).padStart(26, String(index))}`,
    `${(mixed % 1_000_000) + Number(isChanged)}.${10 + (mixed % 90)}`,
    FIELDS.currency.values[mixed % 3],
    booked.slice(0, 10),
    booked,
    mixed % 10 > 0,
  ].join(',');
}

/** The size of a generated dataset, and the file to write it to. */
export interface DatasetFile {
  readonly records: number;
  readonly file: string;
}

/** Writes the CSV file in batches, so that writing does not raise the peak memory. */
function writeTable({ file, records }: DatasetFile, rowAt: (index: number) => string): void {
  writeFileSync(file, `${Object.keys(FIELDS).join(',')}\n`);
  for (let from = 0; from < records; from += ROWS_AT_ONCE) {
    const rows = Array.from({ length: Math.min(ROWS_AT_ONCE, records - from) }, (_, i) => rowAt(from + i));
    appendFileSync(file, `${rows.join('\n')}\n`);
  }
}

/**
 * Measures the least that any reader must do: split the lines at commas, and compute one SHA-256 for each.
 */
export async function yardstick(_: Build, table: DatasetFile): Promise<Cost> {
  writeTable(table, (index) => row(index, false));
  const cost = meter();
  const lines = readFileSync(table.file, 'utf8').split('\n').slice(1, -1);
  const digests = new Uint8Array(32 * lines.length);
  let cells = 0;
  for (const [index, line] of lines.entries()) {
    cells += line.split(',').length;
    digests.set(createHash('sha256').update(line).digest(), 32 * index);
  }
  if (cells !== Object.keys(FIELDS).length * table.records)
    throw new Error('the table was not read completely');
  return cost();
}

/**
 * Measures one bank from reading its file to its first vote, and again after 1% of its records have changed.
 */
export async function oneBank(build: Build, table: DatasetFile): Promise<{ first: Cost; next: Cost }> {
  const { data } = build;
  const schema = data.defineSchema({
    name: 'payments',
    version: 1,
    absence: 'vote',
    key: ['payment'],
    fields: FIELDS,
  });
  const attest = await firstVoteRunner(build, schema);
  const read = (): Dataset =>
    build.sources.readCsv(schema, readFileSync(table.file), { file: 'payments.csv' }).dataset;
  writeTable(table, (index) => row(index, false));
  const firstCost = meter();
  const dataset = read();
  attest(dataset, 0);
  const first = firstCost();

  // A build that can update a dataset reads only the changes. An older one reads the whole next file.
  const updates = 'update' in data.Dataset.prototype;
  if (updates)
    writeTable({ ...table, records: Math.ceil(table.records / CHANGE_EVERY) }, (i) =>
      row(i * CHANGE_EVERY, true),
    );
  else writeTable(table, (index) => row(index, index % CHANGE_EVERY === 0));
  const nextCost = meter();
  attest(updates ? dataset.update({ records: read().entries.map(({ values }) => values) }) : read(), 1);
  return { first, next: nextCost() };
}

/**
 * Returns a function that runs a bank up to its first vote, which needs both its data root and the common
 * root. This measures the roots through the public API, which does not export them. The bank is alone in its
 * consortium, so it needs no messages, and it is stopped when it asks for its first BLS signature.
 */
async function firstVoteRunner(
  { crypto, protocol, sim }: Build,
  schema: Schema,
): Promise<(dataset: Dataset, epoch: number) => void> {
  const suite = protocol.defaultSuite(await crypto.bls.loadBls());
  const { manifest, secrets } = sim.createConsortium({
    name: 'alone',
    ids: ['bank'],
    faults: 0,
    schema,
    suite,
    random: new sim.Random(1),
    parameters: { statistics: 'none' },
  });
  const voted = new Error('the bank votes');
  const stop = (): never => {
    throw voted;
  };
  const bls = new Proxy(suite.bls, {
    get: (real, name) => {
      const member = name === 'sign' ? stop : Reflect.get(real, name);
      return typeof member === 'function' ? member.bind(real) : member;
    },
  });
  return (dataset, epoch) => {
    const chain = { ...protocol.genesisChain(manifest), epoch };
    const bank = new protocol.Bank({
      manifest,
      index: 0,
      secrets: secrets[0]!,
      suite: { ...suite, bls },
      chain,
    });
    try {
      runAlone(bank, dataset);
    } catch (error) {
      if (error === voted) return;
      throw error;
    }
    throw new Error('the bank did not vote');
  };
}

/** A limit well above the number of steps that a single bank needs for its first vote. */
const MAX_STEPS = 20;

/** Starts a bank and fires its timers in order. */
function runAlone(bank: Bank, dataset: Dataset): void {
  const due = new Map<string, number>();
  let input: Input = { type: 'start', dataset };
  for (let step = 0, now = 0; step < MAX_STEPS; step++) {
    for (const { id, after } of bank.step(input).timers) {
      if (after === null) due.delete(id);
      else due.set(id, now + after);
    }
    const [next] = [...due].sort(([, a], [, b]) => a - b);
    if (!next) return;
    const [id, at] = next;
    due.delete(id);
    now = at;
    input = { type: 'timer', id };
  }
}
