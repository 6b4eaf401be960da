import type { Random } from '../../protocol/local/random.js';
import { type Decision, proposeDecision } from '../../replication/decisions/decision.js';
import type { DecisionVoter } from '../../replication/decisions/terms.js';
import type { DecisionInput, DecisionOptions } from '../../replication/decisions/types.js';
import {
  type DecisionChoice,
  DecisionContext,
  type DecisionVote,
} from '../../replication/decisions/votes.js';
import { DurableLog } from '../hosts/durable-log.js';
import type { NetworkModel } from '../network/network.js';
import { type NodeEffects, type SimNode, World } from '../network/world.js';
import { ByzantineVoters, type DecisionAdversary, IDLE } from './adversaries.js';
import { DecisionChecker } from './checker.js';

/** What a {@link DecisionSimulation} is made of. */
export interface DecisionSimulationOptions {
  readonly voters: readonly DecisionVoter[];
  readonly question: DecisionOptions;
  readonly byzantine: ReadonlyMap<number, DecisionAdversary>;
  readonly network: NetworkModel;
  readonly random: Random;
  /** Chance of a crash in a step that writes or sends, until a moment. */
  readonly crashes?: { readonly chance: number; readonly untilMs: number };
}

/** The banks of one decision with their hosts, on a network, before an oracle. */
export class DecisionSimulation {
  readonly world: World;
  readonly checker: DecisionChecker;
  /** Of the honest banks. */
  readonly decisions = new Map<number, Decision>();
  crashed = 0;
  torn = 0;
  readonly #logs: readonly DurableLog[];
  readonly #byzantine: ByzantineVoters;

  constructor(readonly options: DecisionSimulationOptions) {
    const { voters, question, byzantine, network, random } = options;
    const { terms } = proposeDecision(voters[0]!, question).result;
    const other = new DecisionContext(voters[0]!, {
      ...terms,
      id: terms.id === 'other' ? 'another' : 'other',
    });
    this.checker = new DecisionChecker(terms, voters.length, new Set(byzantine.keys()));
    this.#logs = voters.map(() => new DurableLog());
    this.#byzantine = new ByzantineVoters(
      new DecisionContext(voters[0]!, terms),
      voters.filter(({ bank }) => byzantine.has(bank)),
      random.fork('liars'),
      (vote) => other.sign(voters[vote.bank]!, vote, ''),
    );
    const nodes = voters.map((voter) =>
      byzantine.has(voter.bank) ? this.#byzantine.node(voter, byzantine.get(voter.bank)!) : this.#host(voter),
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
    this.checker.onOpinion(bank, attempt, choice);
    this.world.inject(bank, this.#step(bank, { type: 'vote', attempt, choice, reason }));
  }

  /** Lets so many milliseconds pass. */
  wait(ms: number): void {
    // The clock of a world stops with its last event.
    this.world.after(ms, () => {});
    const end = this.world.run({
      maxTimeMs: this.world.now + ms,
      maxEvents: 200 * this.options.voters.length ** 3,
    });
    if (end === 'events') this.checker.violations.add('termination: the banks do not stop talking');
  }

  #host(voter: DecisionVoter): SimNode {
    const { bank } = voter;
    const open = (): void => {
      this.decisions.set(
        bank,
        proposeDecision(voter, { ...this.options.question, log: this.#logs[bank]!.recover() }),
      );
    };
    open();
    return {
      start: () => IDLE,
      message: (from, bytes) => this.#step(bank, { type: 'message', from, bytes }),
      timer: (id) => this.#step(bank, { type: 'timer', id }),
      restart: () => {
        open();
        for (const vote of this.#votesIn(bank, this.#logs[bank]!.entries)) this.checker.onSigned(vote);
        this.checker.onResult(bank, this.decisions.get(bank)!.result);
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
    const sentVotes = this.#votesIn(bank, new Set(sent.map(({ bytes }) => bytes)));
    for (const vote of [...this.#votesIn(bank, persist), ...sentVotes]) this.checker.onSigned(vote);
    for (const vote of sentVotes) this.#byzantine.observe(vote);
    for (const each of output) this.checker.onOutput(bank, each);
    if (output.length > 0) this.checker.onResult(bank, decision.result);
    return { send: sent, timers, ...down };
  }

  #votesIn(bank: number, messages: Iterable<Uint8Array>): DecisionVote[] {
    return [...messages]
      .flatMap((bytes) => this.#byzantine.context.decode(bytes).votes)
      .filter((vote) => vote.bank === bank);
  }
}
