import type { Command } from 'commander';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { BankStore } from '../../node/storage/store.js';
import { type StoreReport, verifyStore } from '../../node/storage/verify-store.js';
import { readManifest } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { jsonText } from '../../report/artifacts.js';
import { printable } from '../../report/terminal/printable.js';
import { usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';

/** `concordat log`: the files in which a bank keeps what it signed and what was sealed. */
export function define(command: Command): void {
  const add = (name: string, description: string): Command =>
    command
      .command(name)
      .description(description)
      .argument('<folder>', 'has the files log and history, such as state/from-0')
      .requiredOption('--manifest <file>', 'the manifest that they were written under')
      .requiredOption('--bank <name>', 'this bank’s name in it')
      .option('--json', 'print what was found as JSON');
  const action = async (folder: string, flags: LogFlags) => inspect(folder, flags);
  add('verify', 'Check every record, seal and checkpoint; changes nothing.').action(action);
  add('compact', 'Verify, then drop old seals and records of disclosures; stop the node first.')
    .requiredOption('--keep <epochs>', 'how many of the last ones stay, from 2')
    .action(action);
}

/** Options of both commands. */
export interface LogFlags {
  readonly manifest: string;
  readonly bank: string;
  readonly keep?: string;
  readonly json?: boolean;
}

/** `concordat log verify`, and with `keep` `compact`, which leaves a store with a fault as it is. The exit code is 1 then. */
export async function inspect(directory: string, flags: LogFlags): Promise<void> {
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
  else lines.push('The store is sound.');
  process.stdout.write(
    flags.json ? jsonText(report) : `${lines.map((line) => printable(line)).join('\n')}\n`,
  );
}

/** A store that is missing, foreign or locked has no fault: the exit code is that of bad usage. */
function unusable(error: unknown): never {
  if (isConcordatError(error)) usageError(error.message);
  throw error;
}

const facts = (report: StoreReport): string[] => [
  `log: at epoch ${report.epoch}; signed statements: ${report.signed}`,
  `history: without a gap from epoch ${report.first}; seals: ${report.sealed}`,
  `checkpoints: ${report.checkpoints.join(', ')}`,
  `bytes: ${report.bytes}${report.unfinished > 0 ? `, and ${report.unfinished} of a write that has not ended` : ''}`,
];
