import type { SimilarKeys } from '../../protocol/model/outcome/similar-keys.js';
import { fewNames } from './findings.js';
import { counted } from './numbers.js';

const VARIATIONS = {
  spacing: 'spaces',
  case: 'case',
  branch: 'the branch code XXX',
  padding: 'leading zeros',
} as const;

/** The most spellings of the example that are shown. */
const MAX_SPELLINGS = 3;

/**
 * Describes keys that banks write differently, with an example and the remedy. `schema` says where that
 * belongs.
 */
export function similarKeysInWords(
  { field, keys, differBy, banks, example, normalise }: SimilarKeys,
  schema = 'the schema',
): string {
  const ways = differBy.map((variation) => VARIATIONS[variation]).join(' or ');
  const spellings = example
    .slice(0, MAX_SPELLINGS)
    .map((spelling) => `${JSON.stringify(spelling.text)} at ${fewNames(spelling.banks)}`);
  const remedy =
    normalise === null
      ? 'let the banks export it in one form'
      : `add ${JSON.stringify(normalise)} to "normalise" of ${field} in ${schema}`;
  return (
    `Check ${field} at ${fewNames(banks)}: ${counted(keys, 'key')} ${keys === 1 ? 'differs' : 'differ'} from other banks' only by ${ways}, ` +
    `so the records are not compared (${spellings.join('; ')}). If they are the same records, ${remedy}`
  );
}
