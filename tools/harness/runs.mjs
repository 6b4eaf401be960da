// The runs of the harness. Each also checks that the faults it injects really happened.

import { setTimeout as sleep } from 'node:timers/promises';
import { toHex } from '../../dist/crypto/encoding/bytes.js';
import { SimulatedConsortium } from '../../dist/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../dist/sim/network/presets.js';
import { Random } from '../../dist/virtual/random.js';
import { trafficBetween } from '../../dist/virtual/traffic.js';
import { calm, WAIT_FOR_ALL } from './scenarios.mjs';

const mean = (numbers) => numbers.reduce((a, b) => a + b, 0) / numbers.length;

/**
 * One bank falsifies its records throughout, and one is killed in epoch 0. A third is cut off for the next
 * three epochs, in which a quorum needs the Byzantine bank.
 */
export async function faults(testbed, options) {
  await testbed.open({
    ...calm(options, 10_000),
    byzantine: [{ bank: 3, strategies: ['falsify'], trigger: { kind: 'always' } }],
  });
  const [spared, killed, cut, attacker] = testbed.members;
  testbed.network.set({ latencyMs: 10, loss: 0.01 });
  const first = testbed.runEpoch();
  await Promise.race([first, testbed.until('a signature', () => testbed.signers.has(killed.index))]);
  await killed.stop();
  testbed.expect(killed.logged('epoch sealed').length === 0, 'the kill came after the epoch');
  testbed.log(`${killed.id} killed after it had signed`);
  killed.start();
  await first;
  testbed.network.isolate(cut.index);
  testbed.log(`${cut.id} cut off`);
  while (testbed.epochs < 4) await testbed.runEpoch([cut.index]);
  testbed.expect(cut.next === 1, 'the isolated bank finished an epoch');
  testbed.network.isolate(null);
  testbed.log(`${cut.id} joined again`);
  await testbed.waitForCatchUp();
  await testbed.runEpoch();
  await testbed.stopAndVerify();
  testbed.expect(spared.rows === testbed.epochs, `${spared.id} had no fault, but lacks rows`);
  testbed.expect(attacker.report.acted.length > 0, 'the Byzantine bank did not attack');
}

/**
 * Runs many epochs under random faults, and checks that memory and stores do not grow. Banks 2 and 3 are
 * never killed, since a restart would hide a memory leak.
 */
export async function soak(testbed, options) {
  const { epochs = 200, seed } = options;
  await testbed.open({ ...calm({ divergence: 0.1, ...options }, 20), keepEpochs: 10 }, { fillable: 2 });
  const random = new Random(seed).fork('soak');
  const { members, network } = testbed;
  const samples = members.map(() => [[], [], [], []]);
  let cuts = 0;
  for (let epoch = 0; epoch < epochs; epoch++) {
    const isAt = (share) => epoch === Math.floor(share * epochs);
    if (isAt(0.15) || isAt(0.6)) await members[3].callProbe('jump', (isAt(0.15) ? 1 : -2) * 86_400_000);
    if (isAt(0.1) || isAt(0.55)) {
      const full = members[2];
      const errors = () => full.lines.filter(({ level }) => level === 'error');
      const before = errors().length;
      // The disk fills up once before the epoch, and once after the bank has signed in it.
      testbed.signers.clear();
      const signed = testbed.until(
        'a signature',
        () => isAt(0.1) || testbed.signers.has(2) || full.next > epoch,
      );
      await Promise.all([signed.then(() => full.fill(true)), testbed.runEpoch([2])]);
      await testbed.until('the full disk to be reported', () => errors().length > before);
      testbed.log(`epoch ${epoch}: ${errors().at(-1).reason}`);
      full.fill(false);
    } else if (random.chance(0.04)) {
      const bank = random.int(4);
      testbed.log(`epoch ${epoch}: bank-${bank} cut off`);
      await Promise.all([sleep(random.int(200)).then(() => network.isolate(bank)), testbed.runEpoch([bank])]);
      network.isolate(null);
      cuts++;
    } else {
      if (random.chance(0.05))
        await members[random.int(2)].crashAt({
          step: 1 + random.int(8),
          during: random.pick(['persist', 'send']),
          share: random.next(),
          downMs: random.int(500),
        });
      await testbed.runEpoch();
    }
    await testbed.waitForCatchUp();
    for (const member of members)
      samples[member.index][Math.floor((4 * epoch) / epochs)].push({
        store: member.storeBytes,
        ...(epoch % 5 === 4 && (await member.callProbe('memory'))),
      });
    if (epoch % 25 === 24)
      testbed.log(`epoch ${epoch}: ${JSON.stringify(samples.map((quarters) => quarters.flat().at(-1)))}`);
  }
  for (const { id, index, starts } of members)
    for (const what of ['heap', 'rss', 'store']) {
      const values = samples[index].map((all) => all.flatMap((sample) => sample[what] ?? []));
      const quarters = values.map(mean);
      testbed.log(
        `${id} ${what} by quarter, kB: ${quarters.map((bytes) => Math.round(bytes / 1000)).join(', ')}`,
      );
      if (starts === 1 || what === 'store')
        testbed.expect(quarters[3] <= 1.1 * quarters[1], `the ${what} of ${id} grows`);
      if (what !== 'store') continue;
      // A sample may catch a log just before it is compacted, so peaks are checked against a bound and not
      // for a trend.
      const peak = Math.max(...values.flat());
      testbed.log(`${id} store at most, kB: ${Math.round(peak / 1000)}`);
      testbed.expect(peak <= 4 * quarters[1], `the store of ${id} has a peak of four times its mean`);
    }
  testbed.expect(members[3].logged('clock jumped').length > 0, 'no clock jump was reported');
  testbed.expect(cuts > 0 && members.some(({ starts }) => starts > 1), 'the seed drew no cut, or no kill');
  await testbed.stopAndVerify();
}

/** The overhead of a TLS 1.3 record, in bytes, which each write costs. */
const WRITE_OVERHEAD = 22;

/** Sums the traffic of all nodes between two snapshots, by purpose. */
function writtenBetween(before, after) {
  const rows = {};
  for (const [i, { written }] of after.usage.entries())
    for (const [what, amounts] of Object.entries(written)) {
      rows[what] ??= {};
      for (const [name, amount] of Object.entries(amounts))
        rows[what][name] = (rows[what][name] ?? 0) + amount - (before.usage[i].written[what]?.[name] ?? 0);
    }
  let rest = after.tcp - before.tcp;
  for (const row of Object.values(rows)) {
    row.total = row.bytes + row.frames + WRITE_OVERHEAD * row.writes;
    rest -= row.total;
  }
  return { ...rows, unexplained: { total: rest } };
}

/** The share by which the nodes' messages of an epoch may differ in size from the simulator's. */
const TOLERANCE = 0.05;

/**
 * Runs epochs without faults, then simulates them with the same keys and datasets. Compares the simulator's bytes with
 * the TCP payload, less what this simulation leaves out: the start barrier, acknowledgements,
 * heartbeats, framing and TLS. Bytes of no known purpose count as messages.
 */
export async function wire(testbed, options) {
  await testbed.open(calm(options, 10_000), WAIT_FOR_ALL);
  const { members, network, consortium, suite, meter } = testbed;
  const count = async () => {
    await sleep(1500);
    for (;;) {
      const tcp = network.bytes;
      const usage = await Promise.all(members.map((member) => member.callProbe('usage')));
      await sleep(50);
      if (tcp !== network.bytes) continue;
      const cpu = usage.reduce((ms, { cpu }) => ms + (cpu.user + cpu.system) / 1000, 0);
      return { tcp, usage, cpu, sent: meter.snapshot() };
    }
  };
  const real = [];
  while (testbed.epochs < (options.epochs ?? 3)) {
    let before;
    const datasets = await testbed.runEpoch([], async () => {
      before = await count();
    });
    const after = await count();
    const times = (msg) => members.map((member) => Date.parse(member.logged(msg).at(-1).time));
    real.push({
      datasets,
      ms: Math.max(...times('epoch sealed')) - Math.min(...times('epoch begun')),
      rows: writtenBetween(before, after),
      sent: trafficBetween(before.sent, after.sent),
      tcp: after.tcp - before.tcp,
      cpu: after.cpu - before.cpu,
    });
  }
  await testbed.stopAndVerify();
  const simulation = new SimulatedConsortium({
    schema: consortium.manifest.schema,
    banks: members.map(({ id, index }) => ({ id, dataset: real[0].datasets[index] })),
    faults: 1,
    adversaries: new Map(),
    seed: options.seed,
    consortium,
    suite,
    network: { ...networkPreset('synchronous', { banks: 4, latencyMs: 1 }), deltaMs: options.delta },
  });
  for (const [epoch, { datasets, ms, rows, sent, tcp, cpu }] of real.entries()) {
    const start = process.cpuUsage();
    const { traffic, sealed } = simulation.runEpoch(epoch > 0 ? datasets : undefined);
    const { user, system } = process.cpuUsage(start);
    const { bytes } = traffic.total;
    const simulated = (user + system) / 1000;
    const compared = rows.messages.bytes + rows.other.total + rows.unexplained.total;
    const beside = (count) => `${count} (${(100 * (count / bytes - 1)).toFixed(1)} %)`;
    testbed.log(
      `epoch ${epoch}, bytes: simulator ${bytes}, messages ${beside(compared)}, TCP payload ${beside(tcp)}`,
    );
    console.table(rows);
    for (const label of Object.keys({ ...traffic.byLabel, ...sent.byLabel })) {
      const [expected, found] = [traffic, sent].map(({ byLabel }) =>
        JSON.stringify(byLabel[label] ?? 'none'),
      );
      if (found !== expected) testbed.log(`epoch ${epoch}, ${label}: simulator ${expected}, nodes ${found}`);
    }
    testbed.log(
      `epoch ${epoch}, ms: start to seal ${ms}, simulator's processor ${simulated.toFixed()}, ratio ${(ms / simulated).toFixed(2)}; nodes' processor ${cpu.toFixed()}`,
    );
    testbed.expect(
      toHex(sealed[0].seal.root) === members[0].logged('epoch sealed')[epoch].root,
      `the simulator sealed a different result in epoch ${epoch}`,
    );
    testbed.expect(
      Math.abs(compared / bytes - 1) <= TOLERANCE,
      `the messages of epoch ${epoch}, ${beside(compared)}, are not within ${100 * TOLERANCE} % of the simulator's bytes`,
    );
  }
}
