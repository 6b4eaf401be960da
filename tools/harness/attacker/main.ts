// The process of a Byzantine bank in the harness. It runs in place of the node whose `node.json` is in the working
// directory, until SIGTERM. It then writes `attack.json`, and exits with 1 if a guarantee was violated or no epoch was sealed.
//
//   node tools/run.mjs tools/harness/attacker/main.ts SETTINGS_AS_JSON
import { writeFileSync } from 'node:fs';
import { inspectNode } from '../../../src/node/jobs/inspect.js';
import { formatProblem } from '../../../src/node/service/config.js';
import { createTrackedAdversary } from '../../../test/campaign/epochs/tracking.js';
import { type AttackPlan, AttackRun } from './attack-run.js';

type AttackerSettings = Parameters<typeof createTrackedAdversary>[0] & Omit<AttackPlan, 'adversary'>;

const { strategies, trigger, accomplices, seed }: AttackerSettings = JSON.parse(process.argv[2]!);
const acted = new Set<string>();
const adversary = createTrackedAdversary({ strategies, trigger }, acted);

// The attacker needs no store. With `log: 'init'`, `inspectNode` does not require one, and nothing opens it.
const { setup, problems } = await inspectNode('node.json', { log: 'init' });
if (!setup) throw new Error(problems.map(formatProblem).join('; '));
if (setup.consortium.manifest.oprf) throw new Error('the attacker does not support the private profile');

const stopping = new AbortController();
process.on('SIGTERM', () => stopping.abort());
const secrets = await setup.keyring.secretsOf(setup.consortium);
const findings = await new AttackRun(setup, secrets, { adversary, accomplices, seed }).run(stopping.signal);

writeFileSync('attack.json', JSON.stringify({ acted: [...acted], ...findings }));
for (const violation of findings.violations) console.log(`violated: ${violation}`);
if (findings.epochs.length === 0) console.log('no epoch was sealed');
if (findings.violations.length > 0 || findings.epochs.length === 0) process.exitCode = 1;
