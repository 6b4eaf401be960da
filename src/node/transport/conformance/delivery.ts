import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { randomBytes } from 'node:crypto';
import { type Cases, upTo } from './rig.js';

/** What becomes of messages. */
export const DELIVERY: Cases = {
  async 'banks that dial each other at once deliver in order, under the index of the sender'(rig) {
    const [a, b, c] = [await rig.bank('a'), await rig.bank('b'), await rig.bank('c')];
    for (const i of upTo(50)) for (const end of [a, c]) end.say(1, i);
    for (const end of [a, b, c]) end.transport.setPeers({ a: a.address, b: b.address, c: c.address });
    await rig.until('all has arrived', () => b.got.length >= 100);
    for (const from of [0, 2])
      deepStrictEqual(
        b.heard.filter((text) => text.startsWith(`${from}:`)),
        upTo(50).map((i) => `${from}:${i}`),
        'not as they were sent',
      );
    b.say(2, 'back');
    await rig.hears(c, ['1:back']);
    await rig.hears(a, []);
  },

  async 'messages from no byte to 5 MiB arrive whole, are acknowledged and are counted'(rig) {
    const { a, b } = await rig.pair();
    const messages = [0, 1, 31, 32, 4096, 65_536, 5 << 20, 0].map((length) => randomBytes(length));
    for (const message of messages) a.transport.send(1, message);
    await rig.until('all has arrived', () => b.got.length >= messages.length);
    ok(
      messages.every((message, i) => message.equals(b.got[i]!.bytes)),
      'not as they were sent',
    );
    await rig.until('the queue is empty', () => a.peer('b').queuedMessages + a.peer('b').queuedBytes === 0);
    const total = messages.reduce((sum, { length }) => sum + length, 0);
    for (const { messages: count, bytes, framedBytes } of [a.peer('b').sent, b.peer('a').received])
      ok(count === messages.length && bytes === total && framedBytes >= total, 'counted wrongly');
  },

  async 'a message over the limit is named by whoever refuses it'(rig) {
    const { a, b } = await rig.pair({ maxMessageBytes: 1000 }, { limits: { maxMessageBytes: 2000 } });
    a.say(1, 'over', 2001);
    a.say(1, 'fits', 1000);
    await rig.refuses(a, 'too-large');
    a.say(1, 'over', 1001);
    await rig.refuses(b, 'too-large');
    await rig.hears(b, ['0:fits']);
  },

  async 'broken connections lose nothing and repeat nothing'(rig) {
    const { a, b, relay } = await rig.pair({ heartbeatMs: 10_000 });
    for (const round of upTo(3)) {
      // One that has come and may be unacknowledged, and one of which the network loses the end.
      a.say(1, 2 * round);
      await rig.until('all has arrived', () => b.got.length > 2 * round);
      let left = 100_000;
      relay.tap = ({ length }) => {
        if (left > 0 && left <= length) relay.cut();
        left -= length;
      };
      a.say(1, 2 * round + 1, 150_000);
      await rig.hears(
        b,
        upTo(2 * round + 2).map((i) => `0:${i}`),
      );
    }
    ok(relay.connections > 3, 'it did not go through the relay');
  },

  async 'a bank that starts again, elsewhere, gets what waited and is heard'(rig) {
    const { a, b } = await rig.pair();
    a.say(1, 'before');
    b.say(0, 'first run');
    await rig.until(
      'all has arrived',
      () => a.got.length > 0 && b.got.length > 0 && a.peer('b').queuedMessages === 0,
    );
    await b.transport.stop();
    await rig.until('the log has it down', () => a.events.some(({ type }) => type === 'down'));
    a.say(1, 'meanwhile');
    const again = await rig.bank('b');
    again.say(0, 'second run');
    a.transport.setPeers({ b: again.address });
    await rig.hears(again, ['0:meanwhile']);
    await rig.hears(a, ['1:first run', '1:second run']);
  },

  async 'a half-open link is found and replaced'(rig) {
    const { a, b, relay } = await rig.pair({}, { limits: { silenceMs: 300 } });
    relay.freeze();
    a.say(1, 'there');
    b.say(0, 'back');
    await rig.refuses(a, 'silent');
    await rig.hears(b, ['0:there']);
    await rig.hears(a, ['1:back']);
  },

  async 'a peer that does not read has a bounded queue, delays nobody, and gets the newest'(rig) {
    const { a, b, relay } = await rig.pair({
      maxMessageBytes: 50_000,
      maxQueuedBytes: 200_000,
      maxQueuedMessages: 8,
    });
    const c = await rig.bank('c', { peers: { a: a.address } });
    relay.freeze();
    for (const i of upTo(40)) {
      a.say(1, i, i < 20 ? 0 : 50_000);
      const { queuedBytes, queuedMessages } = a.peer('b');
      ok(queuedBytes <= 200_000 && queuedMessages <= 8, 'the queue is over its bound');
      await new Promise(setImmediate);
    }
    a.say(2, 'undelayed');
    await rig.hears(c, ['0:undelayed']);
    await rig.refuses(a, 'queue-full', 36);
    strictEqual(a.peer('b').dropped, 36);
    relay.cut();
    await rig.hears(b, ['0:36', '0:37', '0:38', '0:39']);
  },

  async 'pauses between dials grow, and dialling goes on'(rig) {
    const [relay, b] = [await rig.relay(null), await rig.bank('b')];
    const a = await rig.bank('a', { limits: { minBackoffMs: 10, maxBackoffMs: 320 } });
    const began = performance.now();
    a.transport.setPeers({ b: relay.address });
    await rig.until('it has dialled seven times', () => relay.connections >= 7);
    // Half of 10 + 20 + … + 320. A busy machine only makes it longer.
    ok(performance.now() - began >= 300, 'it dials without backing off');
    await rig.refuses(a, 'unreachable');
    relay.target = b.address;
    a.say(1, 'at last');
    await rig.hears(b, ['0:at last']);
  },

  async 'a stop hands over what waits, delivers nothing more and frees the port'(rig) {
    const { a, b } = await rig.pair({}, { limits: { lingerMs: 30_000 } });
    const listen = a.address;
    a.say(1, 'last', 600_000);
    const stopped = a.transport.stop();
    b.say(0, 'late');
    await stopped;
    await rig.hears(b, ['0:last']);
    await rig.hears(a, []);
    await rig.hears(await rig.bank('a', { listen, peers: { b: b.address } }), ['1:late']);
  },

  async 'two manifests share a port, and nothing crosses over'(rig) {
    const { a, b } = await rig.pair();
    const { successor: manifest, secrets } = rig.cast;
    const peers = { b: b.address };
    const nextA = await rig.start(a.transport.beside({ manifest, bank: 'a', identity: secrets('a'), peers }));
    nextA.say(2, 'new');
    await rig.refuses(b, 'other-manifest');
    const nextB = await rig.start(b.transport.beside({ manifest, bank: 'b', identity: secrets('b'), peers }));
    a.say(1, 'old');
    await rig.hears(nextB, ['3:new']);
    await rig.hears(b, ['0:old']);
    await b.transport.stop();
    const [gone, come] = [await rig.bank('d', { peers }), await rig.bank('e', { manifest, peers })];
    gone.say(1, 'gone');
    come.say(2, 'come');
    await rig.refuses(gone, 'rejected');
    await rig.hears(nextB, ['3:new', '0:come']);
    strictEqual(nextB.peer('a').connects, 1);
  },
};
