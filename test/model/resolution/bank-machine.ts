/**
 * The states and moves of one honest executor, as the production `FunctionCertifier` makes them. The bank is number 0, its honest peers
 * are 1 and 2, and bank 3 is Byzantine. Outputs are numbered, and −1 stands for none.
 *
 * A certifier cannot be copied, so a state keeps the inputs since the last restart, and replays them. Two states count as equal
 * if they have the same history and answer all queries alike. The reasons of failures are not told apart.
 */

import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import type { LogEntry } from '../../../src/protocol/effects/write-ahead-log.js';
import {
  CERTIFIER_TIMERS,
  type FunctionCertifier,
} from '../../../src/protocol/steps/resolve/function-certifier.js';
import { Executor, FAILED, type SealedEpoch } from './executor.js';

const [LIMIT_TIMER, DEADLINE_TIMER, POLL_TIMER] = CERTIFIER_TIMERS as [string, string, string];

/** The facts about a bank that outlast a crash. Other banks depend on nothing else. */
export interface History {
  readonly calls: number;
  /** The output that its own function has returned. */
  readonly returned: number;
  /** The output in its log. */
  readonly stored: number;
  /** The output for which it has made a signature. */
  readonly signed: number;
  /** Whether it has reported that it has no output of its own. */
  readonly hasFailed: boolean;
}

export interface Move {
  readonly name: string;
  readonly input: (certifier: FunctionCertifier, bank: Executor) => void;
  /** The output that the function returns, or −1 if it fails. Such a move needs a running call. */
  readonly returns?: number;
  /** Returns whether the move is possible, given the histories of banks 0, 1 and 2. By default it always is. */
  readonly isPossible?: (histories: readonly History[]) => boolean;
}

export interface BankState {
  readonly history: History;
  readonly log: readonly LogEntry[];
  /** The log at the last restart, whether the bank was overtaken by then, and the moves since. */
  readonly life: {
    readonly log: readonly LogEntry[];
    readonly moves: readonly Move[];
    readonly isOvertaken: boolean;
  };
  /** Whether it has learned, in this life and before any call or vote, that f + 1 banks are past the epoch. */
  readonly isLate: boolean;
  readonly isCalling: boolean;
  /** The output that it has a certificate for, and the one that it asks an honest bank for. */
  readonly certified: number;
  readonly wanted: number;
  readonly isOver: boolean;
  readonly violation: string | null;
  /** For each move, the state after it, followed by those after a crash in the middle of it. */
  readonly next: Map<Move, readonly BankState[]>;
}

type Effects = ReturnType<Executor['step']>;

const RESTART: Move = { name: 'restart', input() {} };
const RETURN: Move = { name: 'restart after the others have left', input() {} };
const COMPUTED_LATE = 'computed after the others have left';

export class BankMachine {
  readonly moves: readonly Move[];
  readonly initial: BankState;
  readonly #states = new Map<string, BankState>();

  /** @param honestOutputs the number of outputs that honest functions may return. The Byzantine bank has one more. */
  constructor(
    private readonly epoch: SealedEpoch,
    honestOutputs: 1 | 2,
  ) {
    this.moves = [...movesOf(epoch, honestOutputs)];
    this.initial = this.#restart({ calls: 0, returned: -1, stored: -1, signed: -1, hasFailed: false }, []);
  }

  get size(): number {
    return this.#states.size;
  }

  after(state: BankState, move: Move): readonly BankState[] {
    if (!state.next.has(move)) state.next.set(move, this.#apply(state, move));
    return state.next.get(move)!;
  }

  #apply(state: BankState, move: Move): BankState[] {
    const { life, log } = state;
    if (move === RESTART) return [this.#restart(state.history, log)];
    if (move === RETURN) return [this.#restart(state.history, log, true)];
    const isDue = log.length === 0 && !state.history.hasFailed;
    if (move.name === COMPUTED_LATE && !isDue) return [state];
    if (move.returns !== undefined && !state.isCalling) return [state];
    const bank = new Executor(this.epoch, 0, life.log, life.isOvertaken);
    bank.step();
    for (const { input } of life.moves) bank.step(input);
    const effects = bank.step(move.input);
    const history = { ...state.history, returned: move.returns ?? state.history.returned };
    const isCalling = state.isCalling && move.returns === undefined;
    const whole = this.#observe(bank, effects, {
      history,
      log,
      isCalling,
      life: { ...life, moves: [...life.moves, move] },
    });
    // A host writes the log before it sends or calls anything, and may crash after any entry.
    const torn = effects.logged.map((_, i) =>
      this.#restart(history, [...log, ...effects.logged.slice(0, i + 1)]),
    );
    return [whole, ...torn];
  }

  #restart(history: History, log: readonly LogEntry[], isOvertaken = false): BankState {
    const bank = new Executor(this.epoch, 0, log, isOvertaken);
    return this.#observe(bank, bank.step(), {
      history,
      log,
      isCalling: false,
      life: { log, moves: [], isOvertaken },
    });
  }

  /** Returns the state after a step. Its queries use the bank up. */
  #observe(
    bank: Executor,
    { logged, output, sent }: Effects,
    before: Pick<BankState, 'history' | 'log' | 'isCalling' | 'life'>,
  ): BankState {
    const { certifier } = bank;
    const log = [...before.log, ...logged];
    const reports = sent.flatMap(({ message }) => (message.type === 'resolution-vote' ? [message] : []));
    const signed = [
      before.history.signed,
      ...reports.map(({ vote }) => bank.placeOf(vote?.claim.digest)),
    ].filter((each) => each >= 0);
    const calls = output.filter(({ type }) => type === 'call-function').length;
    const stored = log.find((entry) => entry.type === 'resolution-stored');
    const history: History = {
      calls: before.history.calls + calls,
      returned: before.history.returned,
      stored: this.epoch.outputs.findIndex((each) => stored && equalBytes(each.output, stored.output)),
      signed: signed[0] ?? -1,
      hasFailed: before.history.hasFailed || reports.some(({ failure }) => failure),
    };
    const { certificate, isOver } = certifier;
    const certified = bank.placeOf(certificate?.claim.digest);
    const served = this.epoch.outputs.map(({ claim }) => bank.serves(claim.digest));
    const asked = bank.step(() => certifier.onTimer(POLL_TIMER)).sent.find(({ to }) => to !== 3)?.message;
    const wanted = bank.placeOf(asked?.type === 'resolution-request' ? asked.digest : null);
    certifier.onTimer(DEADLINE_TIMER);
    const isLate = bank.isOvertaken && !before.log.some(({ type }) => type === 'resolution-stored');
    const violations = {
      'convergence: a bank calls or signs after the others have left': isLate && logged.length > 0,
      'calls: the function is called twice': history.calls > 1,
      'equivocation: a bank signs two outputs': new Set(signed).size > 1,
      'agreement: a certificate has fewer than 2f + 1 signers': certificate && certificate.signers.length < 3,
      'validity: a bank holds other bytes than a digest names': served.some(
        (each, i) => each && !equalBytes(each, this.epoch.outputs[i]!.output),
      ),
      'termination: a bank ends without the certified output before its deadline':
        certificate && isOver && !served[certified],
      'termination: a bank waits beyond its deadline': !certifier.isOver,
    };
    const violation = Object.entries(violations).find(([, isBroken]) => isBroken)?.[0] ?? null;
    const isCalling = before.isCalling || calls > 0;
    const heard = certifier.reports.map(({ digest, failure }) => [digest?.slice(0, 8), failure !== null]);
    const facts = { history, isCalling, isLate, certified, wanted, isOver, violation };
    const key = JSON.stringify([facts, heard, served.map(Boolean), log.map(({ type }) => type)]);
    if (!this.#states.has(key)) this.#states.set(key, { ...facts, log, life: before.life, next: new Map() });
    return this.#states.get(key)!;
  }
}

/** Yields all moves. A message that has been sent may arrive at any later time, any number of times, or never. */
function* movesOf(epoch: SealedEpoch, honestOutputs: number): Iterable<Move> {
  yield RESTART;
  yield RETURN;
  yield {
    name: COMPUTED_LATE,
    input(certifier, bank) {
      bank.isOvertaken = true;
      certifier.onComputed(epoch.computed);
    },
  };
  yield { name: 'time limit', input: (certifier) => certifier.onTimer(LIMIT_TIMER) };
  yield { name: 'computed', input: (certifier) => certifier.onComputed(epoch.computed) };
  yield { name: 'throws', returns: -1, input: (certifier) => certifier.onAnswer('error') };
  for (const from of [1, 2, 3])
    yield {
      name: `failure of ${from}`,
      input: (certifier) => certifier.onVote(from, FAILED),
      isPossible: (histories) => histories[from]?.hasFailed ?? true,
    };
  for (const [place, { answer, output, claim }] of epoch.outputs.slice(0, honestOutputs + 1).entries()) {
    if (place < honestOutputs)
      yield {
        name: `returns ${place}`,
        returns: place,
        input: (certifier) => certifier.onAnswer(answer),
      };
    for (const from of [1, 2, 3]) {
      const vote = epoch.voteOf(from, claim);
      yield {
        name: `vote of ${from} for ${place}`,
        input: (certifier) => certifier.onVote(from, vote),
        isPossible: (histories) => from === 3 || histories[from]!.signed === place,
      };
    }
    yield {
      name: `output ${place}`,
      input: (certifier) => certifier.onOutput({ type: 'resolution-output', epoch: 0, output }),
    };
    const certificate = epoch.certificateOf([1, 2, 3], claim);
    yield {
      name: `certificate for ${place}`,
      input: (certifier) => certifier.onCertificate(certificate),
      isPossible: (histories) => histories.filter(({ signed }) => signed === place).length >= 2,
    };
  }
}
