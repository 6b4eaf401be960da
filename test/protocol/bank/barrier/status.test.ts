import { describe, expect, it } from 'vitest';
import { encode, varint } from '../../../../src/crypto/encoding/encoding.js';
import {
  type BarrierStatus,
  decodeBarrierStatus,
  encodeBarrierStatus,
  StatusBoard,
} from '../../../../src/protocol/bank/barrier/status.js';
import { EPOCH, NOON, statusOf, successorId } from './driver.js';

/** Returns a board on which all four banks are present, and the first have announced these statuses. */
function boardOf(...statuses: Partial<BarrierStatus>[]): StatusBoard {
  const board = new StatusBoard({ size: 4, faults: 1, quorum: 3 });
  board.setPresent([0, 1, 2, 3]);
  for (const [bank, status] of statuses.entries()) board.statuses.set(bank, statusOf(status));
  return board;
}

describe('a status board', () => {
  it('counts banks that are past an epoch as support, but none that are behind or silent', () => {
    const board = boardOf({ epoch: EPOCH - 1 }, {}, { epoch: EPOCH + 1 });
    expect(board.banksWith(EPOCH, () => true)).toEqual([1]);
    expect(board.support(EPOCH, () => true)).toBe(2);
  });

  it('lists the runs that f + 1 banks name, latest first', () => {
    const board = boardOf({ wish: 5 }, { run: 5, wish: 7 }, { run: 6, wish: 7 }, { wish: 6 });
    expect(board.namedRuns(EPOCH)).toEqual([7, 6, 5]);
  });

  it('ignores the wishes of absent banks and those for another epoch', () => {
    const board = boardOf({ wish: 3 }, { wish: 4 }, { wish: 8, epoch: EPOCH + 1 }, { wish: 9 });
    board.setPresent([0, 1, 2]);
    expect(board.wishedRun(EPOCH)).toBe(3);
  });
});

describe('a compact status', () => {
  const edges = [0, 1, NOON, 2 ** 52, 2 ** 52 + 1, 2 ** 53 - 2, 2 ** 53 - 1];
  const pairs = edges.flatMap((a) => edges.map((b) => [a, b] as const));
  const times = pairs.flatMap((a) => pairs.map((b) => [...a, ...b] as const));

  it('carries any runs at any time', () => {
    for (const [wish, run, served, sentAt] of times) {
      const status = statusOf({ wish, run, served });
      expect(decodeBarrierStatus(encodeBarrierStatus(status, sentAt))).toEqual({ ...status, sentAt });
    }
  });

  it('decodes any differences from a peer to safe runs, which encode to the same bytes', () => {
    for (const [wish, run, served, sentAt] of times) {
      const members = [EPOCH, wish, 0, run, served, 0, sentAt];
      const bytes = Uint8Array.from(members.flatMap((each) => [...encode(varint, each)]));
      const status = decodeBarrierStatus(bytes)!;
      const runs = [status.wish, status.run, status.served];
      expect(runs.every((each) => Number.isSafeInteger(each) && each >= 0)).toBe(true);
      expect(encodeBarrierStatus(status, sentAt)).toEqual(bytes);
    }
  });

  it('carries every combination of its optional members', () => {
    for (const pending of [null, successorId(1)])
      for (const consent of [null, { successor: successorId(2), signature: null, done: false }])
        for (const losses of [
          undefined,
          ...[0, 3, Number.MAX_SAFE_INTEGER].map((log) => ({ log, result: log === 0, share: false })),
        ])
          for (const signature of [undefined, new Uint8Array(96).fill(3)]) {
            const status = statusOf({ pending, consent, losses, signature });
            expect(decodeBarrierStatus(encodeBarrierStatus(status, NOON))).toEqual({
              ...status,
              sentAt: NOON,
            });
          }
  });
});
