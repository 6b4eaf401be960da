import type { OutgoingMessage, StepEffects } from '../consortium/machine/effects.js';
import type { Ristretto } from '../crypto/oprf/ristretto.js';
import type { OprfElementCache } from '../data/oprf/element-cache.js';
import { type MessageInput, messageInput, type TimerInput } from '../host/host.js';
import { runOprfJob } from '../protocol/oprf/effects.js';
import type { OprfParty } from '../protocol/oprf/oprf.js';
import { type OprfOutput, OprfParticipant } from '../protocol/oprf/participant.js';
import { type CrashPoint, HostedProcess, type InputBatch, type SimulatedStep } from './process.js';
import type { NodeEffects } from './world.js';

/** The OPRF state that a bank's host persists. */
export interface OprfStorage {
  readonly cache: OprfElementCache;
  counts: Uint8Array | null;
}

/** The options of an {@link OprfProcess}. */
export interface OprfProcessOptions {
  /** The bank's identity and clock. The clock stands still, so no budget refills. */
  readonly party: OprfParty;
  readonly share: Uint8Array;
  readonly storage: OprfStorage;
  readonly group: Ristretto;
  readonly batchSize?: number;
  readonly crashes?: readonly CrashPoint[];
  /** Makes the bank's request, when the process starts and after each crash. */
  readonly request: (participant: OprfParticipant) => void;
  readonly onOutput?: (output: OprfOutput) => void;
}

/** An input of an {@link OprfProcess}. A spoofed message is sent by a Byzantine bank in another bank's name. */
export type OprfProcessInput =
  | { readonly type: 'start' | 'restart' }
  | TimerInput
  | (MessageInput & { readonly isSpoofed?: boolean });

/** The effects of one input, and of the jobs that it has caused. */
export type OprfStep = StepEffects<OprfOutput> & SimulatedStep;

/**
 * The virtual process of the OPRF part of one bank's `EpochMachine`. It starts from its storage, so a budget holds only if
 * it was persisted. Cryptographic jobs take no time.
 */
export class OprfProcess extends HostedProcess<OprfProcessInput, OprfStep> {
  participant!: OprfParticipant;
  /** The inputs of the batches that may have been charged. */
  readonly #begun: Uint8Array[] = [];

  constructor(protected readonly options: OprfProcessOptions) {
    super({ peers: options.party.manifest.size, crashes: options.crashes ?? [] });
  }

  start(): NodeEffects {
    return this.enqueue({ type: 'start' });
  }

  protected onRestart(): NodeEffects {
    return this.enqueue({ type: 'restart' });
  }

  protected step([input]: InputBatch<OprfProcessInput>): OprfStep | null {
    const step = this.stepParticipant(input);
    return { ...step, send: this.route(step.send) };
  }

  protected stepParticipant(input: OprfProcessInput): OprfStep {
    const { party, storage, request } = this.options;
    if (input.type === 'message') this.participant.receive(input.from, input.bytes);
    else if (input.type === 'timer') this.participant.expire(input.id);
    else {
      const now = { wall: party.now, elapsed: 0 };
      this.participant = new OprfParticipant({
        ...this.options,
        ...party,
        ...storage,
        now,
        begun: () => this.#begun,
      });
      request(this.participant);
    }
    const steps = [this.participant.take()];
    for (const { output } of steps)
      for (const each of output) {
        if (each.type !== 'job') continue;
        this.participant.handle({
          type: 'job-done',
          id: each.id,
          result: runOprfJob(this.options.group, each.job),
        });
        steps.push(this.participant.take());
      }
    return {
      persist: steps.flatMap(({ persist }) => persist),
      send: steps.flatMap(({ send }) => send),
      timers: steps.flatMap(({ timers }) => timers),
      output: steps.flatMap(({ output }) => output),
    };
  }

  /** Delivers the messages between the bank's own client and server, and returns those for the network. */
  protected route(sends: readonly OutgoingMessage[]): OutgoingMessage[] {
    const { bank } = this.options.party;
    for (const { to, bytes } of sends)
      if (to === bank) this.later(0, () => this.host.add(messageInput(to, bytes)));
    return sends.filter(({ to }) => to !== bank);
  }

  protected override write({ persist, output }: OprfStep): void {
    const { storage } = this.options;
    storage.counts = persist.at(-1) ?? storage.counts;
    for (const each of output) if (each.type === 'begun') this.#begun.push(each.inputs);
  }

  protected report({ output }: OprfStep): void {
    for (const each of output) this.options.onOutput?.(each);
  }

  protected onCrash(step: OprfStep): void {
    this.report(step);
  }
}
