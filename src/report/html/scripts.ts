import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';

/** One `<script>` element of a page. */
export interface PageScript {
  readonly kind: 'classic' | 'module';
  readonly text: string;
}

/** The bundle of Chart.js that the build creates. This relative path is valid from both `src` and `dist`. */
const CHART_LIBRARY = new URL('../../../dist/report/html/chart-library.js', import.meta.url);
/** The bundle of tables.js, which the build creates too. */
const TABLE_SCRIPT = new URL('../../../dist/report/html/tables-bundle.js', import.meta.url);

/**
 * Returns the scripts of a page in the order in which they run: Chart.js, the script that draws, and the one
 * that sorts and pages tables.
 */
export function pageScripts(drawing: URL = new URL('./charts.js', import.meta.url)): readonly PageScript[] {
  const shared = readFileSync(new URL('./chart-page.js', import.meta.url), 'utf8');
  return [
    inline('classic', readFileSync(CHART_LIBRARY, 'utf8')),
    inline('module', shared + readFileSync(drawing, 'utf8')),
    inline('module', readFileSync(TABLE_SCRIPT, 'utf8')),
  ];
}

/** Returns the hash source that allows an inline script or style with this text, as in CSP Level 3. */
export const hashSource = (text: string): string =>
  `'sha256-${createHash('sha256').update(text).digest('base64')}'`;

const inline = (kind: PageScript['kind'], code: string): PageScript => ({ kind, text: scriptText(code) });

/**
 * Escapes code for a `<script>` element. A `<` that would end the element or open a comment becomes `\x3c`,
 * which JavaScript reads as `<` in strings and regular expressions. Source map comments are removed, because
 * a browser would fetch the map.
 */
export function scriptText(code: string): string {
  return code.replace(/^\/\/# sourceMappingURL=.*$/gm, '').replace(/<(?=\/script|!--|script)/gi, '\\x3c');
}

/** Serialises a value as JSON for a `<script>` element, so that no string in it can end the element. */
export function scriptJson(value: unknown): string {
  return JSON.stringify(value).replace(
    /[<>&\u2028\u2029]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}
