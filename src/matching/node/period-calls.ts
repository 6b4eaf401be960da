/** A program's calls to bilateral matching. They read the periods in the results folder, and issue receipts from them. */

import { basename, join } from 'node:path';
import { manifestDocument } from '../../consortium/manifest/documents.js';
import { matchingRules } from '../../data/schema/matching/compile.js';
import { epochFolder, epochFolders } from '../../node/ledger/files.js';
import { bankError } from '../../node/service/bank-error.js';
import { expectNumberOf, type HandleContext } from '../../node/service/handle.js';
import type { NodeSetup } from '../../node/service/job.js';
import { asInput, usageError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { readInput, readJson } from '../../system/input.js';
import { checkPeriodSeal, periodSealDocument } from '../core/period/seal.js';
import {
  checkMatchReceipt,
  type MatchReceiptDocument,
  matchReceipt,
  matchReceiptDocument,
} from '../core/receipt.js';
import { findMatch, MAX_PROOFS_BYTES, PROOFS_FILE } from '../report/proofs-file.js';
import { readPeriodSummary } from './period-folder.js';
import type { PeriodCalls, PeriodResult } from './period-types.js';
import { readRows } from './rows-file.js';

/** Returns the `periods` of a bank. */
export function periodCalls(bank: HandleContext): PeriodCalls {
  function expectPeriods(): void {
    if (!bank.job('matching')) usageError('bank.periods needs a schema with "matching"');
  }
  return {
    request: async ({ signal } = {}) => {
      expectPeriods();
      return bank.request(signal);
    },
    results: ({ after, signal } = {}) => {
      expectPeriods();
      if (after !== undefined) expectNumberOf('after', after, -1, 'a period');
      return bank.resultsAfter(
        after,
        (wanted) => nextPeriod(bank.setup(), wanted),
        ({ period }) => period,
        signal,
      );
    },
    receipt: async ({ period, match }) => {
      expectPeriods();
      expectNumberOf('period', period, 1, 'a period');
      expectNumberOf('match', match, 1, 'a match');
      return periodReceipt(bank.setup(), period, match);
    },
  };
}

/**
 * Returns the first period from `wanted` on or, for null, the oldest one. Returns null if there is none yet.
 * @throws `RESULT_PRUNED`, `INPUT_UNREADABLE`
 */
function nextPeriod({ config, consortium, suite }: NodeSetup, wanted: number | null): PeriodResult | null {
  const folder = epochFolders(config.results).find((path) => Number(basename(path)) >= (wanted ?? 0));
  if (folder === undefined) return null;
  const { manifest } = consortium;
  const { period, previous, sealed, confirmed, unconfirmed } = readPeriodSummary(folder);
  if (wanted !== null && previous !== null && previous >= wanted)
    throw bankError(
      { code: 'RESULT_PRUNED', epoch: previous, next: period },
      `this bank has pruned period ${previous}; its next result is that of period ${period}`,
    );
  const file = join(folder, 'seal.json');
  const seal = sealed ? asInput(file, () => checkPeriodSeal(manifest, readJson(file), suite)) : null;
  return {
    period,
    seal: seal && periodSealDocument(manifest, seal),
    manifest: manifestDocument(manifest),
    confirmed,
    unconfirmed,
    ...readRows(manifest.schema, folder),
  };
}

/**
 * Returns the receipt for a match of a period, after verifying it as its reader will.
 * @throws `RESULT_UNAVAILABLE`, `USAGE_INVALID`, `INPUT_UNREADABLE`
 */
function periodReceipt(
  { config, consortium, suite }: NodeSetup,
  period: number,
  match: number,
): MatchReceiptDocument {
  const folder = epochFolder(config.results, period);
  if (!existsSync(join(folder, 'seal.json')))
    throw bankError(
      { code: 'RESULT_UNAVAILABLE', epoch: period },
      `this bank has no sealed result of period ${period}`,
    );
  const { manifest } = consortium;
  const file = join(folder, PROOFS_FILE);
  const found = asInput(file, () => findMatch(readInput(file, MAX_PROOFS_BYTES), match));
  if (typeof found === 'number') usageError(`period ${period} has no match ${match}, but only ${found}`);
  return asInput(folder, () => {
    const seal = checkPeriodSeal(manifest, readJson(join(folder, 'seal.json')), suite);
    const proof = matchReceipt(matchingRules(manifest.schema), found.source, found.leaf);
    const receipt = matchReceiptDocument(manifest, seal, proof);
    checkMatchReceipt(manifest, receipt, suite);
    return receipt;
  });
}
