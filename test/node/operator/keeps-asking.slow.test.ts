// Compares the metrics of simulated nodes with the limit of the shipped alert `ConcordatPeerKeepsAsking`.
import { expect, it } from 'vitest';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import { resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import { textOf } from '../../package/documents.js';
import { ServedCluster } from '../bank/served-cluster.js';

const EXCEEDED = 'concordat_peer_allowance_exceeded_epochs';
const SERVED = 'concordat_peer_served_bytes_total';
const LIMIT = Number(textOf('examples/node/alerts.yml').match(`expr: ${EXCEEDED} >= (\\d+)`)![1]);

/** Returns the samples of a bank's metric by peer. */
async function scrape(cluster: ServedCluster, bank: string, metric: string): Promise<Record<string, number>> {
  const { body } = await cluster.get(bank, '/metrics');
  const samples = body.matchAll(new RegExp(`^${metric}{peer="(.)"} (\\d+)$`, 'gm'));
  return Object.fromEntries([...samples].map(([, peer, value]) => [peer, Number(value)]));
}

/** Returns the peers that the alert names at any of the banks a, b and c. */
async function alertedPeers(cluster: ServedCluster): Promise<string[]> {
  const scrapes = await Promise.all([...'abc'].map((bank) => scrape(cluster, bank, EXCEEDED)));
  const firing = scrapes.flatMap((each) => Object.keys(each).filter((peer) => each[peer]! >= LIMIT));
  return [...new Set(firing)];
}

async function afterFirstEpoch(options: { delta?: number } = {}): Promise<ServedCluster> {
  const cluster = new ServedCluster(options);
  await cluster.start();
  await cluster.seal(0);
  return cluster;
}

// A straggler asks for nothing in an epoch that it leads, so its alert may come later.
it.each([
  ['base-beggar', LIMIT],
  ['straggler', 4 * LIMIT],
])('the alert names only the bank that runs %s', async (strategy, epochs) => {
  const cluster = await afterFirstEpoch();
  cluster.node('d').adversary = resolveAdversary(strategy);
  for (let epoch = 1; epoch <= epochs; epoch++) {
    await cluster.seal(epoch);
    await cluster.scheduler.advance(1000);
    if ((await alertedPeers(cluster)).length > 0) break;
  }
  expect(await alertedPeers(cluster)).toEqual(['d']);
});

it('one restore raises no alert, and only the answers to requests count as served', async () => {
  const cluster = await afterFirstEpoch();
  await cluster.scheduler.advance(1000);
  const before = await scrape(cluster, 'a', SERVED);
  let answers = 0;
  cluster.network.onSend = ({ from, to, bytes }) => {
    const { channel, message } = decodeFrame(bytes);
    const isAnswer =
      channel === 'epochs' &&
      ['base-part', 'history-response', 'result-part'].includes(messageTypeOf(message));
    if (from === 0 && to === 3 && isAnswer) answers += message.length;
  };
  await cluster.seal(1);
  expect(await scrape(cluster, 'a', SERVED)).toEqual(before);

  cluster.node('d').replaceDisk();
  await cluster.start('d');
  await cluster.until('d', (bank) => cluster.lastLine(bank, 'sealed table fetched'));
  expect(answers).toBeGreaterThan(0);
  expect(await scrape(cluster, 'a', SERVED)).toEqual({ ...before, d: before.d! + answers });
  for (let epoch = 2; epoch <= LIMIT + 2; epoch++) await cluster.seal(epoch);
  expect(await alertedPeers(cluster)).toEqual([]);
});

it.each([
  ['keeps up', 2000, 1000, 'abcde'],
  ['falls behind', 500, 200, 'abcd'],
])(
  'a new bank that %s at %i bytes a second and Δ = %i ms raises no alert',
  async (_, rate, delta, sealing) => {
    const cluster = await afterFirstEpoch({ delta });
    await cluster.change('abcd', { add: ['e'] });
    cluster.node('e').copyReconfigurations(cluster.node('a'));
    cluster.node('e').write('data.csv', cluster.node('a').read('data.csv')!);
    cluster.network.setRate('e', { down: rate });
    await cluster.start('e');
    for (let epoch = 1; epoch <= LIMIT + 2; epoch++) await cluster.seal(epoch, sealing);
    await cluster.until('e', (bank) => cluster.lastLine(bank, 'sealed table fetched'));
    expect(await alertedPeers(cluster)).toEqual([]);
  },
);
