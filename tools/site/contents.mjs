// Reads docs/contents.md, which gives the site's documents their titles and their order.
import { readFileSync } from 'node:fs';
import { posix, resolve } from 'node:path';

const readPage = () => readFileSync(resolve(import.meta.dirname, '../../docs/contents.md'), 'utf8');

/** Matches a link to a document that begins an item of a list. */
const LISTED_LINK = /^(?:-|\d+\.) \[(.+?)\]\(([^)]+)\.md\)/gm;
/** Matches a link to a generated page that does not begin an item of a list. */
const AUDIT_TABLE_LINK = /(?<!^- )\[([^\]]+)\]\((generated\/[^)]+)\.md\)/gm;

/** Returns the documents that the matching links lead to. TypeDoc's `name` for one is its path without `.md`. */
const linkedDocuments = (markdown, link) =>
  [...markdown.matchAll(link)].map(([, title, path]) => {
    const name = posix.join('docs', path);
    return { title, name, url: `documents/${name.replaceAll('/', '_')}.html` };
  });

/** Returns the sections of docs/contents.md, whose documents are in the navigation and the search. */
export const readContents = () =>
  readPage()
    .split(/^## /m)
    .slice(1)
    .map((section) => ({
      text: section.split('\n')[0].trim(),
      entries: linkedDocuments(section, LISTED_LINK),
    }));

/** Returns the generated tables for auditors, which are in neither the navigation nor the search. */
export const readAuditTables = () => linkedDocuments(readPage(), AUDIT_TABLE_LINK);
