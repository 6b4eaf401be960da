/**
 * The availability of a sealed base: f + 1 honest banks hold it durably, and the seal can always be completed.
 * The model restates the rules for n = 3f + 1 executors, of which f are Byzantine and sign or withhold at will.
 */

import { breadthFirst, type Search } from './breadth-first.js';

/** The rules under test. Each weakening turns one off. */
interface Rules {
  /** The least that an executor must have of the new base before it signs. */
  readonly signsWith: 'nothing' | 'memory' | 'disk';
  /** An executor that the draft omits fetches the base from the signers, without waiting for the seal. */
  readonly fetchesBeforeSeal: boolean;
}

const RULES: Rules = { signsWith: 'disk', fetchesBeforeSeal: true };
const COPIES = ['nothing', 'memory', 'disk'] as const;

type Violation = 'at most f honest banks hold a sealed base' | 'the honest banks cannot complete the seal';

interface Executor {
  readonly isInput: boolean;
  readonly copy: (typeof COPIES)[number];
  readonly hasSigned: boolean;
}

/** Yields an honest executor's steps other than a crash, given the number of honest signatures. */
function* progress(
  own: Executor,
  all: readonly Executor[],
  faults: number,
  rules: Rules,
): Generator<Executor> {
  const signers = all.filter(({ hasSigned }) => hasSigned);
  // A Byzantine signer may withhold its vote and the base, so only honest ones are relied on.
  const isVouched = signers.length > faults;
  const canFetch = rules.fetchesBeforeSeal && isVouched && signers.some(({ copy }) => copy !== 'nothing');
  if (own.copy === 'nothing' && (own.isInput || canFetch)) yield { ...own, copy: 'memory' };
  if (own.copy === 'memory') yield { ...own, copy: 'disk' };
  const hasEnough = COPIES.indexOf(own.copy) >= COPIES.indexOf(rules.signsWith);
  const knowsResult = own.copy !== 'nothing' || (!own.isInput && signers.length > 0);
  if (!own.hasSigned && hasEnough && knowsResult) yield { ...own, hasSigned: true };
}

/** Explores all orders of computing, fetching, storing, signing and crashing, with f honest executors omitted. */
export function searchAvailability(faults: number, weakened: Partial<Rules> = {}): Search<Violation> {
  const rules = { ...RULES, ...weakened };
  const initial = Array.from(
    { length: 2 * faults + 1 },
    (_, index): Executor => ({ isInput: index <= faults, copy: 'nothing', hasSigned: false }),
  );
  return breadthFirst<readonly Executor[], Violation>(initial, function* (all) {
    const replacing = (index: number, next: Executor) => all.map((each, at) => (at === index ? next : each));
    const signatures = all.filter(({ hasSigned }) => hasSigned).length;
    // With the f Byzantine signatures, f + 1 honest ones make a seal.
    if (signatures > faults && all.filter(({ copy }) => copy === 'disk').length <= faults)
      yield 'at most f honest banks hold a sealed base';
    const steps = all.flatMap((own, index) =>
      [...progress(own, all, faults, rules)].map((next) => replacing(index, next)),
    );
    if (steps.length === 0 && signatures < 2 * faults + 1) yield 'the honest banks cannot complete the seal';
    yield* steps;
    for (const [index, own] of all.entries())
      if (own.copy === 'memory') yield replacing(index, { ...own, copy: 'nothing' });
  });
}

/** Each rule turned off, with the violation that it must cause. */
export const AVAILABILITY_WEAKENINGS: readonly (readonly [string, Partial<Rules>, Violation])[] = [
  [
    'an executor signs without the base',
    { signsWith: 'nothing' },
    'at most f honest banks hold a sealed base',
  ],
  [
    'an executor signs before it stores the base',
    { signsWith: 'memory' },
    'at most f honest banks hold a sealed base',
  ],
  [
    'a base is fetched only after its seal',
    { fetchesBeforeSeal: false },
    'the honest banks cannot complete the seal',
  ],
];
