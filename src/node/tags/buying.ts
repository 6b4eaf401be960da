import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Dataset } from '../../data/records/dataset.js';
import { TagClient } from '../../protocol/tags/client.js';
import type { TagEffect } from '../../protocol/tags/effects.js';
import type { TagContext, Work } from './context.js';
import { type TagReport, tagHostError } from './contract.js';
import { lackOf, piecesOf, WitnessFile } from './witness-file.js';

/** The buying for one book, or without one for a transcript. */
interface Errand {
  readonly book: Dataset | null;
  readonly resolve: (end: TagReport & { transcript: Uint8Array | null }) => void;
  readonly reject: (error: unknown) => void;
  total: number;
  bought: number;
  transcript: Uint8Array | null;
  /** Since a batch was last completed; and how much of that with replies of n − f servers. */
  quietMs: number;
  refusedMs: number;
}

/** A bank's `TagClient` with its timers, and with what it bought on disk. */
export class Buying {
  readonly file: WitnessFile;
  readonly #client: TagClient;
  readonly #inLine: ReturnType<Work['line']>;
  readonly #patienceMs: number;
  /** Servers that owe a reply, and what ends the wait for it. */
  readonly #awaited = new Map<number, () => void>();
  readonly #silent = new Set<number>();
  #errand: Errand | null = null;
  /** What a book lacked when this epoch's buying was given up. */
  #givenUp: Uint8Array | null = null;
  #jobs = 0;
  #epoch: number;
  #cancelTick = (): void => {};

  constructor(private readonly context: TagContext) {
    const { party, options, work } = context;
    this.file = new WitnessFile(context);
    this.#client = new TagClient(party);
    this.#inLine = work.line();
    this.#epoch = party.epoch;
    this.#patienceMs = options.patienceMs ?? Math.max(30_000, 10 * party.manifest.parameters.delta);
  }

  /** Buys what the book lacks, in the place of whatever was being bought. */
  async buy(book: Dataset): Promise<TagReport> {
    const { end, bought, leftOut } = await this.#begin(book, (errand) => {
      const { digests, total } = this.file.cache.lacking(book);
      errand.total = total;
      if (total === 0) return [];
      this.context.tell({ type: 'progress', done: 0, total });
      return this.file.plan(digests).flatMap((inputs) => this.#client.ask(inputs));
    });
    return { end, bought, leftOut };
  }

  /** Whether it is settled with which tags the book goes into this epoch, although it lacks some. */
  isSettled(book: Dataset): boolean {
    if (this.#givenUp && equalBytes(this.#givenUp, lackOf(this.file.cache, book))) return true;
    return this.file.pinned(book, this.#epoch) !== null;
  }

  async transcript(digest: Uint8Array): Promise<Uint8Array> {
    const { end, transcript } = await this.#begin(null, () => this.#client.askTranscript(digest));
    if (transcript) return transcript;
    if (end === 'superseded') throw tagHostError('TAGS_UNAVAILABLE', 'other tags are being bought');
    const why =
      end === 'exhausted' ? 'the budget of this epoch is used up' : 'no quorum has answered in time';
    throw tagHostError('TAGS_UNAVAILABLE', why);
  }

  withFile<T>(use: (file: WitnessFile) => Promise<T>): Promise<T> {
    return this.#inLine(() => use(this.file));
  }

  enter(epoch: number): void {
    [this.#epoch, this.#givenUp] = [epoch, null];
    // Who is still silent is named again.
    for (const server of this.#silent) this.#heard(server);
    void this.#step(() => this.#client.enter(epoch));
  }

  receive(from: number, message: Uint8Array): Promise<void> {
    return this.#step(() => {
      const effects = this.#client.receive(from, message);
      if (effects[0]?.type !== 'dropped') this.#heard(from);
      return effects;
    });
  }

  stop(failure: unknown): void {
    this.#cancelTick();
    for (const cancel of this.#awaited.values()) cancel();
    this.#errand?.reject(failure);
  }

  #begin(book: Dataset | null, ask: (errand: Errand) => TagEffect[]) {
    return new Promise<Parameters<Errand['resolve']>[0]>((resolve, reject) => {
      this.#step(() => {
        if (this.#errand && !book) {
          reject(tagHostError('TAGS_UNAVAILABLE', 'other tags are being bought'));
          return [];
        }
        this.#end('superseded');
        this.#errand = {
          book,
          resolve,
          reject,
          total: 0,
          bought: 0,
          transcript: null,
          quietMs: 0,
          refusedMs: 0,
        };
        this.#arm(this.#errand);
        return ask(this.#errand);
      }).catch(reject);
    });
  }

  #end(end: TagReport['end']): void {
    if (!this.#errand) return;
    const { book, bought, transcript, resolve } = this.#errand;
    const { cache } = this.file;
    this.#cancelTick();
    this.#client.cancel();
    if (book) this.#givenUp = end === 'exhausted' || end === 'stalled' ? lackOf(cache, book) : null;
    resolve({
      end,
      bought,
      transcript,
      leftOut: book && end !== 'done' ? cache.lacking(book, 0).leftOut : 0,
    });
    this.#errand = null;
  }

  /** Asks again after a pause that doubles. With more than f silent no epoch would be sealed either, so a book waits for them. */
  #arm(errand: Errand): void {
    const { faults, parameters } = this.context.party.manifest;
    const pause = Math.min(Math.max(2 * parameters.delta, errand.quietMs), this.#patienceMs / 3);
    const tick = (): TagEffect[] => {
      if (errand !== this.#errand) return [];
      if (this.#jobs === 0) {
        const isHeard = errand.quietMs > 0 && this.#client.status.silent.length <= faults;
        errand.refusedMs = isHeard || !errand.book ? errand.refusedMs + pause : 0;
        errand.quietMs += pause;
      }
      if (errand.refusedMs >= this.#patienceMs) this.#end('stalled');
      else this.#arm(errand);
      return this.#jobs === 0 ? this.#client.tick() : [];
    };
    this.#cancelTick();
    this.#cancelTick = this.context.after(pause, () => void this.#step(tick));
  }

  #step(act: () => TagEffect[]): Promise<void> {
    return this.#inLine(async () => {
      for (const effect of act()) await this.#carryOut(effect);
      const { state } = this.#client.status;
      if (!this.#errand || state === 'asking') return;
      // What was not granted was not paid for, and the next epoch has another book.
      if (state === 'exhausted' && this.#errand.book) await this.file.note({ type: 'ended' });
      this.#end(state);
    });
  }

  async #carryOut(effect: TagEffect): Promise<void> {
    const { pool, work, party, send, tell } = this.context;
    const errand = this.#errand;
    if (effect.type === 'job') {
      this.#jobs++;
      work.watch(
        pool.run(party.bank, effect.job).then((result) =>
          this.#step(() => {
            this.#jobs--;
            return this.#client.finish(effect.id, result);
          }),
        ),
      );
    } else if (effect.type === 'send') {
      this.#await(effect.to);
      send(effect.to, effect.bytes);
    } else if (effect.type === 'begun') await this.file.note(effect);
    else if (effect.type === 'evidence') tell(effect);
    else if (effect.type === 'dropped')
      tell({ type: 'refused', from: effect.from, code: `TAGS_${effect.reason.toUpperCase()}` });
    else if (effect.type === 'transcript' && errand) errand.transcript = effect.transcript;
    else if (effect.type === 'tags' && errand?.book) {
      const [witnesses, tags] = [piecesOf(effect.witnesses), piecesOf(effect.tags)];
      errand.bought += await this.file.add(
        piecesOf(effect.inputs).map((digest, i) => ({ digest, witness: witnesses[i]!, tag: tags[i]! })),
      );
      if (!effect.isPart) {
        [errand.quietMs, errand.refusedMs] = [0, 0];
        this.#arm(errand);
      }
      tell({ type: 'progress', done: Math.min(errand.bought, errand.total), total: errand.total });
    }
  }

  #await(server: number): void {
    const { after, tell, party } = this.context;
    if (server === party.bank || this.#awaited.has(server)) return;
    const suspect = (): void => {
      this.#silent.add(server);
      tell({ type: 'silent', server });
    };
    this.#awaited.set(
      server,
      after(this.#patienceMs, () => void this.#inLine(suspect)),
    );
  }

  #heard(server: number): void {
    this.#awaited.get(server)?.();
    this.#awaited.delete(server);
    this.#silent.delete(server);
  }
}
