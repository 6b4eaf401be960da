import type { ErrorCode } from './error-codes.js';

/**
 * The one error class of the library.
 *
 * `code` names the failure, and `detail` has the code with the facts that explain it. Both are for programs,
 * and the message is for people. `cause` is the underlying error, if there is one. None of them contains a
 * secret key, but an error about a row may quote a value of a field that is not marked as sensitive.
 *
 * The page `docs/generated/errors.md` in this package gives the cause and remedy of the stable codes, and
 * leads to those of all others.
 *
 * @example
 * ```ts
 * import { ConcordatError, parseSchema } from 'concordat';
 *
 * try {
 *   parseSchema({ name: 'accounts' });
 * } catch (error) {
 *   if (!(error instanceof ConcordatError)) throw error;
 *   console.log(error.code, error.message); // SCHEMA_INVALID schema at version: is missing
 * }
 * ```
 * @category Errors
 * @stable
 */
export class ConcordatError<
  D extends { readonly code: string } = { readonly code: ErrorCode },
> extends Error {
  /** A constant name that identifies the class where `instanceof` cannot be used. */
  override readonly name = 'ConcordatError';
  /** The code and its details: one member of the throwing module's union. */
  readonly detail: D;

  /**
   * Creates an error.
   * @param message human-readable text, which must not contain a secret
   */
  constructor(detail: D, message: string, options?: ErrorOptions) {
    super(message, options);
    this.detail = detail;
  }

  /**
   * The failure's code, such as `SCHEMA_INVALID`. Only the codes that {@link ErrorCode} names as stable are
   * promised.
   */
  get code(): D['code'] {
    return this.detail.code;
  }
}

/** The maximum number of characters of a string, or items of a list, that a message shows. */
const MAX_SHOWN = 200;

/** A JSON replacer that shortens large values. It hides bytes, which may be a misplaced secret. */
function summarizeDetail(_: string, fact: unknown): unknown {
  if (typeof fact === 'bigint') {
    return fact < 1n << 256n && fact > -1n << 256n ? `${fact}n` : 'a large integer';
  }
  if (typeof fact === 'string' && fact.length > MAX_SHOWN) return `${fact.slice(0, MAX_SHOWN)}…`;
  if (ArrayBuffer.isView(fact)) return `${fact.byteLength} bytes`;
  if (Array.isArray(fact) && fact.length > MAX_SHOWN) return `a list of ${fact.length}`;
  return fact;
}

/**
 * Builds a default message from an error's code and details. Details can echo arbitrary input, such as a
 * bigint or a circular object, so a failure to serialize them must not replace the typed error.
 */
export function messageOf({ code, ...facts }: { readonly code: string }): string {
  const name = code.toLowerCase().replaceAll('_', ' ');
  try {
    return `${name}: ${JSON.stringify(facts, summarizeDetail)}`;
  } catch {
    return name;
  }
}

/**
 * Returns whether `error` is a {@link ConcordatError}, and has `code` if one is given. The members of its
 * `detail` can then be read, with the type `unknown`.
 *
 * @example
 * ```ts
 * import { isConcordatError, parseSchema } from 'concordat';
 *
 * try {
 *   parseSchema(42);
 * } catch (error) {
 *   console.log(isConcordatError(error, 'SCHEMA_INVALID')); // true
 * }
 * ```
 * @category Errors
 * @stable
 */
export function isConcordatError(
  error: unknown,
  code?: ErrorCode,
): error is ConcordatError<{ readonly code: ErrorCode; readonly [fact: string]: unknown }> {
  return error instanceof ConcordatError && (code === undefined || error.code === code);
}

/**
 * The failure of a device that a state machine calls in the middle of a step, such as a hardware token. It is
 * never taken for the refusal of an input, because the step is half done and the state machine must not go
 * on.
 * @internal
 */
export class DeviceError<Detail extends { readonly code: string }> extends ConcordatError<Detail> {}

/** Returns whether an error is a typed refusal of an input, as opposed to a bug or a {@link DeviceError}. */
const isRefusal = (error: unknown): error is ConcordatError =>
  error instanceof ConcordatError && !(error instanceof DeviceError);

/** Returns the result of `read`, or null if it throws a {@link ConcordatError}. Other errors propagate. */
export function unlessRefused<T>(read: () => T): T | null {
  try {
    return read();
  } catch (error) {
    if (isRefusal(error)) return null;
    throw error;
  }
}

/** Runs `action`, and returns the {@link ConcordatError} that it throws, or null. Other errors propagate. */
export function refusalOf(action: () => unknown): ConcordatError | null {
  try {
    action();
    return null;
  } catch (error) {
    if (isRefusal(error)) return error;
    throw error;
  }
}

/** Returns the name of a value's type or built-in class. It also recognises objects of another realm. */
export function typeName(value: unknown): string {
  if (value === null) return 'null';
  return typeof value === 'object' ? Object.prototype.toString.call(value).slice(8, -1) : typeof value;
}

/**
 * Returns whether a value is an error of any realm. Under Jest, even the errors of Node.js come from another
 * one.
 */
export const isError = (value: unknown): value is Error =>
  value instanceof Error || typeName(value) === 'Error';

/** Returns the message of an error, or the text of any other thrown value. */
export const errorMessage = (error: unknown): string => (isError(error) ? error.message : String(error));

/**
 * Formats the keys that lead to a member of a JSON document, as in `fields.amount.columns[1]`. Errors name
 * members in this form, and the search for a member's line and column relies on it.
 */
export const formatJsonPath = (path: readonly unknown[]): string =>
  path.map((key, i) => (typeof key === 'number' ? `[${key}]` : `${i > 0 ? '.' : ''}${String(key)}`)).join('');
