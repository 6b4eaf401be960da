import { toHex } from '../../crypto/encoding/bytes.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import type { ManifestProposal } from '../../protocol/config/manifest-proposal.js';
import { defaultDisclosureRateLimit } from '../../protocol/config/payload-size.js';
import { schemeOf } from '../../protocol/config/post-quantum-keys.js';
import { type PrivacyTerms, privacyNotice, profileOf } from '../../protocol/config/profile.js';
import { newKeyReason, type Shareholders } from '../../protocol/oprf/dkg/resharing-rules.js';
import { DEFAULT_BUDGET_PERIOD, oprfThreshold } from '../../protocol/oprf/terms.js';
import type { Paint } from '../terminal/paint.js';
import { label } from '../terminal/table.js';
import { grouped } from './amount.js';
import { proofKeyFacts } from './proof-words.js';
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
    oprf: guessing,
  }: Omit<ManifestProposal, 'banks' | 'profile'> & Pick<Shareholders, 'banks'>,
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
    ...[...proofKeyFacts(proofs), ...profileFacts({ banks, faults, oprf: guessing })].flatMap(
      ([name, text]) => label(name, text, paint),
    ),
  ];
}

/** The profile and, under `private`, the OPRF limits and what becomes of the key, as labelled facts. */
export function profileFacts(terms: Shareholders & Pick<ManifestProposal, 'oprf'>): [string, string][] {
  const { banks, faults, oprf: guessing } = terms;
  const profile: [string, string] = ['Profile', profileOf(terms)];
  if (!guessing) return [profile];
  const { version, budget, allowance, period = DEFAULT_BUDGET_PERIOD, predecessor } = guessing;
  const fate = !predecessor
    ? ''
    : version === predecessor.oprf.version
      ? ', shared anew: all tags stay'
      : `, a new one (${newKeyReason(predecessor, terms) ?? 'on demand'}): every book is tagged again`;
  return [
    profile,
    [
      'OPRF',
      `takes ${oprfThreshold(faults)} of ${banks.length} banks; each grants each ${grouped(budget)} evaluations every ${grouped(period)} s, and ${grouped(allowance)} once`,
    ],
    ['Key of tags', `version ${version}${fate}`],
  ];
}

/** The privacy notice as part of a page, each line under its own label. */
export const privacyLines = (terms: PrivacyTerms, paint: Paint): string[] =>
  privacyNotice(terms).flatMap((line) => {
    const colon = line.indexOf(': ');
    return label(line.slice(0, colon), line.slice(colon + 2), paint);
  });

/** Writes the privacy notice to standard error, so that it is seen before a password is asked for, and also with `--json`. */
export function showPrivacyNotice(terms: PrivacyTerms): void {
  const heading = `concordat: before you sign, this is what other members can learn under the ${profileOf(terms)} profile:`;
  process.stderr.write(`${[heading, ...privacyNotice(terms)].join('\n  ')}\n`);
}
