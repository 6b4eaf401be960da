// What the harness can do to a consortium. Each run also checks that its faults happened.

import { existsSync, readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { toHex } from '../../dist/crypto/encoding/bytes.js';
import { loadTransport } from '../../dist/node/service/connected-bank.js';
import { drawKeys } from '../../dist/protocol/local/consortium.js';
import { Random } from '../../dist/protocol/local/random.js';
import { oprfCost } from '../../dist/protocol/oprf/messages.js';
import { Simulation } from '../../dist/sim/hosts/simulation.js';
import { networkPreset } from '../../dist/sim/network/presets.js';
import { drawScenario, networkOf } from '../../test/campaign/epochs/draw-scenario.js';
import { datasetsOf } from '../../test/campaign/epochs/inputs.js';

const calm = ({ seed, rows, divergence = 0.01 }, records) => ({
  seed,
  banks: 4,
  faults: 1,
  records: rows ?? records,
  divergence,
  disputed: 0,
  noise: 0,
  rateLimit: null,
  statistics: 'aggregate',
  byzantine: [],
});
const mean = (numbers) => numbers.reduce((a, b) => a + b, 0) / numbers.length;
/** Long enough that an epoch waits for every bank that runs. */
const FOR_ALL = { gatherMs: 60_000 };

/** One bank lies throughout; one is killed within epoch 0; one is cut off for the next three, in which the liar makes the quorum. */
export async function faults(stage, options) {
  await stage.open({
    ...calm(options, 10_000),
    byzantine: [{ bank: 3, strategies: ['falsify'], trigger: { kind: 'always' } }],
  });
  const [spared, killed, cut, liar] = stage.members;
  stage.network.set({ latencyMs: 10, loss: 0.01 });
  const first = stage.epoch();
  await Promise.race([first, stage.until('a signature', () => stage.signers.has(killed.index))]);
  await killed.stop();
  stage.expect(killed.said('epoch sealed').length === 0, 'the kill came after the epoch');
  stage.note(`${killed.id} killed after it had signed`);
  killed.start();
  await first;
  stage.network.isolate(cut.index);
  stage.note(`${cut.id} cut off`);
  while (stage.epochs < 4) await stage.epoch([cut.index]);
  stage.expect(cut.next === 1, 'the cut let an epoch through');
  stage.network.isolate(null);
  stage.note(`${cut.id} joined again`);
  await stage.gathered();
  await stage.epoch();
  await stage.judge();
  stage.expect(spared.rows === stage.epochs, `${spared.id}, to which nothing was done, lacks rows`);
  stage.expect(liar.report.acted.length > 0, 'the liar did not lie');
}

/** Many epochs. Banks 2 and 3 are never killed: a restart would hide what memory they lose. */
export async function soak(stage, options) {
  const { epochs = 200, seed } = options;
  await stage.open({ ...calm({ divergence: 0.1, ...options }, 20), keepEpochs: 10 }, { fillable: 2 });
  const random = new Random(seed).fork('soak');
  const { members, network } = stage;
  const samples = members.map(() => [[], [], [], []]);
  let cuts = 0;
  for (let epoch = 0; epoch < epochs; epoch++) {
    const isAt = (share) => epoch === Math.floor(share * epochs);
    if (isAt(0.15) || isAt(0.6)) await members[3].ask('jump', (isAt(0.15) ? 1 : -2) * 86_400_000);
    if (isAt(0.1) || isAt(0.55)) {
      const [full, errors] = [members[2], () => members[2].lines.filter(({ level }) => level === 'error')];
      const before = errors().length;
      // Once before the epoch, and once when the bank has signed in it.
      stage.signers.clear();
      const signed = stage.until('a signature', () => isAt(0.1) || stage.signers.has(2) || full.next > epoch);
      await Promise.all([signed.then(() => full.fill(true)), stage.epoch([2])]);
      await stage.until('the full disk to be told', () => errors().length > before);
      stage.note(`epoch ${epoch}: ${errors().at(-1).reason}`);
      full.fill(false);
    } else if (random.chance(0.04)) {
      const bank = random.int(4);
      stage.note(`epoch ${epoch}: bank-${bank} cut off`);
      await Promise.all([sleep(random.int(200)).then(() => network.isolate(bank)), stage.epoch([bank])]);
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
      await stage.epoch();
    }
    await stage.gathered();
    for (const member of members)
      samples[member.index][Math.floor((4 * epoch) / epochs)].push({
        store: member.storeBytes,
        ...(epoch % 5 === 4 && (await member.ask('memory'))),
      });
    if (epoch % 25 === 24)
      stage.note(`epoch ${epoch}: ${JSON.stringify(samples.map((quarters) => quarters.flat().at(-1)))}`);
  }
  for (const { id, index, lives } of members)
    for (const what of ['heap', 'rss', 'store']) {
      const values = samples[index].map((all) => all.flatMap((sample) => sample[what] ?? []));
      const quarters = values.map(mean);
      stage.note(
        `${id} ${what} by quarter, kB: ${quarters.map((bytes) => Math.round(bytes / 1000)).join(', ')}`,
      );
      if (lives === 1 || what === 'store')
        stage.expect(quarters[3] <= 1.1 * quarters[1], `the ${what} of ${id} grows`);
      if (what !== 'store') continue;
      // One sample may meet an epoch's log just before it is compacted: peaks have a bound, and no trend.
      const peak = Math.max(...values.flat());
      stage.note(`${id} store at most, kB: ${Math.round(peak / 1000)}`);
      stage.expect(peak <= 4 * quarters[1], `the store of ${id} has a peak of four times its mean`);
    }
  stage.expect(members[3].said('clock jumped').length > 0, 'no jump of the clock was told');
  stage.expect(cuts > 0 && members.some(({ lives }) => lives > 1), 'the seed drew no cut, or no kill');
  await stage.judge();
}

/** The profile is private. One bank is killed when it has paid for tags that it has not got, and is waited for. Then 1 % change. */
export async function tags(stage, options) {
  const scenario = calm(options, 600);
  const guessing = { budget: Math.ceil(scenario.records / 10), allowance: 4 * scenario.records };
  await stage.open({ ...scenario, guessing }, { ...FOR_ALL, oprfPrefetch: 'never' });
  const { members } = stage;
  const [, killed] = members;
  const books = datasetsOf(scenario, 0);
  const granted = async (server, client) =>
    Number(
      new RegExp(`evaluations_total{client="${client.id}"} (\\d+)`).exec(
        await server.http('GET', '/metrics'),
      )?.[1],
    );
  const mostGranted = async (client) =>
    Math.max(...(await Promise.all(members.map((server) => granted(server, client)))));
  await killed.ask('dieWithTags', 2);
  await stage.epoch([], undefined, books);
  const [lacked, left] = killed
    .said('OPRF progress')
    .filter(({ done }) => done === 0)
    .map(({ total }) => total);
  stage.expect(killed.lives === 2 && left < lacked, 'no kill came in the middle of the tagging');
  stage.note(`${killed.id} lacked ${lacked} tags, and ${left} after the kill`);

  const balance = books.schema.fields.findIndex(({ type }) => type === 'decimal');
  const records = books.datasets[0].entries
    .filter(({ keyDigest }) => books.datasets.every((dataset) => dataset.get(keyDigest)))
    .slice(0, Math.ceil(scenario.records / 100))
    .map(({ values }) => values.with(balance, values[balance] + 123_457n));
  await stage.epoch([], undefined, {
    ...books,
    datasets: books.datasets.map((dataset) => dataset.update({ records })),
  });
  for (const member of members) {
    const due = oprfCost(2 * books.datasets[member.index].size) + oprfCost(records.length);
    await stage.until(`the meters of ${member.id}`, async () => (await mostGranted(member)) >= due);
    const [paid, { bought }] = [await mostGranted(member), member.said('OPRF outputs complete').at(-1)];
    stage.note(
      `${member.id} paid ${paid} evaluations where ${due} are due, and bought ${bought} tags for epoch 1`,
    );
    stage.expect(paid === due && bought === records.length, `${member.id} bought or paid too much`);
    stage.expect(
      member.said('epoch sealed').every(({ state, inputs }) => state === 'complete' && inputs.length === 4) &&
        member.said('OPRF outputs missing').length + member.said('OPRF counts lost').length === 0,
      `an epoch was harmed at ${member.id}`,
    );
  }
  const [folder, manifest] = ['disk/results/000001', '--manifest=manifest.json'];
  const signers = join(killed.folder, `${folder}.signers.json`);
  await stage.until(
    'signatures',
    () => existsSync(signers) && JSON.parse(readFileSync(signers)).signatures.length > 1,
  );
  await killed.command('receipt', folder, manifest, '--key=7', '--absent', '--node=node.json');
  stage.note((await killed.command('verify', '--receipt', 'receipt.json', manifest)).trim().split('\n')[0]);
  await stage.judge();
}

/** Bytes around a write: a record of TLS 1.3; a message of Noise and a header of yamux. */
const AROUND = { tls: 22, libp2p: 30 };

/** What all nodes wrote between two counts, by what it was for. */
function account(before, after, around) {
  const rows = {};
  for (const [i, { written }] of after.spent.entries())
    for (const [what, amounts] of Object.entries(written)) {
      rows[what] ??= {};
      for (const [name, amount] of Object.entries(amounts))
        rows[what][name] = (rows[what][name] ?? 0) + amount - (before.spent[i].written[what]?.[name] ?? 0);
    }
  let rest = after.tcp - before.tcp;
  for (const row of Object.values(rows)) {
    row.total = row.bytes + row.frames + around * row.writes;
    rest -= row.total;
  }
  return { ...rows, unexplained: { total: rest } };
}

/** Calm epochs, and then the same keys and books in the simulator. Judges TCP's payload, from the request to the last acknowledgement. */
export async function wire(stage, options) {
  await stage.open(calm(options, 10_000), FOR_ALL);
  const { members, network, consortium, suite } = stage;
  const count = async () => {
    await sleep(1500);
    for (;;) {
      const tcp = network.bytes;
      const spent = await Promise.all(members.map((member) => member.ask('spent')));
      await sleep(50);
      if (tcp === network.bytes)
        return { tcp, spent, cpu: spent.reduce((ms, { cpu }) => ms + (cpu.user + cpu.system) / 1000, 0) };
    }
  };
  const real = [];
  while (stage.epochs < (options.epochs ?? 3)) {
    let before;
    const datasets = await stage.epoch([], async () => {
      before = await count();
    });
    const after = await count();
    const times = (msg) => members.map((member) => Date.parse(member.said(msg).at(-1).time));
    real.push([
      datasets,
      Math.max(...times('epoch sealed')) - Math.min(...times('epoch begun')),
      account(before, after, AROUND[options.transport]),
      after.tcp - before.tcp,
      after.cpu - before.cpu,
    ]);
  }
  await stage.judge();
  const simulation = new Simulation({
    schema: consortium.manifest.schema,
    banks: members.map(({ id, index }) => ({ id, dataset: real[0][0][index] })),
    faults: 1,
    adversaries: new Map(),
    seed: options.seed,
    consortium,
    suite,
    network: { ...networkPreset('synchronous', { banks: 4, latencyMs: 1 }), deltaMs: options.delta },
  });
  for (const [epoch, [datasets, ms, rows, tcp, cpu]] of real.entries()) {
    const start = process.cpuUsage();
    const { traffic, sealed } = simulation.runEpoch(epoch > 0 ? datasets : undefined);
    const { user, system } = process.cpuUsage(start);
    const [{ bytes }, simulated] = [traffic.total, (user + system) / 1000];
    const beside = (count) => `${count} (${(100 * (count / bytes - 1)).toFixed(1)} %)`;
    stage.note(
      `epoch ${epoch}, bytes: simulator ${bytes}, messages ${beside(rows.messages.bytes)}, TCP payload ${beside(tcp)}`,
    );
    console.table(rows);
    stage.note(
      `epoch ${epoch}, ms: start to seal ${ms}, simulator's processor ${simulated.toFixed()}, ratio ${(ms / simulated).toFixed(2)}; nodes' processor ${cpu.toFixed()}`,
    );
    stage.expect(
      toHex(sealed[0].seal.root) === members[0].said('epoch sealed')[epoch].root,
      `the simulator seals another epoch ${epoch}`,
    );
    stage.expect(
      Math.abs(tcp / bytes - 1) <= 0.05,
      `the goal is missed: TCP's payload in epoch ${epoch}, ${beside(tcp)}, is not within 5 % of the simulator's bytes`,
    );
  }
}

/** A port scanner, a stranger's key, a byte a second, and 1,000 connections: each at one bank, while epochs run. */
export async function intruders(stage, options) {
  await stage.open(calm(options, 200), FOR_ALL);
  const {
    members,
    suite,
    consortium: { manifest },
  } = stage;
  const random = new Random(options.seed).fork('intruders');
  const call = (bank) =>
    connect(members[bank].place)
      .on('error', () => {})
      .resume();
  const { secrets, publicKeys } = drawKeys(suite.bls, random);
  const { consortiumId, size, banks } = manifest;
  const stranger = (await loadTransport(options.transport))({
    manifest: {
      consortiumId,
      size,
      banks: banks.with(0, { ...banks[0], ...publicKeys }),
      indexOf: (id) => manifest.indexOf(id),
    },
    bank: 'bank-0',
    identity: secrets,
    listen: '127.0.0.1:0',
    peers: { 'bank-1': `${members[1].place.host}:${members[1].place.port}` },
  });
  const first = stage.epoch();
  await Promise.race([
    first,
    stage.until('the epoch to begin', () => members.some((member) => member.said('epoch begun').length > 0)),
  ]);
  // The beginning of a long record of TLS, and of a line of multistream-select.
  const [slow, hello] = [call(2), [0x16, 3, 1, 2, 0]];
  const sockets = [slow, ...Array.from({ length: 1000 }, () => call(3))];
  const pester = () => {
    slow.write(Uint8Array.of(hello.shift() ?? 1));
    for (const nonsense of ['', 'GET / HTTP/1.0\r\n\r\n', random.bytes(512)]) call(0).end(nonsense);
  };
  pester();
  const timer = setInterval(pester, 1000);
  await stranger.start(() => stage.faults.add('the stranger was sent a message'));
  await first;
  const reasons = ['handshake', 'stranger', 'handshake-timeout', 'crowded'];
  const areNamed = () =>
    reasons.every((reason, bank) => members[bank].said('link refused').some(({ code }) => code === reason));
  await stage.until('all four to be named in logs', async () => {
    await Promise.all([stage.epoch(), sleep(3000)]);
    return areNamed();
  });
  // A connection that the kernel never handed to the node is found out only by writing to it.
  for (const socket of sockets) socket.write('?');
  await stage.until('their connections to be closed', () => sockets.every(({ destroyed }) => destroyed));
  // Refusals are gathered, and reach log and metrics with the next heartbeat.
  await stage.until('all 1,000 to be counted (is net.core.somaxconn below that?)', async () => {
    const counts = (await members[3].http('GET', '/metrics')).match(
      /(?<=^concordat_link_refusals_total\S+"(crowded|handshake\S*)"\} )\d+/gm,
    );
    return counts.reduce((sum, count) => sum + Number(count), 0) >= 1000;
  });
  clearInterval(timer);
  await stranger.stop();
  for (const member of members) {
    const counted =
      (await member.http('GET', '/metrics')).match(/(?<=^concordat_link_refusals_total)\S+ [1-9]\d*/gm) ?? [];
    stage.note(`${member.id}: ${counted.join(', ')}`);
    stage.expect(
      counted.some((line) => line.includes(`"${reasons[member.index]}"`)),
      `the metrics of ${member.id} name no intruder`,
    );
    const areWhole = member
      .said('epoch sealed')
      .every(({ state, inputs }) => state === 'complete' && inputs.length === 4);
    stage.expect(areWhole && member.said('view').length === 0, `an epoch was harmed at ${member.id}`);
  }
  await stage.judge();
}

/** A scenario of the campaign, its times stretched by the real Δ over the simulated one. */
export async function replay(stage, options) {
  const scenario = options.scenario ? JSON.parse(options.scenario) : drawScenario(options.seed);
  const { crashes, outages = [], partitions, unstable, healsAtMs } = scenario;
  const scale = options.delta / networkOf(scenario).deltaMs;
  stage.note(JSON.stringify(scenario));
  const left = [
    'duplicate',
    'reorder',
    'farLinks',
    'compared',
    'succession',
    'provenRows',
    'guessing',
  ].filter((part) => scenario[part]);
  if (left.length > 0) stage.note(`NOT replayed: ${left.join(', ')}`);
  const stretched = (trigger) =>
    trigger.kind === 'between'
      ? { ...trigger, fromMs: trigger.fromMs * scale, untilMs: trigger.untilMs * scale }
      : trigger;
  await stage.open({
    ...scenario,
    oprf: undefined,
    byzantine: scenario.byzantine.map((liar) => ({ ...liar, trigger: stretched(liar.trigger) })),
  });
  const { members, honest, network } = stage;
  for (const member of honest) {
    const own = crashes.filter(({ bank }) => bank === member.index).sort((a, b) => a.step - b.step);
    await member.crashAt(
      ...own.map((crash, i) => ({
        ...crash,
        step: Math.max(1, crash.step - (own[i - 1]?.step ?? 0)),
        downMs: crash.downMs * scale,
      })),
    );
  }
  const weather = (now) => {
    network.set({
      latencyMs: scenario.latencyMs * scale,
      loss: now < healsAtMs ? scenario.loss : 0,
      partitions: partitions.filter(({ fromMs, untilMs }) => fromMs <= now && now < untilMs),
      unstable: now < unstable?.untilMs && { ...unstable, lateMs: unstable.lateMs * scale },
    });
    for (const member of honest) if (now >= healsAtMs && member.crashes.length > 0) member.crashAt();
  };
  // The simulator has no roll call: its time begins with the epoch.
  let began;
  const timer = setInterval(() => {
    if (honest.some((member) => member.said('epoch begun').length > 0)) began ??= performance.now();
    if (began) weather((performance.now() - began) / scale);
  }, 20);
  for (let epoch = 0; epoch < scenario.epochs; epoch++) {
    for (const { bank, until } of outages) if (until === epoch) members[bank].start();
    const sealed = stage.epoch(
      outages.filter(({ from, until }) => from <= epoch && epoch < until).map(({ bank }) => bank),
    );
    const downs = outages
      .filter(({ from }) => from === epoch)
      .map(({ bank, afterMs }) =>
        Promise.race([sealed, sleep(afterMs * scale)]).then(() => members[bank].stop()),
      );
    await Promise.all([sealed, ...downs]);
    stage.note(`epoch ${epoch} is sealed`);
  }
  clearInterval(timer);
  weather(Infinity);
  await stage.judge(scenario.keepEpochs !== undefined);
}
