// The wording of a run's rounds and disclosures, shared by the terminal and the report page.

import type { Report } from '../model/report.js';
import { counted, grouped } from './numbers.js';

/**
 * Returns the text that follows the number of rounds:
 * `to agree, after 1 change of leader; 22 to the signed result`.
 */
export function restOfRounds(report: Report): string {
  const { roundsToSeal } = report;
  const toSeal = roundsToSeal === null ? '' : `; ${grouped(roundsToSeal)} to the signed result`;
  return `to agree${leaderChangesInWords(report)}${toSeal}`;
}

/** Returns a clause such as `, after 2 changes of leader`, which is empty if there was none. */
export const leaderChangesInWords = ({ views }: Report): string =>
  views > 1 ? `, after ${counted(views - 1, 'change')} of leader` : '';

/**
 * Returns the clause that follows a count of disclosed records. That count leaves out the rows of a sealed
 * table that a bank fetches, so by itself it would suggest more privacy than there is.
 */
export function agreedTableClause({ protocol, byEpoch, agreement }: Report): string {
  const hasTable = agreement || byEpoch.some((epoch) => epoch.agreement);
  return protocol !== 'naive' && hasTable ? '; every bank also gets the agreed table' : '';
}
