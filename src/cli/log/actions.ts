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
