import { equalBytes } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { addScalars } from '../../crypto/groups/polynomial.js';
import { SharingCommitments } from '../../crypto/sharing/verifiable-sharing.js';
import { type OpenedStatistics, scalarsToStatistics } from '../../data/records/statistics.js';
import { leaderOf } from '../consortium/chain.js';
import { areMasksDue, type Summing, statisticsTag } from '../consortium/masking.js';
import { statisticsWidth } from '../consortium/payload-size.js';
import type { EpochContext } from '../context/context.js';
import type { Draft } from '../drafts/draft.js';
import { leastSummed } from '../drafts/value.js';
import type { MessageOf } from '../wire/messages.js';
import type { SummandMessage, TotalsMessage } from '../wire/settling-messages.js';
import { maskedStatistics } from './masks.js';

/** Runs out when the totals of an epoch of masks are not waited for any more. */
export const TOTALS_TIMER = 'totals';
/** In Δ from a bank's decision: one until all have decided, one for their summands, one for the sum, and one to spare. */
const PATIENCE = 4;

/** Leader: what its draft says of statistics. That it had no totals in the epoch before, others take its word for. */
export function summingOf({ manifest, chain, journal }: EpochContext): Summing {
  if (!areMasksDue(manifest, chain)) return 'dealt';
  return journal.isUnsummed(chain.epoch - 1) ? 'masked-last' : 'masked';
}

/**
 * Totals under masks, in one epoch of one bank. Once the Commitments are agreed every input gives its summand to the leader of the
 * agreed draft, which tells all the sum. A bank ends with the one sum that opens these Commitments, or with none; which of the two
 * is not agreed, so that neither result nor seal nor chain depends on it.
 */
export class MaskedTotals {
  /** The first of each bank, unchecked: they may come before the decision. */
  readonly #heard = {
    summand: new Map<number, SummandMessage>(),
    totals: new Map<number, TotalsMessage>(),
  };
  /** The agreed draft, if it calls for masks. */
  #draft: Draft | null = null;
  #waiting = false;
  #added = false;
  #checked = false;
  #statistics: OpenedStatistics | null = null;

  constructor(private readonly context: EpochContext) {}

  /** Whether totals are due, and the epoch waits for them. */
  get waiting(): boolean {
    return this.#waiting;
  }

  /** Whether totals were due, and are not here. */
  get lost(): boolean {
    return this.#draft !== null && this.#statistics === null;
  }

  /** The totals, checked. */
  get statistics(): OpenedStatistics | null {
    return this.#statistics;
  }

  /** This draft has a commit certificate. */
  begin(draft: Draft): void {
    const { manifest, chain, courier, outbox, own } = this.context;
    const { summing, inputs, epoch, slot } = draft.header;
    if (summing === 'dealt' || inputs.length < leastSummed(manifest)) return;
    this.#draft = draft;
    this.#waiting = true;
    outbox.timer(TOTALS_TIMER, PATIENCE * manifest.parameters.delta);
    const scalars = maskedStatistics(this.context, draft);
    const point = own.statisticsCommitment('aggregate');
    if (scalars.length > 0)
      courier.send(leaderOf(chain, slot.view), { type: 'summand', epoch, point, scalars });
    this.#addUp(draft);
    this.#take(draft);
  }

  /** A summand or a sum, of whichever bank. */
  handle(from: number, message: MessageOf<'summand' | 'totals'>): void {
    if (this.#heard[message.type].has(from)) return;
    if (message.type === 'summand') this.#heard.summand.set(from, message);
    else this.#heard.totals.set(from, message);
    if (!this.#draft) return;
    if (message.type === 'summand') this.#addUp(this.#draft);
    else this.#take(this.#draft);
  }

  /** The totals are overdue. Nothing else is tried, but they are taken while the epoch lasts: no Δ bounds a leader's work on its result. */
  onTimer(): void {
    this.#waiting = false;
  }

  /** A wrong sum is told as well: every bank checks it, and then waits no longer. */
  #addUp(draft: Draft): void {
    const { inputs, epoch } = draft.header;
    const { summand } = this.#heard;
    if (this.#added || !inputs.every((bank) => summand.has(bank))) return;
    this.#added = true;
    const sum = Array.from({ length: statisticsWidth(this.context.manifest.schema) + 1 }, (_, i) =>
      inputs.reduce((total, bank) => addScalars(total, summand.get(bank)!.scalars[i] ?? 0n), 0n),
    );
    const told = { points: inputs.map((bank) => summand.get(bank)!.point), scalars: sum };
    this.context.courier.broadcast({ type: 'totals', epoch, ...told });
  }

  #take(draft: Draft): void {
    const { manifest, chain } = this.context;
    const told = this.#heard.totals.get(leaderOf(chain, draft.header.slot.view));
    if (!told || this.#checked) return;
    this.#checked = true;
    this.#waiting = false;
    if (!opens(this.context, draft, told)) return;
    const banks = draft.header.inputs.map((bank) => manifest.banks[bank]!.id);
    this.#statistics = { banks, totals: scalarsToStatistics(told.scalars.slice(0, -1)), each: null };
  }
}

/** Whether these scalars open the sum of the inputs' commitments; false where one is no point of the group. */
function opens(
  { manifest, suite: { dispersal } }: EpochContext,
  { commitments }: Draft,
  { points, scalars }: TotalsMessage,
): boolean {
  const width = statisticsWidth(manifest.schema);
  if (scalars.length !== width + 1 || points.length !== commitments.length) return false;
  if (
    !commitments.every(({ bank, statistics }, i) => equalBytes(statistics, statisticsTag(bank, points[i]!)))
  )
    return false;
  try {
    // A commitment is a sharing of degree 0.
    const sharings = points.map((point) => dispersal.statistics(1, width, [point]));
    return (dispersal.sum?.(sharings) ?? SharingCommitments.sum(sharings)).opens(scalars);
  } catch (error) {
    if (isConcordatError(error)) return false;
    throw error;
  }
}
