// Reads the two lists that give the site's documents their titles and their order.
import { readFileSync } from 'node:fs';
import { posix, resolve } from 'node:path';

const readPage = (name) => readFileSync(resolve(import.meta.dirname, '../../docs', name), 'utf8');

/** Returns the documents that the items of a list begin with. TypeDoc's `name` for one is its path without `.md`. */
const listedDocuments = (markdown) =>
  [...markdown.matchAll(/^- \[(.+?)\]\(([^)]+)\.md\)/gm)].map(([, title, path]) => {
    const name = posix.join('docs', path);
    return { title, name, url: `documents/${name.replaceAll('/', '_')}.html` };
  });

/** Returns the sections of docs/contents.md, whose documents are in the navigation and the search. */
export const readContents = () =>
  readPage('contents.md')
    .split(/^## /m)
    .slice(1)
    .map((section) => ({ text: section.split('\n')[0].trim(), entries: listedDocuments(section) }));

/** Returns the generated tables of docs/auditors.md, which are in neither the navigation nor the search. */
export const readAuditTables = () =>
  listedDocuments(readPage('auditors.md')).filter(({ name }) => name.startsWith('docs/generated/'));
