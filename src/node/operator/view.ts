/**
 * Renders the content of the operator page, one function for each section. The page script fetches it every
 * second.
 */

import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { type Html, html } from '../../report/html/html.js';
import type { Section } from '../../report/html/page-shell.js';
import { toleranceInWords } from '../../report/text/bank-words.js';
import { byteSize, counted, grouped } from '../../report/text/numbers.js';
import { partitionLines } from '../../report/text/partition.js';
import { printable } from '../../report/text/printable.js';
import { systemReason } from '../../system/errors.js';
import { SOFTWARE_VERSION } from '../../system/software.js';
import { badge, type PageRow, remark, table, time, withCode } from './components.js';
import type { Monitor, NodeStatus } from './monitor.js';
import { isState, type OperatorNotice } from './notices.js';
import type { PageResults } from './page-results.js';
import type { Panels } from './panel.js';
import { withoutRepeatedAdvice } from './repeated-advice.js';

/** A snapshot of the operator page. */
export interface OperatorView {
  readonly title: string;
  /**
   * The summary that a screen reader announces whenever it changes. It therefore contains no times or traffic
   * figures.
   */
  readonly spoken: string;
  readonly markup: string;
}

/** Parses a whole number in a query, such as that of an epoch. Returns null for anything else. */
export const parseCount = (text: string | null): number | null =>
  /^\d{1,15}$/.test(text ?? '') ? Number(text) : null;

/** Renders one of the figures at the top of the page. */
export const tile = (value: string | number, name: string, tone: string | false = false): Html =>
  html`<div class="tile"><dt>${name}</dt><dd class="${tone || ''}">${value}</dd></div>`;

const section = ({ id, title, content }: Section): Html =>
  html`<section id="${id}" aria-labelledby="${id}-title"><h2 id="${id}-title" tabindex="-1">${title}</h2>${content}</section>`;

/**
 * Renders the whole page, with all text escaped.
 * @param query `from` selects the newest epoch to list, and `breaks` the epoch whose breaks are shown; both
 * default to the newest
 */
export async function operatorView(
  monitor: Monitor,
  panels: Panels,
  results: PageResults,
  query: URLSearchParams,
): Promise<OperatorView> {
  const callouts: string[] = [];
  const all = await results.summaries.epochs().catch((error): number[] => {
    callouts.push(`The folder of results cannot be read: ${systemReason(error)}`);
    return [];
  });
  const from = parseCount(query.get('from'));
  const first = Math.max(
    0,
    all.findIndex((epoch) => epoch <= (from ?? epoch)),
  );
  const resultSections = (
    await Promise.all(panels.map((panel) => panel.resultSections?.(query) ?? []))
  ).flat();
  const breakLinks = panels.find((panel) => panel.breakLinks)?.breakLinks;
  const otherSections = await Promise.all(panels.map((panel) => panel.sections?.() ?? []));
  // The main panel reads the node's state last, so it is the same as below.
  const content = await panels[0].render({ results, all, first, resultSections, breakLinks }, query);

  const { bank, state } = monitor;
  const { verdict, halt, obstacles } = state;
  const status = monitor.status();
  const { manifest, linked } = status;
  callouts.push(...(content.callouts ?? []).map((text) => withoutRepeatedAdvice(text, obstacles)));
  if (status.pendingChange) callouts.unshift(status.pendingChange);
  if (obstacles.length > 0) callouts.unshift(`${verdict}: ${obstacles.join('; ')}`);
  const sections = [
    ...content.sections,
    ...otherSections.flat(),
    { id: 'setup', title: 'This node', content: nodeSection(status) },
    {
      id: 'notices',
      title: 'Notices',
      content: noticesSection(monitor, halt ? [halt, ...callouts] : callouts),
    },
  ];
  const peers = `${linked.length} of ${manifest.size - 1}`;
  const warnings = monitor.notices.filter(({ level, endedAt }) => level !== 'info' && !endedAt).length;
  const tiles = [
    tile(peers, 'peers linked', linked.length < manifest.size - 1 && 'odd'),
    ...content.tiles,
    tile(warnings, warnings === 1 ? 'notice to look at' : 'notices to look at', warnings > 0 && 'odd'),
  ];
  const { markup } =
    html`<div class="title"><h1>${bank}</h1><span class="verdict ${verdict === 'Ready' ? 'good' : 'bad'}">${verdict}</span>\
${content.finding ? html`<span class="verdict odd">${content.finding}</span>` : ''}</div>
<p class="soft">${manifest.body.name}${manifest.dryRun ? ' (a dry run)' : ''} · \
${toleranceInWords(manifest.size, manifest.faults)} · ${content.kind} · \
manifest <code>${toHex(manifest.consortiumId).slice(0, 16)}</code> · times in UTC</p>
<div>${partitionLines(manifest.schema.partition).map(remark)}</div>
<div>${halt ? html`<p class="callout">${withCode(halt)}</p>` : ''}${callouts.map((text) => html`<p class="callout">${withCode(text)}.</p>`)}</div>
<dl class="tiles">${tiles}</dl>
<nav aria-label="Sections"><ul>${sections.map(({ id, title }) => html`<li><a href="#${id}">${title}</a></li>`)}</ul></nav>
${sections.map(section)}`;
  const proven = content.faulty > 0 ? ` ${counted(content.faulty, 'bank')} proven faulty.` : '';
  return {
    title: [verdict, content.finding, printable(bank), 'Concordat'].filter(Boolean).join(' · '),
    spoken: `${content.progress} ${verdict}, ${peers} peers linked.${content.finding ? ` ${content.finding}.` : ''}${proven}`,
    markup,
  };
}

/**
 * Renders the links to the other banks, and the refused connections.
 * @param included the banks that are in the last result, if there is one
 */
export function peersSection(
  monitor: Monitor,
  included: readonly string[] | undefined,
  faulty: ReadonlySet<string>,
): Html {
  const { manifest, linked } = monitor.status();
  const rows = manifest.banks
    .filter(({ id }) => id !== monitor.bank)
    .map(({ id }) => {
      const { sent, received, refused, lastReceivedAt } = monitor.traffic(id);
      return {
        cells: [
          html`<strong>${id}</strong> ${faulty.has(id) ? badge('bad', 'proven faulty') : ''}`,
          linked.includes(id) ? badge('good', 'up') : badge('bad', 'down'),
          lastReceivedAt ? time(lastReceivedAt) : 'not yet',
          !included ? '' : included.includes(id) ? 'included' : badge('odd', 'left out'),
          byteSize(sent),
          byteSize(received),
          grouped(refused),
        ],
      };
    });
  const refusals = [...monitor.linkRefusals]
    .map(([reason, count]) => `${reason} ${grouped(count)}`)
    .join(', ');
  return html`${table('The other banks', ['Bank', 'Link', 'Last heard', 'Last result', ['Sent'], ['Received'], ['Messages refused']], rows)}\
${remark(`Counted since the node started. Connections refused or failed: ${refusals || 'none'}.`)}`;
}

/** Renders the settings that all jobs share. */
function nodeSection(status: NodeStatus): Html {
  const cells = [
    status.transport ?? '',
    status.hasToken ? 'in a hardware token' : 'in a keystore file',
    describeManifest(status),
    `protocol ${status.manifest.protocol}, Concordat ${SOFTWARE_VERSION}`,
    status.isStoreLost
      ? badge('odd', 'lost or restored before this start')
      : 'no loss declared at this start',
  ];
  return table('This node’s setup', ['Transport', 'Keys', 'Manifest', 'Versions', 'Store'], [{ cells }]);
}

/** Says since when the manifest is in force, and how its banks differ from those of the one before. */
function describeManifest({ manifest, predecessor }: NodeStatus): string {
  if (!predecessor) return 'the first';
  const before = predecessor.manifest;
  const changes = before.banks.filter(({ id }) => manifest.indexOf(id) < 0).map(({ id }) => `${id} left`);
  for (const { id, identity } of manifest.banks) {
    const former = before.banks[before.indexOf(id)];
    if (!former) changes.push(`${id} joined`);
    else if (!equalBytes(former.identity, identity)) changes.push(`${id} has new keys`);
  }
  return `in force since epoch ${predecessor.replacedAt}: ${changes.join(', ') || 'the same banks'}`;
}

const LEVELS = { info: badge('soft', 'note'), warn: badge('odd', 'warning'), error: badge('bad', 'error') };

function noticeCells(notice: OperatorNotice, top: readonly string[]): PageRow['cells'] {
  const { level, at, count, endedAt } = notice;
  const text = withoutRepeatedAdvice(notice.text, top, 'See the top of this page');
  if (!endedAt) return [LEVELS[level], time(at), withCode(text), grouped(count)];
  const end = isState(notice) ? html`Over since ${time(endedAt)}: ` : '';
  const what = html`<span class="soft">${end}${withCode(text)}</span>`;
  return [badge('soft', isState(notice) ? 'over' : 'past'), time(at), what, grouped(count)];
}

/**
 * Renders the notices that last, and then those that have ended.
 * @param top the messages at the top of the page
 */
function noticesSection({ notices }: Monitor, top: readonly string[]): Html {
  if (notices.length === 0) return remark('No notices since the node started.');
  const rows = notices
    .toSorted((a, b) => Number(a.endedAt !== null) - Number(b.endedAt !== null))
    .map((notice) => ({ cells: noticeCells(notice, top) }));
  return html`${table('Notices, lasting ones first', ['Level', 'Last at', 'What', ['Times']], rows)}\
${remark('The latest since the node started. Earlier ones are in its log.')}`;
}

/** The number of results that the page lists at a time. */
export const EPOCHS_PER_PAGE = 10;

/** Renders the buttons for newer and older epochs, unless all fit on one page. */
export function pager(all: readonly number[], first: number): Html | '' {
  if (all.length <= EPOCHS_PER_PAGE) return '';
  const end = Math.min(first + EPOCHS_PER_PAGE, all.length);
  const pageButton = (word: string, to: number, can: boolean): Html =>
    html`<button data-does="choose" name="from" value="${to > 0 ? (all[to] ?? '') : ''}" aria-disabled="${String(!can)}">${word}</button>`;
  return html`<div class="actions">${pageButton('Newer', first - EPOCHS_PER_PAGE, first > 0)}\
${pageButton('Older', first + EPOCHS_PER_PAGE, end < all.length)}\
<span class="soft">${first + 1} to ${end} of ${grouped(all.length)}</span></div>`;
}
