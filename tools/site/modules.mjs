// A TypeDoc plugin that arranges the pages of the entry points. Categories follow the order of their descriptions, a
// re-exported name is listed like any other, and the types that no entry point exports share one page.
import { join, resolve } from 'node:path';
import { Comment, Converter, ReflectionKind, TypeScript as ts } from 'typedoc';
import { importTypeScript } from '../import-typescript.mjs';

const ROOT = resolve(import.meta.dirname, '../..');

/** The name of the module of unexported types. */
export const UNEXPORTED = 'Unexported types';

const UNEXPORTED_SUMMARY =
  'The public signatures mention these declarations, but no entry point exports them, so they cannot be imported. ' +
  'TypeScript infers them. To name one, index a public type, as in `Options["field"]` or `Parameters<typeof f>[0]`.';

export async function load(app) {
  const { readSurfaces, unexportedBehind } = await importTypeScript(join(ROOT, 'tools/api/surface.ts'));
  const unexported = unexportedBehind(readSurfaces(ROOT).flatMap(({ exports }) => [...exports.values()]));
  // This runs before TypeDoc removes the private and internal members.
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, (context) => addUnexported(context, unexported), 1000);
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const reference of project.getReflectionsByKind(ReflectionKind.Reference)) copyCategory(reference);
  });
  // This runs after TypeDoc has made the categories, which it does with the priority -200.
  app.converter.on(
    Converter.EVENT_RESOLVE_END,
    ({ project }) => arrangeCategories(project, app.options.getValue('kindSortOrder')),
    -300,
  );
  app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => creditDeclaringTypes(project), -300);
}

/** Returns the declaration that a re-export stands for, or the reflection itself. */
export const targetOf = (reflection) =>
  reflection.isReference() ? reflection.getTargetReflectionDeep() : reflection;

/** Returns the comments of a declaration. Those of a function are on its signatures. */
export const commentsOf = (reflection) =>
  [reflection, ...(reflection.signatures ?? [])].flatMap(({ comment }) => comment ?? []);

/** Adds a module with the unexported declarations that public signatures mention. */
function addUnexported(context, declarations) {
  context.setActiveProgram(context.programs[0]);
  context.converter.permitDeferredConversion();
  const module = context.createDeclarationReflection(ReflectionKind.Module, undefined, undefined, UNEXPORTED);
  module.comment = new Comment([{ kind: 'text', text: UNEXPORTED_SUMMARY }]);
  context.finalizeDeclarationReflection(module);
  for (const { name, file } of declarations) {
    const source = context.program.getSourceFile(join(ROOT, file));
    const symbol = context.checker.resolveName(
      name,
      source,
      ts.SymbolFlags.Type | ts.SymbolFlags.Value,
      true,
    );
    context.converter.convertSymbol(
      context.withScope(module),
      context.checker.getExportSymbolOfSymbol(symbol),
    );
  }
  context.converter.finalizeDeferredConversion();
  context.setActiveProgram(undefined);
  for (const comment of (module.children ?? []).flatMap(commentsOf)) comment.removeTags('@category');
}

/**
 * Corrects "Inherited from" for a member that comes through `Omit` or `Pick`. TypeDoc finds it by its symbol, which the
 * declaring type shares with all its subtypes, and names whichever of them it has met first.
 */
function creditDeclaringTypes(project) {
  for (const member of project.getReflectionsByKind(ReflectionKind.SomeMember)) {
    const credited = member.inheritedFrom?.reflection;
    if (!credited?.inheritedFrom?.reflection) continue;
    const isBase = member.parent.extendedTypes?.some(({ reflection }) => reflection === credited.parent);
    if (!isBase) member.inheritedFrom = credited.inheritedFrom;
  }
}

function copyCategory(reference) {
  if (!reference.parent.kindOf(ReflectionKind.Module)) return;
  const tags = commentsOf(targetOf(reference)).flatMap((comment) => comment.getTags('@category'));
  reference.comment = new Comment(
    [],
    tags.map((tag) => tag.clone()),
  );
}

/** Sorts the categories, and puts the names with examples first in each. A re-export is sorted like its target. */
function arrangeCategories(project, kindOrder) {
  const kindRank = (reflection) => kindOrder.indexOf(ReflectionKind[targetOf(reflection).kind]);
  const modules = project.getReflectionsByKind(ReflectionKind.SomeModule);
  const described = modules.flatMap(({ categories = [] }) => categories).filter((one) => one.description);
  for (const { categories = [], comment } of modules) {
    const titles = (comment?.getTags('@categoryDescription') ?? []).map(
      ({ content }) => Comment.splitPartsToHeaderAndBody(content).header,
    );
    const position = ({ title }) => (titles.includes(title) ? titles.indexOf(title) : titles.length);
    categories.sort((a, b) => position(a) - position(b));
    for (const category of categories) {
      // A re-exported name may bring its category from another entry point.
      category.description ??= described.find(({ title }) => title === category.title)?.description;
      category.children.sort((a, b) => hasExample(b) - hasExample(a) || kindRank(a) - kindRank(b));
    }
  }
}

/** Returns whether a name, or the declaration that it re-exports, has an example. */
export const hasExample = (reflection) =>
  commentsOf(targetOf(reflection)).some((comment) => comment.getTag('@example') !== undefined);
