/** The sections of the operator page that show epochs, and the route for OPRF transcripts. */

import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { guessesInWords } from '../../../consortium/manifest/profile.js';
import { fromHex, toHex } from '../../../crypto/encoding/bytes.js';
import { hasSensitive } from '../../../data/schema/redaction.js';
import { countOpenKeys } from '../../../protocol/model/outcome/totals.js';
import { type Html, html } from '../../../report/html/html.js';
import { evidenceInWords, profileInWords } from '../../../report/text/bank-words.js';
import { counted, grouped } from '../../../report/text/numbers.js';
import { badge, fileButton, remark, table, time } from '../../operator/components.js';
import type { Monitor } from '../../operator/monitor.js';
import {
  type EvidenceFile,
  type PastEpoch,
  RESULT_FILES,
  type UnreadableEpoch,
} from '../../operator/page-results.js';
import {
  type HttpHandler,
  json,
  type Listing,
  type MainPanel,
  orConflict,
  type PageContent,
} from '../../operator/panel.js';
import { withoutRepeatedAdvice } from '../../operator/repeated-advice.js';
import { EPOCHS_PER_PAGE, pager, parseCount, peersSection, tile } from '../../operator/view.js';
import type { ResultIndex } from '../../results/index.js';
import { provenFault } from '../../storage/evidence-file.js';
import { describeWait } from '../oprf-status.js';
import { breaksSection, countOwnBreaks, describeAbsence, isLeftOut } from './breaks-section.js';
import { type EpochDetails, type EpochStatus, measureEpochs } from './epoch-metrics.js';
import { describeNow, nowSection } from './now-section.js';

/** The parts of the reconciliation job that its panel uses. */
interface PanelSource {
  readonly details: EpochDetails;
  readonly resultIndex?: ResultIndex;
  /** Returns the manifest of an epoch, if it is known. Otherwise the one in force is assumed. */
  manifestAt?(epoch: number): Manifest | undefined;
  transcript(keyDigest: Uint8Array): Promise<Uint8Array>;
}

/** Returns the panel of the reconciliation job. */
export function epochsPanel(monitor: Monitor, job: PanelSource): MainPanel {
  const status = (): EpochStatus => ({ ...monitor.status(), ...job.details });
  const transcript: HttpHandler = async ({ parameters }) =>
    json(200, { transcript: toHex(await job.transcript(fromHex(parameters.digest!))) });
  return {
    routes: [['POST', '/oprf/:digest{[0-9a-f]{64}}', 'token', orConflict(transcript)]],
    files: RESULT_FILES,
    render: (listing, query) => epochsContent(monitor, job, status, listing, parseCount(query.get('breaks'))),
    measure: async (metrics, results) =>
      measureEpochs(metrics, monitor, status(), await results.latest(job.resultIndex)),
  };
}

/** @param chosen the epoch whose breaks are shown, or null for the newest */
async function epochsContent(
  monitor: Monitor,
  job: PanelSource,
  statusNow: () => EpochStatus,
  { results, all, first, resultSections, breakLinks }: Listing,
  chosen: number | null,
): Promise<PageContent> {
  const listed = await Promise.all(
    all.slice(first, first + EPOCHS_PER_PAGE).map((epoch) => results.read(epoch)),
  );
  const newest = first === 0 ? listed[0] : await results.read(all[0]!);
  const last = newest && !('fault' in newest) ? newest : null;
  const { bank } = monitor;
  const callouts = last && isLeftOut(last, bank) ? [describeAbsence(last)] : [];
  const read = chosen === null ? newest : await results.read(chosen);
  const shown = withShortCause(read, [...monitor.notReadyReasons, ...callouts]);
  const isSensitive = hasSensitive(monitor.status().manifest.schema);
  const [ownBreaks, breaks] = await Promise.all([
    last && countOwnBreaks(results, last, bank),
    breaksSection(results, shown, { bank, isChosen: chosen !== null, isSensitive, breakLinks }),
  ]);

  const evidence = await results.evidence();

  // The node has gone on while the files were read.
  const status = statusNow();
  const openKeys = ({ epoch, totals }: PastEpoch): number =>
    countOpenKeys(totals, (job.manifestAt?.(epoch) ?? status.manifest).schema.absence);
  const proofs = proofsOf(status, evidence);
  const members = status.manifest.banks.map(({ id }) => id);
  const faulty = new Set(members.filter((id) => proofs.some(({ fault }) => fault?.accused === id)));
  return {
    kind: `profile ${profileInWords(status.manifest.profile)}`,
    sections: [
      { id: 'now', title: 'Now', content: nowSection(monitor, status) },
      { id: 'breaks', title: 'Breaks', content: breaks },
      { id: 'peers', title: 'Peers', content: peersSection(monitor, last?.inputs, faulty) },
      ...(status.manifest.oprf ? [{ id: 'oprf', title: 'OPRF', content: oprfSection(status, bank) }] : []),
      { id: 'epochs', title: 'Past epochs', content: epochsSection(listed, all, first, bank, openKeys) },
      ...resultSections,
      { id: 'evidence', title: 'Evidence', content: evidenceSection(status, proofs) },
    ],
    tiles: [
      tile(all.length > 0 ? `Epoch ${all[0]}` : 'None', 'last result'),
      tile(
        ownBreaks === null ? '–' : grouped(ownBreaks),
        ownBreaks === 1 ? 'break of this bank' : 'breaks of this bank',
        Boolean(ownBreaks) && 'odd',
      ),
      tile(
        last ? grouped(openKeys(last)) : '–',
        last && openKeys(last) === 1 ? 'key left open' : 'keys left open',
        last !== null && openKeys(last) > 0 && 'odd',
      ),
      tile(faulty.size, 'proven faulty', faulty.size > 0 && 'bad'),
    ],
    callouts,
    finding: ownBreaks ? counted(ownBreaks, 'own break') : undefined,
    progress: describeNow(monitor, status),
    faulty: faulty.size,
  };
}

/** Returns an epoch without the advice on its failed read, if the top of the page gives that. */
function withShortCause(
  past: PastEpoch | UnreadableEpoch | undefined,
  top: readonly string[],
): PastEpoch | UnreadableEpoch | undefined {
  if (!past || 'fault' in past || !past.readFailure) return past;
  return { ...past, readFailure: withoutRepeatedAdvice(past.readFailure, top) };
}

/** Renders this bank's own OPRF requests, and the evaluations that it has granted to each bank. */
function oprfSection({ manifest, oprf }: EpochStatus, bank: string): Html {
  const terms = manifest.oprf;
  if (!terms || !oprf) return remark('The node is starting.');
  const { status, progress, wait, silent } = oprf;
  const { usage: meters, backend, threads } = status;
  const callouts = [
    wait && `This bank takes no part in epochs: ${describeWait(wait, bank, manifest)}`,
    meters.length === 0 && 'This bank has no share of the OPRF key, and grants no evaluations',
  ].flatMap((text) => (text ? html`<p class="callout">${text}.</p>` : []));
  const activity = progress
    ? html`<label>Requesting OPRF outputs: ${grouped(progress.done)} of ${grouped(progress.total)} \
<progress value="${progress.done}" max="${progress.total}"></progress></label>`
    : `This bank has ${counted(status.cached, 'OPRF output')} cached, and is requesting none.`;
  const rows = meters.map(({ bank, left, total, refused }, i) => ({
    cells: [
      html`<strong>${bank}</strong> ${silent.has(bank) ? badge('odd', 'did not reply') : ''}`,
      grouped(terms.allowances[i]!),
      left === 0 ? badge('odd', 'none') : grouped(left),
      ...[total, refused].map(grouped),
    ],
  }));
  const summary = ` ${guessesInWords(terms.allowances, manifest.faults, manifest.schema.partition?.count)}.`;
  const arithmetic = backend ? ` Arithmetic: ${backend}, ${counted(Math.max(1, threads), 'thread')}.` : '';
  const heads = [
    'Granted to',
    ['Daily allowance'],
    ['Left now'],
    ['Under this key'],
    ['Requests refused'],
  ] as const;
  return html`<p>${activity}</p>${table('Evaluations that this node has granted', heads, rows)}\
${remark(`OPRF key version ${terms.version}.${summary}${arithmetic}`)}${callouts}`;
}

function epochBadge(past: PastEpoch, bank: string): Html {
  if (past.differs) return badge('bad', 'ours differs');
  if (!past.files.includes('reconciled.csv')) return badge('odd', 'seal only');
  if (past.resolution?.isCertified === false) return badge('odd', 'function failed');
  if (past.isFetched) return badge('odd', 'fetched');
  if (!past.inputs.includes(bank)) return badge('odd', 'without us');
  return past.notCompared.length > 0 ? badge('odd', 'not all compared') : badge('good', 'sealed');
}

/**
 * Renders one page of epochs.
 * @param all the numbers of all epochs, newest first
 * @param first the index in `all` of the first listed epoch
 * @param openKeys counts the keys that an epoch has left open
 */
function epochsSection(
  listed: readonly (PastEpoch | UnreadableEpoch)[],
  all: readonly number[],
  first: number,
  bank: string,
  openKeys: (past: PastEpoch) => number,
): Html {
  if (listed.length === 0) return remark('No results are here yet.');
  const rows = listed.map((past) => {
    const { epoch } = past;
    const id = `epoch-${epoch}`;
    const name = html`<b>${epoch}</b>`;
    if ('fault' in past) return { id, cells: [name, badge('bad', 'unreadable'), past.fault] };
    const { unanimous, settled, disputed } = past.totals;
    const report = past.files.includes('report.html') ? fileButton(epoch, 'report.html', 'Report') : '';
    const links = html`<button class="link" data-does="choose" name="breaks" value="${epoch}" \
aria-label="Breaks of epoch ${epoch}">Breaks</button>${report}`;
    const counts = [past.inputs.length, unanimous, settled, disputed, openKeys(past)].map(grouped);
    return { id, cells: [name, epochBadge(past, bank), time(past.at), ...counts, links] };
  });
  const heads = [
    'Epoch',
    'State',
    'Written',
    ['Banks'],
    ['Unanimous'],
    ['Settled'],
    ['Disputed'],
    ['Open'],
    'Show',
  ] as const;
  return html`${table('Sealed epochs and their keys', heads, rows)}${pager(all, first)}`;
}

/** A proof that the page lists. Its path is null if only the write-ahead log has it. */
type ListedProof = Omit<EvidenceFile, 'path'> & { readonly path: string | null };

/** Returns the files of evidence, and then the proofs in the log whose files could not be written. */
function proofsOf({ manifest, evidence = [] }: EpochStatus, files: readonly EvidenceFile[]): ListedProof[] {
  const unwritten = evidence
    .map((proof) => provenFault(manifest, proof))
    .filter(
      ({ consortiumId, accused }) =>
        !files.some(({ fault }) => fault?.consortiumId === consortiumId && fault.accused === accused),
    );
  return [...files, ...unwritten.map((fault) => ({ path: null, fault }))];
}

/** Renders the proven faults, and where the proof of each is. */
function evidenceSection({ manifest }: EpochStatus, proofs: readonly ListedProof[]): Html {
  if (proofs.length === 0) return remark('This node has no proof against any bank.');
  const rows = proofs.map(({ path, fault }) => {
    const place = path === null ? 'only in this node’s log' : html`<code>${path}</code>`;
    if (!fault) return { cells: ['', 'The file cannot be read.', '', place] };
    const isInForce = fault.consortiumId === toHex(manifest.consortiumId);
    const bank = html`<strong>${fault.accused}</strong>`;
    return { cells: [bank, evidenceInWords(fault.kind), isInForce ? 'in force' : 'an earlier one', place] };
  });
  return html`${table('Proven faults', ['Bank', 'What it did', 'Manifest', 'Proof'], rows)}\
${remark(html`The files are in the results folder, and can show records. <code>concordat verify --evidence</code> checks one. \
A node that runs twice, or from an old backup, also signs twice, so ask the bank before you blame it.`)}`;
}
