import type { NodeEffects, SimNode } from '../../../../virtual/world.js';
import type { Engine, EngineEffects, EngineFactory, EngineInput } from '../../core/engine/engine.js';
import type { ReplicaBehavior } from './adversary.js';

/** The options of a {@link ByzantineReplica}. */
export interface ByzantineReplicaOptions {
  readonly behavior: ReplicaBehavior;
  readonly engine: EngineFactory;
  /**
   * Creates the honest replica that runs inside the Byzantine one, using the given engine. That replica never
   * crashes.
   */
  readonly core: (engine: EngineFactory) => SimNode;
}

/** A Byzantine replica: one honest core, or two under one key, whose proposals an adversary rewrites. */
export class ByzantineReplica implements SimNode {
  protected readonly behavior: ReplicaBehavior;
  readonly #cores: readonly SimNode[];

  constructor({ behavior, engine, core }: ByzantineReplicaOptions) {
    this.behavior = behavior;
    this.#cores = Array.from({ length: behavior.twin ? 2 : 1 }, () => core(this.#wrapEngine(engine)));
  }

  start(): NodeEffects {
    return this.#stepAll((core) => core.start());
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    if (this.behavior.bothTwinsReceive?.(from, bytes)) {
      return this.#stepAll((core) => core.message(from, bytes));
    }
    return this.deliver(this.behavior.twin?.(from) ?? 0, from, bytes);
  }

  timer(id: string): NodeEffects {
    const side = Number(id[0]);
    return this.route(side, this.#cores[side]!.timer(id.slice(1)));
  }

  /** Gives a message to the core with the number `side`. */
  protected deliver(side: number, from: number, bytes: Uint8Array): NodeEffects {
    return this.route(side, this.#cores[side]!.message(from, bytes));
  }

  /** Keeps a core's messages to the nodes that it serves, and marks its timers with its number. */
  protected route(side: number, { send, timers }: NodeEffects): NodeEffects {
    return {
      send: send.filter(({ to }) => (this.behavior.twin?.(to) ?? 0) === side),
      timers: timers.map(({ id, after }) => ({ id: side + id, after })),
    };
  }

  /**
   * Steps a core's engine, with the adversary's proposal in place of the core's. Returns the effects of each
   * step taken.
   */
  protected stepEngine(engine: Engine, input: EngineInput): EngineEffects[] {
    if (input.type !== 'propose' || !this.behavior.propose) return [engine.step(input)];
    const payload = this.behavior.propose(input.payload);
    return payload ? [engine.step({ type: 'propose', payload })] : [];
  }

  #stepAll(step: (core: SimNode) => NodeEffects): NodeEffects {
    const all = this.#cores.map((core, side) => this.route(side, step(core)));
    return { send: all.flatMap(({ send }) => send), timers: all.flatMap(({ timers }) => timers) };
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
            const effects = this.stepEngine(engine, input);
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
}
