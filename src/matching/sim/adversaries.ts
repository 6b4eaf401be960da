/**
 * The strategies of Byzantine parties. Each runs the honest state machine, and changes its effects. `types.ts`
 * describes them.
 */

import { decode, encode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import type { Random } from '../../protocol/local/random.js';
import { decodePeerFrame } from '../../replication/core/log/messages.js';
import { RowExchange } from '../core/exchange/row-exchange.js';
import {
  offerStatement,
  type PairMessage,
  pairRecordCodec,
  revealCodec,
  signedOfferCodec,
} from '../core/pair/messages.js';
import { pairResultDigest } from '../core/pair/result.js';
import { DEADLINE } from '../core/period/clock.js';
import { type PeriodOperation, periodOperation, periodOperationCodec } from '../core/period/machine.js';
import { recordCodec } from '../core/period/messages.js';
import { statementToSign, statementTree } from '../core/period/statement.js';
import type { MatchingEffects, MatchingInput } from '../core/period/types.js';
import { canonicalRows, sideOf } from '../core/rows.js';
import { type Signer, signStatement } from '../core/signing.js';
import type { BothSides, PairInput } from '../core/types.js';
import type { StepFilter } from './matching-node.js';
import type { MatchingAdversary } from './types.js';
import { isSignature, type ReadMessage, type Wire } from './wire.js';

/** All that a Byzantine party knows. */
interface StrategyContext {
  readonly signer: Signer;
  readonly wire: Wire;
  readonly random: Random;
  /** Returns whether the party attacks in a period. Otherwise it is honest. */
  readonly attacks: (period: number) => boolean;
}

/** The base class of all strategies. By default it is honest. */
export class Strategy implements StepFilter {
  /** Whether the party has departed from the protocol. */
  hasActed = false;
  /** The period that the party is in. */
  protected period = 1;
  /** The party's input for that period. */
  protected pairs: ReadonlyMap<string, PairInput> | null = null;
  #send: MatchingEffects['send'][number][] = [];
  #submit: MatchingEffects['submit'][number][] = [];

  constructor(protected readonly context: StrategyContext) {}

  step(input: MatchingInput, effects: MatchingEffects): MatchingEffects {
    const { wire, attacks, signer } = this.context;
    if (input.type === 'begin') this.pairs = input.pairs;
    if (attacks(this.period)) this.onStep(input, effects);
    for (const { to, bytes } of effects.send) {
      const message = wire.read(bytes)!;
      if (!attacks(message.period) || this.sends(to, message)) this.#send.push({ to, bytes });
    }
    for (const each of effects.submit) {
      const operation = decode(periodOperationCodec(signer.manifest.size), each.payload);
      if (!attacks(operation.period) || this.submits(operation)) this.#submit.push(each);
    }
    for (const output of effects.output) if (output.type === 'idle') this.period = output.period;
    return { ...effects, send: this.#send.splice(0), submit: this.#submit.splice(0) };
  }

  /** Sees a step of the honest state machine. */
  protected onStep(_input: MatchingInput, _effects: MatchingEffects): void {}

  /** Returns whether a message of the honest state machine is sent. */
  protected sends(_to: number, _message: ReadMessage): boolean {
    return true;
  }

  /** Returns whether an operation of the honest state machine is submitted. */
  protected submits(_operation: PeriodOperation): boolean {
    return true;
  }

  protected send(to: number, bytes: Uint8Array): void {
    this.hasActed = true;
    this.#send.push({ to, bytes });
  }

  protected sendPair(to: number, message: PairMessage): void {
    this.send(to, this.context.wire.writePair(this.period, message));
  }

  protected submit(operation: PeriodOperation): void {
    this.hasActed = true;
    this.#submit.push(periodOperation(this.context.signer.manifest.size, operation));
  }

  protected get peers(): number[] {
    const { manifest, index } = this.context.signer;
    return [...manifest.banks.keys()].filter((bank) => bank !== index);
  }

  protected nameOf(bank: number): string {
    return this.context.signer.manifest.banks[bank]!.id;
  }

  /** Returns the side of this party in its pair with `peer`. */
  protected sideWith(peer: number): keyof BothSides<unknown> {
    return sideOf(this.nameOf(this.context.signer.index), this.nameOf(peer));
  }

  protected bothSides<T>(peer: number, ours: T, theirs: T): BothSides<T> {
    return this.sideWith(peer) === 'first'
      ? { first: ours, second: theirs }
      : { first: theirs, second: ours };
  }
}

/** The payloads of the numbered messages of one pair, by index, and the exchange that replaces the honest one. */
interface FalseExchange {
  readonly ours: Uint8Array[];
  readonly theirs: Uint8Array[];
  exchange?: RowExchange;
  /** The index of the counterparty's next message, or null once the exchange has ended. */
  next: number | null;
}

/** Commits to its rows, and once it knows both seeds, exchanges them with one amount raised. */
class ChangeRows extends Strategy {
  readonly #exchanges = new Map<number, FalseExchange>();

  protected override onStep(input: MatchingInput): void {
    if (input.type === 'begin') {
      this.#exchanges.clear();
      for (const peer of this.peers)
        if (this.pairs?.get(this.nameOf(peer))?.rows.length)
          this.#exchanges.set(peer, { ours: [], theirs: [], next: 2 });
    }
    if (input.type !== 'message') return;
    const message = this.context.wire.read(input.bytes);
    const state = this.#exchanges.get(input.from);
    if (!state || message?.period !== this.period || message.pair?.type !== 'numbered') return;
    state.theirs[message.pair.index] ??= message.pair.payload;
    this.#advance(input.from, state);
  }

  protected override sends(to: number, { pair }: ReadMessage): boolean {
    const state = this.#exchanges.get(to);
    if (!state || pair?.type !== 'numbered') return true;
    if (pair.index >= 2) return false;
    state.ours[pair.index] = pair.payload;
    this.#advance(to, state);
    return true;
  }

  #advance(peer: number, state: FalseExchange): void {
    if (!state.ours[1] || !state.theirs[1]) return;
    while (state.next !== null && (!state.exchange || state.theirs[state.next])) {
      const received = state.exchange && state.theirs[state.next++];
      state.exchange ??= this.#createExchange(peer, state);
      const step = received ? state.exchange.receive(received) : state.exchange.start();
      if (step.type !== 'waiting') state.next = null;
      if (step.type === 'failed' || !step.send) continue;
      this.sendPair(peer, { type: 'numbered', index: state.ours.length, payload: step.send });
      state.ours.push(step.send);
    }
  }

  #createExchange(peer: number, { ours, theirs }: FalseExchange): RowExchange {
    const rules = matchingRules(this.context.signer.manifest.schema);
    const side = this.sideWith(peer);
    const { rows } = this.pairs!.get(this.nameOf(peer))!;
    const { values } = rows[0]!;
    const changed = { values: values.with(rules.amount, (values[rules.amount] as bigint) + 1n) };
    const commitment = (sent: Uint8Array[]) => decode(signedOfferCodec, sent[0]!).offer.commitment;
    const seed = (sent: Uint8Array[]) => decode(revealCodec, sent[1]!).seed;
    return new RowExchange({
      rules,
      side,
      rows: canonicalRows(rules, [changed, ...rows.slice(1)], side).shared,
      commitments: this.bothSides(peer, commitment(ours), commitment(theirs)),
      seeds: this.bothSides(peer, seed(ours), seed(theirs)),
    });
  }
}

/** The number of requests and of junk messages with which a flood follows each honest message. */
const FLOOD_SIZE = 10;

/** Offers a third of its counterparties 2^30 rows, and sends all others requests for everything, and junk. */
class Flood extends Strategy {
  protected override sends(to: number, { pair, period }: ReadMessage): boolean {
    const { signer, wire, random } = this.context;
    if (pair?.type !== 'numbered') return true;
    if (pair.index === 0 && random.chance(1 / 3)) {
      const honest = decode(signedOfferCodec, pair.payload).offer;
      const offer = { ...honest, commitment: { ...honest.commitment, count: 2 ** 30, bytes: 2 ** 31 } };
      const signature = signStatement(signer, offerStatement(period, to, offer));
      this.sendPair(to, { ...pair, payload: encode(signedOfferCodec, { offer, signature }) });
      return false;
    }
    for (let i = 0; i < FLOOD_SIZE; i++) {
      this.sendPair(to, { type: 'request', index: 0 });
      const junk = random.bytes(random.int(100));
      const numbered = { ...pair, index: pair.index + 4 + random.int(100), payload: junk };
      this.send(to, random.pick([junk, wire.writePair(period, numbered), wire.writePair(period + 1, pair)]));
    }
    return true;
  }
}

/** Keeps its signature, so that it alone holds each co-signed result. */
class WithholdSignature extends Strategy {
  protected override sends(_to: number, { pair, message }: ReadMessage): boolean {
    const withholds = isSignature(pair) || message.type === 'left';
    this.hasActed ||= withholds;
    return !withholds;
  }
}

/** Signs the true result of one pair, but states another one in the log, so that the pair's two statements disagree. */
class TwoResults extends Strategy {
  /** The digests of the results that the honest state machine has signed last, by counterparty. */
  readonly #digests = new Map<number, Uint8Array>();

  protected override onStep(_input: MatchingInput, { persist }: MatchingEffects): void {
    const { manifest } = this.context.signer;
    const pairRecords = pairRecordCodec(matchingRules(manifest.schema), '');
    for (const entry of persist.flatMap((each) => decode(recordCodec(manifest.size), each.subarray(32)))) {
      if (entry.type !== 'pair') continue;
      const record = decode(pairRecords, entry.body);
      if (record.type === 'signed') this.#digests.set(entry.peer, record.digest);
    }
  }

  protected override submits(operation: PeriodOperation): boolean {
    if (operation.type !== 'statement') return true;
    const { signer, random } = this.context;
    const { period, statement } = operation;
    const peer = statement.pairs[0];
    if (peer === undefined) return true;
    const banks = this.bothSides(peer, signer.index, peer);
    const result = { period, ...banks, previous: null, body: random.bytes(32) };
    const digests = signer.manifest.banks
      .map((_, bank) => (statement.pairs.includes(bank) ? this.#digests.get(bank)! : null))
      .with(peer, pairResultDigest(result));
    this.submit({ ...operation, statement: { ...statement, root: statementTree(digests).root } });
    return false;
  }
}

/**
 * Claims that the deadline has passed, and posts `close` at once with forged statements. It posts no statement of its
 * own, gives false signatures for the seal, and ignores the others' operations while it leads the log.
 */
class BlockClose extends Strategy {
  #attacked = 0;

  admits(message: Uint8Array): boolean {
    const read = unlessRefused(() => decodePeerFrame(message));
    const isOperation = read && 'type' in read && (read.type === 'forward' || read.type === 'relay');
    return !isOperation || !this.context.attacks(this.period);
  }

  protected override onStep(): void {
    const { period } = this;
    if (this.#attacked === period) return;
    this.#attacked = period;
    const { signer, wire } = this.context;
    const statement = { pairs: [], root: new Uint8Array(32) };
    const signature = signStatement(signer, statementToSign(signer.manifest.size, period, statement));
    const relayed = this.peers.map((bank) => ({ bank, statement, signature }));
    for (let i = 0; i < signer.manifest.quorum; i++) this.submit({ type: 'close', period, relayed });
    const late = { participation: 'matches', voted: true, ticks: DEADLINE, asks: false } as const;
    for (const peer of this.peers) this.send(peer, wire.write(period, { type: 'progress', ...late }));
  }

  protected override sends(to: number, { period, message }: ReadMessage): boolean {
    if (message.type !== 'share') return message.type !== 'relay';
    const signature = this.context.random.bytes(96);
    this.send(to, this.context.wire.write(period, { ...message, signature }));
    this.submit({ type: 'seal', period, certificate: { signers: this.peers, signature } });
    return false;
  }

  protected override submits(): boolean {
    return false;
  }
}

const STRATEGIES = {
  'change-rows': ChangeRows,
  flood: Flood,
  'withhold-signature': WithholdSignature,
  'two-results': TwoResults,
  'block-close': BlockClose,
};

/** Creates a party's strategy. A silent party needs none, because it does not run. */
export const createStrategy = (
  name: Exclude<MatchingAdversary, 'silent'>,
  context: StrategyContext,
): Strategy => new STRATEGIES[name](context);
