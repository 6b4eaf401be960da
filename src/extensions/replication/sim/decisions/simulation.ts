import type { NetworkModel } from '../../../../virtual/network.js';
import { HostedProcess, type InputBatch, type SimulatedStep } from '../../../../virtual/process.js';
import type { Random } from '../../../../virtual/random.js';
import { NO_EFFECTS, type NodeEffects, type SimNode, World } from '../../../../virtual/world.js';
import { type Decision, proposeDecision } from '../../core/decisions/decision.js';
import type { DecisionTerms, DecisionVoter } from '../../core/decisions/terms.js';
import type { DecisionInput, DecisionOptions, DecisionOutput } from '../../core/decisions/types.js';
import { type DecisionChoice, DecisionContext, type DecisionVote } from '../../core/decisions/votes.js';
import { ByzantineVoters, type DecisionAdversary } from './adversaries.js';
import { DecisionChecker } from './checker.js';

/** The options of a {@link DecisionSimulation}. */
export interface DecisionSimulationOptions {
  readonly voters: readonly DecisionVoter[];
  readonly question: DecisionOptions;
  readonly byzantine: ReadonlyMap<number, DecisionAdversary>;
  readonly network: NetworkModel;
  readonly random: Random;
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
  readonly coalition: ByzantineVoters;

  constructor(readonly options: DecisionSimulationOptions) {
    const { voters, question, byzantine, network, random } = options;
    const { terms } = proposeDecision(voters[0]!, question).result;
    const other = new DecisionContext(voters[0]!, {
      ...terms,
      id: terms.id === 'other' ? 'another' : 'other',
    });
    this.checker = this.createChecker(terms, voters.length, new Set(byzantine.keys()));
    this.coalition = new ByzantineVoters(
      new DecisionContext(voters[0]!, terms),
      voters.filter(({ bank }) => byzantine.has(bank)),
      // The label seeds this random stream, so changing it would change every seeded run.
      random.fork('liars'),
      (vote) => other.sign(voters[vote.bank]!, vote, ''),
    );
    const nodes = voters.map((voter) => {
      const adversary = byzantine.get(voter.bank);
      if (adversary) return this.createByzantine(voter, adversary);
      const host = this.createHost(voter);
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

  protected createChecker(
    terms: DecisionTerms,
    size: number,
    byzantine: ReadonlySet<number>,
  ): DecisionChecker {
    return new DecisionChecker(terms, size, byzantine);
  }

  protected createHost(voter: DecisionVoter): VoterHost {
    return new VoterHost(voter, this);
  }

  protected createByzantine(voter: DecisionVoter, adversary: DecisionAdversary): SimNode {
    return this.coalition.node(voter, adversary);
  }
}

/** The effects of one step of a {@link VoterHost}. */
export type VoterStep = SimulatedStep & { readonly output: readonly DecisionOutput[] };

/** The simulated host of an honest voter. It shows the votes that it signs to the checker. */
export class VoterHost extends HostedProcess<DecisionInput, VoterStep> {
  constructor(
    protected readonly voter: DecisionVoter,
    protected readonly simulation: DecisionSimulation,
  ) {
    super({ peers: simulation.options.voters.length });
    simulation.decisions.set(voter.bank, proposeDecision(voter, simulation.options.question));
  }

  protected get decision(): Decision {
    return this.simulation.decisions.get(this.voter.bank)!;
  }

  start(): NodeEffects {
    return NO_EFFECTS;
  }

  protected step([input]: InputBatch<DecisionInput>): VoterStep {
    return this.decision.step(input);
  }

  protected report({ persist, send, output }: VoterStep): void {
    const { checker } = this.simulation;
    const sentVotes = this.ownVotesIn(new Set(send.map(({ bytes }) => bytes)));
    for (const vote of [...this.ownVotesIn(persist), ...sentVotes]) checker.onSigned(vote);
    for (const vote of sentVotes) this.simulation.coalition.observe(vote);
    for (const each of output) checker.onOutput(this.voter.bank, each);
    if (output.length > 0) this.checkResult();
  }

  protected checkResult(): void {
    this.simulation.checker.onResult(this.voter.bank, this.decision.result);
  }

  protected ownVotesIn(messages: Iterable<Uint8Array>): DecisionVote[] {
    return [...messages]
      .filter((bytes) => this.simulation.coalition.context.isOwn(bytes))
      .flatMap((bytes) => this.simulation.coalition.context.decode(bytes).votes)
      .filter((vote) => vote.bank === this.voter.bank);
  }
}
