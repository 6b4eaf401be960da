import type { Claims } from '../../data/base/claims.js';
import type { Dataset } from '../../data/records/dataset.js';
import { Host, type HostedStep, type MessageInput, messageInput, type TimerInput } from '../../host/host.js';
import type { Receiver } from '../../host/inbox.js';
import { OprfClient, type OprfClientStatus } from '../../protocol/oprf/client.js';
import type { OprfEffect, OprfJobResult } from '../../protocol/oprf/effects.js';
import { defaultPatienceMs, OprfRetryTimer } from '../../protocol/oprf/timers.js';
import { OPRF_INBOX_LIMITS, type OprfHostContext } from './context.js';
import { OprfElementFile, split32 } from './element-file.js';
import { DROP_CODES, type OprfEvaluationResult, oprfHostError } from './types.js';

/**
 * The way in which a task ended. A prefetch gives up as `exhausted`, and a task for a transcript as `exhausted` or
 * `stalled`. The latter also ends as `superseded` if another task was running when it began.
 */
type TaskEnd = OprfEvaluationResult['end'] | 'stalled';

/**
 * A request for the evaluations that one dataset lacks or, if `dataset` is null, for the transcript of one
 * key, which a receipt of absence needs.
 */
interface ClientTask {
  readonly dataset: Dataset | null;
  isPrefetch: boolean;
  readonly resolve: (result: { end: TaskEnd; obtained: number; transcript: Uint8Array | null }) => void;
  readonly reject: (error: unknown) => void;
  total: number;
  obtained: number;
  transcript: Uint8Array | null;
  /** The servers of the last `waiting` event; undefined if outputs have arrived since. */
  reported?: string | undefined;
}

type ClientInput =
  | MessageInput
  /** A job has ended. */
  | { readonly type: 'finished'; readonly id: number; readonly result: OprfJobResult }
  /** Runs an action of a caller or a timer in its turn among the steps. */
  | { readonly type: 'action'; readonly act: () => OprfEffect[] }
  /** Uses the file of elements while no step does. */
  | { readonly type: 'file'; readonly use: (file: OprfElementFile) => Promise<unknown> };

/** One input with its effects. */
interface ClientStep extends HostedStep {
  readonly input: ClientInput | TimerInput;
  readonly effects: readonly OprfEffect[];
}

/** The id of the timer after which requests are repeated. */
const TICK_TIMER = 'tick';

/** Runs a bank's `OprfClient`: drives its timers and jobs, and stores the elements that it obtains. */
export class OprfClientHost {
  readonly host: Host<ClientInput, ClientStep>;
  readonly receive: Receiver;
  readonly file: OprfElementFile;
  readonly #client: OprfClient;
  readonly #retry: OprfRetryTimer;
  readonly #patienceMs: number;
  /** The servers with an outstanding reply. Each has a timer. */
  readonly #awaited = new Set<number>();
  /** Wakes each request for a transcript that waits for the current task to end. */
  readonly #waiting: (() => void)[] = [];
  #task: ClientTask | null = null;
  #jobs = 0;
  /** The number of requests for a transcript so far, which names their timers. */
  #transcripts = 0;

  constructor(private readonly context: OprfHostContext) {
    const { party, options } = context;
    this.file = new OprfElementFile(context);
    this.#client = new OprfClient({ ...party, now: context.now() });
    this.host = new Host<ClientInput, ClientStep>(
      {
        limits: OPRF_INBOX_LIMITS,
        step: (inputs) => inputs.map((input) => this.#step(input)),
        write: (steps) => this.#write(steps),
        report: (step) => this.#report(step),
        onFailure: context.fail,
      },
      context.createEnvironment(),
    );
    this.receive = this.host.connect(party.manifest.size, messageInput);
    this.#patienceMs = options.patienceMs ?? defaultPatienceMs(party.manifest);
    this.#retry = new OprfRetryTimer(this.#client, {
      manifest: party.manifest,
      patienceMs: this.#patienceMs,
      setTimer: (after) => {
        const task = this.#task;
        this.#after(TICK_TIMER, after, () => (task === this.#task ? this.#retry.expire(this.#jobs > 0) : []));
      },
    });
  }

  /** Obtains the evaluations that a bank's claims lack, superseding the current task. */
  async evaluate(claims: Claims, isPrefetch = false): Promise<OprfEvaluationResult> {
    const dataset = claims.records;
    // Inputs keep their order, so the task begins after this. A failure stops the node, which rejects the task.
    this.host.add({ type: 'file', use: (file) => file.recall(claims) });
    const { end, obtained } = await this.#begin(dataset, (task) => {
      const { digests, total } = this.file.cache.missing(dataset);
      task.total = total;
      task.isPrefetch = isPrefetch;
      if (total === 0) return [];
      this.context.emit({ type: 'progress', done: 0, total });
      return this.file.plan(digests).flatMap((inputs) => this.#client.request(inputs, isPrefetch));
    });
    return { end: end === 'stalled' ? 'superseded' : end, obtained };
  }

  /**
   * Obtains the transcript of one key. The client runs one task at a time and datasets come first, so this waits
   * for its turn, and starts again if a dataset supersedes it. It starts no attempt after `patienceMs`.
   */
  async transcript(digest: Uint8Array): Promise<Uint8Array> {
    let isOverdue = false;
    const timer = `transcript/${this.#transcripts++}`;
    this.#after(timer, this.#patienceMs, () => {
      isOverdue = true;
      this.#wakeWaiting();
      return [];
    });
    try {
      while (!isOverdue) {
        const { end, transcript } = await this.#begin(null, () => this.#client.requestTranscript(digest));
        if (transcript) return transcript;
        if (end === 'exhausted') throw oprfHostError('OPRF_UNAVAILABLE', 'the budget is used up');
        if (end !== 'superseded') throw oprfHostError('OPRF_UNAVAILABLE', 'no quorum has answered in time');
        while (this.#task && !isOverdue) await new Promise<void>((wake) => this.#waiting.push(wake));
      }
      throw oprfHostError(
        'OPRF_UNAVAILABLE',
        'other requests of this bank are still in progress; try again later',
      );
    } finally {
      this.host.setTimer(timer, null);
    }
  }

  /** Uses the file of elements between two steps. A failure stops the node. */
  async withFile<T>(use: (file: OprfElementFile) => Promise<T>): Promise<T> {
    let result!: T;
    await this.host.call({
      type: 'file',
      use: async (file) => {
        result = await use(file);
      },
    });
    return result;
  }

  stop(failure: unknown): void {
    this.host.stop(failure);
    this.#task?.reject(failure);
    this.#task = null;
    this.#wakeWaiting();
  }

  #wakeWaiting(): void {
    for (const wake of this.#waiting.splice(0)) wake();
  }

  #begin(dataset: Dataset | null, ask: (task: ClientTask) => OprfEffect[]) {
    return new Promise<Parameters<ClientTask['resolve']>[0]>((resolve, reject) => {
      const act = (): OprfEffect[] => {
        if (this.#task && !dataset) {
          resolve({ end: 'superseded', obtained: 0, transcript: null });
          return [];
        }
        this.#end('superseded');
        this.#task = { dataset, isPrefetch: false, resolve, reject, total: 0, obtained: 0, transcript: null };
        const effects = ask(this.#task);
        this.#retry.start(this.#task.total);
        return effects;
      };
      this.host.call({ type: 'action', act }).catch(reject);
    });
  }

  #end(end: TaskEnd): void {
    if (!this.#task) return;
    const { obtained, transcript, resolve } = this.#task;
    this.host.setTimer(TICK_TIMER, null);
    this.#client.cancel();
    resolve({ end, obtained, transcript });
    this.#task = null;
    this.#wakeWaiting();
  }

  #after(timer: string, milliseconds: number, act: () => OprfEffect[]): void {
    this.host.setTimer(timer, milliseconds, { type: 'action', act });
  }

  #step(input: ClientInput | TimerInput): ClientStep {
    const effects = this.#handle(input);
    return { input, effects, send: effects.filter((effect) => effect.type === 'send'), timers: [] };
  }

  #handle(input: ClientInput | TimerInput): readonly OprfEffect[] {
    switch (input.type) {
      case 'message': {
        const effects = this.#client.receive(input.from, input.bytes);
        if (effects[0]?.type !== 'dropped') this.#clearSuspicion(input.from);
        return effects;
      }
      case 'finished':
        this.#jobs--;
        return this.#client.finish(input.id, input.result);
      case 'action':
        return input.act();
      default:
        return [];
    }
  }

  async #write(steps: readonly ClientStep[]): Promise<void> {
    for (const { input, effects } of steps) {
      if (input.type === 'file') await input.use(this.file);
      for (const effect of effects) {
        if (effect.type === 'begun') await this.file.record(effect);
        if (effect.type === 'outputs') await this.#storeOutputs(effect);
      }
    }
  }

  async #storeOutputs(effect: Extract<OprfEffect, { type: 'outputs' }>): Promise<void> {
    const task = this.#task;
    if (!task?.dataset) return;
    const elements = split32(effect.elements);
    const outputs = split32(effect.outputs);
    task.obtained += await this.file.add(
      split32(effect.inputs).map((digest, i) => ({ digest, oprfElement: elements[i]!, output: outputs[i]! })),
    );
  }

  /** Acts on a step's effects, and then ends the task or reports why it waits. */
  #report({ effects }: ClientStep): void {
    for (const effect of effects) this.#perform(effect);
    const task = this.#task;
    if (!task) return;
    const { status } = this.#client;
    if (status.state === 'done') {
      this.#end('done');
      return;
    }
    const waitedMs = task.dataset ? this.#retry.refusedMs : this.#retry.quietMs;
    if (status.state === 'asking' && waitedMs < this.#patienceMs) return;
    if (task.dataset && !task.isPrefetch) this.#reportWait(task, status);
    else this.#end(status.state === 'exhausted' || task.isPrefetch ? 'exhausted' : 'stalled');
  }

  /** Reports how many outputs are missing and who refuses them, unless that is unchanged. */
  #reportWait(task: ClientTask, { short, shortfall }: OprfClientStatus): void {
    const summary = short.join();
    if (task.reported === summary) return;
    task.reported = summary;
    const refusedBy = short.map((server) => this.context.party.manifest.banks[server]!.id);
    const lacking = Math.max(1, task.total - task.obtained);
    this.context.emit({ type: 'waiting', lacking, refusedBy, shortfall });
  }

  #perform(effect: OprfEffect): void {
    const { pool, party, emit } = this.context;
    const task = this.#task;
    if (effect.type === 'job') {
      this.#jobs++;
      const { id, job } = effect;
      this.host.track(pool.run(party.bank, job).then((result) => ({ type: 'finished', id, result })));
    } else if (effect.type === 'send') this.#awaitReply(effect.to);
    else if (effect.type === 'evidence') emit(effect);
    else if (effect.type === 'dropped')
      emit({ type: 'refused', from: effect.from, code: DROP_CODES[effect.reason] });
    else if (effect.type === 'transcript' && task) task.transcript = effect.transcript;
    else if (effect.type === 'funded' && task?.dataset) {
      task.reported = undefined;
      emit(effect);
    } else if (effect.type === 'outputs' && task?.dataset) {
      this.#retry.onProgress();
      task.reported = undefined;
      emit({ type: 'progress', done: Math.min(task.obtained, task.total), total: task.total });
    }
  }

  #awaitReply(server: number): void {
    const { emit, party } = this.context;
    if (server === party.bank || this.#awaited.has(server)) return;
    this.#awaited.add(server);
    this.#after(`silent/${server}`, this.#patienceMs, () => {
      // The next request starts a new wait, so a server that stays silent is reported again.
      this.#awaited.delete(server);
      emit({ type: 'silent', server });
      return [];
    });
  }

  #clearSuspicion(server: number): void {
    this.host.setTimer(`silent/${server}`, null);
    this.#awaited.delete(server);
  }
}
