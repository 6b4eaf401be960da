import type { Random } from '../../protocol/local/random.js';
import { type Decision, proposeDecision } from '../../replication/decisions/decision.js';
import type { DecisionInput, DecisionOptions } from '../../replication/decisions/decision-host.js';
import { type DecisionChoice, type DecisionVote, Poll } from '../../replication/decisions/poll.js';
import type { DecisionSeat } from '../../replication/decisions/terms.js';
import { DurableLog } from '../hosts/durable-log.js';
import type { NetworkModel } from '../network/network.js';
import { type NodeEffects, type SimNode, World } from '../network/world.js';
import { Coalition, type DecisionAdversary, IDLE } from './liars.js';
import { DecisionOracle } from './oracle.js';

/** What a {@link Sitting} is made of. */
export interface SittingOptions {
  readonly seats: readonly DecisionSeat[];
  readonly question: DecisionOptions;
  readonly liars: ReadonlyMap<number, DecisionAdversary>;
  readonly network: NetworkModel;
  readonly random: Random;
  /** Chance of a crash in a step that writes or sends, until a moment. */
  readonly crashes?: { readonly chance: number; readonly untilMs: number };
}

/** The banks of one decision with their hosts, on a network, before an oracle. */
export class Sitting {
  readonly world: World;
  readonly oracle: DecisionOracle;
  /** Of the honest banks. */
  readonly decisions = new Map<number, Decision>();
  crashed = 0;
  torn = 0;
  readonly #logs: readonly DurableLog[];
  readonly #coalition: Coalition;

  constructor(readonly options: SittingOptions) {
    const { seats, question, liars, network, random } = options;
    const { terms } = proposeDecision(seats[0]!, question).result;
    const other = new Poll(seats[0]!, { ...terms, id: terms.id === 'other' ? 'another' : 'other' });
    this.oracle = new DecisionOracle(terms, seats.length, new Set(liars.keys()));
    this.#logs = seats.map(() => new DurableLog());
    this.#coalition = new Coalition(
      new Poll(seats[0]!, terms),
      seats.filter(({ bank }) => liars.has(bank)),
      random.fork('liars'),
      (vote) => other.sign(seats[vote.bank]!, vote, ''),
    );
    const nodes = seats.map((seat) =>
      liars.has(seat.bank) ? this.#coalition.node(seat, liars.get(seat.bank)!) : this.#host(seat),
    );
    this.world = new World({ nodes, network, random: random.fork('network'), label: () => 'bulletin' });
  }

  /** Whether every honest bank has a certificate. */
  get isFinal(): boolean {
    return [...this.decisions].every(([bank, { result }]) => !this.world.isDown(bank) && result.certificate);
  }

  /** The host gives its bank an opinion, unless it is down or the bank says that it has voted. */
  vote(bank: number, attempt: number, choice: DecisionChoice, reason = ''): void {
    if (this.world.isDown(bank) || this.decisions.get(bank)!.result.attempt >= attempt) return;
    this.oracle.asked(bank, attempt, choice);
    this.world.inject(bank, this.#step(bank, { type: 'vote', attempt, choice, reason }));
  }

  /** Lets so many milliseconds pass. */
  wait(ms: number): void {
    // The clock of a world stops with its last event.
    this.world.after(ms, () => {});
    const end = this.world.run({
      maxTimeMs: this.world.now + ms,
      maxEvents: 200 * this.options.seats.length ** 3,
    });
    if (end === 'events') this.oracle.violations.add('termination: the banks do not stop talking');
  }

  #host(seat: DecisionSeat): SimNode {
    const { bank } = seat;
    const open = (): void => {
      this.decisions.set(
        bank,
        proposeDecision(seat, { ...this.options.question, log: this.#logs[bank]!.recover() }),
      );
    };
    open();
    return {
      start: () => IDLE,
      message: (from, bytes) => this.#step(bank, { type: 'message', from, bytes }),
      timer: (id) => this.#step(bank, { type: 'timer', id }),
      restart: () => {
        open();
        for (const vote of this.#votesIn(bank, this.#logs[bank]!.entries)) this.oracle.signed(vote);
        this.oracle.reported(bank, this.decisions.get(bank)!.result);
        return this.#step(bank, { type: 'resume' });
      },
    };
  }

  #step(bank: number, input: DecisionInput): NodeEffects {
    const { random, crashes } = this.options;
    const decision = this.decisions.get(bank)!;
    const { persist, send, timers, output } = decision.step(input);
    const fails =
      crashes &&
      this.world.now < crashes.untilMs &&
      persist.length + send.length > 0 &&
      random.chance(crashes.chance);
    const down = fails && { downMs: random.int(random.pick([20, 500])) };
    if (down) this.crashed++;
    if (down && random.chance(0.5)) {
      if (this.#logs[bank]!.tear(persist, random.next())) this.torn++;
      return { ...IDLE, ...down };
    }
    this.#logs[bank]!.append(persist);
    const sent = down ? send.filter(() => random.chance(0.5)) : send;
    const said = this.#votesIn(bank, new Set(sent.map(({ bytes }) => bytes)));
    for (const vote of [...this.#votesIn(bank, persist), ...said]) this.oracle.signed(vote);
    for (const vote of said) this.#coalition.overhear(vote);
    for (const each of output) this.oracle.told(bank, each);
    if (output.length > 0) this.oracle.reported(bank, decision.result);
    return { send: sent, timers, ...down };
  }

  #votesIn(bank: number, bulletins: Iterable<Uint8Array>): DecisionVote[] {
    return [...bulletins]
      .flatMap((bytes) => this.#coalition.poll.read(bytes).votes)
      .filter((vote) => vote.bank === bank);
  }
}
