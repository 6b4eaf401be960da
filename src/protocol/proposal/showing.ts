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

/** What this bank does about a request for symbols: answers, says nothing, or refuses for a reason in a word. */
export type SketchResponse =
  /** `differences`: keys on which the leader's symbols differ from this bank's, at least. */
  | { readonly part: SketchPart; readonly differences: number }
  | { readonly refused: string | null; readonly suspected?: string };

/**
 * What a bank shows the leader of one view of its records: first symbols unasked, and more only for as many of the leader's
 * own, by which it sees itself how many the leader lacks. So a leader is shown what its difference from this bank takes and
 * no more, whatever it would like; of the difference that *it shows*, since nobody else knows what a leader holds.
 */
export class SketchResponder {
  readonly #decoder: SketchDecoder;
  /** Symbols that this bank has shown. */
  #sent: number;
  /** Those of them that the leader asked for. */
  #further = 0;
  #parts = 0;

  constructor(
    private readonly context: EpochContext,
    private readonly opened: VerifiedNewView,
  ) {
    const { manifest, own } = context;
    this.#decoder = new SketchDecoder(
      own.keyed(opened.sketchKey).sketch,
      symbolsForBound(differenceLimit(manifest)),
    );
    this.#sent = firstSymbols(context, leaderOf(context.chain, opened.view));
  }

  /**
   * The first symbols, which travel with the Commitment. Null where this bank may not sign them: before a restart it knew the
   * epoch before, and gave another number.
   */
  first(): SketchPart | null {
    const { wal } = this.context;
    const part = sketchPart(this.context, this.opened, 0, 0, this.#sent);
    const statement = sketchStatement(part);
    return wal.permits(statement) ? { ...part, signature: wal.sign(statement) } : null;
  }

  /** The leader's request for the next part, whose signature holds. Each part is given once. */
  answer({ part, symbols }: MessageOf<'sketch-request'>): SketchResponse {
    const { wal, chain, manifest } = this.context;
    const place = {
      type: 'sketch',
      epoch: chain.epoch,
      slot: { view: this.opened.view, index: part },
    } as const;
    // What was given before a restart is not given again: the parts before it are not here.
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
    const given = makeSketchPart(this.context, this.opened, part, this.#sent, lists ? 'list' : count);
    this.#sent += count;
    return { part: given, differences: minDifferingKeys(seen) };
  }
}
