/** One period at one bank: its start, its pairs, its cut-off and its end. */

import { type CoSignedResult, isCoSigned } from '../pair/result.js';
import type { CoSignedPair } from '../pair/session.js';
import type { PairInput } from '../types.js';
import {
  CUT_OFF,
  DEADLINE,
  isInvited,
  mayStart,
  mayVote,
  mergeProgress,
  NO_PROGRESS,
  type Progress,
  RELAY,
  SILENCE,
  ticksToAdopt,
} from './clock.js';
import type { Entry, PeriodEffects, PeriodMessage } from './messages.js';
import { PeriodPairs, statementOf } from './pairs.js';
import { confirmedPeers, type PeriodSeal, twoPartySeal } from './seal.js';
import type { Sealer } from './sealer.js';
import { type Head, recordsLost } from './state.js';
import type { PeriodStatement } from './statement.js';
import type {
  ConfirmedPair,
  MatchingBankOptions,
  MatchingStatus,
  PeriodEnd,
  UnconfirmedPair,
} from './types.js';

/** The state of one period. After each input, its owner calls {@link Period.advance}. */
export class Period {
  /** The progress of all banks, this one included. */
  readonly #progress: Progress[];
  /** For each bank, the ticks of the running clock since its last message. */
  readonly #quiet: number[];
  readonly #peers: readonly number[];
  /** The sessions, once this bank has given rows. */
  #pairs: PeriodPairs | null = null;
  /** The ticks since this bank's own start, without those that it adopted. */
  #waited = 0;
  #isTicking = false;
  #isInvited = false;
  #hasStarted = false;
  /** This bank's statement, once its cut-off has passed. */
  #statement: PeriodStatement | null = null;
  #end: PeriodEnd | null = null;

  /**
   * @param previous the last confirmed result with each bank
   * @param sealer null for two parties
   */
  constructor(
    private readonly options: MatchingBankOptions,
    readonly number: number,
    readonly previous: readonly (CoSignedResult | null)[],
    readonly sealer: Sealer | null,
    private readonly effects: PeriodEffects,
  ) {
    const { banks } = options.manifest;
    this.#progress = banks.map(() => NO_PROGRESS);
    this.#quiet = banks.map(() => 0);
    this.#peers = [...banks.keys()].filter((bank) => bank !== options.index);
  }

  /** The end of the period, once it has been reported. */
  get end(): PeriodEnd | null {
    return this.#end;
  }

  get status(): MatchingStatus {
    return {
      period: this.number,
      phase: this.#phase,
      ready: [...this.#progress.keys()].filter((bank) => this.#progress[bank]!.participation !== 'undecided'),
      completed: this.#peers.filter((peer) => this.#coSigned(peer)),
    };
  }

  get #phase(): MatchingStatus['phase'] {
    if (this.#end) return 'ended';
    if (this.#statement || this.sealer?.isClosed) return 'sealing';
    if (this.#own.participation === 'undecided') return 'idle';
    return this.#hasStarted ? 'matching' : 'waiting';
  }

  get #own(): Progress {
    return this.#progress[this.options.index]!;
  }

  #update(change: Partial<Progress>): void {
    this.#progress[this.options.index] = { ...this.#own, ...change };
  }

  #coSigned(peer: number): CoSignedPair | null {
    return this.#pairs?.coSigned(peer) ?? null;
  }

  /** Restores the period from the entries that followed its `entered`. */
  restore(entries: readonly Entry[]): void {
    const records = this.#progress.map((): Uint8Array[] => []);
    for (const entry of entries) {
      if (entry.type === 'begun') this.#update({ participation: entry.sitsOut ? 'sits-out' : 'matches' });
      else if (entry.type === 'voted') this.#update({ voted: true });
      else if (entry.type === 'pair') records[entry.peer]!.push(entry.body);
      else if (entry.type === 'cut-off') this.#statement = entry.statement;
    }
    if (this.#own.participation === 'matches') this.#createPairs().restore(records);
    for (const entry of entries)
      if (entry.type === 'adopted') this.#pairs!.adopt(this.#peers[0]!, entry.result);
  }

  /** Repeats what a crash may have lost, and asks for the progress of the others. */
  resume(): void {
    if (this.#end) return;
    if (this.#statement) this.sealer?.post(this.#statement);
    this.#announce(this.#peers, true);
  }

  /** Takes this bank's rows, or with null its decision to sit out. */
  begin(inputs: ReadonlyMap<string, PairInput> | null): void {
    if (this.#phase !== 'idle') return;
    this.effects.persist({ type: 'begun', sitsOut: !inputs });
    this.#update({ participation: inputs ? 'matches' : 'sits-out' });
    this.#announce(this.#peers);
    if (!inputs) return;
    const pairs = this.#createPairs();
    pairs.start(inputs);
    for (const peer of this.#peers)
      if (this.#progress[peer]!.participation === 'matches') pairs.release(peer);
  }

  #createPairs(): PeriodPairs {
    this.#pairs = new PeriodPairs(this.options, this.number, this.previous, this.effects);
    return this.#pairs;
  }

  #announce(to: readonly number[], asks = false): void {
    for (const peer of to) this.effects.send(peer, { type: 'progress', ...this.#own, asks });
  }

  /** Records a sign of life, which may belong to another period. */
  onHeard(from: number): void {
    this.#quiet[from] = 0;
  }

  /** Handles a message of this period. */
  onMessage(from: number, message: PeriodMessage): void {
    if (this.#end) return;
    switch (message.type) {
      case 'progress':
        this.#progress[from] = mergeProgress(this.#progress[from]!, message);
        if (message.asks && this.#isTicking) this.#announce([from]);
        if (message.participation === 'matches') this.#pairs?.release(from);
        this.#catchUp();
        return;
      case 'pair':
        if (!this.sealer?.isClosed) this.#pairs?.receive(from, message.body);
        return;
      case 'left':
        if (!this.sealer) this.#onLeft(from, message.result);
        return;
      default:
        this.sealer?.onMessage(from, message);
    }
  }

  /**
   * Takes note of the log's head, which is in this period.
   * @throws `MATCHING_RECORDS_LOST`
   */
  onHead(head: Head): void {
    this.sealer!.onHead(head);
    this.#expectRecorded(this.sealer!.logged(this.options.index));
  }

  /** A statement is durable before it is posted. Without it, this bank could sign a second result for a pair. */
  #expectRecorded(logged: PeriodStatement | null | undefined): void {
    if (logged && !this.#statement) recordsLost(this.number);
  }

  #catchUp(): void {
    const ticks = this.#hasStarted ? ticksToAdopt(this.#progress, this.options.manifest) : 0;
    if (ticks > this.#own.ticks) this.#update({ ticks });
  }

  /** The other of two parties has left the period, so its word settles whether the result was completed. */
  #onLeft(from: number, result: CoSignedResult | null): void {
    if (!result) {
      if (this.#phase !== 'idle') this.#cutOff();
    } else if (result.result.period >= this.number && isCoSigned(this.options, result)) {
      if (!this.#pairs?.adopt(from, result)) recordsLost(result.result.period);
      this.effects.persist({ type: 'adopted', result });
    }
  }

  onTurn(): void {
    if (!this.#end && !this.sealer?.isClosed) this.#pairs?.serve();
  }

  onTick(): void {
    if (this.#end) return;
    this.effects.scheduleTick();
    if (this.#hasStarted) {
      this.#update({ ticks: Math.min(this.#own.ticks + 1, DEADLINE) });
      this.#waited++;
      for (const peer of this.#peers) this.#quiet[peer]!++;
    }
    this.#announce(this.#peers);
    if (!this.sealer?.isClosed) this.#pairs?.retry();
    if (this.#statement && this.#own.ticks >= RELAY) this.sealer?.relay(this.#statement);
    this.sealer?.retry();
  }

  /** Applies every rule whose condition has become true. */
  advance(): void {
    if (this.#end) return;
    if (!this.#hasStarted) this.#tryToStart();
    if (!this.#isTicking && (this.#own.voted || this.#phase !== 'idle')) {
      this.#isTicking = true;
      this.effects.scheduleTick();
    }
    if (this.#waited >= SILENCE) this.begin(null);
    if (this.sealer) this.#advanceWithLog(this.sealer);
    else this.#advanceAsTwo(this.#peers[0]!);
  }

  #tryToStart(): void {
    const { manifest } = this.options;
    const isIdle = this.#phase === 'idle';
    if (isIdle && !this.#isInvited && isInvited(this.#progress, manifest)) {
      this.#isInvited = true;
      this.effects.output({ type: 'invited', period: this.number });
    }
    // Two parties have f = 0, and yet neither should start a period on the other's word alone.
    if (isIdle && !this.sealer) return;
    if (!this.#own.voted && mayVote(this.#progress, manifest)) {
      this.effects.persist({ type: 'voted' });
      this.#update({ voted: true });
      this.#announce(this.#peers);
    }
    if (!mayStart(this.#progress, manifest)) return;
    this.#hasStarted = true;
    this.effects.scheduleTick();
    this.effects.output({ type: 'started', period: this.number, begun: !isIdle });
    this.#catchUp();
  }

  #isSilent(bank: number): boolean {
    return this.#quiet[bank]! >= SILENCE;
  }

  /** Returns whether waiting longer for a pair is pointless. */
  #isSettled(peer: number): boolean {
    if (!this.#pairs || this.#coSigned(peer) || this.#pairs.session(peer).failure) return true;
    if (this.#progress[peer]!.participation === 'sits-out' || this.#isSilent(peer)) return true;
    return this.sealer?.logged(peer)?.pairs.includes(this.options.index) === false;
  }

  get #isDue(): boolean {
    if (this.#phase !== 'matching') return false;
    return this.#own.ticks >= CUT_OFF || this.#peers.every((peer) => this.#isSettled(peer));
  }

  /** Fixes the results that this bank stands by. One that is completed later has no effect. */
  #cutOff(): PeriodStatement {
    this.#statement = statementOf(this.#progress.map((_, bank) => this.#coSigned(bank)));
    this.effects.persist({ type: 'cut-off', statement: this.#statement });
    return this.#statement;
  }

  #advanceWithLog(sealer: Sealer): void {
    if (this.#isDue) sealer.post(this.#cutOff());
    if (!this.#statement) return;
    const isAwaited = (bank: number): boolean => !sealer.logged(bank) && !this.#isSilent(bank);
    if (this.#own.ticks >= DEADLINE || !this.#progress.some((_, bank) => isAwaited(bank))) sealer.close();
  }

  /**
   * Without a log, a bank that has signed cannot know whether the other holds both signatures. It stays in the period
   * until the other tells it, because it must not offer rows that are already matched.
   */
  #advanceAsTwo(peer: number): void {
    const result = this.#coSigned(peer);
    const session = this.#pairs?.session(peer);
    const isInDoubt = session?.signed && !session.failure;
    if (!result && !isInDoubt && this.#isDue) this.#cutOff();
    if (result || this.#statement) this.finish(result && twoPartySeal(result));
  }

  /**
   * Ends the period, unless it has ended.
   * @throws `MATCHING_RECORDS_LOST`
   */
  finish(seal: PeriodSeal | null): void {
    if (this.#end) return;
    const { manifest, index } = this.options;
    if (seal?.type === 'consortium') this.#expectRecorded(seal.statements[index]);
    const peers = new Set(seal ? confirmedPeers(seal, index) : []);
    const confirmed: ConfirmedPair[] = [];
    const unconfirmed: UnconfirmedPair[] = [];
    for (const peer of this.#peers) {
      if (peers.has(peer)) confirmed.push({ ...(this.#coSigned(peer) ?? recordsLost(this.number)), peer });
      else unconfirmed.push({ peer, counterparty: manifest.banks[peer]!.id, reason: this.#reason(peer) });
    }
    const completed = this.#peers.flatMap((peer) => this.#coSigned(peer) ?? []);
    this.#end = { period: this.number, seal, confirmed, unconfirmed, completed };
    this.effects.output({ type: 'ended', ...this.#end });
  }

  #reason(peer: number): string {
    if (!this.#pairs) return 'sat-out';
    if (this.#statement?.pairs.includes(peer) ?? this.#coSigned(peer)) return 'not-sealed';
    if (this.#progress[peer]!.participation === 'sits-out') return 'counterparty-sat-out';
    return this.#pairs.session(peer).failure?.code ?? 'incomplete';
  }
}
