import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { ConflictRow } from '../../data/conflict/conflict.js';
import { decodeWireRecord, encodeWireRecord } from '../../data/oprf/wire-record.js';
import type { Entry } from '../../data/records/dataset.js';
import { type EpochContext, verifyAndObserve } from '../context.js';
import type { DecodedDraft } from '../proposal/reading.js';
import type { MessageOf } from '../wire/messages.js';
import { fetchStatement, MAX_FETCH } from '../wire/requests.js';

/** Runs out when records are overdue. */
export const FETCH_TIMER = 'fetch';
/** Raw record bytes in one answer, at most. */
const MAX_RESPONSE_BYTES = 1 << 20;

/** The winning version of a settled row, which goes as a raw record to those who lack it. */
interface SettledVersion {
  readonly row: ConflictRow;
  /** Its number in the row, from 1. */
  readonly version: number;
  /** The banks that hand it out, ascending: more than f. */
  readonly servers: readonly number[];
}

/**
 * From agreed inputs to data. An input that lacks the winning version of a settled key is sent it unasked by one holder, and
 * fetches it from the others when it does not come; a bank that was left out fetches at once. A bank hands out its own such
 * records to those who lack them, and to nobody else.
 */
export class RecordExchange {
  /** By key id and version digest (hex), with the holders that have had their turn since all had. */
  readonly #missing = new Map<string, SettledVersion & { readonly asked: Set<number> }>();
  /** By key id and version digest (hex). */
  readonly #known = new Map<string, Entry>();
  /** What this bank hands out, by key id (hex). */
  readonly #served = new Map<string, SettledVersion & { readonly entry: Entry }>();
  #attempt = 0;
  /** By bank, all records that it may ask of this one. */
  readonly #entitlements = new Map<number, readonly Entry[]>();

  constructor(
    private readonly context: EpochContext,
    private readonly value: Uint8Array,
    private readonly read: DecodedDraft,
  ) {
    const keyed = context.own.keyed(read.newView.sketchKey);
    for (const settled of settledVersionsOf(read)) {
      const id = toHex(settled.row.id);
      const digest = settled.row.digests[settled.version - 1]!;
      const held = keyed.find(id);
      if (held && equalBytes(held.version, digest)) {
        this.#known.set(id + toHex(digest), held.entry);
        if (settled.servers.includes(context.self)) this.#served.set(id, { ...settled, entry: held.entry });
      } else this.#missing.set(id + toHex(digest), { ...settled, asked: new Set() });
    }
  }

  /** Whether every record that is handed out is here. */
  get complete(): boolean {
    return this.#missing.size === 0;
  }

  /** The record of a row's version (from 1), where it is handed out and is here. */
  record(row: ConflictRow, version: number): Entry | null {
    const digest = row.digests[version - 1];
    return (digest && this.#known.get(toHex(row.id) + toHex(digest))) ?? null;
  }

  /** Sends every input the records that it lacks and that this bank is the first to turn to for, and waits for its own. */
  begin(): void {
    const { self, wal: journal, chain } = this.context;
    const served = [...this.#served.values()];
    for (const [place, to] of this.read.draft.header.inputs.entries()) {
      const lacked = served.filter(({ row, version }) => row.column[place] !== version);
      const mine = lacked.filter(({ servers }) => nextAfter(to, servers) === self);
      for (let i = 0; i < mine.length; i += MAX_FETCH) {
        const part = mine.slice(i, i + MAX_FETCH);
        const entries = part.map(({ entry }) => entry);
        if (!this.#chargeRateLimit(to, part.length, entries)) break;
        const ids = part.map(({ row }) => row.id);
        journal.write({ type: 'pushed', to, epoch: chain.epoch, value: this.value, ids });
        this.#send(to, entries);
      }
    }
    this.request();
  }

  /**
   * Turns, for each record that is missing, to a holder that has not had its turn: f holders that say nothing cost f waits,
   * wherever they stand among the inputs. An input does not ask the first one, which sends unasked.
   */
  request(): void {
    if (this.complete) return;
    const { outbox, manifest, self } = this.context;
    const byHolder = new Map<number, Uint8Array[]>();
    for (const { row, servers, asked } of this.#missing.values()) {
      const others = servers.filter((bank) => bank !== self);
      if (asked.size === others.length) asked.clear();
      const holder = nextAfter(
        self,
        others.filter((bank) => !asked.has(bank)),
      );
      if (holder === undefined) continue;
      asked.add(holder);
      if (!byHolder.has(holder)) byHolder.set(holder, []);
      byHolder.get(holder)!.push(row.id);
    }
    const isSentUnasked = this.#attempt === 0 && this.read.draft.header.inputs.includes(self);
    if (!isSentUnasked)
      for (const [holder, ids] of byHolder) requestRecords(this.context, holder, this.value, ids);
    this.#attempt++;
    // One of f + 1 holders answers when Δ holds; the waits grow when all of these were asked in vain.
    outbox.timer(FETCH_TIMER, manifest.parameters.delta * Math.max(3, 2 + this.#attempt - manifest.faults));
  }

  /** Answers a bank that lacks records. Returns false when the request is not signed by it. */
  onFetch(from: number, message: MessageOf<'fetch'>): boolean {
    if (!verifyAndObserve(this.context, from, fetchStatement(message), message.signature)) return false;
    if (!equalBytes(message.value, this.value)) return true;
    const entitled = message.ids.flatMap((id) => this.#recordFor(from, toHex(id)) ?? []);
    if (entitled.length === 0) return true;
    if (!this.#chargeRateLimit(from, message.ids.length, entitled)) return true;
    // The signed request is why these records leave the bank: in the log before they do.
    const { value, ids, signature } = message;
    this.context.wal.write({ type: 'disclosed', to: from, epoch: message.epoch, value, ids, signature });
    this.#send(from, entitled);
    return true;
  }

  /** Takes records, asked for or not; each must be a version that is wanted. Returns whether it was news. */
  onRecords(message: MessageOf<'records'>): boolean {
    let news = false;
    for (const { id, record } of message.records) {
      const entry =
        !this.complete && this.read.rows.has(toHex(id)) && decodeWireRecord(this.context.manifest, record);
      if (!entry) continue;
      const item = toHex(this.#keyed.key.item(entry.keyDigest, entry.digest));
      if (!this.#missing.delete(item)) continue;
      this.#known.set(item, entry);
      news = true;
    }
    if (news && this.complete) this.context.outbox.timer(FETCH_TIMER, null);
    return news;
  }

  get #keyed() {
    return this.context.own.keyed(this.read.newView.sketchKey);
  }

  /** @param entries {@link MAX_FETCH} at most */
  #send(to: number, entries: readonly Entry[]): void {
    const { sender: courier, outbox, chain } = this.context;
    let records: { id: Uint8Array; record: Uint8Array }[] = [];
    let size = 0;
    for (const [i, entry] of entries.entries()) {
      const { keyDigest } = entry;
      const bytes = encodeWireRecord(entry);
      records.push({ id: this.#keyed.key.keyId(keyDigest), record: bytes });
      size += bytes.length;
      outbox.output({ type: 'disclosed', epoch: chain.epoch, to, keyDigest });
      if (size <= MAX_RESPONSE_BYTES && i < entries.length - 1) continue;
      courier.send(to, { type: 'records', epoch: chain.epoch, records });
      records = [];
      size = 0;
    }
  }

  /**
   * This bank's record under a key id, if `from` may have it: one that this bank hands out and that it lacks; of a bank that was
   * left out also any record under U, which all inputs hold.
   */
  #recordFor(from: number, id: string): Entry | undefined {
    const { inputs } = this.read.draft.header;
    if (!inputs.includes(this.context.self)) return undefined;
    const place = inputs.indexOf(from);
    if (!this.read.rows.has(id)) return place < 0 ? this.#keyed.find(id)?.entry : undefined;
    const served = this.#served.get(id);
    return served && served.row.column[place] !== served.version ? served.entry : undefined;
  }

  /**
   * Whether a bank has not asked too often: it gets all that there is for it once, since it turns to every other holder before it
   * comes back. Its request goes into the log, with all ids that it names, so these count as well, be there records of them or
   * not.
   */
  #chargeRateLimit(from: number, ids: number, entitled: readonly Entry[]): boolean {
    const { rateLimiter: rations, chain } = this.context;
    const due = this.#entitlementOf(from);
    const asked = { amount: ids, burst: MAX_FETCH + due.length, refill: due.length };
    const given = { amount: sizeOf(entitled), burst: sizeOf(due), refill: sizeOf(due) };
    return (
      rations.take({ to: from, resource: `keys/${chain.epoch}`, ...asked }) &&
      rations.take({ to: from, resource: `records/${chain.epoch}`, ...given })
    );
  }

  #entitlementOf(bank: number): readonly Entry[] {
    if (!this.#entitlements.has(bank)) {
      const ids = this.read.draft.header.inputs.includes(bank) ? [...this.#served.keys()] : this.#keyed.ids;
      this.#entitlements.set(
        bank,
        ids.flatMap((id) => this.#recordFor(bank, id) ?? []),
      );
    }
    return this.#entitlements.get(bank)!;
  }
}

const sizeOf = (entries: readonly Entry[]): number =>
  entries.reduce(
    (sum, { bytes, oprfElements: witnesses }) => sum + bytes.length + (witnesses?.length ?? 0),
    0,
  );

/** Of holders, ascending, the next after a bank in the ring of indices: few messages, and no holder serves everybody. */
const nextAfter = (bank: number, holders: readonly number[]): number | undefined =>
  holders.find((holder) => holder > bank) ?? holders[0];

/** The winners of settled rows, each with the banks that hand it out. */
function settledVersionsOf({ table, plan, draft }: DecodedDraft): SettledVersion[] {
  const { inputs } = draft.header;
  const banksAt = (places: readonly number[]): number[] => places.map((place) => inputs[place]!);
  return table.rows.flatMap((row) => {
    const version = row.classification.winner;
    // A closed row has no digest: nobody asks for it, and nobody hands it out.
    if (!version || !row.digests[version - 1]) return [];
    const serving = plan.servers.get(row);
    const servers = serving ? banksAt(serving) : inputs.filter((_, i) => row.column[i] === version);
    return [{ row, version, servers }];
  });
}

/** Asks one holder for the raw records under these key ids, in as many requests as it takes. */
export function requestRecords(
  { chain, wal: journal, sender: courier }: EpochContext,
  holder: number,
  value: Uint8Array,
  ids: readonly Uint8Array[],
): void {
  for (let i = 0; i < ids.length; i += MAX_FETCH) {
    const fetch = { epoch: chain.epoch, value, ids: ids.slice(i, i + MAX_FETCH) };
    courier.send(holder, { type: 'fetch', ...fetch, signature: journal.sign(fetchStatement(fetch)) });
  }
}
