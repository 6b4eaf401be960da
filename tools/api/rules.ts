// The rules for the public API: its size, its tags and its examples. CONTRIBUTING.md explains them.
import { type Declaration, type Surface, unexportedBehind } from './surface.js';

/** The most names that the root entry point may export. Most are the types of its few functions. */
const MAX_ROOT_NAMES = 55;

/** The most names in all. */
const MAX_NAMES = 350;

/** The most stable names. A minor release can promote a name, but only a major one can withdraw it. */
const MAX_STABLE_NAMES = 200;

/**
 * The most declarations that public signatures may mention although no entry point exports them. The allowance is for
 * types that only the compiler needs, such as those that infer a row from a schema.
 */
const MAX_UNEXPORTED = 30;

/** The subpaths in which every stable function needs an example, also inside a namespace. */
const SUBPATHS_WITH_ALL_EXAMPLES = ['concordat/verify', 'concordat/crypto', 'concordat/sim'];

/** The main names of each subpath, which need an example. In the root, every function and class needs one. */
const MAIN_NAMES: Readonly<Record<string, readonly string[]>> = {
  'concordat/verify': ['verifySeal', 'verifyReceipt'],
  'concordat/crypto': ['hash'],
  'concordat/protocol': ['Bank'],
  'concordat/replication': ['failOperation'],
  'concordat/node': ['openBank', 'secureTransport'],
  'concordat/sources': ['readSource'],
  'concordat/testing': ['createTestConsortium'],
  'concordat/sqlite': ['SqliteStore'],
  'concordat/temporal': ['runEpoch'],
  'concordat/zk': ['openProver'],
  'concordat/sim': ['simulate', 'defineAdversary'],
};

const isRoot = ({ name }: Surface): boolean => !name.includes('/');

/** Returns the distinct public declarations. */
export const publicDeclarations = (surfaces: readonly Surface[]): Set<Declaration> =>
  new Set(surfaces.flatMap(({ exports }) => [...exports.values()]));

/** Returns the stability tags of a declaration, without repetitions. */
const stabilityOf = ({ docstring }: Declaration): string[] => [
  ...new Set(docstring.match(/(?<=^|\s)@(stable|experimental)\b/g)),
];

/** Returns whether a declaration is tagged as experimental. */
export const isExperimental = (declaration: Declaration): boolean =>
  stabilityOf(declaration).includes('@experimental');

/** Returns a message for each budget that the API exceeds. */
export function budgetProblems(surfaces: readonly Surface[]): string[] {
  const problems: string[] = [];
  const inRoot = surfaces.find(isRoot)?.exports.size ?? 0;
  const all = publicDeclarations(surfaces);
  const unexported = unexportedBehind(all).length;
  if (inRoot > MAX_ROOT_NAMES) problems.push(`the root has ${inRoot} names, more than ${MAX_ROOT_NAMES}`);
  if (all.size > MAX_NAMES) problems.push(`the package has ${all.size} names, more than ${MAX_NAMES}`);
  const stable = [...all].filter((declaration) => !isExperimental(declaration)).length;
  if (stable > MAX_STABLE_NAMES) problems.push(`${stable} names are stable, more than ${MAX_STABLE_NAMES}`);
  if (unexported > MAX_UNEXPORTED)
    problems.push(
      `public signatures use ${unexported} types that cannot be imported, more than ${MAX_UNEXPORTED}`,
    );
  return problems;
}

/** Returns a message for each name that two declarations share, if both are public or behind a public signature. */
export function ambiguityProblems(surfaces: readonly Surface[]): string[] {
  const all = publicDeclarations(surfaces);
  const files = new Map<string, string[]>();
  for (const { name, file } of [...all, ...unexportedBehind(all)])
    files.set(name, [...(files.get(name) ?? []), file]);
  return [...files]
    .filter(([, declaring]) => declaring.length > 1)
    .map(([name, declaring]) => `${name} has several meanings: in ${declaring.join(' and ')}`);
}

/** Returns a message for each missing or contradictory tag in one entry point among `all`. */
export function tagProblems(surface: Surface, all: readonly Surface[]): string[] {
  const problems: string[] = [];
  if (/@module (\S+)/.exec(surface.docstring)?.[1] !== surface.name)
    problems.push(`the first comment needs @module ${surface.name}`);
  for (const [name, declaration] of surface.exports) {
    if (stabilityOf(declaration).length !== 1)
      problems.push(`${name} needs exactly one of @stable and @experimental`);
    // Members of a namespace are listed on its page and need no category.
    if (name.includes('.')) continue;
    const category = /@category +([^@\n]+)/.exec(declaration.docstring)?.[1]?.trim();
    const exporters = all.filter(({ exports }) => exports.get(name) === declaration);
    if (category === undefined) problems.push(`${name} needs a @category`);
    else if (!exporters.some((exporter) => describedCategories(exporter).includes(category)))
      problems.push(`${name} is in the category "${category}", which needs a @categoryDescription`);
  }
  return problems;
}

/** Returns the categories that an entry point describes. The name is on the tag's line and the text below it. */
const describedCategories = ({ docstring }: Surface): string[] =>
  [...docstring.matchAll(/@categoryDescription +(.+)\n\s*[^@\s]/g)].map(([, name]) => name!.trim());

/** Returns a message for each experimental declaration that the signature of a stable one exposes. */
export function stabilityProblems({ exports }: Surface): string[] {
  const problems: string[] = [];
  for (const [name, start] of exports) {
    if (!stabilityOf(start).includes('@stable')) continue;
    const paths = new Map([[start, name]]);
    // The loop also visits the declarations that it adds.
    for (const [declaration, path] of paths) {
      if (declaration === start || !declaration.isPublic) {
        for (const next of declaration.stableMentions)
          if (!paths.has(next)) paths.set(next, `${path} > ${next.name}`);
      } else if (isExperimental(declaration))
        problems.push(`${name} is stable but exposes an experimental name: ${path}`);
    }
  }
  return problems;
}

/** Returns the names that some code imports from the package, each with its declaration if it is public. */
function importsOf(code: string, surfaces: readonly Surface[]): [string, Declaration | undefined][] {
  const root = surfaces.find(isRoot)!.name;
  return [...code.matchAll(/import (?:type )?\{([^}]*)\} from '([^']+)'/g)]
    .filter(([, , path]) => path!.split('/')[0] === root)
    .flatMap(([, list, path]) => {
      const exports = surfaces.find(({ name }) => name === path)?.exports;
      const names = list!.replaceAll(/\btype |\bas \w+/g, '').match(/\w+/g) ?? [];
      return names.map((name): [string, Declaration | undefined] => [name, exports?.get(name)]);
    });
}

/** Returns a message for each name that some code imports from an entry point that does not export it. */
export const importProblems = (code: string, surfaces: readonly Surface[]): string[] =>
  importsOf(code, surfaces).flatMap(([name, declaration]) => (declaration ? [] : `${name} is not public`));

/**
 * Returns a message for each experimental name that a tutorial's code imports, and for each experimental member that it
 * accesses. Members are recognized by their names alone, as in `.decisions`.
 */
export function tutorialProblems(code: string, surfaces: readonly Surface[]): string[] {
  const problems: string[] = [];
  for (const [name, declaration] of importsOf(code, surfaces))
    if (declaration && isExperimental(declaration)) problems.push(`${name} is experimental`);
  for (const { name, experimentalMembers } of publicDeclarations(surfaces))
    for (const member of experimentalMembers)
      if (new RegExp(`(?<!console)\\.${member}\\b`).test(code))
        problems.push(`${name}.${member} is experimental`);
  return problems;
}

/** Returns the output that an example's comments promise, as in `console.log(…); // this`. */
export const promisedOutput = (code: string): string[] =>
  [...code.matchAll(/^ *console\.log\(.*\); \/\/ (.+)$/gm)].map(([, printed]) => printed!);

/** Returns the code of a declaration's examples that are whole programs and promise some output. */
export const runnableExamples = ({ docstring }: Declaration): string[] =>
  [...docstring.matchAll(/^```ts\n(.*?)^```$/gms)]
    .map(([, code]) => code!)
    .filter((code) => /^import /m.test(code) && promisedOutput(code).length > 0);

/** Returns the names of an entry point that must have a runnable example. */
export function namesNeedingExamples(surface: Surface): string[] {
  const kinds = isRoot(surface) ? ['function', 'class'] : ['namespace'];
  const needsAll = SUBPATHS_WITH_ALL_EXAMPLES.includes(surface.name);
  const names = new Set(MAIN_NAMES[surface.name]);
  for (const [name, declaration] of surface.exports) {
    const isStableFunction = declaration.kind === 'function' && !isExperimental(declaration);
    if (kinds.includes(declaration.kind) || (needsAll && isStableFunction)) names.add(name);
  }
  return [...names];
}

/** Returns a message for each required example that is missing. */
export function exampleProblems(surface: Surface): string[] {
  const problems: string[] = [];
  for (const name of namesNeedingExamples(surface)) {
    const declaration = surface.exports.get(name);
    if (!declaration) problems.push(`${name} is listed as a main name but is not exported`);
    else if (runnableExamples(declaration).length === 0)
      problems.push(
        `${name} needs an @example that imports what it uses and has "console.log(…); // output"`,
      );
  }
  if (!isRoot(surface) && !MAIN_NAMES[surface.name])
    problems.push('its main function or class must be listed in MAIN_NAMES in tools/api/rules.ts');
  return problems;
}
