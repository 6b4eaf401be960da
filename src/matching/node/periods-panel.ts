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
import { type Html, html } from '../../report/html/html.js';
import { failureLine } from '../../report/terminal/failure.js';
import { grouped } from '../../report/text/numbers.js';
import { existsSync } from '../../system/files.js';
import type { MatchingStatus } from '../core/period/types.js';
import { type PeriodSummary, readPeriodSummary } from './period-folder.js';

/** The state of a node, with that of its periods. */
interface PeriodStatus extends NodeStatus {
  /** The position in bilateral matching, and the summary of the newest period. */
  readonly periods: { readonly status: MatchingStatus; readonly last: PeriodSummary | null } | null;
}

/** Returns the panel of the matching job. */
export function periodsPanel(monitor: Monitor, periods: () => PeriodStatus['periods']): MainPanel {
  const status = (): PeriodStatus => ({ ...monitor.status(), periods: periods() });
  return {
    routes: [],
    files: periodFiles,
    render: (listing) => periodsContent(monitor, status(), listing),
    measure: (metrics) => measurePeriods(metrics, status()),
  };
}

/** The phases of a period, in order, with their meaning for the operator. */
const PERIOD_PHASES: Readonly<Record<MatchingStatus['phase'], string>> = {
  idle: 'not begun',
  waiting: 'waiting for a quorum to begin',
  matching: 'the pairs are matching their rows',
  sealing: 'waiting for the seal',
  ended: 'the results are being written',
};

/** Returns the files of a period's folder that are served. The token alone must not show sensitive values. */
export const periodFiles = (schema: Schema): string[] => [
  'report.html',
  ...(hasSensitive(schema) ? [] : ['matched.csv']),
  'breaks.csv',
  'suggestions.csv',
  'seal.json',
];

/** Describes the current period, in a sentence that changes only with its phase. */
const describePeriod = ({ periods }: PeriodStatus): string =>
  periods
    ? `Period ${periods.status.period}: ${PERIOD_PHASES[periods.status.phase]}.`
    : 'The node is starting.';

/** Renders the current period, and the button that requests one. */
function currentPeriodSection(status: PeriodStatus): Html {
  const { manifest, nextAt, periods } = status;
  const { phase = 'idle', ready = [], completed = [] } = periods?.status ?? {};
  const progress =
    phase === 'idle'
      ? ''
      : ` ${ready.length} of ${manifest.size} banks have begun, and ${completed.length} of our ${manifest.size - 1} pairs are signed.`;
  const next = nextAt ? html`The schedule asks next at ${time(nextAt)}.` : 'This node has no schedule.';
  return html`<p>${describePeriod(status)}${progress}</p>
<div class="actions"><button id="ask" class="main" aria-disabled="${String(phase !== 'idle')}">Ask for a period</button><span class="soft">One begins when ${manifest.faults + 1} of the banks ask. ${next}</span></div>`;
}

function periodRow(results: ResultReader, period: number, schema: Schema): PageRow {
  const id = `period-${period}`;
  const name = html`<b>${period}</b>`;
  try {
    const { written, confirmed, unconfirmed, reconciled, open } = readPeriodSummary(results.path(period));
    const state =
      unconfirmed.length === 0
        ? badge('good', 'all confirmed')
        : badge('odd', `${confirmed.length} of ${confirmed.length + unconfirmed.length} confirmed`);
    const missing = unconfirmed.map(({ counterparty, reason }) => `${counterparty} (${reason})`).join(', ');
    const files = periodFiles(schema).filter((file) => existsSync(results.path(period, file)));
    const links = html`${files.map((file) => fileButton(period, file, file, 'period'))}`;
    return {
      id,
      cells: [name, state, time(new Date(written)), grouped(reconciled), grouped(open), missing, links],
    };
  } catch (error) {
    return { id, cells: [name, badge('bad', 'unreadable'), failureLine(error)] };
  }
}

/** Renders a table of past periods. */
function periodsTable(results: ResultReader, periods: readonly number[], schema: Schema): Html {
  if (periods.length === 0) return remark('No results are here yet.');
  return table(
    'Periods and our rows in them',
    ['Period', 'Pairs', 'Written', ['Reconciled'], ['Left open'], 'Not confirmed', 'Show'],
    periods.map((period) => periodRow(results, period, schema)),
  );
}

function periodsContent(
  monitor: Monitor,
  status: PeriodStatus,
  { results, all, first, ledgerSections }: Listing,
): PageContent {
  const last = status.periods?.last;
  const past = periodsTable(results, all.slice(first, first + EPOCHS_PER_PAGE), status.manifest.schema);
  return {
    kind: 'bilateral matching',
    sections: [
      { id: 'now', title: 'Now', content: currentPeriodSection(status) },
      { id: 'peers', title: 'Peers', content: peersSection(monitor, last?.confirmed, new Set()) },
      { id: 'periods', title: 'Past periods', content: html`${past}${pager(all, first)}` },
      ...ledgerSections,
    ],
    tiles: [
      tile(last ? `Period ${last.period}` : 'None', 'last ended'),
      tile(
        last?.unconfirmed.length ?? '–',
        'of our pairs not confirmed',
        Boolean(last?.unconfirmed.length) && 'odd',
      ),
      tile(last ? grouped(last.open) : '–', 'of our rows open'),
    ],
    progress: describePeriod(status),
    faulty: 0,
  };
}

function measurePeriods({ single, labelled }: Scrape, { epoch, periods }: PeriodStatus): void {
  const last = periods?.last ?? undefined;
  const phases = Object.keys(PERIOD_PHASES).map((phase) => [phase, phase === periods?.status.phase] as const);
  const pairs = last
    ? Object.entries({ confirmed: last.confirmed.length, unconfirmed: last.unconfirmed.length })
    : [];
  single('concordat_period', 'The current period, or the next.', epoch);
  labelled('concordat_period_phase', '1 for the phase of the current period.', 'phase', phases);
  single(
    'concordat_last_period_timestamp_seconds',
    'Time of the newest result.',
    unixSeconds(last && new Date(last.written)),
  );
  single(
    'concordat_period_signed_pairs',
    'Own pairs that both banks have signed in the current period.',
    periods?.status.completed.length,
  );
  labelled('concordat_last_period_pairs', "This bank's pairs in the newest result.", 'state', pairs);
  single(
    'concordat_last_period_reconciled_rows',
    'Own rows that the newest result reconciled.',
    last?.reconciled,
  );
  single('concordat_open_rows', 'Own rows that the newest result left open.', last?.open);
}
