// The page with which `partitions run` and `export` describe an epoch of a whole partitioned table.

import type { TableSummary } from '../node/jobs/partitioned-result.js';
import { URGENCY } from '../report/model/break-order.js';
import { type Fact, headlinePage } from '../report/text/facts.js';
import { COUNT_WORDS } from '../report/text/findings.js';
import { notComparedInWords } from '../report/text/not-compared.js';
import { counted, grouped } from '../report/text/numbers.js';
import { keysInWords } from '../report/text/seal.js';
import { type JsonFlag, printPage, warn } from './output.js';

/** Prints the summary, and warns of what concerns only this bank. With `--json`, it prints all members of `result`. */
export function printTableSummary(
  flags: JsonFlag,
  result: TableSummary & { readonly epoch: number; readonly root: string },
  more: readonly Fact[],
): void {
  const { isClean, keys, differences, notCompared, incomplete, leftOut, notRewritten } = result;
  if (leftOut.length > 0) warn(`this bank was left out of partitions ${leftOut.join(', ')}`);
  if (incomplete.length > 0) warn(`this bank lacks the sealed result of partitions ${incomplete.join(', ')}`);
  if (notRewritten.length > 0)
    warn(
      `the exports of partitions ${notRewritten.join(', ')} are older than the previous cut, unlike the others`,
    );
  const doubts = [
    differences.keys > 0 && `${counted(differences.keys, 'key')} of ${grouped(keys.total)} with breaks`,
    notCompared.length > 0 && 'records were not compared',
    incomplete.length > 0 && 'this bank lacks a part of the result',
  ].filter(Boolean);
  const states = URGENCY.filter((state) => differences[state] > 0);
  const facts: Fact[] = [
    ['Epoch', grouped(result.epoch)],
    ['Keys', keysInWords({ totals: keys })],
    ['Rows', incomplete.length > 0 ? null : grouped(differences.rows)],
    [
      'Breaks',
      states.map((state) => `${grouped(differences[state])} ${COUNT_WORDS[state]}`).join(', ') || null,
    ],
    ['Uncompared', notComparedInWords(notCompared) || null],
    ['Root', result.root],
    ...more,
  ];
  printPage(flags, result, (paint) =>
    headlinePage(
      isClean ? paint.green('✔ sealed and clean') : paint.yellow(`! sealed, ${doubts.join(', ')}`),
      facts,
      paint,
    ),
  );
}
