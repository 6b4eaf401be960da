// The parts of the site's theme that render the API reference: stability badges, the line that says how to import a
// name, the examples and options of a function, and the one-sentence summaries in a module's index.
import { DefaultThemeRenderContext, JSX, ReflectionKind } from 'typedoc';
import { commentsOf, targetOf, UNEXPORTED } from './modules.mjs';

const element = JSX.createElement;

/** The explanation of each stability tag, which its badge shows as a tooltip. */
const STABILITIES = {
  stable: 'Changes incompatibly only in a breaking release.',
  experimental: 'May change or disappear in any release except a patch.',
};

export class ReferenceContext extends DefaultThemeRenderContext {
  constructor(...args) {
    super(...args);
    // The partials are properties of the instance, so they cannot be overridden as methods.
    const { commentSummary, header, reflectionFlags, typeDetailsIfUseful } = this;
    this.header = (page) => element(JSX.Fragment, null, header(page), importHint(this, page.model));
    this.reflectionFlags = (reflection) =>
      element(
        JSX.Fragment,
        null,
        reflectionFlags(reflection),
        !reflection.isSignature() && badge(reflection),
      );
    this.typeDetailsIfUseful = (owner, type) => optionList(this, owner) ?? typeDetailsIfUseful(owner, type);
    this.commentSummary = (reflection) =>
      reflection.isSignature()
        ? element(JSX.Fragment, null, commentSummary(reflection), examples(this, reflection))
        : commentSummary(reflection);
    this.moduleMemberSummary = (member) => indexEntry(this, member);
  }
}

function badge(reflection) {
  const level = Object.keys(STABILITIES).find((name) =>
    commentsOf(reflection).some((comment) => comment.hasModifier(`@${name}`)),
  );
  return level && element('span', { class: `stability ${level}`, title: STABILITIES[level] }, level);
}

/** Renders the statements that import a page's declaration, or a notice that none does. */
function importHint(context, model) {
  if (!model.isDeclaration() || model.kindOf(ReflectionKind.Module)) return undefined;
  let exported = model;
  while (!exported.parent.kindOf(ReflectionKind.Module)) exported = exported.parent;
  if (exported.parent.name === UNEXPORTED) {
    const link = element('a', { href: context.urlTo(exported.parent) }, 'not exported');
    return element('p', { class: 'unexported' }, 'This name cannot be imported: it is ', link, '.');
  }
  const keyword = exported.kindOf(ReflectionKind.Interface | ReflectionKind.TypeAlias)
    ? 'import type'
    : 'import';
  const statements = model.project
    .getChildrenByKind(ReflectionKind.Module)
    .flatMap(({ children = [] }) => children.filter((child) => targetOf(child) === exported))
    .map(({ name, parent }) => element('code', null, `${keyword} { ${name} } from '${parent.name}';`));
  return element('p', { class: 'imports' }, statements);
}

/** Renders the examples of a signature, and keeps TypeDoc from repeating them after the parameters. */
function examples(context, { comment }) {
  return (comment?.getTags('@example') ?? []).map((tag) => {
    tag.skipRendering = true;
    const title = tag.name ? `Example: ${tag.name}` : 'Example';
    return element(
      'div',
      { class: 'tsd-tag-example' },
      element('h4', { id: context.slugger.slug(title) }, title),
      context.displayParts(tag.content),
    );
  });
}

/** Renders the members of a parameter whose type is an interface named `…Options`, including the inherited ones. */
function optionList(context, parameter) {
  const options = parameter.isParameter() ? parameter.type?.reflection : undefined;
  if (!options?.kindOf(ReflectionKind.Interface) || !options.name.endsWith('Options')) return undefined;
  const members = options.children.toSorted((a, b) => a.flags.isOptional - b.flags.isOptional);
  return element(
    'dl',
    { class: 'options' },
    members.map((member) => [
      element(
        'dt',
        null,
        element('a', { href: context.urlTo(member), class: 'tsd-kind-property' }, member.name),
        member.flags.isOptional ? '?: ' : ': ',
        context.type(member.type),
        !member.flags.isOptional && element('span', { class: 'required' }, 'required'),
        badge(member),
      ),
      element('dd', null, context.commentSummary(member)),
    ]),
  );
}

/** Renders a name in a module's index, with its stability and the first sentence of its docstring. */
function indexEntry(context, member) {
  const target = targetOf(member);
  const id = member.isReference() ? context.getAnchor(member) : context.slugger.slug(member.name);
  context.page.pageHeadings.push({ link: `#${id}`, text: member.name, kind: target.kind });
  const name = element(
    'span',
    { class: 'tsd-member-summary-name' },
    context.reflectionIcon(target),
    element(
      'a',
      { href: context.urlTo(target), class: target.isDeprecated() ? 'deprecated' : '' },
      member.name,
    ),
    badge(target),
  );
  const paragraph = commentsOf(target)
    .map((comment) => comment.getShortSummary(true))
    .find((parts) => parts.length > 0);
  return element(
    JSX.Fragment,
    null,
    element('dt', { class: 'tsd-member-summary', id }, name),
    element('dd', { class: 'tsd-member-summary' }, context.displayParts(firstSentence(paragraph ?? []))),
  );
}

/** Cuts the parts of a comment after the first full stop that does not end an initial or "et al.". */
export function firstSentence(parts) {
  for (const [i, part] of parts.entries()) {
    const end = part.kind === 'text' ? part.text.search(/(?<!\b(?:al|e\.g|i\.e|[A-Z]))\.\s/) : -1;
    if (end >= 0) return [...parts.slice(0, i), { kind: 'text', text: part.text.slice(0, end + 1) }];
  }
  return parts;
}
