// Writes tables of settings, and of the values that a setting or a member can have, into hand-written pages, from their docstrings.
import { readdirSync, readFileSync } from 'node:fs';
import ts from 'typescript';

/** The two comments with which a page asks for the table of some types or of a member, and the table between them. */
const TABLE =
  /^(<!-- Written by `npm run docs:generate` from the docstrings of (.+)\. -->)\n[\s\S]*?^(<!-- End of the table\. -->)$/gm;

/** An item of a docstring's list, such as "- `late`: it came too late.", with its indented further lines. */
const LISTED_VALUE = /^- (`[^`]+`): (.)(.*(?:\n +\S.*)*)/gm;

const CASES_OF = 'the cases of ';

type Row = readonly [member: string, defaultValue: string, meaning: string];

/** Returns the paths of the pages that ask for a table. */
export function pagesWithMemberTables(): string[] {
  return readdirSync('docs', { recursive: true, encoding: 'utf8' })
    .map((path) => `docs/${path.replaceAll('\\', '/')}`)
    .filter((path) => path.endsWith('.md') && !path.startsWith('docs/api/'))
    .filter((path) => readFileSync(path, 'utf8').search(TABLE) >= 0);
}

/**
 * Returns a page with its tables rewritten. Each member that has a docstring gets a row, and nested members get
 * dotted names. The default is the text of `@defaultValue`, or else "required" or "none". A page that names
 * `Type.member` instead gets a row for each value that the list in that member's docstring describes, and one that
 * names "the cases of Type" a row for each case of that union.
 * @param sources the text of each TypeScript file, by its path
 * @throws unless exactly one file exports each type, or if a named member lists no values
 */
export function withMemberTables(page: string, sources: ReadonlyMap<string, string>): string {
  return page.replace(TABLE, (_, opening: string, names: string, closing: string) => {
    return [opening, '', ...tableOf(names, sources), '', closing].join('\n');
  });
}

function tableOf(names: string, sources: ReadonlyMap<string, string>): string[] {
  if (names.startsWith(CASES_OF)) return casesTable(names.slice(CASES_OF.length), sources);
  return names.includes('.') ? valuesTable(names, sources) : membersTable(names, sources);
}

const lineOf = (cells: readonly string[]): string =>
  `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;

function membersTable(names: string, sources: ReadonlyMap<string, string>): string[] {
  const rows = names.split(' and ').flatMap((name) => rowsOf(declarationOf(name, sources), ''));
  return ['| member | default | meaning |', '|---|---|---|', ...rows.map(lineOf)];
}

function valuesTable(path: string, sources: ReadonlyMap<string, string>): string[] {
  const [type, member] = path.split('.') as [string, string];
  const docstring = docstringIn(declarationOf(type, sources), member);
  const items = [...(ts.getTextOfJSDocComment(docstring?.comment) ?? '').matchAll(LISTED_VALUE)];
  if (items.length === 0) throw new Error(`the docstring of ${path} lists no values`);

  const rows = items.map(([, value, first, rest]) => [value!, first!.toUpperCase() + oneLine(rest!)]);
  return [lineOf([`\`${member}\``, 'meaning']), '|---|---|', ...rows.map(lineOf)];
}

/** A case is named by its first word: its own text, the text of its first member, or else that member's name. */
function casesTable(type: string, sources: ReadonlyMap<string, string>): string[] {
  // The compiler attaches no docstring to a case of a union, so they are read from the text.
  const cases = declarationOf(type, sources)
    .getText()
    .matchAll(/\/\*\*(.*?)\*\/\s*\| (?:\{ readonly )?(?:type: )?'?([\w-]+)/gs);
  const rows = [...cases].map(([, text, name]) => [
    `\`${name}\``,
    oneLine(text!.replaceAll(/^ *\* /gm, '').trim()),
  ]);
  return ['| name | meaning |', '|---|---|', ...rows.map(lineOf)];
}

/** Returns the docstring of the first member with this name that is written within a node. */
function docstringIn(node: ts.Node, member: string): ts.JSDoc | undefined {
  if (ts.isPropertySignature(node) && node.name.getText() === member) {
    return ts.getJSDocCommentsAndTags(node).find(ts.isJSDoc);
  }
  return ts.forEachChild(node, (child) => docstringIn(child, member));
}

function declarationOf(name: string, sources: ReadonlyMap<string, string>): ts.Node {
  const beginning = new RegExp(`^export (interface|type) ${name}\\b`, 'm');
  const files = [...sources].filter(([, text]) => beginning.test(text));
  if (files.length !== 1)
    throw new Error(`${files.length} files export a type ${name}, but exactly one must`);

  const [path, text] = files[0]!;
  const { statements } = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  return statements.find(
    (node) => (ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node)) && node.name.text === name,
  )!;
}

/** Returns the rows of the members that are written within a node. References to other types are not followed. */
function rowsOf(node: ts.Node, prefix: string): Row[] {
  if (!ts.isPropertySignature(node)) {
    const rows: Row[] = [];
    ts.forEachChild(node, (child) => {
      rows.push(...rowsOf(child, prefix));
    });
    return rows;
  }

  const docstring = ts.getJSDocCommentsAndTags(node).find(ts.isJSDoc);
  const tag = (name: string) => docstring?.tags?.find(({ tagName }) => tagName.text === name);
  if (!docstring || tag('internal')) return [];

  const path = prefix + node.name.getText();
  const defaultValue = markdownOf(tag('defaultValue')) || (node.questionToken ? 'none' : 'required');
  const meaning = markdownOf(docstring) + (tag('experimental') ? ' Experimental.' : '');
  return [[`\`${path}\``, defaultValue, meaning], ...rowsOf(node.type!, `${path}.`)];
}

/** Returns a docstring's text as one line, in which a link to a name has become code. */
const oneLine = (text: string): string =>
  text.replaceAll(/\{@link ([\w.]+)\s*\}/g, '`$1`').replaceAll(/\s*\n\s*/g, ' ');

const markdownOf = (node: ts.JSDoc | ts.JSDocTag | undefined): string =>
  oneLine(ts.getTextOfJSDocComment(node?.comment) ?? '');
