// Runs a CommonJS bundle from bytecode that was compiled ahead of time. Node.js 20 has no compile cache of its own.
// As a program, this file compiles the bundle that its argument names.
require('./apply-v8-flags.cjs');
const { readFileSync, writeFileSync } = require('node:fs');
const { setFlagsFromString } = require('node:v8');
const { Script } = require('node:vm');

function scriptOf(filename, cachedData) {
  const source = readFileSync(filename, 'utf8');
  return new Script(`(module, require, importModule, program) => {'use strict';${source}\n}`, {
    filename,
    cachedData,
  });
}

function compile(bundle) {
  // Otherwise V8 would compile each function only at its first call.
  setFlagsFromString('--no-lazy');
  const script = scriptOf(bundle);
  setFlagsFromString('--lazy');
  writeFileSync(`${bundle}.bytecode`, script.createCachedData());
}

/** Runs one program of the bundle. Under other V8 settings than those of the bytecode, V8 compiles the source instead. */
exports.run = (bundle, program) => {
  const script = scriptOf(bundle, readFileSync(`${bundle}.bytecode`));
  const loaded = { exports: {} };
  script.runInThisContext()(loaded, require, (name) => import(name), program);
  return loaded.exports.start();
};

if (require.main === module) compile(process.argv[2]);
