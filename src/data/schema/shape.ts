/** Checks the JSON of a schema against a valibot shape, and reports the first problem with its path. */

import * as v from 'valibot';
import { formatJsonPath } from '../../errors/error.js';
import { isPlainObject } from './normalise-json.js';
import { throwSchemaError } from './schema.js';
import { didYouMean, spellerOf } from './spelling.js';

/**
 * Returns the shape of an object that refuses an unknown member, and suggests the known one that is nearest.
 * @internal
 */
export const knownMembers = <const T extends v.ObjectEntries>(entries: T) =>
  v.strictObject(entries, ({ expected, input, message }) =>
    expected === 'never' ? `is unknown${didYouMean(input, Object.keys(entries))}` : message,
  );

/**
 * Returns the shape of one of these words in any usual spelling. Only its output has the canonical one.
 * @internal
 */
export function oneOf<const T extends readonly string[]>(words: T) {
  const spell = spellerOf(words);
  return v.pipe(
    v.custom<T[number]>(
      (word) => typeof word === 'string' && words.includes(spell(word)),
      ({ input }) => `must be one of ${words.join(', ')}${didYouMean(input, words)}`,
    ),
    v.transform((word): T[number] => spell(word)),
  );
}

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
  // A member that is missing may be there under a mistyped name.
  const all = result.issues[0].input === undefined ? v.safeParse(shape, input).issues : [];
  const first = all?.find(({ expected }) => expected === 'never') ?? result.issues[0];
  const keys = first.path?.map(({ key }) => key) ?? [];
  return throwSchemaError(formatJsonPath([...root, ...keys]), describeIssue(first));
}

/** Rephrases a valibot type error in plain words. Custom messages are returned unchanged. */
function describeIssue({ expected, received, input, message }: v.BaseIssue<unknown>): string {
  if (!/^Invalid (key|type)/.test(message) || expected === null) return message;
  if (received === 'undefined') return 'is missing';
  const choices = expected.replace(/^\(|\)$/g, '').split(' | ');
  if (choices.length === 1) return `is not ${NOUNS[expected] ?? expected}`;
  const words = choices.map((choice) => choice.replaceAll('"', ''));
  return `is none of ${choices.join(', ')}${didYouMean(input, words)}`;
}

const NOUNS: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  boolean: 'true or false',
  Array: 'a list',
  Object: 'an object',
};
