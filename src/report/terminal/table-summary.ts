// The summary of a partitioned table that `partitions run` and `export` print. It is made of the parts of
// that of `reconcile`.

import type { Manifest } from '../../consortium/manifest/manifest.js';
import { resolutionOf } from '../../protocol/model/seal/seal.js';
import type { KeyCounts } from '../model/report.js';
import type { SealedPartition, TableFindings } from '../model/whole-table.js';
import { toleranceInWords } from '../text/bank-words.js';
import { type Fact, labelledLines, listed } from '../text/facts.js';
import { type Findings, type ResultSummary, type Verdict, verdictOf } from '../text/findings.js';
import { nextSteps } from '../text/next-steps.js';
import { counted } from '../text/numbers.js';
import type { Paint } from '../text/paint.js';
import { partitionsInWords } from '../text/partition.js';
import { fieldTitles, noBreaksInWords, tallyInWords, whoseInWords } from './break-lines.js';
import { breakTable } from './break-table.js';
import { differenceFacts, keyLines, resultFacts, titleLines } from './summary.js';

/** An epoch of a partitioned table, as one bank holds it. */
export interface TableReport extends TableFindings {
  readonly bank: string;
  readonly partitions: readonly SealedPartition[];
  /** The root of the combined seal. */
  readonly root: string;
  readonly keys: KeyCounts;
  /** The partitions of which the bank lacks the result. */
  readonly incomplete: readonly number[];
  /** The partitions of which it has the rows, but not the breaks. */
  readonly fetched: readonly number[];
  /** The partitions whose export is older than the previous cut, while that of another is newer. */
  readonly notRewritten: readonly number[];
}

/**
 * Returns the summary of a partitioned table, for a terminal of 80 columns.
 * @param lastFacts the facts that end the summary, such as where its files are
 */
export function tableSummaryLines(table: TableReport, paint: Paint, lastFacts: readonly Fact[]): string[] {
  const { partitions, incomplete, fetched, keys } = table;
  const { manifest, seal } = partitions[0]!;
  const isComplete = incomplete.length === 0;
  const report = resultSummaryOf(table);
  const findings: Findings = {
    differences: table.differences,
    reportOf: table.bank,
    isPartitioned: true,
    breaksLocation: 'breaks.csv',
  };
  const settings = [
    toleranceInWords(manifest.size, manifest.faults),
    `quorum ${manifest.quorum}`,
    counted(partitions.length, 'partition'),
    `epoch ${seal.header.epoch}`,
  ];

  const hasAllBreaks = isComplete && fetched.length === 0;
  const verdict = hasAllBreaks ? verdictOf(report, findings) : incompleteVerdict(report, table);
  // Only the seals count the unvouched keys of a partition whose breaks this bank lacks.
  const differences = { ...table.differences, ...(!hasAllBreaks && { unvouched: keys.unvouched }) };
  // The count of rows and the advice on breaks would pass for those of the whole table.
  const facts = resultFacts(report, { ...findings, differences }).filter(
    ([name]) => isComplete || name !== 'Rows',
  );
  const steps = hasAllBreaks ? nextSteps(report, findings) : [isComplete ? FETCHED_STEP : INCOMPLETE_STEP];
  return [
    '',
    ...titleLines(manifest.schema.name, verdict, settings, paint),
    '',
    ...labelledLines(facts, paint),
    ...tableBreakLines(table, manifest, paint),
    ...labelledLines(differenceFacts(report, findings), paint),
    ...labelledLines(listed('Next', steps), paint),
    ...(keys.total > 0 ? keyLines(report, true, paint) : []),
    ...labelledLines([['Notices', staleInWords(table)], ['Root hash', table.root], ...lastFacts], paint),
  ];
}

const INCOMPLETE_STEP = 'Ask another bank for this epoch’s table, which `concordat export` writes';
const FETCHED_STEP = 'Compare your records with this epoch’s table, which `concordat export` writes';

/** Returns the facts on which the verdict and the next steps are based. */
function resultSummaryOf({ partitions, keys, notCompared }: TableReport): ResultSummary {
  const { size, faults, quorum, profile, banks } = partitions[0]!.manifest;
  const resolutions = partitions.flatMap(
    ({ manifest, seal }) => resolutionOf(manifest, seal).resolution ?? [],
  );
  return {
    agreement: true,
    banks: size,
    faults,
    quorum,
    profile,
    keys,
    notCompared,
    resolution: { isCertified: resolutions.every(({ isCertified }) => isCertified) },
    statistics: null,
    statisticsWithheld: null,
    // A bank that was left out has an entry in `notCompared`, which says so.
    perBank: banks.map(({ id }) => ({ id, state: 'agreed' })),
  };
}

/** Returns the verdict that the seals support, for a bank that lacks some results. */
function incompleteVerdict(report: ResultSummary, { incomplete, fetched }: TableReport): Verdict {
  const { text } = verdictOf(report, { differences: null });
  const lacked =
    incomplete.length > 0 ? partitionsInWords(incomplete) : `the breaks of ${partitionsInWords(fetched)}`;
  return { tone: 'odd', mark: '!', text: `${text}, but this bank lacks ${lacked}` };
}

function tableBreakLines(table: TableReport, { schema, banks }: Manifest, paint: Paint): string[] {
  const { breaks, incomplete, fetched, notCompared } = table;
  const unknown = [...incomplete, ...fetched].sort((a, b) => a - b);
  const limits = unknown.length > 0 ? [`those of ${partitionsInWords(unknown)} are unknown`] : [];
  if (breaks.total === 0) {
    return labelledLines([['Breaks', limits[0] ?? noBreaksInWords(notCompared.length === 0)]], paint);
  }

  const titles = fieldTitles(schema);
  const texts = [...tallyInWords(breaks, titles), ...limits, whoseInWords({ reportOf: table.bank })];
  return [
    ...labelledLines(listed('Breaks', texts), paint),
    ...breakTable(breaks, { schema, banks: banks.map(({ id }) => id) }, titles, paint),
  ];
}

function staleInWords({ notRewritten }: TableReport): string | null {
  if (notRewritten.length === 0) return null;
  return [
    `The export of ${partitionsInWords(notRewritten)} dates from before the previous cut, although another is newer.`,
    'Check that your job replaces every export.',
  ].join(' ');
}
