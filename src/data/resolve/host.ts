import {
  type FieldClaim,
  type Resolution,
  type ResolveContext,
  type Resolver,
  unresolved,
} from './claims.js';

/**
 * Custom rules of the host application, by the name that the schema uses for them. Each must be deterministic
 * and the same at every bank: no clock, randomness or floating point, and no ordering other than that of its
 * arguments. Otherwise banks compute different results, and the epoch gets no seal if too few agree. Each
 * must also terminate, because nothing interrupts it.
 */
export type HostFunctions = ReadonlyMap<string, Resolver>;

/**
 * The maximum length, in UTF-16 units, to which an error message from host code is quoted in the reason for
 * an unresolved field.
 */
const MAX_MESSAGE = 200;

/**
 * Runs host code. If it throws, returns the result of `failed` with a human-readable reason, because an error
 * in the host must not stop the epoch.
 */
export function guarded<T>(name: string, run: () => T, failed: (reason: string) => T): T {
  try {
    return run();
  } catch (error) {
    return failed(`${name} failed: ${messageOf(error)}`);
  }
}

function messageOf(error: unknown): string {
  try {
    const message = error instanceof Error ? error.message : String(error);
    return String(message).slice(0, MAX_MESSAGE).toWellFormed();
  } catch {
    return 'it threw a value that cannot be converted to text';
  }
}

/**
 * Resolves a field with a host function. The function receives copies, so that it cannot affect later fields.
 * The field is unresolved if the function throws or returns an invalid resolution.
 */
export function resolveByHost(
  name: string,
  rule: Resolver,
  claims: readonly FieldClaim[],
  context: ResolveContext,
): Resolution {
  const title = `function "${name}"`;
  return guarded(
    title,
    () => {
      const copies = claims.map(({ value, banks }) => ({ value, banks: [...banks] }));
      const inputs = context.bankIds.length;
      const answer: unknown = rule(copies, {
        ...context,
        bankIds: [...context.bankIds],
        lacking: [...(context.lacking ?? [])],
      });
      return readResolution(answer, inputs) ?? unresolved(`${title} returned no resolution`);
    },
    unresolved,
  );
}

/** Returns a copy of a well-formed resolution, or null. Getters of `answer` may throw. */
function readResolution(answer: unknown, inputs: number): Resolution | null {
  if (typeof answer !== 'object' || answer === null) return null;
  const { state, reason, value, rule, supporters, dissenters, margin } = answer as Record<string, unknown>;
  if (state === 'unresolved') return typeof reason === 'string' ? unresolved(reason) : null;
  if (state !== 'decided' || !isValue(value)) return null;
  if (typeof rule !== 'string' || typeof margin !== 'number' || !Number.isSafeInteger(margin)) return null;
  if (!areInputIndexes(supporters, inputs) || !areInputIndexes(dissenters, inputs)) return null;
  return { state, value, rule, supporters: [...supporters], dissenters: [...dissenters], margin };
}

const isValue = (value: unknown): value is bigint | string | boolean | null =>
  value === null || ['bigint', 'string', 'boolean'].includes(typeof value);

const areInputIndexes = (indexes: unknown, inputs: number): indexes is number[] =>
  Array.isArray(indexes) &&
  indexes.length <= inputs &&
  indexes.every((index) => Number.isInteger(index) && index >= 0 && index < inputs);
