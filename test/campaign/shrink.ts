import { maxFaults } from '../../src/consortium/manifest/quorum.js';
import type { ConsensusScenario } from './consensus/scenario.js';
import type { Scenario } from './epochs/scenario.js';

/** The default limit on the runs that shrinking one scenario may take. */
const MAX_RUNS = 200;

/** Returns the guarantee that a violation names, which is the text before its first colon. */
export const guaranteeOf = (violation: string): string => violation.split(':')[0]!;

/**
 * Simplifies a failing scenario for as long as it still violates one of the same guarantees.
 *
 * @param violations runs a scenario and returns its violations
 * @param smaller yields slightly simpler scenarios, the largest simplification first
 * @returns the simplest failing scenario found, or `scenario` itself if it does not fail
 */
export async function shrink<S>(
  scenario: S,
  violations: (scenario: S) => readonly string[] | Promise<readonly string[]>,
  smaller: (scenario: S) => Iterable<S>,
  mostRuns = MAX_RUNS,
): Promise<S> {
  const wanted = new Set((await violations(scenario)).map(guaranteeOf));
  let left = mostRuns;
  const fails = async (candidate: S): Promise<boolean> =>
    left-- > 0 && (await violations(candidate)).some((violation) => wanted.has(guaranteeOf(violation)));
  for (let smallest = scenario; ;) {
    let found: S | null = null;
    for (const candidate of smaller(smallest))
      if (await fails(candidate)) {
        found = candidate;
        break;
      }
    if (!found || left <= 0) return found ?? smallest;
    smallest = found;
  }
}

/** Fewer epochs, Byzantine banks, strategies, crashes and faults of the network, banks and records. */
export function* smallerScenarios(scenario: Scenario): Generator<Scenario> {
  const { byzantine, records } = scenario;
  if (scenario.reconfiguration) yield without(scenario, 'reconfiguration');
  if (scenario.runs) yield without(scenario, 'runs');
  if (scenario.undecidedViews) yield without(scenario, 'undecidedViews');
  if (scenario.outages) yield without(scenario, 'outages');
  else if (scenario.epochs > 1) yield { ...scenario, epochs: 1 };
  if (!scenario.outages && scenario.epochs > 2) yield { ...scenario, epochs: scenario.epochs - 1 };
  if (scenario.firstLeader !== undefined) yield without(scenario, 'firstLeader');
  if (scenario.guarded) yield without(scenario, 'guarded');
  if (scenario.oprf) yield without(scenario, 'oprf');
  if (scenario.oprf?.crashes?.length) yield { ...scenario, oprf: { ...scenario.oprf, crashes: [] } };
  if (scenario.farLinks) yield without(scenario, 'farLinks');
  if (scenario.compared) yield without(scenario, 'compared');
  for (const [i, each] of byzantine.entries())
    if (each.strategies.length > 1)
      for (const s of each.strategies.keys())
        yield {
          ...scenario,
          byzantine: byzantine.with(i, { ...each, strategies: withoutAt(each.strategies, s) }),
        };
  yield* withFewerFaults(scenario);
  for (const chance of ['noise', 'divergence', 'disputed'] as const)
    if (scenario[chance] > 0) yield { ...scenario, [chance]: 0 };
  if (scenario.scattered) yield { ...scenario, scattered: 0 };
  if (scenario.badRows) yield { ...scenario, badRows: 0 };
  if (scenario.newer) yield { ...scenario, newer: 0 };
  if (scenario.owners?.news) yield { ...scenario, owners: { ...scenario.owners, news: 0 } };
  if (scenario.owners?.ownOnly.length) yield { ...scenario, owners: { ...scenario.owners, ownOnly: [] } };
  if (scenario.mixed) yield { ...scenario, mixed: 0 };
  if (scenario.differenceMargin !== undefined && scenario.outlier === undefined)
    yield without(scenario, 'differenceMargin');
  if (scenario.initialSymbols !== undefined) yield without(scenario, 'initialSymbols');
  if (scenario.rateLimit !== null) yield { ...scenario, rateLimit: null };
  // Proofs need statistics, so they go first.
  if (scenario.provenRows !== undefined) yield without(scenario, 'provenRows');
  else if (scenario.statistics !== 'none') yield { ...scenario, statistics: 'none' };
  if (
    !scenario.reconfiguration &&
    !scenario.outages &&
    !scenario.owners &&
    scenario.firstLeader === undefined
  )
    yield* withFewerBanks(scenario);
  if (records > 1) yield { ...scenario, records: Math.floor(records / 2) };
  for (const [i, each] of byzantine.entries())
    if (each.trigger.kind !== 'always')
      yield { ...scenario, byzantine: byzantine.with(i, { ...each, trigger: { kind: 'always' } }) };
}

/** The same of a run of agreement alone. */
export function* smallerConsensusScenarios(scenario: ConsensusScenario): Generator<ConsensusScenario> {
  yield* withFewerFaults(scenario);
  yield* withFewerBanks(scenario);
}

/** The faults that both kinds of scenario have. */
type Faults = Pick<
  Scenario & ConsensusScenario,
  'banks' | 'faults' | 'loss' | 'duplicate' | 'reorder' | 'partitions' | 'unstable' | 'crashes'
> & { readonly byzantine: readonly { readonly bank: number }[] };

const withoutAt = <T>(list: readonly T[], at: number): T[] => list.filter((_, i) => i !== at);

/** The scenario without what need not be in it. */
function without(
  scenario: Scenario,
  part:
    | 'reconfiguration'
    | 'runs'
    | 'undecidedViews'
    | 'outages'
    | 'firstLeader'
    | 'farLinks'
    | 'compared'
    | 'differenceMargin'
    | 'guarded'
    | 'oprf'
    | 'provenRows'
    | 'initialSymbols',
): Scenario {
  const { [part]: _, ...rest } = scenario;
  return rest;
}

function* withFewerFaults<S extends Faults>(scenario: S): Generator<S> {
  const { byzantine, crashes, partitions } = scenario;
  if (crashes.length > 1) yield { ...scenario, crashes: [] };
  if (partitions.length > 1) yield { ...scenario, partitions: [] };
  for (const i of byzantine.keys()) yield { ...scenario, byzantine: withoutAt(byzantine, i) };
  for (const i of crashes.keys()) yield { ...scenario, crashes: withoutAt(crashes, i) };
  for (const i of partitions.keys()) yield { ...scenario, partitions: withoutAt(partitions, i) };
  if (scenario.unstable) yield { ...scenario, unstable: null };
  for (const chance of ['loss', 'duplicate', 'reorder'] as const)
    if (scenario[chance] > 0) yield { ...scenario, [chance]: 0 };
}

/** The last bank leaves; whatever was about it goes with it. */
function* withFewerBanks<S extends Faults>(scenario: S): Generator<S> {
  const banks = scenario.banks - 1;
  const faults = Math.min(scenario.faults, maxFaults(banks));
  // Only the shared profile can have f = 0.
  if (('oprf' in scenario || 'guarded' in scenario) && faults === 0) return;
  const byzantine = scenario.byzantine.filter(({ bank }) => bank < banks);
  const isTooMany = byzantine.length > faults && scenario.byzantine.length <= scenario.faults;
  if (banks < 4 || isTooMany) return;
  const crashes = scenario.crashes.filter(({ bank }) => bank < banks);
  const partitions = scenario.partitions.map((partition) => ({
    ...partition,
    groups: partition.groups.map((group) => group.filter((bank) => bank < banks)),
  }));
  yield { ...scenario, banks, faults, byzantine, crashes, partitions };
}
