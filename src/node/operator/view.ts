import { toHex } from '../../crypto/encoding/bytes.js';
import { hasSensitive } from '../../data/schema/redaction.js';
import { type Html, html } from '../../report/html/html.js';
import type { Section } from '../../report/html/page-shell.js';
import { printable } from '../../report/terminal/printable.js';
import { counted, grouped } from '../../report/text/amount.js';
import { toleranceInWords } from '../../report/text/verdict.js';
import { systemReason } from '../../system/errors.js';
import type { Ledger } from '../ledger/ledger.js';
import { ledgerSection } from './breaks-panel.js';
import type { Monitor } from './monitor.js';
import {
  breaksSection,
  EPOCHS_PER_PAGE,
  epochsSection,
  evidenceSection,
  faultsOf,
  openKeys,
} from './past.js';
import { describeProgress, noticesSection, oprfSection, peersSection, progressSection } from './present.js';
import type { ResultReader } from './result-reader.js';

/** The page at one moment. */
export interface OperatorView {
  readonly title: string;
  /** What a screen reader says whenever it changes: it has no clock and no traffic in it. */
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
 * All that the page shows, every text escaped.
 * @param query `from`, the newest epoch that is listed, and `breaks`, the one whose breaks are; the newest of all by default
 */
export async function operatorView(
  monitor: Monitor,
  results: ResultReader,
  query: URLSearchParams,
  ledger?: Ledger,
): Promise<OperatorView> {
  const troubles: string[] = [];
  const all = await results.epochs().catch((error): number[] => {
    troubles.push(`The folder of results cannot be read: ${systemReason(error)}`);
    return [];
  });
  const [from, chosen] = [parseEpoch(query.get('from')), parseEpoch(query.get('breaks'))];
  const first = Math.max(
    0,
    all.findIndex((epoch) => epoch <= (from ?? epoch)),
  );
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

  const { bank, notReadyReasons } = monitor;
  const status = monitor.status();
  const { manifest, linked } = status;
  const faults = faultsOf(status, listed);
  const faulty = new Set(faults.map(({ accused }) => accused));
  const sections: Section[] = [
    { id: 'now', title: 'Now', content: progressSection(monitor) },
    { id: 'peers', title: 'Peers', content: peersSection(monitor, last, faulty) },
    ...(manifest.oprf ? [{ id: 'tags', title: 'Tags', content: oprfSection(monitor) }] : []),
    { id: 'epochs', title: 'Past epochs', content: epochsSection(listed, all, first, bank) },
    { id: 'breaks', title: 'Breaks', content: breaks },
    ...(ledger ? [{ id: 'ledger', title: 'Ledger', content: await ledgerSection(ledger, query) }] : []),
    { id: 'evidence', title: 'Evidence', content: evidenceSection(faults) },
    { id: 'notices', title: 'Notices', content: noticesSection(monitor) },
  ];
  const verdict = status.failure ? 'Failed' : notReadyReasons.length > 0 ? 'Not ready' : 'Ready';
  if (notReadyReasons.length > 0) troubles.unshift(`${verdict}: ${notReadyReasons.join('; ')}`);
  const peers = `${linked.length} of ${manifest.size - 1}`;
  const warnings = monitor.notices.filter(({ level }) => level !== 'info').length;
  const tiles = [
    tile(peers, 'peers linked', linked.length < manifest.size - 1 && 'odd'),
    tile(all.length > 0 ? `Epoch ${all[0]}` : 'None', 'last sealed'),
    tile(
      last ? grouped(openKeys(last)) : '–',
      'of its keys left open',
      last !== null && openKeys(last) > 0 && 'odd',
    ),
    tile(faulty.size, 'proven faulty', faulty.size > 0 && 'bad'),
    tile(warnings, warnings === 1 ? 'notice to look at' : 'notices to look at', warnings > 0 && 'odd'),
  ];
  const { markup } =
    html`<div class="title"><h1>${bank}</h1><span class="verdict ${notReadyReasons.length > 0 ? 'bad' : 'good'}">${verdict}</span></div>
<p class="soft">${manifest.body.name}${manifest.dryRun ? ' (a rehearsal)' : ''} · ${toleranceInWords(manifest.size, manifest.faults)} · profile ${manifest.profile} · manifest <code>${toHex(manifest.consortiumId).slice(0, 16)}</code> · times in UTC</p>
<div>${troubles.map((text) => html`<p class="callout">${text}.</p>`)}</div>
<dl class="tiles">${tiles}</dl>
<nav aria-label="Sections"><ul>${sections.map(({ id, title }) => html`<li><a href="#${id}">${title}</a></li>`)}</ul></nav>
${sections.map(section)}`;
  const proven = faulty.size > 0 ? ` ${counted(faulty.size, 'bank')} proven faulty.` : '';
  return {
    title: `${verdict} · ${printable(bank)} · Concordat`,
    spoken: `${describeProgress(monitor)} ${verdict}, ${peers} peers linked.${proven}`,
    markup,
  };
}
