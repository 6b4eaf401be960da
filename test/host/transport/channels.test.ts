import { expect, it, vi } from 'vitest';
import { encode } from '../../../src/crypto/encoding/encoding.js';
import {
  CHANNELS,
  channelTransport,
  decodeFrame,
  encodeFrame,
  shareTransport,
} from '../../../src/host/transport/channels.js';
import type { Transport } from '../../../src/host/transport/transport.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';
import { DELTA, WatchedCluster } from '../../node/watched-cluster.js';

/** Returns a transport that the test plays. */
function wire() {
  const sent: Uint8Array[] = [];
  let receive: Parameters<Transport['start']>[0] = () => expect.unreachable();
  const transport: Transport = {
    start(given) {
      receive = given;
    },
    send: (_, bytes) => void sent.push(bytes),
    stop() {},
  };
  return { transport, sent, deliver: (from: number, bytes: Uint8Array) => receive(from, bytes) };
}

it('every channel keeps its byte, and carries any message unchanged', () => {
  const message = Uint8Array.of(0xff, 0, 1);
  expect(Object.fromEntries(CHANNELS.map((channel) => [channel, encodeFrame(channel, message)[0]]))).toEqual({
    epochs: 0,
    oprf: 1,
    'start-barrier': 2,
    succession: 3,
    log: 4,
    decisions: 5,
  });
  for (const channel of CHANNELS)
    expect(decodeFrame(encodeFrame(channel, message))).toEqual({ channel, message });
});

it('a node answers on the channel of epochs only, and reports every other frame with its sender', async () => {
  await using cluster = await new WatchedCluster().start([0]);
  const request = { type: 'history-request', epoch: 0, incarnation: new Uint8Array(16) } as const;
  const question = encode(messageCodec(4), request);
  const answers = () => cluster.sent.filter(({ message }) => message.type === 'history-response');
  cluster.deliverFrame(1, 0, Uint8Array.of(CHANNELS.length, ...question));
  cluster.deliverFrame(2, 0, new Uint8Array(0));
  cluster.deliverFrame(3, 0, encodeFrame('log', question));
  cluster.deliverFrame(2, 0, encodeFrame('oprf', question));
  await cluster.scheduler.advance(DELTA);
  expect(cluster.logged(0, 'message refused').map(({ peer, code }) => [peer, code])).toEqual([
    ['bank-1', 'CHANNEL_UNKNOWN'],
    ['bank-2', 'CHANNEL_UNKNOWN'],
    ['bank-3', 'CHANNEL_NOT_SERVED'],
    ['bank-2', 'CHANNEL_NOT_SERVED'],
  ]);
  expect(answers()).toEqual([]);
  cluster.deliverFrame(1, 0, encodeFrame('epochs', question));
  await cluster.scheduler.advance(DELTA);
  expect(answers()).toMatchObject([{ to: 1 }]);
});

it('a shared transport keeps its parts apart, and stops the links with the last of them', async () => {
  const { transport, sent, deliver } = wire();
  const start = vi.spyOn(transport, 'start');
  const stop = vi.spyOn(transport, 'stop');
  const shared = shareTransport(channelTransport(transport));
  const received: unknown[] = [];
  for (const part of ['log', 'decisions'] as const) {
    await shared[part].start((from, bytes) => received.push([part, from, ...bytes]));
    shared[part].send(1, Uint8Array.of(1, 99));
  }
  expect(sent.map(decodeFrame).map(({ channel }) => channel)).toEqual(['log', 'decisions']);
  await shared.log.stop();
  await shared.log.stop();
  for (const frame of [...sent, encodeFrame('epochs', Uint8Array.of(7))]) deliver(2, frame);
  expect(received).toEqual([['decisions', 2, 1, 99]]);
  expect(stop).not.toHaveBeenCalled();
  await shared.decisions.stop();
  expect([start.mock.calls.length, stop.mock.calls.length]).toEqual([1, 1]);
});
