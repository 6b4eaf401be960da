/**
 * The layout of the log's state. It holds the open period with its statements, and a bounded number of seals.
 *
 * | Key | Value |
 * |---|---|
 * | `head` | the {@link Head} |
 * | `statement/BANK` | a bank's statement for the open period |
 * | `seal/PERIOD` | a seal |
 * | `latest` | for each bank, the last sealed period in which it has a statement |
 */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { bitmapCodec } from '../../../crypto/encoding/bitmap.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { decode, encode, fixed, list, struct, varint } from '../../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../../crypto/encoding/error.js';
import type { StateAccess, StateReader } from '../../../replication/core/operations/state-machine.js';
import { type ConsortiumSeal, consortiumSealCodec } from './seal.js';
import { type PeriodStatement, type PeriodStatements, periodStatementCodec } from './statement.js';
import type { PeriodError } from './types.js';

/** The number of recent seals that the log keeps in any case. */
export const RECENT_SEALS = 16;

/** The first period without a seal, and the banks that have acted in it. Each list is ascending. */
export interface Head {
  readonly period: number;
  /** The banks whose statement counts. */
  readonly stated: number[];
  /** The banks that have posted `close`. */
  readonly closers: number[];
  /** The banks that have posted an invalid certificate. */
  readonly forgers: number[];
}

/** Returns the head of a period in which nothing has happened. */
export const emptyHead = (period: number): Head => ({ period, stated: [], closers: [], forgers: [] });

/** Returns whether the statements of the head's period are final. */
export const isClosed = ({ stated, closers }: Head, { size, quorum }: Manifest): boolean =>
  stated.length === size || closers.length >= quorum;

/** Throws `MATCHING_MANIFEST_CHANGED` unless stored data was written under this manifest. */
export function expectSameManifest(manifest: Manifest, consortiumId: Uint8Array): void {
  if (equalBytes(consortiumId, manifest.consortiumId)) return;
  throw new ConcordatError<PeriodError>(
    { code: 'MATCHING_MANIFEST_CHANGED' },
    'the stored periods belong to another manifest, and matching cannot continue under a successor: ' +
      'create a new consortium, with new storage',
  );
}

/** Throws `MATCHING_RECORDS_LOST`. */
export function recordsLost(period: number): never {
  throw new ConcordatError<PeriodError>(
    { code: 'MATCHING_RECORDS_LOST', period },
    `this bank has taken part in period ${period}, but its records do not show that: they are lost or out of ` +
      'date. The bank stops, because it could offer rows that are already matched',
  );
}

const SEALS = 'seal/';

/** Typed access to the log's state. */
export class PeriodState {
  readonly #head;
  readonly #statement;
  readonly #seal;
  readonly #latest;

  constructor(private readonly manifest: Manifest) {
    const banks = bitmapCodec(manifest.size);
    this.#head = struct<Head & { readonly consortiumId: Uint8Array }>({
      consortiumId: fixed(32),
      period: varint,
      stated: banks,
      closers: banks,
      forgers: banks,
    });
    this.#statement = periodStatementCodec(manifest.size);
    this.#seal = consortiumSealCodec(manifest.size);
    this.#latest = list(varint, manifest.size);
  }

  /** @throws `MATCHING_MANIFEST_CHANGED` */
  head(state: StateReader): Head {
    const stored = state.get('head');
    if (!stored) return emptyHead(1);
    expectSameManifest(this.manifest, stored.subarray(0, 32));
    return decode(this.#head, stored);
  }

  setHead(state: StateAccess, head: Head): void {
    state.set('head', encode(this.#head, { ...head, consortiumId: this.manifest.consortiumId }));
  }

  /** Returns a bank's statement for the open period, or null. */
  statement(state: StateReader, bank: number): PeriodStatement | null {
    const stored = state.get(`statement/${bank}`);
    return stored && decode(this.#statement, stored);
  }

  statements(state: StateReader): PeriodStatements {
    return this.manifest.banks.map((_, bank) => this.statement(state, bank));
  }

  setStatement(state: StateAccess, bank: number, statement: PeriodStatement): void {
    state.set(`statement/${bank}`, encode(this.#statement, statement));
  }

  /** Returns the seal of a period, or null if it has none yet or the log has dropped it. */
  seal(state: StateReader, period: number): ConsortiumSeal | null {
    const stored = state.get(SEALS + period);
    return stored && decode(this.#seal, stored);
  }

  /** Returns, for each bank, the last sealed period in which it has a statement, or 0. */
  latest(state: StateReader): number[] {
    const stored = state.get('latest');
    return stored ? decode(this.#latest, stored) : this.manifest.banks.map(() => 0);
  }

  /**
   * Stores the seal of the open period, and opens the next. It drops old seals, except the last one with a statement
   * of each bank. A bank makes no statement before it has stored the end of its previous period, so a bank that
   * returns after any absence finds the seal that it needs, or knows that none of its pairs was confirmed.
   */
  addSeal(state: StateAccess, seal: ConsortiumSeal): void {
    const { period, statements } = seal;
    const before = this.latest(state);
    const latest = statements.map((statement, bank) => (statement ? period : before[bank]!));
    for (const old of new Set([...before, period - RECENT_SEALS]))
      if (old > 0 && old <= period - RECENT_SEALS && !latest.includes(old)) state.delete(SEALS + old);
    for (const [bank, statement] of statements.entries()) if (statement) state.delete(`statement/${bank}`);
    state.set('latest', encode(this.#latest, latest));
    state.set(SEALS + period, encode(this.#seal, seal));
    this.setHead(state, emptyHead(period + 1));
  }
}
