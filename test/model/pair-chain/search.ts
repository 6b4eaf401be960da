/**
 * A model of one link of a pair's chain: all attempts of two banks at the result that follows one parent. Each attempt
 * has a result of its own. A message that was sent may arrive at any later time, or never, and a bank may crash or give up
 * at any point. Restarts and lost disks are not modelled.
 */

/** The rules of `src/matching/core/pair/chain.ts`. */
const RULES = { storesResult: true, awaitsDigest: true, stopsAfterSigning: true, keepsResult: true };
type Rules = typeof RULES;

/** One bank. A number is an attempt, or 0 for none. */
interface Bank {
  readonly attempt: number;
  /** The only state that a crash loses. */
  readonly phase: 'idle' | 'announced' | 'exchanging' | 'computed';
  readonly prepared: number;
  readonly final: number;
  /** The messages that it has sent, each as a set with one bit for each attempt. */
  readonly announcements: number;
  readonly commitments: number;
  readonly digests: number;
  readonly signatures: number;
}

const START: Bank = {
  attempt: 0,
  phase: 'idle',
  prepared: 0,
  final: 0,
  announcements: 0,
  commitments: 0,
  digests: 0,
  signatures: 0,
};
/** A Byzantine bank has sent every message. */
const BYZANTINE: Bank = { ...START, announcements: -1, commitments: -1, digests: -1, signatures: -1 };

const has = (set: number, attempt: number): boolean => attempt > 0 && (set & (1 << attempt)) !== 0;

function* stepsOf(bank: Bank, other: Bank, attempts: number, rules: Rules): Generator<Bank> {
  const { attempt, phase, prepared } = bank;
  if (bank.final) return;
  const bit = 1 << attempt;
  yield { ...bank, phase: 'idle', prepared: rules.storesResult || bank.signatures ? prepared : 0 };
  for (let next = attempt + 1; next <= attempts && !(bank.signatures && rules.stopsAfterSigning); next++) {
    const announcements = bank.announcements | (1 << next);
    yield {
      ...bank,
      attempt: next,
      phase: 'announced',
      announcements,
      prepared: rules.keepsResult ? prepared : 0,
    };
  }
  if (phase === 'announced' && has(other.announcements, attempt))
    yield { ...bank, phase: 'exchanging', prepared: 0, commitments: bank.commitments | bit };
  if (phase === 'exchanging' && has(other.commitments, attempt))
    yield { ...bank, phase: 'computed', prepared: attempt, digests: bank.digests | bit };
  if (phase === 'computed' && (has(other.digests, attempt) || !rules.awaitsDigest))
    yield { ...bank, phase: 'idle', signatures: bank.signatures | bit };
  if (has(other.signatures, prepared))
    yield { ...bank, phase: 'idle', final: prepared, signatures: bank.signatures | (1 << prepared) };
}

const TWO_RESULTS = 'a bank signs two results';
const STRANDED = 'a bank has signed a result that the other cannot finish';

function violationOf(bank: Bank, other: Bank): string | null {
  const { signatures } = bank;
  if (bank === BYZANTINE || signatures === 0) return null;
  if (signatures & (signatures - 1)) return TWO_RESULTS;
  const mayFinish = has(signatures, other.phase === 'exchanging' ? other.attempt : other.prepared);
  return other === BYZANTINE || mayFinish ? null : STRANDED;
}

/** The number of states that a search has visited, and the violation that ended it. */
export interface Search {
  readonly states: number;
  readonly found: string | null;
}

/** Visits every state. It is also a violation if no state has a co-signed result. */
export function searchChain(
  attempts: number,
  counterparty: 'honest' | 'byzantine',
  weakened: Partial<Rules> = {},
): Search {
  const rules = { ...RULES, ...weakened };
  const states = new Map<string, readonly [Bank, Bank]>();
  const add = (a: Bank, b: Bank) => states.set(`${Object.values(a)}/${Object.values(b)}`, [a, b]);
  add(START, counterparty === 'honest' ? START : BYZANTINE);
  for (const [a, b] of states.values()) {
    const found = violationOf(a, b) ?? violationOf(b, a);
    if (found) return { states: states.size, found };
    for (const next of stepsOf(a, b, attempts, rules)) add(next, b);
    if (b !== BYZANTINE) for (const next of stepsOf(b, a, attempts, rules)) add(a, next);
  }
  return {
    states: states.size,
    found: [...states.values()].some(([a]) => a.final === attempts) ? null : 'no result',
  };
}

/** Each rule, with the violation that appears without it. */
export const CHAIN_WEAKENINGS = [
  ['a crash loses an unsigned result', 'honest', { storesResult: false }, STRANDED],
  ['a bank signs before the other has the result', 'honest', { awaitsDigest: false }, STRANDED],
  ['a bank drops the result of an attempt that it gives up', 'honest', { keepsResult: false }, STRANDED],
  ['a bank that has signed tries again', 'byzantine', { stopsAfterSigning: false }, TWO_RESULTS],
] as const;
