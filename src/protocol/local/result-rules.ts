import { optionError } from '../../data/option-error.js';
import type { DecideKey } from '../../data/outcome/host-rules.js';
import { type Outcome, reconcileOutcome } from '../../data/outcome/outcome.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Resolver } from '../../data/resolve/resolve.js';
import type { Schema } from '../../data/schema/schema.js';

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
export interface ResultRules {
  /**
   * The rule for each field whose schema says `{ "function": NAME }`, by that name. If a rule throws or
   * returns an invalid resolution, its field stays unresolved.
   */
  readonly functions?: Readonly<Record<string, Resolver>>;
  /**
   * A function that is consulted first for every disputed key. It cannot change unanimous, settled or
   * unvouched keys.
   */
  readonly decide?: DecideKey;
  /**
   * A function that computes the whole result. It replaces the built-in rules, and cannot be combined with
   * `functions` or `decide`.
   *
   * Its author must then limit the influence of f Byzantine banks as the built-in rules do, and return a
   * `root` that commits to everything decided, because banks sign only that root. An exception from it ends
   * the run.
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
  const rules = {
    ...(functions && { functions: new Map(Object.entries(functions)) }),
    ...(decide && { decide }),
  };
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
 * Refuses a function that no field of the schema names. It would have no effect, so its name is probably
 * misspelt.
 * @throws `OPTION_INVALID`
 */
export function expectFunctions(schema: Schema, functions: ResultRules['functions'] = {}): void {
  const named = schema.fields.flatMap(({ resolve }) =>
    typeof resolve === 'object' && 'function' in resolve ? [resolve.function] : [],
  );
  for (const name of Object.keys(functions))
    if (!named.includes(name)) optionError('functions', `has "${name}", which no field of the schema names`);
}
