// The summary of a dry run that `reconcile` and `simulate` print.
import type { BankReport, KeyCounts, Report } from '../model/report.js';
import {
  differenceInWords,
  evidenceOf,
  excessInWords,
  outlierInWords,
  STATE_MARK,
  STATE_WORD,
  STATISTICS_IN_WORDS,
  suspicionInWords,
  toleranceInWords,
} from '../text/bank-words.js';
import {
  bankInWords,
  differingInWords,
  type Findings,
  isSound,
  NO_FINDINGS,
  openInWords,
  rowsInWords,
  skippedInWords,
  toleratedInWords,
  verdictOf,
} from '../text/findings.js';
import { nextSteps } from '../text/next-steps.js';
import {
  byteSize,
  comparedWith,
  counted,
  duration,
  grouped,
  groupedText,
  percent,
  ratio,
} from '../text/numbers.js';
import { oprfFacts } from '../text/oprf-words.js';
import { proofFacts } from '../text/proof-words.js';
import {
  type Cell,
  drawTable,
  LABEL_WIDTH,
  label,
  PAGE_WIDTH,
  stackedBar,
  truncated,
  widthOf,
} from './layout.js';
import type { Paint } from './paint.js';
import { printable } from './printable.js';

/**
 * The most rows in the table of banks. In a larger consortium, honest banks that agreed are counted but not
 * listed.
 */
const MAX_LISTED = 20;

/** Returns the summary of a run as lines for a terminal of 80 columns. */
export function summarise(
  report: Report,
  title: string,
  paint: Paint,
  findings: Findings = NO_FINDINGS,
): string[] {
  return [
    '',
    ...headline(report, title, paint, findings),
    '',
    ...findingLines(report, findings, paint),
    '',
    ...(report.keys.total > 0 ? [...keyLines(report.keys, paint), ''] : []),
    ...bankTable(report, findings, paint),
    '',
    ...stepTable(report, paint),
    '',
    ...factLines(report, paint),
  ];
}

/** The most banks whose differences are described. */
const MAX_DIFFERING = 3;

/**
 * Returns the facts that a reader wants first: how much is agreed, what is open, who differs, and what to do.
 */
function findingLines(report: Report, findings: Findings, paint: Paint): string[] {
  const { differences } = findings;
  const open = openInWords(report);
  const facts: [string, string][] = [];
  if (isSound(report) && differences !== null) {
    facts.push(['Rows', rowsInWords(report, differences)]);
    if (open !== null) facts.push(['Open', open]);
    const { byBank } = differences;
    const rest = byBank.length - MAX_DIFFERING;
    const banks = [
      ...byBank.slice(0, MAX_DIFFERING).map(bankInWords),
      ...(rest > 0 ? [`and ${counted(rest, 'other bank')}`] : []),
    ];
    facts.push(...banks.map((text, i): [string, string] => [i === 0 ? 'Differ most' : '', text]));
    const tolerated = toleratedInWords(differences);
    if (tolerated !== null) facts.push(['Tolerated', tolerated]);
  }
  const next = nextSteps(report, findings);
  facts.push(...next.map((text, i): [string, string] => [i === 0 ? 'Next' : '', text]));
  return facts.flatMap(([name, text]) => label(name, text, paint));
}

/** Names the BLS backend and, if it is a fallback, the reason. */
const backend = ({ bls, fallback }: Report['cryptography']): string =>
  fallback === undefined ? bls : `${bls}, since ${fallback}`;

function headline(report: Report, title: string, paint: Paint, findings: Findings): string[] {
  const { banks, faults, quorum, epochs, seed } = report;
  const excess = excessInWords(report);
  const { tone, mark, text } = verdictOf(report, findings);
  const colour = { good: paint.green, odd: paint.yellow, bad: paint.red }[tone];
  const shown = truncated(printable(title), MAX_TITLE);
  const verdict = `${mark} ${text}`;
  const isOneLine = widthOf(shown) + widthOf(verdict) + 5 <= PAGE_WIDTH;
  return [
    ...(isOneLine
      ? [`  ${paint.bold(shown)}   ${colour(verdict)}`]
      : [`  ${paint.bold(shown)}`, `  ${colour(verdict)}`]),
    paint.dim(
      `  ${toleranceInWords(banks, faults)} · quorum ${quorum} · ` +
        `${counted(epochs, 'epoch')}${seed === null ? '' : ` · seed ${seed}`}`,
    ),
    ...(excess === null ? [] : [`  ${paint.yellow(excess)}`]),
  ];
}

function bankTable(
  report: Report,
  { skippedByBank = new Map(), differences }: Findings,
  paint: Paint,
): string[] {
  const differing = new Map(differences?.byBank.map(({ bank, keys }) => [bank, keys]));
  const listed =
    report.perBank.length <= MAX_LISTED
      ? report.perBank
      : report.perBank.filter(
          (bank) => bank.state !== 'agreed' || bank.adversary !== null || skippedByBank.has(bank.id),
        );
  const rows = listed
    .slice(0, MAX_LISTED)
    .map((bank) => bankRow(bank, [differing.get(bank.id) ?? 0, skippedByBank.get(bank.id) ?? 0], paint));
  const columns = [
    { title: 'bank', align: 'left' },
    { title: 'state', align: 'left' },
    { title: 'sent', align: 'right' },
    { title: 'received', align: 'right' },
    { title: 'remarks', align: 'left', shrinks: true },
  ] as const;
  const rest = report.perBank.length - rows.length;
  return [
    ...(rows.length > 0 ? drawTable(columns, rows, PAGE_WIDTH - 2, paint).map((line) => `  ${line}`) : []),
    ...(rest > 0 ? [paint.dim(`  and ${counted(rest, 'other bank')}`)] : []),
  ];
}

function bankRow(
  bank: BankReport,
  [differing, skipped]: readonly [keys: number, rows: number],
  paint: Paint,
): Cell[] {
  const colour =
    { agreed: paint.green, faulty: paint.red, silent: paint.dim }[bank.state as string] ?? paint.yellow;
  const remarks = [
    bank.adversary === null ? '' : `plays ${bank.adversary}`,
    evidenceOf(bank),
    differingInWords(differing),
    skippedInWords(skipped),
  ];
  return [
    { text: truncated(printable(bank.id), MAX_NAME) },
    { text: `${STATE_MARK[bank.state]} ${STATE_WORD[bank.state]}`, paint: colour },
    { text: byteSize(bank.bytesSent) },
    { text: byteSize(bank.bytesReceived) },
    { text: remarks.filter((remark) => remark !== '').join('; ') },
  ];
}

/** The maximum widths of a bank's name and of the title, so that the rest of their lines still fits. */
const MAX_NAME = 24;
const MAX_TITLE = 48;

function stepTable({ messages, bytes }: Report, paint: Paint): string[] {
  const steps = Object.entries(bytes.byStep).sort(([a, x], [b, y]) => y - x || (a < b ? -1 : 1));
  const rows = steps.map(([step, size]): Cell[] => [
    { text: step },
    { text: grouped(messages.byStep[step] ?? 0) },
    { text: byteSize(size) },
    { text: '█'.repeat(Math.round((size / (steps[0]?.[1] || 1)) * 34)) || '▏', paint: paint.blue },
  ]);
  const columns = [
    { title: 'step', align: 'left' },
    { title: 'messages', align: 'right' },
    { title: 'bytes', align: 'right' },
    { title: '', align: 'left', shrinks: true },
  ] as const;
  return rows.length > 0 ? drawTable(columns, rows, PAGE_WIDTH - 2, paint).map((line) => `  ${line}`) : [];
}

function keyLines(keys: KeyCounts, paint: Paint): string[] {
  const parts = [keys.unanimous, keys.settled, keys.disputed, keys.unvouched];
  // Naive broadcast does not classify keys.
  if (parts.every((count) => count === 0)) return label('Keys', grouped(keys.total), paint);
  const colours = [paint.green, paint.blue, paint.yellow, paint.red];
  const bars = stackedBar(parts, ['█', '▓', '▒', '░'], PAGE_WIDTH - 14);
  const legend = ['█ unanimous', '▓ settled', '▒ disputed', '░ unvouched'].map(
    (name, i) => `${colours[i]!(name)} ${grouped(parts[i]!)}`,
  );
  return [
    `  ${paint.bold('Keys'.padEnd(LABEL_WIDTH - 2))}${bars.map((bar, i) => colours[i]!(bar)).join('')}`,
    ' '.repeat(LABEL_WIDTH) + legend.join('   '),
    ...(keys.disputed > 0
      ? label(
          '',
          `of the disputed, ${grouped(keys.disputed - keys.unresolved)} decided, ${grouped(keys.unresolved)} unresolved`,
          paint,
        )
      : []),
  ];
}

/** Compares the traffic with the baselines. A run without agreement achieved nothing, so it is not compared. */
function baselineLines({ bytes, naive, lowerBoundBytes, protocol, agreement }: Report): string[] {
  if (naive === null) return agreement ? ['--baseline compares this with naive broadcast'] : [];
  const { compressedBytes } = naive;
  if (protocol === 'naive')
    return compressedBytes === null ? [] : [`${byteSize(compressedBytes)} when compressed`];
  if (!agreement) return [];
  const saving = comparedWith(bytes.total, naive.bytes, 'naive broadcast');
  const compressed =
    compressedBytes === null
      ? '--compress also compares it with compressed broadcast'
      : `${comparedWith(bytes.total, compressedBytes, 'naive broadcast compressed')} (${byteSize(compressedBytes)})`;
  const bound = ratio(bytes.total, lowerBoundBytes ?? 0);
  return [
    ...(saving === null ? [] : [`${saving} (${byteSize(naive.bytes)})`, compressed]),
    ...(bound === null ? [] : [`${bound} the least possible (${byteSize(lowerBoundBytes!)})`]),
  ];
}

/** Returns the measured figures of a run, followed by suspicions and violations. */
function factLines(report: Report, paint: Paint): string[] {
  const { bytes, disclosed, protocol, agreement } = report;
  const isNaive = protocol === 'naive';
  const delays = agreement ? counted(report.rounds, 'message delay') : 'none';
  const broken = excessInWords(report) === null ? 'Violation' : 'Not held';
  const facts: [string, string][] = [
    [
      'Agreement',
      isNaive ? delays : `${delays}, ${counted(report.views, 'view')}, ${counted(report.slots, 'slot')}`,
    ],
  ];
  if (agreement && !isNaive && report.roundsToSeal !== null)
    facts.push(['', `${counted(report.roundsToSeal, 'message delay')} until every honest bank has the seal`]);
  facts.push([
    'Traffic',
    `${byteSize(bytes.total)} in ${counted(report.messages.total, 'message')}, at most ${byteSize(bytes.maxPerBank)} for one bank`,
  ]);
  for (const line of baselineLines(report)) facts.push(['', line]);
  if (report.certificateBytes > 0)
    facts.push([
      'Certificate',
      `${byteSize(report.certificateBytes)}, signatures by ${backend(report.cryptography)}`,
    ]);
  if (!isNaive) facts.push(['Profile', report.profile]);
  facts.push([
    'Disclosed',
    `${grouped(disclosed.rawRecords)} of ${counted(disclosed.ofRecords, 'raw record')} left their bank`,
  ]);
  facts.push(...statisticsFacts(report.statistics));
  if (report.statisticsWithheld !== null) facts.push(['Statistics', report.statisticsWithheld]);
  facts.push(...proofFacts(report), ...oprfFacts(report));
  if (report.resultRoot !== '') {
    if (report.accuracy !== null) facts.push(['Accuracy', accuracyOf(report)]);
    facts.push(['Result', report.resultRoot]);
  }
  facts.push(['Took', duration(report.durationMs)]);
  return [
    ...facts.flatMap(([name, text]) => label(name, text, paint)),
    ...report.tooDifferent.flatMap((each) => label('Too different', differenceInWords(each), paint)),
    ...report.suspicions.flatMap((suspicion) => label('Suspected', suspicionInWords(suspicion), paint)),
    ...report.violations.flatMap((violation) => label(broken, violation, paint)),
  ];
}

/** The most fields whose statistics are listed. The JSON has all. */
const MAX_FIELDS = 6;

function statisticsFacts(statistics: Report['statistics']): [string, string][] {
  if (statistics === null) return [];
  const { mode, banks, fields, outliers } = statistics;
  if (fields.length === 0) return [['Statistics', 'none: no field outside the key is a number']];
  const rest = fields.length - MAX_FIELDS;
  const lines = [
    `over all records of ${counted(banks.length, 'bank')}, ${STATISTICS_IN_WORDS[mode]}`,
    ...fields
      .slice(0, MAX_FIELDS)
      .map(
        ({ field, count, sum, mean }) =>
          `${field}: ${groupedText(count)} values, sum ${groupedText(sum)}, mean ${groupedText(mean ?? 'none')}`,
      ),
    ...(rest > 0 ? [`and ${counted(rest, 'other field')}`] : []),
    ...outliers.map(outlierInWords),
  ];
  return lines.map((line, i) => [i === 0 ? 'Statistics' : '', line]);
}

function accuracyOf({ accuracy, resolvedCells, truthCells }: Report): string {
  const share = percent(accuracy ?? 0);
  return truthCells === null
    ? share
    : `${share} of ${counted(truthCells, 'true cell')}, ${grouped(resolvedCells)} of them resolved`;
}
