import { toHex } from '../crypto/encoding/bytes.js';
import type { Outcome } from '../data/outcome/outcome.js';
import type { SealedOutput } from '../node/storage/store.js';
import type { Manifest } from '../protocol/config/manifest.js';
import { evidenceName } from '../protocol/evidence/evidence.js';
import { contestedFields } from './artifacts.js';
import { shownBreaks } from './html/details.js';
import { figureMarkup, keysFigure } from './html/figures.js';
import { firstScreen, REHEARSAL, type Told } from './html/first.js';
import { type Html, html } from './html/html.js';
import { pageShell, type Section } from './html/page-shell.js';
import { resultSections } from './html/result-sections.js';
import { dataTable } from './html/table.js';
import { parametersTable, statisticsTable } from './html/tables.js';
import type { nameOutcome } from './model/outcome-details.js';
import type { BankState } from './model/report.js';
import { statisticsReport, statisticsWithheld } from './model/statistics-report.js';
import { analysisOf } from './text/advice.js';
import { type Differences, differencesOf } from './text/differences.js';
import { differingInWords } from './text/findings.js';
import { evidenceInWords } from './text/verdict.js';

/** A result with its texts. */
export interface NamedResult {
  readonly manifest: Manifest;
  /** Name of the bank that holds it, to which it is told. */
  readonly bank: string;
  readonly sealed: SealedOutput & { readonly outcome: Outcome };
  readonly details: ReturnType<typeof nameOutcome>;
}

/** The result of one epoch as a page, as the bank holds it that computed it: what it cost nobody among banks can know. */
export function outcomePage({ manifest, bank, sealed, details }: NamedResult): string {
  const { outcome, seal, epoch } = sealed;
  const differences = differencesOf(details);
  const told = judged(manifest, sealed);
  const figure = keysFigure(told.keys);
  const statistics = statisticsReport(manifest, outcome.statistics);
  const withheld = statisticsWithheld(manifest, outcome);
  const first = firstScreen({
    title: details.schema.name,
    report: told,
    about: manifest.body.dryRun ? REHEARSAL : aboutSeal(bank, epoch),
    held: `sealed in epoch ${epoch}`,
    differences,
    hasFiles: true,
    reportOf: bank,
  });
  const sections: Section[] = [
    ...resultSections({
      breaks: shownBreaks(details.breaks),
      decided: contestedFields(details.schema, details.explanations),
      differences,
      analysis: analysisOf(details),
      banks: manifest.size,
      keys: told.keys,
      rest: ' in breaks.csv',
      explained: ' in explain.jsonl',
      reportOf: bank,
    }),
    ...(figure ? [{ id: 'keys', title: 'What became of the keys', content: figureMarkup(figure) }] : []),
    { id: 'banks', title: 'Banks', content: partsTable(manifest, sealed, differences) },
    ...(statistics
      ? [{ id: 'statistics', title: 'Column statistics', content: statisticsTable(statistics) }]
      : []),
    ...(withheld
      ? [{ id: 'statistics', title: 'Column statistics', content: html`<p>${withheld}</p>` }]
      : []),
    { id: 'seal', title: 'Seal', content: sealTable(manifest, seal) },
  ];
  return pageShell({ title: details.schema.name, first, sections, figures: [figure] });
}

const aboutSeal = (bank: string, epoch: number): string =>
  `The result of epoch ${epoch}, as ${bank} holds it. seal.json proves its root to whoever has the manifest.`;

/** What the seal says of the banks, in the words in which a run is judged. */
function judged(manifest: Manifest, { seal, inputs }: Pick<SealedOutput, 'seal' | 'inputs'>): Told {
  const { totals } = seal;
  const accused = new Set(seal.evidence.map((evidence) => evidence.accused));
  const stateOf = (bank: number): BankState =>
    accused.has(bank) ? 'faulty' : inputs.includes(bank) ? 'agreed' : 'silent';
  return {
    protocol: 'concordat',
    agreement: true,
    violations: [],
    banks: manifest.size,
    faults: manifest.faults,
    quorum: manifest.quorum,
    profile: manifest.profile,
    seed: null,
    accuracy: null,
    resultRoot: toHex(seal.root),
    keys: { ...totals, total: totals.unanimous + totals.settled + totals.disputed + totals.unvouched },
    tooDifferent: [],
    perBank: manifest.banks.map(({ id }, bank) => ({ id, adversary: null, state: stateOf(bank) })),
  };
}

/** What part each bank had in the result. */
function partsTable(
  { banks }: Manifest,
  { seal, inputs }: Pick<SealedOutput, 'seal' | 'inputs'>,
  { byBank }: Differences,
): Html {
  const rows = banks.map(({ id }, bank) => {
    const parts = [
      ...(seal.commit.signers.includes(bank) ? ['voted for the inputs'] : []),
      ...(seal.executors.includes(bank) ? ['signed the result'] : []),
      differingInWords(byBank.find((each) => each.bank === id)?.keys ?? 0),
      ...seal.evidence
        .filter(({ accused }) => accused === bank)
        .map((evidence) => `proven: ${evidenceInWords(evidenceName(evidence))}`),
    ].filter((part) => part !== '');
    return html`<tr><td><b>${id}</b></td><td>${inputs.includes(bank) ? 'yes' : 'no'}</td><td class="wide">${parts.join('; ')}</td></tr>`;
  });
  const caption = 'What part each bank had in the result';
  return dataTable(['Bank', 'Its records are in', 'In words'], rows, caption, { isLong: banks.length > 20 });
}

const sealTable = ({ body, consortiumId }: Manifest, { root, header }: SealedOutput['seal']): Html =>
  parametersTable(
    {
      consortium: body.name,
      'consortium id': toHex(consortiumId),
      epoch: header.epoch,
      'result root': toHex(root),
    },
    'By what the result is known',
  );
