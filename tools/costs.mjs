// What one liar among four banks costs the others, strategy by strategy: the table in docs/costs.md.
//
//   npm run build && node tools/costs.mjs [--before DIR] [--only NAME[,NAME…]] [--records N] [--seeds N]
//
// Each strategy runs beside the same banks with the same records, all honest, so that a liar's records cost what an honest
// bank's would that differ as much; with the liar as the last leader and as the first, and two seeds each, of which the dearer
// one counts. Exits 1 when honest banks
// send more than five times as many bytes a view, unless the strategy is among the exceptions; or keep more of one sender than
// they may. With --before it measures the version before all these bounds as well, built in a folder of its own:
//
//   git worktree add ../before 7a9596e && cd ../before && npm ci && npm run build
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { strategiesBefore } from './costs-before.mjs';

const { before, only, records, seeds } = parseArgs({
  options: {
    before: { type: 'string' },
    only: { type: 'string' },
    records: { type: 'string', default: '200' },
    seeds: { type: 'string', default: '2' },
  },
}).values;

/** Times an honest run's bytes that a liar may cost in a view. */
const MOST = 5;
/** Bytes of one sender that a bank may keep before it can check them. */
const MAX_BUFFERED_BYTES = 2 ** 25;
/** Strategies that may cost more: docs/costs.md says why. */
const EXCEPTIONS = new Set(['straggler', 'greedy-leader']);
const BANKS = [0, 1, 2, 3];
/** They decide what a strategy draws. */
const SEEDS = Array.from({ length: Number(seeds) }, (_, i) => i + 1);

const now = await load(resolve(import.meta.dirname, '..'));
const then = before && (await load(resolve(before)));
if (then) Object.assign(then.strategies, await strategiesBefore(resolve(before)));

const names = only
  ? only.split(',')
  : Object.keys(now.strategies).filter(
      (name) => !now.strategies[name].description?.startsWith('private profile'),
    );
const columns = then ? ['follows, before', 'after', 'leads, before', 'after'] : ['follows', 'leads'];
console.log(`| strategy | ${columns.join(' | ')} | views | time | kept of the liar, bytes |`);
console.log(`|---|${columns.map(() => '---|').join('')}---|---|---|`);
for (const name of names) {
  const after = costs(now, name);
  const earlier = then && costs(then, name);
  const times = (cost) => (cost ? cost.times.toFixed(cost.times < 100 ? 1 : 0) : '–');
  const cells = after.flatMap((cost, i) => (then ? [times(earlier?.[i]), times(cost)] : [times(cost)]));
  const kept = Math.max(...after.map((cost) => cost.kept));
  const most = (figure) => Math.max(...after.map((cost) => cost[figure]));
  cells.push(most('views'), most('slower').toFixed(1));
  console.log(`| \`${name}\` | ${cells.join(' | ')} | ${kept.toLocaleString('en')} |`);
  const isTooMuch = after.some((cost) => cost.times > MOST * cost.views);
  if ((isTooMuch && !EXCEPTIONS.has(name)) || kept > MAX_BUFFERED_BYTES) process.exitCode = 1;
}

/** What a version of the package has to offer, with one consortium for all runs, whose keys take long to make. */
async function load(folder) {
  const from = (path) => import(join(folder, 'dist', path, 'index.js'));
  const [{ bls }, protocol, sim] = await Promise.all(['crypto', 'protocol', 'sim'].map(from));
  const suite = protocol.defaultSuite(await bls.loadBls());
  const books = [0, 1].map((seed) =>
    sim.generate({
      ...{ banks: BANKS.length, faults: 1, records: Number(records), divergence: 0.05, disputed: 0.02 },
      ...{ noise: 0, random: new sim.Random(seed), honest: BANKS },
    }),
  );
  const network = sim.networkPreset('synchronous', { banks: BANKS.length });
  const consortium = sim.createConsortium({
    ...{ name: 'costs', ids: BANKS.map((i) => `bank-${i}`), faults: 1, schema: books[0].schema, suite },
    ...{ random: new sim.Random(1), parameters: { statistics: 'none', delta: network.deltaMs } },
  });
  const library = { sim, suite, books, network, consortium, strategies: { ...sim.adversaries } };
  const honest = run(library, null, 0, datasetsOf(library));
  return { ...library, honest, schedule: honest.schedule };
}

function datasetsOf({ books }) {
  return books.map(({ datasets }) => datasets);
}

/** What a strategy costs where its bank leads last, and where it leads first; null when this version does not have it. */
function costs(library, name) {
  const strategy = library.strategies[name];
  if (!strategy) return null;
  return [library.schedule.at(-1), library.schedule[0]].map((liar) => {
    const runs = SEEDS.map((seed) => {
      const lied = run(library, strategy, liar, datasetsOf(library), seed);
      // Its records may be others than it was given: then it is measured beside an honest bank that has them.
      const honest = strategy.records ? run(library, null, liar, lied.datasets) : library.honest;
      return { ...lied, times: lied.bytesBut(liar) / honest.bytesBut(liar), slower: lied.ms / honest.ms };
    });
    return runs.reduce((a, b) => (b.times > a.times ? b : a));
  });
}

/** Two epochs, in which this bank lies if there is a strategy. */
function run({ sim, suite, network, consortium }, strategy, liar, books, seed = 1) {
  const sent = BANKS.map(() => 0);
  let kept = 0;
  const simulation = new sim.Simulation({
    ...{ schema: consortium.manifest.schema, faults: 1, network, suite, consortium, seed },
    banks: books[0].map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    adversaries: new Map(strategy ? [[liar, strategy]] : []),
    onSend: (from, _, bytes) => {
      sent[from] += bytes.length;
    },
  });
  const { checker } = simulation;
  const onBuffered = checker.onBuffered?.bind(checker);
  checker.onBuffered = (bank, of, bytes) => {
    kept = Math.max(kept, bytes);
    onBuffered?.(bank, of, bytes);
  };
  const epochs = [simulation.runEpoch(), simulation.runEpoch(books[1])];
  return {
    bytesBut: (bank) => sent.reduce((sum, bytes, i) => sum + (i === bank ? 0 : bytes), 0),
    kept,
    ms: epochs.reduce((sum, { tookMs, views }) => sum + tookMs / views, 0),
    views: Math.max(...epochs.map(({ views }) => views)),
    datasets: epochs.map(({ datasets }) => datasets),
    schedule: epochs[0].sealed.find(Boolean).seal.header.schedule,
  };
}
