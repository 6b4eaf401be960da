// A trusted vote on whole rows in DuckDB, on one thread: duckdb-vote.js OUT FILE…
// Like `concordat reconcile`, it writes the sorted table and the breaks.
import { DuckDBInstance } from '@duckdb/node-api';
import { SCHEMA } from './payments.js';

const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;
const [out, ...files] = process.argv.slice(2);
const fields = Object.keys(SCHEMA.fields).join(', ');
const connection = await (await DuckDBInstance.create(':memory:', { threads: '1' })).connect();
await connection.run(`
  CREATE TABLE votes AS
    SELECT ${fields}, count(*) AS votes, min(filename) AS file
    FROM read_csv([${files.map(quoted)}], filename = true) GROUP BY ALL;
  COPY (SELECT ${fields} FROM votes WHERE votes >= 3 ORDER BY payment) TO ${quoted(`${out}/table.csv`)};
  COPY (FROM votes WHERE votes < 3) TO ${quoted(`${out}/breaks.csv`)}`);
