import { ConcordatError } from '../../crypto/encoding/error.js';

/** Why proving or a ceremony could not be done. */
export type ZkError =
  /** An optional package is not there, or in another version; `install` is the command. */
  | { readonly code: 'ZK_PACKAGE_MISSING'; readonly install: string }
  /** The file cannot be read or written, or is not of its format. */
  | { readonly code: 'ZK_FILE_UNUSABLE'; readonly file: string; readonly reason: string }
  /** What was compiled into `folder` is not the circuit of this version. */
  | { readonly code: 'ZK_CIRCUIT_DIFFERS'; readonly folder: string }
  /** The keys are not for this circuit, or damaged: what they prove does not verify. */
  | { readonly code: 'ZK_KEYS_UNFIT'; readonly file: string }
  /** A process of circom or snarkjs failed. */
  | { readonly code: 'ZK_TOOL_FAILED'; readonly reason: string }
  /** The caller's signal stopped the work. */
  | { readonly code: 'ZK_ABORTED' };

/** Throws a {@link ZkError}. */
export function zkError(detail: ZkError, message: string): never {
  throw new ConcordatError<ZkError>(detail, message);
}

/** Throws `ZK_FILE_UNUSABLE`. */
export function unusable(file: string, reason: string): never {
  zkError({ code: 'ZK_FILE_UNUSABLE', file, reason }, `${file}: ${reason}`);
}

/** Does something to a file; what the system refuses becomes `ZK_FILE_UNUSABLE`. */
export function withFile<T>(file: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall === undefined) throw error;
    return unusable(file, code === 'ENOENT' ? 'no such file' : `${syscall} failed with ${code}`);
  }
}
