// Finds the error codes in the sources, and the cause that the sources give for each. It reads only syntax,
// because the type checker would take many times as long.
import { readdirSync, readFileSync } from 'node:fs';
import ts from 'typescript';

/** The codes in some sources. Each maps to its documented cause, or to null if the sources give none. */
export type FoundCodes = ReadonlyMap<string, string | null>;

/** Two or more upper-case words. Every such string counts as a code, so that no way of throwing one is missed. */
const CODE = /^[A-Z][A-Z0-9]+(_[A-Z0-9]+)+$/;
/** One upper-case word, which counts only where it is used as a `code`. */
const ONE_WORD_CODE = /^[A-Z]{2,}$/;

/** Strings that look like codes, but are names of other software or of environment variables. */
const NOT_CODES = [
  /^(ERR|CONCORDAT|CK[A-Z]?)_/,
  /^SQLITE_(FULL|IOERR)$/,
  /^(USE_EXISTING|READ_ONLY|LZ4_RAW|DICTIONARY_PAGE|FIXED_LEN_BYTE_ARRAY|TIME(STAMP)?_(MILLIS|MICROS))$/,
];

/** Returns the text of every TypeScript file in `src`, by its path. */
export function readSources(): Map<string, string> {
  const paths = readdirSync('src', { recursive: true, encoding: 'utf8' }).filter((path) =>
    path.endsWith('.ts'),
  );
  return new Map(paths.sort().map((path) => [`src/${path}`, readFileSync(`src/${path}`, 'utf8')]));
}

/**
 * Finds all codes in the given files.
 * @throws if a code is assembled from parts, which would hide it, or is documented with two different causes
 */
export function findCodes(sources: ReadonlyMap<string, string>): FoundCodes {
  const found = new Map<string, string | null>();
  for (const [path, text] of sources) {
    // Most files have no code, and need not be parsed.
    if (!/['`][A-Z]{2}/.test(text)) continue;
    const visit = (node: ts.Node): void => {
      if (ts.isTemplateHead(node) && /^[A-Z][A-Z0-9_]*_$/.test(node.text))
        throw new Error(`${path}: write the codes that begin with ${node.text} in full`);
      const code = codeAt(node);
      if (code !== null) {
        const known = found.get(code) ?? null;
        const cause = causeAt(node, code);
        if (known !== null && cause !== null && known !== cause)
          throw new Error(`${path}: ${code} has two causes: "${known}" and "${cause}"`);
        found.set(code, known ?? cause);
      }
      ts.forEachChild(node, visit);
    };
    visit(ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true));
  }
  return found;
}

/** Returns the code that a node spells, as a string or as the key of a table of messages. */
function codeAt(node: ts.Node): string | null {
  if (!ts.isStringLiteralLike(node) && !(ts.isIdentifier(node) && tableMessage(node) !== null)) return null;
  const { text } = node;
  if (NOT_CODES.some((pattern) => pattern.test(text))) return null;
  return CODE.test(text) || (ONE_WORD_CODE.test(text) && isUsedAsCode(node)) ? text : null;
}

/** Returns the message beside `key` in a table such as `{ SOME_CODE: 'a message' }`. */
function tableMessage(key: ts.Node): string | null {
  const { parent } = key;
  const isKey = ts.isPropertyAssignment(parent) && parent.name === key;
  return isKey && ts.isStringLiteral(parent.initializer) ? parent.initializer.text : null;
}

/** Returns whether a string is the value or type of a member `code`, or is passed as `code` to a function of its file. */
function isUsedAsCode(node: ts.Node): boolean {
  const { parent } = node;
  if (ts.isConditionalExpression(parent) || ts.isLiteralTypeNode(parent) || ts.isUnionTypeNode(parent))
    return isUsedAsCode(parent);
  if (ts.isPropertyAssignment(parent) || ts.isPropertySignature(parent))
    return parent.name.getText() === 'code';
  if (!ts.isCallExpression(parent)) return false;
  const callee = node
    .getSourceFile()
    .statements.filter(ts.isFunctionDeclaration)
    .find(({ name }) => name?.text === parent.expression.getText());
  return callee?.parameters[parent.arguments.indexOf(node as ts.Expression)]?.name.getText() === 'code';
}

/**
 * Returns the cause that is written at this mention of a code: its message in a table, or a docstring. If a
 * member `code` has several values, each has its own docstring or an item in that of `code`. If it has one, the
 * docstring is that of `code`, or else that of the type.
 */
function causeAt(node: ts.Node, code: string): string | null {
  const message = tableMessage(node);
  if (message !== null) return asSentence(message);
  const literal = node.parent;
  if (!ts.isLiteralTypeNode(literal)) return null;
  const isOneOfSeveral = ts.isUnionTypeNode(literal.parent);
  const property = isOneOfSeveral ? literal.parent.parent : literal.parent;
  if (!ts.isPropertySignature(property) || property.name.getText() !== 'code') return null;
  if (isOneOfSeveral) return docstringOf(literal) ?? listItem(docstringOf(property), code);
  return docstringOf(property) ?? docstringOf(documentedType(property.parent));
}

/** Returns the node before which the docstring of an object type stands: its alias, or its member of a union. */
function documentedType(type: ts.Node): ts.Node {
  const { parent } = type;
  if (ts.isIntersectionTypeNode(parent) || ts.isParenthesizedTypeNode(parent)) return documentedType(parent);
  return ts.isTypeAliasDeclaration(parent) ? parent : type;
}

/** Returns the docstring before a declaration or a member of a union as one line, without its block tags. */
function docstringOf(node: ts.Node): string | null {
  const { parent } = node;
  // The docstring of a member stands before its `|`, which is not part of the member.
  const start = ts.isUnionTypeNode(parent)
    ? (parent.types[parent.types.indexOf(node as ts.TypeNode) - 1]?.end ?? parent.pos)
    : node.pos;
  const before = node.getSourceFile().text.slice(start, node.getStart());
  const docstring = [...before.matchAll(/\/\*\*(.*?)\*\//gs)].at(-1)?.[1];
  if (docstring === undefined) return null;
  return docstring
    .replaceAll(/\s*\n\s*\*?/g, ' ')
    .replaceAll(/\{@link ([^}]+)\}/g, '`$1`')
    .replace(/ @\w.*/, '')
    .replaceAll(/ +/g, ' ')
    .trim();
}

/** Returns the text after "- `CODE`: " in a docstring, up to the next item. */
function listItem(docstring: string | null, code: string): string | null {
  const item = docstring?.split(/ - (?=`[A-Z_]+`: )/).find((text) => text.startsWith(`\`${code}\`: `));
  return item === undefined ? null : asSentence(item.slice(item.indexOf(': ') + 2));
}

const asSentence = (clause: string): string =>
  `${clause[0]!.toUpperCase()}${clause.slice(1)}${clause.endsWith('.') ? '' : '.'}`;
