import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { inputError, systemReason } from '../../system/errors.js';
import { readInput } from '../../system/input.js';

/** Paths of what has such a name in a folder, numbers in their order; none where it is not made yet. @throws `INPUT_UNREADABLE` */
export function pathsIn(folder: string, pattern: RegExp): string[] {
  try {
    const names = existsSync(folder) ? readdirSync(folder).filter((name) => pattern.test(name)) : [];
    return names.sort((a, b) => a.length - b.length || (a < b ? -1 : 1)).map((name) => join(folder, name));
  } catch (cause) {
    return inputError(folder, systemReason(cause));
  }
}

/** The folders of epochs, oldest first. */
export const epochFolders = (results: string): string[] => pathsIn(results, /^\d{6,15}$/);

/** JSON of a shape. What is wrong is named by its place, and not quoted. @throws `INPUT_UNREADABLE` */
export function parseJsonAs<S extends v.GenericSchema>(
  shape: S,
  text: string,
  source: string,
): v.InferOutput<S> {
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), shape), text, { abortEarly: true });
  return parsed.success
    ? parsed.output
    : inputError(source, `${v.getDotPath(parsed.issues[0]) ?? 'its form'} is missing or not valid`);
}

/** The same of a file. */
export const readJsonAs = <S extends v.GenericSchema>(shape: S, file: string): v.InferOutput<S> =>
  parseJsonAs(shape, new TextDecoder().decode(readInput(file)), file);
