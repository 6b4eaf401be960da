/** The sections of the operator page that show the periods of bilateral matching. */

import { existsSync } from 'node:fs';
import { hasSensitive } from '../../data/schema/redaction.js';
import type { Schema } from '../../data/schema/schema.js';
import type { MatchingStatus } from '../../matching/period/types.js';
import { type Html, html } from '../../report/html/html.js';
import { failureLine } from '../../report/terminal/failure.js';
import { grouped } from '../../report/text/numbers.js';
import { badge, fileButton, type PageRow, remark, table, time } from '../operator/components.js';
import type { NodeStatus } from '../operator/monitor.js';
import type { ResultReader } from '../operator/result-reader.js';
import { readPeriodSummary } from './period-folder.js';

/** The phases of a period, in order, with their meaning for the operator. */
export const PERIOD_PHASES: Readonly<Record<MatchingStatus['phase'], string>> = {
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
export const describePeriod = ({ periods }: NodeStatus): string =>
  periods
    ? `Period ${periods.status.period}: ${PERIOD_PHASES[periods.status.phase]}.`
    : 'The node is starting.';

/** Renders the current period, and the button that requests one. */
export function currentPeriodSection(status: NodeStatus): Html {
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
export function periodsTable(results: ResultReader, periods: readonly number[], schema: Schema): Html {
  if (periods.length === 0) return remark('No results are here yet.');
  return table(
    'Periods and our rows in them',
    ['Period', 'Pairs', 'Written', ['Reconciled'], ['Left open'], 'Not confirmed', 'Show'],
    periods.map((period) => periodRow(results, period, schema)),
  );
}
