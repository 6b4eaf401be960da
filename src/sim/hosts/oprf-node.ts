import type { OutgoingMessage } from '../../consortium/machine/effects.js';
import { joinBytes } from '../../crypto/encoding/bytes.js';
import { type Ristretto, unpack } from '../../crypto/oprf/ristretto.js';
import type { OprfElementCache } from '../../data/oprf/element-cache.js';
import { DIGEST } from '../../data/records/record-store.js';
import { type MessageInput, messageInput, type TimerInput } from '../../host/host.js';
import { OprfClient } from '../../protocol/oprf/client.js';
import { type OprfEffect, runOprfJob } from '../../protocol/oprf/effects.js';
import { isFromClient, isOprfRequest, type OprfMessageBody } from '../../protocol/oprf/messages.js';
import type { OprfParty } from '../../protocol/oprf/oprf.js';
import { OprfServer } from '../../protocol/oprf/server.js';
import { defaultPatienceMs, OprfRetryTimer } from '../../protocol/oprf/timers.js';
import type { OprfAttack, OprfAttackContext, OprfSend } from '../adversaries/adversary.js';
import type { OprfChecker } from '../invariants/oprf.js';
import { oprfBodyOf } from '../network/message-reader.js';
import type { NodeEffects } from '../network/world.js';
import type { OprfCrashPoint } from './consortium-options.js';
import { completedBeforeCrash, HostedProcess, type InputBatch, type SimulatedStep } from './process.js';

/** The OPRF state that a bank's host persists. */
export interface OprfStorage {
  readonly cache: OprfElementCache;
  counts: Uint8Array | null;
}

/** The options of an {@link OprfNode}. */
export interface OprfNodeOptions {
  /** The bank's identity and clock. The clock stands still during a round. */
  readonly party: OprfParty;
  readonly share: Uint8Array;
  readonly storage: OprfStorage;
  readonly group: Ristretto;
  readonly batchSize: number;
  /** The concatenated digests for which the bank lacks OPRF outputs. */
  readonly wanted: Uint8Array;
  /** The planned crashes. Of several at the same step, the first one applies. */
  readonly crashes: readonly OprfCrashPoint[];
  /** The time for which crashes and network faults may keep a client from making progress, in milliseconds. */
  readonly disruptionMs: number;
  readonly checker: OprfChecker;
  readonly onEvidence: (server: number, evidence: Uint8Array) => void;
  /** Delivers a message that a Byzantine bank sends in another bank's name. */
  readonly spoof: (send: Required<OprfSend>) => void;
  /** The attack of a Byzantine bank. Null for an honest bank. */
  readonly byzantine: {
    readonly attack: OprfAttack | undefined;
    readonly tools: Omit<OprfAttackContext, 'isFirstStep' | 'received' | 'later' | 'cancel'>;
  } | null;
}

/** A start of the process, or a message. A spoofed message is sent by a Byzantine bank in another bank's name. */
type OprfInput = { readonly type: 'start' | 'restart' } | (MessageInput & { readonly isSpoofed?: boolean });

interface OprfStep extends SimulatedStep {
  readonly effects: readonly OprfEffect[];
  /** The leading effects that are carried out: all of them, unless the host crashes. */
  readonly done: readonly OprfEffect[];
}

/** The number of retries without progress, beyond `disruptionMs`, after which the round ends for a client. */
const MAX_IDLE_RETRIES = 6;

/**
 * The simulated process of one bank's OPRF server and client for one round. It starts from its storage in every round, so a budget
 * holds only if it was persisted. Cryptographic jobs take no time.
 */
export class OprfNode extends HostedProcess<OprfInput, OprfStep> {
  #server!: OprfServer;
  #client!: OprfClient;
  readonly #deltaMs: number;
  #retry!: OprfRetryTimer;
  /** See {@link MAX_IDLE_RETRIES}. */
  #idleRetries = 0;

  constructor(private readonly options: OprfNodeOptions) {
    super({
      peers: options.party.manifest.size,
      crashes: options.crashes.toReversed().map((crash) => ({ ...crash, during: 'send' })),
    });
    this.#deltaMs = options.party.manifest.parameters.delta;
  }

  /** The number of evaluations that the server reports having charged to each bank under this key. */
  get charged(): number[] {
    return this.#server.usage().map(({ total }) => total);
  }

  start(): NodeEffects {
    return this.enqueue({ type: 'start' });
  }

  protected onRestart(): NodeEffects {
    return this.enqueue({ type: 'restart' });
  }

  protected step([input]: InputBatch<OprfInput | TimerInput>): OprfStep | null {
    if (input.type === 'timer') return this.#onRetry();
    if (input.type !== 'message') return this.#stepOf(this.#boot(), null, input.type === 'start');
    const { checker, party } = this.options;
    const { from, bytes, isSpoofed } = input;
    const received = oprfBodyOf(bytes);
    checker.onDeliver(from, party.bank, bytes);
    if (received && isFromClient(received) && !isSpoofed) checker.onRequest(from, party.bank, received);
    const machine = isOprfRequest(bytes) ? this.#server : this.#client;
    const effects = this.#runJobs(machine, machine.receive(from, bytes));
    return this.#stepOf(effects, received);
  }

  protected override write({ done }: OprfStep): void {
    for (const effect of done) this.#store(effect);
  }

  protected report({ effects, done }: OprfStep): void {
    const { byzantine, checker, party } = this.options;
    if (byzantine) return;
    // An answer that was charged but not sent counts as lost by the network. The client may fetch it again later.
    for (const effect of done[0]?.type === 'persist' ? effects : done)
      if (effect.type === 'send') checker.onSend(party.bank, effect.bytes);
  }

  protected onCrash(step: OprfStep): void {
    this.report(step);
  }

  /** Creates the server and the client from the storage, and returns the requests for the missing outputs. */
  #boot(): OprfEffect[] {
    const { party, share, storage, wanted, batchSize } = this.options;
    this.#server = new OprfServer({ ...party, share, counts: storage.counts });
    this.#client = new OprfClient({ ...party, batchSize });
    // After a crash the batches are the same as before it, so the servers do not charge for them again.
    const digests = wanted.length > 0 ? unpack(wanted, 'wanted') : [];
    const lacking = digests.filter((digest) => !storage.cache.get(digest));
    const effects = this.#runJobs(this.#client, this.#client.request(joinBytes(lacking)));
    this.#retry = new OprfRetryTimer(this.#client, {
      manifest: party.manifest,
      patienceMs: defaultPatienceMs(party.manifest),
      setTimer: (after) => this.host.setTimer('tick', after),
    });
    this.#retry.start(wanted.length / DIGEST);
    return effects;
  }

  /** Lets the client's timer expire, unless its round is over. No budget refills within a round. */
  #onRetry(): OprfStep | null {
    if (this.#client.status.state === 'done') return null;
    if (this.#retry.quietMs >= this.options.disruptionMs && ++this.#idleRetries > MAX_IDLE_RETRIES)
      return null;
    return this.#stepOf(this.#runJobs(this.#client, this.#retry.expire(false)));
  }

  /** Runs each job among the effects, and replaces it with the effects of its result. */
  #runJobs(machine: OprfServer | OprfClient, effects: readonly OprfEffect[]): OprfEffect[] {
    return effects.flatMap((effect) =>
      effect.type === 'job'
        ? this.#runJobs(machine, machine.finish(effect.id, runOprfJob(this.options.group, effect.job)))
        : [effect],
    );
  }

  /** Returns the step with these effects, after a planned crash or an attack has been applied to them. */
  #stepOf(
    effects: readonly OprfEffect[],
    received: OprfMessageBody | null = null,
    isFirstStep = false,
  ): OprfStep {
    const { byzantine } = this.options;
    const point = this.countStep();
    const done = point ? completedBeforeCrash(effects, point.share) : effects;
    const sends = done.filter((effect) => effect.type === 'send');
    const tampered = byzantine?.attack?.(sends, {
      ...byzantine.tools,
      received,
      isFirstStep,
      later: (deltas, action) =>
        this.later(deltas * this.#deltaMs, () => {
          for (const { to, bytes } of this.#route(action())) this.environment.send(to, bytes);
        }),
      cancel: () => this.#client.cancel(),
    });
    // The messages that the crash prevents are already left out.
    const crash = point && { ...point, share: 1 };
    return { effects, done, crash, send: this.#route(tampered ?? sends), timers: [], persist: [] };
  }

  /** Keeps the counters, the evidence or the outputs that an effect contains. */
  #store(effect: OprfEffect): void {
    const { storage, checker, party, byzantine, onEvidence } = this.options;
    if (effect.type === 'persist') storage.counts = effect.counts;
    if (effect.type === 'evidence' && !byzantine) onEvidence(effect.server, effect.evidence);
    if (effect.type !== 'outputs') return;
    const elements = unpack(effect.elements, 'elements');
    const outputs = unpack(effect.outputs, 'outputs');
    for (const [i, digest] of unpack(effect.inputs, 'inputs').entries()) {
      checker.onElement(party.bank, digest, elements[i]!);
      storage.cache.add(digest, elements[i]!, outputs[i]!);
    }
    this.#idleRetries = 0;
    this.#retry.onProgress();
  }

  /** Delivers spoofed messages and those between the bank's own client and server. Returns those for the network. */
  #route(sends: readonly OprfSend[]): OutgoingMessage[] {
    const { party, spoof } = this.options;
    const outgoing: OutgoingMessage[] = [];
    for (const { to, bytes, as } of sends) {
      if (as !== undefined) spoof({ to, bytes, as });
      else if (to === party.bank) this.later(0, () => this.host.add(messageInput(to, bytes)));
      else outgoing.push({ to, bytes });
    }
    return outgoing;
  }
}
