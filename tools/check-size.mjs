// Checks that `src` is no larger than its ceiling. Comments, blank lines, imports and re-exports are free. Tokens are counted
// as well as lines, so that joining lines gains nothing.
//
// `node tools/check-size.mjs` prints the size, and exits with 1 if it is above the ceiling.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';

/** The largest allowed size. To make room, delete code: the change that exceeds a ceiling must not raise it. */
const CEILING = { 'code lines': 93_500, tokens: 919_400 };

/** The one file that is not counted. It is generated, and only lists the error codes that the other files declare. */
const EXEMPT = 'error-codes.ts';

/** Yields the tokens of a syntax tree, without those of its docstrings. */
function* tokensOf(node) {
  if (ts.isJSDoc(node)) return;
  const children = node.getChildren();
  if (children.length === 0 && node.getWidth() > 0) yield node;
  for (const child of children) yield* tokensOf(child);
}

/** Returns a file's number of tokens, and the number of lines that they touch. */
function sizeOf(file) {
  const source = ts.createSourceFile(file, readFileSync(file, 'utf8'), ts.ScriptTarget.Latest, true);
  const lineAt = (position) => source.getLineAndCharacterOfPosition(position).line;
  const tokens = source.statements
    .filter((statement) => statement.moduleSpecifier === undefined)
    .flatMap((statement) => [...tokensOf(statement)]);
  const lines = new Set();
  for (const token of tokens)
    for (let line = lineAt(token.getStart()); line <= lineAt(token.end); line++) lines.add(line);
  return { 'code lines': lines.size, tokens: tokens.length };
}

const folder = join(import.meta.dirname, '../src');
const sizes = readdirSync(folder, { recursive: true })
  .filter((name) => /\.[cm]?[jt]s$/.test(name) && name !== EXEMPT)
  .map((name) => sizeOf(join(folder, name)));
for (const [unit, ceiling] of Object.entries(CEILING)) {
  const size = sizes.reduce((sum, each) => sum + each[unit], 0);
  if (size <= ceiling) console.log(`size: ${size} ${unit}, of at most ${ceiling}`);
  else {
    console.error(`size: ${size} ${unit}, which is ${size - ceiling} more than the ceiling of ${ceiling}`);
    process.exitCode = 1;
  }
}
