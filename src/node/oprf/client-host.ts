import type { Claims } from '../../data/base/claims.js';
import type { Dataset } from '../../data/records/dataset.js';
import { OprfClient, type OprfClientStatus } from '../../protocol/oprf/client.js';
import type { OprfEffect } from '../../protocol/oprf/effects.js';
import { oprfCost } from '../../protocol/oprf/messages.js';
import { oprfTermsOf } from '../../protocol/oprf/oprf.js';
import type { OprfHostContext, TaskTracker } from './context.js';
import { OprfElementFile, split32 } from './element-file.js';
import { DROP_CODES, type OprfEvaluationResult, oprfHostError } from './types.js';

/**
 * The way in which a task ended. Only a task for a transcript gives up, as `exhausted` or `stalled`. It also ends
 * as `superseded` if another task was running when it began.
 */
type TaskEnd = OprfEvaluationResult['end'] | 'exhausted' | 'stalled';

/**
 * The longest pause between retries while the budget is exhausted, in units of `patienceMs`. The client
 * retries before the announced renewal, because a server's clock may be corrected or a server repaired.
 */
const MAX_PAUSE = 10;

/**
 * A request for the evaluations that one dataset lacks or, if `dataset` is null, for the transcript of one
 * key, which a receipt of absence needs.
 */
interface ClientTask {
  readonly dataset: Dataset | null;
  readonly resolve: (result: { end: TaskEnd; obtained: number; transcript: Uint8Array | null }) => void;
  readonly reject: (error: unknown) => void;
  total: number;
  obtained: number;
  transcript: Uint8Array | null;
  /** The time since a batch was last completed. */
  quietMs: number;
  /** The part of `quietMs` during which n − f servers replied without granting the request. */
  refusedMs: number;
  /** The renewal time that the last `waiting` event reported; undefined if outputs have arrived since. */
  reported?: number | null | undefined;
}

/** Runs a bank's `OprfClient`: drives its timers and jobs, and stores the elements that it obtains. */
export class OprfClientHost {
  readonly file: OprfElementFile;
  readonly #client: OprfClient;
  readonly #serialized: ReturnType<TaskTracker['serializer']>;
  readonly #patienceMs: number;
  /** The servers with an outstanding reply, each with the function that cancels its timeout. */
  readonly #awaited = new Map<number, () => void>();
  /** Wakes each request for a transcript that waits for the current task to end. */
  readonly #waiting: (() => void)[] = [];
  #task: ClientTask | null = null;
  #jobs = 0;
  #cancelTick = (): void => {};

  constructor(private readonly context: OprfHostContext) {
    const { party, options, tracker } = context;
    this.file = new OprfElementFile(context);
    this.#client = new OprfClient({ ...party, now: context.now() });
    this.#serialized = tracker.serializer();
    this.#patienceMs = options.patienceMs ?? Math.max(30_000, 10 * party.manifest.parameters.delta);
  }

  /** Obtains the evaluations that a bank's claims lack, superseding the current task. */
  async evaluate(claims: Claims): Promise<OprfEvaluationResult> {
    const dataset = claims.records;
    // Calls are serialized, so the task begins after this. A failure stops the node, which rejects the task.
    void this.withFile((file) => file.recall(claims)).catch(() => {});
    const { end, obtained } = await this.#begin(dataset, (task) => {
      const { digests, total } = this.file.cache.missing(dataset);
      task.total = total;
      if (total === 0) return [];
      this.context.emit({ type: 'progress', done: 0, total });
      return this.file.plan(digests).flatMap((inputs) => this.#client.request(inputs));
    });
    return { end: end === 'done' ? end : 'superseded', obtained };
  }

  /**
   * Obtains the transcript of one key. The client runs one task at a time and datasets come first, so this waits
   * for its turn, and starts again if a dataset supersedes it. It starts no attempt after `patienceMs`.
   */
  async transcript(digest: Uint8Array): Promise<Uint8Array> {
    let isOverdue = false;
    const cancelTimer = this.context.after(this.#patienceMs, () => {
      isOverdue = true;
      this.#wakeWaiting();
    });
    try {
      while (!isOverdue) {
        const { end, transcript } = await this.#begin(null, () => this.#client.requestTranscript(digest));
        if (transcript) return transcript;
        if (end === 'exhausted')
          throw oprfHostError('OPRF_UNAVAILABLE', 'the budget of this period is used up');
        if (end !== 'superseded') throw oprfHostError('OPRF_UNAVAILABLE', 'no quorum has answered in time');
        while (this.#task && !isOverdue) await new Promise<void>((wake) => this.#waiting.push(wake));
      }
      throw oprfHostError(
        'OPRF_UNAVAILABLE',
        'other requests of this bank are still in progress; try again later',
      );
    } finally {
      cancelTimer();
    }
  }

  withFile<T>(use: (file: OprfElementFile) => Promise<T>): Promise<T> {
    return this.#serialized(() => use(this.file));
  }

  receive(from: number, message: Uint8Array): Promise<void> {
    return this.#step(() => {
      const effects = this.#client.receive(from, message);
      if (effects[0]?.type !== 'dropped') this.#clearSuspicion(from);
      return effects;
    });
  }

  stop(failure: unknown): void {
    this.#cancelTick();
    for (const cancel of this.#awaited.values()) cancel();
    this.#task?.reject(failure);
    this.#task = null;
    this.#wakeWaiting();
  }

  #wakeWaiting(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }

  #begin(dataset: Dataset | null, ask: (task: ClientTask) => OprfEffect[]) {
    return new Promise<Parameters<ClientTask['resolve']>[0]>((resolve, reject) => {
      this.#step(() => {
        if (this.#task && !dataset) {
          resolve({ end: 'superseded', obtained: 0, transcript: null });
          return [];
        }
        this.#end('superseded');
        this.#task = {
          dataset,
          resolve,
          reject,
          total: 0,
          obtained: 0,
          transcript: null,
          quietMs: 0,
          refusedMs: 0,
        };
        this.#scheduleTick(this.#task);
        return ask(this.#task);
      }).catch(reject);
    });
  }

  #end(end: TaskEnd): void {
    if (!this.#task) return;
    const { obtained, transcript, resolve } = this.#task;
    this.#cancelTick();
    this.#client.cancel();
    resolve({ end, obtained, transcript });
    this.#task = null;
    this.#wakeWaiting();
  }

  /** Schedules a retry with exponential backoff or, if the budget is exhausted, at its renewal. */
  #scheduleTick(task: ClientTask): void {
    const { party, now } = this.context;
    const { faults, parameters } = party.manifest;
    const { state, renewsAt } = this.#client.status;
    const isExhausted = state === 'exhausted' && renewsAt !== null;
    const pause = isExhausted
      ? Math.min(Math.max(2 * parameters.delta, renewsAt - now()), MAX_PAUSE * this.#patienceMs)
      : Math.min(Math.max(2 * parameters.delta, task.quietMs), this.#patienceMs / 3);
    const tick = (): OprfEffect[] => {
      if (task !== this.#task) return [];
      if (isExhausted) {
        task.quietMs = 0;
        task.refusedMs = 0;
      } else if (this.#jobs === 0) {
        const hasQuorumReplied = task.quietMs > 0 && this.#client.status.silent.length <= faults;
        task.refusedMs = hasQuorumReplied || !task.dataset ? task.refusedMs + pause : 0;
        task.quietMs += pause;
      }
      this.#scheduleTick(task);
      return this.#jobs === 0 ? this.#client.tick() : [];
    };
    this.#cancelTick();
    this.#cancelTick = this.context.after(pause, () => void this.#step(tick));
  }

  #step(act: () => OprfEffect[]): Promise<void> {
    return this.#serialized(async () => {
      this.#client.advance(this.context.now());
      for (const effect of act()) await this.#perform(effect);
      const task = this.#task;
      if (!task) return;
      const { status } = this.#client;
      if (status.state === 'done') return this.#end('done');
      if (status.state === 'asking' && task.refusedMs < this.#patienceMs) return;
      if (task.dataset) this.#reportWait(task, status);
      else this.#end(status.state === 'exhausted' ? 'exhausted' : 'stalled');
    });
  }

  /** Reports how many outputs are missing and when they are expected, unless that is unchanged. */
  #reportWait(task: ClientTask, { renewsAt }: OprfClientStatus): void {
    if (task.reported === renewsAt) return;
    task.reported = renewsAt;
    const { budget, period } = oprfTermsOf(this.context.party.manifest);
    const lacking = Math.max(1, task.total - task.obtained);
    const furtherPeriods = Math.ceil(oprfCost(lacking) / budget) - 1;
    const completeAt = renewsAt === null ? null : renewsAt + 1000 * period * furtherPeriods;
    this.context.emit({ type: 'waiting', lacking, renewsAt, completeAt });
  }

  async #perform(effect: OprfEffect): Promise<void> {
    const { pool, tracker, party, send, emit } = this.context;
    const task = this.#task;
    if (effect.type === 'job') {
      this.#jobs++;
      tracker.track(
        pool.run(party.bank, effect.job).then((result) =>
          this.#step(() => {
            this.#jobs--;
            return this.#client.finish(effect.id, result);
          }),
        ),
      );
    } else if (effect.type === 'send') {
      this.#awaitReply(effect.to);
      send(effect.to, effect.bytes);
    } else if (effect.type === 'begun') await this.file.record(effect);
    else if (effect.type === 'evidence') emit(effect);
    else if (effect.type === 'dropped')
      emit({ type: 'refused', from: effect.from, code: DROP_CODES[effect.reason] });
    else if (effect.type === 'transcript' && task) task.transcript = effect.transcript;
    else if (effect.type === 'outputs' && task?.dataset) {
      const elements = split32(effect.elements);
      const outputs = split32(effect.outputs);
      task.obtained += await this.file.add(
        split32(effect.inputs).map((digest, i) => ({
          digest,
          oprfElement: elements[i]!,
          output: outputs[i]!,
        })),
      );
      if (!effect.isPartial) {
        task.quietMs = 0;
        task.refusedMs = 0;
        this.#scheduleTick(task);
      }
      task.reported = undefined;
      emit({ type: 'progress', done: Math.min(task.obtained, task.total), total: task.total });
    }
  }

  #awaitReply(server: number): void {
    const { after, emit, party } = this.context;
    if (server === party.bank || this.#awaited.has(server)) return;
    const suspect = (): void => {
      // The next request starts a new wait, so a server that stays silent is reported again.
      this.#awaited.delete(server);
      emit({ type: 'silent', server });
    };
    this.#awaited.set(
      server,
      after(this.#patienceMs, () => void this.#serialized(suspect)),
    );
  }

  #clearSuspicion(server: number): void {
    this.#awaited.get(server)?.();
    this.#awaited.delete(server);
  }
}
