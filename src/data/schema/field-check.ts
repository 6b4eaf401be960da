import { utf8 } from '../../crypto/encoding/bytes.js';
import { refusalOf } from '../../errors/error.js';
import { compileDateFormat } from './date-format.js';
import {
  datedBy,
  type Field,
  isOrdered,
  MAX_AUTHORITIES,
  MAX_COLUMNS,
  MAX_ENUM_VALUES,
  MAX_FORMATS,
  MAX_INTEGER,
  MAX_LABEL_BYTES,
  MAX_MAP_ENTRIES,
  MAX_NAME_BYTES,
  MAX_PAD,
  MAX_SCALE,
  MAX_STEPS,
  MAX_STRING_BYTES,
  type NormaliseStep,
  tiedTo,
} from './field.js';

/** A problem in a field definition. `path` is relative to the field. */
export interface FieldIssue {
  readonly path: string;
  readonly reason: string;
}

/**
 * Returns the first problem in a field definition, or null. Field names and the key are checked with the
 * whole schema.
 * @param byName all fields of the schema
 */
export function fieldIssue(field: Field, byName: ReadonlyMap<string, Field>): FieldIssue | null {
  return (
    kindIssue(field) ??
    boundsIssue(field) ??
    columnsIssue(field) ??
    within('normalise', stepsIssue(field.normalise)) ??
    resolveIssue(field, byName)
  );
}

const issue = (path: string, reason: string): FieldIssue => ({ path, reason });

const isWithin = (value: number, low: number, high: number): boolean =>
  Number.isInteger(value) && value >= low && value <= high;

/** Returns the problem with a text in the schema, or null. It must be at most `limit` bytes of UTF-8. */
export function labelProblem(label: string, limit = MAX_LABEL_BYTES): string | null {
  if (!label.isWellFormed() || utf8(label).length > limit) return `is not a text of at most ${limit} bytes`;
  return null;
}

/** Checks that a list has 1 to `limit` distinct, non-empty texts. */
function labelsIssue(
  path: string,
  labels: readonly string[],
  limit: number,
  bytes?: number,
): FieldIssue | null {
  if (!isWithin(labels.length, 1, limit)) {
    return issue(path, `has ${labels.length} entries, not 1 to ${limit}`);
  }
  for (const [i, label] of labels.entries()) {
    const problem = label === '' ? 'is empty' : labelProblem(label, bytes);
    if (problem) return issue(`${path}[${i}]`, problem);
    if (labels.indexOf(label) !== i) {
      return issue(`${path}[${i}]`, `${JSON.stringify(label)} is listed twice`);
    }
  }
  return null;
}

function kindIssue(field: Field): FieldIssue | null {
  switch (field.type) {
    case 'decimal':
      return isWithin(field.scale, 0, MAX_SCALE)
        ? null
        : issue('scale', `is not an integer from 0 to ${MAX_SCALE}`);
    case 'string':
      return isWithin(field.maxLength, 1, MAX_STRING_BYTES)
        ? null
        : issue('maxLength', `is not an integer from 1 to ${MAX_STRING_BYTES}`);
    case 'enum':
      return labelsIssue('values', field.values, MAX_ENUM_VALUES);
    case 'date':
      if (!isWithin(field.pivot, 0, 100)) return issue('pivot', 'is not an integer from 0 to 100');
      return formatsIssue(field.formats);
    default:
      return null;
  }
}

function boundsIssue({ type, min, max }: Field): FieldIssue | null {
  for (const [path, bound] of Object.entries({ min, max })) {
    if (bound === undefined) continue;
    if (type !== 'integer' && type !== 'decimal') return issue(path, `has no meaning for a ${type}`);
    if (bound > MAX_INTEGER || bound < -MAX_INTEGER - 1n) return issue(path, 'is out of range');
  }
  return min !== undefined && max !== undefined && min > max ? issue('max', 'is below min') : null;
}

function formatsIssue(formats: readonly string[]): FieldIssue | null {
  if (formats.length === 0) return null;
  const problem = labelsIssue('formats', formats, MAX_FORMATS);
  if (problem) return problem;
  for (const [i, format] of formats.entries()) {
    const refusal = refusalOf(() => compileDateFormat(format));
    if (refusal) return issue(`formats[${i}]`, refusal.message);
  }
  return null;
}

function columnsIssue({ columns }: Field): FieldIssue | null {
  const blank = columns.findIndex((column) => column.trim() === '');
  return blank >= 0 ? issue(`columns[${blank}]`, 'is blank') : labelsIssue('columns', columns, MAX_COLUMNS);
}

const within = (path: string, found: FieldIssue | null): FieldIssue | null =>
  found && issue(`${path}${found.path}`, found.reason);

/**
 * Returns the first problem in a list of normalisation steps, or null. Its `path` looks like `[2].map`, and
 * is empty for the whole list.
 */
export function stepsIssue(steps: readonly NormaliseStep[]): FieldIssue | null {
  if (steps.length > MAX_STEPS) return issue('', `has ${steps.length} steps, not 0 to ${MAX_STEPS}`);
  for (const [i, step] of steps.entries()) {
    if (typeof step === 'string') continue;
    if ('dropPrefix' in step) {
      const problem = step.dropPrefix === '' ? 'is empty' : labelProblem(step.dropPrefix);
      if (problem) return issue(`[${i}].dropPrefix`, problem);
      continue;
    }
    if ('replace' in step) {
      const problem = step.replace === '' ? 'is empty' : labelProblem(step.replace);
      if (problem) return issue(`[${i}].replace`, problem);
      const other = labelProblem(step.with);
      if (other) return issue(`[${i}].with`, other);
      continue;
    }
    if ('pad' in step) {
      if (!isWithin(step.pad, 1, MAX_PAD)) {
        return issue(`[${i}].pad`, `is not an integer from 1 to ${MAX_PAD}`);
      }
      if (labelProblem(step.with) || [...step.with].length !== 1) {
        return issue(`[${i}].with`, 'is not one character');
      }
      continue;
    }
    const path = `[${i}].map`;
    if (!isWithin(step.map.size, 1, MAX_MAP_ENTRIES)) {
      return issue(path, `has ${step.map.size} entries, not 1 to ${MAX_MAP_ENTRIES}`);
    }
    for (const [from, to] of step.map) {
      const problem = labelProblem(from) ?? labelProblem(to);
      if (problem) return issue(`${path}.${from}`, problem);
    }
  }
  return null;
}

function resolveIssue(field: Field, byName: ReadonlyMap<string, Field>): FieldIssue | null {
  const { resolve, tolerance, type } = field;
  if (tolerance !== null) {
    if (!isOrdered(type)) return issue('tolerance', `has no meaning for a ${type}`);
    if (tolerance < 0n || tolerance > MAX_INTEGER) return issue('tolerance', 'is negative or out of range');
  }
  if (resolve === 'majority') return null;
  if (typeof resolve === 'string') {
    return isOrdered(type) ? null : issue('resolve', `"${resolve}" has no meaning for a ${type}`);
  }
  if ('with' in resolve) {
    const first = byName.get(resolve.with);
    if (!first || tiedTo(first) !== null) {
      return issue('resolve.with', `${JSON.stringify(resolve.with)} is not a field with a rule of its own`);
    }
    if (datedBy(first) === field.name) {
      return issue('resolve', 'the date of `latest` follows its value without being tied: remove this rule');
    }
    return tolerance === null ? null : issue('tolerance', 'a tied field has no tolerance');
  }
  if ('latest' in resolve) {
    const dated = byName.get(resolve.latest);
    if (!dated) return issue('resolve.latest', `${JSON.stringify(resolve.latest)} is not a field`);
    return isOrdered(dated.type)
      ? null
      : issue('resolve.latest', `a ${dated.type} cannot show which record is newer`);
  }
  return labelsIssue('resolve.authority', resolve.authority, MAX_AUTHORITIES, MAX_NAME_BYTES);
}
