import { ConcordatError } from '../../../src/crypto/encoding/error.js';
import type { NetworkPreset } from '../../../src/sim/network/presets.js';

/** The numbers of a scenario, least and most. `errors` and `disputes` are percent of the records, `latency` milliseconds. */
export const BOUNDS = {
  banks: [4, 31],
  liars: [0, 30],
  records: [10, 2000],
  errors: [0, 20],
  disputes: [0, 10],
  latency: [10, 1000],
  seed: [0, 999_999],
} as const;

/** All that decides a run. */
export interface Scenario extends Readonly<Record<keyof typeof BOUNDS, number>> {
  /** The name of an adversary. */
  readonly strategy: string;
  /** That of every second liar, or `same`. */
  readonly second: string;
  /** Where the liars stand in the order of leaders. */
  readonly lead: 'first' | 'last';
  readonly statistics: 'none' | 'aggregate';
  readonly network: NetworkPreset;
  /** What PBFT and Raft are run under. */
  readonly fault: string;
}

/** The members of a scenario that are one of a list. */
export type Choice = Exclude<keyof Scenario, keyof typeof BOUNDS>;

/** What a link leaves out. Links that people have kept depend on it. */
export const CALM: Scenario = {
  banks: 4,
  liars: 0,
  strategy: 'equivocate',
  second: 'same',
  lead: 'first',
  records: 200,
  errors: 2,
  disputes: 0,
  statistics: 'none',
  network: 'synchronous',
  latency: 50,
  fault: 'none',
  seed: 1,
};

const MAX_FRAGMENT = 512;

function refuse(reason: string): never {
  throw new ConcordatError({ code: 'SCENARIO_INVALID', reason }, reason);
}

/**
 * The scenario of a link's fragment, without its `#`. Nothing is clamped or skipped, and no error repeats the link's words.
 * @param offered the values that a choice can have
 * @throws `SCENARIO_INVALID`
 */
export function readScenario(fragment: string, offered: (choice: Choice) => readonly string[]): Scenario {
  if (fragment.length > MAX_FRAGMENT) refuse(`the link has more than ${MAX_FRAGMENT} characters of settings`);
  const given: Record<string, string | number> = {};
  for (const [name, text] of new URLSearchParams(fragment)) {
    if (!Object.hasOwn(CALM, name)) refuse('the link has a setting that this page does not know');
    if (Object.hasOwn(given, name)) refuse(`“${name}” is given twice`);
    if (Object.hasOwn(BOUNDS, name)) {
      const [least, most] = BOUNDS[name as keyof typeof BOUNDS];
      if (!/^\d+$/.test(text) || Number(text) < least || Number(text) > most)
        refuse(`“${name}” must be a whole number from ${least} to ${most}`);
      given[name] = Number(text);
    } else if (offered(name as Choice).includes(text)) given[name] = text;
    else refuse(`“${name}” is none of those on offer`);
  }
  const scenario = { ...CALM, ...given };
  if (scenario.liars >= scenario.banks) refuse('there must be fewer liars than banks');
  return scenario;
}

/** The one fragment of a scenario: the banks, and whatever else is not as in {@link CALM}. */
export function fragmentOf(scenario: Partial<Scenario>): string {
  return Object.entries({ ...CALM, ...scenario })
    .filter(([name, value]) => name === 'banks' || value !== CALM[name as keyof Scenario])
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .join('&');
}
