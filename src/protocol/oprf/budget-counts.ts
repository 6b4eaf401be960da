import { MAX_BANKS, type Manifest } from '../../consortium/manifest/manifest.js';
import type { OprfTerms } from '../../consortium/manifest/oprf-terms.js';
import { equalBytes, joinBytes } from '../../crypto/encoding/bytes.js';
import {
  bool,
  decode,
  encode,
  fixed,
  list,
  struct,
  text,
  u32,
  varint,
} from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { hash } from '../../crypto/hashes/hash.js';
import { expectTime, oprfProtocolError, oprfTermsOf, periodEndAt } from './oprf.js';

/** The record of granted evaluations with which an OPRF server starts. */
export type OprfCountsSource =
  /**
   * The counts that the server last persisted, under this manifest or an earlier one. Counts of an earlier
   * OPRF key are reset.
   */
  | Uint8Array
  /** The server has never served under this key. Claiming that wrongly grants every allowance again. */
  | 'new'
  /**
   * The counts are lost. The server grants no allowance under this key, and nothing in the current period and
   * the next.
   */
  | 'lost';

/** The number of each bank's most recent batches that are answered again free of charge. */
const REMEMBERED_BATCHES = 16;
/** A count that exceeds any allowance that a manifest can grant. */
const WHOLE_ALLOWANCE = 2 ** 32;

/** A batch whose first `paid` elements have been charged. */
export interface ChargedBatch {
  readonly batch: Uint8Array;
  paid: number;
  /** The highest sequence number among the requests for this batch. */
  sequence: number;
}

/** The evaluations that one bank has been granted under one OPRF key. */
interface BudgetAccount {
  readonly name: string;
  /** The evaluations charged to this period's budget. */
  used: number;
  /** The evaluations charged to the one-time allowance. */
  drawn: number;
  total: number;
  /**
   * The highest sequence number among the batches that were dropped from `recent`. A request up to this
   * number may be a replay.
   */
  floor: number;
  /** The remembered batches, oldest first. */
  readonly recent: ChargedBatch[];
}

interface PersistedCounts {
  readonly version: number;
  readonly publicKey: Uint8Array;
  readonly consortiumId: Uint8Array;
  /** The time of the next renewal, in seconds since 1970. It never decreases, whatever the clock or a later manifest says. */
  periodEnd: number;
  /** True if counts under this key were ever lost. No allowance is granted then. */
  readonly wereLost: boolean;
  /** True if the loss is so recent that nothing is granted before the next renewal. */
  isClosed: boolean;
  readonly accounts: BudgetAccount[];
}

const chargedBatchCodec = struct<ChargedBatch>({ batch: fixed(32), paid: varint, sequence: varint });
const accountCodec = struct<BudgetAccount>({
  name: text(64),
  used: varint,
  drawn: varint,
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
 * An OPRF server's record of the evaluations that it has granted. It is tied to the OPRF key and the banks'
 * names, so that a reconfiguration does not refill any budget.
 */
export class BudgetCounts {
  /** The account of each bank, by index. */
  readonly accounts: readonly Readonly<BudgetAccount>[];
  readonly #terms: OprfTerms;
  readonly #saved: PersistedCounts;

  constructor(manifest: Manifest, source: OprfCountsSource, now: number) {
    if (!(source instanceof Uint8Array) && source !== 'new' && source !== 'lost')
      oprfProtocolError('OPRF_MISUSED', "counts must be bytes, 'new' or 'lost'");
    this.#terms = oprfTermsOf(manifest);
    const { consortiumId } = manifest;
    const before = source instanceof Uint8Array ? restore(source, this.#terms) : null;
    const isLost = source === 'lost';
    const wereLost = before?.wereLost ?? isLost;
    const known = new Map(before?.accounts.map((account) => [account.name, account]));
    const accounts = manifest.banks.map(
      ({ id }): BudgetAccount =>
        known.get(id) ?? {
          name: id,
          used: 0,
          drawn: wereLost ? WHOLE_ALLOWANCE : 0,
          total: 0,
          floor: 0,
          recent: [],
        },
    );
    // Keep the accounts of banks that this manifest lacks. Otherwise such a bank would return with a full
    // allowance.
    const absent = before?.accounts.filter(({ name }) => manifest.indexOf(name) < 0) ?? [];
    // Nothing is repeated free of charge under another manifest, because the same blinded elements can yield
    // other OPRF elements under other indices or another threshold. Resetting the floor also undoes any huge
    // sequence number that a thief sent with the bank's previous identity key.
    if (before && !equalBytes(before.consortiumId, consortiumId))
      for (const account of accounts) {
        account.floor = 0;
        account.recent.length = 0;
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
      accounts: [...accounts, ...absent],
    };
    this.advance(now);
  }

  get periodEnd(): number {
    return this.#saved.periodEnd;
  }

  /**
   * Renews all budgets if the period has ended, only once however many periods have passed. An earlier time
   * changes nothing.
   */
  advance(now: number): void {
    if (expectTime(now) < 1000 * this.#saved.periodEnd) return;
    this.#saved.periodEnd = periodEndAt(this.#terms, now);
    this.#saved.isClosed = false;
    for (const account of this.#saved.accounts) account.used = 0;
  }

  /** Returns the number of evaluations that a bank can still get in this period. */
  left(bank: number): number {
    if (this.#saved.isClosed) return 0;
    return this.#budgetLeft(bank) + Math.max(0, this.#terms.allowance - this.accounts[bank]!.drawn);
  }

  /** Looks up a batch among a bank's remembered batches. */
  find(bank: number, batch: Uint8Array): ChargedBatch | undefined {
    return this.accounts[bank]!.recent.find((charged) => equalBytes(charged.batch, batch));
  }

  /**
   * Charges `count` more elements of a batch; `count` must not exceed {@link left}. The budget is charged
   * before the allowance, because unused budget lapses.
   */
  charge(bank: number, batch: Uint8Array, sequence: number, count: number): ChargedBatch {
    const account = this.#saved.accounts[bank]!;
    const ofBudget = Math.min(count, this.#budgetLeft(bank));
    account.used += ofBudget;
    account.drawn += count - ofBudget;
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

  #budgetLeft(bank: number): number {
    return Math.max(0, this.#terms.budget - this.accounts[bank]!.used);
  }
}
