// What disks, operators and peers do to the tags of a host. Tests run these, and so do planted mistakes.

import { isDeepStrictEqual } from 'node:util';
import { Patience } from '../../../src/cli/service/roll-call.js';
import { blindEvaluate } from '../../../src/crypto/oprf/proof.js';
import { decodeScalar } from '../../../src/crypto/oprf/ristretto.js';
import { nobleRistretto } from '../../../src/crypto/oprf/ristretto-noble.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { defineSchema } from '../../../src/data/schema/schema-json.js';
import { KeylessNode } from '../../../src/node/host/keyless-node.js';
import { Node } from '../../../src/node/host/node.js';
import { LocalSigner } from '../../../src/node/signer/local-signer.js';
import { MAX_TAG_MESSAGES, TagHost } from '../../../src/node/tags/tag-host.js';
import { piecesOf, WitnessFile } from '../../../src/node/tags/witness-file.js';
import { batchId, openTagMessage, signTagMessage } from '../../../src/protocol/tags/messages.js';
import { verifyTagTranscript } from '../../../src/protocol/tags/transcript.js';
import { systemError } from '../log/disk.js';
import { endOf } from '../signer/world.js';
import { book, FOUNDED, found, Rig, suite } from './rig.js';

function same(actual: unknown, expected: unknown, alarm: string): void {
  if (!isDeepStrictEqual(actual, expected))
    throw new Error(`${alarm}\n${JSON.stringify({ actual, expected })}`);
}

const [COUNTS, WITNESSES] = ['tags/counts', 'tags/witnesses'];
const ALL = [0, 1, 2, 3];

export const ATTACKS: Record<string, (rig: Rig) => Promise<void>> = {
  async 'a power cut refills nothing, and a full disk lets no answer out'(rig) {
    await rig.openAll();
    same(await rig.buy(book(3)), { end: 'done', bought: 6, leftOut: 0 }, 'service: no tags');
    await rig.open(1, { share: null });
    same(rig.hosts[1]!.granted, 7, 'service: without its share a signer would take its counts for old');
    await rig.open(1);
    same(await rig.left(), 13, 'budget: a restart refilled it');
    const senders = new Set<number>();
    rig.passes = (from) => Boolean(senders.add(from));
    rig.disks[1]!.fault = (operation) => {
      if (operation === 'fsync') throw systemError('ENOSPC');
    };
    same((await rig.buy(book(3, 1n)))?.bought, 3, 'service: more than the changes were bought');
    same(
      [senders.has(1), rig.failures.length],
      [false, 1],
      'budget: an answer left that is not counted on disk',
    );
  },

  async 'lost counts grant nothing for two epochs, and no allowance'(rig) {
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
      }
      same(left, [0, 0, 10], `budget: it grants from counts that are ${reason}`);
    }
    same(
      rig.told(1, 'counts-lost').map(({ reason }) => reason),
      Object.keys(losses),
      'silence: a loss was not told',
    );
  },

  async 'a bank that has forgotten grants nothing while it abstains'(rig) {
    await rig.openAll();
    Object.assign(rig.banks[1]!, { forgotten: true, abstains: true });
    await rig.enter(0);
    same(await rig.left(), 0, 'budget: it trusts the counts beside an old log');
    rig.banks[1]!.forgotten = false;
    await rig.open(1);
    await rig.enter(5);
    same(await rig.left(), 0, 'budget: it grants again in epochs that it catches up on');
    rig.banks[1]!.abstains = false;
    for (const epoch of [5, 6]) await rig.enter(epoch);
    same(await rig.left(), 10, 'service: it never serves again');
    rig.banks[1]!.forgotten = true;
    await rig.open(1);
    same(await rig.left(), 0, 'budget: it starts from the counts beside a lost log');
  },

  async 'a succession keeps counts and tags, and a new key neither'(rig) {
    await rig.openAll();
    await rig.buy(book(7));
    await rig.enter(1);
    [rig.consortium, rig.store] = [found(FOUNDED), 'second'];
    const twin = new TagHost(rig.machine(1), rig.banks[1]!, () => {});
    same(await endOf(twin.open()), 'LOG_LOCKED', 'budget: two servers grant it side by side');
    await rig.remove(2, COUNTS);
    same(await endOf(rig.open(2)), 'TAGS_UNFIT', 'budget: it guesses whether it has had counts');
    await rig.open(2, { isFirstShare: false });
    await rig.openAll();
    same([await rig.left(), (await rig.buy(book(7)))?.bought], [15, 0], 'budget: a refresh refilled it');
    same(rig.told(2, 'counts-lost').length, 1, 'budget: a successor without counts began anew');
    [rig.consortium, rig.store] = [found(rig.consortium, true), 'third'];
    await rig.openAll();
    same(rig.told(0, 'cache-dropped')[0]?.reason, 'other-key', 'tags: a new key is not told from damage');
    same(
      [(await rig.buy(book(7)))?.bought, (await rig.hosts[2]!.standing()).countsLost],
      [14, false],
      'tags: not voided',
    );
    [rig.consortium, rig.store] = [FOUNDED, 'fourth'];
    same(await endOf(rig.open(1)), 'TAGGING_COUNTS_UNUSABLE', 'budget: an earlier key began anew');
  },

  async 'a kill while tagging costs nothing, and damage only what is behind it'(rig) {
    await rig.openAll();
    rig.passes = (_, to) => to !== 0;
    same([await rig.buy(book(3), 100), await rig.left()], [null, 13], 'service: nothing was paid');
    rig.passes = () => true;
    await rig.openAll();
    same([(await rig.buy(book(4)))?.bought, await rig.left()], [8, 10], 'waste: a batch was paid for twice');
    rig.damage(0, WITNESSES);
    await rig.open(0);
    same(
      rig.told(0, 'cache-dropped'),
      [{ type: 'cache-dropped', reason: 'damaged', kept: 6 }],
      'silence: damage was not told',
    );
    same((await rig.buy(book(4)))?.bought, 2, 'waste: sound tags were bought again');
    const fields = { k: { type: 'integer' }, v: { type: 'integer' } } as const;
    const other = defineSchema({ name: 'y', version: 1, absence: 'abstain', key: ['k'], fields });
    same(
      await endOf(rig.buy(Dataset.fromRecords(other, [[1n, 1n]]))),
      'TAGS_UNFIT',
      'waste: it bought for another schema',
    );
  },

  async 'a book waits for a quorum, and not for one silent bank'(rig) {
    await rig.openAll();
    rig.passes = (_, to) => to < 2;
    const waiting = rig.hosts[0]!.buy(book(1));
    same(await rig.within(waiting, 10_000), null, 'inclusion: it gave up while no quorum was there');
    same(
      rig.told(0, 'silent').map(({ server }) => server),
      [2, 3],
      'silence: nobody is suspected',
    );
    await rig.remove(1, COUNTS);
    await rig.open(1);
    rig.passes = (_, to) => to < 3;
    same(
      await rig.buy(book(2)),
      { end: 'stalled', bought: 0, leftOut: 2 },
      'termination: one silent bank holds it up',
    );
    same((await waiting).end, 'superseded', 'termination: the first book still waits');
    same(
      await rig.within(rig.hosts[0]!.prepare(book(2)), 0),
      undefined,
      'inclusion: it waits again when the epoch begins',
    );
  },

  async 'a liar that grants one more tag each time buys no time'(rig) {
    await rig.openAll();
    await rig.remove(1, COUNTS);
    await rig.open(1);
    const { manifest, secrets, transport, tags } = rig.machine(3);
    let granted = 0;
    transport.start((from, bytes) => {
      const request = openTagMessage(manifest, suite.identity, bytes);
      if (request?.type !== 'request') return;
      const part = request.blinded.subarray(0, 32 * ++granted);
      const evaluation = blindEvaluate(nobleRistretto, decodeScalar(tags.share!), part);
      const answer = signTagMessage(
        { manifest, secrets, identity: suite.identity },
        { ...request, ...evaluation, type: 'answer', batch: batchId(request.blinded), left: 1 },
      );
      transport.send(from, answer);
    });
    const report = await rig.buy(book(9), 12_000);
    same(report?.end, 'stalled', 'termination: a liar holds it up tag by tag');
    same(report!.bought > 1, true, 'waste: what the liar granted is not kept');
  },

  async 'a flood is bounded, and holds no other bank up'(rig) {
    await rig.open(0);
    const flood = (from: number, length: number) => rig.hosts[0]!.receive(from, Buffer.alloc(length));
    flood(3, 1 << 15);
    for (let i = 0; i <= MAX_TAG_MESSAGES; i++) flood(3, 1);
    flood(2, 1);
    await rig.hosts[0]!.work.settled();
    const refused = rig.told(0, 'refused');
    same(
      refused.slice(0, 2).map(({ code }) => code),
      ['TAGS_TOO_LONG', 'TAGS_INBOX_FULL'],
      'memory: a flood is kept',
    );
    same(refused[3]!.from, 2, 'service: a bank waits for the flood of another');
  },

  async 'the cache is bounded, and outlives an empty export'(rig) {
    const { fileSystem: fs, tags: options, manifest, secrets } = rig.machine(0);
    const party = { manifest, secrets, bank: 0, epoch: 0, identity: suite.identity };
    const opened = async () => {
      const file = new WitnessFile({ fs, options, party, name: 'a', tell: () => {} });
      return file.open().then(() => file);
    };
    for (let day = 0; day < 8; day++) {
      const [today, file] = [book(400, BigInt(day)), await opened()];
      await file.add(
        piecesOf(file.cache.lacking(today).digests).map((digest) => ({
          digest,
          witness: digest,
          tag: digest,
        })),
      );
      await file.take(book(0), 2 * day);
      same(
        (await file.take(today, 2 * day + 1)).size,
        400,
        'waste: an empty export cost the tags of the book',
      );
    }
    const file = await opened();
    same(file.cache.size <= 3 * 400 + 1024, true, 'memory: old tags stay for ever');
    for (let i = 0; i < 40; i++) await file.note({ type: 'begun', inputs: new Uint8Array(1 << 15) });
    same(fs.content(WITNESSES).length < 1 << 20, true, 'memory: the file grows without a tag');
  },

  async 'a node that restarts in an epoch leaves the same records out'(rig) {
    const open = async (bank: number) => {
      const node = await Node.open({ ...rig.machine(bank), log: 'init' });
      rig.working.push(node);
      return node;
    };
    const bare = { ...rig.machine(0), tags: undefined };
    same(await endOf(Node.open(bare)), 'TAGS_UNFIT', 'service: it starts without tags');
    const nodes = await Promise.all(ALL.map(open));
    const sealed = await rig.within(Promise.all(nodes.map((node) => node.reconcile(book(11)))));
    same(
      sealed?.map(({ outcome }) => outcome?.totals.unanimous),
      [10, 10, 10, 10],
      'service: no seal',
    );
    same((await rig.within(nodes[0]!.tags!.buy(book(11))))?.end, 'done', 'service: a seal brought no budget');
    rig.cutPower(0);
    const again = await open(0);
    rig.passes = () => false;
    await rig.within(
      again.reconcile(book(11)).catch(() => {}),
      0,
    );
    const event = { type: 'left-out', epoch: 0, places: Uint32Array.of(10) };
    same(rig.told(0, 'left-out'), [event, event], 'equivocation: it brings other records after a restart');
  },

  async 'a signer holds its host to the budget, and refuses older counts'(rig) {
    const open = async (bank: number, record: 'new' | 'existing' | 'lost' = 'new') => {
      const machine = rig.machine(bank, { onEvent: () => {} });
      const signer = await LocalSigner.open({ ...machine, record, anchor: 'anchor' });
      rig.working.push(signer);
      return KeylessNode.open({ ...machine, signer, onTags: (event) => rig.events[bank]!.push(event) });
    };
    const hosts = await Promise.all(ALL.map((bank) => open(bank)));
    await rig.within(Promise.all(hosts.map((host) => host.reconcile(book(0)))));
    const [tags, old, key] = [hosts[0]!.tags!, rig.disks[1]!.content(COUNTS), new Uint8Array(32)];
    const transcript = await rig.within(tags.transcript(key));
    same(verifyTagTranscript(FOUNDED.manifest, transcript!).input, key, 'service: no transcript');
    same(
      await rig.within(tags.buy(book(11))),
      { end: 'exhausted', bought: 19, leftOut: 2 },
      'budget: a host got more',
    );
    same(rig.told(0, 'progress').at(-1)?.done, 19, 'silence: the host hears of no progress');
    same(
      await endOf(rig.within(tags.transcript(key.with(0, 1)))),
      'TAGS_UNAVAILABLE',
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
    const [honest, liar] = [new Patience(0, 10, 100), new Patience(0, 10, 100)];
    const waits = [honest.isOver(50, 70), honest.isOver(59, 0), honest.isOver(60, 0)];
    same(waits, [false, false, true], 'inclusion: a bank that tags is left behind');
    same(liar.isOver(30, 20), true, 'termination: it waits for a word alone');
    same(liar.isOver(110, 1000), true, 'termination: a bank that says it tags holds all up');
  },
};

/** Runs the one whose name begins so. @throws its alarm */
export const attack = (name: string): Promise<void> =>
  Object.entries(ATTACKS).find(([title]) => title.startsWith(name))![1](new Rig());
