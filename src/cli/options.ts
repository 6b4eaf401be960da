import { InvalidArgumentError, Option } from 'commander';
import { parseDay } from '../data/schema/date.js';
import { PROFILES, STATISTICS_MODES } from '../protocol/config/parameters.js';
import type { ProofsMode } from '../protocol/config/proof-terms.js';
import { PROOFS_MODES } from '../protocol/config/proof-terms.js';
import type { ProofOptions } from '../protocol/local/options.js';
import { CONDITION_FORM, parseCondition } from '../sources/dialects/condition.js';

/** The choices of `--protocol`. */
export const PROTOCOLS = ['concordat', 'naive'] as const;

/**
 * A parser of decimal whole numbers from `low` to `high`. Digits only: `1e3`, `0x10`, `1.0` and `+1` are refused rather
 * than guessed at.
 */
export function wholeNumber(low: number, high: number = Number.MAX_SAFE_INTEGER): (text: string) => number {
  return (text) => {
    const value = /^-?[0-9]{1,16}$/.test(text) ? Number(text) : Number.NaN;
    if (!Number.isSafeInteger(value) || value < low || value > high)
      throw new InvalidArgumentError(`It must be a whole number ${range(low, high)}.`);
    return value;
  };
}

/** A parser of decimal numbers from `low` to `high`, such as `0.01`. */
export function decimalNumber(low: number, high: number = Number.MAX_SAFE_INTEGER): (text: string) => number {
  return (text) => {
    const value =
      /^-?[0-9]{0,16}(\.[0-9]{1,16})?$/.test(text) && /[0-9]/.test(text) ? Number(text) : Number.NaN;
    if (!(value >= low && value <= high))
      throw new InvalidArgumentError(`It must be a number ${range(low, high)}.`);
    return value;
  };
}

const range = (low: number, high: number): string =>
  high === Number.MAX_SAFE_INTEGER ? `of at least ${low}` : `from ${low} to ${high}`;

/** The one of `choices` that `text` is; commander's own `choices` cannot be used with a typed result. */
export function oneOf<const C extends readonly string[]>(choices: C): (text: string) => C[number] {
  return (text) => {
    const found = choices.find((choice) => choice === text);
    if (found === undefined) throw new InvalidArgumentError(`It must be one of ${choices.join(', ')}.`);
    return found;
  };
}

/** An option with a closed list of values, which its description names. */
export function choice(flags: string, description: string, choices: readonly string[]): Option {
  return new Option(flags, `${description}: ${choices.join(', ')}`).argParser(oneOf(choices));
}

/** `--statistics`, which says what each mode opens. */
export const statisticsOption = (): Option =>
  new Option(
    '--statistics <mode>',
    'column statistics (count, sum, sum of squares): none; aggregate, opened in sum only; open, bank by bank (default: aggregate under --profile shared; none under private, because totals can reveal a single balance)',
  ).argParser(oneOf(STATISTICS_MODES));

/** `--proofs`. */
export const proofsOption = (): Option =>
  new Option(
    '--proofs <mode>',
    'none; or required: statistics are summed only with a zero-knowledge proof, which needs snarkjs and circom2 (default: none)',
  ).argParser(oneOf(PROOFS_MODES));

/** Whether `count` of `total` is more than a limit; `text` is the limit as it was given. */
export type ShareLimit = ((count: number, total: number) => boolean) & { readonly text: string };

/** A parser of a limit that is a count, `20`, or a share, `0.5%`. */
export function shareLimit(text: string): ShareLimit {
  const match = /^([0-9]{1,15})(?:\.([0-9]{1,6}))?(%?)$/.exec(text);
  const value = Number(text.replace('%', ''));
  if (!match || (match[3] === '' ? match[2] !== undefined : value > 100))
    throw new InvalidArgumentError('It must be a whole number, or a share from 0% to 100%.');
  const isShare = match[3] === '%';
  const exceeds = (count: number, total: number): boolean =>
    isShare ? count * 100 > value * total : count > value;
  return Object.assign(exceeds, { text });
}

/** Words out of `choices`, separated by commas, added to those given before. */
export function someOf<const C extends readonly string[]>(
  choices: C,
): (text: string, earlier?: readonly C[number][]) => readonly C[number][] {
  const one = oneOf(choices);
  return (text, earlier = []) => [...earlier, ...text.split(',').map((word) => one(word.trim()))];
}

/** A bank's name in the form in which files name banks. */
export const bankName = (text: string): string => text.normalize('NFC');

/** Names separated by commas, added to those given before. */
export function names(text: string, earlier: readonly string[] = []): readonly string[] {
  const found = text.split(',').map((name) => name.trim());
  if (found.includes('')) throw new InvalidArgumentError('A name is empty.');
  return [...earlier, ...found];
}

/** One bank and the adversary that controls it, as `bank-05=falsify`. */
export interface Assignment {
  readonly bank: string;
  readonly adversary: string;
}

/** `BANK=ADVERSARY`, added to those given before. A bank's name may hold `=`: the last one separates. */
export function assignments(text: string, earlier: readonly Assignment[] = []): readonly Assignment[] {
  const at = text.lastIndexOf('=');
  const bank = text.slice(0, Math.max(at, 0)).normalize('NFC');
  const adversary = text.slice(at + 1);
  if (bank === '' || adversary === '') throw new InvalidArgumentError('It must read BANK=ADVERSARY.');
  if (earlier.some((other) => other.bank === bank))
    throw new InvalidArgumentError(`Bank "${bank}" has an adversary already.`);
  return [...earlier, { bank, adversary }];
}

/** What cannot be seen, and would not survive being shown: see `printable`. */
const UNSEEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|(?! )\p{Zs}/gu;

/**
 * One word of a command line, quoted for a POSIX shell where it has to be. A word with characters that cannot be seen has them
 * written out, in the quotes that bash, zsh and ksh read, so that it can be shown and pasted.
 */
export function shellQuoted(word: string): string {
  if (word.search(UNSEEN) >= 0) {
    const escaped = word.replace(/[\\']/g, '\\$&').replace(UNSEEN, (character) => {
      const code = character.codePointAt(0)!.toString(16);
      return code.length <= 4 ? `\\u${code.padStart(4, '0')}` : `\\U${code.padStart(8, '0')}`;
    });
    return `$'${escaped}'`;
  }
  return /^[A-Za-z0-9_@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

/** `--compress`, of the commands that measure naive broadcast. */
export function compressOption(): Option {
  return new Option(
    '--compress',
    'measure naive broadcast compressed however large the books are (default: up to 2 MiB of them)',
  );
}

/** `--as-of`, of commands that read banks' files. */
export const asOfOption = (): Option =>
  new Option(
    '--as-of <yyyy-mm-dd>',
    'read rows up to this day, by the field that the schema names under "asOf"',
  ).argParser((text) => {
    if (parseDay(text) === null) throw new InvalidArgumentError('It is no such day.');
    return text;
  });

/** `--where`, likewise. */
export const whereOption = (): Option =>
  new Option(
    '--where <condition>',
    'read rows that meet it, as "currency = EUR|USD"; may be repeated',
  ).argParser((text, earlier: readonly string[] = []) => {
    if (parseCondition(text) === null) throw new InvalidArgumentError(`It is not ${CONDITION_FORM}.`);
    return [...earlier, text];
  });

/** `--profile`, with the default that the command has, in words. */
export const profileOption = (defaultProfile = 'shared'): Option =>
  new Option(
    '--profile <name>',
    `shared: any member can run a dictionary attack, and Byzantine members can obtain any record; private: guesses cost a limited budget, and only keys that f + 1 honest banks hold can be disclosed (default: ${defaultProfile})`,
  ).argParser(oneOf(PROFILES));

/** `--oprf-budget`, of the same. */
export const oprfBudgetOption = (): Option =>
  new Option(
    '--oprf-budget <n>',
    'evaluations that each bank grants each in a period; a record takes two (default: what changes take, 16 at least)',
  ).argParser(wholeNumber(1, 2 ** 32 - 1));

/** `--oprf-allowance`, of the same. */
export const oprfAllowanceOption = (): Option =>
  new Option('--oprf-allowance <n>', 'more of them, once (default: what the largest book takes)').argParser(
    wholeNumber(0, 2 ** 32 - 1),
  );

/** The option for the manifest parameter `disclosureRateLimit`. */
export const rateLimitOption = (): Option =>
  new Option(
    '--quota, --disclosure-rate-limit <n>',
    'disputed records that one bank can be made to open in each epoch; it limits work and is no privacy bound (default: as many as always fit into 16 MiB)',
  ).argParser(wholeNumber(0, 2 ** 32 - 1));

/** What an option was given, as commander hands it over after parsing. */
export type FlagValue = string | number | boolean | readonly string[] | undefined;

/** A command to paste into a shell that runs `command` with these options and arguments again. */
export function commandLine(
  command: string,
  flags: Readonly<Record<string, FlagValue>>,
  args: readonly string[],
): string {
  const words = ['npx', 'concordat', command];
  for (const [name, value] of Object.entries(flags)) {
    const flag = `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    if (value === true) words.push(flag);
    else if (Array.isArray(value)) for (const each of value as readonly string[]) words.push(flag, each);
    else if (value !== undefined && value !== false) words.push(flag, String(value));
  }
  // A file whose name begins with a dash is not an option.
  if (args.some((arg) => arg.startsWith('-'))) words.push('--');
  return [...words, ...args].map(shellQuoted).join(' ');
}

/** `--shares`. */
export const sharesOption = (): Option =>
  new Option(
    '--shares <folder>',
    'the bank’s shares of the key of tags (default: shares, beside the keystore)',
  );

/** `--lost-share`. */
export const lostShareOption = (): Option =>
  new Option('--lost-share', 'this bank has lost its share of the key of tags, and is to get another');

/** `--new-key`. */
export const newKeyOption = (): Option =>
  new Option('--new-key', 'replace the key of tags: every book is tagged again');

/** `--succeeds`. */
export const succeedsOption = (): Option =>
  new Option('--succeeds <file>', 'the manifest in force, whose profile and key of tags are handed on');

/** What `--proofs` means for a simulation or a rehearsal: real proofs, under development keys. @throws `ZK_PACKAGE_MISSING` */
export async function dryRunProofs(
  proofs: ProofsMode | undefined,
  show: (text: string) => void,
): Promise<ProofOptions> {
  if (proofs !== 'required') return {};
  show('preparing the circuit');
  const { openProver } = await import('../zk/index.js');
  return { proofs, prover: await openProver({ keys: 'development' }) };
}
