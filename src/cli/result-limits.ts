import type { Differences } from '../report/model/differences.js';
import type { Report } from '../report/model/report.js';
import { counted, grouped } from '../report/text/numbers.js';
import type { ShareLimit } from './options.js';

/** The choices of `--fail-on`. The first three are states of breaks. */
export const FAILURES = ['unresolved', 'unvouched', 'divergent', 'skipped', 'empty', 'not-compared'] as const;
/** One of {@link FAILURES}. */
export type Failure = (typeof FAILURES)[number];

/** The user's limits, which a result can exceed even though the run succeeded. */
export interface Limits {
  /** The most keys that may have a break, as a count or a share of all keys. */
  readonly maxBreaks?: ShareLimit | undefined;
  readonly failOn?: readonly Failure[] | undefined;
}

/** Returns a sentence for each limit that a result exceeds. */
export function exceededLimits(
  { maxBreaks, failOn = [] }: Limits,
  report: Pick<Report, 'keys'> & Partial<Pick<Report, 'tooDifferent'>>,
  differences: Differences,
  skippedRows: number,
): string[] {
  const { keys } = report;
  const found: string[] = [];
  if (maxBreaks?.(differences.keys, keys.total))
    found.push(
      `${counted(differences.keys, 'key')} of ${grouped(keys.total)} ${differences.keys === 1 ? 'has' : 'have'} breaks, more than --max-breaks ${maxBreaks.text}`,
    );
  const counts: Readonly<Record<Failure, string | null>> = {
    unresolved: countedOrNull(differences.unresolved, 'unresolved key'),
    unvouched: countedOrNull(differences.unvouched, 'unvouched key'),
    divergent: countedOrNull(differences.divergent, 'divergent key'),
    skipped: countedOrNull(skippedRows, 'row left out', 'rows left out'),
    empty: differences.rows === 0 ? 'the table is empty' : null,
    'not-compared':
      countedOrNull(differences.notCompared.length, 'group', 'groups of banks share few keys') ??
      countedOrNull(
        differences.similarKeys[0]?.keys ?? 0,
        'key is written differently',
        'keys are written differently',
      ) ??
      countedOrNull(report.tooDifferent?.length ?? 0, 'bank differs too much', 'banks differ too much'),
  };
  const failed = FAILURES.filter((failure) => failOn.includes(failure) && counts[failure] !== null);
  return [...found, ...failed.map((failure) => `--fail-on ${failure}: ${counts[failure]}`)];
}

const countedOrNull = (count: number, noun: string, nouns?: string): string | null =>
  count === 0 ? null : counted(count, noun, nouns);
