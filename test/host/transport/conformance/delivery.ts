import { deepStrictEqual, ok, strictEqual } from 'node:assert';
import { randomBytes } from 'node:crypto';
import { type ConformanceCases, upTo } from './harness.js';

/** The cases about the delivery of messages. */
export const DELIVERY: ConformanceCases = {
  async 'banks that dial each other at once deliver in order, under the index of the sender'(harness) {
    const a = await harness.bank('a');
    const b = await harness.bank('b');
    const c = await harness.bank('c');
    for (const i of upTo(50)) for (const end of [a, c]) end.send(1, i);
    for (const end of [a, b, c]) end.factory.setPeers({ a: a.address, b: b.address, c: c.address });
    await harness.until('all has arrived', () => b.received.length >= 100);
    for (const from of [0, 2])
      deepStrictEqual(
        b.texts.filter((text) => text.startsWith(`${from}:`)),
        upTo(50).map((i) => `${from}:${i}`),
        'not as they were sent',
      );
    b.send(2, 'back');
    await harness.expectTexts(c, ['1:back']);
    await harness.expectTexts(a, []);
  },

  async 'messages from no byte to 5 MiB arrive whole, are acknowledged and are counted'(harness) {
    const { a, b } = await harness.pair();
    const messages = [0, 1, 31, 32, 4096, 65_536, 5 << 20, 0].map((length) => randomBytes(length));
    for (const message of messages) a.transport.send(1, message);
    await harness.until('all has arrived', () => b.received.length >= messages.length);
    ok(
      messages.every((message, i) => message.equals(b.received[i]!.bytes)),
      'not as they were sent',
    );
    await harness.until(
      'the queue is empty',
      () => a.peer('b').queuedMessages + a.peer('b').queuedBytes === 0,
    );
    const total = messages.reduce((sum, { length }) => sum + length, 0);
    for (const { messages: count, bytes, framedBytes } of [a.peer('b').sent, b.peer('a').received])
      ok(count === messages.length && bytes === total && framedBytes >= total, 'counted wrongly');
  },

  async 'a message over the limit is named by whoever refuses it'(harness) {
    const { a, b } = await harness.pair({ maxMessageBytes: 1000 }, { limits: { maxMessageBytes: 2000 } });
    a.send(1, 'over', 2001);
    a.send(1, 'fits', 1000);
    await harness.expectRefusals(a, 'too-large');
    a.send(1, 'over', 1001);
    await harness.expectRefusals(b, 'too-large');
    await harness.expectTexts(b, ['0:fits']);
  },

  async 'broken connections lose nothing and repeat nothing'(harness) {
    const { a, b, relay } = await harness.pair({ heartbeatMs: 10_000 });
    for (const round of upTo(3)) {
      // Sends one message that arrives but may be unacknowledged, and one whose end the network loses.
      a.send(1, 2 * round);
      await harness.until('all has arrived', () => b.received.length > 2 * round);
      let left = 100_000;
      relay.tap = ({ length }) => {
        if (left > 0 && left <= length) relay.cut();
        left -= length;
      };
      a.send(1, 2 * round + 1, 150_000);
      await harness.expectTexts(
        b,
        upTo(2 * round + 2).map((i) => `0:${i}`),
      );
    }
    ok(relay.connections > 3, 'it did not go through the relay');
  },

  async 'a bank that starts again, elsewhere, gets what waited and is heard'(harness) {
    const { a, b } = await harness.pair();
    a.send(1, 'before');
    b.send(0, 'first run');
    await harness.until(
      'all has arrived',
      () => a.received.length > 0 && b.received.length > 0 && a.peer('b').queuedMessages === 0,
    );
    await b.transport.stop();
    await harness.until('the log has it down', () => a.events.some(({ type }) => type === 'down'));
    a.send(1, 'meanwhile');
    const again = await harness.bank('b');
    again.send(0, 'second run');
    a.factory.setPeers({ b: again.address });
    await harness.expectTexts(again, ['0:meanwhile']);
    await harness.expectTexts(a, ['1:first run', '1:second run']);
  },

  async 'a half-open link is found and replaced'(harness) {
    const { a, b, relay } = await harness.pair({}, { limits: { silenceMs: 300 } });
    relay.freeze();
    a.send(1, 'there');
    b.send(0, 'back');
    await harness.expectRefusals(a, 'silent');
    await harness.expectTexts(b, ['0:there']);
    await harness.expectTexts(a, ['1:back']);
  },

  async 'a peer that does not read has a bounded queue, delays nobody, and gets the newest'(harness) {
    const { a, b, relay } = await harness.pair({
      maxMessageBytes: 50_000,
      maxQueuedBytes: 200_000,
      maxQueuedMessages: 8,
    });
    const c = await harness.bank('c', { peers: { a: a.address } });
    relay.freeze();
    for (const i of upTo(40)) {
      a.send(1, i, i < 20 ? 0 : 50_000);
      const { queuedBytes, queuedMessages } = a.peer('b');
      ok(queuedBytes <= 200_000 && queuedMessages <= 8, 'the queue is over its bound');
      await new Promise(setImmediate);
    }
    a.send(2, 'undelayed');
    await harness.expectTexts(c, ['0:undelayed']);
    await harness.expectRefusals(a, 'queue-full', 36);
    strictEqual(a.peer('b').dropped, 36);
    relay.cut();
    await harness.expectTexts(b, ['0:36', '0:37', '0:38', '0:39']);
  },

  async 'pauses between dials grow, and dialing continues'(harness) {
    const relay = await harness.relay(null);
    const b = await harness.bank('b');
    const a = await harness.bank('a', { limits: { minBackoffMs: 10, maxBackoffMs: 320 } });
    const began = performance.now();
    a.factory.setPeers({ b: relay.address });
    await harness.until('it has dialled seven times', () => relay.connections >= 7);
    // Half of 10 + 20 + … + 320. A busy machine only makes it longer.
    ok(performance.now() - began >= 300, 'it dials without backing off');
    await harness.expectRefusals(a, 'unreachable');
    relay.target = b.address;
    a.send(1, 'at last');
    await harness.expectTexts(b, ['0:at last']);
  },

  async 'a stop hands over what waits, delivers nothing more and frees the port'(harness) {
    const { a, b } = await harness.pair({}, { limits: { lingerMs: 30_000 } });
    const listen = a.address;
    a.send(1, 'last', 600_000);
    const stopped = a.transport.stop();
    b.send(0, 'late');
    await stopped;
    await harness.expectTexts(b, ['0:last']);
    await harness.expectTexts(a, []);
    await harness.expectTexts(await harness.bank('a', { listen, peers: { b: b.address } }), ['1:late']);
  },

  async 'two manifests share a port, and nothing crosses over'(harness) {
    const { a, b } = await harness.pair();
    const { successor: manifest } = harness.banks;
    const peers = { b: b.address };
    const nextA = await harness.start(a.factory, 'a', { manifest });
    nextA.send(2, 'new');
    await harness.expectRefusals(b, 'other-manifest');
    const nextB = await harness.start(b.factory, 'b', { manifest });
    a.send(1, 'old');
    await harness.expectTexts(nextB, ['3:new']);
    await harness.expectTexts(b, ['0:old']);
    await b.transport.stop();
    const gone = await harness.bank('d', { peers });
    const come = await harness.bank('e', { manifest, peers });
    gone.send(1, 'gone');
    come.send(2, 'come');
    await harness.expectRefusals(gone, 'rejected');
    await harness.expectTexts(nextB, ['3:new', '0:come']);
    strictEqual(nextB.peer('a').connects, 1);
  },
};
