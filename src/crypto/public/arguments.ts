import { expectObject, throwWrongType } from '../../errors/argument.js';
import { ConcordatError } from '../../errors/error.js';
import { utf8 } from '../encoding/bytes.js';

const MAX_DOMAIN_BYTES = 255;

/**
 * Returns a caller's domain in UTF-8. A lone surrogate is refused, because encoding would replace it and two
 * domains would collide.
 * @throws `DOMAIN_INVALID`
 */
export function domainBytes(domain: string): Uint8Array {
  const bytes = typeof domain === 'string' && domain.isWellFormed() ? utf8(domain) : new Uint8Array(0);
  if (bytes.length >= 1 && bytes.length <= MAX_DOMAIN_BYTES) return bytes;
  throw new ConcordatError(
    { code: 'DOMAIN_INVALID' },
    `"domain" must be text of 1 to ${MAX_DOMAIN_BYTES} bytes that names your purpose, such as "example.org/votes/1"`,
  );
}

/**
 * Returns `value` if it is an integer from `min` to `max`.
 * @throws `ARGUMENT_OUT_OF_RANGE`
 */
export function expectInteger(value: number, argument: string, min: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value;
  throw new ConcordatError(
    { code: 'ARGUMENT_OUT_OF_RANGE', argument, min, max },
    `"${argument}" must be an integer from ${min} to ${max}`,
  );
}

/**
 * Returns an object of options that has no other properties than `known`. A misspelt threshold must not
 * silently become the default.
 * @throws `ARGUMENT_UNKNOWN_OPTION`
 */
export function expectOptions<T extends object>(options: T, known: readonly (keyof T & string)[]): T {
  if (ArrayBuffer.isView(options) || Array.isArray(options)) {
    throwWrongType('options', 'an object of options');
  }
  const unknown = Object.keys(expectObject(options, 'options')).find((key) => !known.includes(key as never));
  if (unknown === undefined) return options;
  const option = unknown.slice(0, 50);
  throw new ConcordatError(
    { code: 'ARGUMENT_UNKNOWN_OPTION', option },
    `there is no option "${option}"; the options are ${known.join(', ')}`,
  );
}

/** Returns the positions of the first two equal items, or null if all differ. */
export function findRepeat<T>(items: readonly T[]): { first: number; second: number } | null {
  const seen = new Map<T, number>();
  for (const [second, item] of items.entries()) {
    const first = seen.get(item);
    if (first !== undefined) return { first, second };
    seen.set(item, second);
  }
  return null;
}
