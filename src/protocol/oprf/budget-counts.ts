import { MAX_BANKS } from '../../consortium/manifest/manifest.js';
import {
  bucketCapacity,
  dailyFloor,
  dailyGrantBound,
  type OprfTerms,
  tokensForNeed,
} from '../../consortium/manifest/oprf-terms.js';
import { equalBytes, joinBytes } from '../../crypto/encoding/bytes.js';
import {
  bool,
  decode,
  encode,
  fixed,
  list,
  nullable,
  struct,
  text,
  u32,
  varint,
} from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import {
  acceptedFigure,
  confirmedPart,
  EMPTY_TALLY,
  type NeedFigures,
  type NeedTally,
  realigned,
  tallyCodec,
  withAnnouncement,
} from './need-tally.js';
import { expectTime, type OprfParty, oprfProtocolError, oprfTermsOf, periodEndAt } from './oprf.js';

/** The record of granted evaluations with which an OPRF server starts. */
export type OprfCountsSource =
  /**
   * The counts that the server last persisted, under this manifest or an earlier one. Counts of an earlier
   * OPRF key are reset.
   */
  | Uint8Array
  /** The server has never served under this key. Claiming that wrongly fills every bucket again. */
  | 'new'
  /**
   * The counts are lost. The server grants and credits nothing in the current period and the next, and then
   * starts with empty buckets.
   */
  | 'lost';

/** The number of each bank's most recent batches that are answered again free of charge. */
const REMEMBERED_BATCHES = 16;

/** The figures that a host states about its own bank. */
export interface OprfOwnFigures {
  /**
   * The evaluations that all of the bank's exports have needed under this OPRF key, check elements included. The host
   * counts each digest once. A figure below the last one adds nothing, and later need is counted from it.
   */
  readonly need: number;
  /** The number of records in the bank's dataset or in the base, whichever is larger. */
  readonly tableSize: number;
}

/** A batch whose first `paid` elements have been charged. */
export interface ChargedBatch {
  readonly batch: Uint8Array;
  paid: number;
  /** The highest sequence number among the requests for this batch. */
  sequence: number;
}

/** One bank's token bucket, grants and announced figures under one OPRF key. */
interface BudgetAccount {
  readonly name: string;
  /** The evaluations charged in this period. */
  used: number;
  tokens: number;
  tally: NeedTally;
  total: number;
  /**
   * The highest sequence number among the batches that were dropped from `recent`. A request up to this
   * number may be a replay.
   */
  floor: number;
  /** The remembered batches, oldest first. */
  readonly recent: ChargedBatch[];
}

/** The figures that a server has accepted in one period. None of them falls before the period ends. */
interface PeriodFigures {
  tableSize: number;
  /** The need that arose in this period. */
  need: number;
  /** The need that has earned tokens in this period, which includes earlier need that was announced late. */
  credited: number;
  /** The tokens that each bucket has gained. */
  gained: number;
  /** The tokens of earlier periods that the manifest's ceiling has held back. */
  readonly deferred: number;
}

const NO_FIGURES: Readonly<PeriodFigures> = { tableSize: 0, need: 0, credited: 0, gained: 0, deferred: 0 };

/** Returns the tokens that each bucket has earned in a period, before the ceiling is applied. */
const earnedTokens = ({ tableSize, credited, deferred }: PeriodFigures): number =>
  dailyFloor(tableSize) + tokensForNeed(credited) + deferred;

interface PersistedCounts {
  readonly version: number;
  readonly publicKey: Uint8Array;
  readonly consortiumId: Uint8Array;
  /** The time of the next renewal, in seconds since 1970. It never decreases, whatever the clock or a later manifest says. */
  periodEnd: number;
  /** True if counts under this key were ever lost. No bucket starts full then. */
  readonly wereLost: boolean;
  /** True if the loss is so recent that nothing is granted before the next renewal. */
  isClosed: boolean;
  /** The need that the host last stated. Null after a loss, until the host states one. */
  statedNeed: number | null;
  /** The largest capacity that the buckets have had. */
  peakCapacity: number;
  current: PeriodFigures;
  readonly accounts: BudgetAccount[];
}

const chargedBatchCodec = struct<ChargedBatch>({ batch: fixed(32), paid: varint, sequence: varint });
const accountCodec = struct<BudgetAccount>({
  name: text(64),
  used: varint,
  tokens: varint,
  tally: tallyCodec,
  total: varint,
  floor: varint,
  recent: list(chargedBatchCodec, REMEMBERED_BATCHES),
});
const countsCodec = struct<PersistedCounts>({
  version: u32,
  publicKey: fixed(32),
  consortiumId: fixed(32),
  periodEnd: varint,
  wereLost: bool,
  isClosed: bool,
  statedNeed: nullable(varint),
  peakCapacity: varint,
  current: struct<PeriodFigures>({
    tableSize: varint,
    need: varint,
    credited: varint,
    gained: varint,
    deferred: varint,
  }),
  accounts: list(accountCodec, MAX_BANKS),
});

/** Decodes persisted counts. Returns null if they belong to an earlier OPRF key. */
function restore(bytes: Uint8Array, terms: OprfTerms): PersistedCounts | null {
  const body = bytes.subarray(32);
  const isIntact = equalBytes(bytes.subarray(0, 32), hash('tag-counts', body));
  const saved = isIntact ? unlessRefused(() => decode(countsCodec, body)) : null;
  if (!saved) return oprfProtocolError('OPRF_COUNTS_UNUSABLE', 'the counts are damaged');
  if (equalBytes(saved.publicKey, terms.commitments[0]!)) return saved;
  if (saved.version < terms.version) return null;
  return oprfProtocolError(
    'OPRF_COUNTS_UNUSABLE',
    `the counts belong to another key, of version ${saved.version}`,
  );
}

/**
 * An OPRF server's token buckets, one for each bank. They are tied to the OPRF key and the banks'
 * names, so that a reconfiguration does not refill any budget.
 */
export class BudgetCounts {
  /** The account of each bank, by index. */
  readonly accounts: readonly Readonly<BudgetAccount>[];
  readonly #terms: OprfTerms;
  readonly #saved: PersistedCounts;
  readonly #bank: number;
  readonly #faults: number;

  constructor(
    { manifest, bank, now }: Pick<OprfParty, 'manifest' | 'bank' | 'now'>,
    source: OprfCountsSource,
  ) {
    if (!(source instanceof Uint8Array) && source !== 'new' && source !== 'lost')
      oprfProtocolError('OPRF_MISUSED', "counts must be bytes, 'new' or 'lost'");
    this.#terms = oprfTermsOf(manifest);
    this.#bank = bank;
    this.#faults = manifest.faults;
    const { consortiumId } = manifest;
    const before = source instanceof Uint8Array ? restore(source, this.#terms) : null;
    const isLost = source === 'lost';
    const wereLost = before?.wereLost ?? isLost;
    const peakCapacity = before?.peakCapacity ?? 0;
    const current = before?.current ?? { ...NO_FIGURES };
    const known = new Map(before?.accounts.map((account) => [account.name, account]));
    const accounts = manifest.banks.map(
      ({ id }): BudgetAccount =>
        known.get(id) ?? {
          name: id,
          used: 0,
          tokens: wereLost ? current.gained : peakCapacity,
          tally: EMPTY_TALLY,
          total: 0,
          floor: 0,
          recent: [],
        },
    );
    // Keep the accounts of banks that this manifest lacks. Otherwise such a bank would return with a full
    // bucket.
    const absent = before?.accounts.filter(({ name }) => manifest.indexOf(name) < 0) ?? [];
    // Nothing is repeated free of charge under another manifest, because the same blinded elements can yield
    // other OPRF elements under other indices or another threshold. Resetting the floor also undoes any huge
    // sequence number that a thief sent with the bank's previous identity key.
    if (before && !equalBytes(before.consortiumId, consortiumId))
      for (const account of accounts) {
        account.floor = 0;
        account.recent.length = 0;
        // The announcements of past intruders would otherwise add up to f + 1.
        if (account !== accounts[bank]) account.tally = confirmedPart(account.tally, current);
      }
    this.accounts = accounts;
    const { version, commitments, period } = this.#terms;
    // The lost counts may already have been those of the next period, if the clock has been set back since.
    const firstEnd = periodEndAt(this.#terms, now) + (isLost ? period : 0);
    this.#saved = {
      version,
      publicKey: commitments[0]!,
      consortiumId,
      // A successor may have another period. Rounding up means that the change never brings a renewal forward.
      periodEnd: before ? Math.ceil(before.periodEnd / period) * period : firstEnd,
      wereLost,
      isClosed: before?.isClosed ?? isLost,
      statedNeed: before?.statedNeed ?? (wereLost ? null : 0),
      peakCapacity,
      current,
      accounts: [...accounts, ...absent],
    };
    this.advance(now);
    this.#credit();
  }

  get periodEnd(): number {
    return this.#saved.periodEnd;
  }

  /** The figures that the server has accepted in this period. */
  get current(): Readonly<PeriodFigures> {
    return this.#saved.current;
  }

  /** The figures that the server announces. */
  get ownFigures(): NeedFigures {
    const { tally } = this.accounts[this.#bank]!;
    const { need, tableSize } = tally;
    return { periodEnd: this.periodEnd, need, periodNeed: this.#periodNeedOf(tally), tableSize };
  }

  /**
   * Starts a new period if the last one has ended, only once however many periods have passed. An earlier time
   * changes nothing.
   */
  advance(now: number): void {
    if (expectTime(now) < 1000 * this.#saved.periodEnd) return;
    const ended = this.current;
    const heldBack = this.#saved.isClosed ? 0 : earnedTokens(ended) - ended.gained;
    this.#saved.periodEnd = periodEndAt(this.#terms, now);
    this.#saved.isClosed = false;
    for (const account of this.#saved.accounts) {
      account.used = 0;
      account.tally = realigned(account.tally, ended.credited);
    }
    this.#saved.current = { ...NO_FIGURES, deferred: Math.min(heldBack, bucketCapacity(ended.tableSize)) };
    this.#credit();
  }

  /** Takes the host's figures. Returns whether they differ from the last ones. */
  setOwnFigures({ need, tableSize }: OprfOwnFigures): boolean {
    const { statedNeed, isClosed, accounts } = this.#saved;
    const before = this.ownFigures;
    if (need === statedNeed && tableSize === before.tableSize) return false;
    // The lost counts may have credited this change already, when other banks announced it.
    const added = isClosed ? 0 : Math.max(0, need - (statedNeed ?? need));
    const account = accounts[this.#bank]!;
    account.tally = {
      periodEnd: before.periodEnd,
      need: before.need + added,
      periodNeed: before.periodNeed + added,
      tableSize,
      creditable: account.tally.creditable + added,
      advanced: 0,
    };
    this.#saved.statedNeed = need;
    this.#credit();
    return true;
  }

  /** Takes another server's untrusted figures. Returns whether the accepted figures have risen. */
  takeAnnouncement(bank: number, figures: NeedFigures): boolean {
    if (this.#saved.isClosed) return false;
    const { current, accounts } = this.#saved;
    const { tableSize, need, credited } = current;
    const account = accounts[bank]!;
    account.tally = withAnnouncement(account.tally, figures, this.periodEnd);
    this.#credit();
    return current.tableSize > tableSize || current.need > need || current.credited > credited;
  }

  /** Returns the number of evaluations that a bank can still get in this period. */
  left(bank: number): number {
    const { tokens, used } = this.accounts[bank]!;
    // Byzantine banks can hold back one honest bank's need for many periods, and then have it all credited in one.
    const limit = dailyGrantBound(this.#terms, this.current.tableSize, this.current.need);
    return Math.max(0, Math.min(tokens, limit - used));
  }

  /** Looks up a batch among a bank's remembered batches. */
  find(bank: number, batch: Uint8Array): ChargedBatch | undefined {
    return this.accounts[bank]!.recent.find((charged) => equalBytes(charged.batch, batch));
  }

  /** Charges `count` more elements of a batch; `count` must not exceed {@link left}. */
  charge(bank: number, batch: Uint8Array, sequence: number, count: number): ChargedBatch {
    const account = this.#saved.accounts[bank]!;
    account.used += count;
    account.tokens -= count;
    account.total += count;
    let charged = this.find(bank, batch);
    if (!charged) {
      charged = { batch, paid: 0, sequence };
      if (account.recent.push(charged) > REMEMBERED_BATCHES)
        account.floor = Math.max(account.floor, account.recent.shift()!.sequence);
    }
    charged.paid += count;
    charged.sequence = Math.max(charged.sequence, sequence);
    return charged;
  }

  /** Returns the counts for storage, preceded by a checksum. */
  encode(): Uint8Array {
    const body = encode(countsCodec, this.#saved);
    return joinBytes([hash('tag-counts', body), body]);
  }

  #periodNeedOf(tally: NeedTally): number {
    return tally.periodEnd === this.periodEnd ? tally.periodNeed : 0;
  }

  #accepted(figureOf: (tally: NeedTally) => number): number {
    const figures = this.accounts.map(({ tally }) => figureOf(tally));
    return acceptedFigure(figures, this.#bank, this.#faults);
  }

  /** Raises the period's figures to those that the tallies support, and adds the tokens that this earns. */
  #credit(): void {
    const { current, isClosed, wereLost, peakCapacity, accounts } = this.#saved;
    if (isClosed) return;
    const { minTableSize, maxDailyGain } = this.#terms;
    const tableSize = this.#accepted((tally) => tally.tableSize);
    const need = this.#accepted((tally) => this.#periodNeedOf(tally));
    const creditable = this.#accepted((tally) => tally.creditable);
    current.tableSize = Math.max(current.tableSize, tableSize, minTableSize);
    current.need = Math.max(current.need, need);
    current.credited = Math.max(current.credited, creditable);
    const gain = Math.max(0, Math.min(earnedTokens(current), maxDailyGain ?? Infinity) - current.gained);
    current.gained += gain;

    // A bucket starts full, but the table's size is learnt later. Only growth beyond the peak counts, so that a size
    // that falls and rises refills nothing.
    const capacity = bucketCapacity(current.tableSize);
    const growth = wereLost ? 0 : Math.max(0, capacity - peakCapacity);
    this.#saved.peakCapacity = Math.max(peakCapacity, capacity);
    for (const account of accounts) account.tokens = Math.min(capacity, account.tokens + gain + growth);
  }
}
