// Changes of manifest that meet a halted epoch, an agreed one, or a Byzantine bank, among whole nodes.

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { decodeFrame, encodeFrame } from '../../../src/host/transport/channels.js';
import {
  type BarrierStatus,
  decodeBarrierStatus,
  encodeBarrierStatus,
} from '../../../src/protocol/bank/barrier/status.js';
import { View } from '../../../src/protocol/steps/view.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { createMessageReader } from '../../../src/sim/network/message-reader.js';
import { rmSync } from '../../../src/system/files.js';
import { createConsortium } from '../../../src/virtual/consortium.js';
import { MACHINE, ReplicationClient } from '../../campaign/nodes/replication-client.js';
import { withheldUntouched } from '../../campaign/nodes/restores.js';
import { ServedCluster } from './served-cluster.js';
import { BANKS, TableCluster } from './table-cluster.js';

const DELTA = 200;
const read = createMessageReader(BANKS.length);

/** A status or a message of an epoch, between two banks. */
interface Frame {
  readonly from: string;
  readonly to: string;
  readonly status: BarrierStatus | null;
  readonly message: Message | null;
}

/** Four banks that may differ on 32 keys, and under a successor on 100, with an attacker on their links. */
class AttackedCluster extends TableCluster {
  /** The text with which each bank has last logged a pending change. */
  readonly changes: ReadonlyMap<string, unknown>;
  /** Returns false to drop a frame, or the members of a status that are to be replaced. */
  attack: (frame: Frame) => boolean | Partial<BarrierStatus> = () => true;

  constructor(options: ConstructorParameters<typeof TableCluster>[0] = {}) {
    const changes = new Map<string, unknown>();
    super({
      delta: DELTA,
      config: { epochs: {} },
      deal: (terms) =>
        createConsortium({
          ...terms,
          parameters: { ...terms.parameters, maxDifferences: terms.before ? 100 : 32 },
        }),
      onLog: (bank, _, event, { reason }) =>
        event === 'change of manifest pending' && changes.set(bank, reason),
      ...options,
    });
    this.changes = changes;
    for (const [from, node] of this.nodes)
      node.wrapLinks = (links) => ({
        status: () => links.status(),
        start: (receive) => links.start(receive),
        stop: () => links.stop(),
        send: (to, bytes) => {
          const frame = decodeFrame(bytes);
          const status = frame.channel === 'start-barrier' ? decodeBarrierStatus(frame.message) : null;
          const message = frame.channel === 'epochs' ? read(frame.message) : null;
          const verdict = this.attack({ from, to: BANKS[to]!, status, message });
          if (verdict === false) return;
          const altered =
            status && verdict !== true && encodeBarrierStatus({ ...status, ...verdict }, status.sentAt);
          links.send(to, altered ? encodeFrame('start-barrier', altered) : bytes);
        },
      });
  }

  /** Writes 40 rows with this value at these banks. */
  export(banks: string, value: string): void {
    const rows = Array.from({ length: 40 }, (_, k) => `${k},${value}\n`);
    for (const bank of banks) this.node(bank).write('data.csv', `k,v\n${rows.join('')}`);
  }

  async ask(banks = BANKS): Promise<void> {
    for (const bank of banks) await this.node(bank).handle!.requestEpoch();
  }

  /** Requests an epoch in which two banks differ from the other two on every key. */
  async split(): Promise<void> {
    this.export('ab', 'left');
    this.export('cd', 'right');
    await this.ask();
  }

  withdraw(banks: string): void {
    for (const node of [...banks].map((bank) => this.node(bank)))
      node.computer.operate(() => rmSync(node.path('successors/after-0.manifest.json')));
  }

  sealed(epoch: number, banks = BANKS): Promise<void> {
    return this.until(banks, (bank) => this.about(bank, epoch));
  }

  /** The errors that have reported a halt with this cause. */
  halts(cause: string): Error[] {
    return this.errors.filter((error) => Reflect.get(error, 'detail')?.cause === cause);
  }

  async untilHalt(cause: string): Promise<string> {
    for (let seconds = 0; seconds < 600 && this.halts(cause).length === 0; seconds++)
      await this.scheduler.advance(1000);
    return this.halts(cause)[0]?.message ?? `no halt: ${this.problems('a')}`;
  }
}

async function afterFirstEpoch(...options: ConstructorParameters<typeof AttackedCluster>) {
  const cluster = new AttackedCluster(...options);
  await cluster.start();
  cluster.export(BANKS, 'first');
  await cluster.ask();
  await cluster.sealed(0);
  return cluster;
}

describe('an epoch that is halted by the limit on differences', () => {
  it.each([
    ['shared', {}],
    // A bucket holds 124 tokens, and the two epochs take 80 and 40. None are left to evaluate the records again.
    ['private, without further tokens', { oprf: { allowances: [31, 31, 31, 31] } }],
  ])('is stopped for a higher limit, and sealed under it: %s', async (_, options) => {
    const cluster = await afterFirstEpoch(options);
    await cluster.split();
    const advice = await cluster.untilHalt('too-different');
    expect(advice).toContain('`concordat node change --max-differences N`');
    expect(advice).not.toContain('first seal');
    const since = cluster.scheduler.now;
    cluster.propose(BANKS, {});
    await cluster.until(BANKS, (bank) => cluster.node(bank).reconfigurations.length > 0);
    expect(cluster.scheduler.now - since).toBeLessThan(64 * DELTA);
    await cluster.sealed(1);
    expect(cluster.about('a', 1)).toMatchObject({ state: 'complete', notCompared: [] });
    expect(cluster.halts('stopping')).toEqual([]);
  });

  it('is stopped while the replicated log takes operations and a decision is open, and neither loses any', async () => {
    const cluster = await afterFirstEpoch({ machine: MACHINE });
    const violations: string[] = [];
    const clients = [...BANKS].map(
      (bank) => new ReplicationClient(cluster.node(bank), (text) => violations.push(text)),
    );
    const pollUntil = (holds: () => unknown) =>
      cluster.until('a', () => {
        for (const client of clients) client.poll();
        return holds();
      });
    await cluster.split();
    await cluster.scheduler.advance(20 * DELTA);
    let submitted = 0;
    cluster.attack = ({ from, status }) => {
      if (status?.hasStopped && submitted < 12) clients[BANKS.indexOf(from)]!.submit(submitted++);
      return true;
    };
    clients[0]!.vote();
    cluster.propose(BANKS, {});
    await pollUntil(() => cluster.about('a', 1));
    for (const client of clients.slice(1, 3)) client.vote();
    await pollUntil(() => clients.every(({ isDone, list }) => isDone && list.length >= 12));
    expect(cluster.firstEpochs).toEqual([0, 1]);
    expect(violations).toEqual([]);
    expect(clients[0]!.list.toSorted((x, y) => x - y)).toEqual([...Array(12).keys()]);
    for (const { list } of clients) expect(list).toEqual(clients[0]!.list);
  });

  it.each<[string, (frame: Frame) => unknown]>([
    ['the proposal', ({ message }) => message?.type === 'stop'],
    ['the first commit vote', ({ message }) => message?.type === 'vote' && message.phase === 'commit'],
    ['the first announcement', ({ status }) => status?.hasStopped],
    ['the first signature', ({ status }) => status?.consent?.signature],
  ])('is stopped although all banks lose power after %s', async (_, isReached) => {
    const cluster = await afterFirstEpoch();
    await cluster.split();
    await cluster.scheduler.advance(20 * DELTA);
    let isOver = false;
    cluster.attack = (frame) => {
      if (isOver) return false;
      isOver = Boolean(isReached(frame));
      return true;
    };
    cluster.propose('abc', {});
    await cluster.until('a', () => isOver);
    for (const node of cluster.nodes.values()) node.computer.crash('power');
    cluster.attack = () => true;
    await cluster.start();
    await cluster.switched(BANKS, 1);
    await cluster.ask();
    await cluster.sealed(1);
    expect(cluster.errors).toEqual([]);
  });

  it('is sealed with one agreed table if it is the first of its manifest, and the change follows', async () => {
    const cluster = new AttackedCluster();
    await cluster.start();
    await cluster.split();
    expect(await cluster.untilHalt('too-different')).toContain('the limit can rise only after a first seal');
    cluster.propose(BANKS, {});
    await cluster.scheduler.advance(128 * DELTA);
    expect(cluster.firstEpochs).toEqual([0]);
    expect(cluster.changes.get('a')).toContain('must first seal an epoch');
    cluster.export(BANKS, 'agreed');
    for (let seconds = 0; seconds < 600 && !cluster.about('a', 0); seconds++)
      await cluster.scheduler.advance(1000);
    await cluster.switched(BANKS, 1);
    await cluster.split();
    await cluster.sealed(1);
    expect(cluster.about('a', 1)).toMatchObject({ state: 'complete', notCompared: [] });
  });
});

describe('a network partition', () => {
  it('leaves a bank in the stopped epoch, which follows the change once its links are back', async () => {
    const cluster = await afterFirstEpoch();
    await cluster.split();
    await cluster.scheduler.advance(20 * DELTA);
    for (const bank of 'abc') cluster.network.setCut(bank, 'd', true);
    await cluster.change('abc', {});
    await cluster.sealed(1, 'abc');
    cluster.network.heal();
    await cluster.switched('d', 1);
    await cluster.seal(2);
    expect(cluster.about('d', 2)).toMatchObject({ state: 'complete', notCompared: [] });
  });

  it('that hides a consent from two banks puts the change off, but no epoch', async () => {
    const cluster = await afterFirstEpoch();
    cluster.network.setCut('a', 'c', true);
    cluster.propose('abc', {});
    await cluster.scheduler.advance(20 * DELTA);
    await cluster.seal(1);
    cluster.network.heal();
    await cluster.switched(BANKS, 2);
  });
});

describe('a Byzantine bank', () => {
  it('that shows its consent to two banks halts the epoch with a diagnosis, until one of them withdraws', async () => {
    const cluster = await afterFirstEpoch();
    cluster.attack = ({ from, to, status }) =>
      from !== 'd' || (status !== null && { stage: 'ready', pending: to === 'c' ? null : status.pending });
    cluster.propose('abd', {});
    await cluster.scheduler.advance(10 * DELTA);
    await cluster.ask();
    expect(await cluster.untilHalt('stopping')).toContain('Compare the consents on the nodes’ pages');
    expect(cluster.changes.get('a')).toContain('has the consent of a, b, d');
    expect(cluster.changes.get('c')).toContain('has the consent of a, b (');
    cluster.withdraw('b');
    await cluster.sealed(1, 'abc');
  });

  it('that shows its consent to one bank halts nothing', async () => {
    const cluster = await afterFirstEpoch();
    cluster.attack = ({ from, to, status }) =>
      from !== 'd' || (status !== null && { pending: to === 'c' ? status.pending : null });
    cluster.propose('abd', {});
    for (const epoch of [1, 2]) {
      await cluster.scheduler.advance(20 * DELTA);
      await cluster.ask('abc');
      await cluster.sealed(epoch, 'abc');
    }
    expect(cluster.firstEpochs).toEqual([0]);
  });

  it('that shows its consent to a bank without an export leaves it the sealed rows, under private', async () => {
    const cluster = await afterFirstEpoch({ oprf: {} });
    await cluster.seal(1);
    cluster.node('c').write('data.csv', 'other,columns\n');
    cluster.attack = ({ from, to, status }) =>
      from !== 'd' || status === null || { pending: to === 'c' ? status.pending : null };
    cluster.propose('acd', {});
    await cluster.scheduler.advance(20 * DELTA);
    await cluster.request(2, 'abd');
    await cluster.sealed(2);
    // The bank has joined without claims, which must not count as agreeing with the last table.
    expect(cluster.about('c', 2)).toMatchObject({
      state: 'complete',
      notCompared: [{ bank: 'c', cause: 'left-out' }],
    });
  });

  it('that says go and falls silent cannot keep banks without exports from a change', async () => {
    const cluster = await afterFirstEpoch();
    cluster.attack = ({ from, status }) =>
      from !== 'd' || (status !== null && { stage: 'go', consent: null });
    cluster.node('c').write('data.csv', 'other,columns\n');
    await cluster.ask();
    await cluster.scheduler.advance(20 * DELTA);
    for (const bank of 'ab') cluster.node(bank).write('data.csv', 'other,columns\n');
    await cluster.start('ab');
    await cluster.change('abc', {});
    expect(cluster.firstEpochs).toEqual([0, 1]);
  });
});

it('a stop that one bank has decided is completed after a restart and withdrawn consents', async () => {
  const cluster = await afterFirstEpoch();
  cluster.attack = ({ to, message }) =>
    message?.type === 'vote' ? message.phase !== 'commit' || to === 'a' : message?.type !== 'certificate';
  cluster.propose(BANKS, {});
  await cluster.until('a', () => `${cluster.changes.get('a')}`.includes('has the consent of a, b, c, d'));
  await cluster.scheduler.advance(2 * DELTA);
  cluster.kill();
  cluster.withdraw('abc');
  cluster.attack = () => true;
  await cluster.start('abc');
  await cluster.ask('abc');
  expect(await cluster.untilHalt('stopped')).toContain('All operators must finish that change');
  for (const bank of 'abc') cluster.node(bank).consentTo(cluster.generations[1]!);
  await cluster.switched('abc', 1);
});

it('an agreed epoch gets the later run that its seal needs, although all banks want to stop', async () => {
  const cluster = await afterFirstEpoch();
  const seen = new Set<string | undefined>();
  cluster.attack = ({ message }) => seen.add(message?.type) && message?.type !== 'result';
  cluster.export('abd', 'second');
  cluster.node('c').write('data.csv', 'other,columns\n');
  await cluster.ask();
  await cluster.until('a', () => seen.has('omitted'));
  cluster.propose(BANKS, {});
  await cluster.until('a', () => seen.has('result'));
  await cluster.scheduler.advance(2 * DELTA);
  cluster.kill('abd');
  cluster.attack = () => true;
  await cluster.scheduler.advance(100 * DELTA);
  await cluster.start('ab');
  cluster.export('c', 'second');
  await cluster.switched('abc', 2);
  expect(cluster.about('c', 1)).toMatchObject({ state: 'complete' });
});

it('a bank that has lost its log consents as soon as its abstention has ended', async () => {
  const cluster = await afterFirstEpoch();
  cluster.node('d').adversary = withheldUntouched;
  cluster.node('c').replaceDisk(cluster.node('c').backUp());
  await cluster.start('c');
  cluster.propose('abc', {});
  for (const epoch of [1, 2, 3]) {
    await cluster.until(BANKS, (bank) => cluster.node(bank).handle!.status().epoch === epoch);
    await cluster.ask();
    await cluster.sealed(epoch);
  }
  await cluster.switched('abc', 4);
});

it('a node shows no epoch as under way after a change, whether or not it had begun the stopped one', async () => {
  const cluster = new ServedCluster();
  const phaseOf = async () =>
    /concordat_epoch_phase\{phase="(\w+)"\} 1/.exec((await cluster.get('a', '/metrics')).body)?.[1];
  await cluster.start();
  await cluster.seal(0);
  await cluster.change(BANKS, {});
  expect(await phaseOf()).toBe('sealed');
  await cluster.seal(1);
  // Without the others' commitments, the leader proposes nothing.
  const handle = vi.spyOn(View.prototype, 'handle').mockReturnValue(null);
  onTestFinished(() => handle.mockRestore());
  await cluster.request(2);
  await cluster.until('a', () => cluster.lastLine('a', 'epoch begun')?.epoch === 2);
  expect(await phaseOf()).toBe('agreeing');
  for (const bank of BANKS) cluster.node(bank).write('data.csv', 'other,columns\n');
  await cluster.change(BANKS, {});
  expect(await phaseOf()).not.toBe('agreeing');
});
