import { printable } from '../text/printable.js';

/**
 * Markup that is safe to insert into a page. Only {@link html} and {@link trusted} create it, so text cannot
 * become markup by accident.
 */
export class Html {
  private constructor(readonly markup: string) {}

  /**
   * Creates markup from a template literal. Every interpolated value that is not itself markup is escaped,
   * for text and for quoted attributes. This stops a record or a bank's name from running a script in the
   * reader's browser. A backslash at the end of a line breaks the template without adding white space to the
   * page.
   */
  static template(strings: TemplateStringsArray, ...values: readonly HtmlValue[]): Html {
    return new Html(strings.reduce((page, part, i) => page + render(values[i - 1]!) + part));
  }

  /** Marks a text as markup without escaping it. The caller must guarantee that it is safe. */
  static trusted(text: string): Html {
    return new Html(text);
  }
}

/** A value that can be interpolated into an {@link html} template. */
export type HtmlValue = string | number | Html | readonly Html[];

/** The template tag for markup; see {@link Html.template}. */
export const html = Html.template;

/** Marks a text as safe markup; see {@link Html.trusted}. */
export const trusted = Html.trusted;

const ENTITIES: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&quot;',
  "'": '&#39;',
};

function render(value: HtmlValue): string {
  if (value instanceof Html) return value.markup;
  if (typeof value === 'object') return value.map(({ markup }) => markup).join('');
  // Most texts are printable ASCII without markup.
  if (!/[^ -~]|[&<>"']/.test(String(value))) return String(value);
  // HTML allows no control characters, even escaped, and invisible characters would make different texts look
  // alike.
  return printable(String(value))
    .replace(/\p{Cs}/gu, '\ufffd')
    .replace(/[&<>"']/g, (character) => ENTITIES[character]!);
}

/** Returns an unordered list of the given texts. */
export const bulletList = (texts: readonly string[]): Html =>
  html`<ul>${texts.map((text) => html`<li>${text}</li>`)}</ul>`;
