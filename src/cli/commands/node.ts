import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, Option } from 'commander';
import { toHex } from '../../crypto/encoding/bytes.js';
import { readToken } from '../../node/operator/access.js';
import { type OperatorServer, serveOperator } from '../../node/operator/server.js';
import { type ConfigProblem, formatProblem, parseHostPort, storeFolder } from '../../node/service/config.js';
import { inspectNode } from '../../node/service/inspect.js';
import { errorFields, NodeLog, openLogger } from '../../node/service/logger.js';
import { ledgerOf } from '../../node/service/result-writer.js';
import { cronSchedule } from '../../node/service/schedule.js';
import { NodeService, type ServiceOptions } from '../../node/service/service.js';
import { nodeFileSystem } from '../../node/storage/file-system.js';
import { FileLock } from '../../node/storage/lock.js';
import { usageError } from '../../system/errors.js';
import { STOP_SIGNALS } from '../../system/signals.js';
import { defineSetupCommands } from '../node-setup.js';
import { wholeNumber } from '../options.js';
import { printJson, printLines, warn } from '../output.js';
import { keystoreTerminal } from '../secret-input.js';

const HELP = `
Without a subcommand it runs the node: concordat node --config node.json
docs/guides/run-a-bank.md covers everything from setup to the second epoch.`;

/** `concordat node`: sets up, checks and runs one bank as a service. */
export function define(command: Command): void {
  command.addHelpText('after', HELP);
  const configured = (command: Command): Command =>
    command
      .option('--config <file>', 'the node’s configuration', 'node.json')
      .addOption(
        new Option(
          '--log <state>',
          'start without a write-ahead log: new if the bank has never signed, lost if it has',
        ).choices(['new', 'lost']),
      );
  configured(command.command('run', { isDefault: true }))
    .description('Run epochs and replication until stopped, and log JSON lines.')
    .addOption(new Option('--once', 'request one epoch, and exit after it').conflicts('until'))
    .option('--until <epoch>', 'request epochs, and exit when this one is sealed', wholeNumber(0))
    .option('--json', 'print the final state as JSON, and log to stderr')
    .action(runNode);
  configured(command.command('check'))
    .description('List every mistake in a configuration, without starting.')
    .option('--json', 'print the mistakes as JSON')
    .action(checkNode);
  defineSetupCommands(command);
}

interface NodeFlags extends ServiceOptions {
  readonly config: string;
  readonly json?: boolean;
}

function reportMistakes(mistakes: readonly ConfigProblem[], { json }: NodeFlags): void {
  if (json) printJson({ valid: false, mistakes });
  for (const mistake of mistakes) warn(formatProblem(mistake));
  process.exitCode = 2;
}

async function checkNode(flags: NodeFlags): Promise<void> {
  const { setup, problems: mistakes } = await inspectNode(
    flags.config,
    { ...flags, thorough: true },
    keystoreTerminal,
  );
  if (!setup) return reportMistakes(mistakes, flags);
  setup.keyring.erase();
  const { bank, epochs } = setup.config;
  const consortiumId = toHex(setup.consortium.manifest.consortiumId);
  const next: string | null = new Date(cronSchedule(epochs, Date.now()).next).toJSON();
  const line = `${flags.config} is valid: ${bank} of ${consortiumId}; ${next ? `next epoch scheduled for ${next}` : 'no schedule'}`;
  printLines(flags, { valid: true, mistakes, bank, consortiumId, next }, [line]);
}

/** Runs the node until a signal stops it or it fails permanently. */
async function runNode(flags: NodeFlags): Promise<void> {
  // Results contain the bank's records, so other users must not be able to read them.
  process.umask(process.umask(0o027) | 0o027);
  const { setup, problems: mistakes } = await inspectNode(flags.config, flags, keystoreTerminal);
  if (!setup) return reportMistakes(mistakes, flags);
  const { http, results, directory, data } = setup.config;
  if (!data && (flags.once || flags.until !== undefined)) {
    setup.keyring.erase();
    usageError(`--once and --until request epochs, which need "data" in ${flags.config}`);
  }
  const log = new NodeLog(openLogger(setup.config, flags.json ? 2 : 1));
  let server: OperatorServer | undefined;
  let service: NodeService | undefined;
  const stop = (): void => service?.stop();
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    // A second copy would otherwise fail at its first port, with a message that hides the cause.
    await FileLock.expectFree(
      nodeFileSystem,
      join(storeFolder(directory, setup.consortium.chain.epoch), 'lock'),
    );
    service = new NodeService(setup, log, flags);
    for (const [signal] of STOP_SIGNALS) process.on(signal, stop);
    const { monitor } = service;
    if (http) {
      const token = readToken(http.tokenFile);
      server = await serveOperator({
        ...parseHostPort(http.listen)!,
        token,
        monitor,
        results,
        ledger: ledgerOf(setup.config, setup.consortium, setup.suite),
        transcript: (keyDigest) => service!.transcript(keyDigest),
        requestEpoch: () => service!.request(),
      });
      log.write('info', 'page served', { url: server.url, tokenFile: http.tokenFile });
    }
    const done = await service.run();
    if (flags.json) printJson({ done, nextEpoch: monitor.status().epoch });
    if (!done) process.exitCode = 1;
  } catch (error) {
    log.write('error', 'failed', errorFields(error));
    throw error;
  } finally {
    setup.keyring.erase();
    for (const [signal] of STOP_SIGNALS) process.off(signal, stop);
    await server?.close();
  }
}
