import { closeSync, constants, fstatSync, openSync, readFileSync } from 'node:fs';
import { unusable, withFile } from './zk-error.js';

/** A plain file of at most `limit` bytes; a pipe in its place is not waited for. @throws `ZK_FILE_UNUSABLE` */
export const readBounded = (file: string, limit = 64 << 20): Buffer =>
  withFile(file, () => {
    const descriptor = openSync(file, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const stats = fstatSync(descriptor);
      if (!stats.isFile() || stats.size > limit) unusable(file, `it is no file of at most ${limit} bytes`);
      return readFileSync(descriptor);
    } finally {
      closeSync(descriptor);
    }
  });
