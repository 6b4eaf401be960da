import { readdirSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { ROOT } from '../cli/built.js';

/** Every Markdown file for people, relative to the project's directory. */
export function markdownFiles(): string[] {
  const under = (folder: string): string[] =>
    readdirSync(join(ROOT, folder), { recursive: true })
      .map((name) => `${folder}/${String(name).replaceAll(sep, '/')}`)
      .filter((name) => name.endsWith('.md') && !name.startsWith('docs/api'));
  return ['README.md', 'CONTRIBUTING.md', ...under('docs'), ...under('examples')].sort();
}

/** Returns the anchor of a heading, as GitHub makes it. */
export const anchorOf = (heading: string): string =>
  heading
    .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');

/**
 * Returns the text of a file of the project. For `page.md#anchor`, it returns that second-level section as a page of
 * its own, with every heading one level higher. Throws if the page has no such section.
 */
export function textOf(place: string): string {
  const [file, anchor] = place.split('#');
  const text = readFileSync(join(ROOT, file!), 'utf8');
  if (anchor === undefined) return text;

  const section = text.split(/^(?=## )/m).find((each) => anchorOf(each.split('\n')[0]!.slice(3)) === anchor);
  if (section === undefined) throw new Error(`${file} has no section #${anchor}`);
  return section.replaceAll(/^#(?=#+ )/gm, '');
}

/** Returns the numbers in a text as they are written, such as `6,999` and `8.6`, so that a test need not quote a sentence. */
export const figuresIn = (text: string): string[] => text.match(/\d+(?:[.,]\d+)*/g) ?? [];

/** Returns the paragraphs of a Markdown text, without its fenced blocks. */
export const paragraphsOf = (markdown: string): string[] =>
  markdown.replaceAll(/^```[\s\S]*?^```$/gm, '').split(/\n{2,}/);

/** A fenced block of a Markdown text. */
export interface Block {
  /** The first word after the fence. */
  readonly language: string;
  /** The text after the language: a file name, or nothing. */
  readonly title: string;
  readonly code: string;
  /** The line of the opening fence, counted from 1. */
  readonly line: number;
}

/** All fenced blocks of a text, in order. */
export function blocksOf(markdown: string): Block[] {
  return [...markdown.matchAll(/^```([a-z]+)(?: ([^\n]+))?\n([\s\S]*?)^```$/gm)].map((match) => ({
    language: match[1]!,
    title: match[2] ?? '',
    code: match[3]!,
    line: markdown.slice(0, match.index).split('\n').length,
  }));
}

/** A piece of TypeScript that the documentation shows. */
export interface Snippet {
  /** The location, as `file:line`. */
  readonly place: string;
  readonly code: string;
}

/** Every TypeScript file of `src`. */
const sources = (): string[] =>
  readdirSync(join(ROOT, 'src'), { recursive: true })
    .map((name) => `src/${String(name).replaceAll(sep, '/')}`)
    .filter((name) => name.endsWith('.ts'))
    .sort();

/** Every `ts` block of the Markdown files and of docstrings in `src`. */
export const snippets = (): Snippet[] => [
  ...markdownFiles().flatMap((file) => typescriptIn(file, textOf(file))),
  ...docstringExamples(),
];

/** Every `ts` block of docstrings in `src`. */
export const docstringExamples = (): Snippet[] => sources().flatMap((file) => examplesIn(file, textOf(file)));

/** The `ts` blocks of the docstrings of one source text. */
export const examplesIn = (file: string, source: string): Snippet[] =>
  typescriptIn(file, source.replaceAll(/^ *\* ?/gm, ''));

const typescriptIn = (file: string, markdown: string): Snippet[] =>
  blocksOf(markdown)
    .filter(({ language }) => language === 'ts')
    .map(({ code, line }) => ({ place: `${file}:${line}`, code }));
