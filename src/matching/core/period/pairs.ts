/** The sessions of one bank with all others, in one period. */

import { RoundRobinQueue } from '../../../consortium/machine/round-robin-queue.js';
import { equalBytes } from '../../../crypto/encoding/bytes.js';
import { type CoSignedResult, pairResultDigest } from '../pair/result.js';
import { type CoSignedPair, PairSession, type PairStep } from '../pair/session.js';
import type { PairInput } from '../types.js';
import type { PeriodEffects } from './messages.js';
import { type PeriodStatement, statementTree } from './statement.js';
import type { MatchingBankOptions } from './types.js';

const NO_INPUT: PairInput = { rows: [], manual: [] };

/** The most messages of one peer that wait for its turn. Further ones are dropped, and the pair asks for them again. */
const MAX_WAITING = 8;
/** A peer's message is also dropped if it would wait behind more bytes than these. */
const MAX_WAITING_BYTES = 2 ** 24;

interface Pair {
  readonly session: PairSession;
  /** The messages that wait until the peer has begun, or null once it has. */
  held: Uint8Array[] | null;
  /** The size of the peer's messages that wait for its turn. */
  waitingBytes: number;
  adopted: CoSignedPair | null;
}

/** Runs a {@link PairSession} with every other bank, also with those that have no business with this one. */
export class PeriodPairs {
  readonly #pairs = new Map<number, Pair>();
  readonly #waiting = new RoundRobinQueue<{ readonly peer: number; readonly body: Uint8Array }>();

  /** @param previous the last confirmed result with each bank */
  constructor(
    private readonly options: MatchingBankOptions,
    period: number,
    previous: readonly (CoSignedResult | null)[],
    private readonly effects: PeriodEffects,
  ) {
    const { manifest, suite, index, secrets, limits } = options;
    const common = { manifest, suite, index, secrets, period, ...(limits && { limits }) };
    // Each bank serves its successor first, so that no bank is the last in everybody's turn.
    for (let turn = 1; turn < manifest.size; turn++) {
      const peer = (index + turn) % manifest.size;
      const session = new PairSession({
        ...common,
        counterparty: peer,
        previous: previous[peer]?.result.period ?? null,
      });
      this.#pairs.set(peer, { session, held: [], waitingBytes: 0, adopted: null });
    }
  }

  /** Starts all sessions in one step, so that a crash cannot make two of them use different exports. */
  start(inputs: ReadonlyMap<string, PairInput>): void {
    for (const [peer, { session }] of this.#pairs)
      this.#apply(peer, session.start(inputs.get(this.options.manifest.banks[peer]!.id) ?? NO_INPUT));
  }

  /** Resumes all sessions from their records, by peer. */
  restore(records: readonly (readonly Uint8Array[])[]): void {
    for (const [peer, { session }] of this.#pairs) this.#apply(peer, session.restore(records[peer]!));
  }

  /** Sends what was held back for a peer that has now begun. It would have dropped the messages before. */
  release(peer: number): void {
    const pair = this.#pairs.get(peer)!;
    const send = pair.held ?? [];
    pair.held = null;
    this.#apply(peer, { persist: [], send });
  }

  /**
   * Queues a message for the peer's turn. One message can take seconds of matching. If a host handled many in a row,
   * Byzantine banks with large books could make this bank seem silent to honest ones, or those to this bank.
   */
  receive(peer: number, body: Uint8Array): void {
    this.release(peer);
    const pair = this.#pairs.get(peer)!;
    if (this.#waiting.lengthOf(peer) >= MAX_WAITING || pair.waitingBytes > MAX_WAITING_BYTES) return;
    if (this.#waiting.isEmpty) this.effects.scheduleTurn();
    pair.waitingBytes += body.length;
    this.#waiting.add(peer, { peer, body });
  }

  /** Handles one message of the peer whose turn it is. */
  serve(): void {
    if (this.#waiting.isEmpty) return;
    const { peer, body } = this.#waiting.take();
    const pair = this.#pairs.get(peer)!;
    pair.waitingBytes -= body.length;
    if (!this.#waiting.isEmpty) this.effects.scheduleTurn();
    this.#apply(peer, pair.session.receive(body));
  }

  retry(): void {
    for (const [peer, { session, held }] of this.#pairs) if (!held) this.#apply(peer, session.retry());
  }

  session(peer: number): PairSession {
    return this.#pairs.get(peer)!.session;
  }

  /** Returns the result with a bank, once both have signed it. */
  coSigned(peer: number): CoSignedPair | null {
    const pair = this.#pairs.get(peer);
    return pair ? (pair.adopted ?? pair.session.coSigned) : null;
  }

  /** Takes the peer's missing signature from a verified result. Returns false unless this session has signed it. */
  adopt(peer: number, shown: CoSignedResult): boolean {
    const pair = this.#pairs.get(peer)!;
    const { signed } = pair.session;
    if (!signed || !equalBytes(pairResultDigest(signed.result), pairResultDigest(shown.result))) return false;
    pair.adopted = { ...signed, signatures: shown.signatures };
    return true;
  }

  #apply(peer: number, { persist, send }: PairStep): void {
    const { held } = this.#pairs.get(peer)!;
    for (const body of persist) this.effects.persist({ type: 'pair', peer, body });
    for (const body of send) {
      if (held) held.push(body);
      else this.effects.send(peer, { type: 'pair', body });
    }
  }
}

/** Returns the statement for a bank's co-signed results, which are listed by the index of the other bank. */
export function statementOf(results: readonly (CoSignedResult | null)[]): PeriodStatement {
  const digests = results.map((each) => each && pairResultDigest(each.result));
  return { pairs: [...digests.keys()].filter((peer) => digests[peer]), root: statementTree(digests).root };
}
