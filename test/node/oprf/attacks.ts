// What disks, operators and peers do to a node's OPRF client and server.

import { isDeepStrictEqual } from 'node:util';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { encodeFrame } from '../../../src/host/transport/channels.js';
import { MAX_QUEUED_OPRF_MESSAGES } from '../../../src/node/epochs/node.js';
import { OprfElementFile } from '../../../src/node/oprf/element-file.js';
import { StragglerTimeout } from '../../../src/protocol/bank/barrier/time.js';
import { signOprfMessage } from '../../../src/protocol/bank/oprf/messages.js';
import { split32 } from '../../../src/protocol/bank/oprf/participant.js';
import { oprfBodyOf } from '../../../src/sim/network/message-reader.js';
import { attackTitled } from '../../attacks/attack.js';
import { systemError } from '../../host/storage/disk.js';
import { CalledNode } from '../called-node.js';
import { datasetOf, FOUNDED, found, OprfHarness, suite, wholeClaims } from './harness.js';

function same(actual: unknown, expected: unknown, alarm: string): void {
  if (!isDeepStrictEqual(actual, expected))
    throw new Error(`${alarm}\n${JSON.stringify({ actual, expected })}`);
}

/** Returns `done`, or the code of the error with which a promise is rejected. */
const endOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'done',
    (error) => (isConcordatError(error) ? error.code : String(error)),
  );

const COUNTS = 'oprf/counts';
const ELEMENTS = 'oprf/witnesses';
const ALL = [0, 1, 2, 3];

async function openElements({ disks, consortium: { manifest } }: OprfHarness): Promise<OprfElementFile> {
  const file = new OprfElementFile({ fs: disks[0]!, directory: 'oprf', name: 'a', manifest }, () => {});
  await file.open();
  return file;
}

/** Stores a stand-in for each element that a dataset lacks, and returns their number. */
async function fill(file: OprfElementFile, dataset: Dataset): Promise<number> {
  const { cache } = file;
  const { size } = cache;
  for (const digest of split32(cache.missing(dataset).digests)) cache.add(digest, digest, digest);
  await file.record({ type: 'elements', rows: cache.toBytes(size) });
  return cache.size - size;
}

export const ATTACKS: Record<string, (harness: OprfHarness) => Promise<void>> = {
  async 'a power cut refills nothing, and a full disk lets no answer out'(harness) {
    await harness.openAll();
    same(await harness.evaluate(datasetOf(3)), 6, 'service: no outputs');
    await harness.open(1, { share: null });
    await harness.open(1);
    same(harness.left(), 13, 'budget: a restart refilled it');
    const senders = new Set<number>();
    harness.passes = (from, _, bytes) => oprfBodyOf(bytes)?.type !== 'answer' || Boolean(senders.add(from));
    harness.disks[1]!.fault = (operation) => {
      if (operation === 'fsync') throw systemError('ENOSPC');
    };
    same(await harness.evaluate(datasetOf(3, 1n)), 3, 'service: more than the changes were requested');
    same(
      [senders.has(1), harness.failures.length],
      [false, 1],
      'budget: an answer left that is not counted on disk',
    );
  },

  async 'a server goes on at once after its counts are lost or damaged'(harness) {
    await harness.openAll();
    for (const lose of [() => harness.remove(1, COUNTS), () => harness.damage(1, COUNTS)]) {
      await harness.evaluate(datasetOf(2, BigInt(harness.now)));
      await lose();
      await harness.open(1);
      same(harness.left(), 20, 'service: it does not start with full buckets');
    }
    same(harness.eventsOf(1, 'counts-lost').length, 1, 'silence: damage was not told');
  },

  async 'a reconfiguration keeps counts and outputs, and a new key neither'(harness) {
    await harness.openAll();
    await harness.evaluate(datasetOf(7));
    [harness.consortium, harness.store] = [found(FOUNDED), 'second'];
    same(
      await endOf(CalledNode.open(harness.machine(1))),
      'LOG_LOCKED',
      'budget: two servers grant it side by side',
    );
    await harness.openAll();
    same([harness.left(), await harness.evaluate(datasetOf(7))], [5, 0], 'budget: a refresh refilled it');
    [harness.consortium, harness.store] = [found(harness.consortium, true), 'third'];
    await harness.openAll();
    same(
      harness.eventsOf(0, 'cache-dropped')[0]?.reason,
      'other-key',
      'oprf: a new key is not told from damage',
    );
    same(await harness.evaluate(datasetOf(7)), 14, 'oprf: not voided');
    [harness.consortium, harness.store] = [FOUNDED, 'fourth'];
    same(await endOf(harness.open(1)), 'OPRF_COUNTS_UNUSABLE', 'budget: an earlier key began anew');
  },

  async 'a kill during evaluation costs nothing, and damage only what is behind it'(harness) {
    await harness.openAll();
    let balances = 3;
    harness.passes = (_, to) => to !== 0 || balances-- > 0;
    same(
      [await harness.evaluate(datasetOf(3), 100), harness.left()],
      [null, 13],
      'service: nothing was paid',
    );
    harness.passes = () => true;
    await harness.openAll();
    same(
      [await harness.evaluate(datasetOf(4)), harness.left()],
      [8, 10],
      'waste: a batch was paid for twice',
    );
    harness.damage(0, ELEMENTS);
    await harness.open(0);
    same(
      harness.eventsOf(0, 'cache-dropped'),
      [{ type: 'cache-dropped', reason: 'damaged', kept: 6 }],
      'silence: damage was not told',
    );
    same(await harness.evaluate(datasetOf(4)), 2, 'waste: sound outputs were requested again');
  },

  async 'a dataset waits for a quorum, and names the silent servers'(harness) {
    await harness.openAll();
    harness.passes = (_, to) => to < 2;
    same(await harness.evaluate(datasetOf(1), 10_000), null, 'inclusion: it ends without a quorum');
    same(harness.eventsOf(0, 'waiting'), [], 'silence: it takes silence for a refusal');
    same(
      [...new Set(harness.eventsOf(0, 'silent').map(({ server }) => server))],
      [2, 3],
      'silence: nobody is suspected',
    );
    same(await harness.evaluate(datasetOf(2), 1), null, 'inclusion: it ends without a quorum');
    harness.passes = () => true;
    same(await harness.within(harness.completion()), 4, 'termination: it has stopped asking');
  },

  async 'a flood is bounded, and holds no other bank up'(harness) {
    await harness.open(0);
    const flood = (from: number, length: number) =>
      harness.deliver(from, 0, encodeFrame('oprf', Buffer.alloc(length)));
    flood(3, 1 << 15);
    for (let i = 0; i <= MAX_QUEUED_OPRF_MESSAGES; i++) flood(3, 1);
    flood(2, 1);
    await harness.nodes[0]!.settled();
    const refused = harness.eventsOf(0, 'refused');
    same(
      refused.slice(0, 2).map(({ code }) => code),
      ['OPRF_TOO_LONG', 'NODE_INBOX_FULL'],
      'memory: a flood is kept',
    );
    same(refused[3]!.from, 2, 'service: a bank waits for the flood of another');
  },

  async 'a batch of charges costs one write of the counts'(harness) {
    await harness.open(0);
    const { manifest, secrets } = harness.consortium;
    let writes = 0;
    harness.disks[0]!.fault = (operation) => void (operation === 'rename' && writes++);
    for (let sequence = 1; sequence <= 8; sequence++) {
      const batch = new Uint8Array(32).fill(sequence);
      const body = { type: 'progress', client: 3, server: 0, version: 1, sequence, batch, count: 1 } as const;
      const message = signOprfMessage({ manifest, secrets: secrets[3]!, identity: suite.identity }, body);
      harness.deliver(3, 0, encodeFrame('oprf', message));
    }
    await harness.nodes[0]!.settled();
    const { total } = harness.nodes[0]!.node.machine.parts.oprf!.usage[3]!;
    same([total, writes], [8, 1], 'service: each token puts a write in front of the votes');
  },

  async 'the cache holds only claims, and a whole table is recalled from its archive'(harness) {
    const fs = harness.disks[0]!;
    const opened = () => openElements(harness);
    const whole = wholeClaims(datasetOf(17_000));
    const file = await opened();
    const elements = await fill(file, whole.records);
    const summary = { ...whole.base.summary, rows: whole.records.size };
    await file.prune({ ...wholeClaims(datasetOf(1)), base: { ...whole.base, summary } });
    const restarted = await opened();
    same(restarted.cache.size < elements / 2, true, 'memory: the cache grows with the table');
    const lagging = { ...wholeClaims(datasetOf(50)), base: { ...whole.base, summary, find: () => null } };
    same(restarted.cache.missing(lagging.records).total > 0, true, 'memory: no old row has left the cache');
    await restarted.recall(lagging);
    same(restarted.cache.missing(lagging.records).total, 0, 'waste: a lagging bank pays again');
    await restarted.recall(whole);
    await restarted.prune(whole);
    same((await opened()).cache.missing(whole.records).total, 0, 'waste: a new manifest costs a whole table');
    same(await fs.exists(`${ELEMENTS}-0`), false, 'memory: the archive stays');
  },

  async 'the cache is bounded, and outlives an empty export'(harness) {
    const fs = harness.disks[0]!;
    const opened = () => openElements(harness);
    for (let day = 0; day < 8; day++) {
      const [today, file] = [datasetOf(400, BigInt(day)), await opened()];
      await fill(file, today);
      await file.prune(wholeClaims(datasetOf(0)));
      same(file.cache.missing(today).total, 0, 'waste: an empty export cost the outputs of the dataset');
      await file.prune(wholeClaims(today));
    }
    const file = await opened();
    same(file.cache.size <= 3 * 400 + 1024, true, 'memory: old outputs stay for ever');
    for (let i = 0; i < 40; i++) await file.record({ type: 'begun', inputs: new Uint8Array(1 << 15) });
    same(fs.content(ELEMENTS).length < 1 << 20, true, 'memory: the file grows without an output');
  },

  async 'one short bank serves the others, follows their seal, and joins later'(harness) {
    const bare = { ...harness.machine(0), oprf: undefined };
    same(await endOf(CalledNode.open(bare)), 'OPRF_MISCONFIGURED', 'service: it starts without OPRF options');
    await harness.openAll();
    const { nodes } = harness;
    // Bank 3 serves nobody, so every output of the others takes the short bank's answer.
    await harness.open(3, { share: null });
    void nodes[0]!.reconcile(datasetOf(12));
    const others = () => Promise.all(nodes.slice(1).map((node) => node.reconcile(datasetOf(3))));
    same(
      (await harness.within(others(), 600_000))?.[0]?.inputs,
      [1, 2, 3],
      'termination: one short bank stops all',
    );
    nodes[0]!.node.add({ type: 'catch-up' });
    await harness.pass(600_000);
    same(nodes[0]!.next.epoch, 1, 'service: it does not follow seals');
    await harness.within(
      Promise.all(nodes.slice(0, 3).map(({ node }) => node.call({ type: 'top-up', client: 0, tokens: 25 }))),
    );
    await harness.pass(10_000);
    const [joined] =
      (await harness.within(Promise.all([nodes[0]!.reconcile(datasetOf(12)), others()]), 600_000)) ?? [];
    same([joined?.epoch, joined?.inputs], [1, ALL], 'inclusion: it does not join');
  },

  async 'the start barrier waits for a bank that evaluates, and not for ever'() {
    const [honest, byzantine] = [new StragglerTimeout(0, 10, 100), new StragglerTimeout(0, 10, 100)];
    const waits = [honest.isOver(50, 70), honest.isOver(59, 0), honest.isOver(60, 0)];
    same(waits, [false, false, true], 'inclusion: a bank that evaluates is left behind');
    same(byzantine.isOver(30, 20), true, 'termination: it waits for a word alone');
    same(byzantine.isOver(110, 1000), true, 'termination: a bank that says it evaluates holds all up');
  },
};

/** Runs the attack whose title begins so. @throws its alarm */
export const attack = (title: string): Promise<void> => attackTitled(ATTACKS, title)(new OprfHarness());
