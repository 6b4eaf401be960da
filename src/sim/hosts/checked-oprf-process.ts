import type { OutgoingMessage } from '../../consortium/machine/effects.js';
import { isFromClient } from '../../protocol/oprf/messages.js';
import { RETRY_TIMER } from '../../protocol/oprf/participant.js';
import {
  OprfProcess,
  type OprfProcessInput,
  type OprfProcessOptions,
  type OprfStep,
} from '../../virtual/oprf-process.js';
import type { InputBatch } from '../../virtual/process.js';
import type { OprfAttack, OprfAttackContext, OprfSend } from '../adversaries/adversary.js';
import type { OprfChecker } from '../invariants/oprf.js';
import { oprfBodyOf } from '../network/message-reader.js';

/** The parts that the simulator adds to an {@link OprfProcess}. */
export interface OprfScenario {
  /** The time for which crashes and network faults may keep a client from making progress, in milliseconds. */
  readonly disruptionMs: number;
  readonly checker: OprfChecker;
  /** Delivers a message that a Byzantine bank sends in another bank's name. */
  readonly spoof: (send: Required<OprfSend>) => void;
  /** The attack of a Byzantine bank. Null for an honest bank. */
  readonly byzantine: {
    readonly attack: OprfAttack | undefined;
    readonly tools: Omit<OprfAttackContext, 'isFirstStep' | 'received' | 'later' | 'cancel'>;
  } | null;
}

/** The number of retries without progress, beyond `disruptionMs`, after which the round ends for a client. */
const MAX_IDLE_RETRIES = 6;

/** An {@link OprfProcess} for one round of a simulation, with its crashes, its adversary and the invariant checker. */
export class CheckedOprfProcess extends OprfProcess {
  /** The time since the last outputs, up to the next retry, and the retries within it that followed the disruption. */
  #idle = { ms: 0, retries: 0 };

  constructor(
    options: OprfProcessOptions,
    private readonly scenario: OprfScenario,
  ) {
    super(options);
  }

  protected override step([input]: InputBatch<OprfProcessInput>): OprfStep | null {
    const { checker, byzantine, disruptionMs } = this.scenario;
    const { bank, manifest } = this.options.party;
    const isRetry = input.type === 'timer' && input.id === RETRY_TIMER;
    if (isRetry && this.#idle.ms > disruptionMs && ++this.#idle.retries > MAX_IDLE_RETRIES + 1) return null;
    const received = input.type === 'message' ? oprfBodyOf(input.bytes) : null;
    if (input.type === 'message') {
      checker.onDeliver(input.from, bank, input.bytes);
      if (received && isFromClient(received) && !input.isSpoofed)
        checker.onRequest(input.from, bank, received);
    }
    const step = this.stepParticipant(input);
    if (step.output.some(({ type }) => type === 'elements')) this.#idle = { ms: 0, retries: 0 };
    if (isRetry) this.#idle.ms += step.timers.find(({ id }) => id === RETRY_TIMER)?.after ?? 0;
    // An answer that a crash holds back has been charged, so it counts as sent and then lost.
    if (!byzantine) for (const { bytes } of step.send) checker.onSend(bank, bytes);
    const tampered = byzantine?.attack?.(step.send, {
      ...byzantine.tools,
      received,
      isFirstStep: input.type === 'start',
      later: (deltas, action) =>
        this.later(deltas * manifest.parameters.delta, () => {
          for (const { to, bytes } of this.route(action())) this.environment.send(to, bytes);
        }),
      cancel: () => this.participant.cancel(),
    });
    return { ...step, crash: this.countStep(), send: this.route(tampered ?? step.send) };
  }

  /** Also delivers the spoofed messages. */
  protected override route(sends: readonly OprfSend[]): OutgoingMessage[] {
    for (const { to, bytes, as } of sends) if (as !== undefined) this.scenario.spoof({ to, bytes, as });
    return super.route(sends.filter(({ as }) => as === undefined));
  }
}
