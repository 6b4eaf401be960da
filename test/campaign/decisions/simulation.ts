import { equalBytes } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { unlessRefused } from '../../../src/errors/error.js';
import { proposeDecision } from '../../../src/extensions/replication/core/decisions/decision.js';
import {
  HandoverExchange,
  messageCodec,
} from '../../../src/extensions/replication/core/decisions/handover-exchange.js';
import type {
  DecisionTerms,
  DecisionVoter,
} from '../../../src/extensions/replication/core/decisions/terms.js';
import type { DecisionInput } from '../../../src/extensions/replication/core/decisions/types.js';
import type { DecisionAdversary } from '../../../src/extensions/replication/sim/decisions/adversaries.js';
import {
  DecisionSimulation,
  type DecisionSimulationOptions,
  VoterHost,
  type VoterStep,
} from '../../../src/extensions/replication/sim/decisions/simulation.js';
import type { Crash, InputBatch } from '../../../src/virtual/process.js';
import { NO_EFFECTS, type NodeEffects, type SimNode } from '../../../src/virtual/world.js';
import { HandoverChecker } from './checker.js';
import { forgeQuorums, withFalseHandover } from './handover-attack.js';

/** The options of a {@link CampaignSimulation}. */
interface CampaignSimulationOptions extends DecisionSimulationOptions {
  /**
   * The probability that a step which persists or sends ends in a crash, and the time at which crashes stop.
   */
  readonly crashes?: { readonly chance: number; readonly untilMs: number };
  /** The simulation under the previous manifest. The banks that stay keep their logs. */
  readonly previous?: CampaignSimulation | undefined;
  /** The voters of the previous manifest whose retired keys the Byzantine banks have stolen. */
  readonly stolen?: readonly DecisionVoter[] | undefined;
}

/** A simulated decision whose hosts crash, and which may continue one of the previous manifest. */
export class CampaignSimulation extends DecisionSimulation {
  declare readonly checker: HandoverChecker;
  declare readonly hosts: Map<number, CrashingVoter>;

  constructor(override readonly options: CampaignSimulationOptions) {
    super(options);
  }

  protected override createChecker(
    terms: DecisionTerms,
    size: number,
    byzantine: ReadonlySet<number>,
  ): HandoverChecker {
    return new HandoverChecker(terms, size, byzantine, this.options.previous?.checker);
  }

  protected override createHost(voter: DecisionVoter): CrashingVoter {
    return new CrashingVoter(voter, this);
  }

  protected override createByzantine(voter: DecisionVoter, adversary: DecisionAdversary): SimNode {
    const node = super.createByzantine(voter, adversary);
    if (adversary === 'silent') return node;
    const { previous, stolen } = this.options;
    const forged = previous && stolen ? forgeQuorums(previous.coalition, stolen) : [];
    return withFalseHandover(node, voter, this.coalition, forged);
  }
}

type HandoverStep = VoterStep & { readonly completed?: readonly number[] };

const EMPTY_STEP: HandoverStep = { persist: [], send: [], timers: [], output: [] };
/** The timer of the handover's intervals, which are shorter than a node's because simulated attempts are. No question has its id. */
const INTERVAL_TIMER = { id: '', after: 250 };

/** The host of an honest voter that crashes at random, and takes part in the handover after a change of manifest. */
class CrashingVoter extends VoterHost {
  #exchange!: HandoverExchange;
  /** The stored positions of the manifests whose handover is complete. */
  readonly #completed: number[] = [];

  constructor(
    voter: DecisionVoter,
    protected override readonly simulation: CampaignSimulation,
  ) {
    super(voter, simulation);
    const before = voter.predecessors
      ?.at(-1)
      ?.banks.findIndex(({ id }) => id === voter.banks[voter.bank]!.id);
    const host = simulation.options.previous?.hosts.get(before ?? -1);
    const log = host?.log.recover() ?? [];
    const lastVote = host ? host.ownVotesIn(log).at(-1) : undefined;
    if (lastVote) simulation.checker.onOpinion(voter.bank, lastVote.attempt, lastVote.choice);
    this.log.append(log);
    this.#open(log);
  }

  override start(): NodeEffects {
    return this.simulation.options.previous ? this.enqueue({ type: 'resume' }) : NO_EFFECTS;
  }

  protected override onRestart(log: readonly Uint8Array[]): NodeEffects {
    const { checker } = this.simulation;
    this.#open(log);
    for (const vote of this.ownVotesIn(log)) checker.onSigned(vote);
    this.checkResult();
    return this.enqueue({ type: 'resume' });
  }

  /** Steps the state machine with one input. A crash while sending loses a random half of the messages. */
  protected override step([input]: InputBatch<DecisionInput>): HandoverStep {
    const { options } = this.simulation;
    const step = this.#handle(input);
    const { persist, send } = step;
    const crash = persist.length + send.length > 0 ? this.#drawCrash() : undefined;
    const surviving = crash?.during === 'send' ? send.filter(() => options.random.chance(0.5)) : send;
    return { ...step, send: surviving, crash };
  }

  /** Passes an input to the decision or, after a change of manifest, to the handover. */
  #handle(input: DecisionInput): HandoverStep {
    if (!this.simulation.options.previous) return this.decision.step(input);
    if (input.type === 'resume') this.host.setTimer(INTERVAL_TIMER.id, 0);
    if (input.type === 'timer' && input.id === INTERVAL_TIMER.id) {
      this.#exchange.beginInterval();
      return { ...EMPTY_STEP, ...this.#exchange.poll(), timers: [INTERVAL_TIMER] };
    }
    if (input.type !== 'message' || this.decision.isOwn(input.bytes)) return this.decision.step(input);
    const received = unlessRefused(() => decode(messageCodec, input.bytes));
    if (!received) return this.decision.step(input);
    if (received.type === 'question') return this.decision.step({ ...input, bytes: received.message });
    if (received.type === 'request')
      return { ...EMPTY_STEP, send: this.#exchange.answer(input.from, received) };
    if (!this.#exchange.receive(input.from, received)) return EMPTY_STEP;
    // An empty message lets the decision advance.
    return this.decision.step({ ...input, bytes: this.simulation.coalition.context.encode({}) });
  }

  protected override write(step: HandoverStep): void {
    super.write(step);
    this.#completed.push(...(step.completed ?? []));
  }

  protected override onCrash(step: HandoverStep, crash: Crash): void {
    if (crash.during === 'send') this.report(step);
  }

  protected override checkResult(): void {
    const { checker } = this.simulation;
    const { bank, consortiumId } = this.voter;
    const { result } = this.decision;
    if (equalBytes(result.consortiumId, consortiumId)) super.checkResult();
    else checker.onInherited(bank, result.outcome);
  }

  #open(log: readonly Uint8Array[]): void {
    const { terms } = this.simulation.coalition.context;
    this.#exchange = new HandoverExchange(this.voter, this.#completed, () => [
      { terms, decision: this.decision },
    ]);
    const voter = { ...this.voter, awaitsHandover: this.#exchange.awaits.bind(this.#exchange) };
    const decision = proposeDecision(voter, { ...this.simulation.options.question, log });
    this.simulation.decisions.set(this.voter.bank, decision);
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
}
