import type { EngineFactory } from '../../replication/engine/engine.js';
import type { NodeEffects, SimNode } from '../network/world.js';
import type { Conduct, Letter } from './adversary.js';

/** What a faulty replica is made of. */
export interface FaultyNodeOptions {
  readonly index: number;
  /** By the names of their adversaries, in the order in which they act. */
  readonly conducts: ReadonlyMap<string, Conduct>;
  readonly engine: EngineFactory;
  /** An honest replica with this engine, which does not crash. */
  readonly core: (engine: EngineFactory) => SimNode;
  /** The replicas that run twice. */
  readonly twins: ReadonlySet<number>;
  /** Takes the names of adversaries that did something. */
  readonly acted: Set<string>;
}

const HELD = 'held/';
/** Which twin sent a message to another pair of twins: the one on its side gets it. */
const sides = new WeakMap<Uint8Array, number>();

/** An honest replica, or two under one key, behind adversaries that decide what it hears, proposes and sends. */
export class FaultyNode implements SimNode {
  readonly #cores: readonly SimNode[];
  readonly #twin: Conduct['twin'];
  readonly #held = new Map<string, Letter>();
  #letters = 0;

  constructor(private readonly options: FaultyNodeOptions) {
    const [name, conduct] = [...options.conducts].find(([, { twin }]) => twin) ?? [];
    this.#twin = conduct?.twin;
    if (name) options.acted.add(name);
    this.#cores = Array.from({ length: name ? 2 : 1 }, () => options.core(this.#misled(options.engine)));
  }

  start(): NodeEffects {
    return this.#atAll((core) => core.start());
  }

  #atAll(step: (core: SimNode) => NodeEffects, own: readonly Letter[] = []): NodeEffects {
    const all = this.#cores.map((core, side) => this.#carryOut(side, step(core), side === 0 ? own : []));
    return { send: all.flatMap(({ send }) => send), timers: all.flatMap(({ timers }) => timers) };
  }

  message(from: number, bytes: Uint8Array): NodeEffects {
    const own: Letter[] = [];
    let ignored = false;
    for (const [name, conduct] of this.options.conducts) {
      const letters = conduct.hear?.(from, bytes) ?? [];
      const ignores = conduct.ignores?.(from, bytes) ?? false;
      if (ignores || letters.length > 0) this.options.acted.add(name);
      own.push(...letters);
      ignored ||= ignores;
    }
    if (!ignored && [...this.options.conducts.values()].some((each) => each.overhears?.(from, bytes)))
      return this.#atAll((core) => core.message(from, bytes), own);
    const side = this.#twin ? (sides.get(bytes) ?? this.#twin(from)) : 0;
    return this.#carryOut(
      side,
      ignored ? { send: [], timers: [] } : this.#cores[side]!.message(from, bytes),
      own,
    );
  }

  timer(id: string): NodeEffects {
    const letter = this.#held.get(id);
    this.#held.delete(id);
    if (letter) return { send: [letter], timers: [] };
    const side = Number(id[0]);
    return this.#carryOut(side, this.#cores[side]!.timer(id.slice(1)));
  }

  #carryOut(side: number, effects: NodeEffects, own: readonly Letter[] = []): NodeEffects {
    const { conducts, twins, acted, index } = this.options;
    let letters: readonly Letter[] = effects.send.filter(
      ({ to }) => !this.#twin || twins.has(to) || this.#twin(to) === side,
    );
    for (const [name, { send }] of conducts)
      if (send)
        letters = letters.flatMap((letter) => {
          const sent = send(letter);
          if (sent.length !== 1 || sent[0] !== letter) acted.add(name);
          return sent;
        });
    const timers = effects.timers.map(({ id, after }) => ({ id: side + id, after }));
    const send: Letter[] = [];
    for (const letter of [...own, ...letters]) {
      if (letter.to === index) continue;
      if (this.#twin && twins.has(letter.to)) sides.set(letter.bytes, side);
      if (letter.afterMs) {
        const id = HELD + this.#letters++;
        this.#held.set(id, letter);
        timers.push({ id, after: letter.afterMs });
      } else send.push(letter);
    }
    return { send, timers };
  }

  /** The engine, but for what it is asked to propose. */
  #misled(factory: EngineFactory): EngineFactory {
    return {
      name: factory.name,
      create: (options) => {
        const engine = factory.create(options);
        return {
          liars: engine.liars,
          get status() {
            return engine.status;
          },
          compact: () => engine.compact(),
          step: (input) => {
            if (input.type !== 'propose') return engine.step(input);
            const payload = this.#proposed(input.payload);
            return payload
              ? engine.step({ ...input, payload })
              : { persist: [], send: [], timers: [], output: [] };
          },
        };
      },
    };
  }

  #proposed(honest: Uint8Array): Uint8Array | null {
    let payload = honest;
    for (const [name, { propose }] of this.options.conducts) {
      const other = propose ? propose(payload) : payload;
      if (other !== payload) this.options.acted.add(name);
      if (!other) return null;
      payload = other;
    }
    return payload;
  }
}
