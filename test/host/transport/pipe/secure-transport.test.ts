import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { LinkLimits } from '../../../../src/host/transport/limits.js';
import {
  decodePacket,
  encodePacket,
  ID_BYTES,
  type Packet,
} from '../../../../src/host/transport/pipe/packets.js';
import type { Piece } from '../../../../src/host/transport/pipe/piece-stream.js';
import { type MessagePipe, secureTransport } from '../../../../src/host/transport/pipe/secure-transport.js';
import type { LinkEvent } from '../../../../src/host/transport/types.js';
import { type TestBankName, testBanks } from '../conformance/test-banks.js';
import { type Behaviour, Broker, honest, type Message } from './broker.js';

const { manifest, successor, secrets } = await testBanks();
const EMPTY = new Uint8Array(0);
const BLANK: Piece = { sentAt: 0, echo: 0, next: 0, held: EMPTY, probe: false, number: 0, payload: EMPTY };
const PATIENT = {
  heartbeatMs: 50,
  silenceMs: 600_000,
  handshakeMs: 100_000,
  minBackoffMs: 10,
  maxBackoffMs: 100,
  lingerMs: 1,
};
/** Limits under which a connection that an attack has stalled is soon given up. */
const IMPATIENT = { silenceMs: 1000, handshakeMs: 1500 };

const membershipOf = (bank: TestBankName) => ({ manifest, bank, identity: secrets(bank) });

async function start(pipe: MessagePipe, bank: TestBankName, limits: Partial<LinkLimits> = {}) {
  const events: LinkEvent[] = [];
  const received: Buffer[] = [];
  const links = secureTransport(pipe, { limits: { ...PATIENT, ...limits } }).links({
    ...membershipOf(bank),
    onEvent: (event) => events.push(event),
  });
  onTestFinished(() => links.stop());
  await links.start((_, bytes) => received.push(Buffer.from(bytes)));
  return { links, events, received };
}

/** Starts banks a and b, and waits until a message has passed between them. */
async function pair(broker: Broker, limits?: Partial<LinkLimits>) {
  const b = await start(broker.pipe('b'), 'b', limits);
  const a = await start(broker.pipe('a'), 'a', limits);
  a.links.send(1, EMPTY);
  await expect.poll(() => b.received.length).toBe(1);
  b.received.length = 0;
  return { a, b };
}

/** Passes every message on, after a forgery that it derives from a piece. */
const forging =
  (forge: (packet: Extract<Packet, { type: 'piece' }>, broker: Broker) => Packet): Behaviour =>
  (message, broker) => {
    const packet = decodePacket(message.bytes)!;
    if (packet.type === 'piece') {
      const forged = forge(packet, broker);
      const isReply = 'fromDialer' in forged && forged.fromDialer !== packet.fromDialer;
      broker.deliver(isReply ? message.from : message.to, encodePacket(forged));
    }
    honest(message, broker);
  };

const altering = (change: (piece: Piece, broker: Broker) => Partial<Piece>): Behaviour =>
  forging((packet, broker) => ({ ...packet, piece: { ...packet.piece, ...change(packet.piece, broker) } }));

const ATTACKS: Record<string, Behaviour> = {
  'drops everything': () => {},
  'flips bits': ({ to, bytes }, broker) => {
    const at = broker.random.int(bytes.length);
    broker.deliver(to, bytes.with(at, bytes[at]! ^ (1 << broker.random.int(8))));
  },
  'forges payloads': altering(({ payload }) => ({ payload: randomBytes(payload.length) })),
  'shortens payloads': altering(({ payload }) => ({ payload: payload.subarray(0, payload.length >> 1) })),
  'plants pieces ahead': altering(({ number }, broker) => ({ number: number + 1 + broker.random.int(8) })),
  'forges times': altering((_, broker) => ({
    sentAt: 2 ** broker.random.int(53),
    echo: 2 ** broker.random.int(12),
  })),
  'reflects pieces as the other end': forging((packet) => ({ ...packet, fromDialer: !packet.fromDialer })),
  'closes connections': forging(({ id, fromDialer }) => ({ type: 'close', id, fromDialer })),
  'acknowledges what it drops': ({ from, to, bytes }, broker) => {
    const packet = decodePacket(bytes)!;
    if (packet.type !== 'piece') return broker.deliver(to, bytes);
    const piece = { ...BLANK, next: packet.piece.number + 1, echo: packet.piece.sentAt };
    broker.deliver(from, encodePacket({ ...packet, fromDialer: !packet.fromDialer, piece }));
  },
  'answers dials itself': ({ from, to, bytes }, broker) =>
    broker.deliver(from, encodePacket({ type: 'accept', id: decodePacket(bytes)!.id, from: to })),
};

describe.each(['before', 'after'])(
  'every message arrives intact, once and in order, when %s the handshake a relay',
  (when) => {
    it.each(Object.entries(ATTACKS))('%s for a while', async (_, attack) => {
      const broker = new Broker(when === 'before' ? attack : honest, 4096);
      const { a, b } =
        when === 'before'
          ? {
              a: await start(broker.pipe('a'), 'a', IMPATIENT),
              b: await start(broker.pipe('b'), 'b', IMPATIENT),
            }
          : await pair(broker, IMPATIENT);
      let attacked = 0;
      broker.behaviour = (message) => {
        if (message.to <= 'b' && ++attacked === 40) broker.behaviour = honest;
        return attack(message, broker);
      };
      const messages = Array.from({ length: 30 }, (_, i) => randomBytes(300 * i));
      for (const message of messages) {
        a.links.send(1, message);
        b.links.send(0, message);
        await nextTurn();
      }
      await expect.poll(() => attacked).toBe(40);
      for (const { received } of [a, b]) {
        await expect.poll(() => received.length).toBeGreaterThanOrEqual(messages.length);
        expect(received.map((bytes, i) => messages[i]?.equals(bytes))).toEqual(messages.map(() => true));
      }
    });
  },
);

it('shows the relay no plaintext, manifest or identity key, and no message over the limit', async () => {
  const seen: Uint8Array[] = [];
  const broker: Broker = new Broker((message) => seen.push(message.bytes) && honest(message, broker), 1000);
  const { a, b } = await pair(broker);
  a.links.send(1, Buffer.from('confidential'.repeat(10_000)));
  await expect.poll(() => b.received.length).toBe(1);
  const all = Buffer.concat(seen);
  expect(all.length).toBeGreaterThan(120_000);
  for (const secret of [Buffer.from('confid'), manifest.consortiumId, manifest.banks[0]!.identity])
    expect(all.includes(Buffer.from(secret))).toBe(false);
  expect(Math.max(...seen.map(({ length }) => length))).toBeLessThanOrEqual(1000);
});

it('keeps a link while a whole earlier connection is replayed, and delivers nothing of it again', async () => {
  const broker = new Broker();
  const { a, b } = await pair(broker);
  const recording = [...broker.recent];
  await b.links.stop();
  const again = await start(broker.pipe('b'), 'b');
  await expect.poll(() => again.links.status().peers[0]!.state).toBe('up');
  again.received.length = 0;
  for (const { to, bytes } of recording) broker.deliver(to, bytes);
  a.links.send(1, Buffer.from('new'));
  await expect.poll(() => again.received.filter(({ length }) => length > 0).map(String)).toEqual(['new']);
  expect(again.links.status().peers[0]).toMatchObject({ state: 'up', connects: 1 });
});

it('keeps no state for a sender that cannot read its answers, and sends less than it is sent', async () => {
  const sent: Message[] = [];
  const broker = new Broker((message) => sent.push(message));
  const b = await start(broker.pipe('b'), 'b');
  sent.length = 0;
  const open = (from: string) => encodePacket({ type: 'open', id: randomBytes(ID_BYTES), from, to: 'b' });
  for (let i = 0; i < 2000; i++) {
    broker.deliverNow('b', open('a'));
    broker.deliverNow('b', open('>.other.subject'));
    broker.deliverNow(
      'b',
      encodePacket({ type: 'piece', id: randomBytes(ID_BYTES), fromDialer: true, piece: BLANK }),
    );
    broker.deliverNow('b', randomBytes(i % 64).fill(9, 0, Math.min(i % 64, 1)));
  }
  expect(b.links.status()).toMatchObject({ handshakes: 0, refusals: { stray: 4000 } });
  expect(b.events.length).toBeLessThan(5);
  expect(sent.length).toBe(2000);
  expect(sent.every(({ to, bytes }) => to === 'a' && bytes.length < open('a').length)).toBe(true);
});

it('does not let a flood pile up answers in a slow pipe', async () => {
  const waiting: (() => void)[] = [];
  const broker = new Broker(() => new Promise<void>((resolve) => waiting.push(resolve)));
  await start(broker.pipe('b'), 'b');
  for (let i = 0; i < 5000; i++)
    broker.deliverNow('b', encodePacket({ type: 'open', id: randomBytes(ID_BYTES), from: 'a', to: 'b' }));
  expect(waiting.length).toBeLessThan(1100);
  broker.behaviour = honest;
  for (const resolve of waiting) resolve();
  const a = await start(broker.pipe('a'), 'a');
  await expect.poll(() => a.links.status().peers[0]!.state).toBe('up');
});

it('does not let a dialed bank obtain a cookie that another bank issues in the dialer’s name', async () => {
  const seenByC: Packet[] = [];
  const broker = new Broker((message) => {
    if (message.to !== 'c') honest(message, broker);
    if (message.to !== 'c' || message.from !== 'a') return;
    const packet = decodePacket(message.bytes)!;
    seenByC.push(packet);
    // Bank c reads only its own messages. It asks b for a connection with the name and the nonce of a.
    if (packet.type === 'open') broker.deliver('b', encodePacket({ ...packet, to: 'b' }));
  });
  await pair(broker);
  const before = seenByC.length;
  await expect.poll(() => seenByC.length).toBeGreaterThan(before + 2);
  expect(new Set(seenByC.map(({ type }) => type))).toEqual(new Set(['open']));
});

it('answers other banks while a bank that floods it accepts nothing', async () => {
  const broker: Broker = new Broker((message) =>
    message.to === 'c' ? new Promise(() => {}) : honest(message, broker),
  );
  await start(broker.pipe('b'), 'b');
  for (let i = 0; i < 5000; i++)
    broker.deliverNow('b', encodePacket({ type: 'open', id: randomBytes(ID_BYTES), from: 'c', to: 'b' }));
  broker.deliverNow('b', encodePacket({ type: 'open', id: randomBytes(ID_BYTES), from: 'a', to: 'b' }));
  expect(broker.recent.at(-1)!.to).toBe('a');
});

it('does not pile up pieces in a slow pipe, even if they are acknowledged', async () => {
  const broker = new Broker();
  const { a, b } = await pair(broker);
  const waiting: (() => void)[] = [];
  let waitingBytes = 0;
  // The pipe delivers each message, but holds it too until it is released.
  broker.behaviour = (message) => {
    honest(message, broker);
    if (message.from !== 'a' || message.to !== 'b') return;
    waitingBytes += message.bytes.length;
    return new Promise<void>((resolve) => waiting.push(resolve));
  };
  for (let i = 0; i < 16; i++) a.links.send(1, new Uint8Array(2 ** 20));
  await expect.poll(() => waitingBytes).toBeGreaterThan(7 * 2 ** 20);
  for (let turn = 0; turn < 500; turn++) await nextTurn();
  expect(waitingBytes).toBeLessThan(9 * 2 ** 20);
  broker.behaviour = honest;
  for (const resolve of waiting) resolve();
  await expect.poll(() => b.received.length).toBe(16);
});

it('closes an unauthenticated connection that sends more than a handshake needs, and keeps the link', async () => {
  const broker = new Broker();
  const { a, b } = await pair(broker);
  broker.deliverNow('b', encodePacket({ type: 'open', id: randomBytes(ID_BYTES), from: 'a', to: 'b' }));
  const { id } = decodePacket(broker.recent.at(-1)!.bytes)!;
  const lastSent = [1, 2, 3].map((number) => {
    const piece = { ...BLANK, number, payload: new Uint8Array(30_000) };
    broker.deliverNow('b', encodePacket({ type: 'piece', id, fromDialer: true, piece }));
    return decodePacket(broker.recent.at(-1)!.bytes)!.type;
  });
  expect(lastSent).toEqual(['accept', 'accept', 'close']);
  a.links.send(1, Buffer.from('unharmed'));
  await expect.poll(() => b.received.map(String)).toEqual(['unharmed']);
  expect(b.links.status().peers[0]!.connects).toBe(1);
});

it('works over a bus that gives every message to every bank', async () => {
  const broker = new Broker(({ bytes }) => {
    for (const name of broker.names) broker.deliver(name, bytes);
  });
  const c = await start(broker.pipe('c'), 'c');
  const { a, b } = await pair(broker);
  a.links.send(1, Buffer.from('for b'));
  a.links.send(2, Buffer.from('for c'));
  await expect.poll(() => [b, c].map(({ received }) => received.map(String))).toEqual([['for b'], ['for c']]);
});

it('tells two copies of a bank that subscribe to the same name', async () => {
  const broker = new Broker();
  const { a } = await pair(broker);
  const copy = await start(broker.pipe('a'), 'a');
  for (const { links } of [a, copy])
    await expect.poll(() => links.status().refusals['own-second-copy']).toBeGreaterThan(0);
});

it.each([
  [
    'throws',
    (error: Error) => {
      throw error;
    },
  ],
  ['rejects', (error: Error) => Promise.reject(error)],
])('reports a send that %s, with its cause', async (_, fail) => {
  const cause = new Error('maximum payload exceeded');
  const a = await start({ send: () => fail(cause), onMessage() {} }, 'a');
  await expect
    .poll(() => a.events)
    .toContainEqual({ type: 'refused', reason: 'pipe-failed', bank: 'b', address: null, count: 1, cause });
});

it('reports what is not bytes, instead of throwing into the pipe', async () => {
  let handler: (bytes: Uint8Array) => void;
  const a = await start({ send() {}, onMessage: (given) => (handler = given) }, 'a');
  for (const message of ['text', null, {}, new ArrayBuffer(30)]) handler!(message as never);
  expect(a.links.status().refusals.stray).toBe(4);
});

it('subscribes once for all its links, again after a failure, and is silent after they stop', async () => {
  const cause = new Error('not authorised');
  const subscriptions: string[] = [];
  let sends = 0;
  const transport = secureTransport(
    {
      send: () => sends++,
      async onMessage(_, bank) {
        if (subscriptions.push(bank) === 1) throw cause;
      },
    },
    { limits: PATIENT },
  );
  const failing = transport.links(membershipOf('a')).start(() => {});
  await expect(failing).rejects.toMatchObject({ detail: { code: 'LINK_LISTEN', address: 'a' }, cause });
  for (const each of [manifest, successor, manifest]) {
    const links = transport.links({ ...membershipOf('a'), manifest: each });
    await links.start(() => {});
    await links.stop();
  }
  expect(subscriptions).toEqual(['a', 'a']);
  const before = sends;
  await sleep(3 * PATIENT.maxBackoffMs);
  expect(sends).toBe(before);
});

it('names each mistake in its options', () => {
  const pipe = new Broker().pipe('a');
  const shared = secureTransport(pipe);
  shared.links(membershipOf('a'));
  const mistakes: [string, () => unknown][] = [
    ['send', () => secureTransport(undefined as never)],
    ['onMessage', () => secureTransport({ send() {} } as never)],
    ['maxPieceBytes', () => secureTransport({ ...pipe, maxPieceBytes: 255 })],
    ['limits.silenceMs', () => secureTransport(pipe, { limits: { silenceMs: 1 } })],
    ['bank', () => shared.links(membershipOf('b'))],
  ];
  for (const [option, mistake] of mistakes)
    expect(mistake).toThrow(expect.objectContaining({ detail: { code: 'LINK_OPTION', option } }));
});
