/** The scenarios in which the campaign has shown a fault. The mutation tests use them too. */

import { attackTitled, once } from '../../attacks/attack.js';
import { loadCryptography } from './cryptography.js';
import { type Deception, withDeception } from './deceiver.js';
import { interruptRecovery } from './interrupted-recovery.js';
import type { Night } from './night.js';
import { drawFullScenario, runNodes } from './run.js';
import { DELTA, drawNodeScenario, type NodeScenario, PERIOD_MS } from './scenario.js';
import { runWeek } from './week.js';
import { type Incident, type Role, SPREAD_MS, type Week } from './week-scenario.js';

const cryptography = once(loadCryptography);

/** The runs, by the property that each has violated. */
export const REGRESSIONS: Readonly<Record<string, () => Promise<unknown>>> = {
  'the results folder survives a power failure': () => runSeed(39),
  'the files of a result survive a power failure': () => runSeed(31),
  'the banks go on after the only one with the seal has crashed before sending it': () => runSeed(196),
  'a bank starts after a power failure has left its old share half erased': () => runSeed(1111),
  'a late bank does not wait for signatures from banks that have left the manifest': () => runSeed(1285, 5),
  'a bank that has missed two manifests follows them': () => runSeed(1531),
  'a power failure while a lost log is replaced does not return a bank to the previous manifest': async () =>
    interruptRecovery(await cryptography()),
  'a restored bank reaches its saved epoch after an earlier one has replaced the stored records': () =>
    runSeed(201928, 5),
  'a bank whose backup predates the manifest follows it': () => runSeed(501187),
  'a removed bank restarts to help close the log': () => runSeed(202067),
  'a stated loss reaches a replica that only opens under the next manifest': () => runSeed(710240),
  'a bank that repeats an epoch whose folder it has written keeps the base of that epoch': () =>
    runSeed(730091),
  'a bank that is restored in an open epoch signs nothing more there, whatever a Byzantine bank answers':
    () =>
      runScenario({
        ...calmScenario(),
        byzantine: { bank: 'c', strategy: 'false-untouched' },
        restore: { bank: 'd', afterSignatures: 1 },
      }),
  'a restored job waits for the answer of the last of six jobs to start': () => runRestoreAmongJobs(),
  'a bank that follows a forged change leads no other bank after it': () =>
    runDeception({ forgedChange: 'ahead' }),
  'an abstention that retired keys have ended goes on under the manifest in force': () =>
    runDeception({ forgedChange: null, isInFirstEpoch: true }),
  'a bank stops if its own false seals lead to a change that its peers do not continue': () =>
    runDeception({ forgedChange: 'same', servesSeals: true }),
  'a bank stops if it assembles a first seal that contradicts its forged change': () => {
    const scenario = withDeception(drawFullScenario(58000002, 5));
    const restore = scenario.restore!;
    const deception = { ...restore.deception!, forgedChange: 'same', servesSeals: true } as const;
    return runScenario({ ...scenario, restore: { ...restore, deception } });
  },
  'a bank stops if it has skipped from an early forged change to the true chain': () =>
    runDeception({ forgedChange: 'before' }),
  'a request passes over an epoch that a blackout interrupted last night': () =>
    runNight({ type: 'blackout', share: 0.6, hours: 24 }),
  'a request passes over an epoch that a network cut interrupted last night': () =>
    runNight({ type: 'cut', share: 0.8, hours: 24 }),
  'a request passes over an epoch whose records have changed within the hour': () =>
    runNight({ type: 'cut', share: 0.8, hours: 50 / 60 }),
  'a job that starts before the services returns after a missed night': () =>
    runAmongServices('job', ['none', 'missed', 'early', 'early']),
  'a program that starts before the services does not get the epoch that it has missed': () =>
    runAmongServices('program', ['none', 'missed', 'early']),
  'a program refuses a table that has collapsed, and returns on the next night': () =>
    runAmongServices('program', ['none', 'failed-read', 'none'], 'collapsed'),
  'a job refuses the export of last night, and returns on the next night': () =>
    runAmongServices('job', ['none', 'failed-read', 'none'], 'stale'),
  'a job refuses a late export of last night, which is not yet a day old': () =>
    runAmongServices('job', ['none', 'failed-read', 'none'], 'late'),
};

/**
 * Runs a seed, and rejects with the first violation.
 * @param timingSeed the seed of the delays. If a change to the node hides a fault, another value may show it again.
 */
const runSeed = (seed: number, timingSeed = seed): Promise<void> =>
  runScenario({ ...drawNodeScenario(seed), seed: timingSeed });

const calmScenario = (): NodeScenario => ({
  ...drawNodeScenario(1),
  source: 'function',
  trigger: 'requests',
  replicates: false,
  skewsMs: [],
  byzantine: null,
  mistaken: null,
  changes: [],
  faults: [],
});

/** Restores d in an open epoch, from before a and b rotated their keys. Bank c has the retired ones. */
function runDeception(deception: Pick<Deception, 'forgedChange'> & Partial<Deception>): Promise<void> {
  const scenario: NodeScenario = {
    ...calmScenario(),
    profile: 'shared',
    healMs: 2 * PERIOD_MS,
    changes: [...'ab'].map((bank) => ({ rotate: [bank], delaysMs: [0, 0, 0, PERIOD_MS] })),
    byzantine: { bank: 'c', strategy: 'retired-keys' },
    restore: {
      bank: 'd',
      afterSignatures: 1,
      deception: {
        changesBefore: 0,
        isInFirstEpoch: false,
        servesSeals: false,
        forwardsAfterMs: DELTA,
        ...deception,
      },
    },
  };
  return runScenario(scenario);
}

/** Runs a night. It must come so late in an epoch that its draft is sealed in the morning, but before the seal. */
const runNight = (night: Night): Promise<void> => runScenario({ ...calmScenario(), night });

/** Restores a job that needs the answers of all five others, of which one starts long after the rest. */
async function runRestoreAmongJobs(): Promise<void> {
  const job = { role: 'job', startMs: -SPREAD_MS } as const;
  await runNights({
    banks: { a: job, b: job, c: job, d: job, e: job, f: { role: 'job', startMs: SPREAD_MS } },
    victim: 'a',
    nights: (['none', 'none', 'snapshot', 'none', 'none'] as const).map((type) => ({ type })),
  });
}

/** Runs some nights of a bank that starts before the schedule of three services. */
async function runAmongServices(
  role: Role,
  nights: Exclude<Incident, { afterMs: number } | { from: string }>['type'][],
  flaw?: 'collapsed' | 'stale' | 'late',
): Promise<void> {
  const service = { role: 'service', startMs: 0 } as const;
  await runNights({
    banks: { a: service, b: service, c: service, d: { role, startMs: -30_000 } },
    victim: 'd',
    nights: nights.map((type) => ({ type, flaw })),
  });
}

async function runNights(plan: Pick<Week, 'banks' | 'victim' | 'nights'>): Promise<void> {
  const week: Week = { seed: 1, profile: 'shared', hasCommonSchedule: false, ...plan };
  const { violations } = await runWeek(week, await cryptography());
  if (violations.length > 0) throw new Error(violations[0]);
}

async function runScenario(scenario: NodeScenario): Promise<void> {
  const { violations } = await runNodes(scenario, await cryptography());
  if (violations.length > 0) throw new Error(violations[0]);
}

export const attack = (title: string): Promise<unknown> => attackTitled(REGRESSIONS, title)();
