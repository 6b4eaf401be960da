/** The sections of the operator page, and the metrics, that show the periods of bilateral matching. */

import { hasSensitive } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import { badge, fileButton, type PageRow, remark, table, time } from '../../node/operator/components.js';
import type { Monitor, NodeStatus } from '../../node/operator/monitor.js';
import {
  type Listing,
  type MainPanel,
  type PageContent,
  type Scrape,
  unixSeconds,
} from '../../node/operator/panel.js';
import type { ResultReader } from '../../node/operator/result-reader.js';
import { EPOCHS_PER_PAGE, pager, peersSection, tile } from '../../node/operator/view.js';
import type { ConsortiumConfiguration } from '../../node/service/reconfiguration.js';
import { type Html, html } from '../../report/html/html.js';
import { failureLine } from '../../report/terminal/failure.js';
import { grouped } from '../../report/text/numbers.js';
import { existsSync } from '../../system/files.js';
import { PAIR_PROBLEMS, type PairStatus } from '../core/pair/chain.js';
import { PARTY_FILES } from '../report/party-files.js';
import { VERDICT_WORDS } from '../report/verdict-words.js';
import { manifestsOf, readPeriodSummary } from './period-folder.js';
import type { NodePeriods } from './periods.js';

/** The state of the matching job. */
interface JobStatus {
  readonly consortium: ConsortiumConfiguration;
  readonly periods: Pick<NodePeriods, 'phase' | 'pairs' | 'last' | 'notReadyReason'> | null;
}

type PeriodStatus = NodeStatus & JobStatus;

/** Returns the panel of the matching job. */
export function periodsPanel(monitor: Monitor, job: () => JobStatus): MainPanel {
  const status = (): PeriodStatus => ({ ...monitor.status(), ...job() });
  return {
    routes: [],
    successorLabel: 'successor',
    files: () => servedFiles(job()),
    render: (listing) => periodsContent(monitor, status(), listing),
    measure: (metrics) => measurePeriods(metrics, status()),
  };
}

/** The phases of a reading, in order, with their meaning for the operator. */
const PERIOD_PHASES: Readonly<Record<NodePeriods['phase'], string>> = {
  idle: 'not begun',
  reading: 'waiting for the export',
  matching: 'the pairs are matching their rows',
};

/** The files that are the result itself, and mask nothing. */
const UNMASKED = ['matched.csv', 'balances.json'];

/** Returns the files of a folder that are served. The token alone must not show values that any schema calls sensitive. */
export const periodFiles = (schemas: readonly Schema[]): string[] =>
  Object.keys(PARTY_FILES).filter((file) => !(UNMASKED.includes(file) && schemas.some(hasSensitive)));

const servedFiles = ({ consortium }: JobStatus): string[] =>
  periodFiles(manifestsOf(consortium).map(({ schema }) => schema));

/** Describes the current reading, in a sentence that changes only with its phase. */
const describePeriod = ({ epoch, periods }: PeriodStatus): string =>
  periods ? `Reading ${epoch}: ${PERIOD_PHASES[periods.phase]}.` : 'The node is starting.';

/** Renders the current reading, and the button that requests one. */
function currentPeriodSection(status: PeriodStatus): Html {
  const { nextAt, periods } = status;
  const problem = periods?.notReadyReason;
  const next = nextAt
    ? html`The next scheduled reading is at ${time(nextAt)}.`
    : 'This node has no schedule.';
  return html`<p>${describePeriod(status)}</p>${problem ? remark(`This bank offers no rows, because ${problem}.`) : []}
<div class="actions"><button id="ask" class="main" aria-disabled="${String(periods?.phase !== 'idle')}">Read the export</button><span class="soft">A pair matches once both of its banks have read. ${next}</span></div>`;
}

function pairState({ period, isBusy, problem, isInvited }: PairStatus): [state: Html, reason: string] {
  const isExchanging = isBusy && (problem === 'PAIR_STALLED' || problem === 'PAIR_SIGNATURE_AWAITED');
  if (isExchanging) return [badge('good', 'matching'), ''];
  if (problem) return [badge('odd', isBusy ? 'waiting' : 'overdue'), PAIR_PROBLEMS[problem]];
  if (isInvited) return [badge('odd', 'invited'), 'the counterparty waits for this bank’s next reading'];
  return [badge('good', period > 0 ? 'co-signed' : 'new'), ''];
}

const pairsTable = (pairs: readonly PairStatus[]): Html =>
  table(
    'Our pairs',
    ['Counterparty', ['Last period'], 'State', 'Reason'],
    pairs.map((pair, index) => ({
      id: `pair-${index}`,
      cells: [html`<b>${pair.counterparty}</b>`, grouped(pair.period), ...pairState(pair)],
    })),
  );

function periodRow(results: ResultReader, period: number, job: JobStatus): PageRow {
  const id = `period-${period}`;
  const name = html`<b>${period}</b>`;
  try {
    const { verdict, written, unconfirmed, reconciled, open } = readPeriodSummary(results.path(period));
    const state = badge(VERDICT_WORDS[verdict].tone, VERDICT_WORDS[verdict].title);
    const missing = unconfirmed.map(({ counterparty, reason }) => `${counterparty} (${reason})`).join(', ');
    const files = servedFiles(job).filter((file) => existsSync(results.path(period, file)));
    const links = html`${files.map((file) => fileButton(period, file, file, 'period'))}`;
    const figures = [time(new Date(written)), grouped(reconciled), grouped(open)];
    return { id, cells: [name, state, ...figures, missing, links] };
  } catch (error) {
    return { id, cells: [name, badge('bad', 'unreadable'), failureLine(error)] };
  }
}

function periodsContent(
  monitor: Monitor,
  status: PeriodStatus,
  { results, all, first, ledgerSections }: Listing,
): PageContent {
  const last = status.periods?.last;
  const verdict = last ? VERDICT_WORDS[last.verdict] : undefined;
  const unconfirmed = last?.unconfirmed.length;
  const rows = all.slice(first, first + EPOCHS_PER_PAGE).map((period) => periodRow(results, period, status));
  const heads = ['Reading', 'Verdict', 'Written', ['Reconciled'], ['Open'], 'Not confirmed', 'Show'] as const;
  const past = rows.length > 0 ? table('Our rows in each reading', heads, rows) : remark('No results yet.');
  return {
    kind: 'bilateral matching (experimental)',
    sections: [
      { id: 'now', title: 'Now', content: currentPeriodSection(status) },
      { id: 'pairs', title: 'Pairs', content: pairsTable(status.periods?.pairs ?? []) },
      { id: 'peers', title: 'Peers', content: peersSection(monitor, last?.confirmed, new Set()) },
      { id: 'periods', title: 'Past readings', content: html`${past}${pager(all, first)}` },
      ...ledgerSections,
    ],
    tiles: [
      tile(verdict?.title ?? 'None', last ? `after reading ${last.period}` : 'ended yet', verdict?.tone),
      tile(unconfirmed ?? '–', 'of our pairs not confirmed', Boolean(unconfirmed) && 'odd'),
      tile(last ? grouped(last.open) : '–', 'of our rows open'),
    ],
    progress: describePeriod(status),
    faulty: 0,
  };
}

function measurePeriods({ single, labelled }: Scrape, { epoch, periods }: PeriodStatus): void {
  const last = periods?.last ?? undefined;
  const phases = Object.keys(PERIOD_PHASES).map((phase) => [phase, phase === periods?.phase] as const);
  const pairs = last
    ? Object.entries({ confirmed: last.confirmed.length, unconfirmed: last.unconfirmed.length })
    : [];
  single('concordat_period', 'The current reading, or the next.', epoch);
  labelled('concordat_period_phase', '1 for the phase of the current reading.', 'phase', phases);
  const written = unixSeconds(last && new Date(last.written));
  single('concordat_last_period_timestamp_seconds', 'Time of the newest result.', written);
  const numbers = (periods?.pairs ?? []).map(({ counterparty, period }) => [counterparty, period] as const);
  labelled('concordat_pair_period', 'The last co-signed period of each pair.', 'peer', numbers);
  labelled(
    'concordat_pair_overdue',
    '1 if the latest reading should have a result with this peer by now.',
    'peer',
    (periods?.pairs ?? []).map((pair) => [pair.counterparty, !pair.isBusy && pair.problem !== null] as const),
  );
  labelled('concordat_last_period_pairs', "This bank's pairs in the newest result.", 'state', pairs);
  single(
    'concordat_last_period_reconciled_rows',
    'Own rows that the newest result reconciled.',
    last?.reconciled,
  );
  single('concordat_open_rows', 'Own rows that the newest result left open.', last?.open);
}
