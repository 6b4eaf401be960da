import { describe, expect, it } from 'vitest';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { Bank } from '../../../src/protocol/bank.js';
import { NO_HEAD_START, nextHeadStart } from '../../../src/protocol/consortium/head-start.js';
import { isWhole } from '../../../src/protocol/drafts/draft.js';
import { isMadeUnder, mayInherit, openedFor } from '../../../src/protocol/drafts/opening.js';
import { openStatement } from '../../../src/protocol/wire/requests.js';
import { consortium, Net, type NetOptions, others } from '../fixtures/network.js';

const fixture = await consortium(4, 1, { parameters: { statistics: 'none' } });
const ALL = [0, 1, 2, 3];

/** A consortium after its first epoch, and who leads the second. */
function afterOne(options: NetOptions = {}, of = fixture) {
  const net = new Net(of, options).start().run();
  net.sent.length = 0;
  const leader = net.banks[0]!.next.schedule[0]!;
  return { net, leader, follower: (leader + 1) % 4 };
}

/** A new process of a bank between two epochs. */
function forget(net: Net, index: number): void {
  const { manifest, secrets, suite } = fixture;
  const chain = net.banks[index]!.next;
  net.banks[index] = new Bank({
    manifest,
    index,
    secrets: secrets[index]!,
    suite,
    log: net.logs[index]!,
    chain,
  });
}

/** The second epoch's header, which has every bank in the first slot, with nobody accused. */
function calmHeader(net: Net) {
  const { header } = net.run().output(0, 'sealed')[1]!.seal;
  expect([header.slot, header.inputs]).toEqual([{ view: 0, index: 0 }, ALL]);
  expect(net.banks.flatMap(({ evidence }) => evidence)).toEqual([]);
  return header;
}

describe('an epoch after one that went well', () => {
  it('is agreed after four delays', () => {
    const { net } = afterOne();
    const began = net.now;
    net.start().run(10_000, () => ALL.every((bank) => net.output(bank, 'agreed').length === 2));
    expect(net.now - began).toBe(400);
    expect(calmHeader(net).inherited).toEqual(net.output(0, 'sealed')[0]!.seal.header.nextKey);
    expect(net.letters('commitment')).toHaveLength(3);
  });

  it('has a key that no seal shows, and that is not used again', () => {
    const { net } = afterOne();
    net.start().run().start().run();
    const keys = new Set(net.letters('open').map(({ message }) => toHex(message.inheritedKey!)));
    const seals = net.output(0, 'sealed').map(({ seal }) => toHex(fixture.encode({ type: 'seal', seal })));
    expect(keys.size).toBe(2);
    for (const key of keys) expect(seals.join()).not.toContain(key);
  });

  it('keeps the sketches for a leader that begins last', () => {
    const { net, leader } = afterOne();
    for (const bank of others(fixture, leader))
      net.input(bank, { type: 'start', dataset: net.dataset(bank) });
    net.run(500).input(leader, { type: 'start', dataset: net.dataset(leader) });
    expect(calmHeader(net).inherited).not.toBeNull();
  });

  it('tells the key to a bank that has forgotten it', () => {
    const { net, follower } = afterOne();
    forget(net, follower);
    expect(net.start().letters('commitment')).toHaveLength(2);
    expect(calmHeader(net).inherited).not.toBeNull();
  });

  it('begins again under a fresh key where the leader has forgotten it, and two first sketches accuse nobody', () => {
    const { net, leader } = afterOne();
    forget(net, leader);
    expect(calmHeader(net.start()).inherited).toBeNull();
    expect(net.letters('commitment')).toHaveLength(6);
  });

  it('is opened alike by a leader that restarts in it', () => {
    const { net, leader } = afterOne();
    net.start().restart(leader);
    expect(calmHeader(net).inherited).not.toBeNull();
  });

  it('is not opened under a key that the leader chose', () => {
    const { net, leader, follower } = afterOne();
    const open = { ...net.start().letters('open')[0]!.message, inheritedKey: new Uint8Array(32) };
    const bytes = fixture.encode({ ...open, signature: fixture.sign(leader, openStatement(open)) });
    const { output, send } = net.input(follower, { type: 'message', from: leader, bytes })!;
    expect([output, send]).toEqual([[{ type: 'refused', from: leader, code: 'open-invalid' }], []]);
  });

  it('has no whole draft without its key, and none that is attested with a next key of the leader’s choice', () => {
    const { net } = afterOne();
    const { draft } = net.start().run().letters('draft')[0]!.message;
    const place = { ...fixture, chain: net.banks[0]!.chain };
    const opened = openedFor(place, draft)!;
    expect(isMadeUnder(opened, draft)).toBe(true);
    for (const change of [{ nextKey: draft.header.inherited! }, { inherited: null }])
      expect(isMadeUnder(opened, { ...draft, header: { ...draft.header, ...change } })).toBe(false);
    for (const inheritedKey of [null, new Uint8Array(32)])
      expect(isWhole({ ...draft, inheritedKey })).toBe(false);
    expect([0, 1].map((view) => mayInherit(place, view, opened.key))).toEqual([true, false]);
  });
});

describe('nothing leaves before the Open', () => {
  it('where the manifest says so', async () => {
    const { net } = afterOne(
      {},
      await consortium(4, 1, { parameters: { statistics: 'none', headStart: false } }),
    );
    expect(net.start().letters('commitment')).toEqual([]);
  });

  it('after an epoch that lacked a bank', () => {
    expect(
      afterOne({ absent: [3] })
        .net.start()
        .letters('commitment'),
    ).toEqual([]);
  });

  it('for 1, 2, 4 … epochs after each head start that failed', () => {
    let state = NO_HEAD_START;
    const course = Array.from({ length: 12 }, () => {
      state = nextHeadStart(state, state.key ? null : new Uint8Array(32));
      return state.key ? 'x' : '-';
    });
    expect(course.join('')).toBe('x-x--x----x-');
  });
});
