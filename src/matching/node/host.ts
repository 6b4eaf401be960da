/** Connects a `MatchingBank` to a node's store, links, timers and replica. */

import { isConcordatError } from '../../crypto/encoding/error.js';
import { Host, messageInput } from '../../host/host.js';
import type { Receiver } from '../../host/inbox.js';
import { realEnvironment } from '../../host/real-environment.js';
import type { OperationInput } from '../../replication/core/operations/operation.js';
import type { ReplicaHost } from '../../replication/node/replica-host.js';
import { MatchingBank } from '../core/bank.js';
import type {
  MatchingBankOptions,
  MatchingEffects,
  MatchingInput,
  MatchingOutput,
  MatchingStatus,
} from '../core/period/types.js';
import type { MatchingStore } from './store.js';

/** The options of a {@link MatchingHost}. */
export interface MatchingHostOptions extends Omit<MatchingBankOptions, 'log'> {
  readonly store: Pick<MatchingStore, 'persist'>;
  /** The bank's replica of the log, or null for two parties. */
  readonly replica: Pick<ReplicaHost, 'state' | 'submit'> | null;
  send(to: number, bytes: Uint8Array): void;
  /** Receives each output once the effects of its step are durable. */
  onOutput(output: MatchingOutput): void;
  /** Called once if the host stops, because its store has failed or the bank has thrown. */
  onFailure(failure: unknown): void;
}

/** An input of the bank, or the end of the pause after the log has refused an operation. */
type Input = MatchingInput | { readonly type: 'resubmit'; readonly operation: OperationInput };

/** Runs a `MatchingBank`. Inputs that wait together become durable in one write, before anything is sent. */
export class MatchingHost {
  /** The bank's position after the last batch of inputs that is durable. */
  status: MatchingStatus;
  readonly #bank: MatchingBank;
  readonly #host: Host<Input, MatchingEffects>;
  readonly #receive: Receiver;
  readonly #options: Omit<MatchingHostOptions, 'records'>;
  #retries = 0;

  /** @throws `PeriodError` */
  constructor({ records, ...options }: MatchingHostOptions) {
    const { manifest, replica } = options;
    this.#options = options;
    this.#bank = new MatchingBank({ ...options, records, log: replica?.state ?? null });
    this.#host = new Host<Input, MatchingEffects>(
      {
        step: (inputs) => inputs.map((input) => this.#step(input)),
        write: (steps) => this.#write(steps),
        report: (step) => this.#report(step),
        onFailure: (failure) => options.onFailure(failure),
      },
      realEnvironment(options.send),
    );
    this.#receive = this.#host.connect(manifest.size, messageInput);
    this.status = this.#bank.status;
  }

  /** Starts the bank, and waits until that step is carried out or has failed. */
  start(): Promise<void> {
    // A failure goes to `onFailure`.
    return this.#host.call({ type: 'start' }).catch(() => {});
  }

  /** Queues a local input. */
  add(input: MatchingInput): void {
    this.#host.add(input);
  }

  /** Queues a peer's message, unless too many of that peer wait. The protocol repeats what is lost. */
  receive(from: number, bytes: Uint8Array): void {
    this.#receive(from, bytes);
  }

  /** Stops after the write that is under way. */
  close(): Promise<void> {
    this.#host.stop();
    return this.#host.settled();
  }

  #step(input: Input): MatchingEffects {
    if (input.type !== 'resubmit') return this.#bank.step(input);
    return { persist: [], supersedes: false, send: [], timers: [], output: [], submit: [input.operation] };
  }

  async #write(steps: readonly MatchingEffects[]): Promise<void> {
    const superseding = steps.findLastIndex(({ supersedes }) => supersedes);
    const records = steps.slice(Math.max(0, superseding)).flatMap(({ persist }) => persist);
    await this.#options.store.persist(records, superseding >= 0);
    this.status = this.#bank.status;
  }

  #report({ submit, output }: MatchingEffects): void {
    for (const operation of submit) this.#submit(operation);
    for (const event of output) this.#options.onOutput(event);
  }

  /** Submits an operation. If the replica stops, the bank submits it again after the restart. */
  #submit(operation: OperationInput): void {
    const { replica, manifest } = this.#options;
    replica!.submit([operation]).catch((error) => {
      if (!isConcordatError(error, 'SUBMISSION_REFUSED')) return;
      this.#host.setTimer(`submit ${this.#retries++}`, manifest.parameters.delta, {
        type: 'resubmit',
        operation,
      });
    });
  }
}
