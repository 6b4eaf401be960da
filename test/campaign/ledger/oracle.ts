// Says what one bank's ledger must show for each key and each missed epoch. It knows the raw cells and the sealed values, but no break.
import type { LedgerBreak } from '../../../src/node/index.js';
import { MISSING, type Scenario } from './scenario.js';

/** The value of a row whose field is unresolved. */
export const UNRESOLVED = '?';

/** The epochs after a difference within which a correction surely clears its break. */
const EPOCHS_TO_CORRECT = 6;

/**
 * Yields what is wrong with the epochs that a bank's ledger lists as missed.
 * @param outages the bank's character in {@link Scenario.outages} for each epoch so far
 * @param worked the key that each entry had when somebody last worked on it, by its id
 */
export function* judgeMissedEpochs(
  outages: readonly string[],
  isMasterTable: boolean,
  entries: readonly LedgerBreak[],
  worked: ReadonlyMap<string, string>,
): Generator<string> {
  const isSeen = (outage: string) => outage === '.' || outage === 'e';
  const gaps = entries.filter(({ key }) => key.startsWith('epoch'));
  for (const { key, last, proposer } of gaps) {
    const next = gaps.find(({ first }) => first === last + 1);
    if (next && !proposer && !worked.has(next.id)) yield `twice: one gap is listed as ${key} and ${next.key}`;
  }
  for (const { id, key, status } of gaps) {
    if (status === 'resolved' && worked.get(id) !== key) yield `vanished: nobody has resolved all of ${key}`;
  }
  for (const [epoch, outage] of outages.entries()) {
    const isComparedLater = isMasterTable && outages.slice(epoch).some(isSeen);
    const mustBeListed = !isSeen(outage) && !isComparedLater;
    const covering = gaps.filter(({ first, last }) => first <= epoch && epoch <= last);
    const isListed = covering.some(({ isCurrent, status }) => isCurrent || status === 'resolved');
    if (covering.length > 1) yield `twice: ${covering.length} entries list epoch ${epoch}`;
    if (mustBeListed && !isListed)
      yield `vanished: the bank lacks the breaks of epoch ${epoch}, and does not list it`;
    if (isListed && !mustBeListed) yield `false alarm: it lists epoch ${epoch} as missed`;
  }
}

export class KeyOracle {
  /** The banks that this bank saw differ, and that have corrected nothing since. */
  readonly #uncorrected = new Set<string>();
  /** The banks that differed, and have not been beyond all doubt since. They include the uncorrected ones. */
  readonly #doubtful = new Set<string>();
  /** The doubtful banks that have done nothing but keep an agreed row for too long. */
  readonly #late = new Set<string>();
  #sealed = MISSING;
  /** Whether all banks were inputs of the last epoch, and none of them differed. */
  #isQuiet = true;
  #mustBeOpen = false;
  #hasDiffered = false;
  /** The last epoch that began without a doubtful bank. */
  #doubtfulSince = 0;
  /** Whether a correction may have come too late to clear the break. */
  #isOverdue = false;
  /** The banks that differed in the last epoch. While an uncorrected one is away, it keeps those that have been away ever since. */
  #lastDiffering: readonly string[] = [];

  constructor(
    private readonly scenario: Scenario,
    private readonly banks: readonly string[],
    private readonly reader: string,
  ) {}

  /**
   * Takes an epoch whose breaks the bank has.
   * @param cells the cell of each input
   * @param sealed the sealed value, {@link UNRESOLVED} or {@link MISSING}
   */
  add(epoch: number, cells: ReadonlyMap<string, string>, sealed: string): void {
    const { absence, masterTable } = this.scenario;
    if (this.#doubtful.size === 0) this.#doubtfulSince = epoch;
    this.#isOverdue ||= epoch - this.#doubtfulSince > EPOCHS_TO_CORRECT;
    const inputs = [...cells.keys()];
    const holders = inputs.filter((bank) => cells.get(bank) !== MISSING);
    const isLackWrong = absence === 'vote' && 2 * holders.length >= inputs.length;
    const differing = inputs.filter((bank) =>
      holders.includes(bank) ? cells.get(bank) !== sealed : isLackWrong,
    );
    this.#hasDiffered ||= differing.includes(this.reader);
    const isKnown = sealed !== MISSING || holders.includes(this.reader);
    const isFewHolders = holders.length <= (absence === 'vote' ? (inputs.length - 1) / 2 : 1);
    this.#isQuiet = differing.length === 0 && inputs.length === this.banks.length;
    if (sealed !== MISSING || !isFewHolders) this.#late.clear();
    for (const bank of inputs) {
      const isHolder = holders.includes(bank);
      if (differing.includes(bank)) {
        const hasKeptRow = isHolder && sealed === MISSING && cells.get(bank) === this.#sealed;
        if (hasKeptRow && isFewHolders && isKnown && !this.#doubtful.has(bank)) this.#late.add(bank);
        // A bank that goes on holding a row that nobody seals has made no new mistake.
        const isNew = sealed !== MISSING || !this.#doubtful.has(bank);
        if (isKnown && isNew && !(hasKeptRow && isFewHolders)) this.#uncorrected.add(bank);
        this.#doubtful.add(bank);
      } else if (isHolder ? holders.length > 1 : masterTable) {
        this.#uncorrected.delete(bank);
        if (holders.length === this.banks.length) this.#doubtful.delete(bank);
      }
    }
    if (this.#isQuiet && holders.length === 0)
      for (const bank of masterTable ? inputs : this.#late) this.#doubtful.delete(bank);
    if (holders.length === 0) this.#late.clear();
    const isAwaited = [...this.#uncorrected].some(
      (bank) => !cells.has(bank) && this.#lastDiffering.includes(bank),
    );
    this.#mustBeOpen = (isKnown && differing.length > 0) || (this.#mustBeOpen && isAwaited);
    this.#lastDiffering = isAwaited ? this.#lastDiffering.filter((bank) => !cells.has(bank)) : differing;
    this.#sealed = sealed;
  }

  /** Takes the sealed value of an epoch whose rows the bank has fetched. It lacks the breaks, and must list the epoch as missed. */
  addFetched(sealed: string): void {
    this.#sealed = sealed;
  }

  /** Yields what is wrong with the key's entries in the ledger. */
  *judge(entries: readonly LedgerBreak[]): Generator<string> {
    const isOpen = entries.some(({ status }) => status === 'open');
    const isCleared = entries.every(({ status }) => status === 'cleared');
    const isListed = entries.some(({ isCurrent }) => isCurrent);
    if (this.#uncorrected.size > 0 && isCleared)
      yield `vanished: it is cleared without a correction by ${[...this.#uncorrected]}`;
    if (this.#uncorrected.has(this.reader) && !isListed)
      yield 'vanished: the bank that differed does not list it';
    if (this.#mustBeOpen && !isOpen) yield 'vanished: it is not open';
    if (!this.#isQuiet) return;
    if (isOpen) yield 'false alarm: it is open although no bank differs or is away';
    if (this.#isOverdue && this.#hasDiffered) return;
    if (!this.#doubtful.has(this.reader) && isListed) yield 'false alarm: a bank that is right lists it';
    if (!this.#isOverdue && this.#doubtful.size === 0 && !isCleared)
      yield 'false alarm: it is corrected, but not cleared';
  }
}
