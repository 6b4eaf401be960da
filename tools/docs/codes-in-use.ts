// Finds the error codes that are in use: a hand-written page names them, or the sources branch on them.
import { readdirSync, readFileSync } from 'node:fs';
import ts from 'typescript';

const MANUAL_FOLDERS = ['docs/tutorials', 'docs/guides', 'docs/reference', 'docs/explanation'];

/** Returns the text of the README, and of every page of the manual that is not generated. */
const readPages = (): string[] =>
  ['README.md', ...MANUAL_FOLDERS.flatMap((folder) => readdirSync(folder).map((name) => `${folder}/${name}`))]
    .filter((path) => path.endsWith('.md'))
    .map((path) => readFileSync(path, 'utf8'));

/**
 * Returns the upper-case words that a page quotes as code, and the strings on which the sources branch. The result
 * includes words that are no error codes. A pattern for a family of codes, such as a prefix, counts for none of them.
 */
export function codesInUse(sources: ReadonlyMap<string, string>, pages = readPages()): Set<string> {
  const quoted = pages.flatMap((page) => page.match(/^```[\s\S]*?^```$|`[^`\n]+`/gm) ?? []);
  const inUse = new Set(quoted.flatMap((text) => text.match(/\b[A-Z][A-Z0-9_]+\b/g) ?? []));
  const visit = (node: ts.Node): void => {
    if (ts.isStringLiteralLike(node) && isTestedFor(node)) inUse.add(node.text);
    ts.forEachChild(node, visit);
  };
  for (const [path, text] of sources) {
    // Most files have no code, and need not be parsed.
    if (/['`][A-Z]{2}/.test(text)) visit(ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true));
  }
  return inUse;
}

const COMPARISONS = [ts.SyntaxKind.EqualsEqualsEqualsToken, ts.SyntaxKind.ExclamationEqualsEqualsToken];

/** Returns whether a string is compared, labels a `case`, is passed to `isConcordatError`, or is in a list to search. */
function isTestedFor({ parent }: ts.Node): boolean {
  if (ts.isBinaryExpression(parent)) return COMPARISONS.includes(parent.operatorToken.kind);
  if (ts.isCallExpression(parent)) return parent.expression.getText() === 'isConcordatError';
  return ts.isCaseClause(parent) || ts.isArrayLiteralExpression(parent);
}
