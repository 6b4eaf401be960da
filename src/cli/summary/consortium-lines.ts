import { toHex } from '../../crypto/encoding/bytes.js';
import { statisticsFields } from '../../data/records/statistics.js';
import { listedNames } from '../../data/resolve/names.js';
import { defaultDisclosureRateLimit } from '../../protocol/consortium/payload-size.js';
import { schemeOf } from '../../protocol/consortium/post-quantum-keys.js';
import type { Proposal } from '../../protocol/consortium/proposal.js';
import { type KeyHolders, newKeyReason } from '../../protocol/tag-key/rules.js';
import { type GuessingLimits, guessesBought, tagThreshold } from '../../protocol/tag-key/terms.js';
import { counted, grouped } from '../terminal/amount.js';
import type { Paint } from '../terminal/paint.js';
import { proofKeyFacts } from './proof-words.js';
import { label } from './summary.js';
import { STATISTICS_LEAK } from './tag-words.js';
import { toleranceInWords } from './verdict.js';

/** What a person has to know of a consortium before the bank joins it. */
export function consortiumLines(
  {
    name,
    banks,
    faults,
    schema,
    parameters,
    proofs,
    guessing,
  }: Omit<Proposal, 'banks'> & Pick<KeyHolders, 'banks'>,
  paint: Paint,
): string[] {
  const scheme = schemeOf(banks);
  return [
    ...label('Consortium', `${name}, ${toleranceInWords(banks.length, faults)}`, paint),
    ...label('Banks', listedNames(banks.map(({ id }) => id)), paint),
    ...label('Schema', `${schema.name} ${schema.version}, ${toHex(schema.digest)}`, paint),
    ...label(
      'Parameters',
      Object.entries({
        ...parameters,
        disclosureRateLimit: parameters.disclosureRateLimit ?? defaultDisclosureRateLimit(schema),
      })
        .map(([key, value]) => `${key} ${value}`)
        .join(', '),
      paint,
    ),
    ...(scheme ? label('Co-signed', `with ${scheme}, by ${faults + 1} executors at least`, paint) : []),
    ...[...proofKeyFacts(proofs), ...guessingFacts({ banks, faults, schema, guessing })].flatMap(
      ([name, text]) => label(name, text, paint),
    ),
    ...(opensGuesses({ schema, parameters, guessing }) ? label('Warning', STATISTICS_LEAK, paint) : []),
  ];
}

type Disclosing = Pick<Proposal, 'schema' | 'parameters' | 'guessing'>;

const opensGuesses = ({ schema, parameters, guessing }: Disclosing): boolean =>
  Boolean(guessing) && parameters.statistics !== 'none' && statisticsFields(schema).length > 0;

/** Warns of statistics beside tags on standard error: before a password is asked for, and also with `--json`. */
export function warnOfStatistics(terms: Disclosing): void {
  if (opensGuesses(terms)) process.stderr.write(`concordat: ${STATISTICS_LEAK}\n`);
}

/** What a bank agrees to where guessing takes a quorum, above all what liars can still buy. */
export function guessingFacts(terms: KeyHolders & Pick<Proposal, 'schema' | 'guessing'>): [string, string][] {
  const { banks, faults, schema, guessing } = terms;
  if (!guessing) return [];
  const { version, budget, allowance, predecessor } = guessing;
  const fate = !predecessor
    ? ''
    : version === predecessor.guessing.version
      ? ', shared anew: all tags stay'
      : `, a new one (${newKeyReason(predecessor, terms) ?? 'on demand'}): every book is tagged again`;
  return [
    [
      'Guessing',
      `takes ${tagThreshold(faults)} of ${banks.length} banks; each grants each ${grouped(budget)} evaluations an epoch, and ${grouped(allowance)} once`,
    ],
    ['Exposure', exposure(banks.length, faults, schema, guessing)],
    ['Key of tags', `version ${version}${fate}`],
  ];
}

/** What f of n banks can buy, in words. Partitions have one key and count apart, so what all grant can be spent on one. */
export function exposure(
  banks: number,
  faults: number,
  { partition }: Proposal['schema'],
  { budget, allowance }: GuessingLimits,
): string {
  const parts = partition?.count ?? 1;
  const bought = (evaluations: number) => grouped(guessesBought(banks, faults, parts * evaluations));
  const where = parts > 1 ? `, in all ${grouped(parts)} partitions together` : '';
  return faults === 0
    ? 'every bank has the whole key, and can test guesses without limit'
    : `${counted(faults, 'lying bank')} can test ${bought(budget)} guesses an epoch, and ${bought(allowance)} once${where}, also against messages of earlier epochs`;
}
