// Runs the scenarios of one mistake on one compiled copy of the sources, from seed FIRST to LAST, until its alarm rings:
//
//   node test/mutation/hunt.mjs FOLDER NAME FIRST LAST
//
// Prints one line of JSON: the seed at which an alarm rang and what it said; nulls when none did.

import { pathToFileURL } from 'node:url';
import { askingAttacks } from './asking/attacks.mjs';
import { keyAttacks } from './keying.mjs';
import { mistakes } from './mutations.mjs';
import { overrideAttacks } from './overriding.mjs';
import { load, runnerOf } from './scenarios.mjs';
import { takeoverOf } from './takeover.mjs';
import { witnessAttacks } from './witnessing.mjs';

const [folder, name, first, last] = process.argv.slice(2);
const mistake = mistakes.find((each) => each.name === name);
const source = (path) => import(pathToFileURL(`${folder}/${path}.js`));
/** Campaigns with attacks of their own; all others are scenarios of the simulator. */
const campaigns = {
  asking: async () =>
    Object.entries(await askingAttacks(source)).find(([title]) =>
      title.startsWith(mistake.settings.attack),
    )[1],
  'tag-key': async () => (await keyAttacks(source))[mistake.settings.attack],
  'tag-host': () => takeoverOf(mistake, folder, '../node/oprf/attacks.ts'),
  signer: () => takeoverOf(mistake, folder),
  overrides: async () => (await overrideAttacks(source))[mistake.settings.attack],
  witnesses: async () => (await witnessAttacks(source))[mistake.settings.attack],
};
const run = await (campaigns[mistake.campaign]?.() ?? runnerOf(mistake, await load(folder)));
const found = { seed: null, alarm: null, others: [] };
for (let seed = Number(first); seed <= Number(last) && found.alarm === null; seed++) {
  const violations = run(seed);
  if (violations.length === 0) continue;
  const alarm = violations.find((each) => mistake.rings.test(each)) ?? null;
  if (alarm === null) found.others.push(`${seed}: ${violations[0]}`);
  else Object.assign(found, { seed, alarm });
}
found.others.splice(5);
console.log(JSON.stringify(found));
