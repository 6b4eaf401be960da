// Runs the protocol, in all its variants, with --engine agreement alone, with --decisions signed decisions, or with --replication operations in order on that engine, under faults that each seed draws: liars and mixes of them, crashes
// and restarts, torn logs, loss, delays, partitions, data and parameters. Every guarantee is checked by an oracle.
//
//   npm run campaign -- --seeds 1..200 [--minutes 10] [--engine | --decisions | --replication raft|pbft|linear]
//   npm run campaign -- --scenario '{…}' [--engine | --decisions | --replication raft|pbft|linear]
//
// Prints for each failure one command that repeats it, and one that repeats the smallest like it that was found.
// Exits 1 if there was any, if a hundred runs or more had too few view changes, crashes or disputed keys to count, or if
// 500 runs or more missed a protocol variant.

import { parseArgs } from 'node:util';
import { loadBls } from '../../src/crypto/bls/bls-load.js';
import { loadRistretto } from '../../src/crypto/oprf/ristretto-load.js';
import { defaultSuite } from '../../src/protocol/signing/suite.js';
import { ConsensusCampaign, drawConsensusScenario } from './consensus/run.js';
import { drawDecisionScenario, runDecision, smallerDecisionScenarios } from './decisions/run.js';
import { drawScenario, VARIANTS, variantOf } from './epochs/draw-scenario.js';
import { EpochCampaign } from './epochs/run.js';
import { ENGINES } from './replication/engines.js';
import { drawScenarioFor, runReplication } from './replication/run.js';
import { smallerReplicationScenarios } from './replication/scenario.js';
import { shrink, smallerConsensusScenarios, smallerScenarios } from './shrink.js';

/** Shares of the runs that must have had this, or the campaign shows too little. */
const LEAST = {
  decisions: { 'a second attempt': 0.3, 'a crash and restart': 0.3, 'a vote bound by a lock': 0.05 },
  epochs: {
    'a view change': 0.3,
    'a crash and restart': 0.2,
    'disputed keys': 0.2,
    'a crash while asking': 0.2,
    'a budget that ran out': 0.15,
    'a server proven faulty': 0.15,
    'another manifest under private': 0.1,
  },
  engine: { 'a view change': 0.3, 'a crash and restart': 0.2 },
  replication: { 'a view change': 0.3, 'a crash and restart': 0.3, 'a state from others': 0.1 },
};
/** Runs from which on shares mean something. */
const ENOUGH = 100;
/** Runs from which on every protocol variant must have been drawn. The rarest has a chance of 1 in 60. */
const ENOUGH_FOR_VARIANTS = 500;
/** Runs that shrinking one failure may take. */
const SHRINKING = { decisions: 100, engine: 2000, epochs: 60, replication: 1000 };

const engine = () => {
  const campaign = new ConsensusCampaign();
  return {
    draw: drawConsensusScenario,
    run: (scenario) => campaign.run(scenario),
    smaller: smallerConsensusScenarios,
    least: LEAST.engine,
    mostRuns: SHRINKING.engine,
    facts: ({ views, crashes, torn }) => ({
      'a view change': views > 1,
      'a crash and restart': crashes > 0,
      'a torn log': torn > 0,
    }),
  };
};

const replication = (name) => ({
  draw: (seed) => drawScenarioFor(ENGINES[name], seed),
  run: (scenario) => runReplication(scenario, ENGINES[name]),
  smaller: smallerReplicationScenarios,
  least: LEAST.replication,
  mostRuns: SHRINKING.replication,
  facts: ({ views, crashes, torn, restored, proven }) => ({
    'a view change': views > (ENGINES[name].firstView ?? 0),
    'a proof of fault': proven.length > 0,
    'a crash and restart': crashes > 0,
    'a torn log': torn > 0,
    'a state from others': restored > 0,
  }),
});

const decisions = () => ({
  draw: (seed) => drawDecisionScenario(seed),
  run: runDecision,
  smaller: smallerDecisionScenarios,
  least: LEAST.decisions,
  mostRuns: SHRINKING.decisions,
  facts: ({ facts }) => facts,
});

const epochs = async () => {
  const campaign = new EpochCampaign(defaultSuite(await loadBls(), await loadRistretto()));
  return {
    draw: drawScenario,
    run: (scenario) => campaign.run(scenario),
    smaller: smallerScenarios,
    least: LEAST.epochs,
    mostRuns: SHRINKING.epochs,
    variants: new Map(VARIANTS.map((name) => [name, 0])),
    facts: ({ viewChanged, crashes, torn, lost, caughtUp, succeeded, disputed, tags }) => ({
      'a view change': viewChanged,
      'a crash and restart': crashes > 0,
      'a torn log': torn > 0,
      'a lost disk': lost > 0,
      'a bank caught up': caughtUp > 0,
      'another manifest': succeeded,
      'disputed keys': disputed,
      // These are shares of the runs under `private`.
      ...(tags.length > 0 && {
        'a crash while asking': tags.some(({ crashes }) => crashes > 0),
        'a budget that ran out': tags.some(
          ({ periodsWaited, sittingOut }) => periodsWaited > 0 || sittingOut.length > 0,
        ),
        'a server proven faulty': tags.some(({ proven }) => proven.size > 0),
        'another manifest under private': succeeded,
      }),
    }),
  };
};

function usage(reason) {
  console.error(`campaign: ${reason}`);
  console.error(
    'usage: npm run campaign -- [--seeds A..B] [--minutes M] [--engine | --decisions | --replication raft|pbft|linear] [--scenario JSON]',
  );
  process.exit(2);
}

function readOptions() {
  const options = {
    seeds: { type: 'string', default: '1..20' },
    minutes: { type: 'string', default: 'Infinity' },
    engine: { type: 'boolean', default: false },
    replication: { type: 'string' },
    decisions: { type: 'boolean', default: false },
    scenario: { type: 'string' },
  };
  let values;
  let scenario = null;
  try {
    ({ values } = parseArgs({ options }));
    if (values.scenario) scenario = JSON.parse(values.scenario);
  } catch (error) {
    usage(error.message);
  }
  const range = /^(\d+)(?:\.\.(\d+))?$/.exec(values.seeds);
  if (!range) usage(`"${values.seeds}" is not a range of seeds`);
  const [first, last] = [Number(range[1]), Number(range[2] ?? range[1])];
  if (last < first) usage(`${first}..${last} is empty`);
  const minutes = Number(values.minutes);
  if (!(minutes > 0)) usage(`"${values.minutes}" is not a number of minutes`);
  const name = values.replication;
  if (name !== undefined && !Object.hasOwn(ENGINES, name)) usage(`there is no engine "${name}"`);
  const [campaign = 'epochs', other] = ['engine', 'replication', 'decisions'].filter((each) => values[each]);
  if (other) usage(`--${campaign} and --${other} are two campaigns`);
  return { first, last, minutes, scenario, campaign, name };
}

const { first, last, minutes, scenario, campaign, name: engineName } = readOptions();
const kind = await { engine, replication, decisions, epochs }[campaign](engineName);
const flag = campaign === 'epochs' ? '' : ` --${campaign}${engineName ? ` ${engineName}` : ''}`;
const started = performance.now();
/** For each fact the runs in which it could occur, and in which it did. */
const counts = {};
/** For each strategy the runs in which it was there, and in which it did something. */
const strategies = new Map();
let [passed, failed] = [0, 0];

function judge(drawn, command) {
  const verdict = kind.run(drawn);
  for (const [fact, holds] of Object.entries(kind.facts(verdict))) {
    counts[fact] ??= { of: 0, count: 0 };
    counts[fact].of++;
    if (holds) counts[fact].count++;
  }
  kind.variants?.set(variantOf(drawn), kind.variants.get(variantOf(drawn)) + 1);
  for (const name of verdict.strategies ?? []) {
    const { there, acted } = strategies.get(name) ?? { there: 0, acted: 0 };
    strategies.set(name, { there: there + 1, acted: acted + (verdict.acted.has(name) ? 1 : 0) });
  }
  if (verdict.violations.length === 0) {
    passed++;
    return;
  }
  failed++;
  console.log(`\n${command}`);
  for (const violation of verdict.violations.slice(0, 10)) console.log(`  # ${violation}`);
  const smallest = shrink(drawn, (each) => kind.run(each).violations, kind.smaller, kind.mostRuns);
  console.log(`  # shrunk, as ${kind.run(smallest).violations[0]}`);
  console.log(`npm run campaign --${flag} --scenario '${JSON.stringify(smallest)}'`);
}

if (scenario) judge(scenario, `npm run campaign --${flag} --scenario '${JSON.stringify(scenario)}'`);
else
  for (let seed = first; seed <= last; seed++) {
    if (performance.now() - started > minutes * 60_000) {
      console.log(`out of time at seed ${seed}`);
      break;
    }
    judge(kind.draw(seed), `npm run campaign --${flag} --seeds ${seed}`);
  }

const runs = passed + failed;
const seconds = (performance.now() - started) / 1000;
console.log(`${runs} runs in ${seconds.toFixed(0)} s, ${(runs / seconds).toFixed(1)} a second`);
let poor = false;
for (const [fact, { of, count }] of Object.entries(counts)) {
  const isPoor = of >= ENOUGH && count / of < (kind.least[fact] ?? 0);
  const share = `${((100 * count) / of).toFixed(1)} %${of < runs ? ` of ${of}` : ''}`;
  console.log(`with ${fact}: ${share}${isPoor ? ', which is too few' : ''}`);
  poor ||= isPoor;
}
for (const [variant, count] of kind.variants ?? []) {
  const isMissed = runs >= ENOUGH_FOR_VARIANTS && count === 0;
  console.log(`variant ${variant}: ${count}${isMissed ? ', which is too few' : ''}`);
  poor ||= isMissed;
}
if (strategies.size > 0) {
  const figures = [...strategies].sort().map(([name, { there, acted }]) => `${name} ${acted}/${there}`);
  console.log(`strategies that did something, of the runs they were in: ${figures.join(', ')}`);
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed > 0 || poor ? 1 : 0;
