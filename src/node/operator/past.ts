import { evidenceName } from '../../protocol/evidence/evidence.js';
import { type Html, html } from '../../report/html/html.js';
import { clipped } from '../../report/terminal/printable.js';
import { counted, grouped } from '../../report/text/amount.js';
import { evidenceInWords } from '../../report/text/verdict.js';
import { badge, fileButton, remark, table, time } from './components.js';
import type { NodeStatus } from './monitor.js';
import type { PastEpoch, ResultReader, UnreadableEpoch } from './result-reader.js';

/** Epochs that are listed at once. */
export const EPOCHS_PER_PAGE = 10;

/** Keys that the protocol did not decide. */
export const openKeys = ({ totals }: PastEpoch): number => totals.unresolved + totals.unvouched;

function epochBadge(past: PastEpoch, bank: string): Html {
  if (past.differs) return badge('bad', 'ours differs');
  if (!past.files.includes('reconciled.csv')) return badge('odd', 'seal only');
  return past.inputs.includes(bank) ? badge('good', 'sealed') : badge('odd', 'without us');
}

/** A page of epochs. @param all the numbers of all, newest first @param first the place among them of the first one listed */
export function epochsSection(
  listed: readonly (PastEpoch | UnreadableEpoch)[],
  all: readonly number[],
  first: number,
  bank: string,
): Html {
  if (listed.length === 0) return remark('No results are here yet.');
  const rows = listed.map((past) => {
    const { epoch } = past;
    const [id, name] = [`epoch-${epoch}`, html`<b>${epoch}</b>`];
    if ('fault' in past) return { id, cells: [name, badge('bad', 'unreadable'), past.fault] };
    const { unanimous, settled, disputed } = past.totals;
    const links = html`<button class="link" data-does="choose" name="breaks" value="${epoch}" aria-label="Breaks of epoch ${epoch}">Breaks</button>${past.files.includes('report.html') ? fileButton(epoch, 'report.html', 'Report') : ''}`;
    const counts = [past.inputs.length, unanimous, settled, disputed, openKeys(past)].map(grouped);
    return { id, cells: [name, epochBadge(past, bank), time(past.at), ...counts, links] };
  });
  const turn = (word: string, to: number, can: boolean): Html =>
    html`<button data-does="choose" name="from" value="${to > 0 ? (all[to] ?? '') : ''}" aria-disabled="${String(!can)}">${word}</button>`;
  const pager = html`<div class="actions">${turn('Newer', first - EPOCHS_PER_PAGE, first > 0)}${turn('Older', first + EPOCHS_PER_PAGE, first + EPOCHS_PER_PAGE < all.length)}<span class="soft">${first + 1} to ${first + listed.length} of ${grouped(all.length)}</span></div>`;
  return html`${table('Sealed epochs and their keys', ['Epoch', 'State', 'Written', ['Banks'], ['Unanimous'], ['Settled'], ['Disputed'], ['Open'], 'Show'], rows)}${all.length > EPOCHS_PER_PAGE ? pager : ''}`;
}

async function breaksTable(results: ResultReader, past: PastEpoch): Promise<Html> {
  if (past.differs)
    return remark(
      'What this bank computed is not what was sealed: compare its rules with those of the others.',
    );
  if (!past.files.includes('breaks.csv'))
    return remark('This bank has the seal and not the rows: it was away, or too late.');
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
        // The apostrophe that keeps a spreadsheet from running a cell stays: it cannot be told from a value's own.
        clipped(text, 160),
      ),
    ],
  }));
  const told = isAll ? counted(rows.length, 'break') : `The first ${rows.length} of breaks.csv`;
  return html`${table('Breaks, most urgent first', ['State', 'Key', 'Field', 'Ours', 'Agreed', 'Why'], lines)}${remark(`${told}; what needs a person comes first. The report searches and sorts.`)}`;
}

/** The breaks of one epoch, and its files. */
export async function breaksSection(
  results: ResultReader,
  past: PastEpoch | UnreadableEpoch | undefined,
  isChosen: boolean,
  isSensitive: boolean,
): Promise<Html> {
  if (!past) return remark('They appear with the first result.');
  const back = isChosen
    ? html`<button data-does="choose" name="breaks" value="">Follow the newest</button>`
    : '';
  if ('fault' in past) return html`${remark(past.fault)}${back}`;
  return html`<p>Epoch ${past.epoch} <span class="soft">· result <code>${past.resultRoot}</code></span></p><div>${await breaksTable(results, past)}</div>
<div class="actions">${past.files.filter((file) => !isSensitive || file !== 'reconciled.csv').map((file) => fileButton(past.epoch, file))}${back}</div>`;
}

/** A proven fault; `epoch` is that of a seal with the proof, null where it is known from the log alone. */
export interface ProvenFault {
  readonly accused: string;
  readonly kind: string;
  readonly epoch: number | null;
  /** Where the proof is a file of its own. */
  readonly file?: string;
}

/** Each kind of fault of each bank once, from the log and these seals. */
export function faultsOf(
  { manifest, oprf: tags, evidence = [] }: NodeStatus,
  seals: readonly (PastEpoch | UnreadableEpoch)[],
): ProvenFault[] {
  const faults: ProvenFault[] = [
    ...evidence.map((proof) => ({
      accused: manifest.banks[proof.accused]!.id,
      kind: evidenceName(proof),
      epoch: null,
    })),
    ...[...(tags?.proven.values() ?? [])].map((fault) => ({ ...fault, epoch: null })),
    ...seals.flatMap((past) =>
      'fault' in past ? [] : past.evidence.map((each) => ({ ...each, epoch: past.epoch })),
    ),
  ];
  return [...new Map(faults.map((fault) => [`${fault.kind} ${fault.accused}`, fault])).values()];
}

/** Who is proven to have done what, and where the proof is. */
export function evidenceSection(faults: readonly ProvenFault[]): Html {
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
  return html`${table('Proven faults', ['Bank', 'What it did', 'Kind', 'Proof'], rows)}${remark(html`<code>concordat verify</code> checks the proofs in a seal. A node that runs twice, or from an old backup, signs twice too: ask before you blame.`)}`;
}
