import { systemCode, throwInputError } from '../../system/errors.js';
import { existsSync, readdirSync } from '../../system/files.js';

/**
 * Returns the names in a folder that only the node's user may open. A missing folder has none.
 * @throws `INPUT_UNREADABLE` if the folder belongs to another user
 */
export function namesInPrivateFolder(folder: string): string[] {
  try {
    return existsSync(folder) ? readdirSync(folder) : [];
  } catch (cause) {
    if (systemCode(cause) !== 'EACCES') throw cause;
    const reason =
      'permission denied. The command needs write access to the node’s folder, so run it as the node’s user';
    return throwInputError(folder, reason, {}, { cause });
  }
}
