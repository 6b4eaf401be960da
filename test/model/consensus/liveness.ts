import type { BankState } from './bank-machine.js';
import type { Call } from './call.js';
import { EMPTY_PAST, type Past } from './certificates.js';
import type { State, World } from './world.js';

/**
 * Checks that an honest leader of the next view can get a value decided from this state, if honest messages
 * arrive in time. All honest banks time out of the current view. For each timeout certificate that the leader
 * may then hold, it proposes the value that the certificate names, or a fresh one, and all honest banks must
 * vote in both phases.
 *
 * @param view the highest view that any bank is in
 * @returns null if the leader succeeds, or else the refusal that stops it
 */
export function livenessViolation(
  world: World,
  state: State,
  view: number,
  past: Past = EMPTY_PAST,
): string | null {
  const left = world.banks(state).map((bank) => {
    const next = world.machine.apply(bank, world.timeout(view));
    return typeof next === 'string' ? bank : next;
  });
  const timeoutValues = world
    .signed(
      left.map(({ id }) => id),
      { ...past, justification: null },
    )
    .timeoutValues(view);
  if (timeoutValues.length === 0) return `no timeout certificate of view ${view}`;
  for (const value of timeoutValues) {
    const slot = { view: view + 1, index: 0 };
    const prepare: Call = {
      act: 'prepare',
      slot,
      value: value ?? 0,
      justification: { view, value },
      attested: value === null ? 'itself' : 'no',
    };
    const refused = firstRefusal(world, left, [prepare, { act: 'commit', slot, value: value ?? 0 }]);
    if (refused) return refused;
  }
  return null;
}

/**
 * Makes every bank perform the calls in order, and returns the first refusal, or null if all of them sign.
 */
function firstRefusal(world: World, banks: readonly BankState[], calls: readonly Call[]): string | null {
  let now = [...banks];
  for (const each of calls) {
    const call = world.intern(each);
    const next = now.map((bank) => world.machine.apply(bank, call));
    const refusal = next.find((answer) => typeof answer === 'string');
    if (refusal) return `${call.act}: ${refusal}`;
    now = next as BankState[];
  }
  return null;
}
