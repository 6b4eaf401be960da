// A TypeDoc plugin that replaces the site's search. TypeDoc looks for each word of a query inside longer words, and
// treats a whole guide as one text, so a question finds the longest pages. This index has the stems of words, and an
// entry for each section of a document and for each declaration.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deflateSync } from 'node:zlib';
import lunr from 'lunr';
import { IndexEvent, Renderer } from 'typedoc';
import { bundle } from '../bundle.mjs';
import { readContents } from './contents.mjs';
import { commentsOf } from './modules.mjs';
import { termsOf } from './search-terms.js';

const FIELD_WEIGHTS = { title: 2, alias: 2, synonyms: 2, heading: 2, text: 1 };

/** Guides answer most questions. Generated tables, and the many members of types, have their words by chance. */
const ENTRY_WEIGHTS = { guide: 1, background: 0.7, declaration: 0.6, member: 0.3 };
const BACKGROUND = /^(docs\/generated\/|CHANGELOG|CONTRIBUTING)/;

/** The names by which readers look for a page, although it does not use them. */
const SYNONYMS = {
  'docs/tutorials/getting-started': ['tutorial', 'tutorials', 'quick start'],
  'docs/explanation/costs': ['benchmarks', 'performance'],
};

const ERROR_PAGES = ['docs/generated/errors', 'docs/generated/other-errors'];
/** Matches the start of a table's row that explains an error code. */
const ERROR_ROW = /<tr[^>]*>(?<cell>\s*<td><code>(?<code>\w+)<\/code>)/g;

/** The contents have the title of every page, so only their own title is indexed. */
const CONTENTS_ENTRY = { url: 'documents/docs_contents.html', title: 'Contents', place: 'Home', weight: 1 };

/** The playground is a program and no document, so its entry describes it. */
const PLAYGROUND_ENTRY = {
  url: 'playground/index.html',
  title: 'Playground',
  synonyms: ['demo', 'animation'],
  place: 'Home',
  text: 'Watch attacks by Byzantine banks in your browser.',
  weight: 1,
};

export function load({ renderer }) {
  let declarations;
  renderer.on(IndexEvent.PREPARE_INDEX, (event) => {
    declarations = event.searchResults.filter((each) => each.isDeclaration() && !each.isReference());
    event.searchResults = [];
  });
  // The row of an error code gets that code as its anchor.
  renderer.on(Renderer.EVENT_END_PAGE, (page) => {
    if (!ERROR_PAGES.some((name) => page.url === `documents/${name.replaceAll('/', '_')}.html`)) return;
    page.contents = page.contents.replaceAll(ERROR_ROW, '<tr id="$<code>">$<cell>');
  });
  renderer.postRenderAsyncJobs.push(async ({ outputDirectory }) => {
    const entries = [
      ...documentEntries((url) => articleOf(readFileSync(join(outputDirectory, url), 'utf8'))),
      CONTENTS_ENTRY,
      PLAYGROUND_ENTRY,
      ...declarations.map((declaration) => declarationEntry(declaration, renderer.router)),
    ];
    const packed = deflateSync(JSON.stringify(buildIndex(entries))).toString('base64');
    const dialog = await bundle('tools/site/search-dialog.js');
    writeFileSync(
      join(outputDirectory, 'assets/search.js'),
      `window.siteIndex = "${packed}";\n${dialog.text}`,
    );
  });
}

/** Returns the index of some entries, with what the ranking and the dialog need of each. */
export function buildIndex(entries) {
  const builder = new lunr.Builder();
  for (const [field, boost] of Object.entries(FIELD_WEIGHTS))
    builder.field(field, { boost, extractor: (entry) => termsOf([entry[field] ?? []].flat().join(' ')) });
  for (const [id, entry] of entries.entries()) builder.add({ ...entry, id }, { boost: entry.weight });
  return {
    entries: entries.map(({ text, weight, ...shown }) => shown),
    index: builder.build().toJSON(),
  };
}

/**
 * Returns an entry for each section of the home page and of the documents in the contents.
 * @param readArticle returns the HTML of a page's own text, given its address
 */
export function documentEntries(readArticle) {
  const documents = readContents().flatMap(({ text, entries }) =>
    entries.map((entry) => ({ ...entry, place: text })),
  );
  const home = { name: 'README', url: 'index.html', title: 'Concordat', place: 'Home' };
  return [home, ...documents].flatMap(({ name, url, title, place }) =>
    sectionsOf(readArticle(url)).map(({ anchor, level, heading, text, html }) => ({
      url: level > 1 ? `${url}#${anchor}` : url,
      title,
      // A page's own heading may differ from its title in the contents.
      ...(level === 1 ? { alias: heading, synonyms: SYNONYMS[name] } : { heading }),
      place,
      text,
      ...(ERROR_PAGES.includes(name) && { codes: codesIn(html) }),
      weight: BACKGROUND.test(name) ? ENTRY_WEIGHTS.background : ENTRY_WEIGHTS.guide,
    })),
  );
}

/** Returns the error codes that a section explains, each of which begins a row of its table. */
const codesIn = (html) => [...html.matchAll(ERROR_ROW)].map(({ groups }) => groups.code);

function declarationEntry(declaration, router) {
  const parts = commentsOf(declaration).flatMap(({ summary }) => summary);
  const parameterTypes = (declaration.signatures?.[0].parameters ?? []).map(({ type }) => type?.name);
  return {
    url: router.getFullUrl(declaration),
    title: declaration.name,
    // A function's page lists its options too.
    alias: parameterTypes.find((name) => name?.endsWith('Options')),
    place: declaration.parent.isProject() ? 'API reference' : declaration.parent.getFullName(),
    text: parts.map(({ text }) => text).join(''),
    weight: router.hasOwnDocument(declaration) ? ENTRY_WEIGHTS.declaration : ENTRY_WEIGHTS.member,
  };
}

/** Cuts the text of a document out of its page, without the menus and the links to the neighbouring pages. */
const articleOf = (page) =>
  /<div class="tsd-panel tsd-typography">(.*?)(<nav class="onward"|<div class="col-sidebar">)/s.exec(page)[1];

/** Splits an article at its headings of the first four levels. */
function sectionsOf(article) {
  return [...article.matchAll(/<h([1-4]) id="([^"]+)"[^>]*>(.*?)<\/h\1>.*?(?=<h[1-4] id=|$)/gs)].map(
    ([html, level, anchor, heading]) => ({
      anchor,
      level: Number(level),
      heading: plainText(heading),
      text: plainText(html),
      html,
    }),
  );
}

const ENTITIES = { '&amp;': '&', '&lt;': '<', '&gt;': '>', '&quot;': '"', '&#39;': "'" };

const plainText = (html) =>
  html
    .replaceAll(/<button.*?<\/button>|<[^>]*>/gs, ' ')
    .replaceAll(/&[#\w]+;/g, (entity) => ENTITIES[entity] ?? ' ')
    .replaceAll(/\s+/g, ' ')
    .trim();
