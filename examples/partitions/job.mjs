// One partition, as a scheduler would run it: reads its range of keys, rehearses its epoch among four banks, prints the seal.
import { Dataset, reconcile } from 'concordat';
import { openDuckdb } from 'concordat/sources/duckdb';
import { PARTITIONS } from './schema.mjs';

const [file, index, seed] = process.argv.slice(2);
const schema = PARTITIONS[index];
// The first range has no beginning and the last no end. Bounds of an integer key are checked to be plain numbers.
const [from, to] = [schema.partition.bounds[index - 1], schema.partition.bounds[index]];
const range = [from && `id >= ${from}`, to && `id < ${to}`].filter(Boolean).join(' AND ');

// One query has all four books here. A bank, with its own alone, would call `readSource(schema, source)`.
const books = { east: [], north: [], south: [], west: [] };
const source = await openDuckdb(file, { query: `SELECT bank, id, amount FROM payments WHERE ${range}` });
try {
  for await (const batch of source.batches())
    for (const [bank, id, amount] of batch.map(({ cells }) => cells)) books[bank].push({ id, amount });
} finally {
  await source.close();
}

const datasets = Object.entries(books).map(([id, book]) => ({
  id,
  dataset: Dataset.fromObjects(schema, book),
}));
const { manifest, seal, rows, patterns } = await reconcile({
  schema,
  datasets,
  seed: Number(seed),
  statistics: 'none',
  compress: false,
});
console.log(JSON.stringify({ pid: process.pid, manifest, seal, rows: rows.length, patterns }));
