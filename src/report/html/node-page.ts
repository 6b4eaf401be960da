import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import { evidenceName } from '../../protocol/evidence/format.js';
import { resolutionOf, resultRootOf, type Seal, totalsOf } from '../../protocol/seal/seal.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import type { Differences } from '../model/differences.js';
import type { nameOutcome } from '../model/outcome-details.js';
import type { BankState } from '../model/report.js';
import { resolutionInWords } from '../model/resolution-words.js';
import { statisticsReport, statisticsWithheld } from '../model/statistics-report.js';
import { evidenceInWords } from '../text/bank-words.js';
import { differingInWords, NO_FINDINGS, type ResultSummary } from '../text/findings.js';
import { overviewOfSeal } from '../text/overview.js';
import { parametersTable } from './dry-run-tables.js';
import { figureMarkup, keysFigure } from './figures.js';
import { DRY_RUN_NOTE, firstScreen } from './first-screen.js';
import { type Html, html } from './html.js';
import { pageShell, type Section } from './page-shell.js';
import { resultSections, shownResultOf, statisticsSections } from './result-sections.js';
import { dataTable } from './table.js';

/** A sealed result as one bank holds it, with its rows and breaks in readable form. */
export interface NamedResult {
  readonly manifest: Manifest;
  /** The name of the bank. */
  readonly bank: string;
  readonly sealed: Pick<SealedOutput, 'epoch' | 'seal' | 'inputs'> & {
    readonly outcome: Pick<Outcome, 'statistics'>;
  };
  readonly details: ReturnType<typeof nameOutcome>;
}

/**
 * Renders the HTML page of one epoch's result, as a bank's node knows it. The page shows no costs, because a
 * node cannot measure those of other banks.
 */
export function outcomePage({ manifest, bank, sealed, details }: NamedResult): string {
  const title = details.schema.name;
  const summary = summaryOf(manifest, sealed);
  const shown = { ...shownResultOf(details), reportOf: bank, hasFiles: true };
  const figure = keysFigure(summary.keys);
  const first = firstScreen({
    title,
    summary,
    findings: { ...NO_FINDINGS, differences: shown.differences, reportOf: bank },
    overview: overviewOfSeal({
      banks: manifest.size,
      signers: signersOfRoot(sealed.seal).length,
      root: toHex(resultRootOf(sealed.seal)),
      proven: sealed.seal.evidence.map((evidence) => ({
        bank: manifest.banks[evidence.accused]!.id,
        fault: evidenceInWords(evidenceName(evidence)),
      })),
    }),
    origin: manifest.body.dryRun
      ? DRY_RUN_NOTE
      : `The result of epoch ${sealed.epoch}, as ${bank} holds it. seal.json proves its root to anyone who has the manifest.`,
    assurance: `sealed in epoch ${sealed.epoch}`,
  });
  const sections: Section[] = [
    ...resultSections(summary, shown),
    ...(figure ? [{ id: 'keys', title: 'Keys by class', content: figureMarkup(figure) }] : []),
    { id: 'banks', title: 'Banks', content: partsTable(manifest, sealed, shown.differences) },
    ...statisticsSections(summary),
    { id: 'seal', title: 'Seal', content: sealTable(manifest, sealed.seal) },
  ];
  return pageShell({ title, first, sections, figures: [figure] });
}

/** Returns the banks that signed the root which the page shows. */
const signersOfRoot = ({ resolution, executors }: Seal) => resolution?.signers ?? executors;

/** Summarises a result from its seal. A bank counts as silent if its records are not among the inputs. */
function summaryOf(manifest: Manifest, { seal, inputs, outcome }: NamedResult['sealed']): ResultSummary {
  const totals = totalsOf(seal);
  const accused = new Set(seal.evidence.map((evidence) => evidence.accused));
  const stateOf = (bank: number): BankState =>
    accused.has(bank) ? 'faulty' : inputs.includes(bank) ? 'agreed' : 'silent';
  return {
    agreement: true,
    banks: manifest.size,
    faults: manifest.faults,
    quorum: manifest.quorum,
    profile: manifest.profile,
    keys: { ...totals, total: totals.unanimous + totals.settled + totals.disputed + totals.unvouched },
    ...resolutionOf(manifest, seal),
    statistics: statisticsReport(manifest, outcome.statistics),
    statisticsWithheld: statisticsWithheld(manifest, seal, outcome),
    perBank: manifest.banks.map(({ id }, bank) => ({ id, state: stateOf(bank) })),
  };
}

/** Renders each bank's role in the result. */
function partsTable(
  { banks }: Manifest,
  { seal, inputs }: Pick<SealedOutput, 'seal' | 'inputs'>,
  { byBank }: Differences,
): Html {
  const rows = banks.map(({ id }, bank) => {
    const parts = [
      ...(seal.commit.signers.includes(bank) ? ['voted for the inputs'] : []),
      ...(signersOfRoot(seal).includes(bank) ? ['signed the result'] : []),
      differingInWords(byBank.find((each) => each.bank === id)?.keys ?? 0),
      ...seal.evidence
        .filter(({ accused }) => accused === bank)
        .map((evidence) => `proven: ${evidenceInWords(evidenceName(evidence))}`),
    ].filter((part) => part !== '');
    return html`<tr><td><b>${id}</b></td><td>${inputs.includes(bank) ? 'yes' : 'no'}</td><td class="wide">${parts.join('; ')}</td></tr>`;
  });
  const caption = 'Each bank’s role in the result';
  return dataTable(['Bank', 'Its records are in', 'Explanation'], rows, caption, {
    isLong: banks.length > 20,
  });
}

function sealTable(manifest: Manifest, seal: Seal): Html {
  const { resolution } = resolutionOf(manifest, seal);
  return parametersTable(
    {
      consortium: manifest.body.name,
      'consortium id': toHex(manifest.consortiumId),
      epoch: seal.header.epoch,
      'result root': toHex(resultRootOf(seal)),
      ...(resolution && { 'reconcile function': resolutionInWords(resolution) }),
    },
    'Identifiers of the result',
  );
}
