import type {
  Engine,
  EngineFactory,
  EngineInput,
  EngineOptions,
  EngineOutput,
  EngineStatus,
} from '../../../../src/extensions/replication/core/engine/engine.js';

/** An engine that does what a test says: everything that it is told is written down, and what it says next is given. */
export class ScriptedEngine implements Engine, EngineFactory {
  readonly name = 'scripted';
  readonly heard: EngineInput[] = [];
  maxByzantine = 1;
  readonly timeout = 5000;
  status: EngineStatus = {
    role: 'leader',
    view: 1,
    leader: 0,
    committed: 0,
    reported: 0,
    stable: 0,
    last: 0,
    accepts: true,
    abstains: false,
  };
  options!: EngineOptions;
  /** Whether what is proposed is committed at once. */
  commits = true;
  #next: EngineOutput[] = [];

  create(options: EngineOptions): Engine {
    this.options = options;
    return this;
  }

  compact(): readonly Uint8Array[] {
    return [];
  }

  /** Says this in the next step. */
  says(...output: readonly EngineOutput[]): void {
    this.#next.push(...output);
  }

  /** Follows another replica from now on. */
  follows(leader: number | null, view = this.status.view + 1): void {
    this.status = { ...this.status, role: 'follower', view, leader, accepts: false };
    this.says({ type: 'leader', view, leader });
  }

  commit(payload: Uint8Array): void {
    const index = this.status.committed + 1;
    this.status = { ...this.status, committed: index, last: index };
    this.says({ type: 'committed', index, payload });
  }

  step(input: EngineInput): ReturnType<Engine['step']> {
    this.heard.push(input);
    if (input.type === 'propose' && this.commits) this.commit(input.payload);
    const output = this.#next;
    this.#next = [];
    return { persist: [], send: [], timers: [], output };
  }

  /** The payloads that were proposed. */
  get proposed(): readonly Uint8Array[] {
    return this.heard.flatMap((input) => (input.type === 'propose' ? [input.payload] : []));
  }
}
