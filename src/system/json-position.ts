// Finds errors and members in JSON text, with their lines and columns. Files are parsed by `JSON.parse`,
// which gives no positions and drops a repeated member, so jsonc-parser does the search.
import { createRequire } from 'node:module';
import type { JSONPath, JSONVisitor } from 'jsonc-parser';
import { formatJsonPath } from '../errors/error.js';

/** A position in a text as editors count it: from 1, with the column in UTF-16 code units. */
export interface TextPosition {
  readonly line: number;
  readonly column: number;
}

const require = createRequire(import.meta.url);

/** Loads jsonc-parser, which a command that reads no settings never needs. */
export const loadParser = (): typeof import('jsonc-parser') => require('jsonc-parser');

/**
 * The deepest nesting that is searched. jsonc-parser is recursive, so a hostile file could otherwise overflow
 * the stack.
 */
const MAX_DEPTH = 256;

/** Thrown by a visitor to end the search. */
const STOP = new Error('stop');

/**
 * Visits `text` as strict JSON until it ends, nests deeper than {@link MAX_DEPTH}, or the visitor throws
 * {@link STOP}.
 */
function visit(text: string, visitor: JSONVisitor): void {
  let depth = 0;
  const enter =
    (onBegin: JSONVisitor['onObjectBegin']): NonNullable<JSONVisitor['onObjectBegin']> =>
    (...token) => {
      if (++depth > MAX_DEPTH) throw STOP;
      onBegin?.(...token);
    };
  const leave =
    (onEnd: JSONVisitor['onObjectEnd']): NonNullable<JSONVisitor['onObjectEnd']> =>
    (...token) => {
      depth--;
      onEnd?.(...token);
    };
  const nesting: JSONVisitor = {
    onObjectBegin: enter(visitor.onObjectBegin),
    onArrayBegin: enter(visitor.onArrayBegin),
    onObjectEnd: leave(visitor.onObjectEnd),
    onArrayEnd: leave(visitor.onArrayEnd),
  };
  try {
    loadParser().visit(text, { ...visitor, ...nesting }, { disallowComments: true });
  } catch (error) {
    if (error !== STOP) throw error;
  }
}

/**
 * Finds the first syntax error in `text`. The reason never quotes the text, which may be a secret.
 * @returns null if the text is valid JSON, or nests too deeply before its first error
 */
export function findSyntaxError(text: string): (TextPosition & { readonly reason: string }) | null {
  let found: ReturnType<typeof findSyntaxError> = null;
  let separator: (TextPosition & { readonly offset: number }) | null = null;
  visit(text, {
    onSeparator(_character, offset, _length, line, column) {
      separator = { offset, line: line + 1, column: column + 1 };
    },
    onError(code, offset, _length, line, column) {
      if (separator && /^,\s*[}\]]$/.test(text.slice(separator.offset, offset + 1))) {
        const reason = `a comma must not come before "${text[offset]}": remove it`;
        found = { line: separator.line, column: separator.column, reason };
        throw STOP;
      }
      // Turns a code such as "CommaExpected" into "comma expected".
      const words = loadParser()
        .printParseErrorCode(code)
        .replaceAll(/\B[A-Z]/g, ' $&');
      found = {
        line: line + 1,
        column: column + 1,
        reason: words === 'Invalid Symbol' ? 'unexpected character' : words.toLowerCase(),
      };
      throw STOP;
    },
  });
  return found;
}

/** A member whose name an earlier member of the same object has. */
export interface RepeatedMember extends TextPosition {
  readonly path: string;
  /** The line of the earlier member. */
  readonly firstLine: number;
}

/**
 * Finds the first repeated member. Names are compared after their escapes are decoded.
 * @param text valid JSON
 * @returns null if there is none, or if the text nests too deeply before it
 */
export function findRepeatedMember(text: string): RepeatedMember | null {
  let found: RepeatedMember | null = null;
  const openObjects: Map<string, number>[] = [];
  visit(text, {
    onObjectBegin: () => void openObjects.push(new Map()),
    onObjectEnd: () => void openObjects.pop(),
    onObjectProperty(name, _offset, _length, line, column, keys) {
      const lineByName = openObjects.at(-1)!;
      const firstLine = lineByName.get(name);
      if (firstLine !== undefined) {
        found = { path: formatJsonPath([...keys(), name]), firstLine, line: line + 1, column: column + 1 };
        throw STOP;
      }
      lineByName.set(name, line + 1);
    },
  });
  return found;
}

/**
 * Finds the member with the given path, such as `fields.amount.columns[1]`. If it is missing, returns the
 * position of the innermost enclosing member that exists.
 * @param text valid JSON
 */
export function findMember(text: string, path: string): TextPosition {
  let position = { line: 1, column: 1 };
  let matchedLength = -1;
  const consider = (keys: JSONPath, line: number, column: number): void => {
    const prefix = formatJsonPath(keys);
    const encloses =
      prefix === '' || path === prefix || path.startsWith(`${prefix}.`) || path.startsWith(`${prefix}[`);
    if (!encloses || prefix.length <= matchedLength) return;
    position = { line: line + 1, column: column + 1 };
    matchedLength = prefix.length;
  };
  const onValue: JSONVisitor['onObjectBegin'] = (_offset, _length, line, column, keys) =>
    consider(keys(), line, column);
  visit(text, {
    onObjectProperty: (name, _offset, _length, line, column, keys) =>
      consider([...keys(), name], line, column),
    onObjectBegin: onValue,
    onArrayBegin: onValue,
    onLiteralValue: (_value, ...token) => void onValue(...token),
  });
  return position;
}
