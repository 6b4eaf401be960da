// What disks, operators and peers do to a node's OPRF client and server.

import { isDeepStrictEqual } from 'node:util';
import { vi } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { isConcordatError } from '../../../src/errors/error.js';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { encodeFrame } from '../../../src/host/transport/channels.js';
import { MAX_QUEUED_OPRF_MESSAGES } from '../../../src/node/epochs/node.js';
import { OprfElementFile } from '../../../src/node/oprf/element-file.js';
import { OprfFolder } from '../../../src/node/oprf/folder.js';
import { orderTopUp } from '../../../src/node/oprf/top-ups.js';
import { EpochReporter } from '../../../src/node/reconciliation/reporting/epoch-reporter.js';
import { lockDirectory } from '../../../src/node/storage/store.js';
import { StragglerTimeout } from '../../../src/protocol/bank/barrier/time.js';
import { signOprfMessage } from '../../../src/protocol/bank/oprf/messages.js';
import { split32 } from '../../../src/protocol/bank/oprf/participant.js';
import { oprfBodyOf } from '../../../src/sim/network/message-reader.js';
import { setEntry, throwSystemError } from '../../../src/testing/disk.js';
import { Disk } from '../../host/storage/disk.js';
import { ALL, allBut, DELTA } from '../watched-cluster.js';
import { datasetOf, FOUNDED, wholeClaims } from './fixture.js';
import { COUNTS, ELEMENTS, OprfCluster } from './oprf-cluster.js';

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

async function openElements(fs: Disk): Promise<OprfElementFile> {
  const file = new OprfElementFile(
    { fs, directory: 'oprf', name: 'a', manifest: FOUNDED.manifest },
    () => {},
  );
  await file.open();
  return file;
}

/** Returns an attack on the running nodes of these banks. */
function onNodes(run: (cluster: OprfCluster) => Promise<void>, banks = ALL): () => Promise<void> {
  return async () => {
    await using cluster = await new OprfCluster().start(banks);
    await run(cluster);
  };
}

const onFirstNode = (run: (cluster: OprfCluster) => Promise<void>) => onNodes(run, [0]);

/** Seals an epoch in which only bank 0 has rows, and changes to a successor that starts from the empty table. */
async function changeManifest(cluster: OprfCluster, epoch: number, newKey: boolean): Promise<void> {
  const { recordsOf } = cluster;
  cluster.recordsOf = (bank) => (bank === 0 ? recordsOf(bank, epoch) : datasetOf(0));
  await cluster.seal(epoch);
  const next = cluster.prepareSuccessor({}, { emptyStart: true, newKey });
  for (const bank of ALL) cluster.node(bank).consentTo(next);
  const id = toHex(next.manifest.consortiumId);
  const hasSwitched = (bank: number) => cluster.logged(bank, 'listening').at(-1)!.consortiumId === id;
  await cluster.until(() => ALL.every(hasSwitched));
}

/** Stores a stand-in for each element that a dataset lacks, and returns their number. */
async function fill(file: OprfElementFile, dataset: Dataset): Promise<number> {
  const { cache } = file;
  const { size } = cache;
  for (const digest of split32(cache.missing(dataset).digests)) cache.add(digest, digest, digest);
  await file.record({ type: 'elements', rows: cache.toBytes(size) });
  return cache.size - size;
}

export const ATTACKS: Record<string, () => Promise<void>> = {
  'a power cut refills nothing, and a full disk lets no answer out': onNodes(async (cluster) => {
    same(await cluster.evaluate(datasetOf(3)), 6, 'service: no outputs');
    same(await cluster.left(), 13, 'budget: the evaluations were not charged');
    cluster.loseShare(1);
    await cluster.start([1]);
    await cluster.scheduler.advance(DELTA);
    cluster.node(1).receiveShare(cluster.generations[0]!);
    await cluster.start([1]);
    same(await cluster.left(), 13, 'budget: a restart refilled it');

    const senders = new Set<number>();
    cluster.passesOprf = (from, _, bytes) =>
      oprfBodyOf(bytes)?.type !== 'answer' || Boolean(senders.add(from));
    cluster.node(1).computer.onDiskChange = (path, operation) => {
      if (operation === 'sync' && path.includes('counts')) throwSystemError('ENOSPC', path);
    };
    same(await cluster.evaluate(datasetOf(3, 1n)), 3, 'service: more than the changes were requested');
    same(
      [senders.has(1), cluster.logged(1, 'out of service').length],
      [false, 1],
      'budget: an answer left that is not counted on disk',
    );
  }),

  'a server goes on at once after its counts are lost or damaged': onNodes(async (cluster) => {
    for (const [i, lose] of (['remove', 'damage'] as const).entries()) {
      await cluster.evaluate(datasetOf(2, BigInt(i)));
      same((await cluster.left()) < 20, true, 'budget: the evaluations were not charged');
      cluster[lose](1, COUNTS);
      await cluster.start([1]);
      same(await cluster.left(), 20, 'service: it does not start with full buckets');
    }
    same(cluster.logged(1, 'OPRF counts lost').length, 1, 'silence: damage was not told');
  }),

  'a reconfiguration keeps counts and outputs, and a new key neither': onNodes(async (cluster) => {
    const node = cluster.node(1);
    await cluster.evaluate(datasetOf(7));
    const firstKey = node.backUp();
    await changeManifest(cluster, 0, false);
    const lockAgain = () => lockDirectory(nodeFileSystem, node.path('state/oprf'));
    const second = cluster.scheduler.until(node.computer.operate(lockAgain));
    same(await endOf(second), 'LOG_LOCKED', 'budget: two servers grant it side by side');
    same(
      [await cluster.left(), await cluster.evaluate(datasetOf(7))],
      [5, 0],
      'budget: a refresh refilled it',
    );

    await changeManifest(cluster, 1, true);
    same(cluster.logged(0, 'OPRF cache cleared').length, 1, 'oprf: a new key is not told from damage');
    same(await cluster.evaluate(datasetOf(7)), 14, 'oprf: not voided');

    // The whole folder goes back to the first manifest, except for the counts.
    cluster.kill([1]);
    const counts = cluster.file(1, COUNTS);
    setEntry(node.computer.disk, node.path(''), firstKey);
    setEntry(node.computer.disk, node.path(COUNTS), counts);
    same(await endOf(node.start()), 'OPRF_COUNTS_UNUSABLE', 'budget: an earlier key began anew');
  }),

  'a kill during evaluation costs nothing, and damage only what is behind it': onNodes(async (cluster) => {
    let balances = 3;
    cluster.passesOprf = (_, to) => to !== 0 || balances-- > 0;
    same(
      [await cluster.evaluate(datasetOf(3), 2 * DELTA), await cluster.left()],
      [null, 13],
      'service: nothing was paid',
    );
    cluster.passesOprf = () => true;
    await cluster.start();
    same(
      [await cluster.evaluate(datasetOf(4)), await cluster.left()],
      [8, 10],
      'waste: a batch was paid for twice',
    );
    cluster.damage(0, ELEMENTS);
    same(await cluster.evaluate(datasetOf(4)), 2, 'waste: sound outputs were requested again');
    same(
      cluster.logged(0, 'OPRF cache damaged').map(({ reason }) => Number.parseInt(`${reason}`, 10)),
      [6],
      'silence: damage was not told',
    );
  }),

  'a dataset waits for a quorum, and names the silent servers': onNodes(async (cluster) => {
    cluster.passesOprf = (_, to) => to < 2;
    // A server counts as silent after 30 s.
    same(await cluster.evaluate(datasetOf(1), 35_000), null, 'inclusion: it ends without a quorum');
    same(cluster.logged(0, 'OPRF outputs missing'), [], 'silence: it takes silence for a refusal');
    same(
      [...new Set(cluster.logged(0, 'OPRF server silent').map(({ peer }) => peer))],
      ['bank-2', 'bank-3'],
      'silence: nobody is suspected',
    );
    same(await cluster.evaluate(datasetOf(2), DELTA), null, 'inclusion: it ends without a quorum');
    cluster.passesOprf = () => true;
    same(await cluster.completion(), 4, 'termination: it has stopped asking');
  }),

  'a flood is bounded, and holds no other bank up': onFirstNode(async (cluster) => {
    const flood = (from: number, length: number) =>
      cluster.deliverFrame(from, 0, encodeFrame('oprf', Buffer.alloc(length)));
    // The log would hide the order, because it throttles repeated lines.
    using listener = vi.spyOn(EpochReporter.prototype, 'onOutput');
    flood(3, 1 << 15);
    for (let i = 0; i <= MAX_QUEUED_OPRF_MESSAGES; i++) flood(3, 1);
    flood(2, 1);
    await cluster.scheduler.advance(DELTA);
    const refused = listener.mock.calls.flat().filter((output) => output.type === 'refused');
    same(
      refused.slice(0, 2).map(({ code }) => code),
      ['OPRF_TOO_LONG', 'NODE_INBOX_FULL'],
      'memory: a flood is kept',
    );
    same(refused[3]!.from, 2, 'service: a bank waits for the flood of another');
  }),

  'a batch of charges costs one write of the counts': onFirstNode(async (cluster) => {
    const { manifest, secrets } = cluster.generations[0]!;
    const signer = { manifest, secrets: secrets[3]!, identity: cluster.options.suite.identity };
    let writes = 0;
    await cluster.scheduler.advance(DELTA);
    cluster.node(0).computer.onDiskChange = (_, operation) => void (operation === 'rename' && writes++);
    for (let sequence = 1; sequence <= 8; sequence++) {
      const batch = new Uint8Array(32).fill(sequence);
      const body = { type: 'progress', client: 3, server: 0, version: 1, sequence, batch, count: 1 } as const;
      cluster.deliverFrame(3, 0, encodeFrame('oprf', signOprfMessage(signer, body)));
    }
    await cluster.scheduler.advance(DELTA);
    const { total } = await cluster.account(0, 3);
    same([total, writes], [8, 1], 'service: each token puts a write in front of the votes');
  }),

  async 'the cache holds only claims, and a whole table is recalled from its archive'() {
    const fs = new Disk();
    const opened = () => openElements(fs);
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
    same(await fs.exists('oprf/witnesses-0'), false, 'memory: the archive stays');
  },

  async 'the cache is bounded, and outlives an empty export'() {
    const fs = new Disk();
    const opened = () => openElements(fs);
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
    same(fs.content('oprf/witnesses').length < 1 << 20, true, 'memory: the file grows without an output');
  },

  'one short bank serves the others, follows their seal, and joins later': onNodes(async (cluster) => {
    const { manifest, secrets } = cluster.generations[0]!;
    const openBare = async () => new OprfFolder({ manifest, bank: 'bank-0', secrets: secrets[0]! });
    same(await endOf(openBare()), 'OPRF_MISCONFIGURED', 'service: it starts without OPRF options');
    // Bank 3 serves nobody, so every output of the others takes the short bank's answer.
    cluster.loseShare(3);
    await cluster.start([3]);
    cluster.recordsOf = (bank) => datasetOf(bank === 0 ? 12 : 3);
    const [first] = await cluster.seal(0, allBut(0));
    same(first!.inputs, [1, 2, 3], 'termination: one short bank stops all');
    await cluster.within(20_000, () => cluster.hasResult(0, 0));
    same(cluster.core(0).next.epoch, 1, 'service: it does not follow seals');

    const order = { bank: 'bank-0', tokens: 25, reason: 'a large export', user: 'operator' };
    for (const node of allBut(3).map((bank) => cluster.node(bank))) {
      node.computer.operate(() => orderTopUp(node.path('state'), order));
    }
    await cluster.until(() => allBut(3).every((bank) => cluster.logged(bank, 'OPRF top-up').length > 0));
    const [joined] = await cluster.seal(1);
    same([joined!.epoch, joined!.inputs], [1, ALL], 'inclusion: it does not join');
  }),

  async 'the start barrier waits for a bank that evaluates, and not for ever'() {
    const [honest, byzantine] = [new StragglerTimeout(0, 10, 100), new StragglerTimeout(0, 10, 100)];
    const waits = [honest.isOver(50, 70), honest.isOver(59, 0), honest.isOver(60, 0)];
    same(waits, [false, false, true], 'inclusion: a bank that evaluates is left behind');
    same(byzantine.isOver(30, 20), true, 'termination: it waits for a word alone');
    same(byzantine.isOver(110, 1000), true, 'termination: a bank that says it evaluates holds all up');
  },
};
