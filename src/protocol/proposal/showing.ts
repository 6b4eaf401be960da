import { isConcordatError } from '../../crypto/encoding/error.js';
import { SketchDecoder } from '../../data/sketch/sketch-decoder.js';
import { symbolsForBound } from '../../data/sketch/sketch-estimate.js';
import { leaderOf } from '../config/chain.js';
import type { EpochContext } from '../context.js';
import type { MessageOf } from '../wire/messages.js';
import { sketchStatement } from '../wire/requests.js';
import type { SketchPart } from '../wire/view-messages.js';
import { differenceLimit } from './draft.js';
import { firstSymbols } from './first-symbols.js';
import { makeSketchPart, sketchPart } from './following.js';
import {
  furtherSymbols,
  MAX_PARTS,
  minDifferingKeys,
  observedDifference,
  shouldSendList,
} from './further-symbols.js';
import type { VerifiedNewView } from './opening.js';

/**
 * The reaction to a sketch request: the next part, or a refusal code, which is null if the request is ignored
 * silently.
 */
export type SketchResponse =
  /**
   * `differences` is a lower bound on the number of keys on which the leader's symbols differ from this
   * bank's.
   */
  | { readonly part: SketchPart; readonly differences: number }
  | { readonly refused: string | null; readonly suspected?: string };

/**
 * A follower's side of set reconciliation in one view. It sends the first symbols unasked. It sends more only
 * in exchange for as many of the leader's own, from which it computes how many the leader needs. A leader
 * thus gets no more than its claimed difference requires; {@link LeaderSketchAudit} checks that claim
 * afterwards.
 */
export class SketchResponder {
  readonly #decoder: SketchDecoder;
  /** The number of symbols that this bank has sent. */
  #sent: number;
  /** The number of those that were sent on request. */
  #further = 0;
  #parts = 0;

  constructor(
    private readonly context: EpochContext,
    private readonly newView: VerifiedNewView,
  ) {
    const { manifest, own } = context;
    this.#decoder = new SketchDecoder(
      own.keyed(newView.sketchKey).sketch,
      symbolsForBound(differenceLimit(manifest)),
    );
    this.#sent = firstSymbols(context, leaderOf(context.chain, newView.view));
  }

  /**
   * Returns the first symbols, which accompany the commitment. Returns null if the log forbids signing them:
   * before a restart, the bank may have known the previous epoch and sent a different number.
   */
  first(): SketchPart | null {
    const { wal } = this.context;
    const part = sketchPart(this.context, this.newView, 0, 0, this.#sent);
    const statement = sketchStatement(part);
    return wal.permits(statement) ? { ...part, signature: wal.sign(statement) } : null;
  }

  /** Answers a request for the next part, whose signature the caller has verified. Each part is sent once. */
  answer({ part, symbols }: MessageOf<'sketch-request'>): SketchResponse {
    const { wal, chain, manifest } = this.context;
    const place = {
      type: 'sketch',
      epoch: chain.epoch,
      slot: { view: this.newView.view, index: part },
    } as const;
    // A part that was sent before a restart is not sent again, because the state of the earlier parts is
    // lost.
    if (part > MAX_PARTS || part !== this.#parts + 1 || wal.signed(place)) return { refused: null };
    this.#parts = part;
    const decoder = this.#decoder;
    try {
      decoder.add(symbols);
    } catch (error) {
      if (!isConcordatError(error)) throw error;
      return { refused: 'symbols-invalid' };
    }
    if (decoder.received !== this.#sent) return { refused: 'symbols-invalid' };
    if (decoder.complete)
      return {
        refused: 'symbols-too-many',
        suspected: 'asked for symbols of a difference that it could list already',
      };
    const seen = observedDifference(decoder);
    const count = furtherSymbols(seen, differenceLimit(manifest));
    if (count === null)
      return {
        refused: 'symbols-too-many',
        suspected: 'asked for symbols of a difference that is larger than any that is drafted',
      };
    this.#further += count;
    const lists = shouldSendList(this.#further, this.context.own.dataset.size);
    if (lists) this.#parts = MAX_PARTS;
    const given = makeSketchPart(this.context, this.newView, part, this.#sent, lists ? 'list' : count);
    this.#sent += count;
    return { part: given, differences: minDifferingKeys(seen) };
  }
}
