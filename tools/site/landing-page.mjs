// A TypeDoc plugin that puts usage first on the landing page. That page is the README, and the main entry points, a
// copy of its TypeScript example and the other entry points are inserted after its opening paragraph.
import { Converter, ReflectionKind } from 'typedoc';
import { commentsOf, hasExample, targetOf, UNEXPORTED } from './modules.mjs';
import { firstSentence } from './reference-context.mjs';

/** The number of entry points that most users need. They come first in `typedoc.json`. */
const MAIN_ENTRY_POINTS = 5;

const TYPES = ReflectionKind.Interface | ReflectionKind.TypeAlias;
const BADGE = '<span class="stability experimental">experimental</span>';

const text = (text) => ({ kind: 'text', text });
const link = (label, target) => ({ kind: 'inline-tag', tag: '@linkcode', text: label, target });

export function load(app) {
  // This runs after modules.mjs has sorted the categories, which it does with the priority -300.
  app.converter.on(
    Converter.EVENT_RESOLVE_END,
    ({ project }) => {
      const [opening, rest] = splitAfterOpening(project.readme);
      const modules = project
        .getChildrenByKind(ReflectionKind.Module)
        .filter(({ name }) => name !== UNEXPORTED);
      project.readme = [
        ...opening,
        ...section('Start here', modules.slice(0, MAIN_ENTRY_POINTS)),
        exampleIn(rest),
        text('\n\n'),
        ...section('Other entry points', modules.slice(MAIN_ENTRY_POINTS)),
        text(`## About ${project.name}\n\n`),
        ...rest,
      ];
    },
    -400,
  );
}

/** Splits the parts of a README after its title and first paragraph, that is, at the second empty line. */
function splitAfterOpening(parts) {
  let emptyLines = 0;
  for (const [i, part] of parts.entries()) {
    if (part.kind !== 'text') continue;
    for (const { index } of part.text.matchAll(/\n\n/g)) {
      if (++emptyLines < 2) continue;
      const [before, after] = [part.text.slice(0, index + 2), part.text.slice(index + 2)];
      return [
        [...parts.slice(0, i), text(before)],
        [text(after), ...parts.slice(i + 1)],
      ];
    }
  }
  throw new Error('The README must begin with a title and a paragraph, and have more text after them.');
}

/** Returns the first block of TypeScript among the parts of a README. */
function exampleIn(parts) {
  const example = parts.find((part) => part.kind === 'code' && part.text.startsWith('```ts\n'));
  if (!example) throw new Error('The README must have an example in a `ts` block.');
  return example;
}

/** Returns a table of entry points under a heading, or nothing if there are none. */
function section(heading, modules) {
  if (modules.length === 0) return [];
  return [
    text(`## ${heading}\n\n| import from | what it is for |\n|---|---|\n`),
    ...modules.flatMap(row),
    text('\n'),
  ];
}

const isExperimental = (member) =>
  commentsOf(targetOf(member)).some((comment) => comment.hasModifier('@experimental'));

/** Returns whether an entry point has no stable function, class or constant. It may still re-export stable types. */
const isExperimentalModule = ({ children }) =>
  children.filter((member) => !targetOf(member).kindOf(TYPES)).every(isExperimental);

/** Returns the table row of an entry point. It links to the names that have an example. */
function row(module) {
  const summary = firstSentence(module.comment.getShortSummary(true)).map((part) => ({
    ...part,
    text: part.text.replaceAll('\n', ' '),
  }));
  const isMarked = isExperimentalModule(module);
  const names = module.categories
    .flatMap(({ children }) => children)
    .filter(hasExample)
    .flatMap((member, i) => [
      text(i > 0 ? ', ' : ''),
      link(member.name, targetOf(member)),
      text(!isMarked && isExperimental(member) ? BADGE : ''),
    ]);
  return [
    text('| '),
    link(module.name, module),
    text(isMarked ? BADGE : ''),
    text(' | '),
    ...summary,
    text('<br>'),
    ...names,
    text(' |\n'),
  ];
}
