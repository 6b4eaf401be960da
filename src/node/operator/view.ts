/**
 * Renders the content of the operator page, one function for each section. The page script fetches it every
 * second.
 */

import { toHex } from '../../crypto/encoding/bytes.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { evidenceName } from '../../protocol/evidence/format.js';
import { type Html, html } from '../../report/html/html.js';
import type { Section } from '../../report/html/page-shell.js';
import { clipped, printable } from '../../report/terminal/printable.js';
import { evidenceInWords, toleranceInWords } from '../../report/text/bank-words.js';
import { byteSize, counted, duration, grouped, perPeriod } from '../../report/text/numbers.js';
import { systemReason } from '../../system/errors.js';
import type { Ledger } from '../ledger/ledger.js';
import { currentPeriodSection, describePeriod, periodsTable } from '../matching/periods-panel.js';
import { isMatching } from '../matching/terms.js';
import { COUNTS_LOST_ADVICE, describeWait } from '../reconciliation/oprf-status.js';
import { ledgerSection } from './breaks-panel.js';
import { badge, fileButton, remark, table, time } from './components.js';
import type { Monitor, NodeStatus } from './monitor.js';
import { PHASES, type ProgressPhase } from './monitor.js';
import { type PastEpoch, type ResultReader, ROW_FILES, type UnreadableEpoch } from './result-reader.js';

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

const parseEpoch = (text: string | null): number | null =>
  /^\d{1,15}$/.test(text ?? '') ? Number(text) : null;

const tile = (value: string | number, name: string, tone: string | false = false): Html =>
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
  results: ResultReader,
  query: URLSearchParams,
  ledger?: Ledger,
): Promise<OperatorView> {
  const callouts: string[] = [];
  const all = await results.epochs().catch((error): number[] => {
    callouts.push(`The folder of results cannot be read: ${systemReason(error)}`);
    return [];
  });
  const from = parseEpoch(query.get('from'));
  const first = Math.max(
    0,
    all.findIndex((epoch) => epoch <= (from ?? epoch)),
  );
  const ledgerSections = ledger
    ? [{ id: 'ledger', title: 'Ledger', content: await ledgerSection(ledger, query) }]
    : [];
  const listing = { results, all, first, ledgerSections };
  const content = isMatching(monitor.status().manifest.schema)
    ? periodsContent(monitor, listing)
    : await epochsContent(monitor, listing, parseEpoch(query.get('breaks')));

  const { bank, notReadyReasons } = monitor;
  const status = monitor.status();
  const { manifest, linked } = status;
  const sections = [
    ...content.sections,
    { id: 'notices', title: 'Notices', content: noticesSection(monitor) },
  ];
  const verdict = status.failure ? 'Failed' : notReadyReasons.length > 0 ? 'Not ready' : 'Ready';
  if (notReadyReasons.length > 0) callouts.unshift(`${verdict}: ${notReadyReasons.join('; ')}`);
  const peers = `${linked.length} of ${manifest.size - 1}`;
  const warnings = monitor.notices.filter(({ level }) => level !== 'info').length;
  const tiles = [
    tile(peers, 'peers linked', linked.length < manifest.size - 1 && 'odd'),
    ...content.tiles,
    tile(warnings, warnings === 1 ? 'notice to look at' : 'notices to look at', warnings > 0 && 'odd'),
  ];
  const kind = isMatching(manifest.schema) ? 'bilateral matching' : `profile ${manifest.profile}`;
  const { markup } =
    html`<div class="title"><h1>${bank}</h1><span class="verdict ${notReadyReasons.length > 0 ? 'bad' : 'good'}">${verdict}</span></div>
<p class="soft">${manifest.body.name}${manifest.dryRun ? ' (a dry run)' : ''} · ${toleranceInWords(manifest.size, manifest.faults)} · ${kind} · manifest <code>${toHex(manifest.consortiumId).slice(0, 16)}</code> · times in UTC</p>
<div>${callouts.map((text) => html`<p class="callout">${text}.</p>`)}</div>
<dl class="tiles">${tiles}</dl>
<nav aria-label="Sections"><ul>${sections.map(({ id, title }) => html`<li><a href="#${id}">${title}</a></li>`)}</ul></nav>
${sections.map(section)}`;
  const proven = content.faulty > 0 ? ` ${counted(content.faulty, 'bank')} proven faulty.` : '';
  return {
    title: `${verdict} · ${printable(bank)} · Concordat`,
    spoken: `${content.progress} ${verdict}, ${peers} peers linked.${proven}`,
    markup,
  };
}

/** The results that the page lists, and the ledger's section, if it has one. */
interface Listing {
  readonly results: ResultReader;
  /** The numbers of all epochs or periods, newest first. */
  readonly all: readonly number[];
  /** The index in `all` of the first one to list. */
  readonly first: number;
  readonly ledgerSections: readonly Section[];
}

/** The part of the page that differs between epochs and periods. */
interface PageContent {
  readonly sections: readonly Section[];
  readonly tiles: readonly Html[];
  /** The current epoch or period in a sentence. */
  readonly progress: string;
  /** The number of banks that are proven faulty. */
  readonly faulty: number;
}

/** @param chosen the epoch whose breaks are shown, or null for the newest */
async function epochsContent(
  monitor: Monitor,
  { results, all, first, ledgerSections }: Listing,
  chosen: number | null,
): Promise<PageContent> {
  const listed = await Promise.all(
    all.slice(first, first + EPOCHS_PER_PAGE).map((epoch) => results.read(epoch)),
  );
  const newest = first === 0 ? listed[0] : await results.read(all[0]!);
  const last = newest && !('fault' in newest) ? newest : null;
  const breaks = await breaksSection(
    results,
    chosen === null ? newest : await results.read(chosen),
    chosen !== null,
    hasSensitive(monitor.status().manifest.schema),
  );
  const status = monitor.status();
  const faults = faultsOf(status, listed);
  const faulty = new Set(faults.map(({ accused }) => accused));
  return {
    sections: [
      { id: 'now', title: 'Now', content: progressSection(monitor) },
      { id: 'peers', title: 'Peers', content: peersSection(monitor, last?.inputs, faulty) },
      ...(status.manifest.oprf ? [{ id: 'oprf', title: 'OPRF', content: oprfSection(monitor) }] : []),
      { id: 'epochs', title: 'Past epochs', content: epochsSection(listed, all, first, monitor.bank) },
      { id: 'breaks', title: 'Breaks', content: breaks },
      ...ledgerSections,
      { id: 'evidence', title: 'Evidence', content: evidenceSection(faults) },
    ],
    tiles: [
      tile(all.length > 0 ? `Epoch ${all[0]}` : 'None', 'last sealed'),
      tile(
        last ? grouped(openKeys(last)) : '–',
        'of its keys left open',
        last !== null && openKeys(last) > 0 && 'odd',
      ),
      tile(faulty.size, 'proven faulty', faulty.size > 0 && 'bad'),
    ],
    progress: describeProgress(monitor),
    faulty: faulty.size,
  };
}

function periodsContent(monitor: Monitor, { results, all, first, ledgerSections }: Listing): PageContent {
  const status = monitor.status();
  const last = status.periods?.last;
  const past = periodsTable(results, all.slice(first, first + EPOCHS_PER_PAGE), status.manifest.schema);
  return {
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

const STEPS: Readonly<Record<ProgressPhase, readonly [name: string, meaning: string]>> = {
  asked: ['Ask', 'waiting until enough banks ask'],
  gathering: ['Gather', 'banks read their exports'],
  agreeing: ['Agree', 'banks compare, and vote on the inputs'],
  opening: ['Open', 'disputed records are opened'],
  sealing: ['Compute', 'the result is computed and signed'],
  sealed: ['Seal', 'sealed'],
};

/**
 * Describes the progress of the latest epoch, in a sentence that changes only with its phase or its leader.
 */
function describeProgress({ progress }: Monitor): string {
  if (!progress) return 'No epoch has begun since the node started.';
  const view = progress.view > 0 ? `, in view ${progress.view} after a change of leader` : '';
  return `Epoch ${progress.epoch}: ${STEPS[progress.phase][1]}${view}.`;
}

/** Renders the phases of the current epoch, with the time that each took. */
function progressSection(monitor: Monitor): Html {
  const { progress } = monitor;
  const { nextAt, manifest } = monitor.status();
  const reached = progress ? PHASES.indexOf(progress.phase) : -1;
  const isUnderWay = reached >= PHASES.indexOf('agreeing') && progress?.phase !== 'sealed';
  const starts = PHASES.map((phase) => progress?.began[phase]);
  const steps = PHASES.map((phase, i) => {
    const name = html`<b>${STEPS[phase][0]}</b>`;
    if (i > reached) return html`<li>${name} to come</li>`;
    if (phase === 'sealed') return html`<li class="done">${name} done</li>`;
    const start = starts[i];
    if (start === undefined) return html`<li>${name} not at this bank</li>`;
    const took = duration(
      Math.round((starts.slice(i + 1).find((at) => at !== undefined) ?? monitor.now()) - start),
    );
    return i === reached
      ? html`<li aria-current="step">${name} for ${took} now</li>`
      : html`<li class="done">${name} done in ${took}</li>`;
  });
  const next = nextAt ? html`The schedule asks next at ${time(nextAt)}.` : 'This node has no schedule.';
  return html`<p>${describeProgress(monitor)}</p><ol class="steps">${steps}</ol>
<div class="actions"><button id="ask" class="main" aria-disabled="${String(isUnderWay)}">Ask for an epoch</button><span class="soft">One begins when ${manifest.faults + 1} of the banks ask. ${next}</span></div>`;
}

/**
 * Renders the links to the other banks, and the refused connections.
 * @param included the banks that are in the last result, if there is one
 */
function peersSection(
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
  return html`${table('The other banks', ['Bank', 'Link', 'Last heard', 'Last result', ['Sent'], ['Received'], ['Messages refused']], rows)}${remark(`Counted since the node started. Connections refused or failed: ${refusals || 'none'}.`)}`;
}

/** Renders this bank's own OPRF requests, and the evaluations that it has granted to each bank. */
export function oprfSection(monitor: Monitor): Html {
  const { manifest, oprf } = monitor.status();
  const terms = manifest.oprf;
  if (!terms || !oprf?.status) return remark('The node is starting.');
  const { status, progress, wait, silent } = oprf;
  const { usage: meters, backend, threads } = status;
  const callouts = [
    wait && `This bank takes no part in epochs: ${describeWait(wait)}`,
    status.countsLost && `The usage counts were lost. From then on ${COUNTS_LOST_ADVICE}`,
    meters.length === 0 && 'This bank has no share of the OPRF key, and grants no evaluations',
  ].flatMap((text) => (text ? html`<p class="callout">${text}.</p>` : []));
  const activity = progress
    ? html`<label>Requesting OPRF outputs: ${grouped(progress.done)} of ${grouped(progress.total)} <progress value="${progress.done}" max="${progress.total}"></progress></label>`
    : `This bank has ${counted(status.cached, 'OPRF output')} cached, and is requesting none.`;
  const rows = meters.map(({ bank, used, drawn, left, total, refused }) => ({
    cells: [
      html`<strong>${bank}</strong> ${silent.has(bank) ? badge('odd', 'did not reply') : ''}`,
      ...[used, drawn].map(grouped),
      left === 0 ? badge('odd', 'none') : grouped(left),
      ...[total, refused].map(grouped),
    ],
  }));
  const arithmetic = backend ? ` Arithmetic: ${backend}, ${counted(Math.max(1, threads), 'thread')}.` : '';
  return html`<p>${activity}</p>${table('Evaluations that this node has granted', ['Granted to', ['Of the budget'], ['Of the allowance'], ['Left now'], ['Under this key'], ['Requests refused']], rows)}${remark(`OPRF key version ${terms.version}. Each bank has a budget of ${grouped(terms.budget)} evaluations ${perPeriod(terms.period)}, and a one-time allowance of ${grouped(terms.allowance)}. Any evaluation may be a guess at another bank’s records.${arithmetic}`)}${callouts}`;
}

const LEVELS = { info: badge('soft', 'note'), warn: badge('odd', 'warning'), error: badge('bad', 'error') };

/** Renders the notices, newest first. */
function noticesSection({ notices }: Monitor): Html {
  if (notices.length === 0) return remark('No notices since the node started.');
  const rows = notices.map(({ level, text, at, count }) => ({
    cells: [LEVELS[level], time(at), text, grouped(count)],
  }));
  return html`${table('Notices, newest first', ['Level', 'Last at', 'What', ['Times']], rows)}${remark('The latest since the node started. Earlier ones are in its log.')}`;
}

const EPOCHS_PER_PAGE = 10;

/** Returns the number of keys that the protocol left undecided. */
const openKeys = ({ totals }: PastEpoch): number => totals.unresolved + totals.unvouched;

function epochBadge(past: PastEpoch, bank: string): Html {
  if (past.differs) return badge('bad', 'ours differs');
  if (!past.files.includes('reconciled.csv')) return badge('odd', 'seal only');
  return past.inputs.includes(bank) ? badge('good', 'sealed') : badge('odd', 'without us');
}

/**
 * Renders one page of epochs.
 * @param all the numbers of all epochs, newest first
 * @param first the index in `all` of the first listed epoch
 */
function epochsSection(
  listed: readonly (PastEpoch | UnreadableEpoch)[],
  all: readonly number[],
  first: number,
  bank: string,
): Html {
  if (listed.length === 0) return remark('No results are here yet.');
  const rows = listed.map((past) => {
    const { epoch } = past;
    const id = `epoch-${epoch}`;
    const name = html`<b>${epoch}</b>`;
    if ('fault' in past) return { id, cells: [name, badge('bad', 'unreadable'), past.fault] };
    const { unanimous, settled, disputed } = past.totals;
    const links = html`<button class="link" data-does="choose" name="breaks" value="${epoch}" aria-label="Breaks of epoch ${epoch}">Breaks</button>${past.files.includes('report.html') ? fileButton(epoch, 'report.html', 'Report') : ''}`;
    const counts = [past.inputs.length, unanimous, settled, disputed, openKeys(past)].map(grouped);
    return { id, cells: [name, epochBadge(past, bank), time(past.at), ...counts, links] };
  });
  return html`${table('Sealed epochs and their keys', ['Epoch', 'State', 'Written', ['Banks'], ['Unanimous'], ['Settled'], ['Disputed'], ['Open'], 'Show'], rows)}${pager(all, first)}`;
}

/** Renders the buttons for newer and older epochs or periods, unless all fit on one page. */
function pager(all: readonly number[], first: number): Html | '' {
  if (all.length <= EPOCHS_PER_PAGE) return '';
  const end = Math.min(first + EPOCHS_PER_PAGE, all.length);
  const pageButton = (word: string, to: number, can: boolean): Html =>
    html`<button data-does="choose" name="from" value="${to > 0 ? (all[to] ?? '') : ''}" aria-disabled="${String(!can)}">${word}</button>`;
  return html`<div class="actions">${pageButton('Newer', first - EPOCHS_PER_PAGE, first > 0)}${pageButton('Older', first + EPOCHS_PER_PAGE, end < all.length)}<span class="soft">${first + 1} to ${end} of ${grouped(all.length)}</span></div>`;
}

async function breaksTable(results: ResultReader, past: PastEpoch): Promise<Html> {
  if (past.differs)
    return remark(
      'This bank computed a different result from the sealed one. Compare its rules with those of the other banks.',
    );
  if (!past.files.includes('breaks.csv'))
    return remark('This bank has the seal but not the rows, because it was offline or late.');
  const { rows, isAll } = await results.breaks(past.epoch);
  if (rows.length === 0)
    return remark(isAll ? 'No breaks.' : 'The breaks cannot be shown here: see breaks.csv.');
  const lines = rows.map((row) => ({
    cells: [
      badge(row.state === 'unresolved' ? 'bad' : row.state === 'unvouched' ? 'odd' : 'soft', row.state ?? ''),
      ...[
        row.key_text || row.key,
        row.field || 'whole record',
        row.mine || row.mine_is,
        row.agreed,
        row.reason,
      ].map((text = '') =>
        // A leading apostrophe that guards against spreadsheet formulas is kept, because it could also belong
        // to the value.
        clipped(text, 160),
      ),
    ],
  }));
  const summary = isAll ? counted(rows.length, 'break') : `The first ${rows.length} of breaks.csv`;
  return html`${table('Breaks, most urgent first', ['State', 'Key', 'Field', 'Ours', 'Agreed', 'Why'], lines)}${remark(`${summary}, most urgent first. Open the report to search and sort.`)}`;
}

/** Renders the breaks of one epoch, and buttons for its files. */
async function breaksSection(
  results: ResultReader,
  past: PastEpoch | UnreadableEpoch | undefined,
  isChosen: boolean,
  isSensitive: boolean,
): Promise<Html> {
  if (!past) return remark('Breaks appear with the first result.');
  const back = isChosen
    ? html`<button data-does="choose" name="breaks" value="">Follow the newest</button>`
    : '';
  if ('fault' in past) return html`${remark(past.fault)}${back}`;
  return html`<p>Epoch ${past.epoch} <span class="soft">· result <code>${past.resultRoot}</code></span></p><div>${await breaksTable(results, past)}</div>
<div class="actions">${past.files.filter((file) => !isSensitive || !ROW_FILES.includes(file)).map((file) => fileButton(past.epoch, file))}${back}</div>`;
}

/** A fault of a bank for which there is evidence. */
interface ProvenFault {
  readonly accused: string;
  readonly kind: string;
  /** The epoch whose seal holds the evidence, or null if no listed seal does. */
  readonly epoch: number | null;
  /** The file that holds the evidence, if it has its own. */
  readonly file?: string;
}

/** Lists the proven faults from the node's status and from these seals, once for each bank and kind. */
export function faultsOf(
  { manifest, oprf, evidence = [] }: NodeStatus,
  seals: readonly (PastEpoch | UnreadableEpoch)[],
): ProvenFault[] {
  const faults: ProvenFault[] = [
    ...evidence.map((proof) => ({
      accused: manifest.banks[proof.accused]!.id,
      kind: evidenceName(proof),
      epoch: null,
    })),
    ...[...(oprf?.proven.values() ?? [])].map((fault) => ({ ...fault, epoch: null })),
    ...seals.flatMap((past) =>
      'fault' in past ? [] : past.evidence.map((each) => ({ ...each, epoch: past.epoch })),
    ),
  ];
  return [...new Map(faults.map((fault) => [`${fault.kind} ${fault.accused}`, fault])).values()];
}

/** Renders the proven faults, and where the evidence for each is. */
function evidenceSection(faults: readonly ProvenFault[]): Html {
  if (faults.length === 0)
    return remark('No proof against any bank, in this node’s log or in the seals listed above.');
  const rows = faults.map(({ accused, kind, epoch, file }) => ({
    cells: [
      html`<strong>${accused}</strong>`,
      evidenceInWords(kind),
      html`<code>${kind}</code>`,
      epoch === null ? (file ?? 'in this node’s log') : fileButton(epoch, 'seal.json', `Seal ${epoch}`),
    ],
  }));
  return html`${table('Proven faults', ['Bank', 'What it did', 'Kind', 'Proof'], rows)}${remark(html`<code>concordat verify</code> checks the proofs in a seal. A node that runs twice, or from an old backup, also signs twice, so ask the bank before you blame it.`)}`;
}
