// Two people at each bank, who work on its breaks at random.
import type { Suite } from '../../../src/consortium/signing/suite.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import type { identity } from '../../../src/crypto/keys/identity.js';
import type { BreakLedger, LedgerAction, LedgerBreak, SignFunction } from '../../../src/node/index.js';
import type { Random } from '../../../src/virtual/random.js';

const KEYS = { nora: new Uint8Array(32).fill(7), nils: new Uint8Array(32).fill(8) };

/** The chance that somebody works on an entry after an epoch. */
const CHANCE_OF_WORK = 0.3;

/** Draws an action that the state of an entry allows. */
function drawAction(random: Random, { id, proposer, approver }: LedgerBreak): LedgerAction {
  const choices: Omit<LedgerAction, 'break'>[] = [
    { type: 'assign', by: 'nora', owner: 'nils' },
    { type: 'comment', by: 'nora', comment: 'Asked the other bank' },
  ];
  if (proposer) choices.push({ type: 'reopen', by: 'nils' });
  if (proposer && !approver) choices.push({ type: 'approve', by: 'nils' }, { type: 'approve', by: 'nils' });
  if (!proposer) choices.push(...Array(3).fill({ type: 'propose', by: 'nora', reason: 'own-error' }));
  return { ...random.pick(choices), break: id };
}

/** Signs actions on some of the given entries, and returns those. */
export function workOn(
  ledger: BreakLedger,
  entries: readonly LedgerBreak[],
  { random, suite, signAsBank }: { random: Random; suite: Suite; signAsBank: SignFunction },
): LedgerBreak[] {
  const chosen = entries.filter(() => random.chance(CHANCE_OF_WORK));
  if (chosen.length === 0) return [];
  const scheme = suite.identity as typeof identity;
  const may = ['propose', 'approve'] as const;
  const people = Object.entries(KEYS).map(([name, key]) => ({
    name,
    key: toHex(scheme.publicKey(key)),
    may,
  }));
  ledger.setPolicy(people, signAsBank);
  for (const entry of chosen) {
    const action = drawAction(random, entry);
    ledger.act(action, (message) => scheme.sign(KEYS[action.by as keyof typeof KEYS], message));
  }
  return chosen;
}
