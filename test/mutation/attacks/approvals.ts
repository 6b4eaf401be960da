// Attempts to change a bank's book without the approval of two of its people.

import assert from 'node:assert/strict';
import { twoDesks } from '../../matching/node/ledger-fixture.js';
import { attackTitled } from './attack.js';

type Desks = Awaited<ReturnType<typeof twoDesks>>;

export const APPROVAL_ATTACKS: Readonly<Record<string, (desks: Desks) => Promise<void>>> = {
  async 'one person alone changes nothing in the book'({ north, south, run }) {
    north.propose('write-off', 'FEE');
    north.propose('withdrawal', 'SAME');
    north.propose('rejection', ...north.proposals);
    north.propose('match', 'TYPO');
    south.approve('match', 'TYPO');
    north.propose('restart', 'south/pair');
    south.approve('restart', 'north/pair');
    await run();
    assert.deepEqual(north.book.spentApprovals(), [], 'approval: one person has decided');
  },
  async 'reopening revokes an approval that waits for the counterparty'({ north, south, run }) {
    const ids = [north.approve('match', 'TYPO'), north.approve('restart', 'south/pair')];
    await run();
    for (const id of ids) north.act('checker', { type: 'reopen', break: id });
    south.approve('match', 'TYPO');
    south.approve('restart', 'north/pair');
    const { manual, isRestart } = await run();
    assert.deepEqual([manual, isRestart], [[], false], 'approval: a revoked one has taken effect');
  },
};

/** Runs an attack, and rejects if it breaks a rule. */
export async function attack(title: string): Promise<void> {
  const cleanUps: (() => void)[] = [];
  try {
    await attackTitled(APPROVAL_ATTACKS, title)(await twoDesks((each) => cleanUps.push(each)));
  } finally {
    for (const cleanUp of cleanUps) cleanUp();
  }
}
