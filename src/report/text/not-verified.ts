import type { EncodingError } from '../../crypto/encoding/encoding.js';
import { ConcordatError, isConcordatError } from '../../errors/error.js';
import { formatPosition, type InputOutputError, rethrowUnsupportedFormat } from '../../system/errors.js';
import { counted, grouped } from './numbers.js';

/** Explains why the canonical bytes of a document could not be decoded. Returns null for other errors. */
function describeEncodingError({ detail }: ConcordatError): string | null {
  if (!Object.hasOwn(WORDS, detail.code)) return null;
  const fault = detail as EncodingError;
  return `"canonical" ${(WORDS[fault.code] as (fault: EncodingError) => string)(fault)}`;
}

const WORDS: {
  readonly [C in EncodingError['code']]: (fault: Extract<EncodingError, { code: C }>) => string;
} = {
  ENCODING_NOT_BYTES: () => 'is not a byte string',
  ENCODING_TRUNCATED: ({ what, offset }) => `ends too early: ${what} at byte ${grouped(offset)} is cut off`,
  ENCODING_TRAILING: ({ offset, left }) =>
    `continues after its end: ${counted(left, 'byte')} too many from byte ${grouped(offset)} on`,
  ENCODING_TOO_LARGE: ({ what, limit, got }) =>
    `has a ${what} of ${grouped(got)}, but the limit is ${grouped(limit)}`,
  ENCODING_NOT_CANONICAL: ({ what, offset }) =>
    `has a ${what} at byte ${grouped(offset)} that is not in canonical form`,
  ENCODING_OUT_OF_RANGE: ({ what }) => `has a ${what} out of range`,
};

/**
 * Runs `check`, and rethrows any `ConcordatError` as `NOT_VERIFIED`. This adds the name of
 * `file` to the error, which the verifiers themselves do not know. An unsupported version and a spelling that
 * cannot be checked keep their codes, because neither suggests a forgery.
 */
export function asVerification<T>(file: string, check: () => T): T {
  try {
    return check();
  } catch (error) {
    if (!isConcordatError(error) || error.code === 'RECEIPT_SPELLING_UNCHECKED') throw error;
    rethrowUnsupportedFormat(file, error);
    const reason = `it does not verify: ${describeEncodingError(error) ?? error.message}`;
    throw new ConcordatError<InputOutputError>(
      { code: 'NOT_VERIFIED', file, cause: error.code, reason },
      `${formatPosition(file, null, null)}: ${reason}`,
      { cause: error },
    );
  }
}
