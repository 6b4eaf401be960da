import { beforeAll, expect, it, vi } from 'vitest';
import {
  CHANNELS,
  channelTransport,
  decodeFrame,
  encodeFrame,
  shareTransport,
} from '../../../src/host/transport/channels.js';
import type { Transport } from '../../../src/host/transport/transport.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import { CalledNode } from '../../node/called-node.js';
import { consortium, type Fixture } from '../../protocol/fixtures/network.js';
import { Disk } from '../storage/disk.js';

let fixture: Fixture;
beforeAll(async () => {
  fixture = await consortium(4, 1);
});

/** A transport that the test plays, and a listener that keeps refusals. */
function wire() {
  const sent: Uint8Array[] = [];
  const refusals: [number, string][] = [];
  let receive: Parameters<Transport['start']>[0] = () => expect.unreachable();
  const transport: Transport = {
    start(given) {
      receive = given;
    },
    send: (_, bytes) => void sent.push(bytes),
    stop() {},
  };
  const onOutput = (output: Output): void => {
    if (output.type === 'refused') refusals.push([output.from, output.code]);
  };
  return {
    transport,
    onOutput,
    sent,
    refusals,
    deliver: (from: number, bytes: Uint8Array) => receive(from, bytes),
  };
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
  const { transport, onOutput, sent, refusals, deliver } = wire();
  const { manifest, secrets, suite } = fixture;
  const node = await CalledNode.open({
    directory: '/bank',
    fileSystem: new Disk(),
    log: 'new',
    manifest,
    bank: 'bank-0',
    secrets: secrets[0]!,
    suite,
    transport,
    onOutput,
  });
  const question = fixture.encode({ type: 'history-request', epoch: 0, incarnation: new Uint8Array(16) });
  const answers = () =>
    sent.map(decodeFrame).filter(({ message }) => fixture.decode(message).type === 'history-response');
  deliver(1, Uint8Array.of(CHANNELS.length, ...question));
  deliver(2, new Uint8Array(0));
  deliver(3, encodeFrame('log', question));
  deliver(3, encodeFrame('oprf', question));
  await node.settled();
  expect(refusals).toEqual([
    [1, 'CHANNEL_UNKNOWN'],
    [2, 'CHANNEL_UNKNOWN'],
    [3, 'CHANNEL_NOT_SERVED'],
    [3, 'CHANNEL_NOT_SERVED'],
  ]);
  expect(answers()).toEqual([]);
  deliver(1, encodeFrame('epochs', question));
  await node.settled();
  expect(answers()).toMatchObject([{ channel: 'epochs' }]);
  await node.close();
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
