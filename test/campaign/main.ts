// Runs a campaign: simulated scenarios with Byzantine banks, crashes, torn logs, losses and partitions, each drawn from a seed.
//
//   npm run campaign -- [NAME] [--seeds A..B] [--banks N] [--profile guarded] [--minutes M]
//   npm run campaign -- [NAME] --scenario '{…}'
//
// With --profile, every scenario runs under that profile, some of them before or after a change of profile.
// For each failure it prints one command that repeats it, and one that runs the smallest similar scenario.
// It exits with 1 if a run failed, or if a long campaign covered too little.
import { parseArgs } from 'node:util';
import { CampaignRunner } from './campaign.js';
import { CAMPAIGNS } from './campaigns.js';

function usage(reason: string): never {
  const names = Object.keys(CAMPAIGNS).join('|');
  console.error(`campaign: ${reason}`);
  console.error(
    `usage: npm run campaign -- [${names}] [--seeds A..B] [--banks N] [--profile guarded] [--minutes M] [--scenario JSON]`,
  );
  process.exit(2);
}

function readOptions() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seeds: { type: 'string', default: '1..20' },
      banks: { type: 'string' },
      profile: { type: 'string' },
      minutes: { type: 'string', default: 'Infinity' },
      scenario: { type: 'string' },
    },
  });
  const [name = 'epochs', surplus] = positionals;
  if (surplus !== undefined) usage('name only one campaign');
  if (!Object.hasOwn(CAMPAIGNS, name)) usage(`there is no campaign "${name}"`);
  const range = /^(\d+)(?:\.\.(\d+))?$/.exec(values.seeds);
  if (!range) usage(`"${values.seeds}" is not a range of seeds`);
  const first = Number(range[1]);
  const last = Number(range[2] ?? range[1]);
  if (last < first) usage(`${values.seeds} is empty`);
  const minutes = Number(values.minutes);
  if (!(minutes > 0)) usage(`"${values.minutes}" is not a number of minutes`);
  const banks = values.banks === undefined ? undefined : Number(values.banks);
  if (
    banks !== undefined &&
    !(['epochs', 'nodes', 'barrier'].includes(name) && Number.isInteger(banks) && banks >= 5)
  )
    usage('--banks takes a number from 5, and applies to epochs, nodes and barrier');
  const isGuarded = values.profile !== undefined;
  if (isGuarded && !(['epochs', 'nodes'].includes(name) && values.profile === 'guarded'))
    usage('--profile takes guarded, and applies to epochs and nodes');
  const scenario: unknown = values.scenario === undefined ? null : JSON.parse(values.scenario);
  return { name, first, last, banks, isGuarded, minutes, scenario };
}

let options: ReturnType<typeof readOptions>;
try {
  options = readOptions();
} catch (error) {
  usage((error as Error).message);
}
const { name, first, last, banks, isGuarded, minutes, scenario } = options;
const command = `npm run campaign -- ${name}${banks ? ` --banks ${banks}` : ''}${isGuarded ? ' --profile guarded' : ''}`;
const runner = new CampaignRunner(await CAMPAIGNS[name]!(banks, isGuarded), command, console.log);
const started = performance.now();

if (scenario) await runner.runScenario(scenario);
else await runner.runSeeds(first, last, () => performance.now() - started <= minutes * 60_000);
console.log(`took ${((performance.now() - started) / 1000).toFixed(0)} s`);
process.exitCode = runner.finish() ? 0 : 1;
