/** Voters with fast simulated signatures, which prove nothing outside a simulation. */

import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import type {
  DecisionCommittee,
  DecisionVoter,
} from '../../../src/extensions/replication/core/decisions/terms.js';
import { simulatedAuthenticators } from '../replication/authenticators.js';

/** Returns the voters of a genesis manifest. */
export function simulatedVoters(size: number, faults = maxFaults(size)): DecisionVoter[] {
  const banks = Array.from({ length: size }, (_, i) => ({ id: `bank-${i}`, identity: Uint8Array.of(0, i) }));
  return votersOf(banks, faults, []);
}

/**
 * Returns the voters of the manifest that follows a voter's.
 * @param rotated the banks that stay and get new keys
 */
export function successorVoters(
  before: DecisionVoter,
  ids: readonly string[],
  rotated: readonly string[] = [],
): DecisionVoter[] {
  const predecessors = [...(before.predecessors ?? []), before];
  const kept = before.banks.filter(({ id }) => !rotated.includes(id));
  const banks = ids.map(
    (id, i) => kept.find((bank) => bank.id === id) ?? { id, identity: Uint8Array.of(predecessors.length, i) },
  );
  return votersOf(banks, maxFaults(banks.length), predecessors);
}

function votersOf(
  banks: DecisionVoter['banks'],
  faults: number,
  predecessors: DecisionCommittee[],
): DecisionVoter[] {
  return simulatedAuthenticators(banks.length, predecessors.length).map(({ sign, verify }, bank) => ({
    consortiumId: new Uint8Array(32).fill(predecessors.length),
    size: banks.length,
    faults,
    banks,
    predecessors,
    bank,
    sign,
    verify,
  }));
}
