import { describe, expect, it } from 'vitest';
import { type MessageInput, messageInput, type TimerInput } from '../../src/host/host.js';
import { Inbox, MAX_QUEUED_BYTES, MESSAGE_COST } from '../../src/host/inbox.js';

const EMPTY = new Uint8Array(0);
/** Who sent what is taken, or the id of a timer. */
const taken = (batch: readonly (MessageInput | TimerInput)[]): (number | string)[] =>
  batch.map((input) => (input.type === 'message' ? input.from : input.id));

function connected(peers: number) {
  const inbox = new Inbox<MessageInput | TimerInput>();
  return { inbox, receive: inbox.connect(peers, messageInput) };
}

describe('an inbox', () => {
  it('queues one very large message and small ones from a bank, but not a second large one', () => {
    const { receive } = connected(4);
    const longest = new Uint8Array(96 << 20);
    expect([longest, longest, EMPTY].map((bytes) => receive(1, bytes))).toEqual(['taken', 'full', 'taken']);
  });

  it('serves banks round-robin, so a flooding bank delays the others by one message per turn', () => {
    const { inbox, receive } = connected(4);
    for (let i = 0; i < 5000; i++) receive(1, Uint8Array.of(i));
    for (const from of [2, 3, 2]) receive(from, EMPTY);
    expect(taken(inbox.take()).slice(0, 5)).toEqual([1, 2, 3, 1, 2]);
    receive(3, EMPTY);
    expect(taken(inbox.take())).toContain(3);
  });

  it('returns small batches from each bank, so that timers and link events are not starved', () => {
    const { inbox, receive } = connected(4);
    for (let i = 0; i < 5000; i++) receive(1, EMPTY);
    expect(inbox.take().length).toBe(8);
    for (let i = 0; i < 5000; i++) for (const from of [0, 2, 3]) receive(from, EMPTY);
    expect(inbox.take().length).toBe(32);
  });

  it('returns local events before messages from peers', () => {
    const { inbox, receive } = connected(4);
    for (let i = 0; i < 5000; i++) receive(1, EMPTY);
    inbox.take();
    for (const id of ['a', 'b']) inbox.add({ type: 'timer', id });
    expect(taken(inbox.take()).slice(0, 3)).toEqual(['a', 'b', 1]);
  });

  it('keeps each bank’s messages in order, and forgets none', () => {
    const { inbox, receive } = connected(3);
    const got: number[][] = [[], [], []];
    let sent = 0;
    const take = (): void => {
      for (const input of inbox.take())
        if (input.type === 'message')
          got[input.from]!.push(new DataView(input.bytes.buffer, input.bytes.byteOffset).getUint32(0));
    };
    for (let round = 0; round < 300; round++) {
      for (let i = 0; i < 40; i++, sent++) {
        const bytes = new Uint8Array(4);
        new DataView(bytes.buffer).setUint32(0, sent);
        expect(receive(sent % 3 === 0 ? 0 : 1 + (sent % 2), bytes)).toBe('taken');
      }
      take();
    }
    while (!inbox.isEmpty) take();
    expect(got.flat().length).toBe(sent);
    for (const numbers of got) expect(numbers).toEqual([...numbers].sort((a, b) => a - b));
  });

  it('bounds what one bank has waiting, empty messages too, and takes from the others all the same', () => {
    const { inbox, receive } = connected(4);
    let count = 0;
    while (receive(1, EMPTY) === 'taken') count++;
    expect(count).toBe(MAX_QUEUED_BYTES / MESSAGE_COST);
    expect(receive(1, EMPTY)).toBe('dropped');
    expect(receive(2, EMPTY)).toBe('taken');
    inbox.take();
    expect(receive(1, EMPTY)).toBe('taken');
    // It is said again once everything that waited is done.
    while (!inbox.isEmpty) inbox.take();
    const long = new Uint8Array(MAX_QUEUED_BYTES - MESSAGE_COST);
    expect(receive(1, long)).toBe('taken');
    expect(receive(1, EMPTY)).toBe('full');
    expect(receive(3, new Uint8Array(MAX_QUEUED_BYTES))).toBe('full');
  });

  it('accepts a message of the maximum size from a bank whose queue is empty', () => {
    const longest = (1 << 26) + (1 << 25) + (1 << 20);
    expect(connected(2).receive(1, new Uint8Array(longest))).toBe('taken');
  });

  it('ignores what comes from no bank', () => {
    const { inbox, receive } = connected(2);
    for (const from of [-1, 2, 0.5, Number.NaN]) expect(receive(from, EMPTY)).toBe('dropped');
    expect(inbox.isEmpty).toBe(true);
  });
});
