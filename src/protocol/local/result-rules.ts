import { optionError } from '../../data/option-error.js';
import type { CustomRules } from '../../data/outcome/host-rules.js';
import { type Outcome, reconcileOutcome } from '../../data/outcome/outcome.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import { isRowObject } from '../../data/schema/row.js';
import type { Schema } from '../../data/schema/schema.js';
import { didYouMean } from '../../data/schema/spelling.js';

/** Computes the result of an epoch from its agreed inputs. */
export type Reconcile = (request: ReconcileRequest) => Outcome;

/**
 * Functions that change how the result is computed from the agreed inputs. Without any, the schema's rules
 * decide.
 *
 * The host runs them outside the protocol core, once for each bank and epoch. They must be deterministic and
 * the same at every bank. Otherwise termination is lost, but never agreement: executors compute different
 * results, and nothing is sealed unless 2f + 1 of them agree.
 */
export interface ResultRules extends CustomRules {
  /**
   * A function that computes the whole result. It replaces the built-in rules, and cannot be combined with
   * `functions` or `decide`.
   *
   * Its author must then limit the influence of f Byzantine banks as the built-in rules do, and return a
   * `root` that commits to everything decided, because banks sign only that root. An exception from it ends
   * the dry run.
   */
  readonly reconcile?: Reconcile;
}

/**
 * Returns the function that computes a result under these rules.
 * @throws `OPTION_INVALID` if `reconcile` is combined with rules that it would ignore
 */
export function reconcileFunctionOf({ functions, decide, reconcile }: ResultRules): Reconcile {
  if (reconcile) {
    for (const [option, rule] of Object.entries({ functions, decide }))
      if (rule) optionError(option, 'has no effect beside reconcile, which computes the whole result');
    return reconcile;
  }
  const rules = { ...(functions && { functions }), ...(decide && { decide }) };
  return (request) => reconcileOutcome(request, rules);
}

/** Picks the result rules out of a larger options object. */
export function resultRulesOf({ functions, decide, reconcile }: ResultRules): ResultRules {
  return { ...(functions && { functions }), ...(decide && { decide }), ...(reconcile && { reconcile }) };
}

/** Returns the names of the given rules as a report parameter, or no parameter if there are none. */
export function describeRules(rules: ResultRules): Readonly<Record<string, string>> {
  const { functions = {}, decide, reconcile } = rules;
  const given = [
    ...Object.keys(functions),
    ...(decide ? ['decide'] : []),
    ...(reconcile ? ['reconcile'] : []),
  ];
  return given.length === 0 ? {} : { rules: given.join(', ') };
}

/**
 * Refuses a rule that is not a function, and a function that no field of the schema names. The latter would have
 * no effect, so its name is probably misspelt.
 * @throws `OPTION_INVALID`
 */
export function expectRules(schema: Schema, { functions = {}, decide }: CustomRules): void {
  if (decide !== undefined && typeof decide !== 'function') optionError('decide', 'is not a function');
  if (!isRowObject(functions)) optionError('functions', 'is not an object of functions by name');
  const named = schema.fields.flatMap(({ resolve }) =>
    typeof resolve === 'object' && 'function' in resolve ? [resolve.function] : [],
  );
  for (const [name, rule] of Object.entries(functions)) {
    if (!named.includes(name))
      optionError('functions', `has "${name}", which no field of the schema names${didYouMean(name, named)}`);
    if (typeof rule !== 'function') optionError('functions', `has "${name}", which is not a function`);
  }
}
