import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import { MAX_QUEUED_BYTES, MESSAGE_COST } from '../../../src/host/inbox.js';
import { encodeFrame } from '../../../src/host/transport/channels.js';
import { Node } from '../../../src/node/epochs/node.js';
import { EpochReporter } from '../../../src/node/reconciliation/reporting/epoch-reporter.js';
import { OWN_LABEL, writeStateLabel } from '../../../src/node/storage/state-version.js';
import { BankStore } from '../../../src/node/storage/store.js';
import { sleep } from '../../../src/system/time.js';
import { allBut, DELTA, STORE, WatchedCluster } from '../watched-cluster.js';

const JUNK = encodeFrame('epochs', Uint8Array.of(255, 1, 2));

/** Returns the frame of a message of zeros. Its first byte, also a zero, names the channel of epochs. */
const zerosOf = (length: number): Uint8Array => new Uint8Array(1 + length);

function ask(cluster: WatchedCluster, from: number, epoch: number): void {
  cluster.deliver({
    from,
    to: 0,
    message: { type: 'history-request', epoch, incarnation: new Uint8Array(16) },
  });
}

const refusals = (cluster: WatchedCluster): number => cluster.outputs(0, 'refused').length;

/** Returns the receiver and the number of epochs of each answer of bank 0. */
const answers = ({ sent }: WatchedCluster): [number, number][] =>
  sent.flatMap(({ from, to, message }) =>
    from === 0 && message.type === 'history-response' ? [[to, message.epochs.length]] : [],
  );

/** Watches the listener of the nodes' outputs. The log would not show a repeated report, which it throttles. */
const spyOnListener = () => vi.spyOn(EpochReporter.prototype, 'onOutput');

describe('a node that is flooded', () => {
  it('answers the others first, and lets timers and links do their work', async () => {
    await using cluster = await new WatchedCluster().start([0]);
    const flood = 3000;
    const refusalsAt: { timer?: number; answer?: number } = {};
    cluster.passes = ({ message }) => {
      if (message.type === 'history-response') refusalsAt.answer = refusals(cluster);
      return true;
    };
    for (let i = 0; i < flood; i++) cluster.deliverFrame(1, 0, JUNK);
    ask(cluster, 2, 0);
    cluster.node(0).computer.process.after(0, () => {
      refusalsAt.timer = refusals(cluster);
    });
    await cluster.scheduler.advance(DELTA);
    expect(refusalsAt.timer).toBeLessThan(100);
    expect(refusalsAt.answer).toBeLessThan(200);
    expect(refusals(cluster)).toBe(flood);
  });

  it('drops excess messages, reports that once, and later accepts messages from that bank again', async () => {
    await using cluster = await new WatchedCluster().start([0]);
    using listener = spyOnListener();
    const overflows = () =>
      listener.mock.calls
        .flat()
        .filter((output) => output.type === 'refused' && output.code === 'NODE_INBOX_FULL');
    // One long message leaves room for less than a hundred, and even empty ones take room.
    cluster.deliverFrame(1, 0, zerosOf(MAX_QUEUED_BYTES - 100 * MESSAGE_COST));
    expect(overflows()).toEqual([]);
    const flood = 200;
    for (let i = 0; i < flood; i++) cluster.deliverFrame(1, 0, zerosOf(0));
    expect(overflows()).toEqual([{ type: 'refused', from: 1, code: 'NODE_INBOX_FULL' }]);
    await cluster.scheduler.advance(DELTA);
    expect(refusals(cluster)).toBeLessThan(flood);
    ask(cluster, 1, 0);
    await cluster.scheduler.advance(DELTA);
    expect(answers(cluster)).toEqual([[1, 0]]);
    expect(overflows()).toHaveLength(1);
  });

  it('stops if its listener throws on the overflow report, and does not throw into the transport', async () => {
    using open = vi.spyOn(Node, 'open');
    await using cluster = await new WatchedCluster().start([0]);
    using listener = spyOnListener();
    listener.mockImplementation(() => {
      throw new Error('no more');
    });
    expect(() => cluster.deliverFrame(1, 0, zerosOf(MAX_QUEUED_BYTES))).not.toThrow();
    const node: Node = await open.mock.results[0]!.value;
    expect(node.failure).toMatchObject({ code: 'NODE_LISTENER_FAILED' });
    await expect(cluster.node(0).handle!.closed).rejects.toMatchObject({ code: 'NODE_LISTENER_FAILED' });
  });

  it('with requests for sealed epochs reads one answer at a time, for each bank’s latest request', async () => {
    await using cluster = await new WatchedCluster().start();
    await cluster.seal(0);
    cluster.kill(allBut(0));
    await cluster.start([0]);
    cluster.sent.length = 0;
    let reading = 0;
    let most = 0;
    const { page } = BankStore.prototype;
    const slowPage = vi.spyOn(BankStore.prototype, 'page').mockImplementation(async function (
      this: BankStore,
      epoch,
    ) {
      most = Math.max(most, ++reading);
      await sleep(1);
      return page.call(this, epoch).finally(() => reading--);
    });
    onTestFinished(() => slowPage.mockRestore());

    for (let i = 0; i < 10; i++) for (const from of allBut(0)) ask(cluster, from, 0);
    await cluster.scheduler.advance(DELTA);

    expect(most).toBe(1);
    const told = answers(cluster);
    expect(new Set(told.map(([to]) => to))).toEqual(new Set([1, 2, 3]));
    expect(told.every(([, epochs]) => epochs === 1)).toBe(true);
    expect(told.length).toBeLessThan(15); // not one for each request
  });
});

describe('a node whose history begins after the requested epoch', () => {
  it('ignores that request, and answers requests within its history', async () => {
    await using cluster = new WatchedCluster();
    const { manifest, scheduler } = cluster;
    const node = cluster.node(0);
    const chain = { ...genesisChain(manifest), epoch: 100 };
    const options = { directory: node.path(STORE), manifest, bank: node.name, chain, log: 'new' } as const;
    await scheduler.until(node.computer.operate(async () => (await BankStore.open(options)).close()));
    node.computer.operate(() => writeStateLabel(node.path('state'), OWN_LABEL));
    node.statedLog = undefined;
    await node.start();

    ask(cluster, 1, 0);
    ask(cluster, 2, 100);
    ask(cluster, 3, 99);
    await scheduler.advance(DELTA);

    expect(answers(cluster)).toEqual([[2, 0]]);
  });
});
