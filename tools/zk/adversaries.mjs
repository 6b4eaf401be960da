// Runs whole epochs with proofs required, under the invariant checker. Exits with 1 on a violation, or if an attack
// on the statistics goes undetected. Run after `npm run build`:
//
//   node tools/zk/adversaries.mjs              every strategy among 4 and 7 banks, with the stand-in prover
//   node tools/zk/adversaries.mjs --real       the attacks on statistics, with Groth16 proofs by snarkjs
//   node tools/zk/adversaries.mjs --leading    every strategy as the first leader and with more disputes; shows if it acted
//   node tools/zk/adversaries.mjs --drawn 50   50 campaign scenarios (crashes, partitions), with the stand-in prover
//
// `--only NAME[,NAME…]` selects strategies. The stand-in prover refuses every witness that the circuit would refuse,
// and proves the others with the trapdoor of the development keys.

import { parseArgs } from 'node:util';
import { defaultSuite } from '../../dist/consortium/signing/suite.js';
import { loadBls } from '../../dist/crypto/bls/load.js';
import { loadRistretto } from '../../dist/crypto/oprf/ristretto-load.js';
import { openProver } from '../../dist/extensions/zk/index.js';
import { adversaries } from '../../dist/sim/adversaries/adversaries.js';
import { simulationReport } from '../../dist/sim/simulate/generated-plan.js';
import { importTestModule } from '../import-test-module.mjs';

const { drawScenario, withProofs } = await importTestModule('campaign/epochs/draw-scenario.ts');
const { EpochCampaign } = await importTestModule('campaign/epochs/run.ts');

const STATISTICS_ATTACKS = ['forge-proof', 'false-row-commitment', 'withhold-proof', 'forge-stats'];
const { values } = parseArgs({
  options: {
    leading: { type: 'boolean' },
    real: { type: 'boolean' },
    drawn: { type: 'string' },
    only: { type: 'string' },
  },
});
let runs = 0;
let failures = 0;

function printResult(what, faults) {
  runs++;
  if (faults.length > 0) failures++;
  console.log(`${faults.length > 0 ? 'FAILED' : 'ok'}  ${[what, ...faults.slice(0, 3)].join('\n    ')}`);
}

async function run(banks, name, prover, seed) {
  const data = { records: 24, divergence: 0.1, disputed: 0.1 };
  const report = await simulationReport({
    banks,
    ...data,
    seed,
    adversaries: [name],
    proofs: 'required',
    prover,
  });
  const attackers = (report.proofs ?? []).filter(({ bank }) =>
    report.perBank.some(({ id, honest }) => id === bank && !honest),
  );
  const missed =
    STATISTICS_ATTACKS.includes(name) &&
    (attackers.length === 0 || attackers.some(({ state, summed }) => summed || state === 'proven'));
  const states = attackers.map(({ state }) => state).join(', ') || 'no input';
  printResult(
    `n = ${banks}  ${name.padEnd(22)} ${report.statistics?.banks.length ?? 0} summed; Byzantine: ${states}`,
    [
      ...report.violations,
      ...(report.agreement ? [] : ['no agreement']),
      ...(missed ? ['the attack was not detected'] : []),
      ...(report.perBank.some(({ evidence }) => evidence.some(({ verified }) => !verified))
        ? ['evidence does not verify']
        : []),
    ],
  );
}

if (values.drawn) {
  const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
  for (let seed = 1; seed <= Number(values.drawn); seed++) {
    const drawn = drawScenario(seed);
    printResult(`seed ${seed}`, campaign.run(drawn.provenRows ? drawn : withProofs(drawn)).violations);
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
  const data = {
    epochs: 1,
    records: 12,
    divergence: 0.2,
    disputed: 0.3,
    noise: 0,
    rateLimit: null,
    statistics: 'on',
  };
  for (const name of values.only?.split(',') ?? Object.keys(adversaries))
    for (const faults of [1, 2]) {
      const banks = 3 * faults + 1;
      const byzantine = [0, 1]
        .slice(0, faults)
        .map((bank) => ({ bank, strategies: [name], trigger: { kind: 'always' } }));
      const { violations, acted } = campaign.run({
        ...calm,
        ...data,
        seed: 1,
        banks,
        faults,
        byzantine,
        firstLeader: 0,
        provenRows: 1024,
      });
      printResult(
        `n = ${banks}  ${name.padEnd(22)} ${acted.has(name) ? 'acted' : 'did not act'}`,
        violations,
      );
    }
} else {
  const prover = values.real ? await openProver({ keys: 'development' }) : 'stand-in';
  const all = Object.keys(adversaries);
  for (const name of values.only?.split(',') ?? (values.real ? STATISTICS_ATTACKS : all))
    for (const banks of [4, 7]) await run(banks, name, prover, 1 + all.indexOf(name));
}
console.log(
  `${runs} runs with ${values.real && !values.drawn && !values.leading ? 'Groth16 proofs' : 'the stand-in prover'}, ${failures} failed`,
);
process.exitCode = failures > 0 ? 1 : 0;
