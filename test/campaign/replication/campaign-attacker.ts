import type {
  Engine,
  EngineEffects,
  EngineInput,
} from '../../../src/extensions/replication/core/engine/engine.js';
import type { ReplicaBehavior } from '../../../src/extensions/replication/sim/log/adversary.js';
import {
  ByzantineReplica,
  type ByzantineReplicaOptions,
} from '../../../src/extensions/replication/sim/log/byzantine-replica.js';
import type { NodeEffects } from '../../../src/virtual/world.js';
import { NO_EFFECTS } from '../../../src/virtual/world.js';

/** A message that a replica is about to send. */
export interface OutboundMessage {
  readonly to: number;
  readonly bytes: Uint8Array;
  /** The milliseconds for which the message is delayed. */
  readonly afterMs?: number;
}

/** The further ways in which the adversaries of a campaign deviate from the honest core. */
export interface CampaignBehavior extends ReplicaBehavior {
  /** Returns the messages to send instead of this one: none, others, or the same. */
  send?(outbound: OutboundMessage): readonly OutboundMessage[];
  /** Returns extra messages to send on receiving one. */
  onMessage?(from: number, bytes: Uint8Array): readonly OutboundMessage[];
  /** Returns whether to hide a received message from the core. */
  ignores?(from: number, bytes: Uint8Array): boolean;
  /** Returns a payload to propose of its own accord, or null. It is asked whenever the engine could take one. */
  proposeLater?(): Uint8Array | null;
}

/** The options of a {@link CampaignAttacker}. */
interface CampaignAttackerOptions extends Omit<ByzantineReplicaOptions, 'behavior'> {
  readonly index: number;
  /** The behaviors by adversary name, in the order in which they apply. */
  readonly behaviors: ReadonlyMap<string, CampaignBehavior>;
  /** The replicas that run as twins: two honest cores under one key. */
  readonly twins: ReadonlySet<number>;
  /** Collects the names of the adversaries that deviated at least once. */
  readonly acted: Set<string>;
}

const HELD = 'held/';
/**
 * For a message between two replicas that both run as twins, the core (0 or 1) that sent it. The receiver's
 * core with the same number gets it.
 */
const sides = new WeakMap<Uint8Array, number>();

/** Combines several adversaries into one behavior, which notes those that deviate. */
function combineBehaviors({ behaviors, acted }: CampaignAttackerOptions): ReplicaBehavior {
  const [twinName, twinned] = [...behaviors].find(([, { twin }]) => twin) ?? [];
  if (twinName) acted.add(twinName);
  return {
    ...(twinned?.twin && { twin: twinned.twin }),
    bothTwinsReceive: (from, bytes) =>
      [...behaviors.values()].some((each) => each.bothTwinsReceive?.(from, bytes)),
    propose(honest) {
      let payload = honest;
      for (const [name, { propose }] of behaviors) {
        const other = propose ? propose(payload) : payload;
        if (other !== payload) acted.add(name);
        if (!other) return null;
        payload = other;
      }
      return payload;
    },
  };
}

/** A Byzantine replica under several adversaries, which also control what it receives and sends, and when. */
export class CampaignAttacker extends ByzantineReplica {
  readonly #held = new Map<string, OutboundMessage>();
  /** The adversaries' own answers to the message that is being handled. */
  readonly #own: OutboundMessage[] = [];
  #nextTimer = 0;

  constructor(private readonly options: CampaignAttackerOptions) {
    super({ ...options, behavior: combineBehaviors(options) });
  }

  override message(from: number, bytes: Uint8Array): NodeEffects {
    let ignored = false;
    for (const [name, behavior] of this.options.behaviors) {
      const messages = behavior.onMessage?.(from, bytes) ?? [];
      const ignores = behavior.ignores?.(from, bytes) ?? false;
      if (ignores || messages.length > 0) this.options.acted.add(name);
      this.#own.push(...messages);
      ignored ||= ignores;
    }
    const { twin, bothTwinsReceive } = this.behavior;
    if (!ignored && bothTwinsReceive?.(from, bytes)) return super.message(from, bytes);
    const side = twin ? (sides.get(bytes) ?? twin(from)) : 0;
    return ignored ? this.route(side, NO_EFFECTS) : this.deliver(side, from, bytes);
  }

  override timer(id: string): NodeEffects {
    const outbound = this.#held.get(id);
    this.#held.delete(id);
    return outbound ? { send: [outbound], timers: [] } : super.timer(id);
  }

  protected override route(side: number, effects: NodeEffects): NodeEffects {
    const { behaviors, twins, acted, index } = this.options;
    const routed = super.route(side, effects);
    // Both cores talk to another pair of twins.
    let messages: readonly OutboundMessage[] = effects.send.filter(
      (message) => twins.has(message.to) || routed.send.includes(message),
    );
    for (const [name, { send }] of behaviors)
      if (send)
        messages = messages.flatMap((outbound) => {
          const sent = send(outbound);
          if (sent.length !== 1 || sent[0] !== outbound) acted.add(name);
          return sent;
        });
    const timers = [...routed.timers];
    const send: OutboundMessage[] = [];
    for (const outbound of [...this.#own.splice(0), ...messages]) {
      if (outbound.to === index) continue;
      if (this.behavior.twin && twins.has(outbound.to)) sides.set(outbound.bytes, side);
      if (outbound.afterMs) {
        const id = HELD + this.#nextTimer++;
        this.#held.set(id, outbound);
        timers.push({ id, after: outbound.afterMs });
      } else send.push(outbound);
    }
    return { send, timers };
  }

  protected override stepEngine(engine: Engine, input: EngineInput): EngineEffects[] {
    const effects = super.stepEngine(engine, input);
    for (const { proposeLater } of this.options.behaviors.values()) {
      const payload = engine.status.accepts && proposeLater?.();
      if (payload) effects.push(engine.step({ type: 'propose', payload }));
    }
    return effects;
  }
}
