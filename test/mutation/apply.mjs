// Applies the edits of a mutation to the text of the sources. No file is changed.
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';

const SOURCES = resolve(import.meta.dirname, '../../src');
/** Matches a comment, a word, or any other character that is not white space. */
const TOKEN = /(?<!\w)\/\*[\s\S]*?\*\/|(?<!:)\/\/.*|\w+|\S/g;
const CLOSING = new Set([')', ']', '}']);

/** Splits code into tokens, without the comments and trailing commas that a formatter or an author may change freely. */
function tokenize(code) {
  const tokens = [...code.matchAll(TOKEN)].filter(([text]) => !/^\/[/*]/.test(text));
  return tokens.filter(([text], i) => text !== ',' || !CLOSING.has(tokens[i + 1]?.[0]));
}

/** Returns the character range of each occurrence of `fragment` in `code`. Layout and comments are ignored. */
export function locate(code, fragment) {
  const tokens = tokenize(code);
  const wanted = tokenize(fragment).map(([text]) => text);
  const endsWithComma = wanted.at(-1) === ',';
  if (endsWithComma) wanted.pop();
  const ranges = [];
  for (let first = 0; wanted.length > 0 && first + wanted.length <= tokens.length; first++) {
    if (!wanted.every((text, i) => tokens[first + i][0] === text)) continue;
    const last = tokens[first + wanted.length - 1];
    const end = last.index + last[0].length;
    if (!endsWithComma) ranges.push({ start: tokens[first].index, end });
    else if (code[end] === ',') ranges.push({ start: tokens[first].index, end: end + 1 });
    else if (/^[)\]}]$/.test(tokens[first + wanted.length]?.[0]))
      ranges.push({ start: tokens[first].index, end });
  }
  return ranges;
}

/** Returns all edits of a mutation. */
export const editsOf = (mutation) => [mutation, ...(mutation.furtherEdits ?? [])];

/**
 * Returns the text of each file that the mutation changes, by absolute path.
 *
 * @throws if the code to replace does not occur exactly once, or the edit changes nothing
 */
export function applyMutation(mutation) {
  const changed = new Map();
  for (const { file, find, replace } of editsOf(mutation)) {
    const path = resolve(SOURCES, file);
    if (!existsSync(path)) throw new Error(`${file} does not exist`);
    const code = changed.get(path) ?? readFileSync(path, 'utf8');
    const ranges = locate(code, find);
    if (ranges.length !== 1)
      throw new Error(`${file} contains this code ${ranges.length} times, not once:\n${find}`);
    if (find === replace) throw new Error(`the edit of ${file} changes nothing`);
    const [{ start, end }] = ranges;
    changed.set(path, code.slice(0, start) + replace + code.slice(end));
  }
  return changed;
}
