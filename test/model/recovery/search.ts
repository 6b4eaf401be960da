/**
 * A model of the link of a recovery, among three honest banks and a Byzantine one that signs everything. Honest banks vote in
 * epochs, sign for one ordinary successor, and confirm recoveries, in any order. Any seal or link exists as soon as the pooled
 * signatures suffice, and reaches a bank at any time or never. Operators may be talked into any recovery at any time, so
 * neither stopped nodes nor compared codes are assumed. The rules of confirming and counting are the production ones.
 */

import { quorum } from '../../../src/consortium/manifest/quorum.js';
import {
  confirmationFault,
  countedConfirmers,
  indispensableBanks,
  leastFirstEpoch,
  type Position,
  type Recovery,
  voidSuccessor,
} from '../../../src/consortium/reconfiguration/recovery.js';
import { breadthFirst } from '../base/breadth-first.js';

const HONEST = [0, 1, 2];
const BYZANTINE = 3;

/** Returns a manifest whose banks have one letter each. Bank z is Byzantine. */
const manifestOf = (names: string) => ({
  consortiumId: new TextEncoder().encode(names),
  banks: [...names].map((id) => ({ id })),
  size: names.length,
  faults: 1,
  quorum: quorum(names.length, 1),
});
const OLD = manifestOf('abcz');

/** The ordinary successors: the same members, an added bank, and a replacement of the Byzantine bank or of an honest one. */
export const SUCCESSORS = ['abcz', 'abczn', 'abcn', 'abzn'];

interface Bank {
  readonly firstUnsealed: number;
  /** The epochs in which it has voted, as bits. */
  readonly votes: number;
  /** The epoch for which it has signed the ordinary successor, or −1. */
  readonly signedFor: number;
  readonly runsSuccessor: boolean;
  /** The indices of the recoveries that it has confirmed. */
  readonly confirmed: readonly number[];
}

interface Link extends Recovery {
  readonly epoch: number;
}

const RULES = {
  confirmationFault,
  countedConfirmers,
  voidSuccessor,
  indispensableBanks,
  declaresConsents: true,
  retires: true,
  confirmsOnce: true,
  avoidsVoidSuccessors: true,
};
type Rules = typeof RULES;

type Violation =
  | 'two recoveries'
  | 'an old seal from the first epoch on'
  | 'a seal under a void successor'
  | 'an unnamed bank is indispensable'
  | 'the honest banks cannot recover';

/** Changes to the rules, each with a successor under which it breaks an invariant. */
export const RECOVERY_WEAKENINGS: readonly (readonly [string, string, Partial<Rules>, Violation])[] = [
  [
    'an unsigned consent stays, and is not declared',
    'abcz',
    { declaresConsents: false },
    'an unnamed bank is indispensable',
  ],
  [
    'the indispensable banks are named without the declarations',
    'abzn',
    { indispensableBanks: (recovery, ...rest) => indispensableBanks({ ...recovery, voided: [] }, ...rest) },
    'an unnamed bank is indispensable',
  ],
  ['a bank confirms twice', 'abcz', { confirmsOnce: false }, 'two recoveries'],
  ['a confirmer goes on voting', 'abcz', { retires: false }, 'an old seal from the first epoch on'],
  [
    'a bank confirms whatever it has signed',
    'abcz',
    { confirmationFault: (position, ...rest) => confirmationFault({ ...position, lastSigned: -1 }, ...rest) },
    'an old seal from the first epoch on',
  ],
  [
    'a confirmer runs a void successor',
    'abcz',
    { avoidsVoidSuccessors: false },
    'a seal under a void successor',
  ],
  [
    'a signed successor need not be declared',
    'abzn',
    { confirmationFault: (position, ...rest) => confirmationFault({ ...position, voided: [] }, ...rest) },
    'a seal under a void successor',
  ],
  [
    'every confirmer counts',
    'abzn',
    { countedConfirmers: (_, confirmers) => [...confirmers] },
    'a seal under a void successor',
  ],
  [
    'a whole quorum of a void successor must confirm',
    'abczn',
    { voidSuccessor: (old, bank, next) => ({ ...voidSuccessor(old, bank, next), needed: next.quorum }) },
    'the honest banks cannot recover',
  ],
  [
    'every declaration binds all confirmers',
    'abcz',
    {
      countedConfirmers: ({ lastSeal, voided }, confirmers) =>
        confirmers.filter((bank) => {
          const own = voided.map((each) => ({ ...each, bank }));
          return countedConfirmers({ lastSeal, voided: own }, confirmers).includes(bank);
        }),
    },
    'the honest banks cannot recover',
  ],
];

/** Visits every state with this many epochs and this ordinary successor. */
export function searchRecovery(epochs: number, members: string, changes: Partial<Rules> = {}) {
  const rules = { ...RULES, ...changes };
  const successor = manifestOf(members);
  const declarations = HONEST.map((bank) => rules.voidSuccessor(OLD, bank, successor));
  const invented = rules.voidSuccessor(OLD, BYZANTINE, manifestOf('wxyz'));
  const sealOf = (epoch: number) => (epoch < 0 ? null : { epoch, next: new Uint8Array(32) });
  const lastSealOf = (banks: readonly Bank[]) =>
    sealOf(Math.max(...banks.map((bank) => bank.firstUnsealed)) - 1);
  const links: Link[] = [];
  for (let sealed = -1; sealed < epochs - 1; sealed++)
    for (let epoch = 0; epoch <= epochs; epoch++)
      for (const voided of [[], declarations]) links.push({ epoch, lastSeal: sealOf(sealed), voided });

  const positionOf = ({ firstUnsealed, votes, signedFor }: Bank, i: number): Position => ({
    firstUnsealed,
    lastSigned: Math.max(31 - Math.clz32(votes), signedFor),
    voided: signedFor >= firstUnsealed ? [declarations[i]!] : [],
  });
  const hasQuorum = (banks: readonly Bank[], signs: (bank: Bank) => unknown): boolean =>
    banks.filter(signs).length + 1 >= OLD.quorum;
  const isSealed = (banks: readonly Bank[], epoch: number) =>
    hasQuorum(banks, ({ votes }) => (votes >> epoch) & 1);
  const isSucceeded = (banks: readonly Bank[]): boolean =>
    banks.some(({ signedFor }) => signedFor >= 0 && hasQuorum(banks, (bank) => bank.signedFor === signedFor));

  /** Returns whether the honest banks alone can complete the recovery that they would prepare. */
  function canRecover(banks: readonly Bank[]): boolean {
    const positions = banks.map(positionOf);
    const recovery = {
      lastSeal: lastSealOf(banks),
      voided: [...positions.flatMap(({ voided }) => voided), invented],
    };
    const epoch = Math.max(...positions.map(leastFirstEpoch));
    const confirmers = HONEST.filter((i) => !rules.confirmationFault(positions[i]!, epoch, recovery, 0));
    return rules.countedConfirmers(recovery, confirmers).length >= OLD.quorum;
  }

  /**
   * Returns whether any one bank that the second step does not name may stay away, if all four prepare a recovery now.
   * @param consents the honest banks that keep a consent, as bits; their nodes sign for it before the third step
   * @param byzantine the declarations of the Byzantine bank
   */
  function survivesAbsence(banks: readonly Bank[], consents: number, byzantine: Recovery['voided']): boolean {
    const positions = banks.map(positionOf);
    const later = banks.map((bank, i) =>
      positionOf((consents >> i) & 1 ? { ...bank, signedFor: bank.firstUnsealed } : bank, i),
    );
    const declared = (rules.declaresConsents ? later : positions).flatMap(({ voided }) => voided);
    const recovery = { lastSeal: lastSealOf(banks), voided: [...declared, ...byzantine] };
    const epoch = Math.max(...positions.map(leastFirstEpoch));
    const all = [...HONEST, BYZANTINE];
    const named = rules.indispensableBanks(recovery, all, OLD.quorum);
    const able = all.filter((i) => i === BYZANTINE || !confirmationFault(later[i]!, epoch, recovery, 0));
    return all.every((absent) => {
      const confirmers = able.filter((bank) => bank !== absent);
      return named.includes(absent) || countedConfirmers(recovery, confirmers).length >= OLD.quorum;
    });
  }

  function violationIn(banks: readonly Bank[]): Violation | null {
    const valid = links.filter((link, i) => {
      const confirmers = [...HONEST.filter((bank) => banks[bank]!.confirmed.includes(i)), BYZANTINE];
      return rules.countedConfirmers(link, confirmers).length >= OLD.quorum;
    });
    if (valid.length > 1) return 'two recoveries';
    for (let epoch = valid[0]?.epoch ?? epochs; epoch < epochs; epoch++)
      if (isSealed(banks, epoch)) return 'an old seal from the first epoch on';
    // The Byzantine bank and the newcomer run the successor as soon as its link exists.
    const running = banks.filter((bank) => bank.runsSuccessor).length + members.replace(/[abc]/g, '').length;
    if (valid.length > 0 && running >= successor.quorum) return 'a seal under a void successor';
    if (banks.some((bank) => bank.runsSuccessor || bank.confirmed.length > 0)) return null;
    for (let consents = 0; consents < 2 ** HONEST.length; consents++)
      for (const byzantine of [[], [invented], [voidSuccessor(OLD, BYZANTINE, successor)]])
        if (!survivesAbsence(banks, consents, byzantine)) return 'an unnamed bank is indispensable';
    // A successor without bank c could seal although all honest banks confirm, so it must be completed instead.
    return members.includes('c') && !canRecover(banks) ? 'the honest banks cannot recover' : null;
  }

  function* stepsOf(banks: readonly Bank[], i: number): Iterable<Partial<Bank>> {
    const bank = banks[i]!;
    const { firstUnsealed: epoch, votes, signedFor, confirmed } = bank;
    const hasConfirmed = confirmed.length > 0;
    if (bank.runsSuccessor) return;
    if (epoch < epochs && !(hasConfirmed && rules.retires)) {
      if (signedFor < epoch) yield { votes: votes | (1 << epoch) };
      if (signedFor < epoch && epoch > 0 && votes >> epoch === 0) yield { signedFor: epoch };
      if (isSealed(banks, epoch)) yield { firstUnsealed: epoch + 1 };
    }
    if (members.includes('abc'[i]!) && isSucceeded(banks) && !(hasConfirmed && rules.avoidsVoidSuccessors))
      yield { runsSuccessor: true };
    if (confirmed.length >= (rules.confirmsOnce ? 1 : 2)) return;
    for (const [index, link] of links.entries()) {
      const isWellFormed = !link.lastSeal || isSealed(banks, link.lastSeal.epoch);
      if (isWellFormed && !rules.confirmationFault(positionOf(bank, i), link.epoch, link, 0))
        yield { confirmed: [...confirmed, index] };
    }
  }

  const start: Bank = { firstUnsealed: 0, votes: 0, signedFor: -1, runsSuccessor: false, confirmed: [] };
  return breadthFirst<readonly Bank[], Violation>([start, start, start], function* (banks) {
    const violation = violationIn(banks);
    if (violation) yield violation;
    for (const i of HONEST)
      for (const step of stepsOf(banks, i)) yield banks.with(i, { ...banks[i]!, ...step });
  });
}
