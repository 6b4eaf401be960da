// Runs one epoch among honest banks in one process: a dry run. It creates a consortium with every bank's keys, obtains OPRF
// outputs under the `private` profile, runs each bank in the same `Host` as a node does, and passes messages through an
// in-memory queue on a virtual clock.
//
// There are no adversaries, crashes, stores or invariant checks here. The simulator in `src/sim` adds those. The parts that
// both use are in `src/protocol/local`.

import { EventQueue } from '../consortium/machine/event-queue.js';
import { countingSuite, type SignatureCounts } from '../consortium/signing/counting-suite.js';
import { decode } from '../crypto/encoding/encoding.js';
import { siblingBases } from '../data/base/base-store.js';
import type { Dataset } from '../data/records/dataset.js';
import { nextTurn } from '../data/records/row-loader.js';
import { Bank } from '../protocol/bank.js';
import {
  type BankKeys,
  type Consortium,
  createConsortium,
  drawKeys,
  freshBytes,
  freshKeys,
} from '../protocol/local/consortium.js';
import {
  beginRecord,
  countsAsDelay,
  type EpochRecord,
  endRecord,
  type RunningEpoch,
  recordDelivery,
  recordOutput,
} from '../protocol/local/epoch-record.js';
import { memoisedSuite } from '../protocol/local/memoised-suite.js';
import type { BankDataset, DryRunSetup } from '../protocol/local/options.js';
import { dryRunProofTerms, ProofHost } from '../protocol/local/proof-host.js';
import { Random } from '../protocol/local/random.js';
import { type Reconcile, reconcileFunctionOf } from '../protocol/local/result-rules.js';
import { TrafficMeter } from '../protocol/local/traffic.js';
import type { Effects, Input, Output } from '../protocol/wire/effects.js';
import { messageCodec, messageTypeOf } from '../protocol/wire/message-codec.js';
import { INCARNATION_LENGTH } from '../protocol/wire/statements.js';
import { evaluateLocally } from './local-oprf.js';
import { type VolatileHost, volatileHost } from './volatile-host.js';

/**
 * The virtual links between local banks. They equal the simulator's `synchronous` network, so that one seed gives the same order
 * of messages, and therefore the same signers and the same seal, with and without the simulator.
 */
export const LOCAL_NETWORK = {
  name: 'local',
  latencyMinMs: 25,
  latencyMaxMs: 50,
  jitterMs: 5,
  deltaMs: 101,
} as const;

/** The time after which an unsealed epoch is given up, in units of Δ plus the proving time. */
const TIME_LIMIT_DELTAS = 2000;
/** The time that messages in flight get to arrive after the last bank has sealed, in Δ. */
const DRAIN_DELTAS = 4;
/** The number of deliveries between two reports of progress. */
export const PROGRESS_EVERY = 25;

/** The wall-clock milliseconds of work after which a dry run returns to the event loop. */
const TURN_MS = 25;

/**
 * The state of a dry run of `reconcile`, as `onProgress` receives it.
 *
 * @category Reconciling
 * @stable
 */
export interface ReconcileProgress {
  /**
   * The current stage. Stages come in this order:
   * - `setup`: the keys and the manifest are created.
   * - `oprf`: banks obtain blinded digests of their records, only under the `private` profile.
   * - `agreement`: banks compare their datasets, and agree on the differences.
   * - `result`: banks compute the result and sign it.
   * - `sealed`: every bank has the seal.
   */
  readonly stage: 'setup' | 'oprf' | 'agreement' | 'result' | 'sealed';
  /** The number of banks. */
  readonly banks: number;
  /** The number of messages delivered so far. The `oprf` stage has a count of its own. */
  readonly messages: number;
}

/** The ways in which a caller observes and stops a dry run. None of them changes its result. */
export interface DryRunControl {
  /** Returns wall-clock milliseconds, to measure proofs and to pace the returns to the event loop. */
  readonly clock: () => number;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: ReconcileProgress) => void) | undefined;
}

/** Returns a function to await between steps. It lets the event loop run now and then, and throws once aborted. */
function pacer({ clock, signal }: DryRunControl): () => Promise<void> {
  let resumedAt = clock();
  return async () => {
    if (clock() - resumedAt >= TURN_MS) {
      await nextTurn();
      resumedAt = clock();
    }
    signal?.throwIfAborted();
  };
}

/**
 * Runs one epoch to its seal, or to the time limit if the banks cannot agree.
 * @throws `OPTION_INVALID`, the reason of the signal, and whatever `setup.rules.reconcile` throws
 */
export async function runLocally(
  setup: DryRunSetup,
  banks: readonly BankDataset[],
  control: DryRunControl,
): Promise<{ readonly consortium: Consortium; readonly record: EpochRecord }> {
  const { schema, faults, prover } = setup;
  const pause = pacer(control);
  const report = (stage: ReconcileProgress['stage'], messages: number): void =>
    control.onProgress?.({ stage, banks: banks.length, messages });
  report('setup', 0);
  const random = new Random(setup.seed ?? freshBytes());
  const suite = memoisedSuite(setup.suite);
  const proofs = prover && { prover, clock: control.clock, onProgress: setup.onProgress };
  const founding = random.fork('consortium');
  const keys: BankKeys[] = [];
  for (const { id } of banks) {
    await pause();
    // The seeded generator is predictable, so an unseeded dry run must not derive its keys from it.
    keys.push(
      setup.seed === null ? freshKeys(suite.bls) : drawKeys(suite.bls, founding.fork(`mnemonic/${id}`)),
    );
  }
  const consortium = createConsortium({
    name: schema.name,
    ids: banks.map(({ id }) => id),
    faults,
    schema,
    suite,
    random: founding,
    parameters: { delta: LOCAL_NETWORK.deltaMs, ...setup.manifestParameters },
    keys,
    oprf: setup.oprfLimits,
    proofs: proofs && dryRunProofTerms(proofs, schema, LOCAL_NETWORK.deltaMs),
  });
  const { manifest, secrets } = consortium;
  const plain = banks.map(({ dataset }) => dataset);
  const inputs = setup.oprfLimits
    ? await evaluateLocally(consortium, setup.suite, plain, {
        pause,
        onMessages: (count) => count % PROGRESS_EVERY === 0 && report('oprf', count),
      })
    : { datasets: plain };
  const work = banks.map((): SignatureCounts => ({ signatures: 0, verifications: 0 }));
  const incarnations = random.fork('lives');
  const createBases = siblingBases(manifest);
  const cores = secrets.map(
    (secret, index) =>
      new Bank({
        manifest,
        index,
        secrets: secret,
        bases: createBases(),
        suite: countingSuite(suite, work[index]!),
        incarnation: incarnations.bytes(INCARNATION_LENGTH),
      }),
  );
  const running = beginRecord({ epoch: 0, ...inputs, before: null, work });
  const scheduler = new Scheduler({
    banks: cores,
    running,
    random: random.fork('network'),
    reconcile: reconcileFunctionOf(setup.rules),
    proofHost: new ProofHost(manifest, proofs, random.fork('proofs')),
    pause,
    report,
  });
  const isSealed = () => running.finished.size === banks.length;
  report('agreement', 0);
  scheduler.start(inputs.datasets);
  await scheduler.run(
    TIME_LIMIT_DELTAS * (LOCAL_NETWORK.deltaMs + (manifest.proofs?.provingTime ?? 0)),
    isSealed,
  );
  const tookMs = scheduler.now;
  await scheduler.run(tookMs + DRAIN_DELTAS * LOCAL_NETWORK.deltaMs);
  if (isSealed()) report('sealed', scheduler.delivered);
  control.signal?.throwIfAborted();
  const record = endRecord(running, {
    complete: isSealed(),
    tookMs,
    traffic: scheduler.meter.snapshot(),
    work,
    evidence: cores.map(({ evidence }) => [...evidence]),
  });
  return { consortium, record };
}

interface SchedulerOptions {
  readonly banks: readonly Bank[];
  /** Collects what the banks report. */
  readonly running: RunningEpoch;
  /** Draws the delays of messages. */
  readonly random: Random;
  readonly reconcile: Reconcile;
  readonly proofHost: ProofHost;
  readonly pause: () => Promise<void>;
  readonly report: (stage: ReconcileProgress['stage'], messages: number) => void;
}

/** An input that waits in the queue for its time. */
interface PendingInput {
  readonly bank: number;
  readonly input: Input;
  /** The length of the chain of messages that ends in this one. Only messages have it. */
  readonly delays?: number;
}

/** Delivers the messages of the banks' hosts and lets their timers expire, in the order of virtual time. */
class Scheduler {
  readonly meter: TrafficMeter;
  /** Virtual milliseconds since the start. */
  now = 0;
  /** The number of messages delivered. */
  delivered = 0;
  readonly #hosts: VolatileHost<Input, Effects>[];
  readonly #queue = new EventQueue<PendingInput>();
  /** The current event of each timer, by bank and timer id. A queued timer that is not here was replaced or cancelled. */
  readonly #timers: Map<string, PendingInput>[];
  /** The latest arrival on each link, by sender and receiver. Links deliver in order. */
  readonly #lastArrival: number[][];
  /** The longest chain of messages that has reached each bank. */
  readonly #delays: number[];
  readonly #codec: ReturnType<typeof messageCodec>;
  #stage: 'agreement' | 'result' = 'agreement';

  constructor(private readonly options: SchedulerOptions) {
    const { banks } = options;
    this.meter = new TrafficMeter(banks.length);
    this.#hosts = banks.map((core, bank) =>
      volatileHost<Input, Effects>(
        (input) => core.step(input),
        ({ output }) => {
          for (const each of output) this.#onOutput(bank, each);
        },
      ),
    );
    this.#timers = banks.map(() => new Map());
    this.#lastArrival = banks.map(() => banks.map(() => 0));
    this.#delays = banks.map(() => 0);
    this.#codec = messageCodec(banks.length);
  }

  start(datasets: readonly Dataset[]): void {
    for (const [bank, dataset] of datasets.entries())
      this.#queue.add(0, { bank, input: { type: 'start', dataset } });
  }

  /** Handles inputs until `isDone` holds, the queue is empty, or the next input is later than `untilMs`. */
  async run(untilMs: number, isDone = () => false): Promise<void> {
    for (
      let at = this.#queue.nextAt;
      at !== undefined && at <= untilMs && !isDone();
      at = this.#queue.nextAt
    ) {
      const event = this.#queue.take()!;
      const { bank, input, delays = 0 } = event;
      if (input.type === 'timer' && this.#timers[bank]!.get(input.id) !== event) continue;
      await this.options.pause();
      this.now = at;
      if (input.type === 'message') this.#recordDelivery(input.from, bank, input.bytes, delays);
      this.#deliver(bank, input);
    }
  }

  /** Runs a bank's host on an input until it is idle, and schedules its messages and timers. */
  #deliver(bank: number, input: Input): void {
    const { host, environment } = this.#hosts[bank]!;
    if (input.type === 'timer') environment.expire(input.id);
    else host.add(input);
    environment.run();
    const { send, timers } = environment.take();
    for (const { to, bytes } of send) this.#send(bank, to, bytes);
    for (const { id, after } of timers) {
      const event: PendingInput = { bank, input: { type: 'timer', id } };
      this.#timers[bank]!.set(id, event);
      if (after !== null) this.#queue.add(this.now + after, event);
    }
  }

  /** Records an output, and answers it if it requests a result or a proof. */
  #onOutput(bank: number, output: Output): void {
    const { running, reconcile, proofHost, report } = this.options;
    const { host } = this.#hosts[bank]!;
    recordOutput(running, { bank, isHonest: true, delays: this.#delays[bank]! }, output);
    if (output.type === 'agreed' && this.#stage === 'agreement') {
      this.#stage = 'result';
      report(this.#stage, this.delivered);
    }
    if (output.type === 'reconcile')
      host.add({ type: 'reconciled', epoch: output.epoch, outcome: reconcile(output.request) });
    if (output.type === 'prove' || output.type === 'verify') {
      const { answer, after } = proofHost.answer(bank, output, running.proofCosts[bank]!);
      host.setTimer(output.job, after, answer);
    }
  }

  #send(from: number, to: number, bytes: Uint8Array): void {
    const type = messageTypeOf(bytes);
    this.meter.sent(from, type, bytes.length);
    if (type === 'proof') this.options.running.proofCosts[from]!.bytes = bytes.length;
    const at = Math.max(this.#lastArrival[from]![to]!, this.now + this.#drawDelay());
    this.#lastArrival[from]![to] = at;
    const delays = countsAsDelay(type) ? this.#delays[from]! + 1 : 0;
    this.#queue.add(at, { bank: to, input: { type: 'message', from, bytes }, delays });
  }

  /**
   * Draws the delay of one message. It discards three more draws, which the simulator spends on loss,
   * reordering and duplication, so that one seed gives the same delays in both.
   */
  #drawDelay(): number {
    const { random } = this.options;
    const { latencyMinMs, latencyMaxMs, jitterMs } = LOCAL_NETWORK;
    random.next();
    const delay = latencyMinMs + random.int(latencyMaxMs - latencyMinMs + 1) + random.int(jitterMs + 1);
    random.next();
    random.next();
    return delay;
  }

  #recordDelivery(from: number, to: number, bytes: Uint8Array, delays: number): void {
    const { running, report } = this.options;
    this.meter.received(to, bytes.length);
    this.#delays[to] = Math.max(this.#delays[to]!, delays);
    const proposes = ['draft', 'proposal', 'reproposal'].includes(messageTypeOf(bytes));
    recordDelivery(running, { from, isToHonest: true }, proposes ? decode(this.#codec, bytes) : null);
    if (++this.delivered % PROGRESS_EVERY === 0) report(this.#stage, this.delivered);
  }
}
