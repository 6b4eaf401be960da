/** The section of the operator page that shows the breaks of one epoch. */

import type { ListName } from '../../../corrections/lists.js';
import { CORRECTION_FILES, fileOfList } from '../../../report/files/corrections-file.js';
import { type BreakLink, breakTable } from '../../../report/html/breaks/table.js';
import { type Html, html } from '../../../report/html/html.js';
import { failureLine } from '../../../report/terminal/failure.js';
import { correctionsInWords } from '../../../report/text/corrections.js';
import { notComparedInWords } from '../../../report/text/not-compared.js';
import { grouped } from '../../../report/text/numbers.js';
import type { BreakExcerpt, BreakGroup } from '../../operator/break-excerpt.js';
import { fileButton, remark, withCode } from '../../operator/components.js';
import type { CorrectionsExcerpt } from '../../operator/corrections-excerpt.js';
import {
  type PageResults,
  type PastEpoch,
  ROW_FILES,
  type UnreadableEpoch,
} from '../../operator/page-results.js';
import type { Listing } from '../../operator/panel.js';
import { unreadableRowsTable } from './unreadable-section.js';

/** Returns whether an epoch went on without the records of a bank that was a member then. */
export const isLeftOut = ({ notCompared }: PastEpoch, bank: string): boolean =>
  notCompared.some((each) => each.bank === bank && each.cause === 'left-out');

/** Says that an epoch went on without this bank's records, and why if that is known. */
export function describeAbsence({ epoch, readFailure }: PastEpoch): string {
  const fact = `Epoch ${epoch} was sealed without this bank’s records`;
  return readFailure ? `${fact}: ${readFailure.replace(/\.$/, '')}` : fact;
}

/** Returns the breaks of an epoch, or the sentences that say why this bank cannot show them. */
async function findBreaks(
  results: PageResults,
  past: PastEpoch,
): Promise<BreakExcerpt | { readonly lack: string }> {
  if (past.differs) {
    return { lack: 'This bank computed a different result from the sealed one, which indicates a fault.' };
  }
  if (past.isFetched) {
    const sentences = [
      'This bank fetched the rows from other banks, so it lacks the breaks.',
      'The epoch may have any number, and a bank that computed the result can show them.',
    ];
    return { lack: sentences.join(' ') };
  }
  if (!past.files.includes('breaks.csv')) {
    return { lack: 'This bank has the seal, but neither the rows nor the breaks.' };
  }
  try {
    const excerpt = await results.breaks.get(past.epoch);
    return excerpt ?? { lack: 'The node is still reading the breaks of this epoch.' };
  } catch (error) {
    return { lack: `The breaks cannot be shown: ${failureLine(error)}.` };
  }
}

/** Counts a bank's own breaks in an epoch. Returns null if it cannot know them. */
export async function countOwnBreaks(
  results: PageResults,
  past: PastEpoch,
  bank: string,
): Promise<number | null> {
  const found = await findBreaks(results, past);
  return 'lack' in found ? null : ownCount(found, past, bank);
}

/** Returns null instead of 0 if records of the bank were not compared, because they may have breaks. */
const ownCount = ({ own }: BreakExcerpt, { notCompared }: PastEpoch, bank: string): number | null =>
  own.count === 0 && notCompared.some((each) => each.bank === bank) ? null : own.count;

/** Renders below the key of each own break which list settles it, and then its link. */
function withLists(
  { own, ownNames }: BreakExcerpt,
  lists: CorrectionsExcerpt,
  linkOf?: BreakLink,
): BreakLink {
  return (shown) => {
    const link = linkOf?.(shown) ?? '';
    const name = ownNames[own.first.indexOf(shown)];
    if (name === undefined || !lists.summary.isKnown) return link;
    return html`<div class="soft">in ${lists.listByBreak.get(name) ?? 'neither list'}</div>${link}`;
  };
}

function breakTables(
  excerpt: BreakExcerpt,
  lists: FoundLists,
  past: PastEpoch,
  { bank, breakLinks }: SectionOptions,
): Html {
  const links = breakLinks?.(past.epoch);
  const linkOf = lists && 'summary' in lists ? withLists(excerpt, lists, links) : links;
  const { banks, own, others } = excerpt;
  if (own.count + others.count === 0) {
    const isAllCompared = past.notCompared.length === 0;
    return remark(
      isAllCompared ? 'No breaks.' : 'The records that were not compared may have any number of breaks.',
    );
  }

  const group = (id: string, caption: string, { count, first }: BreakGroup, total = grouped(count)): Html => {
    const rest = `These are the ${first.length} most urgent of ${total}. breaks.csv has all, and the report can search them.`;
    return html`<div id="${id}"><h3>${caption} (${total})</h3>\
${count > 0 ? breakTable(first, { banks, reportOf: bank, caption, linkOf }) : ''}\
${first.length < count ? remark(rest) : ''}</div>`;
  };
  const ownTotal = ownCount(excerpt, past, bank) === null ? 'unknown' : grouped(own.count);
  return html`${group('own-breaks', 'This bank’s breaks', own, ownTotal)}\
${group('other-breaks', 'Other banks’ breaks', others)}`;
}

/** The lists of an epoch, or the sentence that says why they cannot be shown. It is null if the epoch has none. */
type FoundLists = CorrectionsExcerpt | { readonly lack: string } | null;

async function findLists(results: PageResults, past: PastEpoch): Promise<FoundLists> {
  if (!past.files.includes(fileOfList('corrections'))) return null;
  try {
    const excerpt = await results.corrections(past.epoch);
    return excerpt ?? { lack: 'The node is still counting the corrections of this epoch.' };
  } catch (error) {
    return { lack: `The corrections cannot be shown: ${failureLine(error)}.` };
  }
}

/** Says what `export --corrections` says, and offers both files if they are known and may be served. */
function correctionsPart(lists: FoundLists, past: PastEpoch, { bank, isSensitive }: SectionOptions): Html {
  if (!lists) return html``;
  if ('lack' in lists) return remark(lists.lack);

  const { summary } = lists;
  const words = correctionsInWords(bank, summary);
  const sentence = html`<p id="corrections">${words[0]!.toUpperCase()}${words.slice(1)}.</p>`;
  if (!summary.isKnown) return sentence;
  if (isSensitive) {
    const advice = 'The table has sensitive fields, so only `concordat export --corrections` writes them.';
    return html`${sentence}<p class="soft">${withCode(advice)}</p>`;
  }
  const button = (name: ListName, count: number): Html =>
    fileButton(past.epoch, fileOfList(name), `${fileOfList(name)} (${grouped(count)})`);
  const buttons = [button('corrections', summary.count), button('overwrites', summary.overwrites)];
  return html`${sentence}<div class="actions">${buttons}</div>`;
}

/** The reader of the section, and how it came to the epoch. */
interface SectionOptions extends Pick<Listing, 'breakLinks'> {
  readonly bank: string;
  /** Whether the epoch was chosen, so that the section does not follow the newest one. */
  readonly isChosen: boolean;
  /** Whether the table has sensitive fields, so that its rows are not served. */
  readonly isSensitive: boolean;
}

/** Renders the breaks of one epoch, and buttons for its files. */
export async function breaksSection(
  results: PageResults,
  past: PastEpoch | UnreadableEpoch | undefined,
  options: SectionOptions,
): Promise<Html> {
  const { isChosen, isSensitive } = options;
  if (!past) return remark('Breaks appear with the first result.');
  const back = isChosen
    ? html`<button data-does="choose" name="breaks" value="">Follow the newest</button>`
    : '';
  if ('fault' in past) return html`${remark(past.fault)}${back}`;

  const uncompared = notComparedInWords(past.notCompared);
  const [found, lists] = await Promise.all([findBreaks(results, past), findLists(results, past)]);
  const parts = [
    html`${uncompared && html`<p class="callout">Not compared: ${uncompared}.</p>`}`,
    html`${past.readFailure ? html`<p class="cause">${withCode(describeAbsence(past))}.</p>` : ''}`,
    unreadableRowsTable(past),
    correctionsPart(lists, past, options),
    'lack' in found ? remark(found.lack) : breakTables(found, lists, past, options),
  ];
  const fileButtons = past.files
    .filter((file) => !CORRECTION_FILES.includes(file) && !(isSensitive && ROW_FILES.includes(file)))
    .map((file) => fileButton(past.epoch, file));

  // The id makes the page replace the tables of another epoch, so that none of their values stays unfolded.
  return html`<p>Epoch ${past.epoch} <span class="soft">· result <code>${past.resultRoot}</code></span></p>\
<div id="breaks-of-${past.epoch}">${parts}</div><div class="actions">${fileButtons}${back}</div>`;
}
