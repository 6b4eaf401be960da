import { randomBytes } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { encodePacket, ID_BYTES, MAX_HEADER_BYTES } from '../../../../src/host/transport/pipe/packets.js';
import {
  MAX_PAYLOAD_BYTES,
  MAX_WINDOW_BYTES,
  type Piece,
  PieceStream,
  WINDOW_PIECES,
} from '../../../../src/host/transport/pipe/piece-stream.js';

const EMPTY = new Uint8Array(0);
const BLANK: Piece = { sentAt: 0, echo: 0, next: 0, held: EMPTY, probe: false, number: 0, payload: EMPTY };

const streamOf = (maxPayloadBytes = 65_536) =>
  new PieceStream({ maxPayloadBytes, minTimeoutMs: 100, maxTimeoutMs: 5000 });
const payloadBytes = (pieces: readonly Piece[]) =>
  pieces.reduce((sum, { payload }) => sum + payload.length, 0);

/** Returns the times at which copies of a piece arrive. */
type Pipe = (piece: Piece, now: number, from: number) => number[];

/** Sends each end's chunks to the other on a virtual clock, until both ends are idle. */
function transfer(chunks: readonly (readonly Uint8Array[])[], pipe: Pipe, maxPayloadBytes?: number) {
  const ends = chunks.map((own) => {
    const stream = streamOf(maxPayloadBytes);
    for (const chunk of own) stream.write(chunk);
    return { stream, sent: [] as Piece[], received: [] as Uint8Array[] };
  });
  const travelling: { at: number; to: number; piece: Piece }[] = [];
  let now = 0;
  for (let steps = 0; ; steps++) {
    if (steps > 200_000) throw new Error('the transfer does not end');
    for (const [from, { stream, sent }] of ends.entries())
      for (const piece of stream.poll(now)) {
        sent.push(piece);
        for (const at of pipe(piece, now, from)) travelling.push({ at, to: 1 - from, piece });
      }
    travelling.sort((one, other) => one.at - other.at);
    const due = Math.min(
      travelling[0]?.at ?? Infinity,
      ...ends.map(({ stream }) => stream.deadline ?? Infinity),
    );
    if (due === Infinity) break;
    now = due;
    if (travelling[0]?.at !== now) continue;
    const { to, piece } = travelling.shift()!;
    const ready = ends[to]!.stream.receive(piece, now);
    if (!ready) throw new Error('an honest stream was abandoned');
    ends[to]!.received.push(...ready);
  }
  for (const [to, { received }] of ends.entries())
    expect(Buffer.concat(received).equals(Buffer.concat(chunks[1 - to]!))).toBe(true);
  return { sent: ends[0]!.sent, now };
}

/** A pipe that keeps the order, queues without bound and carries so many bytes a second in each direction. */
function slowPipe(bytesPerSecond: number, latencyMs: number) {
  const freeAt = [0, 0];
  const measured = { longestQueueMs: 0 };
  const pipe: Pipe = ({ payload }, now, from) => {
    freeAt[from] = Math.max(now, freeAt[from]!) + ((payload.length + 40) * 1000) / bytesPerSecond;
    measured.longestQueueMs = Math.max(measured.longestQueueMs, freeAt[from]! - now);
    return [Math.ceil(freeAt[from]!) + latencyMs];
  };
  return { pipe, measured };
}

it('delivers exactly what was written, whichever pieces are lost, repeated or delayed', () => {
  const chunks = fc
    .array(fc.nat(30_000), { maxLength: 5 })
    .map((sizes) => sizes.map((size) => randomBytes(size)));
  const fates = fc.array(fc.array(fc.oneof(fc.nat(50), fc.nat(20_000)), { maxLength: 3 }), {
    maxLength: 300,
    size: 'max',
  });
  fc.assert(
    fc.property(chunks, chunks, fates, fc.integer({ min: 184, max: 20_000 }), (there, back, delays, size) => {
      let count = 0;
      const pipe: Pipe = (_, now) => (delays[count++] ?? [1]).map((delay) => now + delay);
      const { sent } = transfer([there, back], pipe, size);
      expect(sent.every(({ payload }) => payload.length <= size)).toBe(true);
    }),
  );
});

it('never sends a byte twice over a pipe that keeps the order, however slow it is', () => {
  const bytes = randomBytes(400_000);
  fc.assert(
    fc.property(fc.integer({ min: 3, max: 8 }), fc.nat(20_000), (magnitude, latencyMs) => {
      const { sent } = transfer([[bytes], [bytes]], slowPipe(10 ** magnitude, latencyMs).pipe);
      expect(payloadBytes(sent)).toBe(bytes.length);
    }),
    { numRuns: 40 },
  );
});

it('keeps a slow pipe busy without filling it, and opens the window for a fast and distant one', () => {
  const slow = slowPipe(20_000, 20);
  expect(transfer([[randomBytes(4_000_000)], []], slow.pipe).now).toBeLessThan(1.1 * 200_000);
  expect(slow.measured.longestQueueMs).toBeLessThan(3000);
  // Sixteen full windows, and a few round trips to reach that size.
  const { now } = transfer([[new Uint8Array(16 * MAX_WINDOW_BYTES)], []], slowPipe(1e9, 100).pipe);
  expect(now / 200).toBeLessThan(30);
});

it('resends only the piece that was lost', () => {
  let count = 0;
  const pipe: Pipe = (_, now, from) => (from === 0 && count++ === 3 ? [] : [now + 10]);
  expect(payloadBytes(transfer([[randomBytes(100_000)], []], pipe, 1000).sent)).toBe(101_000);
});

it('sends only probes, ever more rarely, into a pipe that is down', () => {
  const stream = streamOf();
  stream.write(new Uint8Array(1 << 24));
  stream.poll(0);
  const later: Piece[] = [];
  while (stream.deadline! < 60_000) later.push(...stream.poll(stream.deadline!));
  expect(payloadBytes(later)).toBe(0);
  expect(later.length).toBeLessThan(20);
});

it('holds and sends no more than a window, whatever pieces it is given', () => {
  const large = new Uint8Array(MAX_PAYLOAD_BYTES);
  const number = fc.oneof(fc.nat(100), fc.maxSafeNat());
  const piece = fc.record({
    sentAt: number,
    echo: number,
    next: number,
    held: fc.uint8Array({ maxLength: 8 }),
    probe: fc.boolean(),
    number,
    payload: fc.constantFrom(0, 1, large.length).map((length) => large.subarray(0, length)),
  });
  fc.assert(
    fc.property(fc.array(piece, { maxLength: 300, size: 'max' }), (pieces) => {
      const stream = streamOf(1 << 20);
      for (let i = 0; i < 100; i++) stream.write(large);
      for (const [now, forged] of pieces.entries()) {
        if (!stream.receive(forged, now)) return;
        const sent = stream.poll(now);
        if (stream.heldBytes > MAX_WINDOW_BYTES) throw new Error('it holds too much');
        if (payloadBytes(sent) > MAX_WINDOW_BYTES || sent.length > WINDOW_PIECES)
          throw new Error('it sends too much');
      }
    }),
    { numRuns: 50 },
  );
});

it('resends a piece at most a dozen times in 30 s, although forged reports of loss arrive every millisecond', () => {
  const stream = streamOf();
  stream.write(new Uint8Array(1000));
  const sent = stream.poll(0);
  for (let now = 1; now < 30_000; now++) {
    stream.receive({ ...BLANK, echo: now - 1, probe: true }, now);
    sent.push(...stream.poll(now));
  }
  expect(payloadBytes(sent)).toBeGreaterThan(1000);
  expect(payloadBytes(sent)).toBeLessThanOrEqual(13_000);
});

it('resends a piece that a forged bitmap claimed to be held', () => {
  const stream = streamOf(10);
  stream.write(new Uint8Array(20));
  stream.poll(0);
  stream.receive({ ...BLANK, held: Uint8Array.of(255) }, 1);
  stream.poll(100);
  stream.receive({ ...BLANK, echo: 100 }, 101);
  expect(stream.poll(101).map(({ number }) => number)).toEqual([0, 1]);
});

it('gives up as soon as the other end contradicts a forged acknowledgement', () => {
  const [sender, receiver] = [streamOf(), streamOf()];
  sender.write(Uint8Array.of(1));
  sender.poll(0);
  expect(sender.receive({ ...BLANK, next: 1 }, 1)).toEqual([]);
  sender.write(Uint8Array.of(2));
  expect(receiver.receive(sender.poll(2)[0]!, 2)).toEqual([]);
  expect(sender.receive(receiver.poll(2)[0]!, 3)).toBeNull();
});

it('has a header that never exceeds its stated bound', () => {
  const most = Number.MAX_SAFE_INTEGER;
  const payload = new Uint8Array(MAX_PAYLOAD_BYTES);
  const piece = {
    sentAt: most,
    echo: most,
    next: most,
    held: new Uint8Array(8),
    probe: true,
    number: most,
    payload,
  };
  const { length } = encodePacket({ type: 'piece', id: new Uint8Array(ID_BYTES), fromDialer: true, piece });
  expect(length - payload.length).toBeLessThanOrEqual(MAX_HEADER_BYTES);
});
