/**
 * Searches all runs of the resolution among three honest executors and a Byzantine one, which has signed everything. Functions
 * return any output at any time, throw or never return. Timers fire and banks crash at any moment.
 *
 * Banks affect each other only through their histories, and a longer history only permits more moves. So a state of the
 * search is three histories, and each bank is taken to be in every state that it can reach with its history, given the
 * others'. That includes all real runs. The search of a bank goes on after it would have ended its epoch.
 */

import { getOrInsert } from '../../../src/data/maps.js';
import { breadthFirst, type Search } from '../base/breadth-first.js';
import { BankMachine, type BankState, type History } from './bank-machine.js';
import type { SealedEpoch } from './executor.js';

const keyOf = (history: History): string => Object.values(history).join();

export interface ResolutionSearch extends Search<string> {
  /** The number of states of one bank. */
  readonly bankStates: number;
  /** The outputs that were certified in some state. */
  readonly certified: number[];
}

/** @param honestOutputs the number of different outputs that honest functions may return */
export function searchResolution(epoch: SealedEpoch, honestOutputs: 1 | 2): ResolutionSearch {
  const machine = new BankMachine(epoch, honestOutputs);
  const reachable = new Map<string, Map<string, BankState[]>>();
  const certified = new Set<number>();

  /** Returns the states that bank 0 can reach, by their history. */
  function statesAmong(peers: readonly History[]): Map<string, BankState[]> {
    const key = peers.map(({ signed, hasFailed }) => `${signed}/${hasFailed}`).join();
    if (reachable.has(key)) return reachable.get(key)!;
    const states = new Set([machine.initial]);
    for (const state of states) for (const next of successorsOf(state, peers)) states.add(next);
    const byHistory = new Map<string, BankState[]>();
    for (const state of states) getOrInsert(byHistory, keyOf(state.history), () => []).push(state);
    reachable.set(key, byHistory);
    return byHistory;
  }

  const successorsOf = (state: BankState, peers: readonly History[]): BankState[] =>
    state.violation
      ? []
      : machine.moves.flatMap((move) =>
          move.isPossible?.([state.history, ...peers]) === false ? [] : machine.after(state, move),
        );

  const make = (from: BankState, name: string) =>
    machine.after(from, machine.moves.find((move) => move.name === name)!)[0]!;

  /** Delivers the honest peers' votes and the output that the bank asks for, after its own call has ended. */
  function deliverAll(state: BankState, peers: readonly History[], due: number): BankState {
    const votes = [1, 2].flatMap((from) =>
      peers[from - 1]!.signed === due ? [`vote of ${from} for ${due}`] : [],
    );
    const informed = ['time limit', ...votes].reduce(make, state);
    return informed.wanted === due ? make(informed, `output ${due}`) : informed;
  }

  function* successors(histories: readonly History[]): Iterable<History[] | string> {
    const signersOf = (output: number) => histories.filter(({ signed }) => signed === output);
    const certifiable = [0, 1, 2].filter((output) => signersOf(output).length >= 2);
    for (const output of certifiable) {
      certified.add(output);
      if (histories.every(({ returned }) => returned !== output))
        yield 'validity: no honest function has returned a certified output';
      if (histories.filter(({ stored }) => stored === output).length < 2)
        yield 'availability: fewer than f + 1 honest banks store a certified output';
    }
    // A certificate is due if f + 1 honest banks have an output of their own in time, and no honest bank has another.
    const due = certifiable.find(
      (output) =>
        signersOf(output).filter(({ hasFailed }) => !hasFailed).length >= 2 &&
        histories.every(({ signed }) => signed === output || signed < 0),
    );
    for (const [bank, history] of histories.entries()) {
      const peers = histories.toSpliced(bank, 1);
      for (const state of statesAmong(peers).get(keyOf(history)) ?? []) {
        if (state.violation) yield state.violation;
        if (state.certified >= 0 && !certifiable.includes(state.certified))
          yield 'agreement: a bank certifies an output that f + 1 honest banks have not signed';
        if (state.isOver && state.certified < 0 && histories.some(({ hasFailed }) => !hasFailed))
          yield 'convergence: a bank gives up although an honest function has not failed';
        for (const output of certifiable) {
          const end = [`certificate for ${output}`, `output ${output}`].reduce(make, state);
          if (end.certified !== output || !end.isOver)
            yield "convergence: a bank refuses a peer's certificate";
        }
        if (due !== undefined && !state.isLate) {
          const end = deliverAll(state, peers, due);
          const holds = end.certified === due && end.isOver;
          const isWaitingForThird = end.history.signed === due && signersOf(due).length < 3;
          if (!holds && !isWaitingForThird)
            yield 'termination: a bank neither signs nor gets an output that is due';
        }
        for (const next of successorsOf(state, peers)) {
          if (next.violation) yield next.violation;
          if (next !== state && keyOf(next.history) !== keyOf(history))
            yield [...peers, next.history].sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1));
        }
      }
    }
  }

  const { history } = machine.initial;
  const search = breadthFirst<History[], string>([history, history, history], successors, (histories) =>
    histories.map(keyOf).join(' '),
  );
  return { ...search, bankStates: machine.size, certified: [...certified].sort() };
}
