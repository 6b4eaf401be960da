// A bank's program and an auditor's program, both with the packed package, on the files that `npm start` writes.

import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { Installed } from './installed.js';

const RECONCILING = `
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { defineSchema, reconcile } from 'concordat';
import { readCsv } from 'concordat/sources';

const schema = defineSchema(JSON.parse(await readFile('schema.json', 'utf8')));
const datasets = {};
for (const file of await readdir('data'))
  datasets[file.replace('.csv', '')] = readCsv(schema, await readFile('data/' + file), { file }).dataset;

const result = await reconcile({ schema, datasets });
for (const name of ['manifest', 'seal', 'rows', 'partialRows'])
  await writeFile(name + '.json', JSON.stringify(result[name]));
await writeFile('tree.bin', result.tree);
console.log(JSON.stringify({ isClean: result.isClean }));
`;

const AUDITING = `
import { readFile } from 'node:fs/promises';
import { verifyTable } from 'concordat/verify';

const read = async (name) => JSON.parse(await readFile(name + '.json', 'utf8'));
const table = { rows: await read('rows'), partialRows: await read('partialRows'), tree: await readFile('tree.bin') };
const answer = await verifyTable(await read('manifest'), await read('seal'), table).catch((error) => error.detail);
console.log(JSON.stringify(answer));
`;

const project = new Installed();
afterAll(() => project.remove());

async function outputOf(program: string): Promise<unknown> {
  const file = project.write('main.mjs', program);
  const { stdout } = await promisify(execFile)(process.execPath, [file], { cwd: project.directory });
  return JSON.parse(stdout);
}

const saved = (name: string) => JSON.parse(readFileSync(join(project.directory, `${name}.json`), 'utf8'));

it('an auditor accepts the saved table of seven real files, and refuses it after one value is changed', async () => {
  const example = join(ROOT, 'examples', 'bank-branches');
  const { writeSnapshots } = await import(pathToFileURL(join(example, 'snapshots.mjs')).href);
  writeSnapshots(join(project.directory, 'data'));
  copyFileSync(join(example, 'schema.json'), join(project.directory, 'schema.json'));
  expect(await outputOf(RECONCILING)).toEqual({ isClean: false });

  const rows = saved('rows');
  const partialRows = saved('partialRows').length;
  expect(rows.length).toBeGreaterThan(20_000);
  expect(await outputOf(AUDITING)).toMatchObject({
    dryRun: true,
    rowCount: rows.length + partialRows,
    partialRowCount: partialRows,
  });

  const changed = rows[12_345];
  changed.roma += 'x';
  project.write('rows.json', JSON.stringify(rows));
  expect(await outputOf(AUDITING)).toEqual({
    code: 'TABLE_DIFFERS',
    difference: 'altered',
    key: { bank: changed.bank, branch: changed.branch },
    field: 'roma',
  });
});
