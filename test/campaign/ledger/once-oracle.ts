// Says when one bank's ledger lists a difference twice, or not at all. It knows the raw cells, but no form of a break.
import type { LedgerBreak } from '../../../src/node/index.js';
import { UNRESOLVED } from './oracle.js';
import { MISSING, type Scenario } from './scenario.js';
import type { KeyEpoch } from './surplus-oracle.js';

/** One bank's cell that has departed from the other banks' in consecutive epochs. */
interface Mistake {
  readonly bank: string;
  readonly kind: 'value' | 'row';
  /** Whether the reader has seen it lose against a sealed value. */
  isSeen: boolean;
}

/** Returns the entries that count. A superseded form is history, and so is a resolution that is off the list. */
const withoutHistory = (entries: readonly LedgerBreak[]): LedgerBreak[] =>
  entries.filter(({ status, isCurrent }) => status !== 'superseded' && (status !== 'resolved' || isCurrent));

const describe = (entries: readonly LedgerBreak[]): string =>
  entries.map(({ field, status }) => `${field} ${status}`).join(' and ') || 'nothing';

/** Returns whether an entry shows a bank as differing in this way. */
function shows({ field, sides }: LedgerBreak, { bank, kind }: Mistake): boolean {
  const holds = sides.find(({ banks }) => banks.includes(bank))?.holds;
  if (kind === 'value') return holds === 'other' || holds === 'hidden';
  return holds === 'none' && field.startsWith('(');
}

export class OnceOracle {
  readonly #mistakes: Mistake[] = [];
  /** The mistakes of the last epoch, by the bank, its cell and the cell that it should have had. */
  #lasting = new Map<string, Mistake>();
  /** Whether the right cell has always been the same value, so that each mistake is beyond doubt. */
  #isPlain = true;
  #right: string | undefined;

  constructor(private readonly absence: Scenario['absence']) {}

  /**
   * Takes an epoch whose breaks the bank has.
   * @param exported the cell in each bank's export, even if that bank was away
   */
  add({ cells, sealed }: KeyEpoch, exported: ReadonlyMap<string, string>): void {
    const all = [...exported.values()];
    const countOf = (cell: string) => all.filter((each) => each === cell).length;
    const right = all.find((cell) => all.every((other) => other === cell || countOf(other) < countOf(cell)));
    this.#right ??= right;
    this.#isPlain &&= right === this.#right && right !== undefined && right !== MISSING;
    const lasting = new Map<string, Mistake>();
    for (const [bank, cell] of exported) {
      if (cell === right) continue;
      const name = `${bank} ${cell} ${right}`;
      const kind = cell === MISSING ? 'row' : 'value';
      const mistake = this.#lasting.get(name) ?? { bank, kind, isSeen: false };
      if (!this.#lasting.has(name)) this.#mistakes.push(mistake);
      const isBreak = kind === 'value' || this.absence === 'vote';
      mistake.isSeen ||= isBreak && cells.has(bank) && sealed === right && sealed !== UNRESOLVED;
      lasting.set(name, mistake);
    }
    this.#lasting = lasting;
  }

  /** Yields what is wrong with the key's entries in the ledger. */
  *judge(entries: readonly LedgerBreak[]): Generator<string> {
    if (!this.#isPlain) return;
    const counted = withoutHistory(entries);
    if (counted.length > this.#mistakes.length)
      yield `twice: ${this.#mistakes.length} mistakes are listed as ${describe(counted)}`;
    for (const mistake of this.#mistakes.filter(({ isSeen }) => isSeen)) {
      // An entry shows only its last observation, which may be of another mistake of the same kind.
      if (this.#mistakes.some((other) => other !== mistake && other.kind === mistake.kind)) continue;
      // A bank that has replaced one mistake by another has corrected nothing, and is listed for the later one.
      const isReplaced = this.#mistakes.some((other) => other !== mistake && other.bank === mistake.bank);
      if (isReplaced && entries.some(({ isCurrent }) => isCurrent)) continue;
      const isShown = (entry: LedgerBreak) => entry.status !== 'superseded' && shows(entry, mistake);
      // An undecided row has one entry for all its mistakes.
      const isUndecided = entries.some(
        (entry) => entry.status !== 'superseded' && entry.class !== 'divergent',
      );
      if (!entries.some(isShown) && !isUndecided)
        yield `vanished: the ${mistake.kind} of ${mistake.bank} is not among ${describe(entries)}`;
    }
  }
}

/** Yields how the entries of a key on which people have worked differ from those of an untouched key with the same cells. */
export function* judgeWork(
  worked: readonly LedgerBreak[],
  untouched: readonly LedgerBreak[],
): Generator<string> {
  const contrast = `${describe(worked)} with work, and ${describe(untouched)} without`;
  const cleared = (entries: readonly LedgerBreak[]) =>
    entries.filter(({ status }) => status === 'cleared').length;
  if (withoutHistory(worked).length > untouched.length) yield `twice: it has ${contrast}`;
  if (cleared(worked) !== cleared(untouched)) yield `cleared: it has ${contrast}`;
  const awaitsWork = ({ isCurrent }: LedgerBreak) => isCurrent;
  const isAttendedTo = ({ isCurrent, status }: LedgerBreak) => isCurrent || status === 'resolved';
  if (untouched.filter(awaitsWork).length > worked.filter(isAttendedTo).length)
    yield `vanished: it has ${contrast}`;
}
