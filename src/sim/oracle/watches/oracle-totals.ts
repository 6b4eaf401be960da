import { toHex } from '../../../crypto/encoding/bytes.js';
import { add, ORDER, verify } from '../../../crypto/sharing/pedersen.js';
import type { Dataset } from '../../../data/records/dataset.js';
import { columnStatistics } from '../../../data/records/statistics.js';
import { statisticsTag } from '../../../protocol/consortium/masking.js';
import type { Draft } from '../../../protocol/drafts/draft.js';
import { commitmentsDigest } from '../../../protocol/drafts/draft.js';
import type { Seal } from '../../../protocol/seal/seal.js';
import type { Output } from '../../../protocol/wire/effects.js';
import type { Message } from '../../../protocol/wire/messages.js';
import type { TotalsMessage } from '../../../protocol/wire/settling-messages.js';
import type { Alarm, OracleFacts } from '../facts/oracle-facts.js';

/**
 * Watches totals of column statistics over all epochs: that an honest bank's figures leave it hidden, after agreement and for one
 * sum an epoch; that totals are over enough banks and open their commitments; and that an honest leader answers a loss by sharing.
 */
export class TotalsWatch {
  #datasets: readonly Dataset[] = [];
  /** By bank, how its figures have left it for a sum in this epoch. */
  readonly #given = new Map<number, string>();
  /** Every mask that a bank has used. */
  readonly #masks = new Set<string>();
  /** The Commitments in this epoch's drafts of masks, by their digest (hex). */
  readonly #commitments = new Map<string, Draft['commitments']>();
  /** All sums that anybody has told in this epoch. */
  readonly #told = new Map<string, TotalsMessage>();
  /** Honest banks that ended an epoch of masks without totals: this one, and the one before. */
  #lacking = new Set<number>();
  #lacked = new Set<number>();
  /** Totals that honest banks ended with. Judged last: a leader may end in the step in which it tells them. */
  readonly #taken = new Map<string, readonly bigint[]>();

  constructor(
    private readonly facts: OracleFacts,
    private readonly alarm: Alarm,
  ) {}

  beginEpoch(datasets: readonly Dataset[]): void {
    this.#datasets = datasets;
    for (const kept of [this.#given, this.#commitments, this.#told, this.#taken]) kept.clear();
    [this.#lacked, this.#lacking] = [this.#lacking, new Set()];
  }

  /**
   * A message of this epoch, of any bank, as it is sent.
   * @param agreed whether its sender has the commit certificate
   */
  onMessage(from: number, message: Message, agreed: boolean): void {
    if (message.type === 'totals')
      this.#told.set([...message.points.map(toHex), ...message.scalars].join(), message);
    if (message.type === 'draft' && message.draft.header.summing !== 'dealt') {
      const { commitments } = message.draft;
      this.#commitments.set(toHex(commitmentsDigest(commitments)), commitments);
      if (this.facts.timely && this.#lacked.has(from) && message.draft.header.summing === 'masked')
        this.alarm('totals', 'masks again and again: a leader does not say that they failed');
    }
    if (!this.facts.honest.includes(from)) return;
    if (message.type === 'slices' && message.envelope.share) this.#note(from, 'shared');
    if (message.type !== 'summand') return;
    if (
      [...this.#commitments.values()].some((all) =>
        all.some(({ bank, statistics }) => bank === from && toHex(statistics) === toHex(message.point)),
      )
    )
      this.alarm('totals', 'liars saw a statistics commitment before they made their own');
    if (!agreed) this.alarm('confidentiality', `${this.facts.ids[from]} gives its figures before agreement`);
    if (!this.#given.has(from)) this.#onMasked(from, message.scalars);
    this.#note(from, message.scalars.join());
  }

  /** An honest bank has ended this epoch. */
  onSealed(bank: number, { seal: { header }, statistics }: Extract<Output, { type: 'sealed' }>): void {
    if (statistics === undefined || header.summing === 'dealt') return;
    const { faults, timely, honest, ids } = this.facts;
    if (!statistics) {
      if (header.inputs.length < faults + 3) return;
      this.#lacking.add(bank);
      if (timely && honest.length === ids.length)
        this.alarm('totals', 'the masks of honest banks did not add up');
      return;
    }
    const totals = statistics.totals.map((total) => (total + ORDER) % ORDER);
    this.#taken.set(totals.join(), totals);
  }

  /** The epoch has ended, with this seal. */
  judge({ header, agreed }: Seal): void {
    const commitments = this.#commitments.get(toHex(header.commitments));
    for (const totals of this.#taken.values())
      if (commitments && ![...this.#told.values()].some((told) => areTrue(commitments, totals, told)))
        this.alarm('result', 'the totals are not what the banks committed to');
    const banks = header.summing !== 'dealt' && this.#given.size > 0 ? header.inputs : agreed.summed;
    if (banks.length > 0 && banks.length < this.facts.faults + 3)
      this.alarm('confidentiality', `totals over ${banks.length} banks tell what one of them has`);
  }

  #note(bank: number, how: string): void {
    if ((this.#given.get(bank) ?? how) !== how)
      this.alarm('confidentiality', `${this.facts.ids[bank]} gives its figures for two totals`);
    this.#given.set(bank, how);
  }

  #onMasked(bank: number, masked: readonly bigint[]): void {
    for (const [i, figure] of columnStatistics(this.#datasets[bank]!).entries()) {
      const mask = (masked[i]! - figure + ORDER) % ORDER;
      if (mask === 0n || this.#masks.has(`${bank}/${mask}`))
        this.alarm('confidentiality', `${this.facts.ids[bank]} hides a figure under no mask, or a used one`);
      this.#masks.add(`${bank}/${mask}`);
    }
  }
}

function areTrue(
  commitments: Draft['commitments'],
  totals: readonly bigint[],
  { points, scalars }: TotalsMessage,
): boolean {
  const tags = commitments.map(({ bank }, i) => points[i] && toHex(statisticsTag(bank, points[i])));
  if (points.length !== tags.length || commitments.some(({ statistics }, i) => toHex(statistics) !== tags[i]))
    return false;
  try {
    return verify(
      points.reduce((sum, point) => add(sum, point)),
      totals,
      scalars.at(-1) ?? 0n,
    );
  } catch {
    return false; // a liar's commitment is no point
  }
}
