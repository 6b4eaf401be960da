import { expect, it } from 'vitest';
import { toHex } from '../../src/crypto/encoding/bytes.js';
import { defineSchema } from '../../src/index.js';
import { planOnDatasets } from '../../src/sim/simulate/datasets-plan.js';
import { runConsortium } from '../../src/sim/simulate/measured-consortium.js';
import { simulationResult } from '../../src/sim/simulate/simulation-result.js';
import { textOf } from './documents.js';

const page = textOf('docs/explanation/how-it-works.md#one-epoch-by-example');

/** Returns the cells of the table whose first column has this heading, without the two rows of its head. */
function tableOf(heading: string): string[][] {
  const [table] = new RegExp(`^\\| ${heading} \\|.*\\n(\\|.*\\n)+`, 'm').exec(page)!;
  const rows = table.trim().split('\n').slice(2);
  return rows.map((row) => row.slice('| '.length, -' |'.length).split(' | '));
}

const BANKS = ['north', 'south', 'east', 'west'];

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['account'],
  fields: { account: { type: 'integer' }, balance: { type: 'decimal', scale: 2 } },
});

/** Returns each bank's records, as the page's first table shows them. */
function datasetsOfPage() {
  const recordsOf = (column: number) =>
    tableOf('account').map((cells) => ({ account: cells[0]!, balance: cells[column]!.replace(',', '') }));
  return Object.fromEntries(BANKS.map((bank, i) => [bank, recordsOf(i + 1)]));
}

async function runEpoch(datasets: ReturnType<typeof datasetsOfPage>) {
  const finished = await runConsortium(await planOnDatasets({ schema, datasets, seed: 1 }));
  return { request: finished.last.requests[0]!, result: simulationResult(finished) };
}

it('the overview shows the list of differences on which its four banks agree', async () => {
  const { table, banks } = (await runEpoch(datasetsOfPage())).request;
  const shortened = (bytes: Uint8Array): string => `\`${toHex(bytes).slice(0, 6)}\``;
  const rows = table.rows.map(({ id, column, digests }) => [
    shortened(id),
    ...BANKS.map((bank) => 'AB'.charAt(column[banks.indexOf(bank)]! - 1)),
    ...digests.map((digest) => (digest ? shortened(digest) : 'withheld')),
  ]);
  expect(tableOf('id')).toEqual(rows);
});

it('the overview’s banks decide two accounts, and send neither account 1 nor the outvoted balance', async () => {
  const { request, result } = await runEpoch(datasetsOfPage());
  expect(result.rows).toEqual([
    { account: 1n, balance: '12.50' },
    { account: 2n, balance: '7.00' },
  ]);
  expect(result.report.keys).toMatchObject({ unanimous: 1, settled: 1, disputed: 1, unresolved: 1 });

  const opened = [...request.versions.values()].flat().flatMap((entry) => entry?.values[1] ?? []);
  expect(new Set(opened)).toEqual(new Set([700n, 4000n, 4100n]));
  // All four banks disclose account 3, and one sends account 2 to West.
  expect(result.report.disclosed.rawRecords).toBe(5);
});

it('a bank that leaves account 1 out of its table is sent that record', async () => {
  const datasets = datasetsOfPage();
  const { result } = await runEpoch({ ...datasets, west: datasets.west!.slice(1) });
  expect(result.report.disclosed.rawRecords).toBe(6);
});
