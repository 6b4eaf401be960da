// A TypeDoc plugin that adds a page for each source file in which something of the reference is defined. The
// "Defined in" links lead to lines of these pages (`sourceLinkTemplate` in typedoc.json), so they work offline and
// show the code from which the site was built.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { JSX, Renderer } from 'typedoc';

const element = JSX.createElement;

export function load(app) {
  // TypeDoc then writes the styles of all code that has been highlighted, with the priority 0.
  app.renderer.on(
    Renderer.EVENT_END,
    ({ project, outputDirectory }) => {
      const sources = Object.values(project.reflections).flatMap((reflection) => reflection.sources ?? []);
      const files = new Map(sources.map(({ fileName, fullFileName }) => [fileName, fullFileName]));
      for (const [name, path] of files) {
        const code = app.renderer.markedPlugin.getHighlighted(
          readFileSync(path, 'utf8').trimEnd(),
          'typescript',
        );
        const output = join(outputDirectory, 'source', `${name}.html`);
        mkdirSync(dirname(output), { recursive: true });
        writeFileSync(
          output,
          `<!DOCTYPE html>${JSX.renderElement(page(project, name, code.split('<br/>')))}`,
        );
      }
    },
    1000,
  );
}

/** Renders a source file from the HTML of its lines. */
function page(project, name, lines) {
  const site = '../'.repeat(name.split('/').length);
  const head = element(
    'head',
    null,
    element('meta', { charset: 'utf-8' }),
    element('meta', { name: 'viewport', content: 'width=device-width, initial-scale=1' }),
    element('title', null, `${name} | ${project.name}`),
    ['style', 'highlight', 'custom'].map((sheet) =>
      element('link', { rel: 'stylesheet', href: `${site}assets/${sheet}.css` }),
    ),
    // The other pages store the reader's choice of light or dark colours.
    element(
      'script',
      null,
      element(JSX.Raw, {
        html: "document.documentElement.dataset.theme = localStorage.getItem('tsd-theme') ?? 'os';",
      }),
    ),
  );
  const numbered = lines.map((html, i) =>
    element(
      'span',
      { class: 'line', id: `L${i + 1}` },
      element('a', { href: `#L${i + 1}`, tabIndex: -1 }, i + 1),
      element(JSX.Raw, { html }),
    ),
  );
  const body = element(
    'body',
    { class: 'source' },
    element(
      'header',
      null,
      element('a', { href: `${site}index.html` }, project.name),
      element('h1', null, name),
    ),
    element('main', null, element('pre', { tabIndex: 0 }, element('code', null, numbered))),
  );
  return element('html', { lang: 'en' }, head, body);
}
