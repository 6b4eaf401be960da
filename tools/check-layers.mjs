// Checks the direction of dependencies in `src`, which docs/explanation/architecture.md describes:
//
// - a layer imports only the layers that LAYERS lists for it;
// - no files import each other in a cycle;
// - nothing that the browser-safe layers reach imports a module of Node.js;
// - GPL packages are imported only by `zk`.
//
// `node tools/check-layers.mjs [FOLDER]` prints each problem and exits with 1 if there is any.
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix, resolve, sep } from 'node:path';

const CORE = ['crypto', 'data', 'protocol', 'replication', 'matching'];
/** Each folder of `src`, with the folders that it may import. `root` stands for the files directly in `src`. */
const LAYERS = {
  crypto: [],
  data: ['crypto'],
  protocol: ['crypto', 'data'],
  replication: ['crypto', 'data', 'protocol'],
  matching: ['crypto', 'data', 'protocol', 'replication'],
  host: ['protocol'],
  system: ['crypto'],
  sources: ['crypto', 'data', 'system'],
  zk: ['crypto', 'data', 'protocol', 'system'],
  report: [...CORE, 'system', 'sources'],
  root: [...CORE, 'report'],
  sim: [...CORE, 'host', 'report'],
  node: [...CORE, 'host', 'system', 'sources', 'zk', 'report'],
  cli: [...CORE, 'system', 'sources', 'zk', 'report', 'root', 'sim', 'node'],
};
const BROWSER_SAFE = new Set([...CORE, 'root', 'sim']);
/** The only browser-safe file that may look for the hash functions of Node.js. It must work without them. */
const HOST_PROBE = 'crypto/hashes/node-crypto.ts';
const GPL_PACKAGE = /^(snarkjs|circomlib|circomlibjs|circom2)(\/|$)/;
const IMPORT = /^(?:import|export)( type)?\b[^;'"]*?(?:\bfrom )?'([^']+)';|\bimport\(\s*'([^']+)'/gm;

const layerOf = (file) => (file.includes('/') ? file.split('/')[0] : 'root');

/** Reads each source file: its code without comments, and its imports. Imported files are named by their path under `root`. */
function readSources(root) {
  const names = readdirSync(root, { recursive: true })
    .map((name) => name.replaceAll(sep, '/'))
    .filter((name) => name.endsWith('.ts'));
  return new Map(
    names.sort().map((name) => {
      const code = readFileSync(join(root, name), 'utf8').replace(/^\s*(\/\/|\*|\/\*).*$/gm, '');
      const imports = [...code.matchAll(IMPORT)]
        .filter(([text]) => !text.startsWith('export') || / from '|import\(/.test(text))
        .map(([, typeOnly, specifier, dynamic]) => {
          const target = specifier ?? dynamic;
          const isFile = target.startsWith('.');
          const path = posix.join(posix.dirname(name), target).replace(/\.js$/, '.ts');
          return { target: isFile ? path : target, isFile, isTypeOnly: typeOnly !== undefined };
        });
      return [name, { code, imports }];
    }),
  );
}

function* layerProblems(sources) {
  for (const [name, { code, imports }] of sources) {
    const layer = layerOf(name);
    if (!(layer in LAYERS)) {
      yield `${name}: "${layer}" is not a layer`;
      continue;
    }
    if (/\bMath\.random\b/.test(code)) yield `${name}: Math.random is neither secret nor reproducible`;
    for (const { target, isFile } of imports) {
      if (!isFile) {
        if (GPL_PACKAGE.test(target) && layer !== 'zk') yield `${name}: imports the GPL package ${target}`;
      } else if (!sources.has(target)) yield `${name}: imports ${target}, which is not a source file`;
      else if (layerOf(target) !== layer && !LAYERS[layer].includes(layerOf(target)))
        yield `${name}: imports ${target}, but ${layer} must not depend on ${layerOf(target)}`;
    }
  }
}

function* browserProblems(sources) {
  const reached = new Set([...sources.keys()].filter((name) => BROWSER_SAFE.has(layerOf(name))));
  for (const name of reached) {
    const { code, imports } = sources.get(name);
    if (name !== HOST_PROBE && /\bgetBuiltinModule\b|\bglobalThis\b[^;\n]*\.process\b/.test(code))
      yield `${name}: looks for Node.js, which only ${HOST_PROBE} may do`;
    for (const { target, isTypeOnly } of imports) {
      if (isTypeOnly) continue;
      if (sources.has(target)) reached.add(target);
      else if (target.startsWith('node:')) yield `${name}: imports ${target}, but must run in a browser`;
    }
  }
}

function* cycles(sources) {
  const finished = new Set();
  function* visit(name, path) {
    if (path.includes(name)) yield `cycle: ${[...path.slice(path.indexOf(name)), name].join(' → ')}`;
    if (path.includes(name) || finished.has(name)) return;
    for (const { target } of sources.get(name).imports)
      if (sources.has(target)) yield* visit(target, [...path, name]);
    finished.add(name);
  }
  for (const name of sources.keys()) yield* visit(name, []);
}

const sources = readSources(resolve(process.argv[2] ?? join(import.meta.dirname, '../src')));
const problems = new Set([...layerProblems(sources), ...browserProblems(sources), ...cycles(sources)]);
for (const problem of problems) console.error(problem);
if (problems.size > 0) process.exitCode = 1;
else console.log(`layers: ${sources.size} files, every import is allowed, no cycle`);
