import { describe, expect, it } from 'vitest';
import { type BarrierStatus, StatusBoard } from '../../../src/protocol/barrier/status.js';
import { EPOCH, statusOf } from './driver.js';

/** Returns a board on which all four banks are present, and the first have announced these statuses. */
function boardOf(...statuses: Partial<BarrierStatus>[]): StatusBoard {
  const board = new StatusBoard({ size: 4, faults: 1, quorum: 3 });
  board.present = [0, 1, 2, 3];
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
    board.present = [0, 1, 2];
    expect(board.wishedRun(EPOCH)).toBe(3);
  });
});
