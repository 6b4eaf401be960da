import { resolve } from 'node:path';
import type { Command } from 'commander';
import { type OutcomeDetails, type SimulateOptions, simulate } from '../../index.js';
import { MAX_BANKS } from '../../protocol/config/manifest.js';
import type { StatisticsMode } from '../../protocol/config/parameters.js';
import type { ProofsMode } from '../../protocol/config/proof-terms.js';
import type { ProfileOptions } from '../../protocol/local/options.js';
import { jsonText } from '../../report/artifacts.js';
import { breaksCsv } from '../../report/breaks-csv.js';
import { pageDetails } from '../../report/html/details.js';
import { reportPage } from '../../report/html/report-html.js';
import { paintFor } from '../../report/terminal/paint.js';
import { conclude } from '../../report/text/conclude.js';
import { detailsJson, differencesOf } from '../../report/text/differences.js';
import { label, summarise } from '../../report/text/summary.js';
import { MAX_LATENCY_MS, NETWORK_PRESETS, type NetworkPreset } from '../../sim/network/presets.js';
import { usageError } from '../../system/errors.js';
import { expectFile, writeFile } from '../../system/output.js';
import { ADVERSARIES_HELP } from '../adversaries-help.js';
import {
  choice,
  commandLine,
  compressOption,
  decimalNumber,
  dryRunProofs,
  names,
  oprfAllowanceOption,
  oprfBudgetOption,
  PROTOCOLS,
  profileOption,
  proofsOption,
  rateLimitOption,
  statisticsOption,
  wholeNumber,
} from '../options.js';
import { progressOn } from '../progress.js';

interface SimulateFlags extends ProfileOptions {
  readonly banks: number;
  readonly faults?: number;
  readonly actualFaults?: number;
  readonly records: number;
  readonly divergence: number;
  readonly disputed?: number;
  readonly noise?: number;
  readonly adversary?: readonly string[];
  readonly seed: number;
  readonly epochs: number;
  readonly change?: number;
  readonly network: NetworkPreset;
  readonly latency?: number;
  readonly statistics?: StatisticsMode;
  readonly proofs?: ProofsMode;
  readonly disclosureRateLimit?: number;
  readonly protocol: (typeof PROTOCOLS)[number];
  readonly compress?: boolean;
  readonly report?: string;
  readonly breaks?: string;
  readonly json?: boolean;
}

/** `concordat simulate`: a consortium with generated data, a simulated network and adversaries. */
export function define(command: Command): void {
  command
    .option('--banks <n>', 'number of banks', wholeNumber(1, MAX_BANKS), 7)
    .option(
      '--faults <F>',
      'lying banks that are tolerated (default: the most that are possible)',
      wholeNumber(0),
    )
    .option(
      '--actual-faults <A>',
      'banks that do lie (default: F with an adversary, else none)',
      wholeNumber(0),
    )
    .option('--records <n>', 'records of each bank, about', wholeNumber(1), 1000)
    .option('--divergence <share>', 'share of keys on which one honest bank errs', decimalNumber(0, 1), 0.01)
    .option(
      '--disputed <share>',
      'share of keys on which honest banks err so that no version settles (default: 0)',
      decimalNumber(0, 1),
    )
    .option(
      '--noise <share>',
      'share of keys on which every amount is off by a few cents (default: 0)',
      decimalNumber(0, 1),
    )
    .option('--adversary <name,…>', 'what the lying banks do, in turn', names)
    .option('--seed <n>', 'decides everything', wholeNumber(0), 1)
    .option('--epochs <n>', 'epochs, one after the other', wholeNumber(1), 1)
    .option(
      '--change <share>',
      'share of records that change from one epoch to the next (default: each has its own)',
      decimalNumber(0, 1),
    )
    .addOption(choice('--network <name>', 'model of the network', NETWORK_PRESETS).default('synchronous'))
    .option('--latency <ms>', 'delay of a message (default: the network’s)', wholeNumber(0, MAX_LATENCY_MS))
    .addOption(statisticsOption())
    .addOption(proofsOption())
    .addOption(profileOption())
    .addOption(oprfBudgetOption())
    .addOption(oprfAllowanceOption())
    .addOption(rateLimitOption())
    .addOption(choice('--protocol <name>', 'protocol to run', PROTOCOLS).default('concordat'))
    .addOption(compressOption())
    .option('--report <file.html>', 'write a page with plots')
    .option('--breaks <file.csv>', 'write all breaks, as `reconcile` does')
    .option('--json', 'print the report as JSON')
    .addHelpText('after', ADVERSARIES_HELP)
    .action(run);
}

async function run(flags: SimulateFlags): Promise<void> {
  if (flags.breaks !== undefined && flags.protocol === 'naive')
    usageError('--breaks: naive broadcast tells of none');
  for (const file of [flags.report, flags.breaks]) if (file !== undefined) expectFile(file);
  if (
    flags.report !== undefined &&
    flags.breaks !== undefined &&
    resolve(flags.report) === resolve(flags.breaks)
  )
    usageError('--report and --breaks name one file');
  const progress = progressOn(process.stderr);
  let details: OutcomeDetails | null = null;
  const report = await simulate({
    ...libraryOptions(flags),
    ...(await dryRunProofs(flags.proofs, progress.show)),
    onProgress: progress.show,
    onDetails: (found) => {
      details = found;
    },
  }).finally(progress.clear);
  progress.show('writing the result');
  if (flags.report !== undefined) {
    const command = commandLine(
      'simulate',
      { ...flags, report: undefined, breaks: undefined, json: undefined },
      [],
    );
    writeFile(
      flags.report,
      reportPage({
        title: `Simulation of ${report.banks} banks`,
        report,
        command,
        ...pageDetails(details, defaultsShown(flags)),
        notices: [],
        hasFiles: false,
        breaksFile: flags.breaks ?? null,
      }),
    );
  }
  const found = details as OutcomeDetails | null;
  if (flags.breaks !== undefined) writeFile(flags.breaks, [...breaksCsv(found?.breaks ?? [])].join(''));
  progress.clear();
  if (flags.json)
    process.stdout.write(jsonText({ ...report, ...(found === null ? {} : detailsJson(found)) }));
  else {
    const paint = paintFor(process.stdout, process.env);
    const lines = summarise(report, 'Simulation', paint, {
      differences: found && differencesOf(found),
      skippedRows: 0,
      place: flags.breaks ?? 'what `--breaks FILE.csv` writes',
    });
    const written = [flags.report, flags.breaks].filter((file) => file !== undefined);
    for (const [i, file] of written.entries()) lines.push(...label(i === 0 ? 'Written' : '', file, paint));
    process.stdout.write(`${lines.join('\n')}\n\n`);
  }
  conclude(report);
}

/** Options that a report names only where they were given. */
const defaultsShown = ({
  disputed = 0,
  noise = 0,
  latency,
}: SimulateFlags): Record<string, number | string> => ({
  disputed,
  noise,
  latencyMs: latency ?? 'the network’s',
});

function libraryOptions(flags: SimulateFlags): SimulateOptions {
  const { adversary, latency, report: _report, breaks: _breaks, json: _json, ...same } = flags;
  return {
    ...same,
    ...(adversary === undefined ? {} : { adversaries: adversary }),
    ...(latency === undefined ? {} : { latencyMs: latency }),
  };
}
