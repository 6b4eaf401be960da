// Attacks on the early decision to run an epoch. Banks 0 to 2 run the real agreement, and bank 3 is Byzantine.

import { type Decision, StatusBoard } from '../../../src/protocol/barrier/status.js';
import { ESTIMATE, StopAgreement, VOTE } from '../../../src/protocol/barrier/stop-agreement.js';
import { EPOCH, statusOf } from '../../protocol/barrier/driver.js';
import type { Attacks } from './attack.js';

const thresholds = { size: 4, faults: 1, quorum: 3 };
const BYZANTINE = 3;
const FOR_STOP = ESTIMATE.stop | VOTE.stop;

/**
 * Banks 0 and 1 propose `run`, and bank 2 makes these proposals. The Byzantine bank supports `run` towards bank 0, which
 * is then cut off. Banks 1 and 2 now want to stop, and the Byzantine bank helps them.
 */
function splitAfter(proposals: readonly Decision[]): string[] {
  const board = new StatusBoard(thresholds);
  const banks = [0, 1, 2].map(
    (self) => new StopAgreement({ thresholds, self, delta: 0 }, board, EPOCH, null),
  );
  const step = (self: number, proposal: Decision, heard: readonly number[]) => {
    board.present = heard;
    banks[self]!.advance(proposal, 0);
    board.statuses.set(self, statusOf(banks[self]!.status));
  };
  step(1, 'run', []);
  for (const proposal of proposals) step(2, proposal, []);
  board.statuses.set(BYZANTINE, statusOf({ rounds: [ESTIMATE.run] }));
  step(0, 'run', [1, 2, BYZANTINE]);
  board.statuses.set(BYZANTINE, statusOf({ rounds: [FOR_STOP, FOR_STOP] }));
  for (let turn = 0; turn < 10; turn++) step(1 + (turn % 2), 'stop', [1, 2, BYZANTINE]);
  const decisions = new Set(banks.flatMap(({ status }) => status.decision ?? []));
  if (decisions.size === 0) return ['setup: no bank decides'];
  return decisions.size > 1 ? ['agreement: one bank runs the epoch, and the others stop before it'] : [];
}

export const EARLY_DECISION: Attacks = {
  'consents arrive after all banks have proposed to run': () => splitAfter(['run']),
  'consents arrive after all banks but one have proposed to run': () => splitAfter([]),
  'all banks have proposed to run, but one proposed to stop before': () => splitAfter(['stop', 'run']),
};
