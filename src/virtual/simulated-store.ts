import type { ChainState } from '../consortium/manifest/chain.js';
import type { Manifest } from '../consortium/manifest/manifest.js';
import { memoryBases } from '../data/base/base-store.js';
import type { Claims } from '../data/base/claims.js';
import type { StartOutput } from '../protocol/bank/machine/effects.js';
import { checkpointsAt } from '../protocol/bank/sync/checkpoints.js';
import { historyResponse } from '../protocol/bank/sync/history-requests.js';
import { encodeSealedEpoch, historyPageOf } from '../protocol/bank/sync/history-sync.js';
import type { Effects, HistoryRequest, Input } from '../protocol/effects/effects.js';
import { compactLog, logEntryCodec } from '../protocol/effects/write-ahead-log.js';
import type { DurableLog } from './durable-log.js';

/**
 * The storage of a simulated bank: the write-ahead log and the chain state of the current epoch, the bases,
 * and the sealed epochs for banks that catch up. Like a real node, it compacts the log when an epoch ends, so
 * a bank that still needed a dropped entry would fail here too.
 */
export class SimulatedStore {
  readonly #sealed = new Map<number, Uint8Array>();
  /** The records of the current epoch's runs, by run. */
  readonly #runs = new Map<number, Claims>();
  /** The root of the base that each sealed epoch left. */
  readonly #baseRoots = new Map<number, Uint8Array>();
  /** The stored chain state, from which the bank restarts. */
  chain: ChainState;
  #checkpoints: readonly ChainState[] = [];
  /** The first epoch whose seal is served. Earlier ones were pruned or skipped. */
  #firstAvailable = 0;

  /** @param initialChain the chain state at the bank's first epoch under this manifest */
  constructor(
    private readonly log: DurableLog,
    private readonly manifest: Manifest,
    initialChain: ChainState,
    private readonly keepEpochs = Infinity,
    /** The store of bases. It survives a crash, and is lost with the disk. */
    readonly bases = memoryBases(manifest),
  ) {
    this.chain = initialChain;
  }

  /**
   * Returns the input, if any, that deletes the bases of the epochs that are no longer kept once `epoch` is
   * sealed.
   */
  pruningAfter(epoch: number): Extract<Input, { type: 'prune-bases' }>[] {
    const before = this.#baseRoots.get(epoch + 1 - this.keepEpochs);
    return before ? [{ type: 'prune-bases', before }] : [];
  }

  /** Stores the effects of one step. `chain` is the bank's chain state after that step. */
  save({ persist, output }: Pick<Effects, 'persist' | 'output'>, chain: ChainState): void {
    for (const event of output) {
      if (event.type === 'skipped') this.#firstAvailable = event.chain.epoch;
      if (event.type !== 'sealed') continue;
      if (!this.#sealed.has(event.epoch)) {
        this.#sealed.set(event.epoch, encodeSealedEpoch(this.manifest, event));
      }
      this.#baseRoots.set(event.epoch, event.seal.base.root);
    }
    if (chain.epoch > this.chain.epoch) this.#advance(chain, persist);
    else this.log.append(persist);
  }

  /** Stores the records of a run, and drops those of all runs that are not `needed`. */
  storeRun({ run, claims, needed }: Extract<StartOutput, { type: 'store' }>): void {
    for (const stored of this.#runs.keys()) if (needed && !needed.includes(stored)) this.#runs.delete(stored);
    this.#runs.set(run, claims);
  }

  /** Returns the stored records of a run, if there are any. */
  loadRun(run: number): Claims | null {
    return this.#runs.get(run) ?? null;
  }

  /** Returns the input that answers another bank's request for sealed epochs. */
  answerHistoryRequest(request: HistoryRequest): ReturnType<typeof historyResponse> {
    const epochs = request.epoch >= this.#firstAvailable ? this.historyPage(request.epoch) : null;
    return historyResponse(request, epochs, { first: this.#firstAvailable, checkpoints: this.#checkpoints });
  }

  /** Returns one page of the encoded sealed epochs, starting at `epoch`. */
  historyPage(epoch: number): Uint8Array[] {
    const known = [];
    for (let next = epoch; this.#sealed.has(next); next++) known.push(this.#sealed.get(next)!);
    return historyPageOf(known);
  }

  /** Moves to a later epoch, and compacts the log to the entries that outlive the earlier ones. */
  #advance(chain: ChainState, persist: readonly Uint8Array[]): void {
    const codec = logEntryCodec(this.manifest.size);
    this.log.replace([...compactLog(this.log.entries, codec, chain.epoch), ...persist]);
    this.chain = chain;
    this.#checkpoints = checkpointsAt(chain, this.#checkpoints);
    this.#firstAvailable = Math.max(this.#firstAvailable, chain.epoch - this.keepEpochs);
  }
}
