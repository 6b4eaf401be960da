/**
 * The invariants of matching that can be read from the parties' inputs and results. The checker uses none of the
 * protocol's own code to decide what is confirmed or matched, and its time is linear in the number of rows. The
 * campaign adds the invariants that need every message: privacy, durability and limits.
 */

import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { PeriodSeal } from '../core/period/seal.js';
import type { ConfirmedPair, PeriodEnd } from '../core/period/types.js';
import type { PairInput, SharedRow } from '../core/types.js';

/** The inputs and the results of the honest parties in one period, by their index. */
interface PeriodRecord {
  readonly offers: Map<number, ReadonlyMap<string, PairInput> | null>;
  readonly ends: Map<number, PeriodEnd>;
  /** A description of the first seal that an honest party reported. */
  seal?: string;
}

/** Describes a seal without its certificate, of which several may be valid. */
const describeSeal = (seal: PeriodSeal): string =>
  seal.type === 'pair'
    ? toHex(seal.result.result.body)
    : seal.statements.map((each) => each && `${each.pairs} ${toHex(each.root)}`).join(';');

const sameRows = (a: readonly SharedRow[], b: readonly SharedRow[]): boolean =>
  a.length === b.length && a.every((row, i) => row.every((value, field) => value === b[i]![field]));

const manualKey = (bank: number, counterparty: string, rows: readonly SharedRow[]): string =>
  JSON.stringify([bank, counterparty, ...rows.map(String).sort()]);

const pairWith = (end: PeriodEnd | undefined, peer: number): ConfirmedPair | undefined =>
  end?.confirmed.find((pair) => pair.peer === peer);

/** Observes the honest parties of one simulation. */
export class MatchingChecker {
  /** One message for each violation, which starts with the name of the guarantee and a colon. */
  readonly violations = new Set<string>();
  readonly #periods = new Map<number, PeriodRecord>();
  /** For each party, the ids of the rows that are reconciled. */
  readonly #reconciled: Set<string>[];
  /** The ids of each manual match that is in force, by {@link manualKey}. */
  readonly #manual = new Map<string, string[]>();

  constructor(private readonly names: readonly string[]) {
    this.#reconciled = names.map(() => new Set());
  }

  #record(period: number): PeriodRecord {
    if (!this.#periods.has(period)) this.#periods.set(period, { offers: new Map(), ends: new Map() });
    return this.#periods.get(period)!;
  }

  /** Records a party's input. It replaces one that a crash has lost. */
  onOffer(bank: number, period: number, pairs: ReadonlyMap<string, PairInput> | null): void {
    this.#record(period).offers.set(bank, pairs);
  }

  /** Checks the end of a period at a party against its input, the seal, and the ends at other parties. */
  onEnd(bank: number, end: PeriodEnd): void {
    const { period, seal } = end;
    const record = this.#record(period);
    const report = (guarantee: string, what: string): void =>
      void this.violations.add(`${guarantee}: in period ${period}, ${this.names[bank]} ${what}`);
    if (seal) {
      const described = describeSeal(seal);
      record.seal ??= described;
      if (record.seal !== described) report('agreement', 'has another seal');
    }
    const earlier = record.ends.get(bank);
    record.ends.set(bank, end);
    for (const [peer, name] of this.names.entries()) {
      if (peer === bank) continue;
      const pair = pairWith(end, peer);
      if (isNamedByBoth(seal, bank, peer) !== (pair !== undefined))
        report('confirmation', `departs from the seal for its pair with ${name}`);
      if (record.ends.has(peer) && !isSameResult(pair, pairWith(record.ends.get(peer), bank)))
        report('agreement', `has another result than ${name}`);
      if (earlier && !isSameResult(pair, pairWith(earlier, peer)))
        report('agreement', `has changed its result with ${name}`);
      if (!pair || earlier) continue;
      const offered = new Set(
        record.offers
          .get(bank)
          ?.get(name)
          ?.rows.map(({ id }) => id),
      );
      const { ownRows } = pair.outcome;
      if (ownRows.length !== offered.size || !ownRows.every(({ id }) => offered.has(id)))
        report('validity', `has a result with ${name} for other rows than it offered`);
      if (!this.#reconcile(bank, pair)) report('once', `has matched or reversed a row with ${name} twice`);
    }
  }

  /** Records the rows that a result reconciles. Returns false if one was reconciled already, or is reversed twice. */
  #reconcile(bank: number, { outcome }: ConfirmedPair): boolean {
    const ids = this.#reconciled[bank]!;
    const { side, counterparty, rows, ownRows } = outcome;
    let expected = ids.size;
    // Reversals come first, because only a match of an earlier period can be reversed.
    for (const action of outcome.manual.filter(({ type }) => type === 'reversal')) {
      const key = manualKey(bank, counterparty, action[side]);
      for (const id of this.#manual.get(key) ?? []) ids.delete(id);
      expected -= action[side].length;
      this.#manual.delete(key);
    }
    for (const match of outcome.matches.matches) {
      if (match.kind === 'with-differences') continue;
      const own = match[side].map((row) => ownRows[row]!.id);
      for (const id of own) ids.add(id);
      expected += own.length;
      if (match.kind !== 'manual') continue;
      const shared = match[side].map((row) => rows[side][row]!);
      this.#manual.set(manualKey(bank, counterparty, shared), own);
    }
    return ids.size === expected;
  }

  /** Returns whether a confirmed result has reconciled a party's row, and none has reversed that. */
  isReconciled(bank: number, id: string): boolean {
    return this.#reconciled[bank]!.has(id);
  }

  /** Requires that these parties have ended a period, and that all pairs of those that gave rows are confirmed. */
  expectConfirmed(period: number, banks: readonly number[]): void {
    const { offers, ends } = this.#record(period);
    const matching = banks.filter((bank) => offers.get(bank) !== null);
    for (const bank of banks) {
      const end = ends.get(bank);
      const who = `in period ${period}, ${this.names[bank]}`;
      if (!end) this.violations.add(`termination: ${who} has no seal`);
      for (const { peer, counterparty, reason } of end?.unconfirmed ?? [])
        if (matching.includes(bank) && matching.includes(peer))
          this.violations.add(`liveness: ${who} has no confirmed result with ${counterparty} (${reason})`);
    }
  }
}

function isNamedByBoth(seal: PeriodSeal | null, a: number, b: number): boolean {
  if (seal?.type !== 'consortium') return seal !== null;
  return Boolean(seal.statements[a]?.pairs.includes(b) && seal.statements[b]?.pairs.includes(a));
}

/** Returns whether both are absent, or have the same signed body for the same rows. */
function isSameResult(a: ConfirmedPair | undefined, b: ConfirmedPair | undefined): boolean {
  if (!a || !b) return a === b;
  return (
    equalBytes(a.result.body, b.result.body) &&
    sameRows(a.outcome.rows.first, b.outcome.rows.first) &&
    sameRows(a.outcome.rows.second, b.outcome.rows.second)
  );
}
