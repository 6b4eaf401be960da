import { decode, encode } from '../../../../../src/crypto/encoding/encoding.js';
import type {
  Engine,
  EngineEffects,
  EngineInput,
  EngineOutput,
  EngineStatus,
} from '../../../../../src/extensions/replication/core/engine/engine.js';
import {
  HEARTBEAT_TIMER,
  type LinearOptions,
  linear,
} from '../../../../../src/extensions/replication/core/linear/linear.js';
import type { LinearMessage } from '../../../../../src/extensions/replication/core/linear/messages.js';
import { LEADER_TIMER } from '../../../../../src/extensions/replication/core/linear/view-synchronizer.js';
import { simulatedAuthenticators } from '../../../../campaign/replication/authenticators.js';
import { LinearForger, wireOf } from '../../../../campaign/replication/linear/forger.js';
import { simulatedKeys, simulatedVote } from '../../../../campaign/replication/linear/keys.js';

/** A message on its way. */
export interface Sent {
  readonly from: number;
  readonly to: number;
  readonly message: LinearMessage;
  readonly size: number;
}

/** Linear engines on links that deliver at once, unless `lost` says otherwise. Timers run out when a test says so. */
export class Cluster {
  readonly nodes: {
    engine: Engine;
    log: Uint8Array[];
    output: EngineOutput[];
    timers: Map<string, number | null>;
  }[] = [];
  readonly sent: Sent[] = [];
  lost: (sent: Sent) => boolean = () => false;
  #next = 0;

  constructor(
    readonly size = 4,
    private readonly options: (index: number) => Partial<LinearOptions> = () => ({}),
  ) {
    for (let index = 0; index < size; index++) this.restart(index, []);
    this.flush();
  }

  restart(
    index: number,
    log: readonly Uint8Array[] = this.nodes[index]!.log,
    applied = 0,
    lost = false,
  ): void {
    const signer = simulatedAuthenticators(this.size)[index]!;
    const factory = linear({
      ...simulatedKeys(this.size),
      sign: (digest) => simulatedVote(signer, digest),
      ...this.options(index),
    });
    const engine = factory.create({
      index,
      replicas: this.size,
      log,
      applied,
      random: () => 0,
      accept: (payload) => payload[0] !== 255,
    });
    this.nodes[index] = { engine, log: [...log], output: [], timers: new Map() };
    this.step(index, { type: 'start', lost });
  }

  step(from: number, input: EngineInput): EngineEffects {
    const node = this.nodes[from]!;
    const effects = node.engine.step(input);
    node.log.push(...effects.persist);
    node.output.push(...effects.output);
    for (const { id, after } of effects.timers) node.timers.set(id, after);
    for (const { to, bytes } of effects.send)
      this.sent.push({ from, to, message: decode(wireOf(this.size), bytes), size: bytes.length });
    return effects;
  }

  tell(from: number, to: number, message: LinearMessage): EngineEffects {
    return this.step(to, { type: 'message', from, bytes: encode(wireOf(this.size), message) });
  }

  flush(): void {
    while (this.#next < this.sent.length) {
      const sent = this.sent[this.#next++]!;
      if (!this.lost(sent)) this.tell(sent.from, sent.to, sent.message);
    }
  }

  /** One input to these replicas, and all that follows from it. */
  all(input: EngineInput, replicas: Iterable<number> = this.nodes.keys()): void {
    for (const index of replicas) this.step(index, input);
    this.flush();
  }

  /** Payloads of one byte each. */
  propose(leader: number, ...values: number[]): void {
    for (const value of values) this.step(leader, { type: 'propose', payload: Uint8Array.of(value) });
    this.flush();
  }

  beat(times: number): void {
    for (let i = 0; i < times; i++) this.all({ type: 'timer', id: HEARTBEAT_TIMER });
  }

  complain(...replicas: number[]): void {
    this.all({ type: 'timer', id: LEADER_TIMER }, replicas);
  }

  outputs<T extends EngineOutput['type']>(index: number, type: T): Extract<EngineOutput, { type: T }>[] {
    return this.nodes[index]!.output.filter(
      (each): each is Extract<EngineOutput, { type: T }> => each.type === type,
    );
  }

  /** The bytes of all that a replica has committed since it started. */
  order(index: number): number[] {
    return this.outputs(index, 'committed').flatMap(({ payload }) => [...payload]);
  }

  status<K extends keyof EngineStatus>(key: K): EngineStatus[K][] {
    return this.nodes.map(({ engine }) => engine.status[key]);
  }

  /** Speaks as the first of these, with the keys of all of them. */
  forger(...replicas: number[]): LinearForger {
    const signers = simulatedAuthenticators(this.size);
    return new LinearForger(
      { index: replicas[0]!, keys: new Map(replicas.map((each) => [each, signers[each]!])) },
      this.size,
    );
  }
}
