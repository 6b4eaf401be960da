import { equalOrAbsent } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import {
  type Engine,
  type EngineEffects,
  type EngineInput,
  type EngineStatus,
  MAX_MESSAGE,
} from '../engine/engine.js';
import { expectPayload, misused } from '../engine/misuse.js';
import { Checkpoints } from './checkpoints.js';
import type { Context } from './context.js';
import { messageCodec, type PbftMessage } from './messages.js';
import { type Offer, Ordering } from './ordering.js';
import { Retransmission } from './retransmission.js';
import { digestOf, type Vote } from './statements.js';
import { Timers } from './timers.js';
import { ViewChange } from './view-change.js';

const TICK = 'pbft/tick';
const REQUEST = 'pbft/request';
const PHASE = 'pbft/phase';

/** One replica of PBFT: gives each input to the part that it is for, and then looks whether the primary still does its work. */
export class Pbft implements Engine {
  readonly liars: number;
  readonly #ordering: Ordering;
  readonly #checkpoints: Checkpoints;
  readonly #views: ViewChange;
  readonly #timers: Timers;
  readonly #retransmission: Retransmission;
  #isStarted = false;
  /** The operation that waits longest, and how many have done so. */
  #waiting: Uint8Array | null = null;
  #waited = 0;
  #committedAtTick: number;
  /** The view whose primary was judged last. */
  #judged = -1;

  constructor(
    private readonly context: Context,
    applied: number,
  ) {
    this.liars = context.committee.liars;
    this.#committedAtTick = applied;
    this.#ordering = new Ordering(context, applied);
    this.#checkpoints = new Checkpoints(context, this.#ordering);
    this.#views = new ViewChange(context, this.#ordering, this.#checkpoints);
    this.#timers = new Timers(context);
    this.#retransmission = new Retransmission(context, this.#ordering, this.#checkpoints, this.#views);
  }

  get status(): EngineStatus {
    const { disk, primary, isPrimary } = this.context;
    const { view, stable, active } = disk;
    const { committed, last, accepts } = this.#ordering;
    const role = !active ? 'electing' : isPrimary ? 'leader' : 'follower';
    return { role, view, leader: active ? primary : null, committed, stable, last, accepts };
  }

  compact(): readonly Uint8Array[] {
    return this.context.disk.compact();
  }

  step(input: EngineInput): EngineEffects {
    if (this.#isStarted === (input.type === 'start')) misused(input, 'an engine is started first, and once');
    this.#take(input);
    this.#judgePrimary();
    return this.context.outbox.take();
  }

  #take(input: EngineInput): void {
    switch (input.type) {
      case 'start':
        this.#isStarted = true;
        this.#views.announce();
        this.#ordering.resume();
        if (this.#ordering.last > 0 || this.context.disk.view > 0) this.#retransmission.askAll(true);
        this.context.outbox.timer(TICK, this.context.settings.retransmit);
        return;
      case 'message':
        this.#receive(input.from, input.bytes);
        return;
      case 'timer':
        if (input.id === TICK) this.#tick();
        else this.#timers.expired(input.id);
        return;
      case 'propose':
        expectPayload(input.payload);
        this.#ordering.propose(input.payload);
        return;
      case 'waiting':
        if (!equalOrAbsent(this.#waiting, input.operation)) this.#waited++;
        this.#waiting = input.operation;
        return;
      case 'checkpoint':
        if (input.index > this.#ordering.committed) misused(input, 'it is of what was not committed');
        this.#checkpoints.made(input.index, input.root);
        return;
      case 'restored':
        if (
          input.checkpoint.index <= this.#ordering.committed ||
          input.checkpoint.index > this.context.disk.stable
        )
          misused(input, 'that state was not asked for');
        this.#checkpoints.fetched(input.checkpoint);
        this.#retransmission.askAll(true);
        return;
      case 'unavailable':
        this.#checkpoints.fetched(null);
        return;
      // A primary does not choose who follows it.
      case 'transfer':
    }
  }

  #receive(from: number, received: Uint8Array): void {
    const { context } = this;
    const { own, replicas } = context.committee;
    if (
      !context.expect(
        Number.isInteger(from) && from >= 0 && from < replicas && from !== own,
        from,
        'unknown-replica',
      )
    )
      return;
    const message =
      received.length > MAX_MESSAGE ? null : unlessRefused(() => decode(messageCodec, received));
    if (context.expect(message !== null, from, 'malformed')) this.#handle(from, message!);
  }

  #handle(from: number, message: PbftMessage): void {
    switch (message.type) {
      case 'pre-prepare':
        this.#vote(from, message.vote, offerOf(message.payload));
        return;
      case 'vote':
        this.#vote(from, message.vote);
        return;
      case 'view-change':
        this.#views.take(from, message);
        return;
      case 'new-view':
        this.#views.newView(from, message);
        return;
      case 'status':
        this.#retransmission.answer(from, message);
        this.#views.wish(from, message.view + (message.complains ? 1 : 0));
        return;
      case 'certificate':
        if (message.certificate.kind === 'checkpoint') this.#checkpoints.shown(from, message.certificate);
        else this.#ordering.decision(from, message.certificate);
        return;
      case 'want':
        this.#retransmission.give(from, message.index, message.digest);
        return;
      case 'payload': {
        const offer = offerOf(message.payload);
        this.#ordering.advance(message.index, offer);
        this.#views.offered(offer);
        return;
      }
      case 'proof':
        this.context.convict(from, message.proof);
    }
  }

  #vote(from: number, vote: Vote, offer?: Offer): void {
    if (vote.kind === 'prepare' || vote.kind === 'commit') this.#ordering.vote(from, vote, offer);
    else if (this.context.expect(vote.kind === 'checkpoint' && vote.view === 0, from, 'malformed'))
      this.#checkpoints.vote(from, vote);
  }

  #tick(): void {
    const stalled = this.#ordering.committed === this.#committedAtTick;
    this.#committedAtTick = this.#ordering.committed;
    this.context.renewAllowances();
    this.#ordering.tick();
    this.#checkpoints.tick(stalled);
    this.#views.tick();
    this.#retransmission.tick(stalled, this.#waiting !== null);
    this.context.outbox.timer(TICK, this.context.settings.retransmit);
  }

  /** Complains of a primary that is late or proven faulty, and takes that back when it has done its work after all. */
  #judgePrimary(): void {
    const { disk, committee, convicted, primary } = this.context;
    const { view } = disk;
    this.#setTimers();
    // With more than f proven, passing over them all might never end.
    const complains = this.#timers.isOverdue || (convicted.has(primary) && convicted.size <= this.liars);
    if (complains === this.#retransmission.complains && view === this.#judged) return;
    const isNews = complains || view === this.#judged;
    [this.#retransmission.complains, this.#judged] = [complains, view];
    this.#views.wish(committee.own, complains ? view + 1 : view);
    if (disk.view !== view) this.#judgePrimary();
    else if (isNews) this.#retransmission.askAll(complains);
  }

  #setTimers(): void {
    const { disk, isPrimary } = this.context;
    const { awaited, committed } = this.#ordering;
    const judges = disk.active && !isPrimary;
    // The request timer runs whatever else is going on: a primary could keep a backup a little behind for ever.
    this.#timers.watch(REQUEST, judges && this.#waiting ? 'request' : null, this.#waited);
    if (!disk.active) this.#timers.watch(PHASE, this.#views.isDue ? 'viewChange' : null, 0);
    else
      this.#timers.watch(
        PHASE,
        judges && awaited !== 'payload' && !this.#checkpoints.isBehind ? awaited : null,
        committed,
      );
  }
}

const offerOf = (payload: Uint8Array): Offer => ({ digest: digestOf(payload), payload });
