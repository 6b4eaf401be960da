import { expect, it } from 'vitest';
import { HaltMemory } from '../../../../src/node/reconciliation/reporting/halt-memory.js';

/** A finding as "cause banks", the linked banks, and the second at which it is made. */
type Step = [finding: string | null, linked: number[], second: number];

function remembered(...steps: Step[]): string | null {
  const memory = new HaltMemory();
  for (const [reason, linked, second] of steps) {
    const halt = reason ? { epoch: 0, cause: reason.split(' ')[0]!, banks: [], remedy: '', reason } : null;
    memory.observe(halt, linked, 1000 * second);
  }
  return memory.halt?.reason ?? null;
}

const A_FAILS: Step = ['records-unavailable a', [0, 2, 3], 0];
const lasting = (finding: string, linked: number[]): Step[] => [
  [finding, linked, 10],
  [finding, linked, 100],
];

it('keeps a cause while the banks withdraw their records and leave', () => {
  const leaving: Step = ['records-unavailable a c', [0, 2, 3], 9];
  expect(remembered(A_FAILS, leaving)).toBe('records-unavailable a');
  expect(remembered(A_FAILS, leaving, ...lasting('unreachable a b c', [3]))).toBe('records-unavailable a');
});

it('takes another cause that lasts', () => {
  expect(remembered(A_FAILS, ...lasting('records-unavailable a c', [0, 2, 3]))).toBe(
    'records-unavailable a c',
  );
});

it('takes the finding at once when a bank arrives', () => {
  expect(remembered(['unreachable a b c', [3], -1], A_FAILS)).toBe('records-unavailable a');
});

it('blames the banks that have left if nothing held the epoch up before', () => {
  expect(remembered(A_FAILS, [null, [0, 2, 3], 1], ...lasting('unreachable b c', [0, 3]))).toBe(
    'unreachable b c',
  );
});
