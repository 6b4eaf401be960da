import type { NodeEffects, SimNode } from '../../../virtual/world.js';
import { NO_EFFECTS } from '../../../virtual/world.js';
import type { EngineFactory } from '../../core/engine/engine.js';
import type { OutboundMessage, ReplicaBehavior } from './adversary.js';

/** The options of a {@link ByzantineReplica}. */
interface ByzantineReplicaOptions {
  readonly index: number;
  /** The behaviors by adversary name, in the order in which they apply. */
  readonly behaviors: ReadonlyMap<string, ReplicaBehavior>;
  readonly engine: EngineFactory;
  /**
   * Creates the honest replica that runs inside the Byzantine one, using the given engine. That replica never
   * crashes.
   */
  readonly core: (engine: EngineFactory) => SimNode;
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

/**
 * A Byzantine replica: one honest core, or two under one key, behind adversaries that control what it
 * receives, proposes and sends.
 */
export class ByzantineReplica implements SimNode {
  readonly #cores: readonly SimNode[];
  readonly #twin: ReplicaBehavior['twin'];
  readonly #held = new Map<string, OutboundMessage>();
  #nextTimer = 0;

  constructor(private readonly options: ByzantineReplicaOptions) {
    const [name, behavior] = [...options.behaviors].find(([, { twin }]) => twin) ?? [];
    this.#twin = behavior?.twin;
    if (name) options.acted.add(name);
    this.#cores = Array.from({ length: name ? 2 : 1 }, () => options.core(this.#wrapEngine(options.engine)));
  }

  start(): NodeEffects {
    return this.#stepAll((core) => core.start());
  }

  #stepAll(step: (core: SimNode) => NodeEffects, own: readonly OutboundMessage[] = []): NodeEffects {
    const all = this.#cores.map((core, side) =>
      this.#applyBehaviors(side, step(core), side === 0 ? own : []),
    );
    return { send: all.flatMap(({ send }) => send), timers: all.flatMap(({ timers }) => timers) };
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    const own: OutboundMessage[] = [];
    let ignored = false;
    for (const [name, behavior] of this.options.behaviors) {
      const messages = behavior.onMessage?.(from, bytes) ?? [];
      const ignores = behavior.ignores?.(from, bytes) ?? false;
      if (ignores || messages.length > 0) this.options.acted.add(name);
      own.push(...messages);
      ignored ||= ignores;
    }
    if (!ignored && [...this.options.behaviors.values()].some((each) => each.bothTwinsReceive?.(from, bytes)))
      return this.#stepAll((core) => core.message(from, bytes), own);
    const side = this.#twin ? (sides.get(bytes) ?? this.#twin(from)) : 0;
    return this.#applyBehaviors(side, ignored ? NO_EFFECTS : this.#cores[side]!.message(from, bytes), own);
  }

  timer(id: string): NodeEffects {
    const outbound = this.#held.get(id);
    this.#held.delete(id);
    if (outbound) return { send: [outbound], timers: [] };
    const side = Number(id[0]);
    return this.#applyBehaviors(side, this.#cores[side]!.timer(id.slice(1)));
  }

  #applyBehaviors(side: number, effects: NodeEffects, own: readonly OutboundMessage[] = []): NodeEffects {
    const { behaviors, twins, acted, index } = this.options;
    let messages: readonly OutboundMessage[] = effects.send.filter(
      ({ to }) => !this.#twin || twins.has(to) || this.#twin(to) === side,
    );
    for (const [name, { send }] of behaviors)
      if (send)
        messages = messages.flatMap((outbound) => {
          const sent = send(outbound);
          if (sent.length !== 1 || sent[0] !== outbound) acted.add(name);
          return sent;
        });
    const timers = effects.timers.map(({ id, after }) => ({ id: side + id, after }));
    const send: OutboundMessage[] = [];
    for (const outbound of [...own, ...messages]) {
      if (outbound.to === index) continue;
      if (this.#twin && twins.has(outbound.to)) sides.set(outbound.bytes, side);
      if (outbound.afterMs) {
        const id = HELD + this.#nextTimer++;
        this.#held.set(id, outbound);
        timers.push({ id, after: outbound.afterMs });
      } else send.push(outbound);
    }
    return { send, timers };
  }

  /** Wraps an engine so that the adversaries can rewrite its proposals. */
  #wrapEngine(factory: EngineFactory): EngineFactory {
    return {
      name: factory.name,
      create: (options) => {
        const engine = factory.create(options);
        return {
          maxByzantine: engine.maxByzantine,
          timeout: engine.timeout,
          get status() {
            return engine.status;
          },
          compact: () => engine.compact(),
          step: (input) => {
            const given = input.type === 'propose' ? this.#rewriteProposal(input.payload) : undefined;
            const effects =
              given === null ? [] : [engine.step(given ? { type: 'propose', payload: given } : input)];
            for (const { proposeLater } of this.options.behaviors.values()) {
              const payload = engine.status.accepts && proposeLater?.();
              if (payload) effects.push(engine.step({ type: 'propose', payload }));
            }
            return {
              persist: effects.flatMap(({ persist }) => persist),
              send: effects.flatMap(({ send }) => send),
              timers: effects.flatMap(({ timers }) => timers),
              // The adversaries and the twin sign behind the core's back, which must not stop it.
              output: effects.flatMap(({ output }) => output).filter(({ type }) => type !== 'rolled-back'),
            };
          },
        };
      },
    };
  }

  #rewriteProposal(honest: Uint8Array): Uint8Array | null {
    let payload = honest;
    for (const [name, { propose }] of this.options.behaviors) {
      const other = propose ? propose(payload) : payload;
      if (other !== payload) this.options.acted.add(name);
      if (!other) return null;
      payload = other;
    }
    return payload;
  }
}
