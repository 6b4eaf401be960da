// A TypeDoc plugin that checks that every link in the generated site leads to an existing file and anchor, and not
// to a directory, raw Markdown or a raw source file. TypeDoc itself checks only the links between declarations.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Renderer } from 'typedoc';
import { isSourceFile } from './source-pages.mjs';

/** Runs the check after TypeDoc has written the pages. Any warning fails the run. */
export function load(app) {
  app.renderer.on(Renderer.EVENT_END, ({ outputDirectory }) => {
    for (const broken of brokenLinks(outputDirectory)) app.logger.warn(broken);
  });
}

/** Returns a message for each link in a folder's pages that a reader cannot follow. */
export function brokenLinks(folder) {
  const pages = new Map(
    readdirSync(folder, { recursive: true })
      .map((name) => String(name).replaceAll('\\', '/'))
      // The playground's URL fragments are settings, not anchors.
      .filter((name) => name.endsWith('.html') && !name.startsWith('playground/'))
      .map((name) => [name, parsePage(readFileSync(join(folder, name), 'utf8'))]),
  );
  return [...pages].flatMap(([name, { links }]) =>
    links.flatMap((link) => linkProblem(folder, pages, name, link) ?? []),
  );
}

function parsePage(html) {
  const all = (pattern) => [...html.matchAll(pattern)].map(([, value]) => value.replaceAll('&amp;', '&'));
  return { links: [...new Set(all(/<a [^>]*?href="([^"]*)"/g))], ids: new Set(all(/ id="([^"]*)"/g)) };
}

function linkProblem(folder, pages, name, link) {
  if (/^[a-z]+:/.test(link)) return null;
  const { pathname, hash } = new URL(link, `file:///${name}`);
  const target = decodeURIComponent(pathname.slice(1));
  if (!existsSync(join(folder, target))) return `${name}: ${link}: there is no ${target}`;
  if (statSync(join(folder, target)).isDirectory()) return `${name}: ${link}: it opens a directory`;
  if (target.endsWith('.md')) return `${name}: ${link}: it opens raw Markdown; add that file to the contents`;
  if (target.startsWith('media/') && isSourceFile(target))
    return `${name}: ${link}: it downloads a source file`;
  const anchor = decodeURIComponent(hash.slice(1));
  if (anchor === '' || !pages.has(target) || pages.get(target).ids.has(anchor)) return null;
  return `${name}: ${link}: no such anchor`;
}
