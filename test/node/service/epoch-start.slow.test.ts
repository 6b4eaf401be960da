// Whole nodes at the start barrier: how many statuses they send, and what goes wrong if they send fewer or act earlier.

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import { Cluster, type ClusterOptions } from '../../../src/testing/cluster.js';
import { setEntry } from '../../../src/testing/disk.js';
import type { SentFrame } from '../../../src/testing/network.js';
import { Random } from '../../../src/virtual/random.js';
import { loadCryptography } from '../../campaign/nodes/cryptography.js';
import { SCHEMA } from '../../campaign/nodes/tables.js';

const cryptography = await loadCryptography();
const DELTA = 1000;
const ROWS = [{ k: 1, v: 1 }];
const EVERY_MINUTE = '* * * * *';
/** The simulated time of the first whole minute. */
const MINUTE_AT = 25_000;

interface Setting extends Partial<Omit<ClusterOptions, 'terms'>> {
  readonly terms?: Partial<ClusterOptions['terms']>;
  /** Returns the time that a bank takes to read its records. */
  readonly readMs?: (bank: string) => number;
}

/** Nodes with the names a, b, c and so on, and their log. */
class Nodes {
  readonly cluster: Cluster;
  readonly #lines: { bank: string; event: string; at: number; fields: LogFields }[] = [];

  constructor({ terms, readMs = () => 0, records = () => ROWS, ...options }: Setting) {
    this.cluster = new Cluster({
      ...cryptography(),
      banks: [...'abcd'],
      terms: {
        schema: SCHEMA,
        ...terms,
        parameters: { delta: DELTA, statistics: 'none', ...terms?.parameters },
      },
      random: new Random(1),
      startTime: Date.UTC(2030, 0, 1) - MINUTE_AT,
      configOf: () => ({}),
      records: (bank, request) => this.pass(readMs(bank)).then(() => records(bank, request)),
      onLog: (bank, _, event, fields) => this.#lines.push({ bank, event, at: this.now, fields }),
      ...options,
    });
    onTestFinished(() => {
      // An orderly shutdown would wait for the epoch that is under way.
      for (const node of this.cluster.nodes.values()) node.computer.crash('kill');
      return this.cluster.close();
    });
  }

  get now(): number {
    return this.cluster.scheduler.now;
  }

  node(bank: string) {
    return this.cluster.nodes.get(bank)!;
  }

  pass(ms: number): Promise<void> {
    return this.cluster.scheduler.advance(ms);
  }

  async start(banks = 'abcd'): Promise<void> {
    for (const bank of banks) await this.node(bank).start();
    await this.pass(100);
  }

  async request(banks = 'abcd'): Promise<void> {
    await Promise.all([...banks].map((bank) => this.node(bank).handle!.requestEpoch()));
  }

  logged(event: string) {
    return this.#lines.filter((line) => line.event === event);
  }

  /** Waits until an event has been logged so many times, and returns its lines. */
  async until(event: string, count = 1) {
    while (this.logged(event).length < count) {
      expect(this.now, `the time without "${event}"`).toBeLessThan(120_000);
      await this.pass(250);
    }
    return this.logged(event);
  }

  /** Returns a list that receives the frames of a channel from now on. */
  watch(channel: string): SentFrame[] {
    const frames: SentFrame[] = [];
    this.cluster.network.onSend = (frame) => {
      if (decodeFrame(frame.bytes).channel === channel) frames.push(frame);
    };
    return frames;
  }
}

it('nodes check their links ten minutes before a scheduled epoch, and send nothing before and after it', async () => {
  const minute = 60_000;
  const nodes = new Nodes({ banks: [...'ab'], configOf: () => ({ epochs: { cron: '11 0 * * *' } }) });
  const dueAt = MINUTE_AT + 11 * minute;
  const checks: number[] = [];
  nodes.node('a').wrapLinks = (links) => Object.assign(links, { check: () => void checks.push(nodes.now) });
  await nodes.start('ab');
  await nodes.pass(8000);
  const frames: SentFrame[] = [];
  nodes.cluster.network.onSend = (frame) => void frames.push(frame);
  await nodes.pass(dueAt - nodes.now - 1);
  expect(checks.map((at) => Math.round((dueAt - at) / 1000))).toEqual([600]);
  expect(frames).toEqual([]);

  await nodes.pass(10_000);
  expect(nodes.logged('epoch sealed')).toHaveLength(2);
  frames.length = 0;
  await nodes.pass(3 * minute);
  expect([frames, checks.length]).toEqual([[], 1]);
});

// A bank merges changes that fall close together, so it may send fewer.
it.each([4, 5, 6, 7])(
  'each of %i banks sends each other one up to four statuses under varying latency',
  async (size) => {
    const banks = 'abcdefg'.slice(0, size);
    const nodes = new Nodes({ banks: [...banks], readMs: () => 300 });
    await nodes.start(banks);
    // The repeat that follows a new link is no part of an epoch.
    await nodes.pass(8000);
    nodes.cluster.network.maxLatencyMs = 200;
    const frames = nodes.watch('start-barrier');
    await nodes.request(banks);
    await nodes.until('epoch sealed', size);
    await nodes.pass(DELTA);
    const counts = frames.map(
      (one) => frames.filter(({ from, to }) => from === one.from && to === one.to).length,
    );
    expect(Math.max(...counts)).toBe(4);
  },
);

it.each([
  ['abcd', 'd'],
  ['abcde', 'de'],
])(
  'a bank that hears only two of its four peers begins with the others (%s run)',
  async (running, cutOff) => {
    const nodes = new Nodes({ banks: [...'abcde'] });
    for (const bank of cutOff) nodes.cluster.network.setCut('c', bank, true);
    nodes.cluster.network.maxLatencyMs = 100;
    await nodes.start(running);
    await nodes.pass(8000);
    await nodes.request(running);
    const begun = await nodes.until('epoch begun', running.length);
    expect(begun.at(-1)!.at - begun[0]!.at).toBeLessThan(DELTA);
  },
);

it.each([
  { reason: 'its operator has not asked', requesters: 'abc', others: {}, own: {} },
  { reason: 'it follows another', others: { cron: EVERY_MINUTE }, own: { follow: ['a'] } },
  {
    reason: 'its clock is slow',
    others: { cron: EVERY_MINUTE },
    own: { cron: EVERY_MINUTE },
    slowMs: 15_000,
  },
])(
  'a bank that learns of an epoch from its peers is an input despite slow reads: $reason',
  async ({ requesters = '', others, own, slowMs = 0 }) => {
    const nodes = new Nodes({
      readMs: () => 12_000,
      configOf: (bank) => ({ epochs: bank === 'd' ? own : others }),
    });
    nodes.node('d').computer.clockOffset -= slowMs;
    await nodes.start();
    await nodes.pass(8000);
    await nodes.request(requesters);
    const [seal] = await nodes.until('epoch sealed');
    expect(seal!.fields.inputs).toHaveLength(4);
  },
);

it('three banks change the manifest after a mute bank and an unreadable export have kept an epoch from beginning', async () => {
  const nodes = new Nodes({
    readMs: (bank) => (bank === 'c' ? 500 : 0),
    records(bank, { epoch }) {
      if (bank === 'c' && epoch > 0) throw new Error('the export has other columns');
      return ROWS;
    },
  });
  const wrapLinks = vi.spyOn(nodes.node('d'), 'wrapLinks');
  await nodes.start();
  await nodes.request();
  await nodes.until('epoch sealed', 4);
  await nodes.pass(DELTA);
  const [links] = wrapLinks.mock.lastCall!;
  links.send = () => {};
  await nodes.request();
  await nodes.pass(10_000);
  expect(nodes.logged('epoch begun')).toHaveLength(4);
  nodes.node('d').computer.crash('power');
  nodes.cluster.prepareSuccessor({});
  for (const bank of 'abc') nodes.node(bank).consentTo(nodes.cluster.generations[1]!);
  await nodes.until('manifest changed', 3);
});

it('nodes say that banks without their OPRF shares wait for an evaluation, and begin after that wait', async () => {
  const oprfWaitMs = 50_000;
  const nodes = new Nodes({
    terms: { oprf: {} },
    configOf: () => ({ epochs: { oprfWaitMs, oprfPrefetch: 'never' } }),
    records: (bank, { epoch }) => (bank === 'a' && epoch > 0 ? [{ k: 2, v: 2 }] : ROWS),
  });
  await nodes.start();
  await nodes.request();
  await nodes.until('epoch sealed', 4);
  await nodes.pass(DELTA);
  for (const node of [nodes.node('c'), nodes.node('d')]) {
    node.computer.crash('kill');
    setEntry(node.computer.disk, node.path('shares'), undefined);
  }
  await nodes.start('cd');
  const requestedAt = nodes.now;
  await nodes.request();
  for (const { fields } of await nodes.until('epoch not begun', 4))
    expect(fields.reason).toMatch(
      /^a still waits for OPRF evaluations; c and d have lost their OPRF shares, .*oprfWaitMs/,
    );
  const begun = await nodes.until('epoch begun', 7);
  expect(begun[4]!.at - requestedAt).toBeGreaterThan(oprfWaitMs);
});

describe('the statuses are recent enough', () => {
  it('that slow reads and a slow reconcile function are not taken for a halt', async () => {
    const reconcileFunction = { name: 'slow', version: 1, timeLimitMs: 60_000 };
    const nodes: Nodes = new Nodes({
      terms: { parameters: { reconcileFunction } },
      readMs: () => 25_000,
      records: (bank) => [{ k: 1, v: 'abcd'.indexOf(bank) }],
      functionOf: () => ({
        ...reconcileFunction,
        run: () => nodes.pass(25_000).then(() => [{ row: { k: 1, v: 9 } }]),
      }),
    });
    await nodes.start();
    await nodes.pass(8000);
    await nodes.request();
    await nodes.until('reconcile function called');
    await nodes.pass(27_000);
    expect(nodes.node('a').read('results/000000/epoch.json')).toBeTruthy();
    expect(nodes.logged('epoch halted')).toEqual([]);
  });

  it('that only the slow bank is blamed for missed times', async () => {
    const nodes = new Nodes({
      readMs: (bank) => (bank === 'd' ? 12_000 : 0),
      configOf: () => ({ epochs: { cron: '*/5 * * * * *', gatherMs: 30_000 } }),
    });
    await nodes.start();
    for (const { fields } of await nodes.until('scheduled times missed', 4))
      expect(fields.reason).toMatch(/^d still reads its records \(for \d+ s\)\. /);
  });
});

describe('a bank does not read on its own wish alone', () => {
  it('if its clock is fast', async () => {
    const records = vi.fn(() => ROWS);
    const nodes = new Nodes({ records, configOf: () => ({ epochs: { cron: EVERY_MINUTE } }) });
    nodes.node('d').computer.clockOffset += 20_000;
    await nodes.start();
    await nodes.pass(MINUTE_AT - 1 - nodes.now);
    expect(records).not.toHaveBeenCalled();
    await nodes.until('epoch begun', 4);
  });

  it('if only its operator asks, so it spends no OPRF tokens and is not reported as late', async () => {
    const records = vi.fn(() => ROWS);
    const nodes = new Nodes({
      records,
      terms: { oprf: {} },
      configOf: () => ({ epochs: { oprfPrefetch: 'never' } }),
    });
    await nodes.start();
    const frames = nodes.watch('oprf');
    await nodes.request('d');
    await nodes.pass(38_000);
    expect(records).not.toHaveBeenCalled();
    expect([frames, nodes.logged('records late')]).toEqual([[], []]);
  });
});
