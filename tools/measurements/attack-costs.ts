// Measures what one Byzantine bank among four costs the others, for each strategy.
//
//   node tools/run.mjs tools/measurements/attack-costs.ts [--only NAME[,NAME…]] [--records N] [--seeds N]
//
// Each strategy is compared with an honest run on the same records, so records that merely differ are not counted
// as an attack. The Byzantine bank once follows and once leads, and the most expensive seed counts.
// The script exits with 1 if honest banks send more than five times as many bytes per view, unless the strategy is
// an exception, or if they buffer too many unverified bytes from the Byzantine bank. Parts of the base that the
// Byzantine bank draws have a bound of their own instead: three tables from each honest bank in an epoch.
// As in the campaigns, the sketch in a draft that leaves a bank out is shown, but does not count towards the bound.
import { parseArgs } from 'node:util';
import { defaultSuite } from '../../src/consortium/signing/suite.js';
import { loadBls } from '../../src/crypto/bls/load.js';
import { decode } from '../../src/crypto/encoding/encoding.js';
import type { Dataset } from '../../src/data/records/dataset.js';
import { bytesOfChildren } from '../../src/protocol/wire/base-messages.js';
import { messageCodec } from '../../src/protocol/wire/message-codec.js';
import { adversaries, resolveAdversary } from '../../src/sim/adversaries/adversaries.js';
import type { Adversary } from '../../src/sim/adversaries/adversary.js';
import { generate } from '../../src/sim/datasets/generate.js';
import { SimulatedConsortium } from '../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../src/sim/network/presets.js';
import { createConsortium } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';
import { draftSketchBytes } from '../../test/campaign/epochs/costs.js';
import { printHeader, printRow } from './markdown.js';

const { only, records, seeds } = parseArgs({
  options: {
    only: { type: 'string' },
    records: { type: 'string', default: '200' },
    seeds: { type: 'string', default: '2' },
  },
}).values;

/** The most bytes that honest banks may send per view, as a multiple of the bytes of an honest run. */
const MAX_RATIO = 5;
/** The most whole tables that one bank may draw from another in an epoch. */
const MAX_TABLES = 3;
/** The most bytes from one sender that a bank may buffer before it can verify them. */
const MAX_BUFFERED_BYTES = 2 ** 25;
/** The strategies that may exceed `MAX_RATIO`. docs/explanation/costs.md says why. */
const EXCEPTIONS = new Set(['straggler', 'greedy-leader']);
const BANKS = [0, 1, 2, 3];
/** The seeds of the strategies' random choices. */
const SEEDS = Array.from({ length: Number(seeds) }, (_, i) => i + 1);

const suite = defaultSuite(await loadBls());
const generated = [0, 1].map((seed) =>
  generate({
    banks: BANKS.length,
    faults: 1,
    records: Number(records),
    divergence: 0.05,
    disputed: 0.02,
    noise: 0,
    random: new Random(seed),
    honest: BANKS,
  }),
);
const { schema } = generated[0]!;
const datasetsByEpoch = generated.map(({ datasets }) => datasets);
const codec = messageCodec(BANKS.length);
const network = networkPreset('synchronous', { banks: BANKS.length });
// All runs share one consortium, since generating its keys is slow.
const consortium = createConsortium({
  name: 'costs',
  ids: BANKS.map((i) => `bank-${i}`),
  faults: 1,
  schema,
  suite,
  random: new Random(1),
  parameters: { statistics: 'none', delta: network.deltaMs },
});

/** Runs two epochs with these Byzantine banks. */
function run(byzantine: Map<number, Adversary>, byEpoch: readonly (readonly Dataset[])[], seed = 1) {
  const sent = BANKS.map(() => 0);
  /** The tables that each honest bank has served to the Byzantine one between two of its seals. */
  const served = new Map<string, number>();
  let servedBytes = 0;
  let sketchBytes = 0;
  let buffered = 0;
  const simulation: SimulatedConsortium = new SimulatedConsortium({
    schema,
    faults: 1,
    network,
    suite,
    consortium,
    seed,
    banks: byEpoch[0]!.map((dataset, i) => ({ id: `bank-${i}`, dataset })),
    adversaries: byzantine,
    onTrace(event) {
      if (event.kind === 'deliver' && !byzantine.has(event.from))
        sketchBytes += draftSketchBytes(event, BANKS.length);
    },
    onSend: (from, to, bytes) => {
      sent[from]! += bytes.length;
      if (byzantine.has(from) || !byzantine.has(to)) return;
      const message = decode(codec, bytes);
      if (message.type !== 'base-part') return;
      const name = `${from}/${simulation.chainOf(from).epoch}`;
      const tableBytes = simulation.basesOf(`bank-${from}`)?.getForPeer(message.root)?.leafBytes ?? 1;
      served.set(name, (served.get(name) ?? 0) + bytesOfChildren(message.children.flat()) / tableBytes);
      servedBytes += bytes.length;
    },
  });
  const { checker } = simulation;
  const onBuffered = checker.onBuffered.bind(checker);
  checker.onBuffered = (bank, sender, bytes) => {
    buffered = Math.max(buffered, bytes);
    onBuffered(bank, sender, bytes);
  };
  const epochs = [simulation.runEpoch(), simulation.runEpoch(byEpoch[1])];
  return {
    tables: Math.max(0, ...served.values()),
    exemptBytes: servedBytes + sketchBytes,
    bytesExcept: (bank: number) => sent.reduce((sum, bytes, i) => sum + (i === bank ? 0 : bytes), 0),
    buffered,
    ms: epochs.reduce((sum, { tookMs, views }) => sum + tookMs / views, 0),
    views: Math.max(...epochs.map(({ views }) => views)),
    datasets: epochs.map(({ datasets }) => datasets),
    leaders: epochs.map(({ sealed }) => sealed.find(Boolean)!.seal.header.schedule[0]!),
  };
}

const honestRun = run(new Map(), datasetsByEpoch);
/** A bank that leads neither epoch. The last in the first epoch's order may be the first in the second's. */
const follower = BANKS.find((bank) => !honestRun.leaders.includes(bank))!;

/** Returns the cost of a strategy at this bank, under the seed with the most bytes. */
function costOf(strategy: Adversary, bank: number) {
  const costs = SEEDS.map((seed) => {
    const attacked = run(new Map([[bank, strategy]]), datasetsByEpoch, seed);
    // A strategy that alters its records is compared with an honest bank that has the altered records.
    const honest = strategy.records ? run(new Map(), attacked.datasets) : honestRun;
    return {
      bytesRatio: attacked.bytesExcept(bank) / honest.bytesExcept(bank),
      exemptRatio: attacked.exemptBytes / honest.bytesExcept(bank),
      tables: attacked.tables,
      timeRatio: attacked.ms / honest.ms,
      views: attacked.views,
      buffered: attacked.buffered,
    };
  });
  return costs.reduce((a, b) => (b.bytesRatio > a.bytesRatio ? b : a));
}

const names =
  only?.split(',') ??
  Object.keys(adversaries).filter(
    (name) =>
      !/^(private profile|with owners|with a reconcile function)/.test(
        resolveAdversary(name).description ?? '',
      ),
  );
printHeader(['strategy', 'follows', 'leads', 'views', 'time', 'tables drawn', 'buffered, bytes']);
for (const name of names) {
  const strategy = resolveAdversary(name);
  const costs = [follower, honestRun.leaders[0]!].map((bank) => costOf(strategy, bank));
  const max = (figure: 'views' | 'timeRatio' | 'tables' | 'buffered') =>
    Math.max(...costs.map((cost) => cost[figure]));
  printRow([
    `\`${name}\``,
    ...costs.map(({ bytesRatio }) => bytesRatio.toFixed(bytesRatio < 100 ? 1 : 0)),
    max('views'),
    max('timeRatio').toFixed(1),
    max('tables').toFixed(1),
    max('buffered').toLocaleString('en'),
  ]);
  const isTooExpensive = costs.some(
    ({ bytesRatio, exemptRatio, views }) => bytesRatio - exemptRatio > MAX_RATIO * views,
  );
  if (isTooExpensive && !EXCEPTIONS.has(name)) process.exitCode = 1;
  if (max('tables') > MAX_TABLES || max('buffered') > MAX_BUFFERED_BYTES) process.exitCode = 1;
}
