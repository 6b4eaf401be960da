// A TypeDoc plugin that requires documentation for every property in the API reference. Adding `Property` to
// `requiredToBeDocumented` would demand a comment on every member of every inline object type. This plugin instead
// accepts a comment on the enclosing union variant, property or type.
import { Application, ReflectionKind } from 'typedoc';

const PARTS_OF_SIGNATURE =
  ReflectionKind.Parameter | ReflectionKind.SomeSignature | ReflectionKind.TypeParameter;

/** Adds the check to TypeDoc's validation. Any warning fails the run. */
export function load(app) {
  app.on(Application.EVENT_VALIDATE_PROJECT, (project) => {
    for (const property of project.getReflectionsByKind(ReflectionKind.Property))
      if (isOfProject(property, project) && !isDocumented(property))
        app.logger.validationWarning(
          `${property.getFriendlyFullName()}${variantOf(property)} has no documentation`,
        );
  });
}

/** Returns whether a property is declared in this package, as opposed to inherited from a dependency. */
function isOfProject(property, project) {
  const symbol = project.getSymbolIdFromReflection(property);
  return symbol === undefined || symbol.packageName === project.packageName;
}

function isDocumented(reflection) {
  if (reflection.hasComment()) return true;
  const { parent } = reflection;
  if (parent.kindOf(ReflectionKind.TypeAlias)) return isVariant(parent) && parent.hasComment();
  if (!parent.kindOf(ReflectionKind.TypeLiteral)) return false;
  const owner = parent.parent;
  // The function's own comment covers its parameters, its result and its type parameters.
  if (owner.kindOf(PARTS_OF_SIGNATURE)) return true;
  if (!owner.kindOf(ReflectionKind.TypeAlias)) return isDocumented(owner);
  return owner.type.type !== 'union' || hasSummary(owner.type, parent);
}

/** Returns whether a type looks like a union variant: it has a constant member such as `code`, `type` or `kind`. */
const isVariant = ({ children }) => children.some(({ type }) => type?.type === 'literal');

/** Returns whether the union variant that contains this object type has a comment. */
const hasSummary = (union, literal) =>
  (union.elementSummaries?.[variantIndex(union, literal)] ?? []).some(({ text }) => text.trim() !== '');

const variantIndex = (union, literal) =>
  union.types.findIndex((type) =>
    // A variant may be the intersection of an object type with another type.
    (type.type === 'intersection' ? type.types : [type]).some(({ declaration }) => declaration === literal),
  );

/** Describes the discriminant of a property's variant, so that a warning identifies the variant. */
function variantOf({ parent }) {
  const discriminant = parent.children?.find(({ type }) => type?.type === 'literal');
  return discriminant ? ` (${discriminant.name} ${discriminant.type.value})` : '';
}
