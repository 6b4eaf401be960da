import { ConcordatError } from '../../errors/error.js';
import { systemCode } from '../../system/errors.js';

/** The errors of a bank's store. */
export type LogError =
  /** There is no log. State why with `log: 'new'`, `'init'` or `'lost'`, but only if that is true. */
  | { readonly code: 'LOG_MISSING'; readonly path: string }
  /** A log already exists where a new one was to be created. */
  | { readonly code: 'LOG_EXISTS'; readonly path: string }
  /** Another process has the store open, or had it open on a machine that cannot be checked. */
  | { readonly code: 'LOG_LOCKED'; readonly path: string; readonly owner: string }
  /** The file is not a log, or belongs to another format version, consortium or bank. */
  | { readonly code: 'LOG_FOREIGN'; readonly path: string; readonly what: string }
  /**
   * The file is empty or truncated, or a durable record is damaged. Do not restore an older copy: continue
   * with `log: 'lost'`.
   */
  | {
      readonly code: 'LOG_CORRUPT';
      readonly path: string;
      readonly offset: number;
      readonly reason: string;
    }
  /**
   * A file operation failed. Nothing was sent that had not become durable, and the store accepts no more
   * writes.
   */
  | {
      readonly code: 'LOG_FAILED';
      readonly path: string;
      readonly operation: string;
      readonly cause: string;
    }
  /** The store was closed. */
  | { readonly code: 'LOG_CLOSED'; readonly path: string };

/** The advice that error messages give if a log may lack something that the bank has signed. */
export const RECOVERY_ADVICE =
  "Never put back an older copy, but start once with --log lost (a program's option is writeAheadLog)";

/** Throws a {@link LogError}. */
export function throwLogError(detail: LogError, message: string, cause?: unknown): never {
  throw new ConcordatError<LogError>(detail, `${detail.path}: ${message}`, { cause });
}

/** Runs a file operation, and converts its failure into `LOG_FAILED`. */
export async function fileOperation<T>(
  path: string,
  operation: string,
  action: () => Promise<T>,
): Promise<T> {
  try {
    return await action();
  } catch (error) {
    if (error instanceof ConcordatError) throw error;
    const cause = systemCode(error);
    return throwLogError(
      { code: 'LOG_FAILED', path, operation, cause },
      `${operation} failed (${cause})`,
      error,
    );
  }
}

/** Throws `LOG_CORRUPT` with a description of the damage, followed by the advice on how to recover. */
export function throwDamagedLog(path: string, offset: number, reason: string, damage: string): never {
  throwLogError({ code: 'LOG_CORRUPT', path, offset, reason }, `${damage}. ${RECOVERY_ADVICE}`);
}

/** Throws `LOG_FAILED` for an operation that failed without an error of the system. */
export function throwFailed(path: string, operation: string, cause: string, message = cause): never {
  throwLogError({ code: 'LOG_FAILED', path, operation, cause }, message);
}
