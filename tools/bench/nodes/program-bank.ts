// A bank in a program, which reads its export and then every list of each result: program-bank.js BUILD CONFIG EXPORT
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

const [build, config, file] = process.argv.slice(2) as [string, string, string];
const load = (module: string) => import(pathToFileURL(join(build, 'dist', module, 'index.js')).href);
const { openBank }: typeof import('../../../src/node/index.js') = await load('node');
const { openSource, readSource }: typeof import('../../../src/sources/index.js') = await load('sources');

const log = (facts: object, message: string): void => console.log(new Date(), message, JSON.stringify(facts));
const bank = await openBank({
  config,
  records: async ({ schema }) => (await readSource(schema, await openSource(file, { schema }))).dataset,
  logger: { debug: () => {}, info: log, warn: log, error: log },
});
process.on('SIGTERM', () => process.exit());

for await (const result of bank.results()) {
  if (result.state !== 'complete' || result.epoch === 0) continue;
  let entries = 0;
  for (const list of [result.changes, result.corrections, result.overwrites]) {
    for await (const _ of list ?? []) entries++;
  }
  log({ epoch: result.epoch, entries }, 'lists read');
}
