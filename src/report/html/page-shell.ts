import { printable } from '../text/printable.js';
import type { Figure } from './figures.js';
import { type Html, html, trusted } from './html.js';
import { hashSource, type PageScript, pageScripts, scriptJson } from './scripts.js';
import { STYLE } from './style.js';

/** A section of a page, with an entry in its navigation. */
export interface Section {
  readonly id: string;
  readonly title: string;
  readonly content: Html;
}

/** Returns a list with one section, or an empty list if there is no content. */
export const section = (id: string, title: string, content: Html | false | null | undefined): Section[] =>
  content ? [{ id, title, content }] : [];

/** Renders sections that appear when the reader clicks on `summary`. */
export const foldedSections = (summary: string, sections: readonly Section[]): Html =>
  html`<details><summary>${summary}</summary>${sections.map(sectionElement)}</details>`;

/** The contents of a page. */
export interface PageParts {
  readonly title: string;
  /** The markup above the navigation. */
  readonly first: Html;
  readonly sections: readonly Section[];
  /** The charts in the sections. Null entries are skipped. */
  readonly figures: readonly (Figure | null)[];
  /** The script that draws the charts; charts.js by default. */
  readonly drawing?: URL;
}

/**
 * Renders a self-contained HTML page that needs no network, font or other file. Every text is escaped. The
 * content security policy forbids all requests, and allows only the page's own scripts and styles, by their
 * hashes. So data from a hostile bank stays text.
 *
 * @throws a system error if a script file of this package is missing
 */
export function pageShell({ title, first, sections, figures, drawing }: PageParts): string {
  const scripts = pageScripts(drawing);
  const body = html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="${policy(scripts)}">
<title>${title} · Concordat</title>
<style>${STYLE}</style>
</head>
<body>
<a class="skip" href="#content">Skip to the figures</a>
<header>
${first}
<nav aria-label="Sections"><ul>${sections.map(({ id, title }) => html`<li><a href="#${id}">${title}</a></li>`)}</ul></nav>
</header>
<main id="content" tabindex="-1">
${sections.map(sectionElement)}
</main>
<script type="application/json" id="figures">${trusted(scriptJson(dataOf(figures)))}</script>
${scripts.map(scriptElement)}
</body>
</html>
`;
  return body.markup;
}

/** Collects the data of the charts. Strings are made printable here, because a canvas escapes nothing. */
function dataOf(figures: PageParts['figures']): unknown {
  const data = figures.flatMap((figure) => (figure ? [[figure.name, figure.data]] : []));
  return JSON.parse(JSON.stringify(Object.fromEntries(data)), (_, value) =>
    typeof value === 'string' ? printable(value) : value,
  );
}

const scriptElement = ({ kind, text }: PageScript): Html =>
  html`<script${kind === 'module' ? html` type="module"` : ''}>${trusted(text)}</script>\n`;

function policy(scripts: readonly PageScript[]): string {
  const sources = scripts.map(({ text }) => hashSource(text)).join(' ');
  return `default-src 'none'; script-src ${sources}; style-src ${hashSource(STYLE.markup)}; base-uri 'none'; form-action 'none'`;
}

const sectionElement = ({ id, title, content }: Section): Html =>
  html`<section id="${id}" aria-labelledby="${id}-title"><h2 id="${id}-title">${title}</h2>${content}</section>
`;
