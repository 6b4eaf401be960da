import * as v from 'valibot';
import { isObject } from '../../errors/argument.js';
import { NAMED_STEPS, type NormaliseStep } from './field.js';
import { didYouMean, spellerOf } from './spelling.js';

/** Returns whether a value is an object other than null or an array. */
export const isPlainObject = (input: unknown): input is Record<string, unknown> =>
  isObject(input) && !Array.isArray(input);

/**
 * Validates an object that is later read with `Object.entries`. Valibot's own `record` silently drops keys
 * such as `constructor`.
 */
export const plainObject = v.custom<Record<string, unknown>>(isPlainObject, 'is not an object');

const textMap = v.pipe(
  plainObject,
  v.check(
    (map) => Object.values(map).every((to) => typeof to === 'string'),
    'has a value that is not a string',
  ),
);

/** Gives a named step its canonical spelling. */
export const spellStep = spellerOf(NAMED_STEPS, { uppercase: 'upper', lowercase: 'lower' });

/** The JSON form of a list of normalisation steps. */
export const stepsShape = v.array(
  v.union(
    [
      v.picklist(NAMED_STEPS),
      v.strictObject({ map: textMap }),
      v.strictObject({ dropPrefix: v.string() }),
      v.strictObject({ replace: v.string(), with: v.string() }),
      v.strictObject({ pad: v.number(), with: v.string() }),
    ],
    ({ input }) =>
      `is none of ${NAMED_STEPS.join(', ')}, { map: texts to texts }, { dropPrefix: text }, { replace: text, with: text }, { pad: length, with: character }${didYouMean(input, NAMED_STEPS)}`,
  ),
);

/** Converts one step from its JSON form, with its texts normalised to NFC. */
export function defineStep(step: v.InferOutput<typeof stepsShape>[number]): NormaliseStep {
  if (typeof step === 'string') return step;
  if ('dropPrefix' in step) return { dropPrefix: step.dropPrefix.normalize('NFC') };
  if ('replace' in step) return { replace: step.replace.normalize('NFC'), with: step.with.normalize('NFC') };
  if ('pad' in step) return { pad: step.pad, with: step.with.normalize('NFC') };
  const entries = Object.entries(step.map) as [string, string][];
  return { map: new Map(entries.map(([from, to]) => [from.normalize('NFC'), to.normalize('NFC')])) };
}

/**
 * Converts parsed JSON to steps, or returns a description of the problem. `stepsIssue` performs further
 * checks.
 */
export function defineSteps(json: unknown): NormaliseStep[] | string {
  if (!Array.isArray(json)) return 'is not a list of steps';
  const steps = json.map((step) => (typeof step === 'string' ? spellStep(step) : step));
  const result = v.safeParse(stepsShape, steps, { abortEarly: true });
  if (result.success) return result.output.map(defineStep);
  const at = result.issues[0].path?.[0]?.key;
  return `has a step, number ${Number(at ?? 0) + 1}, that ${result.issues[0].message}`;
}
