// A TypeDoc plugin that adds the tables of entry points to the landing page. That page is the README, which opens with
// the problem and the commands. The tables follow the section that has its TypeScript example.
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
      const [usage, rest] = splitAfterExample(project.readme);
      const modules = project
        .getChildrenByKind(ReflectionKind.Module)
        .filter(({ name }) => name !== UNEXPORTED);
      project.readme = [
        ...usage,
        ...section('Main entry points', modules.slice(0, MAIN_ENTRY_POINTS)),
        ...section('Other entry points', modules.slice(MAIN_ENTRY_POINTS)),
        ...rest,
      ];
    },
    -400,
  );
}

/** Splits the parts of a README before the first heading that follows its first block of TypeScript. */
function splitAfterExample(parts) {
  const example = parts.findIndex((part) => part.kind === 'code' && part.text.startsWith('```ts\n'));
  const next = parts.findIndex(
    (part, i) => i > example && part.kind === 'text' && part.text.includes('\n## '),
  );
  if (example < 0 || next < 0)
    throw new Error('The README must have an example in a `ts` block, and another section after it.');
  const heading = parts[next].text.indexOf('\n## ') + 1;
  return [
    [...parts.slice(0, next), text(parts[next].text.slice(0, heading))],
    [text(parts[next].text.slice(heading)), ...parts.slice(next + 1)],
  ];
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

/** Returns the table row of an entry point. It links to the stable names that have an example. */
function row(module) {
  const summary = firstSentence(module.comment.getShortSummary(true)).map((part) => ({
    ...part,
    text: part.text.replaceAll('\n', ' '),
  }));
  const names = module.categories
    .flatMap(({ children }) => children)
    .filter((member) => hasExample(member) && !isExperimental(member))
    .flatMap((member, i) => [text(i > 0 ? ', ' : ''), link(member.name, targetOf(member))]);
  return [
    text('| '),
    link(module.name, module),
    text(isExperimentalModule(module) ? BADGE : ''),
    text(' | '),
    ...summary,
    text('<br>'),
    ...names,
    text(' |\n'),
  ];
}
