import type { VoteRefusal } from '../../../src/consortium/consensus/safety.js';
import type { BankMachine, BankState } from './bank-machine.js';
import { nameOfSlot, VALUES } from './bounds.js';
import type { Call } from './call.js';
import type { Certificates } from './certificates.js';
import { type Step, withBankState } from './explore.js';
import type { Removal } from './removals.js';
import type { Move, World } from './world.js';

/** A move by a particular honest bank. */
export interface Action {
  readonly bank: number;
  readonly move: Move;
}

/**
 * Returns the whole run, including its prefix, with an identity for each bank. {@link explore} treats banks
 * as interchangeable.
 */
export function identifyBanks(world: World, steps: readonly Step[]): Action[] {
  let banks = world
    .afterPrefix()
    .map(({ id }, bank) => ({ id, bank }))
    .sort((a, b) => a.id - b.id);
  const phases = Math.max(...world.prefix.map((calls) => calls.length));
  const prefix = Array.from({ length: phases }, (_, phase) =>
    world.prefix.flatMap((calls, bank) => (calls[phase] ? [{ bank, move: [calls[phase]!] }] : [])),
  );
  const actions = steps.map(({ place, move }): Action => {
    const { id, bank } = banks[place]!;
    const next = world.applyMove(world.machine.get(id), move)!;
    const state = withBankState(
      banks.map((each) => each.id),
      place,
      next,
    );
    const rest = banks.filter((each) => each.bank !== bank);
    const applyMove = [...rest, { id: next.id, bank }].sort((a, b) => a.id - b.id);
    if (applyMove.some((each, i) => each.id !== state[i])) throw new Error('a step lost its bank');
    banks = applyMove;
    return { bank, move };
  });
  return [...prefix.flat(), ...actions];
}

/** Shortens a violating run until no action, and no learning of a certificate, can be left out. */
export function shortenRun(world: World, actions: readonly Action[]): Action[] {
  let run = [...actions];
  for (let changed = true; changed;) {
    changed = false;
    for (let at = run.length - 1; at >= 0; at--) {
      const { bank, move } = run[at]!;
      const shorter = [run.toSpliced(at, 1), run.toSpliced(at, 1, { bank, move: move.slice(-1) })];
      const better = shorter.find(
        (each) => (each.length < run.length || move.length > 1) && replay(world, each)?.reason,
      );
      if (!better) continue;
      run = better;
      changed = true;
    }
  }
  return run;
}

/** Replays a run and returns its outcome, or null if one of its actions is impossible. */
function replay(
  world: World,
  actions: readonly Action[],
): { readonly banks: BankState[]; readonly signed: Certificates; readonly reason: string | null } | null {
  const banks = unsigned(world);
  for (const { bank, move } of actions) {
    const possible = world.moves(world.signed(ids(banks))).flat();
    const next = move.every((call) => possible.includes(call)) && world.applyMove(banks[bank]!, move);
    if (!next) return null;
    banks[bank] = next;
  }
  const signed = world.signed(ids(banks));
  return { banks, signed, reason: world.violation(signed) };
}

/**
 * Formats a run as a golden trace. A call that the complete rules would refuse is followed by their reason,
 * in brackets.
 *
 * @param unchanged the bank's state machine with all rules in place
 */
export function formatRun(
  world: World,
  removal: Removal,
  actions: readonly Action[],
  unchanged: BankMachine,
): string {
  const { banks, faults } = world.space.bounds;
  const { honest, quorum } = world.space;
  const byzantine = Array.from({ length: faults }, (_, i) => nameOf(honest + i)).join(', ');
  const lines = [
    `Without: ${removal.rule}.`,
    `${banks} banks, quorum ${quorum}; ${byzantine} is Byzantine: it leads, and has signed whatever is needed.`,
    '',
  ];
  const now = unsigned(world);
  for (const { bank, move } of actions) {
    for (const call of move) {
      const refusal = refusalOf(unchanged, now[bank]!, call);
      lines.push(`${nameOf(bank)}  ${formatCall(call)}${refusal ? `   [${refusal}]` : ''}`);
      now[bank] = world.applyMove(now[bank]!, [call]) ?? now[bank]!;
    }
  }
  const signed = world.signed(ids(now));
  lines.push('', `${world.violation(signed)}${decisions(world, signed, now)}.`, '');
  return lines.join('\n');
}

/** Returns the reason for which the complete rules refuse this call to a bank with this log, or null. */
function refusalOf(unchanged: BankMachine, bankState: BankState, call: Call): VoteRefusal | null {
  const answer = unchanged.apply(unchanged.fromLog(bankState.log), call);
  return typeof answer === 'string' ? answer : null;
}

function decisions(world: World, signed: Certificates, banks: readonly BankState[]): string {
  if (world.property === 'contents') return '';
  const { space } = world;
  const descriptions = space.slots.flatMap((slot) =>
    [...VALUES].flatMap((name, value) => {
      const bit = space.bit(slot, value);
      if (!(signed.decided & bit)) return [];
      const by = [...banks.keys()].filter((bank) => banks[bank]!.committed & bit).map(nameOf);
      return [`${name} in ${nameOfSlot(slot)} by ${by.join(', ')} and the Byzantine bank`];
    }),
  );
  return `: ${descriptions.join('; ')}`;
}

function formatCall(call: Call): string {
  if (call.act === 'timeout') return `gives up view ${call.view}`;
  const what = `${VALUES[call.value]} in ${nameOfSlot(call.slot)}`;
  if (call.act === 'hold') return `is shown the prepare certificate of ${what}`;
  if (call.act === 'commit') return `second phase  ${what}`;
  const { justification, slot, attested } = call;
  const shown = justification
    ? `, shown that view ${justification.view} ended with ${justification.value === null ? 'nothing' : VALUES[justification.value]}`
    : slot.view > 0
      ? ', shown no timeout certificate'
      : '';
  return `first phase   ${what}${shown}${attested === 'no' ? ', shown no attestations' : ''}`;
}

const unsigned = (world: World): BankState[] => world.initial.map(() => world.machine.initial);
const nameOf = (bank: number): string => String.fromCharCode(97 + bank);
const ids = (banks: readonly BankState[]): number[] => banks.map(({ id }) => id);
