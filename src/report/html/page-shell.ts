import { printable } from '../terminal/printable.js';
import type { Figure } from './figures.js';
import { type Html, html, trusted } from './html.js';
import { hashSource, type PageScript, pageScripts, scriptJson } from './scripts.js';
import { STYLE } from './style.js';

/** A part of the page that its navigation leads to. */
export interface Section {
  readonly id: string;
  readonly title: string;
  readonly content: Html;
}

/** What a page has. */
export interface PageParts {
  readonly title: string;
  /** What stands above the navigation. */
  readonly first: Html;
  readonly sections: readonly Section[];
  /** Drawings in the sections; null for one that there is not. */
  readonly figures: readonly (Figure | null)[];
  /** The file of the script that draws them; that of reports by default. */
  readonly drawing?: URL;
}

/**
 * One HTML page that needs nothing else: no network, no font, no file beside it. Every text in it is escaped; its policy
 * forbids all requests, and all scripts and styles but its own, which it names by their hashes, so that data from a hostile
 * bank stays text.
 *
 * @throws a system error when a file of this package or of Chart.js is not there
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
${sections.map(section)}
</main>
<script type="application/json" id="figures">${trusted(scriptJson(dataOf(figures)))}</script>
${scripts.map(scriptElement)}
</body>
</html>
`;
  return body.markup;
}

/** What the script draws from, with texts as they may be shown: the canvas escapes nothing. */
function dataOf(figures: PageParts['figures']): unknown {
  const data = figures.flatMap((figure) => (figure ? [[figure.name, figure.data]] : []));
  return JSON.parse(JSON.stringify(Object.fromEntries(data)), (_, value) =>
    typeof value === 'string' ? printable(value) : value,
  );
}

const scriptElement = ({ kind, text }: PageScript): Html =>
  kind === 'module'
    ? html`<script type="module">${trusted(text)}</script>
`
    : html`<script>${trusted(text)}</script>
`;

function policy(scripts: readonly PageScript[]): string {
  const sources = scripts.map(({ source }) => source).join(' ');
  return `default-src 'none'; script-src ${sources}; style-src ${hashSource(STYLE.markup)}; base-uri 'none'; form-action 'none'`;
}

const section = ({ id, title, content }: Section): Html =>
  html`<section id="${id}" aria-labelledby="${id}-title"><h2 id="${id}-title">${title}</h2>${content}</section>
`;
