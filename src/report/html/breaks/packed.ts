/**
 * The compact form in which a report embeds its breaks. Most breaks differ only in their keys and values, so
 * all that remains of a break without these, its template, is stored once.
 */

import { getOrInsert } from '../../../data/maps.js';
import type { NamedRecord } from '../../model/named-break.js';
import type { ShownBreak } from '../../model/shown-break.js';

/** One break: the index of its template, its key and id, and the texts that fill the template. */
export type PackedBreak = readonly [
  template: number,
  key: string | null,
  id: string | null,
  ...texts: string[],
];

/** Breaks in their compact form. It is plain JSON. */
export interface PackedBreaks {
  /** Breaks without a key, in which every value is an empty text. */
  readonly templates: readonly ShownBreak[];
  readonly rows: readonly PackedBreak[];
}

/** Returns a break under another key, with each of its values replaced. The order of the calls is fixed. */
function refilled(
  shown: ShownBreak,
  key: string | null,
  id: string | null,
  replace: (text: string) => string,
): ShownBreak {
  const valueFor = (text: string | null): string | null => (text === null ? null : replace(text));
  const recordFor = (record: NamedRecord): NamedRecord =>
    record.map(([field, text]) => [field, replace(text)]);
  return {
    ...shown,
    key,
    id,
    agreed: valueFor(shown.agreed),
    agreedRecord: shown.agreedRecord && recordFor(shown.agreedRecord),
    difference: valueFor(shown.difference),
    sides: shown.sides.map((side) =>
      side.record ? { ...side, record: recordFor(side.record) } : { ...side, value: valueFor(side.value) },
    ),
  };
}

/**
 * Packs the first breaks, as many as fit.
 * @param room the most characters that the templates and rows may have
 * @param jsonOf serialises a template or a row as the page will
 */
export function packBreaks(
  breaks: readonly ShownBreak[],
  room: number,
  jsonOf: (value: unknown) => string,
): PackedBreaks {
  const templates: ShownBreak[] = [];
  const indexByTemplate = new Map<string, number>();
  const rows: PackedBreak[] = [];
  let left = room;
  for (const shown of breaks) {
    const texts: string[] = [];
    const template = refilled(shown, null, null, (text) => {
      texts.push(text);
      return '';
    });
    const index = getOrInsert(indexByTemplate, JSON.stringify(template), () => templates.length);
    const isNew = index === templates.length;
    const row: PackedBreak = [index, shown.key, shown.id, ...texts];

    left -= jsonOf(row).length + (isNew ? jsonOf(template).length : 0);
    if (left < 0) break;
    if (isNew) templates.push(template);
    rows.push(row);
  }
  return { templates, rows };
}

/** Restores one break. */
export function unpackBreak(
  { templates }: PackedBreaks,
  [index, key, id, ...texts]: PackedBreak,
): ShownBreak {
  let next = 0;
  return refilled(templates[index]!, key, id, () => texts[next++]!);
}
