// The job of one partition, as a scheduler would run it. It reads its range of keys, does a dry run of the
// epoch among four banks, and prints the seal.
import { Dataset, reconcile } from 'concordat';
import { openDuckdb } from 'concordat/sources/duckdb';
import { PARTITIONS } from './schema.mjs';

const [file, index, seed] = process.argv.slice(2);
const schema = PARTITIONS[index];
// The first range has no lower bound and the last no upper bound. The bounds of an integer key are validated
// as plain numbers, so they are safe in SQL.
const [from, to] = [schema.partition.bounds[index - 1], schema.partition.bounds[index]];
const range = [from && `id >= ${from}`, to && `id < ${to}`].filter(Boolean).join(' AND ');

// One query returns the rows of all four banks here. A real bank would call `readSource(schema, source)`.
const rowsByBank = { east: [], north: [], south: [], west: [] };
const source = await openDuckdb(file, { query: `SELECT bank, id, amount FROM payments WHERE ${range}` });
try {
  for await (const batch of source.batches())
    for (const [bank, id, amount] of batch.map(({ cells }) => cells)) rowsByBank[bank].push({ id, amount });
} finally {
  await source.close();
}

const datasets = Object.entries(rowsByBank).map(([id, rows]) => ({
  id,
  dataset: Dataset.fromObjects(schema, rows),
}));
const { manifest, seal, rows, breaks } = await reconcile({
  schema,
  datasets,
  seed: Number(seed),
  statistics: 'none',
});
console.log(JSON.stringify({ pid: process.pid, manifest, seal, rows: rows.length, breaks }));
