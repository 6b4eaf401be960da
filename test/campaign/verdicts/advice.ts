// Follows every piece of advice to compare less, as a user who trusts it would, and judges the runs that come after it.
import { dueField, type NoisyFiles, paymentSchema, type SchemaJson } from './noisy-files.js';

/** The settings of a run that advice can change. */
export interface Settings {
  schema: SchemaJson;
  /** The names for `--ignore`. */
  readonly ignored: Set<string>;
  /** The dialect of each bank that has one. */
  readonly dialects: Map<string, object>;
}

/** What a user is told by one run. */
export interface Round {
  /** The refusal, or the steps of the summary and of all reports, or the questions of inference. */
  readonly texts: readonly string[];
  /** Null if nothing was compared. The field is empty for a break about a whole record. */
  readonly breaks: readonly { readonly key: string; readonly field: string }[] | null;
}

/** The result of following the advice on one set of files. */
export interface AdviceVerdict {
  readonly violations: readonly string[];
  /** The texts that have changed the settings. */
  readonly followed: readonly string[];
}

const MAX_ROUNDS = 3;

/** Each form of advice, with the change that it asks for. The groups of the pattern are passed on. */
const ADVICE: readonly [RegExp, (settings: Settings, ...groups: string[]) => void][] = [
  [
    /--ignore (?!a column|leaves)(\w+(?:,\w+)*)/,
    ({ ignored }, names) => {
      for (const name of names.split(',')) ignored.add(name);
    },
  ],
  [
    /"empty": "abstain" for (.+?) in the schema/,
    ({ schema }, names) => {
      for (const name of names.split(/, | and /)) schema.fields[name]!.empty = 'abstain';
    },
  ],
  [/Check the field (\w+):.*remove the field/, ({ schema }, name) => delete schema.fields[name]],
  [/Export (\w+), or remove it/, ({ schema }, name) => delete schema.fields[name]],
  [
    /(bank-\d)\.\w+.*add ("constants": \{.*?\}) to its dialect/,
    ({ dialects }, bank, constants) => dialects.set(bank, JSON.parse(`{${constants}}`)),
  ],
  [
    /^fields\.(\w+): .*"empty": "abstain"/,
    ({ schema }, name) => Object.assign(schema.fields[name]!, { empty: 'abstain' }),
  ],
  [/^absence: .*"abstain"/, ({ schema }) => Object.assign(schema, { absence: 'abstain' })],
];

/** Matches any advice to compare less, so that a new wording cannot escape the list above. */
const COMPARES_LESS = /--ignore|"abstain"|remove (the field|it from)|"constants"/;
/** Matches advice that says what it loses. */
const WARNING = /not compared|no break/;

/** Applies all advice in a text to the settings, and returns whether there was any. */
function follow(text: string, settings: Settings): boolean {
  const found = ADVICE.flatMap(([pattern, apply]) => {
    const match = pattern.exec(text);
    return match ? { apply, groups: match.slice(1) } : [];
  });
  for (const { apply, groups } of found) apply(settings, ...groups);
  return found.length > 0;
}

/**
 * Runs the files, follows the advice, and runs them again, for up to three rounds of advice. Advice that is given before
 * anything was compared may hide the planted error if it says what it loses. Advice on a result must never hide it.
 * @param run compares the files under these settings
 * @param expectsAdvice whether the reader sees all records, so that harmless noise must get its advice
 */
export async function followAdvice(
  noisy: NoisyFiles,
  run: (settings: Settings) => Promise<Round>,
  expectsAdvice = false,
): Promise<AdviceVerdict> {
  const { kind, key, field } = noisy.error;
  const settings: Settings = { schema: paymentSchema(), ignored: new Set(), dialects: new Map() };
  const violations: string[] = [];
  const followed: string[] = [];
  let wasWarned = false;
  let wasShown = false;

  for (let round = 0; ; round++) {
    const { texts, breaks } = await run(settings);
    const isShown = breaks?.some((each) => each.key === key && each.field === field) ?? false;
    if (breaks && !isShown && (wasShown || !wasWarned)) {
      violations.push(`advice: ${kind} in ${key} has no break after [${followed.join(' | ')}]`);
      break;
    }
    // Once a constant has replaced a bank's amounts, every row has a break in them, which says nothing about the error.
    const isUnread = field === 'amount' && settings.dialects.size > 0;
    wasShown ||= isShown && !isUnread;
    if (round === MAX_ROUNDS) break;

    const advice = [...new Set(texts)].filter((text) => COMPARES_LESS.test(text));
    for (const text of advice) {
      if (follow(text, settings)) followed.push(text);
      else violations.push(`advice: the campaign cannot follow "${text}"`);
      if (!WARNING.test(text)) violations.push(`advice: "${text}" does not say what it loses`);
    }
    wasWarned ||= breaks === null && advice.some((text) => WARNING.test(text));
    if (advice.length === 0) break;
  }

  const due = expectsAdvice && dueField(noisy);
  if (due && !followed.some((text) => text.includes(due))) violations.push(`advice: there is none on ${due}`);
  return { violations, followed };
}
