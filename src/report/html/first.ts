import { quotedName } from '../../data/resolve/bank-names.js';
import type { Report } from '../model/report.js';
import { byteSize, comparedWith, counted, grouped, percent } from '../text/amount.js';
import type { BankTotal, Differences } from '../text/differences.js';
import type { ParseWarning } from '../text/doubts.js';
import {
  type Findings,
  fewNames,
  fieldsInWords,
  openKeys,
  type ResultSummary,
  restOfRows,
  verdictOf,
} from '../text/findings.js';
import { nextSteps } from '../text/next-steps.js';
import { excessInWords, toleranceInWords } from '../text/verdict.js';
import { type Html, html } from './html.js';

/** What the first screen tells of a run. */
export interface Told
  extends ResultSummary,
    Pick<Report, 'protocol' | 'banks' | 'quorum' | 'profile' | 'seed' | 'accuracy' | 'resultRoot'> {}

/** What the first screen is made of: see the page. */
export interface FirstScreen {
  readonly title: string;
  readonly report: Told;
  /** What kind of result it is, as a sentence; that of a rehearsal when left out. */
  readonly about?: string;
  /** What is known of the guarantees, after the verdict. */
  readonly held?: string;
  readonly differences?: Differences | null;
  readonly skippedRows?: number;
  readonly doubts?: readonly ParseWarning[];
  readonly hasFiles: boolean;
  readonly reportOf?: string | null;
}

/** What whoever opens the page sees first: the verdict, how much is agreed, what is open, who differs, and what to do. */
export function firstScreen(page: FirstScreen): Html {
  const { title, report, about = REHEARSAL, held = 'all guarantees held' } = page;
  const { banks, faults, quorum, profile, seed, violations } = report;
  const excess = excessInWords(report);
  const findings = findingsOf(page);
  const { tone } = verdictOf(report, findings);
  const seeded = seed === null ? '' : `, seed ${seed}`;
  // Naive broadcast has neither keys nor a seal.
  const rehearsal =
    report.protocol === 'naive'
      ? html``
      : html`
<p class="soft">${about}</p>`;
  const broken = violations.length === 0 ? html`` : html`<div class="bad">${list(violations)}</div>`;
  return html`<h1>${title}</h1>
<p class="soft">${toleranceInWords(banks, faults)}; a quorum is ${quorum}${seeded}; profile ${profile}</p>${rehearsal}
<p class="verdict ${tone}">${verdictText(report, findings, held)}</p>${excess === null ? html`` : html`<p class="odd">${excess}.</p>`}${broken}
${tiles(report, findings)}
<h2 class="next">What to do next</h2>
<ol class="next">${nextSteps(report, findings).map((step) => html`<li>${step}</li>`)}</ol>`;
}

/** What is said of a run of `simulate` or `reconcile`. */
export const REHEARSAL =
  'A rehearsal: one process had the keys of all banks, so a seal of this run proves nothing to others.';

const findingsOf = ({
  differences = null,
  skippedRows = 0,
  doubts = [],
  hasFiles,
  reportOf = null,
}: FirstScreen): Findings => ({
  reportOf,
  differences,
  skippedRows,
  parseWarnings: doubts,
  place: hasFiles ? 'breaks.csv' : 'the table of breaks',
});

function verdictText(report: Told, findings: Findings, held: string): string {
  const { tone, mark, text } = verdictOf(report, findings);
  const shown = `${mark} ${text[0]!.toUpperCase()}${text.slice(1)}`;
  return tone === 'bad' || report.protocol === 'naive'
    ? shown
    : `${shown}${tone === 'odd' ? ';' : ','} ${held}`;
}

/** Figures of the result; those of a run that has none are left out. */
function tiles(report: Told, { differences, skippedRows, reportOf = null }: Findings): Html {
  const { accuracy } = report;
  const shown: [string, string][] = [];
  if (report.agreement && differences !== null) {
    const open = openKeys(report);
    shown.push([grouped(differences.rowsAgreed), `rows agreed${restOfRows(report, differences)}`]);
    shown.push([grouped(open), openTile(report)]);
    const [most, second] = differences.byBank;
    if (reportOf !== null) shown.push(ownTile(differences.byBank.find(({ bank }) => bank === reportOf)));
    else if (most)
      shown.push([grouped(most.keys), mostTile(most, differences.byBank, second?.keys === most.keys)]);
    if (differences.tolerated > 0)
      shown.push([grouped(differences.tolerated), 'values within tolerance: no breaks']);
  }
  if (skippedRows > 0) shown.push([grouped(skippedRows), 'rows left out that could not be read']);
  if (accuracy !== null && report.resultRoot !== '')
    shown.push([percent(accuracy), 'of the true cells are right']);
  return tileList(shown);
}

/** On how many keys the bank differs that is told. */
const ownTile = (own: BankTotal | undefined): [string, string] =>
  own
    ? [
        grouped(own.keys),
        `${own.keys === 1 ? 'key' : 'keys'} on which you differ: ${fieldsInWords(own, 'you')}`,
      ]
    : ['0', 'keys on which you differ'];

/** Who differs on the most keys, where their number stands above it. */
function mostTile(most: BankTotal, all: readonly BankTotal[], isShared: boolean): string {
  const keys = most.keys === 1 ? 'key' : 'keys';
  if (!isShared)
    return `${keys} on which ${quotedName(most.bank)} differs, more than any other: ${fieldsInWords(most)}`;
  const equal = all.filter((each) => each.keys === most.keys);
  return `${keys} on which each of ${counted(equal.length, 'bank')} differs, more than any other: ${fewNames(equal.map(({ bank }) => bank))}`;
}

/** What stays open, where the count stands above it. */
function openTile({ keys: { unresolved, unvouched } }: Told): string {
  if (unresolved + unvouched === 0) return 'keys open';
  if (unresolved === 0) return 'keys open, unvouched';
  return unvouched === 0
    ? 'keys open, unresolved'
    : `keys open: ${grouped(unresolved)} unresolved, ${grouped(unvouched)} unvouched`;
}

const tileList = (shown: readonly (readonly [string, string])[]): Html =>
  shown.length === 0
    ? html``
    : html`<dl class="tiles">${shown.map(([figure, text]) => html`<div class="tile"><dt>${text}</dt><dd>${figure}</dd></div>`)}</dl>`;

/** What the run cost. */
export function costTiles(report: Report): Html {
  const { bytes, naive, rounds, views, messages, disclosed, agreement, certificateBytes } = report;
  const isNaive = report.protocol === 'naive';
  const saving = isNaive || !agreement ? null : comparedWith(bytes.total, naive.bytes, 'naive broadcast');
  const compressed = saving && comparedWith(bytes.total, naive.compressedBytes ?? 0, 'that compressed');
  const toSeal = report.roundsToSeal === null ? '' : `; ${grouped(report.roundsToSeal)} to the seal`;
  const shown: [string, string][] = [
    [byteSize(bytes.total), compressed ? `${saving}, ${compressed}` : (saving ?? 'on the wire')],
    [
      grouped(messages.total),
      isNaive ? 'messages' : `messages, ${grouped(naive.messages)} by naive broadcast`,
    ],
    agreement
      ? [
          grouped(rounds),
          isNaive ? 'message delays' : `message delays to agree, in ${counted(views, 'view')}${toSeal}`,
        ]
      : [grouped(views), `${views === 1 ? 'view' : 'views'}, in none of which all agreed`],
    [grouped(disclosed.rawRecords), `of ${counted(disclosed.ofRecords, 'raw record')} left their bank`],
  ];
  if (certificateBytes > 0) shown.push([byteSize(certificateBytes), 'in the certificate']);
  const root =
    report.resultRoot === ''
      ? html``
      : html`<p class="soft">Result root <code>${report.resultRoot}</code></p>`;
  return html`${tileList(shown)}${root}`;
}

function list(sentences: readonly string[]): Html {
  return html`<ul>${sentences.map((sentence) => html`<li>${sentence}</li>`)}</ul>`;
}
