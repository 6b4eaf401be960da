import type { Bank } from './bank.js';
import { HistoryRequestQueue } from './sync/history-requests.js';
import type { Effects, HistoryRequest, Input, Output } from './wire/effects.js';

type OutputOf<Type> = Extract<Output, { type: Type }>;

/** The work that a process does for its bank. It passes each answer to the bank as an input, at once or later. */
interface BankServices {
  reconcile(request: OutputOf<'reconcile'>): void;
  loadRecords(request: OutputOf<'records-request'>): void;
  readHistory(request: HistoryRequest): void;
  /** Receives every output, including the requests for proofs. */
  onOutput(output: Output): void;
  /** Called when the started epoch has been sealed or skipped. */
  onEnd?(epoch: number, output: OutputOf<'sealed' | 'skipped'>): void;
}

/**
 * Decides when a {@link Bank} starts a run and when its requests are served, in the node and in the simulator.
 * A `Call` is the process's own description of a run whose records are ready.
 */
export class BankDriver<Call> {
  readonly #historyRequests = new HistoryRequestQueue();
  #ready: Call | null = null;
  #started: { readonly call: Call; readonly epoch: number } | null = null;

  constructor(
    private readonly bank: Bank,
    private readonly services: BankServices,
  ) {}

  /** The call to start now, if any. A bank that lost its log starts none until enough banks have replied. */
  get due(): Call | null {
    return this.bank.hasAmnesia ? null : this.#ready;
  }

  /** The call that the bank started last, until the end of its epoch is reported. */
  get started(): { readonly call: Call; readonly epoch: number } | null {
    return this.#started;
  }

  /** Whether the started epoch has just been sealed. A call that was to move it ends with that seal. */
  get isSealPending(): boolean {
    return (this.#started?.epoch ?? Infinity) < this.bank.next.epoch;
  }

  /** Holds a call until it is due, in place of the one that was held. Null only drops that one. */
  offer(call: Call | null): void {
    this.#ready = call;
  }

  /** Records that the bank has been told to start a call. */
  onStart(call: Call, epoch: number): void {
    this.#ready = null;
    this.#started = { call, epoch };
  }

  /** Forgets a call, so that it is neither started nor started again. */
  cancel(call: Call): void {
    if (this.#ready === call) this.#ready = null;
    if (this.#started?.call === call) this.#started = null;
  }

  /** Notes an input on its way to the bank. */
  onInput(input: Input): void {
    if ('request' in input) this.#historyRequests.answered();
  }

  /** Acts on the outputs of a durable step. */
  report({ output }: Effects): void {
    for (const event of output) this.#onOutput(event);
    const request = this.#historyRequests.next();
    if (request) this.services.readHistory(request);
  }

  #onOutput(event: Output): void {
    this.services.onOutput(event);
    if (event.type === 'reconcile') this.services.reconcile(event);
    if (event.type === 'records-request') this.services.loadRecords(event);
    if (event.type === 'history-request') this.#historyRequests.add(event.request);
    if (!this.#started) return;
    const { call, epoch } = this.#started;
    // On amnesia the bank drops the epoch in progress, which is later started again without signing.
    if (event.type === 'amnesia') this.#ready ??= call;
    const isSealed = event.type === 'sealed' && event.epoch === epoch;
    const isSkipped = event.type === 'skipped' && event.chain.epoch > epoch;
    if (!isSealed && !isSkipped) return;
    this.#ready = null;
    this.#started = null;
    this.services.onEnd?.(epoch, event);
  }
}
