// Reads the public API from the built declaration files: the names that each entry point exports, their tags, and
// the types that their signatures mention.
import { readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import ts from 'typescript';

/** An entry point of the package. */
export interface EntryPoint {
  /** The import path, such as `concordat/crypto`. */
  readonly name: string;
  /** The absolute path of its declaration file. */
  readonly types: string;
}

/** A declaration of the package, exported or not. One that two entry points export is one object. */
export interface Declaration {
  /** The name. A member of a namespace is qualified, as in `bls.sign`. */
  readonly name: string;
  readonly kind: 'namespace' | 'class' | 'function' | 'variable' | 'type';
  /** The source file, relative to the package. */
  readonly file: string;
  /** The docstrings of all its overloads and merged declarations, without comment markers. */
  readonly docstring: string;
  /** Whether an entry point exports it. */
  readonly isPublic: boolean;
  /** The declarations that its signature mentions. */
  readonly mentions: Set<Declaration>;
  /**
   * The subset of `mentions` that occurs outside members marked as experimental. A case of a union cannot carry a tag, so it
   * is marked by a name that begins with `Experimental`.
   */
  readonly stableMentions: Set<Declaration>;
  /** The names of its members that are marked as experimental. */
  readonly experimentalMembers: Set<string>;
}

/** The public API of one entry point. */
export interface Surface {
  readonly name: string;
  /** The comment at the top of the entry point's source file. */
  readonly docstring: string;
  /** The exported declarations by name, including the members of namespaces. */
  readonly exports: ReadonlyMap<string, Declaration>;
}

/** Lists the entry points in the `exports` of the package in the folder `root`. */
export function entryPoints(root: string): EntryPoint[] {
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    readonly name: string;
    readonly exports: Readonly<Record<string, string | { readonly types: string }>>;
  };
  return Object.entries(manifest.exports).flatMap(([path, target]) =>
    typeof target === 'string'
      ? []
      : { name: manifest.name + path.slice(1), types: join(root, target.types) },
  );
}

/** Returns the path of the source file from which a declaration file was built, relative to `root`. */
const sourceOf = (root: string, types: string): string =>
  relative(root, types)
    .replaceAll(sep, '/')
    .replace(/^dist\/(.+)\.d\.ts$/, 'src/$1.ts');

/** Returns the unexported declarations that can be reached from some declarations without passing a public one. */
export function unexportedBehind(declarations: Iterable<Declaration>): Declaration[] {
  const reached = new Set(declarations);
  // The loop also visits the declarations that it adds.
  for (const { mentions } of reached) for (const next of mentions) if (!next.isPublic) reached.add(next);
  return [...reached].filter(({ isPublic }) => !isPublic);
}

/** Reads the API of every entry point of the built package in the folder `root`. */
export function readSurfaces(root: string): Surface[] {
  const entries = entryPoints(root);
  const program = ts.createProgram(
    entries.map(({ types }) => types),
    // Only names and call signatures are resolved, so the compiler needs no standard library.
    { module: ts.ModuleKind.NodeNext, noLib: true, types: [] },
  );
  const reader = new SurfaceReader(root, program.getTypeChecker());
  const surfaces = entries.map(({ name, types }) => {
    const file = program.getSourceFile(types);
    if (!file) throw new Error(`${types} does not exist: build the package first`);
    const source = readFileSync(join(root, sourceOf(root, types)), 'utf8');
    return {
      name,
      docstring: withoutMarkers(/\/\*\*.*?\*\//s.exec(source)?.[0] ?? ''),
      exports: reader.exportsOf(file),
    };
  });
  reader.findMentions();
  return surfaces;
}

class SurfaceReader {
  private readonly declarations = new Map<ts.Symbol, Declaration>();

  constructor(
    private readonly root: string,
    private readonly checker: ts.TypeChecker,
  ) {}

  exportsOf(file: ts.SourceFile): Map<string, Declaration> {
    return new Map(this.membersOf(this.checker.getSymbolAtLocation(file)!, ''));
  }

  /** Fills in the mentions of every declaration. Call it after all exports have been read. */
  findMentions(): void {
    // The loop also visits the unexported declarations that it adds.
    for (const [symbol, declaration] of this.declarations) {
      if (declaration.kind === 'namespace' && declaration.isPublic) continue;
      for (const node of symbol.declarations ?? []) this.visit(node, declaration, true);
    }
  }

  private *membersOf(module: ts.Symbol, prefix: string): Generator<[string, Declaration]> {
    for (const exported of this.checker.getExportsOfModule(module)) {
      const name = prefix + exported.name;
      const symbol = this.resolve(exported);
      const declaration = this.declarations.get(symbol) ?? this.add(symbol, name, exported);
      yield [name, declaration];
      if (declaration.kind === 'namespace') yield* this.membersOf(symbol, `${name}.`);
    }
  }

  private add(symbol: ts.Symbol, name: string, exported?: ts.Symbol): Declaration {
    const kind = kindOf(symbol, this.checker);
    // The docstring of `export * as name` is on that statement.
    const nodes = (kind === 'namespace' ? (exported ?? symbol) : symbol).declarations ?? [];
    if (!nodes[0]) throw new Error(`${name} is exported but has no declaration: is it marked @internal?`);
    const declaration: Declaration = {
      name,
      kind,
      file: sourceOf(this.root, nodes[0].getSourceFile().fileName),
      docstring: nodes.map(docstringOf).join('\n'),
      isPublic: exported !== undefined,
      mentions: new Set(),
      stableMentions: new Set(),
      experimentalMembers: new Set(),
    };
    this.declarations.set(symbol, declaration);
    return declaration;
  }

  private visit(node: ts.Node, owner: Declaration, isStable: boolean): void {
    const isMember = ts.isClassElement(node) || ts.isTypeElement(node);
    const isExperimental = isMember && /@experimental\b/.test(docstringOf(node));
    if (isExperimental && node.name) owner.experimentalMembers.add(node.name.getText());
    const staysStable = isStable && !isExperimental;
    const mentioned = this.mentionedBy(node);
    if (mentioned && mentioned !== owner) {
      owner.mentions.add(mentioned);
      const isNamedExperimental =
        ts.isUnionTypeNode(node.parent) && mentioned.name.startsWith('Experimental');
      if (staysStable && !isNamedExperimental) owner.stableMentions.add(mentioned);
    }
    node.forEachChild((child) => this.visit(child, owner, staysStable));
  }

  /** Returns the declaration of this package that a node refers to, if any. */
  private mentionedBy(node: ts.Node): Declaration | undefined {
    const name = referencedName(node);
    const found = name && this.checker.getSymbolAtLocation(name);
    if (!found) return undefined;
    const symbol = this.resolve(found);
    const known = this.declarations.get(symbol);
    if (known) return known;
    const first = symbol.declarations?.[0];
    if (!first || !ts.isSourceFile(statementOf(first).parent ?? first)) return undefined;
    const isOwn = sourceOf(this.root, first.getSourceFile().fileName).startsWith('src/');
    return isOwn ? this.add(symbol, symbol.name) : undefined;
  }

  private resolve(symbol: ts.Symbol): ts.Symbol {
    return symbol.flags & ts.SymbolFlags.Alias ? this.checker.getAliasedSymbol(symbol) : symbol;
  }
}

function referencedName(node: ts.Node): ts.Node | undefined {
  if (ts.isTypeReferenceNode(node)) return node.typeName;
  if (ts.isExpressionWithTypeArguments(node)) return node.expression;
  if (ts.isTypeQueryNode(node)) return node.exprName;
  if (ts.isImportTypeNode(node)) return node.qualifier;
  return undefined;
}

function kindOf(symbol: ts.Symbol, checker: ts.TypeChecker): Declaration['kind'] {
  const { flags } = symbol;
  if (flags & ts.SymbolFlags.Class) return 'class';
  if (flags & ts.SymbolFlags.Function) return 'function';
  if (flags & ts.SymbolFlags.Module) return 'namespace';
  if (!(flags & ts.SymbolFlags.Variable)) return 'type';
  return checker.getTypeOfSymbol(symbol).getCallSignatures().length > 0 ? 'function' : 'variable';
}

/** Returns the node that carries the docstring of a declaration. */
function statementOf(node: ts.Node): ts.Node {
  if (ts.isVariableDeclaration(node)) return node.parent.parent;
  return ts.isNamespaceExport(node) ? node.parent : node;
}

function docstringOf(node: ts.Node): string {
  const statement = statementOf(node);
  const leading = statement.getFullText().slice(0, statement.getLeadingTriviaWidth());
  const last = leading.match(/\/\*\*.*?\*\//gs)?.at(-1) ?? '';
  return /@module\b/.test(last) ? '' : withoutMarkers(last);
}

const withoutMarkers = (comment: string): string => comment.slice(3, -2).replaceAll(/^ *\* ?/gm, '');
