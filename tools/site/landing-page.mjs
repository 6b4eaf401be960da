// A TypeDoc plugin that builds the landing page from the README. The page opens with the README's first sentence, the
// command that installs, the example and the names to start with. The entry points and the rest of the README follow.
import { Converter, ParameterType, ReflectionKind } from 'typedoc';
import { commentsOf, hasExample, targetOf, UNEXPORTED } from './modules.mjs';
import { firstSentence } from './reference-context.mjs';

/** The number of entry points that most users need. They come first in `typedoc.json`. */
const MAIN_ENTRY_POINTS = 5;

const TYPES = ReflectionKind.Interface | ReflectionKind.TypeAlias;
const BADGE = '<span class="stability experimental">experimental</span>';

const text = (text) => ({ kind: 'text', text });
const link = (label, target) => ({ kind: 'inline-tag', tag: '@linkcode', text: label, target });

export function load(app) {
  app.options.addDeclaration({
    name: 'startWith',
    help: 'The names that the landing page lists after its example.',
    type: ParameterType.Array,
  });

  // This runs after modules.mjs has sorted the categories, which it does with the priority -300.
  app.converter.on(
    Converter.EVENT_RESOLVE_END,
    ({ project }) => {
      const { opening, usage, notes, overview } = divide(project.readme);
      const modules = project
        .getChildrenByKind(ReflectionKind.Module)
        .filter(({ name }) => name !== UNEXPORTED);
      project.readme = [
        ...opening,
        ...usage,
        text('\n\n| start with | from | what it does |\n|---|---|---|\n'),
        ...app.options.getValue('startWith').flatMap((name) => startingRow(name, modules)),
        ...notes,
        ...section('Main entry points', modules.slice(0, MAIN_ENTRY_POINTS)),
        ...section('Other entry points', modules.slice(MAIN_ENTRY_POINTS)),
        text('## Overview\n\n'),
        ...overview,
      ];
    },
    -400,
  );
}

/**
 * Divides the parts of a README. `opening` is its title and first paragraph. `usage` is the section with the
 * TypeScript example, up to that example, and `notes` is the rest of that section. `overview` is everything else.
 */
function divide(readme) {
  const parts = readme.flatMap((part) =>
    part.kind === 'text' ? part.text.split(/(?<=\n\n)/).map(text) : part,
  );
  const isHeading = (part) => part.kind === 'text' && part.text.startsWith('## ');
  const endsParagraph = (part) => part.kind === 'text' && part.text.endsWith('\n\n');
  const example = parts.findIndex((part) => part.kind === 'code' && part.text.startsWith('```ts\n'));
  const heading = parts.findLastIndex((part, i) => i < example && isHeading(part));
  const next = parts.findIndex((part, i) => i > example && isHeading(part));
  if (heading < 0 || next < 0)
    throw new Error('The README must have a section with an example in a `ts` block, and another after it.');

  const afterOpening = parts.findIndex((part, i) => i > 0 && endsParagraph(part)) + 1;
  return {
    opening: parts.slice(0, afterOpening),
    usage: parts.slice(heading + 1, example + 1),
    notes: parts.slice(example + 1, next),
    overview: [...parts.slice(afterOpening, heading), ...parts.slice(next)],
  };
}

/** Returns the first sentence of a comment, on one line. */
const summaryOf = (comment) =>
  firstSentence(comment.getShortSummary(true)).map((part) => ({
    ...part,
    text: part.text.replaceAll('\n', ' '),
  }));

/** Returns the table row of a name to start with, under the first entry point that exports it. */
function startingRow(name, modules) {
  const module = modules.find((each) => each.getChildByName([name]));
  if (!module) throw new Error(`No entry point exports ${name}, which the option startWith names.`);
  const target = targetOf(module.getChildByName([name]));
  return [
    text('| '),
    link(name, target),
    text(' | '),
    link(module.name, module),
    text(' | '),
    ...summaryOf(commentsOf(target)[0]),
    text(' |\n'),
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
  const names = module.categories
    .flatMap(({ children }) => children)
    .filter((member) => hasExample(member) && !isExperimental(member))
    .flatMap((member, i) => [text(i > 0 ? ', ' : ''), link(member.name, targetOf(member))]);
  return [
    text('| '),
    link(module.name, module),
    text(isExperimentalModule(module) ? BADGE : ''),
    text(' | '),
    ...summaryOf(module.comment),
    text('<br>'),
    ...names,
    text(' |\n'),
  ];
}
