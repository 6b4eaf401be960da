import { ConcordatError } from '../../../errors/error.js';

/** The details of the errors that opening a prover or proving throws. */
export type ZkError =
  /** An optional package is missing or has the wrong version. `install` is the command that installs it. */
  | { readonly code: 'ZK_PACKAGE_MISSING'; readonly install: string }
  /** The file cannot be read or written, or is malformed. */
  | { readonly code: 'ZK_FILE_UNUSABLE'; readonly file: string; readonly reason: string }
  /** The compiled circuit in `folder` is not the circuit of this version. */
  | { readonly code: 'ZK_CIRCUIT_DIFFERS'; readonly folder: string }
  /** The proving key is for another circuit, or is damaged so that its proofs do not verify. */
  | { readonly code: 'ZK_KEYS_UNFIT'; readonly file: string }
  /** The development proving key has not been generated. `command` generates it. */
  | { readonly code: 'ZK_DEVELOPMENT_KEY_MISSING'; readonly command: string }
  /** A process of circom or snarkjs failed. */
  | { readonly code: 'ZK_TOOL_FAILED'; readonly reason: string }
  /** The caller's signal stopped the work. */
  | { readonly code: 'ZK_ABORTED' };

/** Throws a {@link ZkError}. */
export function throwZkError(detail: ZkError, message: string): never {
  throw new ConcordatError<ZkError>(detail, message);
}

/** Throws `ZK_FILE_UNUSABLE`. */
export function throwUnusable(file: string, reason: string): never {
  throwZkError({ code: 'ZK_FILE_UNUSABLE', file, reason }, `${file}: ${reason}`);
}

/** Runs an action on a file, and converts system errors to `ZK_FILE_UNUSABLE`. */
export function withFile<T>(file: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    return throwUnusable(file, code === 'ENOENT' ? 'no such file' : `${syscall} failed with ${code}`);
  }
}
