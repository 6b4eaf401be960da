import { type Ristretto, unpack } from '../../crypto/oprf/ristretto.js';
import type { OprfElementCache } from '../../data/oprf/element-cache.js';
import { DIGEST } from '../../data/records/record-store.js';
import type { OprfCountsSource } from '../../protocol/oprf/budget-counts.js';
import { OprfClient } from '../../protocol/oprf/client.js';
import type { OprfEffect } from '../../protocol/oprf/effects.js';
import { runOprfJob } from '../../protocol/oprf/effects.js';
import { isOprfRequest, type OprfMessageBody } from '../../protocol/oprf/messages.js';
import type { OprfParty } from '../../protocol/oprf/oprf.js';
import { OprfServer } from '../../protocol/oprf/server.js';
import type { OprfAttack, OprfAttackContext, OprfSend } from '../adversaries/adversary.js';
import type { OprfChecker } from '../invariants/oprf.js';
import { oprfBodyOf } from '../network/message-reader.js';
import type { NodeEffects, SimNode } from '../network/world.js';
import type { OprfCrashPoint } from './tag-options.js';

/** What the host of a bank stores of tags. */
export interface OprfStorage {
  readonly cache: OprfElementCache;
  counts: OprfCountsSource;
}

/** One bank in one round. */
export interface OprfNodeOptions {
  /** At the time of the round, which does not pass while it lasts. */
  readonly party: OprfParty;
  readonly share: Uint8Array;
  readonly storage: OprfStorage;
  readonly group: Ristretto;
  readonly batchSize: number;
  /** The digests that it lacks, joined. */
  readonly wanted: Uint8Array;
  readonly crashes: readonly OprfCrashPoint[];
  /** Milliseconds for which faults may keep a client from getting anything. */
  readonly disruptionMs: number;
  readonly checker: OprfChecker;
  readonly onEvidence: (server: number, evidence: Uint8Array) => void;
  /** Delivers what a liar sends under another's name. */
  readonly spoof: (send: Required<OprfSend>) => void;
  /** Null for an honest bank. */
  readonly byzantine: {
    readonly attack: OprfAttack | undefined;
    readonly tools: Omit<OprfAttackContext, 'isFirstStep' | 'received' | 'later' | 'cancel'>;
  } | null;
}

/** In Δ: the quiet after which a client asks again. */
const TICK = 4;
/** In Δ: the quiet after which it gives up for this round. */
const PATIENCE = 24;

/**
 * The host of a bank's server and client of tags for one round. It starts from its disk every time, so that nothing carries a
 * bound but what was persisted. Jobs take no time.
 */
export class OprfNode implements SimNode {
  /** How often it has crashed. */
  crashes = 0;
  #server!: OprfServer;
  #client!: OprfClient;
  /** What is to happen at each timer. */
  readonly #due = new Map<string, () => NodeEffects>();
  readonly #timers: NodeEffects['timers'][number][] = [];
  readonly #deltaMs: number;
  #steps = 0;
  #quietMs = 0;

  constructor(private readonly options: OprfNodeOptions) {
    this.#deltaMs = options.party.manifest.parameters.delta;
  }

  /** What its server says it has charged each bank under this key. */
  get charged(): number[] {
    return this.#server.usage().map(({ total }) => total);
  }

  start(): NodeEffects {
    this.#boot();
    return this.#enter(true);
  }

  restart(): NodeEffects {
    this.#boot();
    return this.#enter(false);
  }

  message(from: number, bytes: Uint8Array, isSpoofed = false): NodeEffects {
    const { checker: watch, party } = this.options;
    const heard = oprfBodyOf(bytes);
    watch.onDeliver(from, party.bank, bytes);
    if (heard?.type === 'request' && !isSpoofed) watch.onRequest(from, party.bank, heard);
    const machine = isOprfRequest(bytes) ? this.#server : this.#client;
    return this.#step(this.#worked(machine, machine.receive(from, bytes)), heard);
  }

  timer(id: string): NodeEffects {
    if (id !== 'tick') return this.#due.get(id)!();
    this.#quietMs += TICK * this.#deltaMs;
    const isOver = this.#quietMs > this.options.disruptionMs + PATIENCE * this.#deltaMs;
    if (isOver || this.#client.status.state !== 'asking') return this.#effects([]);
    this.#wait();
    return this.#step(this.#worked(this.#client, this.#client.tick()));
  }

  #boot(): void {
    const { party, share, storage: disk, batchSize, checker: watch } = this.options;
    this.#server = new OprfServer({ ...party, share, counts: disk.counts });
    this.#client = new OprfClient({ ...party, batchSize });
    if (disk.counts !== 'lost') return;
    // Stored at once, as a node does: the time without grants runs from the first start after the loss.
    disk.counts = this.#server.counts();
    watch.onStorageLoss(party.bank);
  }

  /** After a crash the batches are cut as before it, which makes them free. */
  #enter(begins: boolean): NodeEffects {
    const { storage: disk, wanted, batchSize } = this.options;
    const effects: OprfEffect[] = [];
    for (let at = 0; at < wanted.length; at += DIGEST * batchSize) {
      const batch = wanted.subarray(at, at + DIGEST * batchSize);
      if (!disk.cache.get(batch.subarray(-DIGEST)))
        effects.push(...this.#worked(this.#client, this.#client.request(batch)));
    }
    this.#wait();
    return this.#step(effects, null, begins);
  }

  /** The effects, with what comes of each job in its place. */
  #worked(machine: OprfServer | OprfClient, effects: readonly OprfEffect[]): OprfEffect[] {
    return effects.flatMap((effect) =>
      effect.type === 'job'
        ? this.#worked(machine, machine.finish(effect.id, runOprfJob(this.options.group, effect.job)))
        : [effect],
    );
  }

  #step(effects: readonly OprfEffect[], heard: OprfMessageBody | null = null, begins = false): NodeEffects {
    const { crashes, byzantine: liar, checker: watch, party } = this.options;
    this.#steps++;
    const crash = crashes.find(({ step }) => step === this.#steps);
    const done = crash ? effects.slice(0, Math.floor(crash.share * (effects.length + 1))) : effects;
    for (const effect of done) this.#keep(effect);
    const sends = done.filter((effect) => effect.type === 'send');
    if (liar)
      return this.#effects(
        liar.attack?.(sends, { ...liar.tools, ...this.#powers(), received: heard, isFirstStep: begins }) ??
          sends,
      );
    // An answer that was charged and did not leave is one that the network lost: it may be fetched in any period.
    for (const effect of done[0]?.type === 'persist' ? effects : done)
      if (effect.type === 'send') watch.onSend(party.bank, effect.bytes);
    if (crash) this.crashes++;
    return { ...this.#effects(sends), ...(crash && { downMs: crash.downMs }) };
  }

  #keep(effect: OprfEffect): void {
    const { storage: disk, checker: watch, party, byzantine: liar, onEvidence } = this.options;
    if (effect.type === 'persist') disk.counts = effect.counts;
    if (effect.type === 'evidence' && !liar) onEvidence(effect.server, effect.evidence);
    if (effect.type !== 'outputs') return;
    const [witnesses, tags] = [unpack(effect.elements, 'witnesses'), unpack(effect.outputs, 'tags')];
    for (const [i, digest] of unpack(effect.inputs, 'inputs').entries()) {
      watch.onElement(party.bank, digest, witnesses[i]!);
      disk.cache.add(digest, witnesses[i]!, tags[i]!);
    }
    this.#quietMs = 0;
    this.#wait();
  }

  #powers(): Pick<OprfAttackContext, 'later' | 'cancel'> {
    return {
      later: (deltas, action) => this.#later(deltas, () => this.#effects(action())),
      cancel: () => this.#client.cancel(),
    };
  }

  #effects(sends: readonly OprfSend[]): NodeEffects {
    const { party, spoof } = this.options;
    const send: OprfSend[] = [];
    for (const { to, bytes, as } of sends) {
      if (as !== undefined) spoof({ to, bytes, as });
      else if (to === party.bank) this.#later(0, () => this.message(to, bytes));
      else send.push({ to, bytes });
    }
    return { send, timers: this.#timers.splice(0) };
  }

  #wait(): void {
    this.#timers.push({ id: 'tick', after: TICK * this.#deltaMs });
  }

  #later(deltas: number, action: () => NodeEffects): void {
    const id = `later/${this.#due.size}`;
    this.#due.set(id, action);
    this.#timers.push({ id, after: deltas * this.#deltaMs });
  }
}
