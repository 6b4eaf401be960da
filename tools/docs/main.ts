// `npm run docs:generate [-- NAME…]`: rewrites the pages of docs/generated, or only the named ones.
// It always rewrites the type `ErrorCode`, and the tables of settings in other pages.
import { readFileSync, writeFileSync } from 'node:fs';
import { CODES_FILE, codesDeclaration, readSources } from './error-codes.js';
import { pagesWithMemberTables, withMemberTables } from './member-tables.js';
import { generatedPage, PAGES } from './pages.js';

const named = process.argv.slice(2);
const unknown = named.find((name) => !Object.hasOwn(PAGES, name));
if (unknown !== undefined) {
  console.error(`there is no page "${unknown}"; the pages are ${Object.keys(PAGES).join(', ')}`);
  process.exit(2);
}
for (const name of named.length > 0 ? named : Object.keys(PAGES)) {
  writeFileSync(`docs/generated/${name}.md`, await generatedPage(name));
  console.log(`wrote docs/generated/${name}.md`);
}
writeFileSync(CODES_FILE, codesDeclaration());

const sources = readSources();
for (const path of pagesWithMemberTables()) {
  writeFileSync(path, withMemberTables(readFileSync(path, 'utf8'), sources));
  console.log(`wrote the tables of ${path}`);
}
