import { toHex } from '../../../crypto/encoding/bytes.js';
import { add, ORDER, verify } from '../../../crypto/sharing/pedersen.js';
import type { Dataset } from '../../../data/records/dataset.js';
import { columnStatistics } from '../../../data/records/statistics.js';
import type { Draft } from '../../../protocol/drafts/draft.js';
import type { Seal } from '../../../protocol/seal/seal.js';
import type { Message } from '../../../protocol/wire/messages.js';
import type { Alarm, OracleFacts } from '../facts/oracle-facts.js';

/**
 * Watches totals of column statistics over all epochs: that an honest bank's figures leave it hidden and in one way an epoch,
 * that totals are over enough banks and open their commitments, and that liars cannot cost one epoch after the other its totals.
 */
export class TotalsWatch {
  #datasets: readonly Dataset[] = [];
  /** By bank, how its figures have left it in this epoch. */
  readonly #given = new Map<number, string>();
  /** Every mask that a bank has used. */
  readonly #masks = new Set<string>();
  /** Drafts of this epoch that have totals, by the digests (hex) of these and of their Commitments. */
  readonly #drafts = new Map<string, Draft[]>();
  #lost = false;

  constructor(
    private readonly facts: OracleFacts,
    private readonly alarm: Alarm,
  ) {}

  beginEpoch(datasets: readonly Dataset[]): void {
    this.#datasets = datasets;
    this.#given.clear();
    this.#drafts.clear();
  }

  /** A message of this epoch, of any bank, as it is sent. */
  onMessage(from: number, message: Message): void {
    if (message.type === 'draft' && message.draft.totals.length > 0) {
      const name = nameOf(message.draft);
      this.#drafts.set(name, [...(this.#drafts.get(name) ?? []), message.draft]);
    }
    if (!this.facts.honest.includes(from)) return;
    if (message.type === 'slices' && message.envelope.share) this.#note(from, 'shared');
    if (message.type !== 'commitment' || message.masked.length === 0) return;
    if (!this.#given.has(from)) this.#onMasked(from, message.masked);
    this.#note(from, message.masked.join());
  }

  /** The epoch has ended, with this seal. */
  judge(seal: Seal): void {
    const { faults, timely, honest, ids } = this.facts;
    const { masked, inputs } = seal.header;
    const banks = masked?.banks ?? seal.agreed.summed;
    if (banks.length > 0 && banks.length < faults + 3)
      this.alarm('confidentiality', `totals over ${banks.length} banks tell what one of them has`);
    if (masked && this.#lost) this.alarm('totals', 'masks again, in the epoch after they had failed');
    this.#lost = masked?.banks.length === 0;
    if (this.#lost && timely && honest.length === ids.length && inputs.length === ids.length)
      this.alarm('totals', 'the masks of honest banks did not add up');
    if (masked && this.#drafts.get(nameOf(seal))?.some((draft) => areTrue(draft, banks)) === false)
      this.alarm('result', 'the totals are not what the banks committed to');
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

const nameOf = ({ header: { masked, commitments } }: Pick<Draft, 'header'>): string =>
  `${masked && toHex(masked.digest)}/${toHex(commitments)}`;

function areTrue({ commitments, totals }: Draft, banks: readonly number[]): boolean {
  const points = commitments.filter(({ bank }) => banks.includes(bank)).map(({ statistics }) => statistics);
  try {
    return verify(
      points.reduce((sum, point) => add(sum, point)),
      totals.slice(0, -1),
      totals.at(-1)!,
    );
  } catch {
    return false; // a liar's copy, with what are no commitments
  }
}
