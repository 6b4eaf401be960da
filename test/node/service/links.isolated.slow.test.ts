// What a node says about its real links, over a simulated path and on a fake clock.
import { connect } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Manifest } from '../../../src/consortium/manifest/manifest.js';
import { tlsTransport } from '../../../src/host/transport/tls.js';
import type { TransportFactory } from '../../../src/host/transport/types.js';
import { Monitor } from '../../../src/node/operator/monitor.js';
import type { NodeConfig } from '../../../src/node/service/config.js';
import { SessionLinks } from '../../../src/node/service/links.js';
import { type LogFields, NodeLog } from '../../../src/node/service/logger.js';
import { type TestBankName, testBanks } from '../../host/transport/conformance/test-banks.js';
import { SimulatedNetwork } from '../../host/transport/simulated-network.js';
import { HOUR, idle, MINUTE, pass, SECOND } from '../../host/transport/simulated-pair.isolated.js';

const BOTH = ['a', 'b'];

/** Starts the links of one node. Δ is one second, so that a message is slow after seven. */
async function nodeLinks(bank: TestBankName, transport: TransportFactory, config: Partial<NodeConfig> = {}) {
  const banks = await testBanks();
  const parameters = { value: { ...banks.manifest.parameters, delta: 1000 } };
  const manifest: Manifest = Object.create(banks.manifest, { parameters });
  const lines: (LogFields & { level: string; event: string })[] = [];
  const at = (level: string) => (fields: LogFields, event: string) => lines.push({ ...fields, level, event });
  const log = new NodeLog({ debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') });
  const monitor = new Monitor(bank, () => ({ manifest, epoch: 0, linked: [] }));
  const resend = vi.fn();
  const links = new SessionLinks({
    manifest,
    secrets: banks.secrets(bank),
    config: { bank, ...config } as NodeConfig,
    transport,
    channels: [],
    log,
    monitor,
    resend,
  });
  const job = links.transportOf([]);
  await job.start(() => {});
  return {
    links,
    lines,
    monitor,
    resend,
    send: (length: number) => job.send(bank === 'a' ? 1 : 0, new Uint8Array(length)),
    /** Returns the level and the event of each line about links. */
    said: () =>
      lines.filter(({ event }) => /^link/.test(event)).map(({ level, event }) => `${level} ${event}`),
    lastingNotices: () => monitor.notices.filter(({ endedAt }) => !endedAt).map(({ text }) => text),
  };
}

/** Links the nodes a and b, ticks a as its service does, and forgets what a has said so far. */
async function linkedNodes(configOfA: Partial<NodeConfig> = {}) {
  await testBanks();
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const network = new SimulatedNetwork(BOTH);
  await nodeLinks('b', network.transportOf('b'));
  const a = await nodeLinks('a', network.transportOf('a'), configOfA);
  const schedule = { next: Number.POSITIVE_INFINITY };
  setInterval(() => {
    a.links.watchDelays();
    a.links.checkBefore(schedule.next);
  }, 500);
  await pass(31 * SECOND);
  a.lines.length = 0;
  a.resend.mockClear();
  return { a, path: network.pathBetween('a', 'b'), schedule };
}

it('a peer is not called down after its link has come up, and its failed dials are still counted', async () => {
  const { a, path } = await linkedNodes();
  path.unreachable = BOTH;
  path.drop(BOTH);
  await pass(5 * SECOND);
  expect(a.lastingNotices()).toHaveLength(2);
  path.unreachable = [];
  await pass(2 * MINUTE);

  expect(a.said()).toEqual(['warn link down', 'warn link refused', 'info link up', 'info link refused']);
  expect(a.lines.at(-1)!.reason).toMatch(/^before the link came up/);
  expect(a.lastingNotices()).toEqual([]);
  expect(a.monitor.linkRefusals.get('unreachable')).toBe(1 + Number(a.lines.at(-1)!.count));
});

it('a dead connection that is replaced at once causes no warning', async () => {
  const { a, path } = await linkedNodes();
  path.drop();
  a.send(1);
  await pass(MINUTE);
  expect(a.said()).toEqual(['info link restored']);
});

it('an outage is called silence and not slowness, and its peer is not linked meanwhile', async () => {
  const { a, path } = await linkedNodes();
  path.unreachable = BOTH;
  path.drop();
  a.send(1);
  await pass(30 * SECOND);
  expect([a.links.answering(), a.lastingNotices()]).toEqual([
    [],
    [expect.stringMatching(/^b does not answer/)],
  ]);

  path.unreachable = [];
  await pass(MINUTE);
  expect(a.said()).toEqual(['warn link silent', 'info link restored']);
  expect([a.links.answering(), a.lastingNotices()]).toEqual([['b'], []]);
});

it('a link that delivers steadily but too slowly is still called slow', async () => {
  const { a, path } = await linkedNodes();
  path.bytesPerSecond = 8000;
  a.send(160_000);
  await pass(MINUTE);
  expect(a.said()).toEqual(['warn link slow']);
});

it('a path that drops large packets is named, and its peer is not linked until it acknowledges', async () => {
  const { a, path } = await linkedNodes();
  path.maxBytes = 1400;
  a.send(2000);
  await pass(10 * MINUTE);
  expect([a.links.answering(), a.links.linked()]).toEqual([[], []]);
  expect(a.lastingNotices()).toContainEqual(expect.stringMatching(/^No link with b.*large packets/));
  expect(a.lines).toContainEqual(
    expect.objectContaining({ level: 'warn', peer: 'b', reason: expect.stringContaining('large packets') }),
  );
  expect(a.said()).not.toContain('info link up');

  path.maxBytes = Number.POSITIVE_INFINITY;
  await pass(4 * MINUTE);
  expect([a.links.answering(), a.links.linked(), a.lastingNotices()]).toEqual([['b'], [1], []]);
  // The barrier has not sent its status to a bank that was not linked.
  expect(a.resend.mock.calls).toEqual([[1]]);
  expect(a.said()).not.toContain('warn link slow');
});

it.each([
  ['a scheduled epoch is ten minutes away', {}, 10 * MINUTE, ['warn link silent']],
  ['a scheduled epoch is an hour away', {}, HOUR, []],
  ['node.json allows a silence of 30 s', { maxIdleMs: 30 * SECOND }, HOUR, ['warn link silent']],
])(
  'a peer that is lost while idle is reported within a minute only for a reason: %s',
  async (_, config, dueInMs, said) => {
    const { a, path, schedule } = await linkedNodes(config);
    await idle(HOUR);
    a.send(1);
    await pass(2 * SECOND);
    path.unreachable = BOTH;
    path.drop();
    schedule.next = Date.now() + dueInMs;
    await pass(MINUTE);
    expect(a.said()).toEqual(said);
  },
);

it('the check before an epoch takes one heartbeat', async () => {
  const packetsWith = async (dueInMs: number): Promise<number> => {
    const { a, path, schedule } = await linkedNodes();
    await idle(HOUR);
    a.send(1);
    await pass(MINUTE);
    const before = path.trafficFrom('a').packets;
    schedule.next = Date.now() + dueInMs;
    await pass(3 * MINUTE);
    vi.useRealTimers();
    return path.trafficFrom('a').packets - before;
  };
  // The heartbeat, and TCP's acknowledgement of the answer.
  expect([await packetsWith(HOUR), await packetsWith(10 * MINUTE)]).toEqual([0, 2]);
});

it('a message that is dropped is not reported as a missing link', async () => {
  const { a } = await linkedNodes();
  a.links.report({ type: 'refused', reason: 'queue-full', bank: 'b', address: null, count: 1 });
  expect(a.lastingNotices()).toEqual([expect.stringMatching(/^A message for b was dropped/)]);
  expect(a.resend.mock.calls).toEqual([[1]]);
});

it('a proxy’s health checks are counted, and cause one line and no warning', async () => {
  const tcp = tlsTransport({ listen: '127.0.0.1:0', peers: {}, limits: { heartbeatMs: 20 } });
  const made = vi.spyOn(tcp, 'links');
  const a = await nodeLinks('a', tcp);
  onTestFinished(() => a.links.stop());
  const port = Number(made.mock.results[0]!.value.status().listening.split(':')[1]);

  for (const [count, request] of ['', 'GET /health HTTP/1.0\r\n\r\n', '', ''].entries()) {
    connect(port, '127.0.0.1')
      .on('error', () => {})
      .end(request);
    await expect.poll(() => a.monitor.linkRefusals.get('handshake'), { timeout: 30_000 }).toBe(count + 1);
  }
  expect(a.said()).toEqual(['info link refused']);
  expect(a.monitor.notices.map(({ level }) => level)).toEqual(['info']);
});
