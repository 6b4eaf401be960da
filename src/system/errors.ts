import { ConcordatError } from '../crypto/encoding/error.js';

/** A failure caused by an argument, an input file or an output path. Lines and columns count from 1. */
export type InputOutputError =
  | { readonly code: 'USAGE_INVALID'; readonly reason: string }
  | {
      readonly code: 'INPUT_UNREADABLE';
      readonly file: string;
      readonly line: number | null;
      readonly column: number | null;
      readonly reason: string;
    }
  | { readonly code: 'OUTPUT_FAILED'; readonly path: string; readonly reason: string }
  /** `cause` is the code of what was found wrong. */
  | { readonly code: 'NOT_VERIFIED'; readonly file: string; readonly cause: string; readonly reason: string };

/** Throws `USAGE_INVALID`: the command cannot be what was meant. */
export function usageError(reason: string, options?: ErrorOptions): never {
  throw new ConcordatError<InputOutputError>({ code: 'USAGE_INVALID', reason }, reason, options);
}

/** Throws `INPUT_UNREADABLE` with the place, as far as it is known. */
export function inputError(
  file: string,
  reason: string,
  place: { readonly line?: number; readonly column?: number } = {},
  options?: ErrorOptions,
): never {
  const { line = null, column = null } = place;
  const message = `${placeOf(file, line, column)}: ${reason}`;
  throw new ConcordatError<InputOutputError>(
    { code: 'INPUT_UNREADABLE', file, line, column, reason },
    message,
    options,
  );
}

/** Throws `INPUT_UNREADABLE` with a message that names the place itself. */
export function unreadable(
  file: string,
  message: string,
  line: number | null,
  options?: ErrorOptions,
): never {
  const detail = { code: 'INPUT_UNREADABLE', file, line, column: null, reason: message } as const;
  throw new ConcordatError<InputOutputError>(detail, message, options);
}

/** Throws `OUTPUT_FAILED`; whatever was there before is as it was. */
export function outputError(path: string, reason: string, options?: ErrorOptions): never {
  throw new ConcordatError<InputOutputError>(
    { code: 'OUTPUT_FAILED', path, reason },
    `${path}: ${reason}`,
    options,
  );
}

/** `file`, `file:line` or `file:line:column`, the form that editors open. */
export function placeOf(file: string, line: number | null, column: string | number | null): string {
  return [file, line, column].filter((part) => part !== null).join(':');
}
