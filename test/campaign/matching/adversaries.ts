/** The strategies of Byzantine parties. Each runs the honest state machine, and changes what it gets and sends. */

import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode, encode } from '../../../src/crypto/encoding/encoding.js';
import type { MatchingEffects, MatchingInput } from '../../../src/matching/core/bank.js';
import { canonicalRows, rowCommitmentCodec } from '../../../src/matching/core/exchange/row-codec.js';
import { RowExchange } from '../../../src/matching/core/exchange/row-exchange.js';
import { chainsIn } from '../../../src/matching/core/pair/chain.js';
import {
  mentionsCodec,
  type PairMessage,
  pairMessageCodec,
  readPairMessage,
  revealCodec,
} from '../../../src/matching/core/pair/messages.js';
import { bothSides } from '../../../src/matching/core/rows.js';
import { NO_EFFECTS, type StepFilter } from '../../matching/sim/matching-node.js';
import type { ByzantineParty, PartyContext } from '../../matching/sim/simulation.js';

const NO_MENTIONS = encode(mentionsCodec(0, 0), []);

/** The names of all strategies of a Byzantine party. */
export const MATCHING_ADVERSARIES = [
  'silent',
  'change-rows',
  'flood',
  'withhold-signature',
  'two-results',
  'withdraw-all',
  'false-day',
  'false-parent',
  'false-mentions',
] as const;

/**
 * The strategy of a Byzantine party in bilateral matching.
 *
 * - `silent` sends nothing.
 * - `change-rows` commits to its rows, and then exchanges others.
 * - `flood` sends its counterparties noise, repetitions and oversized messages.
 * - `withhold-signature` takes its counterparty's signature of the result, and keeps its own.
 * - `two-results` does the same, and then asks for a second result with the same parent.
 * - `withdraw-all` withdraws every standing match, and matches that never were.
 * - `false-day` states days before and after the true one, just within the allowed distance or far beyond it.
 * - `false-parent` asks for a restart from a result that nobody has signed.
 * - `false-mentions` says that its texts name random rows, and signs whatever its counterparty computes from that.
 */
export type MatchingAdversary = (typeof MATCHING_ADVERSARIES)[number];

/** All that a Byzantine party knows and can do. */
interface StrategyContext extends PartyContext {
  /** Returns whether the party attacks now. Otherwise it is honest. */
  attacks(): boolean;
}

/** The base class of all strategies. By default it is honest. */
class Strategy {
  /** Whether the party has departed from the protocol. */
  hasActed = false;
  readonly #send: MatchingEffects['send'][number][] = [];

  constructor(protected readonly context: StrategyContext) {}

  readonly filter: StepFilter = (input, step) => {
    if (!this.context.attacks()) return step();
    const effects = this.#admits(input) ? step() : NO_EFFECTS;
    for (const { to, bytes } of effects.send)
      if (this.sends(to, decode(pairMessageCodec, bytes))) this.#send.push({ to, bytes });
      else this.hasActed = true;
    return { ...effects, send: this.#send.splice(0) };
  };

  #admits(input: MatchingInput): boolean {
    if (input.type === 'reading') return this.reads(input);
    if (input.type !== 'message') return true;
    const message = readPairMessage(input.bytes);
    return !message || this.receives(input.from, message);
  }

  /** Returns whether the honest state machine gets a reading, which the strategy may change. */
  protected reads(_reading: { day: number }): boolean {
    return true;
  }

  /** Returns whether the honest state machine gets a message. */
  protected receives(_from: number, _message: PairMessage): boolean {
    return true;
  }

  /** Returns whether a message of the honest state machine is sent. */
  protected sends(_to: number, _message: PairMessage): boolean {
    return true;
  }

  protected send(to: number, message: PairMessage | Uint8Array): void {
    this.hasActed = true;
    this.#send.push({
      to,
      bytes: message instanceof Uint8Array ? message : encode(pairMessageCodec, message),
    });
  }
}

/** The payloads of the numbered messages of one attempt, by index, and the exchange that replaces the honest one. */
interface FalseExchange {
  readonly ours: Uint8Array[];
  readonly theirs: Uint8Array[];
  exchange?: RowExchange;
  /** The index of the counterparty's next message, or null once the exchange has ended. */
  next: number | null;
}

/** Commits to its rows, and once it knows both seeds, exchanges its open rows with one amount raised. */
class ChangeRows extends Strategy {
  readonly #exchanges = new Map<string, FalseExchange>();

  protected override receives(from: number, message: PairMessage): boolean {
    this.#record(from, 'theirs', message);
    return true;
  }

  protected override sends(to: number, message: PairMessage): boolean {
    if (message.type === 'numbered' && message.index >= 2) return false;
    this.#record(to, 'ours', message);
    return true;
  }

  #record(peer: number, sender: 'ours' | 'theirs', message: PairMessage): void {
    if (message.type !== 'numbered') return;
    const { attempt, index, payload } = message;
    const state = this.#exchanges.get(`${peer}/${attempt}`) ?? { ours: [], theirs: [], next: 2 };
    this.#exchanges.set(`${peer}/${attempt}`, state);
    state[sender][index] ??= payload;
    if (![state.ours, state.theirs].every((sent) => sent[0] && sent[1])) return;
    while (state.next !== null && (!state.exchange || state.theirs[state.next])) {
      const received = state.exchange && state.theirs[state.next++];
      state.exchange ??= this.#createExchange(peer, state);
      const step = received ? state.exchange.receive(received) : state.exchange.start();
      if (step.type !== 'waiting') state.next = null;
      if (step.type === 'failed') continue;
      // Under rules with free text, the counterparty computes no result before it has the mentions.
      const hasMentions = step.type === 'done' && this.context.book.rules.referenceIn !== null;
      for (const reply of [step.send, hasMentions ? NO_MENTIONS : null].filter((each) => each !== null)) {
        this.send(peer, { type: 'numbered', attempt, index: state.ours.length, payload: reply });
        state.ours.push(reply);
      }
    }
  }

  #createExchange(peer: number, { ours, theirs }: FalseExchange): RowExchange {
    const { book, names } = this.context;
    const { rules } = book;
    const { side, open } = book.pairWith(names[peer]!);
    const rows = [...open.values()].map(({ values }, i) => ({
      values: i > 0 ? values : values.with(rules.amount, (values[rules.amount] as bigint) + 1n),
    }));
    const commitment = (sent: Uint8Array[]) => decode(rowCommitmentCodec, sent[0]!);
    const seed = (sent: Uint8Array[]) => decode(revealCodec, sent[1]!).seed;
    return new RowExchange({
      rules,
      side,
      rows: canonicalRows(rules, rows, side).shared,
      commitments: bothSides(side, commitment(ours), commitment(theirs)),
      seeds: bothSides(side, seed(ours), seed(theirs)),
    });
  }
}

/** The number of requests and of junk messages with which a flood follows each honest message. */
const FLOOD_SIZE = 10;

/** Announces attempt after attempt, offers 2^30 rows now and then, asks for everything again, and sends junk. */
class Flood extends Strategy {
  protected override sends(to: number, message: PairMessage): boolean {
    const { random } = this.context;
    if (message.type === 'announce' && random.chance(0.2)) {
      const { announcement } = message;
      for (let i = 1; i <= FLOOD_SIZE; i++)
        this.send(to, { ...message, announcement: { ...announcement, attempt: announcement.attempt + i } });
    }
    if (message.type !== 'numbered') return true;
    if (message.index === 0 && random.chance(1 / 3)) {
      const commitment = { ...decode(rowCommitmentCodec, message.payload), count: 2 ** 30, bytes: 2 ** 31 };
      this.send(to, { ...message, payload: encode(rowCommitmentCodec, commitment) });
      return false;
    }
    for (let i = 0; i < FLOOD_SIZE; i++) {
      this.send(to, { type: 'request', attempt: message.attempt, index: 0 });
      const junk = random.bytes(64);
      const numbered = { ...message, index: message.index + 8 + random.int(100), payload: junk };
      this.send(
        to,
        random.pick([junk, numbered, { type: 'signature', signature: junk, asks: true } as const]),
      );
    }
    return true;
  }
}

/** Keeps its signature, so that it alone holds the co-signed result. */
class WithholdSignature extends Strategy {
  protected override sends(_to: number, { type }: PairMessage): boolean {
    return type !== 'signature';
  }
}

/** Pockets the counterparty's signature, forgets the result, and asks for another one with the same parent. */
class TwoResults extends WithholdSignature {
  readonly #pocketed = new Set<string>();

  protected override receives(from: number, message: PairMessage): boolean {
    if (message.type !== 'signature') return true;
    const { book, names, reopen } = this.context;
    const chains = chainsIn(book.store);
    const state = chains.get(names[from]!);
    if (!state?.prepared?.isSigned || this.#pocketed.has(toHex(message.signature))) return false;
    this.#pocketed.add(toHex(message.signature));
    chains.set(names[from]!, { ...state, prepared: null });
    reopen();
    return false;
  }
}

/** Withdraws every standing match, each of them twice, and one that never was. */
class WithdrawAll extends Strategy {
  protected override reads({ day }: { day: number }): boolean {
    const { book } = this.context;
    for (const { counterparty, period, leaf } of book.pairs.flatMap(({ matches }) => [...matches.values()]))
      book.approve(
        [{ type: 'unmatch', id: `${counterparty}/${period}/${leaf}`, counterparty, period, leaf }],
        day,
      );
    return true;
  }

  protected override sends(to: number, message: PairMessage): boolean {
    if (message.type !== 'announce') return true;
    const honest = message.announcement.withdrawals;
    const withdrawals = [...honest, ...honest, { period: 0, leaf: 0, byHand: true }];
    this.send(to, { ...message, announcement: { ...message.announcement, withdrawals } });
    return false;
  }
}

/** Dates its matches early and later periods late, so that the counterparty's withdrawals look too old. */
class FalseDay extends Strategy {
  protected override reads(reading: { day: number }): boolean {
    const lie = this.context.random.pick([-14, -14, 14, 14, 100, -100]);
    reading.day = Math.max(0, reading.day + lie);
    this.hasActed = true;
    return true;
  }
}

const FORGED_PERIOD = 1_000_000;

/** Renumbers its last result, and approves a restart. The run lets the counterparties' people approve it too. */
class FalseParent extends Strategy {
  protected override reads(): boolean {
    const { book, names, reopen } = this.context;
    const chains = chainsIn(book.store);
    let hasForged = false;
    for (const name of names) {
      const state = chains.get(name);
      if (!state?.last || state.prepared || state.last.result.period >= FORGED_PERIOD) continue;
      const result = { ...state.last.result, period: FORGED_PERIOD };
      chains.set(name, { ...state, last: { ...state.last, result } });
      book.enter(name).updateRestart({ approval: 'forged', isComplete: true });
      hasForged = true;
    }
    this.hasActed ||= hasForged;
    // The new state machine gets the reading again.
    if (hasForged) reopen();
    return !hasForged;
  }
}

/** Sends random mentions, of which a few name a row that does not exist, and returns the counterparty's digest as its own. */
class FalseMentions extends Strategy {
  /** The number of rows that each bank has offered, and the index of the false mentions, by link and attempt. */
  readonly #attempts = new Map<
    string,
    { ours?: number; theirs?: number; index?: number; hasAnswered?: boolean }
  >();

  #stateOf(peer: number, attempt: number) {
    const key = `${peer}/${attempt}`;
    return this.#attempts.get(key) ?? this.#attempts.set(key, {}).get(key)!;
  }

  protected override sends(to: number, message: PairMessage): boolean {
    if (message.type !== 'numbered') return true;
    const state = this.#stateOf(to, message.attempt);
    if (message.index === 0) state.ours = decode(rowCommitmentCodec, message.payload).count;
    const { ours, theirs, index = message.index } = state;
    if (message.index > index) return false;
    if (!ours || !theirs || !equalBytes(message.payload, NO_MENTIONS)) return true;
    const { random } = this.context;
    const mentions = Array.from({ length: ours }, (_, row) => ({
      row,
      named: random.pick([null, random.int(theirs)]),
    }));
    if (random.chance(0.2)) mentions[0]!.named = theirs;
    state.index = index;
    this.send(to, { ...message, payload: encode(mentionsCodec(ours, theirs + 1), mentions) });
    return false;
  }

  protected override receives(from: number, message: PairMessage): boolean {
    if (message.type !== 'numbered') return true;
    const state = this.#stateOf(from, message.attempt);
    if (message.index === 0) state.theirs = decode(rowCommitmentCodec, message.payload).count;
    if (state.index === undefined || message.payload.length !== 32) return true;
    // Two such banks would otherwise return each other's digest without end.
    if (state.hasAnswered) return false;
    state.hasAnswered = true;
    this.send(from, { ...message, index: state.index + 1 });
    this.send(from, { type: 'signature', signature: this.context.sign(message.payload), asks: false });
    return false;
  }
}

const STRATEGIES = {
  'change-rows': ChangeRows,
  flood: Flood,
  'withhold-signature': WithholdSignature,
  'two-results': TwoResults,
  'withdraw-all': WithdrawAll,
  'false-day': FalseDay,
  'false-parent': FalseParent,
  'false-mentions': FalseMentions,
};

/** A Byzantine party with one of the named strategies. */
export class Adversary implements ByzantineParty {
  #strategy: Strategy | null = null;

  /** @param attacks returns whether the party attacks now; by default it always does */
  constructor(
    readonly name: MatchingAdversary,
    private readonly attacks = () => true,
  ) {}

  /** Whether the party has departed from the protocol. A silent one always has. */
  get hasActed(): boolean {
    return this.#strategy?.hasActed ?? true;
  }

  filterFor(context: PartyContext): StepFilter | null {
    if (this.name === 'silent') return null;
    this.#strategy = new STRATEGIES[this.name]({ ...context, attacks: this.attacks });
    return this.#strategy.filter;
  }
}
