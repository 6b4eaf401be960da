import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { decode } from '../../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../../crypto/encoding/error.js';
import type { NetworkModel } from '../../../virtual/network.js';
import { type Crash, HostedProcess, type InputBatch, type SimulatedStep } from '../../../virtual/process.js';
import type { Random } from '../../../virtual/random.js';
import { NO_EFFECTS, type NodeEffects, World } from '../../../virtual/world.js';
import { type Decision, proposeDecision } from '../../core/decisions/decision.js';
import { HandoverExchange, messageCodec } from '../../core/decisions/handover-exchange.js';
import type { DecisionVoter } from '../../core/decisions/terms.js';
import type { DecisionInput, DecisionOptions, DecisionOutput } from '../../core/decisions/types.js';
import { type DecisionChoice, DecisionContext, type DecisionVote } from '../../core/decisions/votes.js';
import { ByzantineVoters, type DecisionAdversary } from './adversaries.js';
import { DecisionChecker } from './checker.js';

/** The options of a {@link DecisionSimulation}. */
interface DecisionSimulationOptions {
  readonly voters: readonly DecisionVoter[];
  readonly question: DecisionOptions;
  readonly byzantine: ReadonlyMap<number, DecisionAdversary>;
  readonly network: NetworkModel;
  readonly random: Random;
  /**
   * The probability that a step which persists or sends ends in a crash, and the time at which crashes stop.
   */
  readonly crashes?: { readonly chance: number; readonly untilMs: number };
  /** The simulation under the previous manifest. The banks that stay keep their logs. */
  readonly previous?: DecisionSimulation | undefined;
  /** The voters of the previous manifest whose retired keys the Byzantine banks have stolen. */
  readonly stolen?: readonly DecisionVoter[] | undefined;
}

/**
 * One simulated decision: honest hosts and Byzantine voters on a network, observed by an invariant checker.
 */
export class DecisionSimulation {
  readonly world: World;
  readonly checker: DecisionChecker;
  /** The state machines of the honest banks, by index. A restart replaces a bank's entry. */
  readonly decisions = new Map<number, Decision>();
  /** The hosts of the honest banks, by index. */
  readonly hosts = new Map<number, VoterHost>();
  readonly #coalition: ByzantineVoters;

  constructor(readonly options: DecisionSimulationOptions) {
    const { voters, question, byzantine, network, random, previous, stolen } = options;
    const { terms } = proposeDecision(voters[0]!, question).result;
    const other = new DecisionContext(voters[0]!, {
      ...terms,
      id: terms.id === 'other' ? 'another' : 'other',
    });
    this.checker = new DecisionChecker(terms, voters.length, new Set(byzantine.keys()), previous?.checker);
    const coalition = new ByzantineVoters(
      new DecisionContext(voters[0]!, terms),
      voters.filter(({ bank }) => byzantine.has(bank)),
      // The label seeds this random stream, so changing it would change every seeded run.
      random.fork('liars'),
      (vote) => other.sign(voters[vote.bank]!, vote, ''),
    );
    this.#coalition = coalition;
    const forged = previous && stolen ? previous.#coalition.forgeWith(stolen) : [];
    const nodes = voters.map((voter) => {
      const adversary = byzantine.get(voter.bank);
      if (adversary) return coalition.node(voter, adversary, forged);
      const host = new VoterHost(voter, this, coalition);
      this.hosts.set(voter.bank, host);
      return host;
    });
    this.world = new World({ nodes, network, random: random.fork('network'), label: () => 'message' });
  }

  /** Whether every honest bank has a certificate. */
  get isFinal(): boolean {
    return [...this.decisions].every(([bank, { result }]) => !this.world.isDown(bank) && result.certificate);
  }

  /**
   * Gives an honest bank its host's opinion, unless the bank is down or has already voted in this attempt.
   */
  vote(bank: number, attempt: number, choice: DecisionChoice, reason = ''): void {
    if (this.world.isDown(bank) || this.decisions.get(bank)!.result.attempt >= attempt) return;
    this.checker.onOpinion(bank, attempt, choice);
    this.world.inject(bank, this.hosts.get(bank)!.enqueue({ type: 'vote', attempt, choice, reason }));
  }

  /** Advances the simulation by this many milliseconds. */
  wait(ms: number): void {
    // A world's clock stops at its last event, so an empty one moves it to the end.
    this.world.after(ms, () => {});
    const end = this.world.run({
      maxTimeMs: this.world.now + ms,
      maxEvents: 200 * this.options.voters.length ** 3,
    });
    if (end === 'events') this.checker.violations.add('termination: the banks never stop sending');
  }
}

type VoterStep = SimulatedStep & {
  readonly output: readonly DecisionOutput[];
  readonly completed?: readonly number[];
};

const EMPTY_STEP: VoterStep = { persist: [], send: [], timers: [], output: [] };
/** The timer of the handover's intervals, which are shorter than a node's because simulated attempts are. No question has its id. */
const INTERVAL_TIMER = { id: '', after: 250 };

/** The simulated host of an honest voter. It crashes at random, and shows the votes that it signs to the checker. */
class VoterHost extends HostedProcess<DecisionInput, VoterStep> {
  #decision!: Decision;
  #exchange!: HandoverExchange;
  /** The stored positions of the manifests whose handover is complete. */
  readonly #completed: number[] = [];

  constructor(
    private readonly voter: DecisionVoter,
    private readonly simulation: DecisionSimulation,
    private readonly coalition: ByzantineVoters,
  ) {
    super({ peers: simulation.options.voters.length });
    const before = voter.predecessors
      ?.at(-1)
      ?.banks.findIndex(({ id }) => id === voter.banks[voter.bank]!.id);
    const host = simulation.options.previous?.hosts.get(before ?? -1);
    const log = host?.log.recover() ?? [];
    const lastVote = host ? host.#ownVotesIn(log).at(-1) : undefined;
    if (lastVote) simulation.checker.onOpinion(voter.bank, lastVote.attempt, lastVote.choice);
    this.log.append(log);
    this.#open(log);
  }

  start(): NodeEffects {
    return this.simulation.options.previous ? this.enqueue({ type: 'resume' }) : NO_EFFECTS;
  }

  protected onRestart(log: readonly Uint8Array[]): NodeEffects {
    const { checker } = this.simulation;
    this.#open(log);
    for (const vote of this.#ownVotesIn(log)) checker.onSigned(vote);
    this.#checkResult();
    return this.enqueue({ type: 'resume' });
  }

  /** Steps the state machine with one input. A crash while sending loses a random half of the messages. */
  protected step([input]: InputBatch<DecisionInput>): VoterStep {
    const { options } = this.simulation;
    const step = this.#handle(input);
    const { persist, send } = step;
    const crash = persist.length + send.length > 0 ? this.#drawCrash() : undefined;
    const surviving = crash?.during === 'send' ? send.filter(() => options.random.chance(0.5)) : send;
    return { ...step, send: surviving, crash };
  }

  /** Passes an input to the decision or, after a change of manifest, to the handover. */
  #handle(input: DecisionInput): VoterStep {
    if (!this.simulation.options.previous) return this.#decision.step(input);
    if (input.type === 'resume') this.host.setTimer(INTERVAL_TIMER.id, 0);
    if (input.type === 'timer' && input.id === INTERVAL_TIMER.id) {
      this.#exchange.beginInterval();
      return { ...EMPTY_STEP, ...this.#exchange.poll(), timers: [INTERVAL_TIMER] };
    }
    if (input.type !== 'message' || this.#decision.isOwn(input.bytes)) return this.#decision.step(input);
    const received = unlessRefused(() => decode(messageCodec, input.bytes));
    if (!received) return this.#decision.step(input);
    if (received.type === 'question') return this.#decision.step({ ...input, bytes: received.message });
    if (received.type === 'request')
      return { ...EMPTY_STEP, send: this.#exchange.answer(input.from, received) };
    if (!this.#exchange.receive(input.from, received)) return EMPTY_STEP;
    // An empty message lets the decision advance.
    return this.#decision.step({ ...input, bytes: this.coalition.context.encode({}) });
  }

  protected override write(step: VoterStep): void {
    super.write(step);
    this.#completed.push(...(step.completed ?? []));
  }

  protected onCrash(step: VoterStep, crash: Crash): void {
    if (crash.during === 'send') this.report(step);
  }

  protected report({ persist, send, output }: VoterStep): void {
    const { checker } = this.simulation;
    const sentVotes = this.#ownVotesIn(new Set(send.map(({ bytes }) => bytes)));
    for (const vote of [...this.#ownVotesIn(persist), ...sentVotes]) checker.onSigned(vote);
    for (const vote of sentVotes) this.coalition.observe(vote);
    for (const each of output) checker.onOutput(this.voter.bank, each);
    if (output.length > 0) this.#checkResult();
  }

  #checkResult(): void {
    const { checker } = this.simulation;
    const { bank, consortiumId } = this.voter;
    const { result } = this.#decision;
    if (equalBytes(result.consortiumId, consortiumId)) checker.onResult(bank, result);
    else checker.onInherited(bank, result.outcome);
  }

  #open(log: readonly Uint8Array[]): void {
    const { terms } = this.coalition.context;
    this.#exchange = new HandoverExchange(this.voter, this.#completed, () => [
      { terms, decision: this.#decision },
    ]);
    const voter = { ...this.voter, awaitsHandover: this.#exchange.awaits.bind(this.#exchange) };
    this.#decision = proposeDecision(voter, { ...this.simulation.options.question, log });
    this.simulation.decisions.set(this.voter.bank, this.#decision);
  }

  #drawCrash(): Crash | undefined {
    const { random, crashes } = this.simulation.options;
    if (!crashes || this.simulation.world.now >= crashes.untilMs || !random.chance(crashes.chance))
      return undefined;
    const downMs = random.int(random.pick([20, 500]));
    return random.chance(0.5)
      ? { during: 'persist', share: random.next(), downMs }
      : { during: 'send', share: 1, downMs };
  }

  #ownVotesIn(messages: Iterable<Uint8Array>): DecisionVote[] {
    return [...messages]
      .filter((bytes) => this.coalition.context.isOwn(bytes))
      .flatMap((bytes) => this.coalition.context.decode(bytes).votes)
      .filter((vote) => vote.bank === this.voter.bank);
  }
}
