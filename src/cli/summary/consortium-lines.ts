import { toHex } from '../../crypto/encoding/bytes.js';
import { listedNames } from '../../data/resolve/names.js';
import { takesHeadStart } from '../../protocol/consortium/head-start.js';
import { voteRoute } from '../../protocol/consortium/parameters.js';
import { schemeOf } from '../../protocol/consortium/post-quantum-keys.js';
import type { Proposal } from '../../protocol/consortium/proposal.js';
import type { Paint } from '../terminal/paint.js';
import { proofKeyFacts } from './proof-words.js';
import { label } from './summary.js';
import { toleranceInWords } from './verdict.js';

/** What a quota comes to that no number fixes. */
const BOOK_QUOTA = 'of a hundredth of each book, 16 at least';

/** What a person has to know of a consortium before the bank joins it. */
export function consortiumLines(
  {
    name,
    banks,
    faults,
    schema,
    parameters,
    proofs,
  }: Omit<Proposal, 'banks'> & { readonly banks: readonly { readonly id: string }[] },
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
        headStart: takesHeadStart({ parameters, schema }),
        votes: voteRoute(parameters, banks.length),
      })
        .map(([key, value]) => `${key} ${value ?? BOOK_QUOTA}`)
        .join(', '),
      paint,
    ),
    ...(scheme ? label('Co-signed', `with ${scheme}, by ${faults + 1} executors at least`, paint) : []),
    ...proofKeyFacts(proofs).flatMap(([name, text]) => label(name, text, paint)),
  ];
}
