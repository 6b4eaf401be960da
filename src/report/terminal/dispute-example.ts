// One disputed row of a simulation, as an example of how the banks' versions become a result.

import { groupBy } from '../../data/maps.js';
import { sortedBreaks } from '../model/break-order.js';
import type { NamedBreak, NamedSide, OutcomeDetails } from '../model/outcome-details.js';
import { visibleText } from '../text/excerpts.js';
import { type Fact, listed } from '../text/facts.js';
import { counted, fewInWords, firstFew } from '../text/numbers.js';
import { holdingOf } from './break-table.js';

/** The most fields of the row that are shown. */
const MAX_FIELDS = 3;
/** The most versions of a field that are shown. */
const MAX_VERSIONS = 4;
/** The most banks that are named for one version. More are counted. */
const MAX_NAMES = 2;

/**
 * Returns the lines on the disputed row that takes least space: for each field that differs, the banks'
 * values and the result. It reads only the masked breaks, so it shows no sensitive value. There are no lines
 * if no disputed row of the result has a break, as when all differences are within tolerance.
 */
export function disputeFacts({ schema, breaks, explanations }: OutcomeDetails): Fact[] {
  const disputed = new Set(explanations.filter((each) => each.class === 'disputed').map(({ key }) => key));
  const isExample = ({ keyText, state }: NamedBreak): boolean =>
    typeof keyText === 'string' && (disputed.has(keyText) || state === 'unresolved');
  const rows = groupBy(sortedBreaks(breaks.filter(isExample)), ({ keyText }) => keyText);

  // A row whose records stayed closed has no values to show, so it is only the last resort.
  const withValues = [...rows].filter(([, own]) => own.some(({ field }) => field !== null));
  const candidates = withValues.length > 0 ? withValues : [...rows];
  const examples = candidates.map(([key, own]) => ({ key, lines: own.map(breakInWords) }));
  const [shortest] = examples.sort((a, b) => a.lines.join().length - b.lines.join().length);
  if (!shortest) return [];
  // Each field can have a large majority, so the heading says why the row is disputed nevertheless.
  return listed('Dispute', [
    `for example ${schema.key.join(' / ')} ${shortest.key}; too few agree on the whole row:`,
    ...firstFew(shortest.lines, MAX_FIELDS, 'field'),
  ]);
}

/** Describes one break: `currency: GBP (6 banks), USD (bank-1) → GBP`. */
function breakInWords(each: NamedBreak): string {
  const commonFirst = each.sides.toSorted((a, b) => b.banks.length - a.banks.length);
  const versions = commonFirst.map(
    (side) => `${side.value ? visibleText(side.value) : holdingOf(side, each)} (${holdersInWords(side)})`,
  );
  return `${each.field ?? 'row'}: ${fewInWords(versions, MAX_VERSIONS, 'version')} → ${resultInWords(each)}`;
}

const holdersInWords = ({ banks }: NamedSide): string =>
  banks.length > MAX_NAMES ? counted(banks.length, 'bank') : banks.join(', ');

function resultInWords({ state, field, agreed, agreedRecord }: NamedBreak): string {
  if (state !== 'divergent') return 'unresolved';
  if (field === null) return agreedRecord ? 'present' : 'voted out';
  return agreed ? visibleText(agreed) : '(empty)';
}
