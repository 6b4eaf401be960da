import type { Dataset } from '../../data/records/dataset.js';
import { OprfClient, type OprfClientStatus } from '../../protocol/oprf/client.js';
import type { OprfEffect } from '../../protocol/oprf/effects.js';
import { oprfCost } from '../../protocol/oprf/messages.js';
import { oprfTermsOf } from '../../protocol/oprf/oprf.js';
import type { TagContext, Work } from './context.js';
import { type TagReport, tagHostError } from './contract.js';
import { piecesOf, WitnessFile } from './witness-file.js';

/** The end of an errand. Only that of a transcript gives up, as `exhausted` or `stalled`. */
type End = TagReport['end'] | 'exhausted' | 'stalled';

/** The longest pause while the budget is used up, in units of `patienceMs`: the clock may be corrected, or a server repaired. */
const LONGEST_PAUSE = 10;

/** The buying for one book, or without one for a transcript. */
interface Errand {
  readonly book: Dataset | null;
  readonly resolve: (result: { end: End; bought: number; transcript: Uint8Array | null }) => void;
  readonly reject: (error: unknown) => void;
  total: number;
  bought: number;
  transcript: Uint8Array | null;
  /** Since a batch was last completed; and how much of that with replies of n − f servers. */
  quietMs: number;
  refusedMs: number;
  /** The renewal that the last `waiting` event named; undefined if tags have come since. */
  reported?: number | null | undefined;
}

/** A bank's `OprfClient` with its timers, and with what it bought on disk. */
export class Buying {
  readonly file: WitnessFile;
  readonly #client: OprfClient;
  readonly #inLine: ReturnType<Work['line']>;
  readonly #patienceMs: number;
  /** Servers that owe a reply, and what ends the wait for it. */
  readonly #awaited = new Map<number, () => void>();
  #errand: Errand | null = null;
  #jobs = 0;
  #cancelTick = (): void => {};

  constructor(private readonly context: TagContext) {
    const { party, options, work } = context;
    this.file = new WitnessFile(context);
    this.#client = new OprfClient({ ...party, now: context.now() });
    this.#inLine = work.line();
    this.#patienceMs = options.patienceMs ?? Math.max(30_000, 10 * party.manifest.parameters.delta);
  }

  /** Buys what the book lacks, in the place of whatever was being bought. */
  async buy(book: Dataset): Promise<TagReport> {
    const { end, bought } = await this.#begin(book, (errand) => {
      const { digests, total } = this.file.cache.missing(book);
      errand.total = total;
      if (total === 0) return [];
      this.context.tell({ type: 'progress', done: 0, total });
      return this.file.plan(digests).flatMap((inputs) => this.#client.request(inputs));
    });
    return { end: end === 'done' ? end : 'superseded', bought };
  }

  async transcript(digest: Uint8Array): Promise<Uint8Array> {
    const { end, transcript } = await this.#begin(null, () => this.#client.requestTranscript(digest));
    if (transcript) return transcript;
    if (end === 'superseded') throw tagHostError('TAGS_UNAVAILABLE', 'other tags are being bought');
    const why =
      end === 'exhausted' ? 'the budget of this period is used up' : 'no quorum has answered in time';
    throw tagHostError('TAGS_UNAVAILABLE', why);
  }

  withFile<T>(use: (file: WitnessFile) => Promise<T>): Promise<T> {
    return this.#inLine(() => use(this.file));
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

  #begin(book: Dataset | null, ask: (errand: Errand) => OprfEffect[]) {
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

  #end(end: End): void {
    if (!this.#errand) return;
    const { bought, transcript, resolve } = this.#errand;
    this.#cancelTick();
    this.#client.cancel();
    resolve({ end, bought, transcript });
    this.#errand = null;
  }

  /** Asks again after a pause that doubles; if the budget is used up, when it is renewed. */
  #arm(errand: Errand): void {
    const { party, now } = this.context;
    const { faults, parameters } = party.manifest;
    const { state, renewsAt } = this.#client.status;
    const isExhausted = state === 'exhausted' && renewsAt !== null;
    const pause = isExhausted
      ? Math.min(Math.max(2 * parameters.delta, renewsAt - now()), LONGEST_PAUSE * this.#patienceMs)
      : Math.min(Math.max(2 * parameters.delta, errand.quietMs), this.#patienceMs / 3);
    const tick = (): OprfEffect[] => {
      if (errand !== this.#errand) return [];
      if (isExhausted) [errand.quietMs, errand.refusedMs] = [0, 0];
      else if (this.#jobs === 0) {
        const isHeard = errand.quietMs > 0 && this.#client.status.silent.length <= faults;
        errand.refusedMs = isHeard || !errand.book ? errand.refusedMs + pause : 0;
        errand.quietMs += pause;
      }
      this.#arm(errand);
      return this.#jobs === 0 ? this.#client.tick() : [];
    };
    this.#cancelTick();
    this.#cancelTick = this.context.after(pause, () => void this.#step(tick));
  }

  #step(act: () => OprfEffect[]): Promise<void> {
    return this.#inLine(async () => {
      this.#client.advance(this.context.now());
      for (const effect of act()) await this.#carryOut(effect);
      const errand = this.#errand;
      if (!errand) return;
      const { status } = this.#client;
      if (status.state === 'done') return this.#end('done');
      if (status.state === 'asking' && errand.refusedMs < this.#patienceMs) return;
      if (errand.book) this.#reportWait(errand, status);
      else this.#end(status.state === 'exhausted' ? 'exhausted' : 'stalled');
    });
  }

  /** Tells the host what is missing and when it will be there, unless that is unchanged. */
  #reportWait(errand: Errand, { renewsAt }: OprfClientStatus): void {
    if (errand.reported === renewsAt) return;
    errand.reported = renewsAt;
    const { budget, period } = oprfTermsOf(this.context.party.manifest);
    const lacking = Math.max(1, errand.total - errand.bought);
    const furtherPeriods = Math.ceil(oprfCost(lacking) / budget) - 1;
    const completeAt = renewsAt === null ? null : renewsAt + 1000 * period * furtherPeriods;
    this.context.tell({ type: 'waiting', lacking, renewsAt, completeAt });
  }

  async #carryOut(effect: OprfEffect): Promise<void> {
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
    else if (effect.type === 'outputs' && errand?.book) {
      const [witnesses, tags] = [piecesOf(effect.elements), piecesOf(effect.outputs)];
      errand.bought += await this.file.add(
        piecesOf(effect.inputs).map((digest, i) => ({ digest, oprfElement: witnesses[i]!, tag: tags[i]! })),
      );
      if (!effect.isPartial) {
        [errand.quietMs, errand.refusedMs] = [0, 0];
        this.#arm(errand);
      }
      errand.reported = undefined;
      tell({ type: 'progress', done: Math.min(errand.bought, errand.total), total: errand.total });
    }
  }

  #await(server: number): void {
    const { after, tell, party } = this.context;
    if (server === party.bank || this.#awaited.has(server)) return;
    const suspect = (): void => {
      // The next request starts a new wait, so a server that stays silent is named again.
      this.#awaited.delete(server);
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
  }
}
