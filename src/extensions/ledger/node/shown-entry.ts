/** Converts an entry of the ledger into the break that the table of breaks and its search take. */

import type { Field } from '../../../data/schema/field.js';
import { parseValue } from '../../../data/schema/value.js';
import { unlessRefused } from '../../../errors/error.js';
import { breakFacts } from '../../../report/html/breaks/table.js';
import { type NamedSide, spreadOf } from '../../../report/model/named-break.js';
import type { ShownBreak } from '../../../report/model/shown-break.js';
import type { BreakRow, Ledger } from '../ledger.js';

/** The subjects of the breaks about a whole record, by the text that the ledger has in place of a field. */
const RECORD_SUBJECTS = new Map<string, ShownBreak['about']>([
  ['(existence)', 'existence'],
  ['(record)', 'record'],
]);

/** Returns an entry as it was last observed. The ledger does not keep the rule's reason. */
export function shownEntry(ledger: Ledger, line: BreakRow): ShownBreak {
  const shown = withoutRecords(ledger, line);
  const records = ledger.recordsOf(line.id);
  if (!records) return shown;
  const sides = shown.sides.map(({ record, ...side }, i) => ({ ...side, ...records.sides[i] }) as NamedSide);
  return { ...shown, agreedRecord: records.agreed, sides };
}

/** Returns an entry in which every record is empty. */
function withoutRecords({ manifest: { schema } }: Ledger, line: BreakRow): ShownBreak {
  const about = RECORD_SUBJECTS.get(line.field) ?? null;
  const isDecided = line.class === 'divergent';
  const isMissingRow = about === 'existence' && line.sides.some(({ holds }) => holds === 'none');
  const isAgreedAbsent = about === 'existence' && isDecided && !isMissingRow;

  const sides = line.sides.map(({ holds, ...rest }): NamedSide => {
    const side = { ...rest, holds: holds as NamedSide['holds'] };
    if (holds === 'none' || (holds === 'agreed' && isAgreedAbsent)) return { ...side, hasRecord: false };
    // The holders of a missing row agree only that it exists, and their records may be wrong.
    if (isMissingRow) return { ...side, holds: 'hidden', hasRecord: true, record: [] };
    return { ...side, hasRecord: true, ...(about && holds === 'other' && { record: [] }) };
  });
  const differing = line.sides.filter(({ holds }) => holds === 'other' || (isMissingRow && holds === 'none'));
  // Such a break only says that a version was left out. The record was decided from the other sides.
  const isOmission = about === 'record' && line.sides.some(({ holds }) => holds === 'hidden');
  const agreed = line.agreed ?? line.sides.find(({ holds }) => holds === 'agreed')?.value ?? null;
  const field = schema.fields.find(({ name }) => name === line.field);
  return {
    key: line.key,
    id: null,
    field: about ? null : line.field,
    about,
    state: line.class,
    ...(line.decidedBy && { owner: line.decidedBy }),
    reason: '',
    agreed,
    agreedRecord: about && isDecided && !isAgreedAbsent ? [] : null,
    dissenters: isDecided && !isOmission ? differing.flatMap(({ banks }) => banks) : [],
    sides,
    difference: field ? differenceOf(field, sides, agreed) : null,
    isRepeat: false,
  };
}

/** Computes a break's difference from its texts. Redacted ones have no value, and so give none. */
function differenceOf(field: Field, sides: readonly NamedSide[], agreed: string | null): string | null {
  const parsed = (text: string | null) => (text ? unlessRefused(() => parseValue(field, text)) : null);
  const known = sides.map(({ value }) => parsed(value)).filter((value) => typeof value === 'bigint');
  return spreadOf(field, known, agreed === null ? undefined : parsed(agreed))?.text ?? null;
}

/** Renders an entry in the words of the table of breaks. */
export function entryFacts(ledger: Ledger, line: BreakRow): ReturnType<typeof breakFacts> {
  const { manifest, options } = ledger;
  const readers = { banks: manifest.banks.map(({ id }) => id), reportOf: options.bank };
  const shown = shownEntry(ledger, line);
  const facts = breakFacts(shown, readers);
  // A missed epoch or day is no break, so nothing about it was put to a vote.
  if (line.advice) return { ...facts, state: 'not compared', agreed: '' };
  const lacksRecord = shown.agreedRecord !== null && !ledger.recordsOf(line.id);
  return lacksRecord ? { ...facts, agreedInFull: `the record in the table of epoch ${line.last}` } : facts;
}
