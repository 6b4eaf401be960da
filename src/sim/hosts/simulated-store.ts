import { decode, encode } from '../../crypto/encoding/encoding.js';
import type { ChainState } from '../../protocol/config/chain.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { checkpointsAt } from '../../protocol/sync/checkpoints.js';
import { encodeSealedEpoch, historyPageOf } from '../../protocol/sync/history-sync.js';
import type { Effects, HistoryRequest, Input } from '../../protocol/wire/effects.js';
import {
  type LogEntry,
  logEntryCodec,
  outlivesItsEpoch,
  recoveryLog,
} from '../../protocol/wire/write-ahead-log.js';
import { type CrashPoint, crashDuring } from './crash-point.js';
import { DurableLog } from './durable-log.js';

/**
 * What the host of a simulated bank stores: the log of the epoch under way, where that epoch is in the chain, and every
 * sealed epoch for banks that were away. As the host for Node.js does, it drops from the log what a later epoch has no use
 * for, and must not need it again.
 */
export class SimulatedStore {
  #log = new DurableLog();
  readonly #sealed = new Map<number, Uint8Array>();
  #chain: ChainState;
  #checkpoints: readonly ChainState[] = [];
  /** Seals of earlier epochs are not handed out: they were pruned or skipped. */
  #firstAvailable = 0;

  /** @param initialChain where this bank's first epoch under this manifest is in the chain */
  constructor(
    private readonly manifest: Manifest,
    private readonly initialChain: ChainState,
    private readonly keepEpochs = Infinity,
  ) {
    this.#chain = initialChain;
  }

  /** Stores what a step asked for, after which the bank's epoch is `chain`. */
  save({ persist, output }: Pick<Effects, 'persist' | 'output'>, chain: ChainState): void {
    for (const event of output)
      if (event.type === 'sealed' && !this.#sealed.has(event.epoch))
        this.#sealed.set(event.epoch, encodeSealedEpoch(this.manifest, event));
    for (const event of output) if (event.type === 'skipped') this.#firstAvailable = event.chain.epoch;
    if (chain.epoch > this.#chain.epoch) this.#advance(chain, persist);
    else this.#log.append(persist);
  }

  /**
   * The host crashes while it carries out these effects.
   * @returns the messages that left, and whether an entry of the log was torn
   */
  crash<T>(
    point: CrashPoint,
    effects: Pick<Effects, 'persist' | 'output'> & { readonly send: readonly T[] },
    chain: ChainState,
  ): { readonly sent: readonly T[]; readonly torn: boolean } {
    const done = crashDuring(point, effects, {
      append: () => this.save(effects, chain),
      tear: (entries, share) => this.#log.tear(entries, share),
    });
    if (point.disk) this.#lose(point.disk);
    return done;
  }

  /** What a bank restarts from. */
  recover(): { readonly log: readonly Uint8Array[]; readonly chain: ChainState } {
    return { log: this.#log.recover(), chain: this.#chain };
  }

  /** What the bank is given for another that asks what was sealed. */
  answerHistoryRequest(request: HistoryRequest): Input {
    if (request.epoch >= this.#firstAvailable)
      return { type: 'history-response', request, epochs: this.historyPage(request.epoch) };
    return {
      type: 'pruned',
      request,
      offer: { first: this.#firstAvailable, checkpoints: this.#checkpoints },
    };
  }

  /** A page of what was sealed from an epoch on. */
  historyPage(epoch: number): Uint8Array[] {
    const known = [];
    for (let next = epoch; this.#sealed.has(next); next++) known.push(this.#sealed.get(next)!);
    return historyPageOf(known);
  }

  #advance(chain: ChainState, persist: readonly Uint8Array[]): void {
    const codec = logEntryCodec(this.manifest.size);
    const floor = encode(codec, { type: 'sealed', epoch: Math.max(0, chain.epoch - 1) });
    const kept = this.#log.entries.filter((entry) => outlivesItsEpoch(decode(codec, entry) as LogEntry));
    this.#log.replace([floor, ...kept, ...persist]);
    this.#chain = chain;
    this.#checkpoints = checkpointsAt(chain, this.#checkpoints);
    this.#firstAvailable = Math.max(this.#firstAvailable, chain.epoch - this.keepEpochs);
  }

  #lose(disk: NonNullable<CrashPoint['disk']>): void {
    this.#log = new DurableLog();
    this.#sealed.clear();
    [this.#firstAvailable, this.#checkpoints] = [0, []];
    this.#chain = this.initialChain;
    if (disk === 'lost') this.#log.append(recoveryLog(this.manifest.size));
  }
}
