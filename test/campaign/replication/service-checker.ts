import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { unlessRefused } from '../../../src/errors/error.js';
import type { Authenticator } from '../../../src/extensions/replication/core/engine/authenticator.js';
import type { EngineFactory } from '../../../src/extensions/replication/core/engine/engine.js';
import { decodePeerFrame } from '../../../src/extensions/replication/core/log/messages.js';
import type { ReplicaOutput } from '../../../src/extensions/replication/core/log/replica.js';
import { decodeEntry } from '../../../src/extensions/replication/core/operations/entry.js';
import {
  BATCH_WINDOW,
  type SignedBatch,
} from '../../../src/extensions/replication/core/operations/operation.js';
import { submittingBanks } from '../../../src/extensions/replication/sim/log/adversary.js';
import type { OutboundMessage } from './campaign-attacker.js';
import type { CrashingReplica } from './crashing-replica.js';
import type { CampaignEngine, ReplicationScenario } from './scenario.js';
import { VoteChecker } from './vote-checker.js';

/** Returns the milliseconds after which the engines of a scenario replace a leader. */
export const timeoutOf = ({ pace }: ReplicationScenario): number => 5000 * pace;

/** Returns whether only Byzantine replicas disturb a scenario, and honest leaders are well within their timeouts. */
function isCalm(scenario: ReplicationScenario): boolean {
  const { healsAtMs, loss, latencyMs, reorder, taskMs } = scenario;
  const stepMs = latencyMs * (reorder > 0 ? 2 : 1) + taskMs;
  return (
    healsAtMs === 0 &&
    !scenario.storeLoss &&
    !scenario.asksPeers &&
    loss === 0 &&
    100 * stepMs <= timeoutOf(scenario)
  );
}

/** The times that a peer may be sent the whole log within a tenth of a timeout: two periods of 32 reads, and a few answers. */
const MAX_COPIES = 80;
/** The same for an entry or batch that is not committed yet: a first copy, and two periods of two retransmissions. */
const MAX_UNCOMMITTED_COPIES = 5;
/** The timeouts for which each Byzantine leader may delay the log, including the view change that ends its turn. */
const TIMEOUTS_PER_LEADER = 6;
/** The milliseconds in which callers submit, repeat their requests, and relay what is overdue. */
const CALLER_MS = 10_000;

/** Returns the batches that a frame forwards to the leader. */
function forwardedIn(frame: Uint8Array): readonly SignedBatch[] {
  const message = unlessRefused(() => decodePeerFrame(frame));
  return message && 'batches' in message ? message.batches : [];
}

/** The parts of a run that a {@link ServiceChecker} observes. */
interface ObservedSimulation {
  readonly violations: string[];
  readonly honest: ReadonlyMap<number, CrashingReplica>;
  now(): number;
}

/**
 * Adds the invariants about service and resources to those of the engine's protocol:
 *
 * - `traffic`: the bytes that a replica sends to one peer are bounded by time and by the size of the log,
 *   including its uncommitted entries and batches.
 * - `memory`: a replica pools at most a window of each bank's batches, and keeps a state before its stable
 *   checkpoint only while a peer reads new parts of it.
 * - `deposed`: in a calm scenario, no honest leader is replaced.
 * - `slow`: in a calm scenario, each Byzantine leader delays the log only by a few timeouts.
 */
export class ServiceChecker extends VoteChecker {
  #lastEntry = 0;
  /** The bytes of all committed entries, with an estimate for their certificates and for messages without entries. */
  #logBytes = 1000;
  /** The bytes of the entries and batches that an honest replica has proposed, accepted or forwarded, and that none has committed. */
  #uncommittedBytes = 0;
  /** The share of each known payload or batch body, in hex, in {@link #uncommittedBytes}. It is 0 for a committed one. */
  readonly #uncommitted = new Map<string, number>();
  /** The bytes that each replica has sent to each peer in the current period. */
  readonly #traffic = new Map<string, number>();
  #period = 0;
  /** The distinct reads that each replica has served, and the time of the latest. */
  readonly #reads = new Map<number, { readonly served: Set<string>; atMs: number }>();
  readonly #isCalm: boolean;
  readonly #firstHonestView: number;

  constructor(
    private readonly scenario: ReplicationScenario,
    engine: CampaignEngine,
    keys: Pick<Authenticator, 'verify'>,
    private readonly run: ObservedSimulation,
  ) {
    super(scenario, engine, keys, run.violations);
    // Raft has no leader in view 0, and the outcome of its elections is random.
    this.#isCalm = isCalm(scenario) && !engine.firstView;
    this.#firstHonestView = submittingBanks(scenario)[0]!;
  }

  /** Wraps the engine of an honest replica, so that this checker sees entries before they are committed. */
  observe(factory: EngineFactory): EngineFactory {
    return {
      name: factory.name,
      create: (options) => {
        const accept = (payload: Uint8Array): boolean => {
          const isAccepted = options.accept(payload);
          if (isAccepted) this.#onUncommitted(payload);
          return isAccepted;
        };
        const engine = factory.create({ ...options, accept });
        const step = engine.step.bind(engine);
        engine.step = (input) => {
          if (input.type === 'propose') this.#onUncommitted(input.payload);
          return step(input);
        };
        return engine;
      },
    };
  }

  override onSent(replica: number, messages: readonly OutboundMessage[]): void {
    super.onSent(replica, messages);
    const period = Math.floor((10 * this.run.now()) / timeoutOf(this.scenario));
    if (period !== this.#period) this.#traffic.clear();
    this.#period = period;
    for (const { to, bytes } of messages) {
      for (const { body } of forwardedIn(bytes)) this.#onUncommitted(body);
      const before = this.#traffic.get(`${replica}/${to}`) ?? 0;
      const limit = MAX_COPIES * this.#logBytes + MAX_UNCOMMITTED_COPIES * this.#uncommittedBytes;
      this.#traffic.set(`${replica}/${to}`, before + bytes.length);
      if (before <= limit && before + bytes.length > limit)
        this.run.violations.push(`traffic: ${replica} sends ${to} more than ${limit} bytes in one period`);
    }
  }

  override onOutput(replica: number, output: ReplicaOutput): void {
    super.onOutput(replica, output);
    if (output.type === 'leader') this.#onView(replica, output.view);
    if (output.type !== 'task') return;
    const { task } = output;
    if (task.type === 'execute') this.#onEntry(replica, task.index, task.payload);
    else if (task.type === 'read') this.#onRead(replica, `${task.to}/${task.index}/${task.positions[0]}`);
    else if (task.type === 'release' && task.index < (task.stable?.index ?? 0))
      this.#onPinned(replica, task.index);
  }

  /** Checks the time at which all callers had their answers. */
  onFinished(): void {
    const limitMs =
      CALLER_MS + this.scenario.byzantine.length * TIMEOUTS_PER_LEADER * timeoutOf(this.scenario);
    if (this.#isCalm && this.run.now() > limitMs)
      this.run.violations.push(`slow: the callers wait for ${this.run.now()} ms, more than ${limitMs}`);
  }

  #onView(replica: number, view: number): void {
    // A replica reports its view when it starts, and then it has forgotten what it has served.
    this.#reads.get(replica)?.served.clear();
    if (this.#isCalm && view > this.#firstHonestView)
      this.run.violations.push(`deposed: ${replica} leaves the honest leader ${this.#firstHonestView}`);
  }

  /** Returns the bytes of an entry, with an estimate for its certificates. */
  #sizeOf(payload: Uint8Array): number {
    return payload.length + 100 * this.scenario.replicas;
  }

  #onUncommitted(payload: Uint8Array): void {
    const key = toHex(payload);
    if (this.#uncommitted.has(key)) return;
    this.#uncommitted.set(key, this.#sizeOf(payload));
    this.#uncommittedBytes += this.#sizeOf(payload);
  }

  #onEntry(replica: number, index: number, payload: Uint8Array): void {
    const { clients, byzantine } = this.scenario;
    if (index > this.#lastEntry) {
      this.#logBytes += this.#sizeOf(payload);
      const batches = unlessRefused(() => decodeEntry(payload)) ?? [];
      for (const committed of [payload, ...batches.map(({ body }) => body)]) {
        const key = toHex(committed);
        this.#uncommittedBytes -= this.#uncommitted.get(key) ?? 0;
        this.#uncommitted.set(key, 0);
      }
    }
    this.#lastEntry = Math.max(this.#lastEntry, index);
    const { batches } = this.run.honest.get(replica)!.replica.status.pending;
    if (batches > 2 * BATCH_WINDOW * (clients + byzantine.length))
      this.run.violations.push(`memory: ${replica} pools ${batches} batches`);
  }

  #onRead(replica: number, request: string): void {
    const served = this.#reads.get(replica)?.served ?? new Set();
    if (!served.has(request)) this.#reads.set(replica, { served: served.add(request), atMs: this.run.now() });
  }

  #onPinned(replica: number, index: number): void {
    const idleMs = this.run.now() - (this.#reads.get(replica)?.atMs ?? Number.NEGATIVE_INFINITY);
    if (idleMs > 3 * timeoutOf(this.scenario) + 100 * this.scenario.taskMs)
      this.run.violations.push(
        `memory: ${replica} keeps the states from entry ${index} on, which nobody reads`,
      );
  }
}
