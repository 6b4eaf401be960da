// This is separate from `source-error.ts`, which browsers load too.
import { importPackages, type OptionalPackage } from '../system/optional-packages.js';
import { throwSourceError } from './source-error.js';

/**
 * Imports a module that needs optional packages to read a source.
 * @throws `SOURCE_PACKAGE_MISSING`
 */
export function importOptional<T>(
  source: string,
  names: OptionalPackage[],
  load: () => Promise<T>,
): Promise<T> {
  return importPackages(names, load, ({ needs }) =>
    throwSourceError('SOURCE_PACKAGE_MISSING', source, `reading it needs ${needs}`),
  );
}
