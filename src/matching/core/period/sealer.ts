/** One bank's part in closing and sealing a period through the log. */

import { SignatureCollector } from '../../../crypto/bls/certificate.js';
import type { StateReader } from '../../../replication/core/operations/state-machine.js';
import { signStatement } from '../signing.js';
import type { RelayedStatement } from './machine.js';
import type { PeriodEffects, PeriodMessage } from './messages.js';
import { sealDigest } from './seal.js';
import { emptyHead, type Head, isClosed, type PeriodState } from './state.js';
import { type PeriodStatement, statementToSign } from './statement.js';
import type { MatchingBankOptions } from './types.js';

/**
 * Posts the bank's statement and `close`, and gathers the seal's signatures. It persists nothing: the log keeps the
 * first operation of each type, and all that a bank signs follows from its cut-off and from the log.
 */
export class Sealer {
  #head: Head;
  /** The statements that the log shows, by bank. */
  readonly #logged = new Map<number, PeriodStatement>();
  /** The first statement that each bank has relayed, this one included. Only the log verifies them. */
  readonly #relayed = new Map<number, RelayedStatement>();
  /** The first share of each bank, including those that arrive before this bank's replica shows the close. */
  readonly #shares = new Map<number, Uint8Array>();
  #collector: SignatureCollector | null = null;
  /** The number of banks to which this one sends its share. */
  #collectors = 1;
  #hasPostedClose = false;
  #hasPostedSeal = false;

  constructor(
    private readonly options: MatchingBankOptions & { readonly log: StateReader },
    private readonly layout: PeriodState,
    private readonly period: number,
    private readonly effects: PeriodEffects,
  ) {
    this.#head = emptyHead(period);
  }

  /** Whether the statements that count are final. */
  get isClosed(): boolean {
    return this.#collector !== null;
  }

  /** Returns a bank's statement, if the log shows it. */
  logged(bank: number): PeriodStatement | undefined {
    return this.#logged.get(bank);
  }

  /** Takes note of the log's head, which is in this period. */
  onHead(head: Head): void {
    const { manifest, suite, secrets, index, log } = this.options;
    this.#head = head;
    for (const bank of head.stated)
      if (!this.#logged.has(bank)) this.#logged.set(bank, this.layout.statement(log, bank)!);
    if (this.isClosed || !isClosed(head, manifest)) return;
    const statements = manifest.banks.map((_, bank) => this.#logged.get(bank) ?? null);
    const digest = sealDigest(manifest, this.period, statements);
    this.#collector = new SignatureCollector(suite.bls, manifest.keys, digest);
    this.#shares.set(
      index,
      secrets.use('bls', (key) => suite.bls.sign(key, digest)),
    );
    this.#sendShare();
    this.#collect();
  }

  onMessage(from: number, message: Extract<PeriodMessage, { type: 'relay' | 'share' }>): void {
    if (message.type === 'relay') {
      if (!this.#relayed.has(from)) this.#relayed.set(from, { ...message, bank: from });
    } else if (!this.#shares.has(from)) {
      this.#shares.set(from, message.signature);
      this.#collect();
    }
  }

  /** Posts this bank's statement, unless the log has it or is closed. */
  post(statement: PeriodStatement): void {
    if (this.isClosed || this.#logged.has(this.options.index)) return;
    this.effects.submit({ type: 'statement', period: this.period, statement });
  }

  /** Sends this bank's statement to all if the log lacks it, so that a leader cannot close the period without it. */
  relay(statement: PeriodStatement): void {
    const { manifest, index } = this.options;
    if (this.isClosed || this.#logged.has(index)) return;
    const signature =
      this.#relayed.get(index)?.signature ??
      signStatement(this.options, statementToSign(manifest.size, this.period, statement));
    this.#relayed.set(index, { bank: index, statement, signature });
    for (let to = 0; to < manifest.size; to++)
      if (to !== index) this.effects.send(to, { type: 'relay', statement, signature });
  }

  /** Posts `close` once, with the relayed statements that the log lacks. */
  close(): void {
    if (this.isClosed || this.#hasPostedClose || this.#head.closers.includes(this.options.index)) return;
    this.#hasPostedClose = true;
    const relayed = [...this.#relayed.values()].filter(({ bank }) => !this.#logged.has(bank));
    this.effects.submit({ type: 'close', period: this.period, relayed });
  }

  /** Sends the share to twice as many banks as before, because those may be faulty. */
  retry(): void {
    if (!this.isClosed) return;
    this.#collectors = Math.min(2 * this.#collectors, this.options.manifest.size);
    this.#sendShare();
  }

  /** The collectors rotate with the period, and banks without a statement come last, because they may be down. */
  #sendShare(): void {
    const { manifest, index } = this.options;
    const inTurn = manifest.banks.map((_, turn) => (this.period + turn) % manifest.size);
    inTurn.sort((a, b) => Number(this.#logged.has(b)) - Number(this.#logged.has(a)));
    const signature = this.#shares.get(index)!;
    for (const to of inTurn.slice(0, this.#collectors))
      if (to !== index) this.effects.send(to, { type: 'share', signature });
  }

  #collect(): void {
    if (!this.#collector || this.#hasPostedSeal) return;
    for (const [bank, signature] of this.#shares) this.#collector.add(bank, signature);
    const certificate = this.#collector.aggregate(this.options.manifest.quorum);
    if (!certificate) return;
    this.#hasPostedSeal = true;
    this.effects.submit({ type: 'seal', period: this.period, certificate });
  }
}
