/** Checks the option `reconcileFunction`, for dry runs and for real banks. */

import { throwOptionError } from '../../data/option-error.js';
import type { ReconcileFunction } from '../../data/resolve/reconcile-function.js';
import {
  DEFAULT_TIME_LIMIT_MS,
  type FunctionTerms,
  functionLabel,
  functionTermsFault,
} from './parameters.js';

/**
 * Returns the terms under which a new manifest would name a function.
 * @throws `OPTION_INVALID` if the value is no reconcile function
 */
export function termsOfFunction(given: ReconcileFunction): FunctionTerms {
  if (typeof given?.run !== 'function') {
    throwOptionError('reconcileFunction', 'must be { name, version, run }');
  }
  const { name, version, timeLimitMs = DEFAULT_TIME_LIMIT_MS } = given;
  const fault = functionTermsFault({ name, version, timeLimitMs });
  return fault ? throwOptionError('reconcileFunction', fault) : { name, version, timeLimitMs };
}

/**
 * Returns the function that a manifest names, out of one or a list.
 * @throws `OPTION_INVALID`
 */
export function findFunction(
  given: ReconcileFunction | readonly ReconcileFunction[],
  terms: FunctionTerms,
): ReconcileFunction {
  const all = [given].flat();
  const names = all.map(termsOfFunction).map(functionLabel);
  const wanted = functionLabel(terms);
  return (
    all[names.indexOf(wanted)] ??
    throwOptionError(
      'reconcileFunction',
      `has ${names.join(', ') || 'none'}, but the manifest names ${wanted}`,
    )
  );
}
