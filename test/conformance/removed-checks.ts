// Removes the checks of the second verifier one at a time, to find those that no vector needs.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import ts from 'typescript';
import type { Vector } from './vectors.js';
import { type Verifier, verdictOf } from './verifiers.js';

/** Stands in for a check, and returns its outcome. */
type Probe = (check: string, evaluate: () => unknown) => unknown;

/** Makes one check succeed. It is still evaluated, because later checks may depend on its side effects. */
const without =
  (removed: string): Probe =>
  (check, evaluate) => {
    if (check !== removed) return evaluate();
    try {
      return evaluate() || true;
    } catch {
      return true;
    }
  };

const calleeOf = (node: ts.Node) => (ts.isCallExpression(node) ? node.expression.getText() : '');
const isAnd = (node: ts.Node) =>
  ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.AmpersandAmpersandToken;

/** Returns the names of the declarations around a node, from the outermost. */
function scopesOf(node: ts.Node): string[] {
  if (!node.parent) return [];
  const isNamed = ts.isFunctionDeclaration(node) || ts.isVariableDeclaration(node);
  return [...scopesOf(node.parent), ...(isNamed ? [node.name!.getText()] : [])];
}

/**
 * Returns whether a node is a check: the condition of a `check` or a `where`, a call such as `checkVotes`, or an
 * operand of `&&` within a `check` or a predicate such as `provesGap`.
 */
function isCheck(node: ts.Node): boolean {
  const { parent } = node;
  if (!parent || !ts.isExpression(node) || isAnd(node)) return false;
  if (/^check[A-Z]/.test(calleeOf(node))) return true;
  if (calleeOf(parent) === 'check') return node === (parent as ts.CallExpression).arguments[0];
  if (ts.isArrowFunction(parent)) return calleeOf(parent.parent) === 'where';
  const isInPredicate = scopesOf(node).some((name) => /^(is|has|proves|opens|matches)/.test(name));
  return isAnd(parent) && (isInPredicate || !!ts.findAncestor(node, (each) => calleeOf(each) === 'check'));
}

/** Compiles a file of the verifier with a probe around each check, and adds the checks' names to `checks`. */
function instrumented(file: string, checks: Set<string>) {
  const source = readFileSync(`examples/verifier/${file}`, 'utf8');
  function rewritten(node: ts.Node): string {
    let text = '';
    let at = node.getStart();
    node.forEachChild((child) => {
      text += source.slice(at, child.getStart()) + rewritten(child);
      at = child.end;
    });
    text += source.slice(at, node.end);
    if (!isCheck(node)) return text;
    let name = `${scopesOf(node)[0]}: ${node.getText().replace(/\s+/g, ' ')}`;
    while (checks.has(name)) name += ' (again)';
    checks.add(name);
    return `probe(${JSON.stringify(name)}, () => ${text})`;
  }
  const target = ts.ScriptTarget.ESNext;
  const text = rewritten(ts.createSourceFile(file, source, target, true));
  return new Function(
    'exports',
    'require',
    'probe',
    ts.transpile(text, { target, module: ts.ModuleKind.CommonJS }),
  );
}

/**
 * Returns the names of all checks, and of those without which every vector still passes. A check matters only
 * to the vectors on which it fails, so only those run again.
 * @param modules replacements for the packages that the verifier imports
 */
export async function removeEachCheck(vectors: readonly Vector[], modules: Record<string, object>) {
  const checks = new Set<string>();
  const files = new Map(
    ['./layouts.mjs', './verifier.mjs'].map((file) => [file, instrumented(file, checks)]),
  );
  const requirePackage = createRequire(import.meta.url);

  // Each verdict gets a new instance, because the verifier caches the proofs that it has accepted.
  async function passes(vector: Vector, probe: Probe): Promise<boolean> {
    function load(path: string): object {
      if (!files.has(path)) return modules[path] ?? requirePackage(path);
      const exported = {};
      files.get(path)!(exported, load, probe);
      return exported;
    }
    const verdict = await verdictOf(load('./verifier.mjs') as Verifier, vector);
    return verdict.valid ? JSON.stringify(verdict.facts) === JSON.stringify(vector.facts) : !vector.valid;
  }

  const failures = new Map([...checks].map((check) => [check, new Set<Vector>()]));
  for (const vector of vectors) {
    const record: Probe = (check, evaluate) => {
      let value: unknown = false;
      try {
        value = evaluate();
        return value;
      } finally {
        // A call such as `checkVotes` returns nothing if it succeeds.
        const hasReturned = value === undefined && /^\w+: check[A-Z]/.test(check);
        if (!value && !hasReturned) failures.get(check)!.add(vector);
      }
    };
    if (!(await passes(vector, record))) throw new Error(`${vector.name} fails with all checks in place`);
  }

  async function isNeeded(removed: string): Promise<boolean> {
    for (const vector of failures.get(removed)!) if (!(await passes(vector, without(removed)))) return true;
    return false;
  }
  const unneeded: string[] = [];
  for (const check of checks) if (!(await isNeeded(check))) unneeded.push(check);
  return { checks, unneeded };
}
