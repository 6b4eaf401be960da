// A TypeDoc plugin that puts usage first on the landing page. That page is the README, and a copy of its TypeScript
// example and a table of the entry points are inserted after its opening paragraph.
import { Converter, ReflectionKind } from 'typedoc';
import { hasExample, targetOf, UNEXPORTED } from './modules.mjs';
import { firstSentence } from './reference-context.mjs';

const text = (text) => ({ kind: 'text', text });
const link = (label, target) => ({ kind: 'inline-tag', tag: '@linkcode', text: label, target });

export function load(app) {
  // This runs after modules.mjs has sorted the categories, which it does with the priority -300.
  app.converter.on(
    Converter.EVENT_RESOLVE_END,
    ({ project }) => {
      const [opening, rest] = splitAfterOpening(project.readme);
      project.readme = [
        ...opening,
        exampleIn(rest),
        text('\n\n'),
        ...referenceSection(project),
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

function referenceSection(project) {
  const modules = project.getChildrenByKind(ReflectionKind.Module).filter(({ name }) => name !== UNEXPORTED);
  return [
    text('## API reference\n\n| import from | what it is for |\n|---|---|\n'),
    ...modules.flatMap(row),
    text('\n'),
  ];
}

/** Returns the table row of an entry point. It links to the names that have an example. */
function row(module) {
  const summary = firstSentence(module.comment.getShortSummary(true)).map((part) => ({
    ...part,
    text: part.text.replaceAll('\n', ' '),
  }));
  const names = module.categories
    .flatMap(({ children }) => children)
    .filter(hasExample)
    .flatMap((member, i) => [text(i > 0 ? ', ' : ''), link(member.name, targetOf(member))]);
  return [
    text('| '),
    link(module.name, module),
    text(' | '),
    ...summary,
    text('<br>'),
    ...names,
    text(' |\n'),
  ];
}
