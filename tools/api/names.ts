// `node tools/run.mjs tools/api/names.ts [ENTRY…]`: counts the public names of each entry point, and prints what breaks the rules. For
// the entry points that are named, such as `concordat/sim`, it also lists the names and the unexported types behind them.
import {
  ambiguityProblems,
  budgetProblems,
  exampleProblems,
  isExperimental,
  publicDeclarations,
  stabilityProblems,
  tagProblems,
} from './rules.js';
import { type Declaration, readSurfaces, unexportedBehind } from './surface.js';

const surfaces = readSurfaces(process.cwd());
const chosen = process.argv.slice(2);
const unknown = chosen.find((name) => !surfaces.some((surface) => surface.name === name));
if (unknown) throw new Error(`${unknown} is not one of ${surfaces.map(({ name }) => name).join(', ')}`);

const counted = new Set<Declaration>();
for (const surface of surfaces) {
  const declarations = [...surface.exports.values()];
  const before = counted.size;
  for (const declaration of declarations) counted.add(declaration);
  const unexported = unexportedBehind(declarations);
  const problems = [
    ...tagProblems(surface, surfaces),
    ...stabilityProblems(surface),
    ...exampleProblems(surface),
  ];
  console.log(
    `${surface.name}: ${declarations.length} names (${counted.size - before} not counted above), ` +
      `${unexported.length} unexported types, ${problems.length} problems`,
  );
  if (chosen.includes(surface.name)) {
    console.log(`  names: ${[...surface.exports.keys()].join(', ')}`);
    console.log(`  unexported: ${unexported.map(({ name }) => name).join(', ')}`);
  }
  if (chosen.length === 0 || chosen.includes(surface.name))
    for (const problem of problems) console.log(`  ${problem}`);
}
const all = publicDeclarations(surfaces);
const experimental = [...all].filter(isExperimental).length;
console.log(
  `total: ${all.size} names, ${all.size - experimental} of them stable, ${unexportedBehind(all).length} unexported types`,
);
for (const problem of [...budgetProblems(surfaces), ...ambiguityProblems(surfaces)])
  console.log(`  ${problem}`);
