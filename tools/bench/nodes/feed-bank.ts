// A bank that a program feeds with `bank.apply`: feed-bank.js BUILD CONFIG BANK RECORDS
// Each message from the parent process makes it apply one epoch's changes.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { CHANGES, Payments, WRONG_ROWS } from './payments.js';

const [build, config, index, records] = process.argv.slice(2) as [string, string, string, string];
const { openBank }: typeof import('../../../src/node/index.js') = await import(
  pathToFileURL(join(build, 'dist/node/index.js')).href
);
const payments = new Payments(Number(records), WRONG_ROWS);
const log = (facts: object, message: string): void => console.log(new Date(), message, JSON.stringify(facts));
const bank = await openBank({
  config,
  records: () => payments.rows(Number(index)),
  logger: { debug: () => {}, info: log, warn: log, error: log },
});

bank.apply([], new Date());
setInterval(() => bank.apply([], new Date()), 1000);
process.on('message', () => {
  const { rows, removed } = payments.change(CHANGES, Number(index));
  bank.apply([...rows.map((upsert) => ({ upsert })), ...removed.map((remove) => ({ remove }))], new Date());
  process.send!('applied');
});
process.on('SIGTERM', () => process.exit());
