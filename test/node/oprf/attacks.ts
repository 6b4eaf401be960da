// What disks, operators and peers do to the tags of a host. Tests run these, and so do planted mistakes.

import { isDeepStrictEqual } from 'node:util';
import { blindEvaluate } from '../../../src/crypto/oprf/dleq.js';
import { decodeScalar } from '../../../src/crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../../src/crypto/oprf/ristretto-noble.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { Node } from '../../../src/node/host/node.js';
import { RemoteSignerNode } from '../../../src/node/host/remote-signer-node.js';
import { OprfElementFile, split32 } from '../../../src/node/oprf/element-file.js';
import { MAX_QUEUED_OPRF_MESSAGES, OprfHost } from '../../../src/node/oprf/host.js';
import { StragglerTimeout } from '../../../src/node/service/start-barrier.js';
import { LocalSigner } from '../../../src/node/signer/local-signer.js';
import { batchId, openOprfMessage, signOprfMessage } from '../../../src/protocol/oprf/messages.js';
import { verifyOprfTranscript } from '../../../src/protocol/oprf/transcript.js';
import { endOf } from '../signer/world.js';
import { systemError } from '../storage/disk.js';
import { book, FOUNDED, found, PERIOD, Rig, suite } from './harness.js';

function same(actual: unknown, expected: unknown, alarm: string): void {
  if (!isDeepStrictEqual(actual, expected))
    throw new Error(`${alarm}\n${JSON.stringify({ actual, expected })}`);
}

const [COUNTS, WITNESSES] = ['tags/counts', 'tags/witnesses'];
const ALL = [0, 1, 2, 3];

function openNodes(rig: Rig): Promise<Node[]> {
  return Promise.all(
    ALL.map(async (bank) => {
      const node = await Node.open({ ...rig.machine(bank), log: 'init' });
      rig.working.push(node);
      return node;
    }),
  );
}

export const ATTACKS: Record<string, (rig: Rig) => Promise<void>> = {
  async 'a power cut refills nothing, and a full disk lets no answer out'(rig) {
    await rig.openAll();
    same(await rig.buy(book(3)), { end: 'done', obtained: 6 }, 'service: no tags');
    await rig.open(1, { share: null });
    same(rig.hosts[1]!.granted, 7, 'service: without its share a signer would take its counts for old');
    await rig.open(1);
    same(await rig.left(), 13, 'budget: a restart refilled it');
    const senders = new Set<number>();
    rig.passes = (from) => Boolean(senders.add(from));
    rig.disks[1]!.fault = (operation) => {
      if (operation === 'fsync') throw systemError('ENOSPC');
    };
    same((await rig.buy(book(3, 1n)))?.obtained, 3, 'service: more than the changes were bought');
    same(
      [senders.has(1), rig.failures.length],
      [false, 1],
      'budget: an answer left that is not counted on disk',
    );
  },

  async 'lost counts grant nothing for two periods, and no allowance'(rig) {
    await rig.openAll();
    const old = rig.disks[1]!.content(COUNTS);
    const losses = {
      missing: () => rig.remove(1, COUNTS),
      damaged: () => rig.damage(1, COUNTS),
      old: () => rig.disks[1]!.put(COUNTS, old),
    };
    let epoch = 0;
    for (const [reason, lose] of Object.entries(losses)) {
      await lose();
      const left: number[] = [];
      for (let i = 0; i < 3; i++) {
        await rig.open(1);
        left.push(await rig.left());
        await rig.enter(++epoch);
        await rig.pass(PERIOD);
      }
      same(left, [0, 0, 10], `budget: it grants from counts that are ${reason}`);
    }
    same(
      rig.told(1, 'counts-lost').map(({ reason }) => reason),
      Object.keys(losses),
      'silence: a loss was not told',
    );
  },

  async 'seals renew no budget, and the clock renews it without a seal'(rig) {
    await rig.openAll();
    await rig.buy(book(7));
    for (const epoch of [1, 2, 3]) await rig.enter(epoch);
    await rig.buy(book(7, 1n), 100);
    same(await rig.left(), 0, 'budget: a seal renewed it');
    await rig.pass(PERIOD + 5000);
    same((await rig.hosts[0]!.status()).cached, 21, 'termination: the clock renewed nothing');
  },

  async 'a bank with amnesia takes its counts for lost'(rig) {
    await rig.openAll();
    rig.banks[1]!.hasAmnesia = true;
    await rig.enter(0);
    same(await rig.left(), 0, 'budget: it trusts the counts beside an old log');
    await rig.pass(2 * PERIOD);
    await rig.enter(0);
    same(await rig.left(), 10, 'service: it never serves again');
    await rig.open(1);
    same(await rig.left(), 0, 'budget: it starts from the counts beside a lost log');
  },

  async 'a succession keeps counts and tags, and a new key neither'(rig) {
    await rig.openAll();
    await rig.buy(book(7));
    await rig.enter(1);
    await rig.pass(PERIOD);
    [rig.consortium, rig.store] = [found(FOUNDED), 'second'];
    const twin = new OprfHost(rig.machine(1), rig.banks[1]!, () => {});
    same(await endOf(twin.open()), 'LOG_LOCKED', 'budget: two servers grant it side by side');
    await rig.remove(2, COUNTS);
    same(await endOf(rig.open(2)), 'OPRF_MISCONFIGURED', 'budget: it guesses whether it has had counts');
    await rig.open(2, { isFirstShare: false });
    await rig.openAll();
    same([await rig.left(), (await rig.buy(book(7)))?.obtained], [15, 0], 'budget: a refresh refilled it');
    same(rig.told(2, 'counts-lost').length, 1, 'budget: a successor without counts began anew');
    [rig.consortium, rig.store] = [found(rig.consortium, true), 'third'];
    await rig.openAll();
    same(rig.told(0, 'cache-dropped')[0]?.reason, 'other-key', 'tags: a new key is not told from damage');
    same(
      [(await rig.buy(book(7)))?.obtained, (await rig.hosts[2]!.status()).countsLost],
      [14, false],
      'tags: not voided',
    );
    [rig.consortium, rig.store] = [FOUNDED, 'fourth'];
    same(await endOf(rig.open(1)), 'OPRF_COUNTS_UNUSABLE', 'budget: an earlier key began anew');
  },

  async 'a kill while tagging costs nothing, and damage only what is behind it'(rig) {
    await rig.openAll();
    rig.passes = (_, to) => to !== 0;
    same([await rig.buy(book(3), 100), await rig.left()], [null, 13], 'service: nothing was paid');
    rig.passes = () => true;
    await rig.openAll();
    same(
      [(await rig.buy(book(4)))?.obtained, await rig.left()],
      [8, 10],
      'waste: a batch was paid for twice',
    );
    rig.damage(0, WITNESSES);
    await rig.open(0);
    same(
      rig.told(0, 'cache-dropped'),
      [{ type: 'cache-dropped', reason: 'damaged', kept: 6 }],
      'silence: damage was not told',
    );
    same((await rig.buy(book(4)))?.obtained, 2, 'waste: sound tags were bought again');
    const fields = { k: { type: 'integer' }, v: { type: 'integer' } } as const;
    const other = defineSchema({ name: 'y', version: 1, absence: 'abstain', key: ['k'], fields });
    same(
      await endOf(rig.buy(Dataset.fromRecords(other, [[1n, 1n]]))),
      'OPRF_MISCONFIGURED',
      'waste: it bought for another schema',
    );
  },

  async 'a book waits for a quorum, and says so where servers refuse'(rig) {
    await rig.openAll();
    rig.passes = (_, to) => to < 2;
    const waiting = rig.hosts[0]!.evaluate(book(1));
    same(await rig.within(waiting, 10_000), null, 'inclusion: it gave up while no quorum was there');
    same(rig.told(0, 'waiting'), [], 'silence: it takes silence for a refusal');
    same(
      [...new Set(rig.told(0, 'silent').map(({ server }) => server))],
      [2, 3],
      'silence: nobody is suspected',
    );
    await rig.remove(1, COUNTS);
    await rig.open(1);
    rig.passes = (_, to) => to < 3;
    const second = rig.hosts[0]!.evaluate(book(2));
    await rig.pass(20_000);
    same(
      rig.told(0, 'waiting'),
      [{ type: 'waiting', lacking: 4, renewsAt: 2 * PERIOD, completeAt: 2 * PERIOD }],
      'silence: one silent bank hides that it waits',
    );
    same((await waiting).end, 'superseded', 'termination: the first book still waits');
    rig.passes = () => true;
    same(await rig.within(second), { end: 'done', obtained: 4 }, 'termination: it has stopped asking');
  },

  async 'a liar that grants one more tag each time buys no time'(rig) {
    await rig.openAll();
    await rig.remove(1, COUNTS);
    await rig.open(1);
    const { manifest, secrets, transport, oprf } = rig.machine(3);
    let granted = 0;
    transport.start((from, bytes) => {
      const request = openOprfMessage(manifest, suite.identity, bytes);
      if (request?.type !== 'request') return;
      const part = request.blinded.subarray(0, 32 * ++granted);
      const evaluation = blindEvaluate(nobleRistretto, decodeScalar(oprf.share!), part);
      const answer = signOprfMessage(
        { manifest, secrets, identity: suite.identity },
        { ...request, ...evaluation, type: 'answer', batch: batchId(request.blinded), left: 1 },
      );
      transport.send(from, answer);
    });
    await rig.buy(book(9), 12_000);
    same(rig.told(0, 'waiting').length > 0, true, 'termination: a liar holds it up tag by tag');
    same((await rig.hosts[0]!.status()).cached > 1, true, 'waste: what the liar granted is not kept');
  },

  async 'a flood is bounded, and holds no other bank up'(rig) {
    await rig.open(0);
    const flood = (from: number, length: number) => rig.hosts[0]!.receive(from, Buffer.alloc(length));
    flood(3, 1 << 15);
    for (let i = 0; i <= MAX_QUEUED_OPRF_MESSAGES; i++) flood(3, 1);
    flood(2, 1);
    await rig.hosts[0]!.tracker.settled();
    const refused = rig.told(0, 'refused');
    same(
      refused.slice(0, 2).map(({ code }) => code),
      ['OPRF_TOO_LONG', 'OPRF_INBOX_FULL'],
      'memory: a flood is kept',
    );
    same(refused[3]!.from, 2, 'service: a bank waits for the flood of another');
  },

  async 'the cache is bounded, and outlives an empty export'(rig) {
    const { fileSystem: fs, oprf: options, manifest, secrets } = rig.machine(0);
    const party = { manifest, secrets, bank: 0, identity: suite.identity };
    const opened = async () => {
      const file = new OprfElementFile({ fs, options, party, name: 'a', emit: () => {} });
      return file.open().then(() => file);
    };
    for (let day = 0; day < 8; day++) {
      const [today, file] = [book(400, BigInt(day)), await opened()];
      await file.add(
        split32(file.cache.missing(today).digests).map((digest) => ({
          digest,
          oprfElement: digest,
          tag: digest,
        })),
      );
      await file.withOutputs(book(0));
      same(file.cache.missing(today).total, 0, 'waste: an empty export cost the tags of the book');
      await file.withOutputs(today);
    }
    const file = await opened();
    same(file.cache.size <= 3 * 400 + 1024, true, 'memory: old tags stay for ever');
    for (let i = 0; i < 40; i++) await file.record({ type: 'begun', inputs: new Uint8Array(1 << 15) });
    same(fs.content(WITNESSES).length < 1 << 20, true, 'memory: the file grows without a tag');
  },

  async 'a day on which all banks exceed their budget delays the epoch, and no more'(rig) {
    const bare = { ...rig.machine(0), oprf: undefined };
    same(await endOf(Node.open(bare)), 'OPRF_MISCONFIGURED', 'service: it starts without tags');
    const nodes = await openNodes(rig);
    const sealing = Promise.all(nodes.map((node) => node.reconcile(book(17))));
    same(await rig.within(sealing, 2 * PERIOD - 1), null, 'budget: an epoch began without all tags');
    same(
      rig.told(0, 'waiting'),
      [
        { type: 'waiting', lacking: 14, renewsAt: PERIOD, completeAt: 2 * PERIOD },
        { type: 'waiting', lacking: 4, renewsAt: 2 * PERIOD, completeAt: 2 * PERIOD },
      ],
      'termination: it does not come closer with each period',
    );
    same(
      (await rig.within(sealing))?.map(({ inputs, outcome }) => [inputs, outcome?.rows.length]),
      ALL.map(() => [ALL, 17]),
      'termination: the chain has halted',
    );
    same((await nodes[1]!.oprf!.status()).usage[0]!.total, 35, 'waste: waiting cost evaluations');
  },

  async 'one short bank serves the others, follows their seal, and joins later'(rig) {
    const nodes = await openNodes(rig);
    // Bank 3 serves nobody, so every tag of the others takes the short bank's answer.
    await nodes[3]!.close();
    rig.cutPower(3);
    nodes[3] = await Node.open(rig.machine(3, { share: null }));
    rig.working.push(nodes[3]);
    const late = nodes[0]!.reconcile(book(12));
    const others = () => Promise.all(nodes.slice(1).map((node) => node.reconcile(book(3))));
    same(
      (await rig.within(others(), 600_000))?.[0]?.inputs,
      [1, 2, 3],
      'termination: one short bank stops all',
    );
    nodes[0]!.catchUp();
    await rig.pass(PERIOD - rig.now - 1);
    same(nodes[0]!.next.epoch, 1, 'service: it does not follow seals');
    const [joined] = (await rig.within(Promise.all([late, others()]), 600_000)) ?? [];
    same([joined?.epoch, joined?.inputs], [1, ALL], 'inclusion: it does not join');
  },

  async 'a signer holds its host to the budget, and refuses older counts'(rig) {
    const open = async (bank: number, record: 'new' | 'existing' | 'lost' = 'new') => {
      const machine = rig.machine(bank, { onEvent: () => {} });
      const signer = await LocalSigner.open({ ...machine, record, anchor: 'anchor' });
      rig.working.push(signer);
      return RemoteSignerNode.open({ ...machine, signer, onOprf: (event) => rig.events[bank]!.push(event) });
    };
    const hosts = await Promise.all(ALL.map((bank) => open(bank)));
    await rig.within(Promise.all(hosts.map((host) => host.reconcile(book(0)))));
    const [oprf, old, key] = [hosts[0]!.oprf!, rig.disks[1]!.content(COUNTS), new Uint8Array(32)];
    const transcript = await rig.within(oprf.transcript(key));
    same(verifyOprfTranscript(FOUNDED.manifest, transcript!).input, key, 'service: no transcript');
    const buying = oprf.evaluate(book(11));
    await rig.within(buying);
    same(rig.told(0, 'waiting').at(-1)?.lacking, 3, 'budget: a host got more');
    same(rig.told(0, 'progress').at(-1)?.done, 19, 'silence: the host hears of no progress');
    await rig.within(Promise.all([oprf.evaluate(book(0)), buying]));
    same(
      await endOf(rig.within(oprf.transcript(key.with(0, 1)))),
      'OPRF_UNAVAILABLE',
      'budget: a transcript is free',
    );
    // A clean stop takes the log into the next epoch, ahead of the record.
    await (rig.working[1] as LocalSigner).close();
    rig.cutPower(1);
    rig.disks[1]!.put(COUNTS, old);
    same(
      await endOf(open(1, 'existing')),
      'SIGNER_ROLLED_BACK log',
      'budget: a signer ran with older counts',
    );
    await open(1, 'lost');
  },

  async 'the roll call waits for a bank that tags, and not for ever'() {
    const [honest, liar] = [new StragglerTimeout(0, 10, 100), new StragglerTimeout(0, 10, 100)];
    const waits = [honest.isOver(50, 70), honest.isOver(59, 0), honest.isOver(60, 0)];
    same(waits, [false, false, true], 'inclusion: a bank that tags is left behind');
    same(liar.isOver(30, 20), true, 'termination: it waits for a word alone');
    same(liar.isOver(110, 1000), true, 'termination: a bank that says it tags holds all up');
  },
};

/** Runs the one whose name begins so. @throws its alarm */
export const attack = (name: string): Promise<void> =>
  Object.entries(ATTACKS).find(([title]) => title.startsWith(name))![1](new Rig());
