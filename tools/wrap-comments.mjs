// Keeps the comments of `src` within the formatter's line width, which Biome applies only to code.
//
// `node tools/wrap-comments.mjs` prints each paragraph that is too wide, and exits with 1 if there is any.
// With `--write`, it wraps them. It leaves alone code blocks, tables, directives, and comments that follow
// code. Tests name another folder of sources as an argument.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(import.meta.dirname, '..');
const WIDTH = JSON.parse(readFileSync(join(ROOT, 'biome.json'), 'utf8')).formatter.lineWidth;
const GENERATED = /error-codes\.ts$/;
/** A line of a comment: its margin, the marker of a list item, and its text. */
const LINE = /^(\s*(?:\*|\/\/) +)((?:-|\d+\.) )?(.+)$/;
const ONE_LINE = /^(\s*)\/\*\* (.+) \*\/$/;
const VERBATIM = /^(\||```|biome-ignore|@ts-)/;
/** A word. A code span and an inline tag count as one, because TSDoc does not let them cross lines. */
const WORD = /(?:`[^`]*`|\{@[^}]*\}|\S)+/g;
/** A word that would begin a list, a heading, a quotation or a tag if it began a line. */
const MARKUP = /^([-+*>|#]|\d+[.)]|@.*)$/;
/** An operator in a formula such as `n − f`, which stays on one line with both its operands. */
const OPERATOR = /^[+−×·/=<>≤≥]$/;

/** Wraps a text. Its first line gets the margin `first`, and the others `rest`. */
function wrap(text, first, rest) {
  const words = [];
  let previous = null;
  for (const word of text.match(WORD)) {
    const isJoined =
      previous !== null && (MARKUP.test(word) || OPERATOR.test(word) || OPERATOR.test(previous));
    words.push(isJoined ? `${words.pop()} ${word}` : word);
    previous = word;
  }
  const lines = [first + words.shift()];
  for (const word of words) {
    if (lines.at(-1).length + 1 + word.length <= WIDTH) lines.push(`${lines.pop()} ${word}`);
    else lines.push(rest + word);
  }
  return lines;
}

/** Returns the text of a line if it continues a paragraph with this margin, and otherwise null. */
function continuation(line, margin) {
  const [, own, marker, text] = LINE.exec(line ?? '') ?? [];
  const isText = own?.trimEnd() === margin.trimEnd() && !marker;
  return isText && !text.startsWith('@') && !VERBATIM.test(text) ? text : null;
}

/** Wraps each comment from its first line that is too wide to the end of that paragraph. */
function wrapComments(code, onChange) {
  const lines = code.split('\n');
  let isInFence = false;
  for (let at = 0; at < lines.length; at++) {
    if (/^\s*\* ```/.test(lines[at])) isInFence = !isInFence;
    if (isInFence || lines[at].length <= WIDTH) continue;

    const [, indent, sentence] = ONE_LINE.exec(lines[at]) ?? [];
    const [, margin, marker = '', text] = LINE.exec(lines[at]) ?? [];
    let wrapped;
    let end = at + 1;
    if (sentence) {
      wrapped = [`${indent}/**`, ...wrap(sentence, `${indent} * `, `${indent} * `), `${indent} */`];
    } else if (text && !VERBATIM.test(text)) {
      const parts = [text];
      while (continuation(lines[end], margin)) parts.push(continuation(lines[end++], margin));
      wrapped = wrap(parts.join(' '), margin + marker, margin + ' '.repeat(marker.length));
    }
    // A word that is wider than a line cannot be wrapped.
    if (!wrapped || wrapped[0] === lines[at]) continue;
    onChange(at + 1);
    lines.splice(at, end - at, ...wrapped);
  }
  return lines.join('\n');
}

const isWriting = process.argv.includes('--write');
const folder = process.argv.slice(2).find((each) => each !== '--write') ?? join(ROOT, 'src');
const names = readdirSync(folder, { recursive: true });
for (const name of names.filter((each) => each.endsWith('.ts') && !GENERATED.test(each))) {
  const path = join(folder, name);
  const code = readFileSync(path, 'utf8');
  const wrapped = wrapComments(code, (line) => {
    if (isWriting) return;
    console.error(`src/${name}:${line}: a comment is too wide; run node tools/wrap-comments.mjs --write`);
    process.exitCode = 1;
  });
  if (isWriting && wrapped !== code) writeFileSync(path, wrapped);
}
