import { type Command, InvalidArgumentError } from 'commander';
import { openLogger } from '../../../cli/node-logger.js';
import { commandLine, shareLimit, wholeNumber } from '../../../cli/options.js';
import { type JsonFlag, printJson, printPage, warn, withJsonFailure } from '../../../cli/output.js';
import { progressOn } from '../../../cli/progress.js';
import { exceededLimits, type Limits } from '../../../cli/result-limits.js';
import { parseDay } from '../../../data/schema/date.js';
import { partitionsFile, readConfig } from '../../../node/service/config.js';
import { partitionConfig, partitionConfigs } from '../../../node/service/partition-nodes.js';
import { readPartitionedBank } from '../../../node/setup/partitions.js';
import { tableSummaryLines } from '../../../report/terminal/table-summary.js';
import { partitionsInWords } from '../../../report/text/partition.js';
import { shellQuoted } from '../../../system/shell.js';
import { readSealedEpoch, sealEpoch } from '../run-epoch.js';
import { runWorker } from '../run-worker.js';
import { forwardNativeLog, type TemporalOptions } from '../sdk.js';
import { describeEarlierEpoch, exportWarnings } from './partition-exports.js';
import { partitionReporter } from './partition-progress.js';

const HELP = `
\`concordat node init\` creates the folder if consortium.json has "partitions".
TEMPORAL_API_KEY gives the service's API key. See docs/guides/partitions.md.`;

interface EpochFlags extends TemporalOptions, JsonFlag, Pick<Limits, 'maxBreaks'> {
  readonly epoch: number;
  readonly cut: Date;
  readonly parallel?: number;
  readonly timeout?: number;
}

/** `concordat partitions`: runs the partitions of one bank on Temporal. */
export function define(command: Command): void {
  command.addHelpText('after', HELP);
  const connecting = (name: string): Command =>
    command
      .command(name)
      .option('--folder <folder>', 'the bank’s folder, which all its workers share', '.')
      .option('--address <host:port>', 'the bank’s Temporal service', 'localhost:7233')
      .option('--namespace <name>', 'the Temporal namespace', 'default')
      .option('--tls', 'connect with TLS');
  connecting('worker')
    .description('Run partitions for Temporal until stopped, and log JSON lines.')
    .option('--json', 'print the final state as JSON, and log to stderr')
    .action((flags: TemporalOptions & JsonFlag) => withJsonFailure(flags, () => work(flags)));
  connecting('run')
    .description('Run an epoch of all partitions, combine their seals, and judge the whole table.')
    .requiredOption('--epoch <n>', 'the epoch, the same at all banks', wholeNumber(0))
    .requiredOption('--cut <time>', 'a time after all exports were written, the same at all banks', parseCut)
    .option('--parallel <n>', 'the most partitions at once (default: all)', wholeNumber(1))
    .option(
      '--timeout <seconds>',
      'the limit for a partition (default: an hour more than gatherMs)',
      wholeNumber(1, 10 ** 7),
    )
    .option(
      '--max-breaks <N|P%>',
      'exit 1 if more keys than this have breaks or were not compared (default: no limit)',
      shareLimit,
    )
    .option('--json', 'print the result as JSON')
    .action((flags: EpochFlags) => withJsonFailure(flags, () => run(flags)));
}

/**
 * Parses a time. It must have a zone, because banks in different zones would otherwise name different cuts.
 */
function parseCut(text: string): Date {
  const cut = new Date(text);
  const hasForm = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.000)?)?(Z|[+-]\d\d:\d\d)$/.test(text);
  if (!hasForm || !(cut.getTime() > 0)) {
    throw new InvalidArgumentError('It must be a time with its zone, such as 2026-03-31T18:00Z.');
  }
  // `Date` takes 31 April for 1 May.
  if (parseDay(text.slice(0, 10)) === null) throw new InvalidArgumentError('That day does not exist.');
  return cut;
}

const apiKey = (): string | undefined => process.env.TEMPORAL_API_KEY || undefined;

async function work(flags: TemporalOptions & JsonFlag): Promise<void> {
  const { folder } = readPartitionedBank(flags.folder);
  const logger = openLogger(readConfig(partitionConfig(folder, 0)).valid, flags.json ? 2 : 1);
  await forwardNativeLog();
  await runWorker({ ...flags, apiKey: apiKey(), logger });
  if (flags.json) printJson({ done: true });
}

async function run(flags: EpochFlags): Promise<void> {
  const configs = partitionConfigs(readPartitionedBank(flags.folder));
  for (const text of exportWarnings(configs, flags.epoch, flags.cut)) warn(text);
  const line = progressOn(process.stderr);
  const options = {
    ...flags,
    apiKey: apiKey(),
    timeoutMs: flags.timeout && 1000 * flags.timeout,
    onProgress: partitionReporter(line, (index) => describeEarlierEpoch(configs[index]!, flags.epoch)),
  };
  await sealEpoch(options, (id) => {
    line.clear();
    warn(otherWorkflowWarning(id, flags));
  }).finally(line.clear);

  const { result, report } = await readSealedEpoch(flags);
  const { leftOut, incomplete, fetched, epoch } = result;
  const { absence } = report.partitions[0]!.manifest.schema;
  const input = { absence, loneKeys: report.breaks.loneKeys, listedRepeats: 0 };
  const beyondLimits = exceededLimits(flags, report, report.differences, input);
  const exportCommand = commandLine('export', { config: partitionsFile(flags.folder), epoch }, []);
  const exportHint = `\`${exportCommand}\` writes reconciled.csv and breaks.csv`;
  printPage(flags, { ...result, beyondLimits }, (paint) =>
    tableSummaryLines(report, paint, [
      ['Seal', result.file],
      ['Export', incomplete.length > 0 ? null : exportHint],
    ]),
  );

  const failures = [...beyondLimits];
  if (leftOut.length > 0) failures.push(`this bank was left out of ${partitionsInWords(leftOut)}`);
  if (incomplete.length > 0) {
    failures.push(`this bank lacks the sealed result of ${partitionsInWords(incomplete)}`);
  }
  if (fetched.length > 0) failures.push(`this bank lacks the breaks of ${partitionsInWords(fetched)}`);
  for (const text of failures) warn(text);
  if (failures.length > 0) process.exitCode = 1;
}

/**
 * Names another running workflow, and the command that cancels it. Only the operator may cancel it, because
 * the other banks may be in its epoch.
 */
function otherWorkflowWarning(id: string, { address, namespace, tls }: TemporalOptions): string {
  const service = ['--address', address!, '--namespace', namespace!, ...(tls ? ['--tls'] : [])];
  const command = ['temporal', 'workflow', 'cancel', '--workflow-id', id, ...service].map(shellQuoted);
  return [
    'another workflow of this bank still runs, and the partitions that it holds fail with LOG_LOCKED.',
    `If all banks have given that run up, cancel it with \`${command.join(' ')}\`.`,
    'This run goes on once all banks have cancelled theirs',
  ].join(' ');
}
