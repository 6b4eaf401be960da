import type { Command } from 'commander';
import { commandLine, names, wholeNumber } from '../../../cli/options.js';
import { type JsonFlag, printPage, warn } from '../../../cli/output.js';
import { progressOn } from '../../../cli/progress.js';
import { labelledLines } from '../../../report/text/facts.js';
import { isSound } from '../../../report/text/findings.js';
import { expectFile, writeFile } from '../../../system/output.js';
import { comparisonLines } from '../report/comparison/lines.js';
import { comparisonPage } from '../report/comparison/page.js';
import { type CompareOptions, compare } from '../sim/comparison/compare.js';
import { FAULTS } from '../sim/comparison/faults.js';

interface CompareFlags extends Omit<CompareOptions, 'onProgress'>, JsonFlag {
  readonly report?: string;
}

/** `concordat compare`: measures reconciliation and the replication engines in the same simulator. */
export function define(command: Command): void {
  command
    .option(
      '-n, --banks <n,…>',
      'sizes of the consortium, 4 to 100 (default: 4,7,10,31)',
      (text, earlier: readonly number[] = []) => [...earlier, ...names(text).map(wholeNumber(4, 100))],
    )
    .option('--batch <n>', 'replicated log: operations in one batch', wholeNumber(1, 100), 100)
    .option('--operations <n>', 'replicated log: operations in total', wholeNumber(1, 100_000), 1000)
    .option('--records <n>', 'records of each bank; 0 skips reconciliation', wholeNumber(0, 1_000_000), 1000)
    .option('--faults-up-to <n>', 'largest consortium that is also run with faults', wholeNumber(0, 100), 7)
    .option('--report <file.html>', 'write an HTML report with plots')
    .option('--json', 'print all figures as JSON')
    .action(run);
}

async function run({ report, json = false, ...options }: CompareFlags): Promise<void> {
  if (report !== undefined) expectFile(report);
  const progress = progressOn(process.stderr);
  const comparison = await compare({ ...options, onProgress: progress.show }).finally(progress.clear);
  if (report !== undefined) {
    writeFile(
      report,
      comparisonPage(
        comparison,
        FAULTS,
        commandLine('compare', { ...options, banks: options.banks?.join() }, []),
      ),
    );
  }
  printPage({ json }, comparison, (paint) => [
    ...comparisonLines(comparison, FAULTS, paint),
    ...(report === undefined ? [] : ['', ...labelledLines([['Written', report]], paint)]),
  ]);
  // Only a broken promise is a failure. Raft, for example, promises nothing against a Byzantine replica.
  const broken = [...comparison.operations, ...comparison.reconciliation].find(
    (row) => row.promised && !isSound(row),
  );
  if (!broken) return;
  warn(
    `${broken.protocol} among ${broken.banks} banks, fault ${broken.fault}: ${broken.violations[0] ?? 'no agreement'}`,
  );
  process.exitCode = 1;
}
