// What Windows lacks. A test is skipped there only for one of these reasons, which its condition then names.
import { statSync } from 'node:fs';
import { expect, onTestFinished } from 'vitest';

const IS_WINDOWS = process.platform === 'win32';

/** Files have no POSIX modes or owners. */
export const LACKS_MODES = IS_WINDOWS;
/** A signal from another process cannot be caught: it ends the process at once. */
export const LACKS_SIGNALS = IS_WINDOWS;
/** Folders cannot hold named pipes or devices. */
export const LACKS_SPECIAL_FILES = IS_WINDOWS;
/** Only privileged users may create symbolic links. */
export const LACKS_SYMBOLIC_LINKS = IS_WINDOWS;
/** An open database cannot be deleted. Another file may keep its name until it is closed, depending on the file system. */
export const LACKS_DELETION_OF_OPEN_FILES = IS_WINDOWS;
/** No shell runs the scripts that begin with `#!`. */
export const LACKS_POSIX_SHELL = IS_WINDOWS;

/** Expects that a file exists and, where files have modes, that the bits of its mode under `mask` are `mode`. */
export function expectMode(path: string, mode: number, mask = 0o777): void {
  const stats = statSync(path);
  if (!LACKS_MODES) expect(stats.mode & mask, path).toBe(mode);
}

/** Changes `process.platform` until the test ends. The system and Node.js's own modules behave as before. */
export function imitatePlatform(platform: NodeJS.Platform): void {
  const real = Object.getOwnPropertyDescriptor(process, 'platform')!;
  Object.defineProperty(process, 'platform', { value: platform });
  onTestFinished(() => void Object.defineProperty(process, 'platform', real));
}
