import { expect, it } from 'vitest';
import { Outbox } from '../../../../src/consortium/machine/effects.js';
import { protocolRules } from '../../../../src/consortium/manifest/protocol-version.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { Bank } from '../../../../src/protocol/bank/bank.js';
import { messageCodec } from '../../../../src/protocol/wire/message-codec.js';
import { MessageSender } from '../../../../src/protocol/wire/message-sender.js';
import type { Message, MessageOf } from '../../../../src/protocol/wire/messages.js';
import { consortium, Net } from '../../fixtures/network.js';

const fixture = await consortium(4, 1);
const request = (epoch: number, part = 0) =>
  encode(messageCodec(4), { type: 'result-request', epoch, part, isCertified: false });

/** Returns a bank of a node that has sealed epoch 0. */
function sealedBank(): Bank {
  const net = new Net(fixture).start().run();
  const { manifest, secrets, suite } = fixture;
  const stored = { chain: net.banks[0]!.next, bases: net.bases[0]! };
  return new Bank({ manifest, suite, index: 0, secrets: secrets[0]!, fetchesResults: true, ...stored });
}

it('a request reaches the host only for a sealed epoch, and only after the answer to the last one', () => {
  const bank = sealedBank();
  const ask = (bytes: Uint8Array) => bank.step({ type: 'message', from: 1, bytes }).output;
  bank.step({ type: 'catch-up' });
  expect(ask(request(1))).toEqual([]);
  const first = { to: 1, epoch: 0, part: 0, isCertified: false };
  expect(ask(request(0))).toEqual([{ type: 'result-request', request: first }]);
  expect([...ask(request(0, 1)), ...ask(request(0, 2))]).toEqual([]);

  const { send, output } = bank.step({ type: 'result-response', request: first, kept: null });
  expect(send).toHaveLength(1);
  expect(output).toEqual([{ type: 'result-request', request: { ...first, part: 2 } }]);
});

it('the host is asked for no more seals than fit into a page', () => {
  const bank = sealedBank();
  bank.step({ type: 'catch-up' });
  const bytes = encode(messageCodec(4), { type: 'seal-request', epoch: 0, count: 2 ** 40 });
  expect(bank.step({ type: 'message', from: 1, bytes }).output).toEqual([
    { type: 'seal-request', request: { to: 1, epoch: 0, count: 16 } },
  ]);
});

it('a page of seals ends with the allowance, which still covers one seal of any size', () => {
  const bank = sealedBank();
  bank.step({ type: 'catch-up' });
  const request = { to: 1, epoch: 0, count: 16 };
  const seals = Array(16).fill(new Uint8Array(2 ** 17));
  const sends = [1, 2].flatMap(() => bank.step({ type: 'seal-response', request, seals }).send);
  const pages = sends.map(({ bytes }) => decode(messageCodec(4), bytes) as MessageOf<'seal-page'>);
  // The allowance is 16 KiB and three seals.
  expect(pages.map((page) => page.seals.length)).toEqual([3]);
});

it.each<Message>([
  { type: 'result-request', epoch: 0, part: 0, isCertified: false },
  { type: 'seal-request', epoch: 0, count: 1 },
  { type: 'seal-page', epoch: 0, seals: [] },
])('protocol 12 does not know $type', (message) => {
  const bytes = encode(messageCodec(4), message);
  const senderUnder = (protocol: number) =>
    new MessageSender(4, 0, new Outbox(), undefined, protocolRules(protocol));
  expect(senderUnder(13).decode(bytes)).toEqual(message);
  expect(() => senderUnder(12).decode(bytes)).toThrow(
    expect.objectContaining({ code: 'ENCODING_NOT_CANONICAL' }),
  );
});
