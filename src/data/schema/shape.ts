/** Checks the JSON of a schema against a valibot shape, and reports the first problem with its path. */

import * as v from 'valibot';
import { formatJsonPath } from '../../errors/error.js';
import { isPlainObject } from './normalise-json.js';
import { throwSchemaError } from './schema.js';

/**
 * Returns the object at the path `root` of a schema, with its defaults filled in.
 * @throws `SCHEMA_INVALID`
 * @internal
 */
export function parseShape<S extends v.GenericSchema>(
  shape: S,
  input: unknown,
  root: readonly string[],
): v.InferOutput<S> {
  if (!isPlainObject(input)) throwSchemaError(formatJsonPath(root), 'is not an object');
  const result = v.safeParse(shape, input, { abortEarly: true });
  if (result.success) return result.output;
  const first = result.issues[0];
  const keys = first.path?.map(({ key }) => key) ?? [];
  return throwSchemaError(formatJsonPath([...root, ...keys]), describeIssue(first));
}

/** Rephrases a valibot type error in plain words. Custom messages are returned unchanged. */
function describeIssue({ expected, received, message }: v.BaseIssue<unknown>): string {
  if (!/^Invalid (key|type)/.test(message) || expected === null) return message;
  if (received === 'undefined') return 'is missing';
  if (expected === 'never') return 'is unknown';
  const choices = expected.replace(/^\(|\)$/g, '').split(' | ');
  const known = choices.length > 1 ? `none of ${choices.join(', ')}` : `not ${NOUNS[expected] ?? expected}`;
  return `is ${known}`;
}

const NOUNS: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  Array: 'a list',
  Object: 'an object',
};
