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
import { MAX_BANKS, type Manifest } from '../config/manifest.js';
import { expectTime, oprfProtocolError, oprfTermsOf, periodEndAt } from './oprf.js';
import type { OprfTerms } from './terms.js';

/** What a server begins with. */
export type OprfCountsSource =
  /** What it last persisted, under this manifest or an earlier one. Counts of an earlier key begin anew. */
  | Uint8Array
  /** It has never served under this key. Said wrongly, this grants all allowances again. */
  | 'new'
  /** Its counts are gone: it grants no allowance under this key, and nothing in the current period and the next. */
  | 'lost';

/** Batches of each bank that are answered again without charge. */
export const REMEMBERED_BATCHES = 16;
/** More than any manifest allows. */
const WHOLE_ALLOWANCE = 2 ** 32;

/** A batch, of whose elements the first `paid` were charged. */
export interface ChargedBatch {
  readonly batch: Uint8Array;
  paid: number;
  /** The highest of the requests for it. */
  sequence: number;
}

/** What one bank was granted under one key. */
export interface BudgetAccount {
  readonly name: string;
  /** Of this period's budget. */
  used: number;
  /** Of the allowance. */
  drawn: number;
  total: number;
  /** The highest sequence number of a purchase that is forgotten: a request up to it may have been charged. */
  floor: number;
  /** The oldest first. */
  readonly recent: ChargedBatch[];
}

interface PersistedCounts {
  readonly version: number;
  readonly publicKey: Uint8Array;
  readonly consortiumId: Uint8Array;
  /** The time of the next renewal, in seconds since 1970. It never decreases, whatever the clock or a later manifest says. */
  periodEnd: number;
  /** Whether counts under this key were lost. No allowance is granted then. */
  readonly wereLost: boolean;
  /** Whether the loss is so recent that nothing is granted before the next renewal. */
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

/** Null for the counts of an earlier key. */
function restore(bytes: Uint8Array, terms: OprfTerms): PersistedCounts | null {
  const body = bytes.subarray(32);
  const isIntact = equalBytes(bytes.subarray(0, 32), hash('tag-counts', body));
  const saved = isIntact ? unlessRefused(() => decode(countsCodec, body)) : null;
  if (!saved) return oprfProtocolError('OPRF_COUNTS_UNUSABLE', 'the counts are damaged');
  if (equalBytes(saved.publicKey, terms.commitments[0]!)) return saved;
  if (saved.version < terms.version) return null;
  return oprfProtocolError(
    'OPRF_COUNTS_UNUSABLE',
    `the counts are of another key, of version ${saved.version}`,
  );
}

/** A server's book of what it has granted. It goes by the key and by banks' names, so that no succession refills it. */
export class BudgetCounts {
  /** By the banks' indices. */
  readonly accounts: readonly Readonly<BudgetAccount>[];
  readonly #terms: OprfTerms;
  readonly #saved: PersistedCounts;

  constructor(manifest: Manifest, source: OprfCountsSource, now: number) {
    if (!(source instanceof Uint8Array) && source !== 'new' && source !== 'lost')
      oprfProtocolError('OPRF_MISUSED', "counts are bytes, 'new' or 'lost'");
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
    // Counts of a later manifest name banks that this one lacks. Dropped, they would come back with a whole allowance.
    const absent = before?.accounts.filter(({ name }) => manifest.indexOf(name) < 0) ?? [];
    // Elements can be chosen so that the same ones give other witnesses at other places or under another threshold, so nothing
    // is repeated for free under another manifest. And a stolen key must not use up the numbers of the key that replaces it.
    if (before && !equalBytes(before.consortiumId, consortiumId))
      for (const account of accounts) {
        account.floor = 0;
        account.recent.length = 0;
      }
    this.accounts = accounts;
    const { version, commitments, period } = this.#terms;
    // The lost counts may be of the next period already, if the clock has been set back since.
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

  /** Renews all budgets if the period has ended: once, however many periods have passed. An earlier time changes nothing. */
  advance(now: number): void {
    if (expectTime(now) < 1000 * this.#saved.periodEnd) return;
    this.#saved.periodEnd = periodEndAt(this.#terms, now);
    this.#saved.isClosed = false;
    for (const account of this.#saved.accounts) account.used = 0;
  }

  /** Evaluations that a bank may still have in this period. */
  left(bank: number): number {
    if (this.#saved.isClosed) return 0;
    return this.#budgetLeft(bank) + Math.max(0, this.#terms.allowance - this.accounts[bank]!.drawn);
  }

  /** The purchase of a batch, if it is remembered. */
  find(bank: number, batch: Uint8Array): ChargedBatch | undefined {
    return this.accounts[bank]!.recent.find((charged) => equalBytes(charged.batch, batch));
  }

  /** Charges for `count` more elements of a batch, at most what is {@link left}: to the budget first, which lapses. */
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

  /** A checksum, and all that is counted. */
  encode(): Uint8Array {
    const body = encode(countsCodec, this.#saved);
    return joinBytes([hash('tag-counts', body), body]);
  }

  #budgetLeft(bank: number): number {
    return Math.max(0, this.#terms.budget - this.accounts[bank]!.used);
  }
}
