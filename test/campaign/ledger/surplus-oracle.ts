// Says when one bank's ledger has more open entries for a key than the raw cells have differences.
import type { LedgerBreak } from '../../../src/node/index.js';
import { UNRESOLVED } from './oracle.js';
import { MISSING, type Scenario } from './scenario.js';

/** The situations in which a surplus entry is most likely. */
export const CORRECTION_BESIDE_LACK = 'a correction of a row that another bank still lacks';
export const OUTAGE_BESIDE_BREAK = 'a lasting break of another bank while a third is away';

/** The raw facts of one key in one epoch. */
export interface KeyEpoch {
  readonly epoch: number;
  /** The cell of each input. */
  readonly cells: ReadonlyMap<string, string>;
  /** The banks that were no inputs, or had an empty export. */
  readonly away: readonly string[];
  /** The sealed value, {@link UNRESOLVED} or {@link MISSING}. */
  readonly sealed: string;
}

/** The epochs for which a ledger surely follows a break. It may keep an older one for good. */
const EPOCHS_FOLLOWED = 6;

export class SurplusOracle {
  /** The situations that it has judged. */
  readonly situations = new Set<string>();
  /** The banks that have differed since all banks last held the row alike. */
  readonly #involved = new Set<string>();
  /** The involved banks that have differed by more than the lack of a sealed row. */
  readonly #everWrong = new Set<string>();
  /** The involved banks that have not held the sealed value since, together with enough others to leave no doubt. */
  readonly #unproven = new Set<string>();
  #involvedSince = 0;
  #isOverdue = false;
  #last: (KeyEpoch & { readonly wrong: readonly string[] }) | null = null;
  /** Whether the last epoch shows what has become of every earlier difference. */
  #isAllVisible = false;
  #mustHaveCleared = false;

  constructor(
    private readonly absence: Scenario['absence'],
    private readonly banks: readonly string[],
    private readonly reader: string,
  ) {}

  /** Takes an epoch whose breaks the bank has. */
  add(now: KeyEpoch): void {
    const { epoch, cells, away, sealed } = now;
    const inputs = [...cells.keys()];
    const holders = inputs.filter((bank) => cells.get(bank) !== MISSING);
    const right = holders.filter((bank) => cells.get(bank) === sealed);
    const wrong = holders.filter((bank) => !right.includes(bank));
    const isLackWrong = this.absence === 'vote' && 2 * holders.length >= inputs.length;
    const lacking = isLackWrong ? inputs.filter((bank) => !holders.includes(bank)) : [];
    const differing = [...wrong, ...lacking];

    if (this.#involved.size === 0) this.#involvedSince = epoch;
    this.#isOverdue ||= epoch - this.#involvedSince > EPOCHS_FOLLOWED;
    const isBeyondDoubt =
      this.absence === 'vote' ? 2 * right.length > this.banks.length : holders.length === this.banks.length;
    if (isBeyondDoubt) for (const bank of right) this.#unproven.delete(bank);
    for (const bank of differing) {
      this.#involved.add(bank);
      this.#unproven.add(bank);
      if (wrong.includes(bank) || sealed === MISSING) this.#everWrong.add(bank);
    }

    this.#isAllVisible =
      !this.#isOverdue &&
      (sealed !== MISSING || holders.includes(this.reader)) &&
      !away.some((bank) => this.#involved.has(bank)) &&
      [...this.#unproven].every((bank) => differing.includes(bank));
    const before = this.#last;
    const wasWrong = before && ![MISSING, UNRESOLVED].includes(before.sealed) ? before.wrong : [];
    this.#mustHaveCleared =
      this.#isAllVisible &&
      wasWrong.length > 0 &&
      lacking.length > 0 &&
      !differing.some((bank) => this.#everWrong.has(bank));
    const hasLasted = wasWrong.some((bank) => bank !== this.reader && wrong.includes(bank));
    if (this.#mustHaveCleared) this.situations.add(CORRECTION_BESIDE_LACK);
    if (this.#isAllVisible && hasLasted && away.length > 0) this.situations.add(OUTAGE_BESIDE_BREAK);

    if (right.length === this.banks.length) {
      this.#involved.clear();
      this.#everWrong.clear();
    }
    this.#last = { ...now, wrong };
  }

  /** Yields what is wrong with the key's entries in the ledger. */
  *judge(entries: readonly LedgerBreak[]): Generator<string> {
    if (!this.#last || !this.#isAllVisible) return;
    const { epoch, cells } = this.#last;
    if (this.#mustHaveCleared && !entries.some(({ status }) => status === 'cleared'))
      yield 'false alarm: a value is corrected while another bank lacks the row, but not cleared';

    for (const { field, last, sides } of entries.filter(({ status }) => status === 'open')) {
      if (last < epoch) yield `false alarm: ${field} of epoch ${last} is open beside the present differences`;
      for (const { banks, value } of sides) {
        const changed = banks.filter((bank) => value !== null && cells.get(bank) !== value);
        if (changed.length > 0) yield `false alarm: ${field} is open with an old value of ${changed}`;
      }
    }
  }
}
