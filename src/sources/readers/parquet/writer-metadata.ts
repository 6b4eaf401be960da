/**
 * The facts that pandas and Arrow's writers keep only in the footer's key-value metadata. A reader that
 * ignored them would take the month 2026-03 for the number 674.
 */

import type { FileMetaData } from 'hyparquet';
import { parse } from 'jsonc-parser';

/** The members of pandas' metadata that matter here. An index is either the name of a column, or a range. */
interface PandasMetadata {
  readonly columns?: readonly { field_name: string; numpy_type: string }[];
  readonly index_columns?: readonly (string | { name: string | null })[];
}

/** The temporal members of the union `Type` in Arrow's Schema.fbs, by their number. */
const ARROW_TYPES: Readonly<Record<number, string>> = {
  8: 'Date64',
  9: 'Time',
  10: 'Timestamp',
  18: 'Duration',
};

/** The positions of the members that are read from Arrow's tables `Message`, `Schema` and `Field`. */
const MEMBER = { header: 2, fields: 1, name: 0, type: 2 };

/**
 * Returns the writer's temporal types by the name of their column, and the names of the indexes that pandas
 * has stored as a range instead of a column.
 */
export function writerMetadata({ key_value_metadata: entries = [] }: FileMetaData): {
  temporalTypes: Map<string, string>;
  rangeIndexes: string[];
} {
  const entry = (name: string) => entries.find(({ key }) => key === name)?.value;
  try {
    const arrow = entry('ARROW:schema');
    const temporalTypes = new Map(arrow ? arrowTemporalTypes(Buffer.from(arrow, 'base64')) : []);
    // Python writes NaN into JSON, which only a tolerant parser passes over.
    const pandas: PandasMetadata = parse(entry('pandas') ?? '{}');
    for (const { field_name: name, numpy_type: type } of pandas.columns ?? []) {
      if (/^(period|timedelta)/.test(type)) temporalTypes.set(name, `pandas' ${type}`);
    }
    const rangeIndexes = (pandas.index_columns ?? []).flatMap((index) =>
      typeof index === 'string' || index.name === null ? [] : String(index.name),
    );
    return { temporalTypes, rangeIndexes };
  } catch (cause) {
    throw new Error('it is damaged: the metadata of pandas or Arrow cannot be read', { cause });
  }
}

/**
 * Reads the temporal fields of an Arrow IPC message, which is a FlatBuffer. An offset beyond the message
 * throws.
 */
function* arrowTemporalTypes(bytes: Buffer): Generator<[column: string, type: string]> {
  const follow = (at: number): number => at + bytes.readUInt32LE(at);
  const locate = (table: number, member: number): number => {
    const vtable = table - bytes.readInt32LE(table);
    return table + bytes.readUInt16LE(vtable + 4 + 2 * member);
  };
  // The message follows its length and, since Arrow 0.15, a marker.
  const message = follow(bytes.readInt32LE(0) === -1 ? 8 : 4);
  const schema = follow(locate(message, MEMBER.header));
  const fields = follow(locate(schema, MEMBER.fields));
  for (let i = 1; i <= bytes.readUInt32LE(fields); i++) {
    const field = follow(fields + 4 * i);
    const type = ARROW_TYPES[bytes.readUInt8(locate(field, MEMBER.type))];
    if (!type) continue;
    const name = follow(locate(field, MEMBER.name));
    yield [bytes.toString('utf8', name + 4, name + 4 + bytes.readUInt32LE(name)), `Arrow's ${type}`];
  }
}
