import type { Command } from 'commander';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { label } from '../../report/terminal/table.js';
import { isSound } from '../../report/text/findings.js';
import { FAULTS } from '../../sim/comparison/faults.js';
import { expectFile, writeFile } from '../../system/output.js';
import { commandLine, names, wholeNumber } from '../options.js';
import { progressOn } from '../progress.js';

interface CompareFlags {
  readonly banks?: readonly number[];
  readonly batch: number;
  readonly operations: number;
  readonly records: number;
  readonly faultsUpTo: number;
  readonly report?: string;
  readonly json?: boolean;
}

/** `concordat compare`: all protocols in one simulator. */
export function define(command: Command): void {
  command
    .option('--banks <n,…>', 'sizes of the consortium, 4 to 100 (default: 4,7,10,31)', (text) =>
      names(text).map(wholeNumber(4, 100)),
    )
    .option('--batch <n>', 'operations in a batch', wholeNumber(1, 100), 100)
    .option('--operations <n>', 'operations in all', wholeNumber(1, 100_000), 1000)
    .option('--records <n>', 'records of each bank; 0 to reconcile nothing', wholeNumber(0, 1_000_000), 1000)
    .option('--faults-up-to <n>', 'largest size that is run under faults too', wholeNumber(0, 100), 7)
    .option('--report <file.html>', 'write a page with plots')
    .option('--json', 'print all figures as JSON')
    .action(run);
}

async function run({ report, json, ...options }: CompareFlags): Promise<void> {
  if (report !== undefined) expectFile(report);
  const { compare } = await import('../../sim/comparison/compare.js');
  const { comparisonLines } = await import('../../report/comparison/lines.js');
  const { comparisonPage } = await import('../../report/comparison/page.js');
  const progress = progressOn(process.stderr);
  const comparison = await compare({ ...options, onProgress: progress.show }).finally(progress.clear);
  if (report !== undefined)
    writeFile(
      report,
      comparisonPage(
        comparison,
        FAULTS,
        commandLine('compare', { ...options, banks: options.banks?.join() }, []),
      ),
    );
  const paint = paintFor(process.stdout, process.env);
  const written = report === undefined ? [] : ['', ...label('Written', report, paint)];
  process.stdout.write(
    json
      ? jsonText(comparison)
      : `${[...comparisonLines(comparison, FAULTS, paint), ...written].join('\n')}\n\n`,
  );
  // What Raft does under a liar is a finding, and no failure.
  const broken = [...comparison.operations, ...comparison.reconciliation].find(
    (row) => row.promised && !isSound(row),
  );
  if (!broken) return;
  process.stderr.write(
    `concordat: ${broken.protocol} among ${broken.banks} banks, fault ${broken.fault}: ${broken.violations[0] ?? 'no agreement'}\n`,
  );
  process.exitCode = 1;
}
