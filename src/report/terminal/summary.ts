// The summary of a dry run that `reconcile` and `simulate` print.

import type { BankReport, KeyCounts, Report } from '../model/report.js';
import { resolutionInWords } from '../model/resolution-words.js';
import {
  BYZANTINE_STATE_NOTE,
  differenceInWords,
  evidenceOf,
  excessInWords,
  isAttacker,
  type ShownState,
  STATE_MARK,
  STATE_WORD,
  shortRoot,
  shownState,
  suspicionInWords,
  toleranceInWords,
} from '../text/bank-words.js';
import { type Fact, labelledLines } from '../text/facts.js';
import {
  bankInWords,
  differingInWords,
  differingKeysByBank,
  type Findings,
  isSound,
  NO_FINDINGS,
  openInWords,
  rowsInWords,
  skippedInWords,
  toleratedInWords,
  verdictOf,
} from '../text/findings.js';
import {
  type Cell,
  type Column,
  drawTable,
  LABEL_WIDTH,
  label,
  PAGE_WIDTH,
  stackedBar,
  truncated,
  widthOf,
  wrapped,
} from '../text/layout.js';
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
import { comparedWithOprf, oprfFacts } from '../text/oprf-words.js';
import { overviewOfDryRun } from '../text/overview.js';
import type { Paint } from '../text/paint.js';
import { printable } from '../text/printable.js';
import { proofFacts } from '../text/proof-words.js';
import { overviewLines } from './overview-lines.js';

/**
 * The most banks that the table of banks lists, unless more attacked. In a larger consortium, honest banks that agreed
 * are counted but not listed.
 */
const MAX_LISTED = 20;

/** Returns the summary of a run on the user's own data, for a terminal of 80 columns. It opens with the verdict. */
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
    ...overviewLines(overviewOfDryRun(report, findings, 'reconcile'), paint),
    '',
    paint.dim(`  ${'─'.repeat(PAGE_WIDTH - 2)}`),
    '',
    ...labelledLines(
      [...resultFacts(report, findings), ...listed('Next', nextSteps(report, findings))],
      paint,
    ),
    '',
    ...(report.keys.total > 0 ? [...keyLines(report.keys, paint), ''] : []),
    ...bankTable(report, findings, TRAFFIC_COLUMNS, paint),
    '',
    ...stepTable(report, paint),
    '',
    ...labelledLines(
      [
        ...roundFacts(report),
        ...trafficFacts(report),
        ...otherFacts(report),
        ...rootFacts(report),
        timeFact(report),
        ...problemFacts(report),
      ],
      paint,
    ),
  ];
}

/**
 * Returns the summary of a simulation, for a terminal of 80 columns. It opens with the verdict and the
 * final state of each bank. It suggests no next steps, because the data is generated.
 */
export function summariseSimulation(
  report: Report,
  paint: Paint,
  findings: Findings = NO_FINDINGS,
): string[] {
  const scope: Fact = ['Epochs', report.epochs > 1 ? 'all figures are those of the last epoch' : null];
  const hasNote = report.protocol !== 'naive' && report.perBank.some(isAttacker);
  const blocks = [
    headline(report, 'Simulation', paint, findings),
    overviewLines(overviewOfDryRun(report, findings, 'simulate'), paint),
    [
      ...bankTable(report, findings, FINAL_STATE_COLUMNS, paint),
      ...(hasNote ? wrapped(BYZANTINE_STATE_NOTE, PAGE_WIDTH - 2).map((line) => paint.dim(`  ${line}`)) : []),
    ],
    labelledLines(problemFacts(report), paint),
    labelledLines([scope, ...trafficFacts(report), ...roundFacts(report), ...rootFacts(report)], paint),
    stepTable(report, paint),
    report.keys.total > 0 ? keyLines(report.keys, paint) : [],
    labelledLines(
      [...resultFacts(report, findings), ...otherFacts(report), timeFact(report), ...processorFacts(report)],
      paint,
    ),
  ];
  return blocks.filter((lines) => lines.length > 0).flatMap((lines) => ['', ...lines]);
}

/** Returns one fact for each text. Only the first carries the label. */
const listed = (name: string, texts: readonly string[]): Fact[] =>
  texts.map((text, i) => [i === 0 ? name : '', text]);

/** The most banks whose differences are described. */
const MAX_DIFFERING = 3;

/** Returns the facts about the result: how much is agreed, what is open, and which banks differ. */
function resultFacts(report: Report, { differences }: Findings): Fact[] {
  const open = openInWords(report);
  const facts: Fact[] = [];
  if (isSound(report) && differences !== null) {
    facts.push(['Rows', rowsInWords(report, differences)]);
    if (open !== null) facts.push(['Open', open]);
    const { byBank } = differences;
    const rest = byBank.length - MAX_DIFFERING;
    const banks = [
      ...byBank.slice(0, MAX_DIFFERING).map(bankInWords),
      ...(rest > 0 ? [`and ${counted(rest, 'other bank')}`] : []),
    ];
    facts.push(...listed('Differences', banks));
    const tolerated = toleratedInWords(differences);
    if (tolerated !== null) facts.push(['Tolerated', tolerated]);
  }
  return facts;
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

/** A column of the table of banks, between the name and the remarks. */
interface BankColumn extends Column {
  readonly cell: (bank: BankReport, state: ShownState, paint: Paint) => Cell;
}

function stateCell(_: BankReport, state: ShownState, paint: Paint): Cell {
  const colour =
    { agreed: paint.green, faulty: paint.red, silent: paint.dim }[state as string] ?? paint.yellow;
  return { text: `${STATE_MARK[state]} ${STATE_WORD[state]}`, paint: colour };
}

const TRAFFIC_COLUMNS: readonly BankColumn[] = [
  { title: 'state', align: 'left', cell: stateCell },
  { title: 'sent', align: 'right', cell: ({ bytesSent }) => ({ text: byteSize(bytesSent) }) },
  { title: 'received', align: 'right', cell: ({ bytesReceived }) => ({ text: byteSize(bytesReceived) }) },
];

const FINAL_STATE_COLUMNS: readonly BankColumn[] = [
  {
    title: 'role',
    align: 'left',
    cell: (bank) => ({ text: isAttacker(bank) ? 'Byzantine' : 'honest' }),
  },
  { title: 'final state', align: 'left', cell: stateCell },
  { title: 'root', align: 'left', cell: (bank) => ({ text: shortRoot(bank) }) },
];

function bankTable(
  { perBank }: Report,
  { skippedByBank = new Map(), differences }: Findings,
  middle: readonly BankColumn[],
  paint: Paint,
): string[] {
  const differing = differingKeysByBank({ differences });
  const isNotable = ({ id, state, adversary }: BankReport): boolean =>
    state !== 'agreed' || adversary !== null || skippedByBank.has(id);
  const candidates = perBank.length <= MAX_LISTED ? perBank : perBank.filter(isNotable);
  const shown = candidates.filter((bank, i) => i < MAX_LISTED || isAttacker(bank));
  const rows = shown.map((bank): Cell[] => {
    const keys = differing.get(bank.id) ?? 0;
    const remarks = [
      bank.adversary === null ? '' : `strategy ${bank.adversary}`,
      evidenceOf(bank),
      differingInWords(keys),
      skippedInWords(skippedByBank.get(bank.id) ?? 0),
    ];
    return [
      { text: truncated(printable(bank.id), MAX_NAME) },
      ...middle.map(({ cell }) => cell(bank, shownState(bank, keys), paint)),
      { text: remarks.filter((remark) => remark !== '').join('; ') },
    ];
  });
  const columns: Column[] = [
    { title: 'bank', align: 'left' },
    ...middle,
    { title: 'remarks', align: 'left', shrinks: true },
  ];
  const rest = perBank.length - rows.length;
  const unlisted = rows.length > 0 ? `and ${counted(rest, 'other bank')}` : counted(rest, 'bank');
  const state = candidates.length > shown.length ? '; --json lists all' : ', which agreed';
  return [
    ...(rows.length > 0 ? drawTable(columns, rows, PAGE_WIDTH - 2, paint).map((line) => `  ${line}`) : []),
    ...(rest > 0 ? [paint.dim(`  ${unlisted}${state}`)] : []),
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
    { text: '█'.repeat(Math.round((size / (steps[0]?.[1] || 1)) * 32)) || '▏', paint: paint.blue },
  ]);
  const columns = [
    { title: 'message type', align: 'left' },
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

/** Compares the traffic with the baselines. A run that failed achieved nothing, so it is not compared. */
function baselineLines(report: Report): string[] {
  const { bytes, naive, lowerBoundBytes, protocol } = report;
  if (naive === null) return [];
  const { compressedBytes } = naive;
  if (protocol === 'naive')
    return compressedBytes === null ? [] : [`${byteSize(compressedBytes)} when compressed`];
  if (!isSound(report)) return [];
  const saving = comparedWith(bytes.total, naive.bytes, 'naive broadcast');
  const compressed =
    compressedBytes === null
      ? '--compress also compares it with compressed broadcast'
      : `${comparedWith(bytes.total, compressedBytes, 'compressed naive broadcast')} (${byteSize(compressedBytes)})`;
  const bound = ratio(bytes.total, lowerBoundBytes ?? 0);
  const withOprf = comparedWithOprf(report);
  const scope = withOprf === null ? '' : 'without the OPRF, ';
  return [
    ...(saving === null ? [] : [`${scope}${saving} (${byteSize(naive.bytes)})`, compressed]),
    ...(bound === null
      ? []
      : [`${bound} the lower bound, the records that banks lacked (${byteSize(lowerBoundBytes!)})`]),
    ...(withOprf === null ? [] : [withOprf]),
  ];
}

function trafficFacts(report: Report): Fact[] {
  const { bytes, messages } = report;
  return listed('Traffic', [
    `${byteSize(bytes.total)} in ${counted(messages.total, 'message')}, at most ${byteSize(bytes.maxPerBank)} for one bank`,
    ...baselineLines(report),
  ]);
}

function roundFacts({ agreement, protocol, rounds, roundsToSeal, views }: Report): Fact[] {
  const inViews = protocol === 'naive' ? '' : ` in ${counted(views, 'view')}`;
  if (!agreement) return [['Rounds', `no agreement${inViews}`]];
  return listed('Rounds', [
    `${counted(rounds, 'message delay')} to agree${inViews && `,${inViews}`}`,
    ...(protocol === 'naive' || roundsToSeal === null
      ? []
      : [`${counted(roundsToSeal, 'message delay')} until every honest bank has the seal`]),
  ]);
}

const rootFacts = ({ resultRoot, resolution }: Report): Fact[] => [
  ['Result root', resultRoot || null],
  ['Function', resolution && (resolution.problem ?? resolutionInWords(resolution))],
];

const timeFact = ({ durationMs }: Report): Fact => ['Run time', duration(durationMs)];

/** Returns the processor time of the honest banks, with a warning if some need more than Δ. */
function processorFacts({ processorTime, perBank }: Report): Fact[] {
  if (!processorTime) return [];
  const { perBankMs, deltaMs } = processorTime;
  const times = perBankMs.filter((_, bank) => !isAttacker(perBank[bank]!)).sort((a, b) => a - b);
  if (times.length === 0) return [];
  const median = times[Math.floor((times.length - 1) / 2)]!;
  const slow = times.filter((ms) => ms > deltaMs).length;
  const warning = `${counted(slow, 'bank')} needed more than Δ = ${duration(deltaMs)} for the epoch. Computing takes no simulated time, but real banks this slow may time out unless the consortium raises Δ.`;
  return [
    [
      'Processor',
      `${duration(median)} for the median bank on its own, ${duration(times.at(-1)!)} for the busiest`,
    ],
    ['Warning', slow > 0 ? warning : null],
  ];
}

/** Returns the facts about the start barrier, the certificate, privacy, statistics and accuracy. */
function otherFacts(report: Report): Fact[] {
  const { barrier, certificateBytes, cryptography, disclosed } = report;
  return [
    [
      'Barrier',
      barrier
        ? `${byteSize(barrier.bytes)} in ${counted(barrier.messages, 'message')} and ${counted(barrier.delays, 'message delay')} to start the epoch, not counted above`
        : null,
    ],
    [
      'Certificate',
      certificateBytes > 0 ? `${byteSize(certificateBytes)}, signatures by ${backend(cryptography)}` : null,
    ],
    ['Profile', report.protocol === 'naive' ? null : report.profile],
    [
      'Disclosed',
      `${grouped(disclosed.rawRecords)} of ${counted(disclosed.ofRecords, 'raw record')} left their bank`,
    ],
    ...statisticsFacts(report.statistics),
    ['Statistics', report.statisticsWithheld],
    ...proofFacts(report),
    ...oprfFacts(report),
    ['Accuracy', report.resultRoot !== '' && report.accuracy !== null ? accuracyOf(report) : null],
  ];
}

/** Returns the banks that could not be compared, the suspicions, and the violations of guarantees. */
function problemFacts(report: Report): Fact[] {
  const broken = excessInWords(report) === null ? 'Violation' : 'Not held';
  return [
    ...report.tooDifferent.map((each): Fact => ['Too different', differenceInWords(each)]),
    ...report.suspicions.map((suspicion): Fact => ['Suspected', suspicionInWords(suspicion)]),
    ...report.violations.map((violation): Fact => [broken, violation]),
  ];
}

/** The most fields whose statistics are listed. The JSON has all. */
const MAX_FIELDS = 6;

function statisticsFacts(statistics: Report['statistics']): Fact[] {
  if (statistics === null) return [];
  const { basis, banks, fields } = statistics;
  const rest = fields.length - MAX_FIELDS;
  const lines = [
    `totals of ${counted(banks.length, 'bank')}, ${basis}`,
    ...fields
      .slice(0, MAX_FIELDS)
      .map(
        ({ field, count, sum, mean }) =>
          `${field}: ${groupedText(count)} values, sum ${groupedText(sum)}, mean ${groupedText(mean ?? 'none')}`,
      ),
    ...(rest > 0 ? [`and ${counted(rest, 'other field')}`] : []),
  ];
  return listed('Statistics', lines);
}

function accuracyOf({ accuracy, resolvedCells, truthCells }: Report): string {
  const share = percent(accuracy ?? 0);
  return truthCells === null
    ? share
    : `${share} of ${counted(truthCells, 'cell')} match the true data; ${grouped(resolvedCells)} were decided`;
}
