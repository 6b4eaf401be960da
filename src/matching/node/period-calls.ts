/** A program's calls to bilateral matching. They read the periods in the results folder, and issue receipts from them. */

import { basename, join } from 'node:path';
import { manifestDocument } from '../../consortium/manifest/documents.js';
import { epochFolder, epochFolders } from '../../node/ledger/files.js';
import { bankError } from '../../node/service/bank-error.js';
import { expectNumberOf, type HandleContext } from '../../node/service/handle.js';
import type { NodeSetup } from '../../node/service/job.js';
import type { ConsortiumConfiguration } from '../../node/service/reconfiguration.js';
import { asInput, usageError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { readInput } from '../../system/input.js';
import { checkPairResult } from '../core/pair/document.js';
import { issueMatchReceipt } from '../core/receipt.js';
import { findMatch, MAX_PROOFS_BYTES, PROOFS_FILE } from '../report/proofs-file.js';
import type { MatchingJob } from './job.js';
import { configurationOf, manifestsOf, readPeriodSummary } from './period-folder.js';
import type { PeriodCalls, PeriodResult } from './period-types.js';
import { readRows } from './rows-file.js';
import { confirmExport } from './store.js';

/** Returns the `periods` of a bank. */
export function periodCalls(bank: HandleContext): PeriodCalls {
  const expectPeriods = (): MatchingJob =>
    bank.job<MatchingJob>('matching') ?? usageError('bank.periods needs a schema with "matching"');
  return {
    request: async ({ signal } = {}) => {
      expectPeriods();
      return bank.request(signal);
    },
    confirm: async (digest) => {
      expectPeriods();
      bank.expectOpen();
      confirmExport(bank.setup().config.directory, digest);
    },
    results: ({ after, signal } = {}) => {
      const job = expectPeriods();
      if (after !== undefined) expectNumberOf('after', after, -1, 'a period');
      return bank.resultsAfter(
        after,
        (wanted) => nextPeriod(bank.setup(), job.consortium, wanted),
        ({ period }) => period,
        signal,
      );
    },
    receipt: async ({ period, match }) => {
      const job = expectPeriods();
      expectNumberOf('period', period, 1, 'a period');
      expectNumberOf('match', match, 1, 'a match');
      const { config, suite } = bank.setup();
      const folder = epochFolder(config.results, period);
      if (!existsSync(folder))
        throw bankError(
          { code: 'RESULT_UNAVAILABLE', epoch: period },
          `this bank has no result of period ${period}`,
        );
      const file = join(folder, PROOFS_FILE);
      const found = asInput(file, () => findMatch(readInput(file, MAX_PROOFS_BYTES), match));
      if (typeof found === 'number') usageError(`period ${period} has no match ${match}, but only ${found}`);
      const manifests = manifestsOf(job.consortium);
      return asInput(folder, () => issueMatchReceipt(manifests, found.source, found.leaf, suite));
    },
  };
}

/**
 * Returns the first period from `wanted` on or, for null, the oldest one. Returns null if there is none yet.
 * @throws `RESULT_PRUNED`, `INPUT_UNREADABLE`
 */
function nextPeriod(
  { config, suite }: NodeSetup,
  latest: ConsortiumConfiguration,
  wanted: number | null,
): PeriodResult | null {
  const folder = epochFolders(config.results).find((path) => Number(basename(path)) >= (wanted ?? 0));
  if (folder === undefined) return null;
  const summary = readPeriodSummary(folder);
  const { period, verdict, confirmed, unconfirmed } = summary;
  if (wanted !== null && period > Math.max(1, wanted))
    throw bankError(
      { code: 'RESULT_PRUNED', epoch: period - 1, next: period },
      `this bank has pruned period ${period - 1}; its next result is that of period ${period}`,
    );
  const { manifest } = configurationOf(latest, summary, folder);
  const lists = readRows(manifest.schema, folder);
  for (const result of lists.results)
    asInput(folder, () => checkPairResult(manifestsOf(latest), result, suite));
  return { period, verdict, manifest: manifestDocument(manifest), confirmed, unconfirmed, ...lists };
}
