import { decode, encode } from '../../../../../src/crypto/encoding/encoding.js';
import type {
  Engine,
  EngineInput,
  EngineOutput,
} from '../../../../../src/extensions/replication/core/engine/engine.js';
import type { PbftSettings } from '../../../../../src/extensions/replication/core/pbft/context.js';
import {
  messageCodec,
  type PbftMessage,
} from '../../../../../src/extensions/replication/core/pbft/messages.js';
import { pbft } from '../../../../../src/extensions/replication/core/pbft/pbft.js';
import {
  digestOf,
  type PbftCertificate,
  PbftCommittee,
  type PbftStatement,
} from '../../../../../src/extensions/replication/core/pbft/statements.js';
import { Random } from '../../../../../src/virtual/random.js';
import { simulatedAuthenticators } from '../../../../campaign/replication/authenticators.js';

/** A message under way. */
export interface Sent {
  readonly from: number;
  readonly to: number;
  readonly message: PbftMessage;
}

export const A = Uint8Array.of(1);
export const B = Uint8Array.of(2);
/** The one payload that no replica accepts. */
export const BAD = Uint8Array.of(255);
export const ROOT = new Uint8Array(32).fill(7);

export const said = (
  kind: PbftStatement['kind'],
  view: number,
  index: number,
  payload: Uint8Array,
): PbftStatement => ({
  kind,
  view,
  index,
  digest: digestOf(payload),
});
export const isKind = ({ message }: Sent, kind: PbftStatement['kind']): boolean =>
  'vote' in message && message.vote.kind === kind;
export const status = (view: number): Extract<PbftMessage, { type: 'status' }> => ({
  type: 'status',
  view,
  active: true,
  complains: false,
  stable: 0,
  committed: 0,
  lastViewChange: 0,
  stalled: true,
  helper: true,
  abstains: false,
});

/** Engines whose messages arrive at once unless `loses` says so, and whose timers run out when a test wants. It has all keys. */
export class Cluster {
  readonly members: PbftCommittee[];
  readonly engines: Engine[] = [];
  readonly logs: Uint8Array[][] = [];
  readonly outputs: EngineOutput[][] = [];
  readonly timers: Map<string, number | null>[] = [];
  readonly sent: Sent[] = [];
  loses: (sent: Sent) => boolean = () => false;
  readonly #random = new Random(1);

  constructor(
    readonly size = 4,
    private readonly settings: Partial<PbftSettings> = {},
  ) {
    this.members = simulatedAuthenticators(size).map((keys, i) => new PbftCommittee(i, size, keys));
    for (const i of this.members.keys()) this.restart(i, []);
  }

  get views(): number[] {
    return this.engines.map(({ status }) => status.view);
  }

  /** The first byte of each payload that each replica has committed since its start; 0 for a null request. */
  get orders(): string[] {
    return this.engines.map((_, i) =>
      this.outputsOf(i, 'committed')
        .map(({ payload }) => payload[0] ?? 0)
        .join(''),
    );
  }

  outputsOf<K extends EngineOutput['type']>(replica: number, type: K): Extract<EngineOutput, { type: K }>[] {
    return this.outputs[replica]!.filter(
      (each): each is Extract<EngineOutput, { type: K }> => each.type === type,
    );
  }

  refusals(replica: number): string[] {
    return this.outputsOf(replica, 'refused').map(({ code }) => code);
  }

  restart(index: number, log: readonly Uint8Array[] = this.logs[index]!, lost = false): void {
    const options = { index, replicas: this.size, log, applied: 0, random: () => this.#random.next() };
    const factory = pbft({ authenticator: this.members[index]!.keys, ...this.settings });
    this.engines[index] = factory.create({ ...options, accept: (payload) => payload[0] !== BAD[0] });
    [this.logs[index], this.outputs[index], this.timers[index]] = [[...log], [], new Map()];
    this.step(index, { type: 'start', lost });
  }

  step(replica: number, input: EngineInput): void {
    const queue: [number, EngineInput][] = [[replica, input]];
    for (const [from, next] of queue) {
      const { persist, send, timers, output } = this.engines[from]!.step(next);
      this.logs[from]!.push(...persist);
      this.outputs[from]!.push(...output);
      for (const { id, after } of timers) this.timers[from]!.set(id, after);
      for (const { to, bytes } of send) {
        const sent = { from, to, message: decode(messageCodec, bytes) };
        this.sent.push(sent);
        if (!this.loses(sent)) queue.push([to, { type: 'message', from, bytes }]);
      }
    }
  }

  say(from: number, to: number, message: PbftMessage): void {
    this.step(to, { type: 'message', from, bytes: encode(messageCodec, message) });
  }

  propose(replica: number, ...payloads: Uint8Array[]): void {
    for (const payload of payloads) this.step(replica, { type: 'propose', payload });
  }

  /** A pre-prepare that the engine of its signer knows nothing of. */
  prePrepare(from: number, to: number, index: number, payload: Uint8Array, view = 0): void {
    this.say(from, to, {
      type: 'pre-prepare',
      vote: this.members[from]!.sign(said('prepare', view, index, payload)),
      payload,
    });
  }

  certificate(statement: PbftStatement): PbftCertificate {
    return this.members[0]!.certify(
      statement,
      new Map(this.members.map((each, i) => [i, each.sign(statement)])),
    )!;
  }

  /** An operation waits too long at these replicas. */
  timeOut(...replicas: number[]): void {
    for (const i of replicas) {
      this.step(i, { type: 'waiting', operation: ROOT });
      this.step(i, { type: 'timer', id: 'pbft/request' });
    }
  }

  tick(times: number): void {
    for (let i = 0; i < times * this.size; i++) this.step(i % this.size, { type: 'timer', id: 'pbft/tick' });
  }

  isolate(replica: number): void {
    this.loses = ({ from, to }) => from === replica || to === replica;
  }

  heal(): void {
    this.loses = () => false;
  }
}
