import { describe, expect, it } from 'vitest';
import { quorum } from '../../../../../src/consortium/manifest/quorum.js';
import { Handover } from '../../../../../src/extensions/replication/core/decisions/handover.js';
import { simulatedVoters, successorVoters } from '../../../../campaign/decisions/voters.js';

const LOCK = { position: 0, attempt: 2, isCertificate: false };

/** Returns the last bank of a successor, whose first banks are those that stay. */
function lastBankAfter(size: number, staying: number, joining: number) {
  const before = simulatedVoters(size)[0]!;
  const ids = [...before.banks.slice(0, staying).map(({ id }) => id), ...'vwxyz'.slice(0, joining)];
  const voter = successorVoters(before, ids).at(-1)!;
  const handover = new Handover(voter);
  const hear = (from: number, locked: string[] = [], consortiumId = voter.consortiumId) =>
    handover.receive(from, { consortiumId, completed: [], entries: locked.map((id) => ({ id, ...LOCK })) });
  return { before, voter, handover, hear };
}

describe('a handover', () => {
  it('lets no quorum go ahead while the remaining honest signers are slow, in any change of up to ten banks', () => {
    let exposed = 0;
    for (let size = 1; size <= 10; size++)
      for (let staying = 1; staying <= size; staying++)
        for (let joining = 0; joining <= 5; joining++) {
          const { before, voter, handover, hear } = lastBankAfter(size, staying, joining);
          // In the worst case, all Byzantine banks and all that left were signers.
          const lostSigners = size - staying + Math.min(before.faults, voter.faults);
          const slow = Math.max(1, quorum(size, before.faults) - lostSigners);
          if (voter.size - slow < quorum(voter.size, voter.faults)) continue;
          exposed++;
          for (let bank = slow; bank < voter.bank; bank++) hear(bank);
          expect(handover.awaited('q', undefined)).toHaveLength(slow);
          expect(handover.complete(new Map())).toEqual([]);
        }
    expect(exposed).toBeGreaterThan(100);
  });

  it('delays nothing after a rotation, or after one bank joins or leaves', () => {
    for (let size = 2; size <= 10; size++)
      for (const { handover } of [
        lastBankAfter(size, size, 0),
        lastBankAfter(size, size, 1),
        lastBankAfter(size, size - 1, 0),
      ])
        expect(handover.awaited('q', undefined)).toEqual([]);
  });

  it('delays only the id whose lock the bank lacks', () => {
    const { handover, hear } = lastBankAfter(4, 3, 1);
    for (const bank of [0, 1]) hear(bank);
    hear(2, ['q']);
    expect(handover.awaited('other', undefined)).toEqual([]);
    expect(handover.awaited('q', { ...LOCK, attempt: 1 })).toEqual([2]);
    expect(handover.awaited('q', LOCK)).toEqual([]);
    expect(handover.awaited('q', { ...LOCK, position: 1, attempt: 1 })).toEqual([]);
    expect(handover.complete(new Map())).toEqual([]);
    expect(handover.complete(new Map([['q', LOCK]]))).toEqual([0]);
  });

  it('ignores the inventory of a bank that can still vote under the earlier manifest', () => {
    const { before, handover, hear } = lastBankAfter(4, 3, 1);
    for (const bank of [0, 1]) hear(bank);
    hear(2, [], before.consortiumId);
    expect(handover.awaited('q', undefined)).toEqual([2]);
  });

  it('fetches all of one inventory although another is full of invented ids', () => {
    const { handover, hear } = lastBankAfter(4, 3, 1);
    const real = Array.from({ length: 40 }, (_, i) => `real-${i}`);
    hear(
      0,
      Array.from({ length: 1000 }, (_, i) => `invented-${i}`),
    );
    hear(1, real);
    const fetched = [1, 2, 3, 4].flatMap(() => handover.nextMissing(new Map()));
    expect(fetched).toEqual(expect.arrayContaining(real));
  });
});
