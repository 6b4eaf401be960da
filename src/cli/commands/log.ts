import type { Command } from 'commander';
import { readManifest } from '../../consortium/manifest/documents.js';
import { defaultSuite } from '../../consortium/signing/suite.js';
import { loadBls } from '../../crypto/bls/load.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { BankStore } from '../../node/storage/store.js';
import { type StoreReport, verifyStore } from '../../node/storage/verify-store.js';
import { usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { printLines } from '../output.js';

/**
 * `concordat log`: verifies or compacts a bank's store, which holds its write-ahead log and the history of
 * seals.
 */
export function define(command: Command): void {
  const add = (name: string, description: string): Command =>
    command
      .command(name)
      .description(description)
      .argument('<folder>', 'the store with the files log and history, such as state/from-0')
      .requiredOption('--manifest <file>', 'the manifest under which the store was written')
      .requiredOption('--bank <name>', 'this bank’s name in the manifest')
      .option('--json', 'print the findings as JSON')
      .action(run);
  add('verify', 'Verify every record, seal and checkpoint; changes nothing.');
  add('compact', 'Verify, then drop old seals and disclosure records. Stop the node first.').requiredOption(
    '--keep <epochs>',
    'number of recent epochs to keep, at least 2',
  );
}

interface LogFlags {
  readonly manifest: string;
  readonly bank: string;
  readonly keep?: string;
  readonly json?: boolean;
}

/** Verifies the store, and compacts it if `--keep` is given. A store with a fault is left unchanged, and the exit code is 1. */
async function run(directory: string, flags: LogFlags): Promise<void> {
  const suite = defaultSuite(await loadBls());
  const options = { directory, bank: flags.bank, manifest: readManifest(readJson(flags.manifest), suite) };
  const verify = (): Promise<StoreReport | Pick<StoreReport, 'faults'>> =>
    verifyStore(options, suite).catch((error) => {
      if (isConcordatError(error, 'LOG_CORRUPT')) return { faults: [error.message] };
      return unusable(error);
    });
  let report = await verify();
  if (flags.keep !== undefined && report.faults.length === 0) {
    const store = await BankStore.open({ ...options, keepEpochs: Number(flags.keep) }).catch(unusable);
    await store.compact().finally(() => store.close());
    report = await verify();
  }
  const lines = [
    ...('epoch' in report ? facts(report) : []),
    ...report.faults.map((fault) => `fault: ${fault}`),
  ];
  if (report.faults.length > 0) process.exitCode = 1;
  else lines.push('The store is intact.');
  printLines(flags, report, lines);
}

/** Reports a store that is missing, locked or another bank's as bad usage, since it is not damaged. */
function unusable(error: unknown): never {
  if (isConcordatError(error)) usageError(error.message);
  throw error;
}

const facts = (report: StoreReport): string[] => [
  `log: at epoch ${report.epoch}; signed statements: ${report.signed}`,
  `history: without a gap from epoch ${report.first}; seals: ${report.sealed}`,
  `checkpoints: ${report.checkpoints.join(', ')}`,
  `bytes: ${report.bytes}${report.unfinished > 0 ? `, plus ${report.unfinished} of an unfinished write` : ''}`,
];
