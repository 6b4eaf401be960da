// The scenarios of the campaign `ledger`: up to eleven exports of a daily table or a master table, with mistakes and outages.
import { Random } from '../../../src/virtual/random.js';

/** The cell of a bank that lacks the row. */
export const MISSING = '-';

export interface Scenario {
  readonly absence: 'vote' | 'abstain';
  readonly profile: 'shared' | 'guarded' | 'private';
  readonly masterTable: boolean;
  /**
   * One word for each epoch, with one character for each bank: `.` if it works, `d` if it is down, `u` if a row is unreadable,
   * `e` if its export is empty, `r` if it works but is then restored from a backup that lacks this epoch, and `a` if it
   * abstains after that restore.
   */
  readonly outages: string;
  /** The history of each key, in the same form. A character is the bank's value, or {@link MISSING}. */
  readonly keys: readonly string[];
  /** The seed of the actions that people sign on the twins of the last keys, and on missed epochs. */
  readonly work?: number;
}

const KEYS = 40;
const CORRECTED_KEYS = 3;
const PLAIN_KEYS = 8;

/** Returns the business day that each epoch exports. Now and then, the banks reconcile an earlier day again. */
function drawDays(random: Random): number[] {
  // Only in the longer scenarios can a break outlive the epochs in which nodes look for its correction.
  const epochs = random.pick([5, 7, 11]);
  const days = [0];
  while (days.length < epochs) days.push(random.chance(0.4) ? random.pick(days) : days.length);
  return days;
}

/** Returns the true value of a key of a master table in each epoch. */
function drawLife(random: Random, epochs: number): string[] {
  const life = [random.pick(['x', 'x', MISSING])];
  while (life.length < epochs)
    life.push(random.chance(0.3) ? random.pick(['x', 'w', MISSING]) : life.at(-1)!);
  return life;
}

/** Returns one bank's cells. It makes mistakes, keeps them for a while, and is sometimes an epoch behind. */
function drawCells(
  random: Random,
  truth: readonly string[],
  isExported: (epoch: number) => boolean,
): string[] {
  let mistake: string | null = null;
  return truth.map((value, epoch) => {
    if (random.chance(0.5)) mistake = random.pick(['y', 'z', MISSING, null, null]);
    if (epoch > 0 && random.chance(0.15)) return truth[epoch - 1]!;
    return isExported(epoch) ? (mistake ?? value) : MISSING;
  });
}

/** Returns the history of a key that one bank lacks throughout, and in which another corrects a wrong value. */
function drawCorrection(random: Random, banks: readonly number[], epochs: number): string {
  const [lacking, wrong] = random.shuffle([...banks]);
  const correctedIn = random.pick([1, 2, 3, 4]);
  const cellOf = (bank: number, epoch: number) => {
    if (bank === lacking) return MISSING;
    return bank === wrong && epoch < correctedIn ? 'y' : 'x';
  };
  return Array.from({ length: epochs }, (_, epoch) => banks.map((bank) => cellOf(bank, epoch)).join('')).join(
    ' ',
  );
}

/** Returns the history of a lasting row, in which one bank has a wrong value for a while, or one lacks it, or both. */
function drawPlainMistakes(random: Random, banks: readonly number[], epochs: number): string {
  const cells = Array.from({ length: epochs }, () => banks.map(() => 'x'));
  const careless = random.shuffle([...banks]);
  for (const [i, cell] of random.pick([['y'], [MISSING], ['y', MISSING], ['y', MISSING]]).entries()) {
    const first = random.pick([0, 0, 1, 2]);
    for (const row of cells.slice(first, first + random.pick([1, 2, 3, 4]))) row[careless[i]!] = cell;
  }
  return cells.map((row) => row.join('')).join(' ');
}

/** Lets one bank lose an epoch by a restore. It then abstains for three epochs, in which no other bank is away. */
function addRestore(random: Random, outages: string[]): void {
  const banks = outages[0]!.length;
  const bank = random.pick([...Array(banks).keys()]);
  const cells = ['.', 'r', 'a', 'a', 'a'];
  const first = random.pick([...Array(outages.length - cells.length + 1).keys()]);
  for (const [i, cell] of cells.entries())
    outages[first + i] = `${'.'.repeat(bank)}${cell}`.padEnd(banks, '.');
}

export function drawScenario(seed: number): Scenario {
  const random = new Random(`ledger ${seed}`);
  const banks = [...Array(random.pick([2, 3, 4, 4, 6])).keys()];
  const masterTable = random.chance(0.5);
  const days = drawDays(random);
  const keys = Array.from({ length: KEYS }, () => {
    const booked = random.pick(days);
    const isExported = (epoch: number) => masterTable || days[epoch] === booked;
    const value = random.chance(0.2) ? MISSING : 'x';
    const truth = masterTable
      ? drawLife(random, days.length)
      : days.map((day) => (day === booked ? value : MISSING));
    const careless = [random.pick(banks), ...banks.filter(() => random.chance(0.15))];
    const cells = banks.map((bank) =>
      careless.includes(bank) ? drawCells(random, truth, isExported) : truth,
    );
    return days.map((_, epoch) => cells.map((own) => own[epoch]).join('')).join(' ');
  });
  const outages = days.map(() => {
    const spare = banks.length === 6 ? 2 : Number(banks.length > 2);
    const away = random
      .shuffle(banks)
      .slice(0, spare)
      .filter(() => random.chance(0.5));
    return banks.map((bank) => (away.includes(bank) ? random.pick(['d', 'u', 'e']) : '.')).join('');
  });
  // Chance alone seldom gives two banks these two mistakes in one row.
  const corrections = new Random(`ledger corrections ${seed}`);
  for (let i = 0; i < CORRECTED_KEYS; i++) keys.push(drawCorrection(corrections, banks, days.length));
  for (let i = 0; i < PLAIN_KEYS; i++) keys.push(drawPlainMistakes(corrections, banks, days.length));
  const restores = new Random(`ledger restore ${seed}`);
  if (banks.length > 3 && restores.chance(0.5)) addRestore(restores, outages);
  return {
    absence: random.pick(['vote', 'abstain'] as const),
    profile: banks.length > 3 && random.chance(0.3) ? 'guarded' : 'shared',
    masterTable,
    outages: outages.join(' '),
    keys,
    work: seed,
  };
}

export function* smallerScenarios(scenario: Scenario): Generator<Scenario> {
  const { keys } = scenario;
  if (keys.length < 2) return;
  yield { ...scenario, keys: keys.slice(0, keys.length >> 1) };
  yield { ...scenario, keys: keys.slice(keys.length >> 1) };
}
