/** A row that some banks of a campaign of nodes cannot read, and the checks of what becomes of it. */

import type { EpochResult } from '../../../src/node/bank/types.js';
import { Random } from '../../../src/virtual/random.js';
import { NEWCOMER } from './recovery-operators.js';
import type { NodeScenario } from './scenario.js';
import type { Table } from './tables.js';

/** The row as it is when it can be read. */
export const FRAGILE_ROW = { k: -3, v: 3 } as const;
/** The cell that cannot be read. It must reach no other bank and no log. */
export const BAD_CELL = 'not-a-number';

/** In half of the scenarios, makes a row unreadable at one bank, at two or at all. */
export function withBadRows(scenario: NodeScenario): NodeScenario {
  const { seed, banks } = scenario;
  const random = new Random(seed).fork('bad rows');
  if (!random.chance(0.5)) return scenario;
  const shuffled = random.shuffle([...banks]);
  return {
    ...scenario,
    badRows: random.pick([shuffled.slice(0, 1), shuffled.slice(0, 2), [...banks, NEWCOMER]]),
  };
}

/** Returns whether the banks have corrected the row in a version of the table. It is bad in two of three. */
export const isCorrected = (version: number): boolean => version % 3 === 0;

/** Returns the rows that a bank's source adds to a version of its table. */
export function fragileRowsAt({ badRows }: NodeScenario, bank: string, version: number): Table {
  if (!badRows) return [];
  return [badRows.includes(bank) && !isCorrected(version) ? { ...FRAGILE_ROW, v: BAD_CELL } : FRAGILE_ROW];
}

/**
 * Returns what a result says wrongly about the row, or null.
 * @param versions the versions of the table that honest banks may have held in the epoch
 */
export async function badRowFault(
  { badRows = [], byzantine }: NodeScenario,
  result: EpochResult,
  versions: readonly number[],
): Promise<string | null> {
  if (result.state !== 'complete') return null;
  const honest = result.manifest.banks.map(({ id }) => id).filter((bank) => bank !== byzantine?.bank);
  const spoiling = versions.every(isCorrected) ? [] : honest.filter((bank) => badRows.includes(bank));
  const named = result.notCompared.filter(({ cause }) => cause === 'unreadable').map(({ bank }) => bank);
  const wronged = named.find((bank) => honest.includes(bank) && !spoiling.includes(bank));
  if (wronged) return `says that ${wronged} could not read a row`;
  if (spoiling.length === 0 || versions.some(isCorrected)) return null;

  if (result.isClean) return 'is clean although a row could not be read';
  if (spoiling.length < honest.length) return null;
  const rows = [...result.partialRows];
  for await (const row of result.rows) rows.push(row);
  return rows.some(({ k }) => Number(k) === FRAGILE_ROW.k) ? 'has a row that no bank could read' : null;
}
