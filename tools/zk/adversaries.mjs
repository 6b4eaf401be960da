// Whole epochs with proofs required, the oracle on. Exits 1 on a violation, or on a lie that was not caught. After `npm run build`:
//
//   node tools/zk/adversaries.mjs              every adversary among 4 and 7 banks, with the STAND-IN prover
//   node tools/zk/adversaries.mjs --real       those that lie about statistics, with Groth16 proofs by snarkjs
//   node tools/zk/adversaries.mjs --leading    every adversary again, as the first leader and with more disputes; tells if it acted
//   node tools/zk/adversaries.mjs --drawn 50   so many scenarios of the campaign (crashes, partitions), with the stand-in
//
// The stand-in refuses what the circuit's relation refuses, and proves the rest by the trapdoor of the development keys.

import { parseArgs } from 'node:util';
import { loadBls } from '../../dist/crypto/bls/load.js';
import { loadRistretto } from '../../dist/crypto/oprf/ristretto-load.js';
import { defaultSuite } from '../../dist/protocol/index.js';
import { adversaries, simulate } from '../../dist/sim/index.js';
import { openProver } from '../../dist/zk/index.js';
import { drawScenario, withProofs } from '../../test/campaign/epochs/draw-scenario.js';
import { EpochCampaign } from '../../test/campaign/epochs/run.js';

const LIARS = ['forge-proof', 'false-row-commitment', 'withhold-proof', 'forge-stats'];
const { values } = parseArgs({
  options: {
    leading: { type: 'boolean' },
    real: { type: 'boolean' },
    drawn: { type: 'string' },
    only: { type: 'string' },
  },
});
let [runs, failures] = [0, 0];

function tell(what, faults) {
  runs++;
  if (faults.length > 0) failures++;
  console.log(`${faults.length > 0 ? 'FAILED' : 'ok'}  ${[what, ...faults.slice(0, 3)].join('\n    ')}`);
}

async function run(banks, name, prover, seed) {
  const books = { records: 24, divergence: 0.1, disputed: 0.1 };
  const report = await simulate({ banks, ...books, seed, adversaries: [name], proofs: 'required', prover });
  const liars = (report.proofs ?? []).filter(({ bank }) =>
    report.perBank.some(({ id, honest }) => id === bank && !honest),
  );
  const missed =
    LIARS.includes(name) &&
    (liars.length === 0 || liars.some(({ state, summed }) => summed || state === 'proven'));
  const states = liars.map(({ state }) => state).join(', ') || 'no input';
  tell(`n = ${banks}  ${name.padEnd(22)} ${report.statistics?.banks.length ?? 0} summed; liars: ${states}`, [
    ...report.violations,
    ...(report.agreement ? [] : ['no agreement']),
    ...(missed ? ['a lie was not caught'] : []),
    ...(report.perBank.some(({ evidence }) => evidence.some(({ verified }) => !verified))
      ? ['evidence does not verify']
      : []),
  ]);
}

if (values.drawn) {
  const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
  for (let seed = 1; seed <= Number(values.drawn); seed++) {
    const drawn = drawScenario(seed);
    tell(`seed ${seed}`, campaign.run(drawn.provenRows ? drawn : withProofs(drawn)).violations);
  }
} else if (values.leading) {
  const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
  const calm = {
    latencyMs: 20,
    loss: 0,
    duplicate: 0,
    reorder: 0,
    partitions: [],
    unstable: null,
    crashes: [],
    healsAtMs: 0,
  };
  const books = {
    epochs: 1,
    records: 12,
    divergence: 0.2,
    disputed: 0.3,
    noise: 0,
    rateLimit: null,
    statistics: 'aggregate',
  };
  for (const name of values.only?.split(',') ?? Object.keys(adversaries))
    for (const faults of [1, 2]) {
      const banks = 3 * faults + 1;
      const byzantine = [0, 1]
        .slice(0, faults)
        .map((bank) => ({ bank, strategies: [name], trigger: { kind: 'always' } }));
      const { violations, acted } = campaign.run({
        ...calm,
        ...books,
        seed: 1,
        banks,
        faults,
        byzantine,
        firstLeader: 0,
        provenRows: 1024,
      });
      tell(`n = ${banks}  ${name.padEnd(22)} ${acted.has(name) ? 'acted' : 'had no occasion'}`, violations);
    }
} else {
  const prover = values.real ? await openProver({ keys: 'development' }) : 'stand-in';
  const all = Object.keys(adversaries);
  for (const name of values.only?.split(',') ?? (values.real ? LIARS : all))
    for (const banks of [4, 7]) await run(banks, name, prover, 1 + all.indexOf(name));
}
console.log(
  `${runs} runs with ${values.real && !values.drawn && !values.leading ? 'Groth16 proofs' : 'the stand-in prover'}, ${failures} failed`,
);
process.exitCode = failures > 0 ? 1 : 0;
