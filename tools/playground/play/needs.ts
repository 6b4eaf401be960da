// The settings under which each strategy finds something to attack. They only fill in the form: whether an
// attack happened is judged from the run, in departure.ts.
import type { Scenario } from './scenario.js';

/** Some settings of a scenario. Numbers are minima. */
type Needs = Partial<Scenario>;

const DISPUTES: Needs = { records: 200, disputes: 5 };
const MANY_ERRORS: Needs = { records: 200, errors: 10 };
const OPEN_TOTALS: Needs = { statistics: 'on', profile: 'shared' };
const TWO_BYZANTINE: Needs = { banks: 7, byzantine: 2 };

/** The strategies for which it is not enough that one Byzantine bank leads first. */
const GROUPS: readonly (readonly [needs: Needs, strategies: readonly string[]])[] = [
  // These attack the leader, or messages that a leader does not send.
  [
    { lead: 'last' },
    [
      'commit-after-draft',
      'early-slices-flood',
      'garbage-sketch',
      'heavy-proof',
      'late-claimant',
      'late-inclusion',
      'long-sketch',
      'other-base',
      'padded-inclusion-request',
      'silent-asker',
      'split-brain',
      'stale-run',
      'straggler',
    ],
  ],
  // Only disputed records travel in slices.
  [
    DISPUTES,
    [
      'bad-shares',
      'corrupt-slices',
      'early-release-request',
      'evidence-bomb',
      'false-reveal',
      'frame-dealer',
      'heavy-slices',
      'open-selectively',
      'serve-nothing',
      'split-slices',
      'withdraw',
      'withhold-slices',
      'wrong-key',
    ],
  ],
  [{ ...DISPUTES, lead: 'last' }, ['reticent']],
  // These need a certain bank to lack a record, or to hold a rare one.
  [
    MANY_ERRORS,
    [
      'claimant',
      'compression-bomb',
      'copycat',
      'drip',
      'false-abridgement',
      'key-lister',
      'two-new-views',
      'wrong-rank',
    ],
  ],
  [{ statistics: 'on', profile: 'guarded' }, ['forge-stats']],
  [
    OPEN_TOTALS,
    ['false-sum', 'misquoted-commitment', 'misquoted-non-attester', 'slandered-opening', 'swapped-sum'],
  ],
  [{ ...OPEN_TOTALS, lead: 'last' }, ['bad-opening', 'overlong-opening']],
  [{ ...OPEN_TOTALS, ...TWO_BYZANTINE, lead: 'last' }, ['cancelling-openings']],
  [TWO_BYZANTINE, ['grind-schedule']],
  // The partition ends the first view, and the second Byzantine bank leads the next.
  [{ ...OPEN_TOTALS, ...TWO_BYZANTINE, network: 'partition' }, ['withheld-commitment']],
];

/** The needs of each strategy that has any, by its name. */
export const NEEDS: ReadonlyMap<string, Needs> = new Map(
  GROUPS.flatMap(([needs, strategies]) => strategies.map((strategy) => [strategy, needs] as const)),
);

/** The strategies that attack later epochs or banks that catch up. The page's attacks meet only a first epoch. */
export const NEEDS_LATER_EPOCH: ReadonlySet<string> = new Set([
  'dead-row',
  'false-base',
  'false-history',
  'false-new-keys',
  'mass-removal',
  'misplaced-claims',
  'restated-base',
  'slow-base',
]);

/** Returns the settings that must change for a scenario's strategies. If they conflict, the first one wins. */
export function unmetNeeds(scenario: Scenario): Needs {
  const { strategy, second } = scenario;
  const needs: Needs = {
    byzantine: 1,
    ...(second !== 'same' && { ...TWO_BYZANTINE, ...NEEDS.get(second) }),
    lead: 'first',
    ...NEEDS.get(strategy),
  };
  const isMet = ([name, needed]: [string, string | number]): boolean => {
    const value = scenario[name as keyof Scenario];
    return typeof needed === 'number' ? Number(value) >= needed : value === needed;
  };
  return Object.fromEntries(Object.entries(needs).filter((need) => !isMet(need)));
}
