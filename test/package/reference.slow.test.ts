import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Application, DefaultTheme, LogLevel, TSConfigReader } from 'typedoc';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { ROOT } from '../cli/built.js';
import { textOf } from './documents.js';
import { PACKAGE } from './installed.js';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'concordat-reference-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function write(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const plugin = (name: string): string => join(ROOT, 'tools', 'site', name);

describe('the reference', () => {
  it('covers every entry point of the package', () => {
    const { entryPoints } = JSON.parse(textOf('typedoc.json')) as { entryPoints: string[] };
    const sources = Object.values(PACKAGE.exports).flatMap((target) =>
      typeof target === 'string' ? [] : [target.default!.replace('./dist', 'src').replace('.js', '.ts')],
    );
    expect(entryPoints).toEqual(expect.arrayContaining(sources));
  });

  it('is built with the property and link checks, and treats warnings as errors', () => {
    expect(JSON.parse(textOf('typedoc.json'))).toMatchObject({
      plugin: expect.arrayContaining(['./tools/site/check-properties.mjs', './tools/site/check-links.mjs']),
      treatWarningsAsErrors: true,
      treatValidationWarningsAsErrors: true,
    });
  });
});

/** Declarations, some members of which nobody has explained: those whose names begin with `bare`. */
const DECLARATIONS = `
/** An interface. */
export interface Table {
  /** Explained. */
  rows: number;
  bareColumns: number;
  /** Explained with what is in it. */
  size: { width: number; height: number };
  bareSize: { bareWidth: number };
}
/** A class. */
export class Book {
  /** Explained. */
  readonly pages: number = 1;
  readonly barePages: number = 1;
}
/** A union. */
export type Fault =
  /** Explained. */
  | { code: 'FIRST'; where: number }
  | { code: 'SECOND'; where: number }
  /** Explained, with what another type has. */
  | ({ code: 'THIRD' } & Table);
/** One variant of what may become a union. */
export type Single = { code: 'ONLY'; why: string };
/** No variant: a record. */
export type Plain = { bareWhy: string };
/** A function, whose argument has \`options.deep\`. */
export function read(options: { deep: boolean }): { found: number } {
  return { found: options.deep ? 1 : 0 };
}
`;

describe('the check of properties', () => {
  it('reports exactly the properties that neither have a docstring nor are covered by an enclosing one', async () => {
    const entryPoint = write('declarations.ts', DECLARATIONS);
    write('package.json', '{ "name": "declarations", "type": "module" }');
    write('tsconfig.json', '{ "compilerOptions": { "noLib": true, "types": [] }, "include": ["*.ts"] }');
    const options = {
      entryPoints: [entryPoint],
      tsconfig: join(folder, 'tsconfig.json'),
      plugin: [plugin('check-properties.mjs')],
      validation: false,
      skipErrorChecking: true,
      logLevel: LogLevel.None,
    };
    const app = await Application.bootstrapWithPlugins(options, [new TSConfigReader()]);
    const warnings: string[] = [];
    app.logger.validationWarning = (text: string) => warnings.push(text);
    app.validate((await app.convert())!);
    expect(warnings.map((text) => text.replace(' has no documentation', '')).sort()).toEqual([
      'Book.barePages',
      'Fault.__type.code (code SECOND)',
      'Fault.__type.where (code SECOND)',
      'Plain.bareWhy',
      'Table.bareColumns',
      'Table.bareSize',
      'Table.bareSize.__type.bareWidth',
    ]);
  });
});

const SHOP = `
/**
 * Opens shops. It has more to say.
 * @module shop
 */

/** What all options have. */
export interface CommonOptions {
  /** The seed of the run. */
  seed?: number;
}
/** The options of a shop. */
export interface OpenOptions extends CommonOptions {
  /** The name on the door. */
  title: string;
}
/**
 * Opens a shop.
 * @example open({ title: 'north' })
 * @category Shops
 */
export function open(options: OpenOptions): void {}
/**
 * Closes a shop.
 * @category Shops
 */
export function close(): void {}
`;

const TRIAL = `
/**
 * Tries things.
 * @module trial
 */

/**
 * Tries a thing.
 * @category Trials
 * @experimental
 */
export function attempt(): void {}
`;

describe('the pages of a sample package', () => {
  const textOfPage = (name: string): string =>
    readFileSync(join(folder, 'shop/site', name), 'utf8')
      .replaceAll(/<[^>]*>/g, ' ')
      .replaceAll(/\s+/g, ' ');

  beforeAll(async () => {
    write('shop/package.json', '{ "name": "shop", "type": "module" }');
    const options = {
      entryPoints: [write('shop/index.ts', SHOP), write('shop/trial.ts', TRIAL)],
      alwaysCreateEntryPointModule: true,
      readme: write(
        'shop/README.md',
        '# Shop\n\nIt sells `things`.\n\nIt is small.\n\n## Use\n\n```\ninstall\n```\n\n```ts\nusage\n```\n\nIt works.\n\n## History\n\nIt is old.\n',
      ),
      tsconfig: write('shop/tsconfig.json', '{ "compilerOptions": { "noLib": true, "types": [] } }'),
      plugin: [plugin('landing-page.mjs')],
      startWith: ['close'],
      theme: 'sample',
      highlightLanguages: ['typescript' as const],
      skipErrorChecking: true,
      logLevel: LogLevel.None,
    };
    const app = await Application.bootstrapWithPlugins(options, [new TSConfigReader()]);
    const { ReferenceContext } = await import(plugin('reference-context.mjs'));
    app.renderer.defineTheme(
      'sample',
      class extends DefaultTheme {
        override ContextClass = ReferenceContext;
      },
    );
    await app.generateDocs((await app.convert())!, join(folder, 'shop/site'));
  });

  it('begin with the README’s sentence, command and example, and then list the first names and the entry points', () => {
    expect(textOfPage('index.html')).toContain(
      'It sells things . install Copy usage Copy start with from what it does close shop Closes a shop. It works. Main entry points import from what it is for shop Opens shops. open trial experimental Tries things. Overview It is small. History It is old.',
    );
  });

  it('show the example of a function once, before its options', () => {
    expect(textOfPage('functions/shop.open.html').match(/north|on the door/g)).toEqual([
      'north',
      'on the door',
    ]);
  });

  it('show the options of a function on its page, the required first and the inherited too', () => {
    expect(textOfPage('functions/shop.open.html')).toContain(
      'title : string required The name on the door. seed ?: number The seed of the run.',
    );
  });
});

describe('the check of anchors', () => {
  /** A page of the reference: ids that are on it, and links. */
  const page = (ids: readonly string[], links: readonly string[]): string =>
    [
      ...ids.map((id) => `<h2 id="${id}">x</h2>`),
      ...links.map((link) => `<a class="x" href="${link}">x</a>`),
    ].join('');
  const broken = async (): Promise<string[]> => {
    const { brokenLinks } = (await import(plugin('check-links.mjs'))) as {
      brokenLinks(folder: string): string[];
    };
    return brokenLinks(join(folder, 'site'));
  };

  it('finds links to missing pages, and to missing anchors on the same or another page', async () => {
    write(
      'site/index.html',
      page(['here'], ['#here', 'a/b.html#there', 'style.css', 'https://example.org/#x']),
    );
    write('site/style.css', '');
    write(
      'site/a/b.html',
      page(['there', 'c&amp;d'], ['../index.html', '../index.html#here', '#c%26d', '#c&amp;d']),
    );
    expect(await broken()).toEqual([]);
    write('site/a/c.html', page(['there'], ['#here', '../index.html#there', 'none.html', 'b.html#There']));
    expect(await broken()).toEqual([
      'a/c.html: #here: no such anchor',
      'a/c.html: ../index.html#there: no such anchor',
      'a/c.html: none.html: there is no a/none.html',
      'a/c.html: b.html#There: no such anchor',
    ]);
  });

  it('finds links to a directory and to raw Markdown', async () => {
    write('site/a/notes.md', '');
    write('site/a/c.html', page([], ['', '../', '../a', 'notes.md']));
    expect(await broken()).toEqual([
      'a/c.html: ../: it opens a directory',
      'a/c.html: ../a: it opens a directory',
      expect.stringContaining('notes.md: it opens raw Markdown'),
    ]);
  });

  it('finds links that download a source file, and accepts those to pictures and sample data', async () => {
    const files = ['bank.ts', 'node.service', 'plot.svg', 'a.csv'];
    for (const file of files) write(`site/media/${file}`, '');
    write(
      'site/a/c.html',
      page(
        [],
        files.map((file) => `../media/${file}`),
      ),
    );
    expect(await broken()).toEqual([
      'a/c.html: ../media/bank.ts: it downloads a source file',
      'a/c.html: ../media/node.service: it downloads a source file',
    ]);
  });
});

describe('the summary beside a name', () => {
  it.each([
    ['Signs a message. It is deterministic.', 'Signs a message.'],
    ['Takes 1.5 seconds.\nOr more.', 'Takes 1.5 seconds.'],
    [
      'The sketch of Yang et al. with A. Shamir as a guest. More.',
      'The sketch of Yang et al. with A. Shamir as a guest.',
    ],
    ['One sentence.', 'One sentence.'],
  ])('is the first sentence of %j', async (text, sentence) => {
    const { firstSentence } = await import(plugin('reference-context.mjs'));
    const code = { kind: 'code', text: '`a. b`' };
    expect(firstSentence([code, { kind: 'text', text }])).toEqual([code, { kind: 'text', text: sentence }]);
  });
});
