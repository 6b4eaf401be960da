// What disks, operators and peers do to a node's OPRF host.

import { isDeepStrictEqual } from 'node:util';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { Node } from '../../../src/node/epochs/node.js';
import { OPRF_INBOX_LIMITS } from '../../../src/node/oprf/context.js';
import { OprfElementFile, split32 } from '../../../src/node/oprf/element-file.js';
import { OprfHost } from '../../../src/node/oprf/host.js';
import { StragglerTimeout } from '../../../src/protocol/barrier/time.js';
import { oprfBodyOf } from '../../../src/sim/network/message-reader.js';
import { systemError } from '../../host/storage/disk.js';
import { attackTitled } from '../../mutation/attacks/attack.js';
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

const [COUNTS, ELEMENTS] = ['oprf/counts', 'oprf/witnesses'];
const ALL = [0, 1, 2, 3];

function openNodes(harness: OprfHarness): Promise<Node[]> {
  return Promise.all(
    ALL.map(async (bank) => {
      const node = await Node.open({ ...harness.machine(bank), log: 'init' });
      harness.working.push(node);
      return node;
    }),
  );
}

export const ATTACKS: Record<string, (harness: OprfHarness) => Promise<void>> = {
  async 'a power cut refills nothing, and a full disk lets no answer out'(harness) {
    await harness.openAll();
    same(await harness.evaluate(datasetOf(3)), { end: 'done', obtained: 6 }, 'service: no outputs');
    await harness.open(1, { share: null });
    await harness.open(1);
    same(await harness.left(), 13, 'budget: a restart refilled it');
    const senders = new Set<number>();
    harness.passes = (from, _, bytes) => oprfBodyOf(bytes)?.type !== 'answer' || Boolean(senders.add(from));
    harness.disks[1]!.fault = (operation) => {
      if (operation === 'fsync') throw systemError('ENOSPC');
    };
    same(
      (await harness.evaluate(datasetOf(3, 1n)))?.obtained,
      3,
      'service: more than the changes were requested',
    );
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
      same(await harness.left(), 20, 'service: it does not start with full buckets');
    }
    same(harness.eventsOf(1, 'counts-lost').length, 1, 'silence: damage was not told');
  },

  async 'a reconfiguration keeps counts and outputs, and a new key neither'(harness) {
    await harness.openAll();
    await harness.evaluate(datasetOf(7));
    [harness.consortium, harness.store] = [found(FOUNDED), 'second'];
    const twin = new OprfHost(harness.machine(1), () => {});
    same(await endOf(twin.open()), 'LOG_LOCKED', 'budget: two servers grant it side by side');
    await harness.openAll();
    same(
      [await harness.left(), (await harness.evaluate(datasetOf(7)))?.obtained],
      [5, 0],
      'budget: a refresh refilled it',
    );
    [harness.consortium, harness.store] = [found(harness.consortium, true), 'third'];
    await harness.openAll();
    same(
      harness.eventsOf(0, 'cache-dropped')[0]?.reason,
      'other-key',
      'oprf: a new key is not told from damage',
    );
    same((await harness.evaluate(datasetOf(7)))?.obtained, 14, 'oprf: not voided');
    [harness.consortium, harness.store] = [FOUNDED, 'fourth'];
    same(await endOf(harness.open(1)), 'OPRF_COUNTS_UNUSABLE', 'budget: an earlier key began anew');
  },

  async 'a kill during evaluation costs nothing, and damage only what is behind it'(harness) {
    await harness.openAll();
    let balances = 3;
    harness.passes = (_, to) => to !== 0 || balances-- > 0;
    same(
      [await harness.evaluate(datasetOf(3), 100), await harness.left()],
      [null, 13],
      'service: nothing was paid',
    );
    harness.passes = () => true;
    await harness.openAll();
    same(
      [(await harness.evaluate(datasetOf(4)))?.obtained, await harness.left()],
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
    same((await harness.evaluate(datasetOf(4)))?.obtained, 2, 'waste: sound outputs were requested again');
    const fields = { k: { type: 'integer' }, v: { type: 'integer' } } as const;
    const other = defineSchema({ name: 'y', version: 1, absence: 'abstain', key: ['k'], fields });
    same(
      await endOf(harness.evaluate(Dataset.fromRecords(other, [[1n, 1n]]))),
      'OPRF_MISCONFIGURED',
      'waste: it requested for another schema',
    );
  },

  async 'a dataset waits for a quorum, and names the silent servers'(harness) {
    await harness.openAll();
    harness.passes = (_, to) => to < 2;
    const waiting = harness.hosts[0]!.evaluate(wholeClaims(datasetOf(1)));
    same(await harness.within(waiting, 10_000), null, 'inclusion: it gave up while no quorum was there');
    same(harness.eventsOf(0, 'waiting'), [], 'silence: it takes silence for a refusal');
    same(
      [...new Set(harness.eventsOf(0, 'silent').map(({ server }) => server))],
      [2, 3],
      'silence: nobody is suspected',
    );
    const second = harness.hosts[0]!.evaluate(wholeClaims(datasetOf(2)));
    same((await waiting).end, 'superseded', 'termination: the first dataset still waits');
    harness.passes = () => true;
    same(await harness.within(second), { end: 'done', obtained: 4 }, 'termination: it has stopped asking');
  },

  async 'a flood is bounded, and holds no other bank up'(harness) {
    await harness.open(0);
    const flood = (from: number, length: number) => harness.hosts[0]!.receive(from, Buffer.alloc(length));
    flood(3, 1 << 15);
    for (let i = 0; i <= OPRF_INBOX_LIMITS.queuedMessages; i++) flood(3, 1);
    flood(2, 1);
    await harness.hosts[0]!.settled();
    const refused = harness.eventsOf(0, 'refused');
    same(
      refused.slice(0, 2).map(({ code }) => code),
      ['OPRF_TOO_LONG', 'OPRF_INBOX_FULL'],
      'memory: a flood is kept',
    );
    same(refused[3]!.from, 2, 'service: a bank waits for the flood of another');
  },

  async 'the cache holds only claims, and a whole table is recalled from its archive'(harness) {
    const { fileSystem: fs, oprf: options, manifest, secrets } = harness.machine(0);
    const party = { manifest, secrets, bank: 0, identity: suite.identity };
    const opened = async () => {
      const file = new OprfElementFile({ fs, options, party, name: 'a', emit: () => {} });
      return file.open().then(() => file);
    };
    const whole = wholeClaims(datasetOf(17_000));
    const file = await opened();
    const digests = split32(file.cache.missing(whole.records).digests);
    await file.add(digests.map((digest) => ({ digest, oprfElement: digest, output: digest })));
    const summary = { ...whole.base.summary, rows: whole.records.size };
    await file.withOutputs({ ...wholeClaims(datasetOf(1)), base: { ...whole.base, summary } });
    const restarted = await opened();
    same(restarted.cache.size < digests.length / 2, true, 'memory: the cache grows with the table');
    const lagging = { ...wholeClaims(datasetOf(50)), base: { ...whole.base, summary, find: () => null } };
    same(restarted.cache.missing(lagging.records).total > 0, true, 'memory: no old row has left the cache');
    await restarted.recall(lagging);
    same(restarted.cache.missing(lagging.records).total, 0, 'waste: a lagging bank pays again');
    await restarted.recall(whole);
    await restarted.withOutputs(whole);
    same((await opened()).cache.missing(whole.records).total, 0, 'waste: a new manifest costs a whole table');
    same(await fs.exists(`${ELEMENTS}-0`), false, 'memory: the archive stays');
  },

  async 'the cache is bounded, and outlives an empty export'(harness) {
    const { fileSystem: fs, oprf: options, manifest, secrets } = harness.machine(0);
    const party = { manifest, secrets, bank: 0, identity: suite.identity };
    const opened = async () => {
      const file = new OprfElementFile({ fs, options, party, name: 'a', emit: () => {} });
      return file.open().then(() => file);
    };
    for (let day = 0; day < 8; day++) {
      const [today, file] = [datasetOf(400, BigInt(day)), await opened()];
      await file.add(
        split32(file.cache.missing(today).digests).map((digest) => ({
          digest,
          oprfElement: digest,
          output: digest,
        })),
      );
      await file.withOutputs(wholeClaims(datasetOf(0)));
      same(file.cache.missing(today).total, 0, 'waste: an empty export cost the outputs of the dataset');
      await file.withOutputs(wholeClaims(today));
    }
    const file = await opened();
    same(file.cache.size <= 3 * 400 + 1024, true, 'memory: old outputs stay for ever');
    for (let i = 0; i < 40; i++) await file.record({ type: 'begun', inputs: new Uint8Array(1 << 15) });
    same(fs.content(ELEMENTS).length < 1 << 20, true, 'memory: the file grows without an output');
  },

  async 'one short bank serves the others, follows their seal, and joins later'(harness) {
    const bare = { ...harness.machine(0), oprf: undefined };
    same(await endOf(Node.open(bare)), 'OPRF_MISCONFIGURED', 'service: it starts without OPRF options');
    const nodes = await openNodes(harness);
    // Bank 3 serves nobody, so every output of the others takes the short bank's answer.
    await nodes[3]!.close();
    harness.cutPower(3);
    nodes[3] = await Node.open(harness.machine(3, { share: null }));
    harness.working.push(nodes[3]);
    const late = nodes[0]!.reconcile(datasetOf(12));
    const others = () => Promise.all(nodes.slice(1).map((node) => node.reconcile(datasetOf(3))));
    same(
      (await harness.within(others(), 600_000))?.[0]?.inputs,
      [1, 2, 3],
      'termination: one short bank stops all',
    );
    nodes[0]!.catchUp();
    await harness.pass(600_000);
    same(nodes[0]!.next.epoch, 1, 'service: it does not follow seals');
    await harness.within(Promise.all(nodes.slice(0, 3).map((node) => node.oprf!.topUp(0, 25))));
    await harness.pass(10_000);
    const [joined] = (await harness.within(Promise.all([late, others()]), 600_000)) ?? [];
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
