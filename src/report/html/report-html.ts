import type { Timeline } from '../../sim/metrics/timeline.js';
import type { ContestedField } from '../artifacts.js';
import type { Report } from '../model/report.js';
import type { BreakAnalysis } from '../text/advice.js';
import { grouped } from '../text/amount.js';
import type { Differences } from '../text/differences.js';
import type { ParseWarning } from '../text/doubts.js';
import { suspicionInWords } from '../text/verdict.js';
import type { ShownBreak } from './breaks.js';
import { banksFigure, type Figure, figureMarkup, keysFigure, stepsFigure } from './figures.js';
import { costTiles, firstScreen } from './first.js';
import { type Html, html } from './html.js';
import { pageShell, type Section } from './page-shell.js';
import { resultSections } from './result-sections.js';
import {
  banksTable,
  epochsTable,
  oprfTable,
  parametersTable,
  proofsTable,
  statisticsTable,
} from './tables.js';
import { timelineFigure, timelineNote } from './timeline.js';

/** What a page is made of. */
export interface ReportPage {
  /** What was run, e.g. the schema's name. */
  readonly title: string;
  readonly report: Report;
  /** The command that gives the same figures again; without a seed, those of other keys and another schedule. */
  readonly command: string;
  /** When what went between the banks, or null where the run has none to show. */
  readonly timeline: Timeline | null;
  /** The breaks, or null where the run has none to show. */
  readonly breaks: readonly ShownBreak[] | null;
  /** The contested fields of disputed keys that were decided, or null where the run has none to show. */
  readonly decided: readonly ContestedField[] | null;
  /** What decided the run and is not in the report, by name; nothing by default. */
  readonly parameters?: Readonly<Record<string, string | number | boolean>>;
  /** One sentence each on how the inputs were read. */
  readonly notices: readonly string[];
  /** Whether breaks.csv and explain.jsonl lie beside the page. */
  readonly hasFiles: boolean;
  /** The file that has all breaks where it is not breaks.csv beside the page; null or left out for none. */
  readonly breaksFile?: string | null;
  /** Name of the bank to which the breaks are told; null or left out where the books of all are shown. */
  readonly reportOf?: string | null;
  /** Rows of the banks' files that were left out; none by default. */
  readonly skippedRows?: number;
  /** Fields that may have been read otherwise than they were meant; none when left out. */
  readonly doubts?: readonly ParseWarning[];
  /** How many of each bank's, by its name; none when left out. */
  readonly skippedOf?: ReadonlyMap<string, number>;
  /** What the breaks come to; null or left out where there is nothing to add up. */
  readonly differences?: Differences | null;
  /** The rules behind breaks, and advice for open cells; none when left out. */
  readonly advised?: BreakAnalysis | undefined;
}

/**
 * A run as one HTML page, see {@link pageShell}. Equal runs give equal pages.
 *
 * @throws a system error when a file of this package or of Chart.js is not there
 */
export function reportPage(page: ReportPage): string {
  const { title, report } = page;
  const figures = {
    timeline: page.timeline && timelineFigure(page.timeline, report),
    keys: keysFigure(report.keys),
    steps: stepsFigure(report),
    banks: banksFigure(report),
  };
  return pageShell({
    title,
    first: firstScreen(page),
    sections: sectionsOf(page, figures),
    figures: Object.values(figures),
  });
}

type Figures = Readonly<Record<Figure['name'], Figure | null>>;

function sectionsOf(page: ReportPage, figures: Figures): Section[] {
  const { report, command, timeline, breaks, decided, notices } = page;
  const found: (Section | null)[] = [
    ...resultSections({
      // Without agreement there is nothing from which anybody could differ.
      breaks: report.agreement ? breaks : null,
      decided,
      analysis: page.advised,
      differences: page.differences ?? null,
      banks: report.banks,
      keys: report.keys,
      rest: restOfBreaks(page),
      explained: page.hasFiles ? ' in explain.jsonl' : '',
      reportOf: page.reportOf ?? null,
    }),
    figures.keys && {
      id: 'keys',
      title: 'What became of the keys',
      content: html`${figureMarkup(figures.keys)}${keysNote(report)}`,
    },
    {
      id: 'banks',
      title: 'Banks',
      content: banksTable(report.perBank, lostBy(breaks ?? []), page.skippedOf ?? new Map()),
    },
    report.suspicions.length > 0
      ? {
          id: 'suspicions',
          title: 'Suspicions, none of them proof',
          content: list(report.suspicions.map(suspicionInWords)),
        }
      : null,
    notices.length > 0 ? { id: 'notices', title: 'Reading the files', content: list(notices) } : null,
    report.statistics && {
      id: 'statistics',
      title: 'Column statistics',
      content: statisticsTable(report.statistics),
    },
    report.statisticsWithheld
      ? { id: 'statistics', title: 'Column statistics', content: html`<p>${report.statisticsWithheld}</p>` }
      : null,
    report.proofs ? { id: 'proofs', title: 'Proofs of statistics', content: proofsTable(report) } : null,
    report.oprf ? { id: 'tags', title: 'Tags and guesses', content: oprfTable(report) } : null,
    { id: 'cost', title: 'What it cost', content: costTiles(report) },
    figures.timeline && {
      id: 'timeline',
      title: 'What went between the banks',
      content: html`${figureMarkup(figures.timeline)}${timelineNote(timeline!)}`,
    },
    figures.steps && {
      id: 'steps',
      title: 'Bytes by step',
      content: html`${figureMarkup(figures.steps)}${report.protocol === 'naive' ? SCALE_NOTE : COMPARISON_NOTE}`,
    },
    figures.banks && {
      id: 'traffic',
      title: 'Bytes by bank',
      content: html`${figureMarkup(figures.banks)}${SCALE_NOTE}`,
    },
    report.byEpoch.length > 1
      ? { id: 'epochs', title: 'Epochs', content: epochsTable(report.byEpoch) }
      : null,
    {
      id: 'network',
      title: 'Network',
      content: parametersTable(report.network, 'Every parameter of the network model'),
    },
    {
      id: 'parameters',
      title: 'Parameters',
      content: parametersTable(
        { ...page.parameters, ...report.parameters, ...ownParameters(report) },
        'Every other parameter of the run',
      ),
    },
    {
      id: 'again',
      title: 'Run it again',
      content: html`<div id="command"><pre>${command}</pre></div><p><button type="button" data-copies="command" hidden>Copy the command</button></p>`,
    },
  ];
  return found.filter((each) => each !== null);
}

/** Where the breaks are that have no room on the page. */
function restOfBreaks({ hasFiles, breaksFile = null }: ReportPage): string {
  if (hasFiles) return ' in breaks.csv';
  return breaksFile === null ? '; `--breaks FILE.csv` writes all' : ` in ${breaksFile}`;
}

/** On how many keys each bank holds something else than was agreed, each key once in however many fields. */
function lostBy(breaks: readonly ShownBreak[]): Map<string, number> {
  const lost = new Map<string, Set<string>>();
  for (const { key, dissenters } of breaks)
    for (const bank of dissenters) lost.set(bank, (lost.get(bank) ?? new Set()).add(key));
  return new Map([...lost].map(([bank, keys]) => [bank, keys.size]));
}

const SCALE_NOTE = html`<p class="soft">The scale is logarithmic: each line is ten times the one before.</p>`;

const COMPARISON_NOTE = html`<p class="soft">The scale is logarithmic: each line is ten times the one before. Naive broadcast
carries the same canonical bytes and is measured in the same simulator; the lower bound is what each honest bank must at
least receive of the result that it did not hold.</p>`;

function keysNote({ keys, records }: Report): Html {
  return html`<p class="soft">${grouped(records)} keys in the union. Unanimous: all inputs hold the same record. Settled:
one version has support that liars cannot have made. Disputed: the rest, whose versions are opened and
decided field by field; ${grouped(keys.unresolved)} of them ${keys.unresolved === 1 ? 'is' : 'are'} unresolved. Unvouched: so few hold the key that no honest bank may be among them.</p>`;
}

function list(sentences: readonly string[]): Html {
  return html`<ul>${sentences.map((sentence) => html`<li>${sentence}</li>`)}</ul>`;
}

function ownParameters(report: Report): Record<string, string | number> {
  const { protocol, banks, faults, quorum, quota, epochs, seed, cryptography } = report;
  return {
    protocol,
    banks,
    faults,
    quorum,
    disclosureRateLimit: quota ?? 'none',
    epochs,
    seed: seed ?? 'random',
    bls: cryptography.bls,
    ...(cryptography.fallback === undefined ? {} : { 'why not blst': cryptography.fallback }),
  };
}
