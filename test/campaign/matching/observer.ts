/** The invariants of matching, which are checked at each step of an honest bank against its true ledger. */

import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { rowCommitmentCodec } from '../../../src/matching/core/exchange/row-codec.js';
import { markReported } from '../../../src/matching/core/pair/chain.js';
import { type PairMessage, readPairMessage, revealCodec } from '../../../src/matching/core/pair/messages.js';
import {
  type ComputedPair,
  type CoSignedPair,
  pairResultDigest,
} from '../../../src/matching/core/pair/result.js';
import { DEFAULT_PAIR_LIMITS } from '../../../src/matching/core/pair/session.js';
import type { BookRow, SharedRow } from '../../../src/matching/core/types.js';
import type { TraceEvent } from '../../../src/virtual/trace.js';
import type { StepFilter } from '../../matching/sim/matching-node.js';
import { amountOf, type BackOffice, FIELD } from './books.js';
import { PrivacyChecker } from './privacy.js';

/** One honest bank's end of a pair. */
interface End {
  readonly digests: string[];
  readonly signatures: Set<string>;
  /** The attempts since the last reading. */
  readonly attempts: Set<number>;
  /** The number of times that each numbered message has been sent since the last tick. */
  readonly sent: Map<string, number>;
  /** The ledger from which each result was computed, by its digest. */
  readonly offered: Map<string, BackOffice['exported']>;
  /** The days of the bank's own readings. */
  readonly days: Set<number>;
}

const isSame = (a: BookRow, b: BookRow | undefined): boolean =>
  a.counterparty === b?.counterparty &&
  a.values.every((value, field) => field === FIELD.memo || value === b.values[field]);

const totalOf = (rows: readonly SharedRow[], currency: string): bigint =>
  rows.reduce((sum, values) => (values[FIELD.currency] === currency ? sum + amountOf({ values }) : sum), 0n);

/** Watches the links and the honest banks of one run. */
export class Observer {
  readonly violations = new Set<string>();
  readonly privacy = new PrivacyChecker();
  readonly results: CoSignedPair[] = [];
  /** Whether a result has taken effect after a later reading. */
  hasLateResult = false;
  /** The digest and the standing matches that the first honest bank of a pair has had for each period. */
  readonly #periods = new Map<string, string>();
  /** The links and attempts on which an offer within the limits has arrived. */
  readonly #offers = new Set<string>();

  constructor(private readonly offices: readonly BackOffice[]) {}

  readonly onTrace = (event: TraceEvent): void => {
    if (event.kind === 'deliver') this.privacy.addSeen(event.to, event.bytes);
  };

  /** Returns the filter of an honest bank's steps. */
  readonly observe = (bank: number): StepFilter => {
    const { offices } = this;
    const ends = offices.map(
      (): End => ({
        digests: [],
        signatures: new Set(),
        attempts: new Set(),
        sent: new Map(),
        offered: new Map(),
        days: new Set(),
      }),
    );
    return (input, step) => {
      if (input.type === 'timer') for (const { sent } of ends) sent.clear();
      if (input.type === 'reading') for (const { attempts } of ends) attempts.clear();
      if (input.type === 'reading') for (const { days } of ends) days.add(input.day);
      if (input.type === 'message') this.#onReceived(bank, input.from, readPairMessage(input.bytes));
      const effects = step();
      for (const { to, bytes } of effects.send) this.#onSent(bank, to, ends[to]!, readPairMessage(bytes));
      for (const output of effects.output)
        if (output.type === 'co-signed' && input.type === 'message')
          this.#onResult(bank, input.from, ends[input.from]!, output.pair);
      return effects;
    };
  };

  #onReceived(bank: number, peer: number, message: PairMessage | null): void {
    if (message?.type !== 'numbered' || message.index > 0) return;
    if (decode(rowCommitmentCodec, message.payload).count <= DEFAULT_PAIR_LIMITS.rows)
      this.#offers.add(`${peer} ${bank} ${message.attempt}`);
  }

  #onSent(bank: number, peer: number, end: End, message: PairMessage | null): void {
    const report = (guarantee: string, what: string) =>
      this.violations.add(`${guarantee}: with ${peer}, bank ${bank} ${what}`);
    if (
      message?.type === 'signature' &&
      end.signatures.add(toHex(message.signature)).size > end.digests.length + 1
    )
      report('fork', 'signs two results for one parent');
    if (message?.type !== 'numbered') return;
    const { attempt, index, payload } = message;
    const name = `${attempt}/${index}`;
    end.sent.set(name, (end.sent.get(name) ?? 0) + 1);
    if (end.sent.get(name)! > 2) report('amplification', 'keeps sending a message');
    if (end.attempts.add(attempt).size > 3) report('work', 'makes a fourth attempt for one reading');
    if (index === 1) this.privacy.addSecret('a seed', decode(revealCodec, payload).seed, [bank, peer]);
    if (index === 1 && !this.#offers.has(`${peer} ${bank} ${attempt}`))
      report('limits', 'reveals a seed without an offer within the limits');
    const { book, exported } = this.offices[bank]!;
    const computed = payload.length === 32 && book.store.table<ComputedPair>('details').get(toHex(payload));
    if (!computed) return;
    end.offered.set(toHex(payload), exported);
    if (
      Object.values(computed.outcome.rows)
        .flat()
        .some((values) => amountOf({ values }) % 2n !== 0n)
    )
      report('binding', 'accepts rows that were changed');
  }

  #onResult(bank: number, peer: number, end: End, pair: CoSignedPair): void {
    const { result, outcome } = pair;
    const report = (guarantee: string, what: string) =>
      this.violations.add(`${guarantee}: in period ${result.period} with ${peer}, bank ${bank} ${what}`);
    const { book, exported } = this.offices[bank]!;
    const digest = toHex(pairResultDigest(result));
    markReported(book, [pair]);
    this.results.push(pair);
    this.privacy.addSecret('a key', pair.bodyKey, [bank, peer]);
    if ((result.parent && toHex(result.parent)) !== (end.digests.at(-1) ?? null))
      report('chain', 'names another parent');
    end.digests.push(digest);
    if (!end.days.has(result.days[outcome.side]))
      report('day', 'signs as its own a day on which it did not read');
    if (Math.abs(result.days.first - result.days.second) > 14) report('day', 'signs a day far from its own');

    const standing = [...book.pairWith(outcome.counterparty).matches.values()];
    const offered = end.offered.get(digest)!;
    const ours = standing.flatMap((match) => match.ours);
    this.hasLateResult ||= offered !== exported;
    if (new Set(ours.map(({ id }) => id)).size < ours.length) report('once', 'has a row in two matches');
    if (!ours.every((row) => isSame(row, offered.get(row.id))))
      report('standing', 'keeps the match of a changed row');
    const key = `${result.first} ${result.second} ${result.period}`;
    const state = `${digest} ${standing.map((each) => `${each.period}/${each.leaf} ${each.theirs[0]![FIELD.currency]}`)}`;
    if ((this.#periods.get(key) ?? state) !== state)
      report('agreement', 'has another result or other matches');
    this.#periods.set(key, state);
    for (const currency of ['EUR', 'USD']) {
      const own = totalOf(
        ours.map(({ values }) => values),
        currency,
      );
      const other = totalOf(
        standing.flatMap(({ theirs }) => theirs),
        currency,
      );
      const agreed = outcome.agreed.find((each) => each.currency === currency) ?? { ours: 0n, theirs: 0n };
      if (`${[agreed.ours, agreed.theirs]}` !== `${outcome.side === 'first' ? [own, other] : [-other, -own]}`)
        report('balance', 'signs a balance that is not that of the standing matches');
    }
    for (const fault of faultsOfBook(this.offices[bank]!, outcome.counterparty)) report('book', fault);
  }
}

/** Requires that the live rows are exactly the matched, open, offset and written-off ones, and that the totals say so. */
function* faultsOfBook({ book, exported }: BackOffice, counterparty: string): Generator<string> {
  const pair = book.pairWith(counterparty);
  const live = [...exported.values()].filter((row) => row.counterparty === counterparty);
  const ending = pair.withdrawals().map((name) => pair.match(name)!);
  const closed = [
    ...[...pair.matches.values()].filter((match) => !ending.includes(match)),
    ...pair.clearings.values(),
  ];
  const held = [...pair.open.values(), ...closed.flatMap(({ ours }) => ours)];
  const ids = new Set(held.map(({ id }) => id));
  if (ids.size < held.length) yield 'has a row twice';
  if (!held.every((row) => isSame(row, exported.get(row.id)))) yield 'has a row that is not live';
  if (
    !live.every((row) => ids.has(row.id) || ending.some(({ ours }) => ours.some((each) => isSame(row, each))))
  )
    yield 'has lost a row';
  for (const { currency, book: total, outdated } of pair.balances())
    if (
      total - outdated !==
      totalOf(
        live.map(({ values }) => values),
        currency!,
      )
    )
      yield 'has another total than its ledger';
}
