import { type ProofTerms, proofTermsSummary } from '../../consortium/manifest/proof-terms.js';
import { listedNames } from '../../data/resolve/bank-names.js';
import type { ProofReport } from '../model/proofs-report.js';
import type { Report } from '../model/report.js';
import { listed } from './facts.js';
import { byteSize, counted, duration, groupedText } from './numbers.js';

/** The description of each status of a bank's proof. */
export const PROOF_STATES: Readonly<Record<ProofReport['state'], string>> = {
  proven: 'proven',
  unproven: 'no true proof',
  'false-rows': 'a false row commitment',
  'unopened-rows': 'rows that were not opened',
  'not-asked': 'not asked to prove',
};

const DEVELOPMENT = 'development keys, under which anybody can prove anything';

/** Describes the prover and the keys of a run. */
export const proverInWords = ({ parameters }: Report): string =>
  `${parameters.prover === 'stand-in' ? 'by a stand-in for the prover' : 'Groth16'}, with ${DEVELOPMENT}`;

/**
 * Describes how much the rows that no other bank can check may add to each of a bank's sums. Empty if it has
 * no such rows.
 */
export function uncheckedInWords({ unchecked, uncheckedSums }: ProofReport): string {
  if (unchecked === 0) return '';
  const end = (sum: string | null, bound: string) => (sum === null ? `any (no ${bound})` : groupedText(sum));
  return uncheckedSums
    .map(({ field, least, most }) => `${field} from ${end(least, 'min')} to ${end(most, 'max')}`)
    .join(', ');
}

/** Returns label and text pairs on each bank's proof of its statistics. Empty if the run has no proofs. */
export function proofFacts(report: Report): [string, string][] {
  if (!report.proofs) return [];
  const lines = report.proofs.map((each) => {
    const { bank, state, summed, rows, unchecked, bytes, provingMs } = each;
    const rest =
      unchecked === 0
        ? ''
        : `; nobody else can check ${counted(unchecked, 'row')}: ${uncheckedInWords(each)}`;
    return `${bank}: ${PROOF_STATES[state]}${summed ? '' : ', not summed'}; ${counted(rows, 'row')}, ${duration(provingMs)}, ${byteSize(bytes)}${rest}`;
  });
  return listed('Proofs', [proverInWords(report), ...lines]);
}

/**
 * Returns label and text pairs on a manifest's limits and keys for proofs. Empty if it requires no proofs.
 */
export function proofKeyFacts(terms: ProofTerms | undefined): [string, string][] {
  if (!terms) return [];
  const { keys, key, circuit, transcript, contributors, maxRows, provingTime } = proofTermsSummary(terms);
  const phases = contributors.map((banks, i) => `phase ${i + 1} by ${listedNames(banks)}`).join('; ');
  const facts: [string, string][] = [
    [
      'Proofs',
      `required, of up to ${counted(maxRows, 'row')}; a view waits up to ${duration(provingTime)} for them`,
    ],
    ['', keys === 'development' ? DEVELOPMENT : `keys of a ceremony: ${phases}`],
    ['Proof key', key],
    ['Circuit', circuit],
  ];
  return transcript ? [...facts, ['Ceremony', transcript]] : facts;
}

/** The things that the reader of a seal has to trust if proofs are required. */
export const PROOF_TRUST_ASSUMPTIONS: readonly string[] = [
  'the signers, that they checked the proofs against their records: a seal holds neither, nor says whether there were totals',
  'the manifest, for where the keys come from; and that nobody knows their trapdoor',
  'each bank, within the schema’s bounds, for its rows that nobody else can check',
];
