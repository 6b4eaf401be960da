/**
 * Explores one epoch in which STOP competes with a draft, while operators give and withdraw their consents.
 *
 * It builds on the model of consensus: the network is the set of certificates that can be formed, every leader may be
 * Byzantine, and each step restores a bank from its log, as after a restart. The real `View` says when a bank
 * proposes STOP and vouches for it, and the real log says what it may sign at the end. The real start barrier of
 * protocol 15 says which consents make a bank want to stop, and whether a consent touches its epoch.
 *
 * For two views among four banks, it checks that an epoch has one outcome, that no epoch is stopped without consents
 * or while it is untouched, and that an honest leader can always finish.
 */

import type { TimeoutCertificate } from '../../../src/consortium/consensus/certificate.js';
import type { CheckedProposal } from '../../../src/consortium/consensus/host.js';
import { Outbox } from '../../../src/consortium/machine/effects.js';
import type { Slot } from '../../../src/consortium/signing/slot.js';
import type { Statement } from '../../../src/consortium/signing/statement.js';
import { WriteAheadLog } from '../../../src/protocol/effects/write-ahead-log.js';
import type { EpochContext } from '../../../src/protocol/steps/shared/context.js';
import { View, type ViewParts } from '../../../src/protocol/steps/view.js';
import { Driver, EPOCH, statusOf, successorId } from '../../protocol/bank/barrier/driver.js';
import { breadthFirst, type Search } from '../base/breadth-first.js';
import { BankMachine, type BankState } from '../consensus/bank-machine.js';
import { type Bounds, Space } from '../consensus/bounds.js';
import type { Call } from '../consensus/call.js';
import type { Certificates } from '../consensus/certificates.js';
import { withBankState } from '../consensus/explore.js';
import { type State, World } from '../consensus/world.js';

/** The values of the model. The digest of value 0 is 32 zero bytes, and so the protocol's STOP. */
const STOP = 0;
const DRAFT = 1;

/** The choices of an honest bank about a stop. */
export interface StopRules {
  /** Returns whether a bank wants to stop if a quorum has announced its consents in this epoch, or in an earlier one. */
  wantsStop(announced: 'here' | 'earlier'): boolean;
  /** Returns whether a bank stores that it has touched the epoch before it announces a consent in it. */
  touchesByConsent(): boolean;
  /** @param lock the value that the leader's timeout certificate requires, or null */
  proposesStop(lock: number | null, wantsStop: boolean): boolean;
  /** Returns whether the bank may vote for STOP in a view that does not require it. */
  vouchesForStop(wantsStop: boolean): boolean;
  /** Returns whether a bank that has signed these further statements signs one more. */
  signs(bank: BankState, signed: readonly Statement[], statement: Statement): boolean;
}

/** Returns view 1 of a bank without records, which leads it. Its votes and messages go to these callbacks. */
function viewOf(
  lock: number | null,
  wantsStop: boolean,
  vote: (proposal: CheckedProposal<null>) => void,
  broadcast: (message: { readonly type: string }) => void,
): View {
  const context = {
    manifest: { faults: 1, delta: 1 },
    chain: { epoch: 0, schedule: [0] },
    self: 0,
    sender: { broadcast },
    backoffLevel: () => 0,
    wantsStop: () => wantsStop,
  };
  const parts = { consensus: { vote, proposeValue() {}, onLeaderAlive() {} } };
  const certificate = lock === null ? null : { value: new Uint8Array(32).fill(lock) };
  const justification = { certificate } as TimeoutCertificate;
  return new View(context as unknown as EpochContext, parts as unknown as ViewParts, 1, justification);
}

const REAL_RULES: StopRules = {
  wantsStop(announced) {
    const status = statusOf({ epoch: announced === 'here' ? EPOCH : EPOCH - 1, pending: successorId(1) });
    return new Driver({ touchesEpochs: true }).hear([status, status, status]).barrier.wantsStop;
  },
  touchesByConsent: () => new Driver({ touchesEpochs: true }).consentTo(successorId(1)).saved !== undefined,
  proposesStop(lock, wantsStop) {
    const sent: string[] = [];
    viewOf(
      lock,
      wantsStop,
      () => {},
      ({ type }) => sent.push(type),
    ).onStopWanted();
    return sent.includes('stop');
  },
  vouchesForStop(wantsStop) {
    const votes: CheckedProposal<null>[] = [];
    viewOf(
      null,
      wantsStop,
      (vote) => votes.push(vote),
      () => {},
    ).onStopProposed();
    return votes.some(({ validated }) => validated);
  },
  signs(bank, signed, statement) {
    // The log is only asked, so it needs no keys.
    const options = { banks: 1, outbox: new Outbox() } as ConstructorParameters<typeof WriteAheadLog>[0];
    const wal = new WriteAheadLog(options);
    for (const entry of bank.log) wal.restore(entry);
    for (const each of signed) wal.restore({ type: 'signed', statement: each });
    return wal.permits(statement);
  },
};

/** After a lost log, a bank would take such an epoch for one in which it has signed nothing. */
const UNTOUCHED = 'integrity: STOP is prepared in an epoch that no honest bank has touched';

/** Weaker rules, each with the violation that the search must find. */
export const STOP_WEAKENINGS: readonly (readonly [string, Partial<StopRules>, string])[] = [
  ['consents of any epoch count', { wantsStop: () => true }, UNTOUCHED],
  ['a consent touches nothing', { touchesByConsent: () => false }, UNTOUCHED],
  [
    'a bank votes for any proposal to stop',
    { vouchesForStop: () => true },
    'validity: STOP is prepared without consents',
  ],
  [
    'a leader ignores a lock on STOP',
    { proposesStop: (lock, wantsStop) => lock === null && wantsStop },
    'termination: an honest leader fails with against-justification',
  ],
  [
    'a leader ignores a lock on a draft',
    { proposesStop: (lock, wantsStop) => lock === STOP || wantsStop },
    'termination: an honest leader fails with against-justification',
  ],
  [
    'a leader proposes STOP only under a lock',
    { proposesStop: (lock) => lock === STOP },
    'termination: a leader that is free to choose goes against the consents',
  ],
  ['the log permits everything', { signs: () => true }, 'exclusion: a bank signs a result and a successor'],
  [
    'any vote bars a successor',
    { signs: (bank, signed) => signed.length === 0 && bank.prepared === 0 },
    'termination: a vote keeps a bank from signing a successor',
  ],
];

/** The moves of banks that all want to stop, or that all do not. */
class StopWorld extends World {
  constructor(
    machine: BankMachine,
    private readonly isVouched: boolean,
  ) {
    super(machine.space, machine, 'agreement');
  }

  override prepares(signed: Certificates, slot: Slot): Call[] {
    return super.prepares(signed, slot).flatMap((call) => {
      if (call.act !== 'prepare' || call.value === DRAFT) return [call];
      return slot.index === 0 ? [this.intern({ ...call, attested: this.attestation })] : [];
    });
  }

  /** The grounds of a prepare vote for STOP. */
  get attestation(): 'by all inputs' | 'no' {
    return this.isVouched ? 'by all inputs' : 'no';
  }
}

/**
 * The consents of q − f honest operators, with which Byzantine banks can make any bank see a quorum at any time.
 * They may be given again after a withdrawal. Consents of an `earlier` epoch are those of statuses that a bank still
 * holds, although their senders are slow or have lost their disks.
 */
type Consents = 'none' | 'earlier' | 'given' | 'withdrawn';

const NEXT_CONSENTS: Readonly<Record<Consents, readonly Consents[]>> = {
  none: ['earlier', 'given'],
  earlier: ['given'],
  given: ['withdrawn'],
  withdrawn: ['given'],
};

const RESULT: Statement = { type: 'result', epoch: 0, slot: null, body: new Uint8Array(1) };
const SUCCESSOR: Statement = { ...RESULT, type: 'succession' };

/**
 * Checks the last signature of a bank, whatever it has been led to believe. Any two quorums share an honest bank, so
 * this rules out a seal beside a reconfiguration.
 */
function endingViolation(bank: BankState, { signs }: StopRules): string | null {
  if (signs(bank, [RESULT], SUCCESSOR) || signs(bank, [SUCCESSOR], RESULT))
    return 'exclusion: a bank signs a result and a successor';
  return signs(bank, [], SUCCESSOR) ? null : 'termination: a vote keeps a bank from signing a successor';
}

/** Checks that an honest leader after the last view gets a value decided, and the one that the consents call for unless there is a lock. */
function progressViolation(
  world: StopWorld,
  state: State,
  proposesStop: (lock: number | null) => boolean,
  wantsStop: boolean,
): string | null {
  const view = world.space.bounds.views - 1;
  const slot = { view: view + 1, index: 0 };
  const banks = world.banks(state).map((bank) => world.applyMove(bank, [world.timeout(view)]) ?? bank);
  for (const lock of world.signed(banks.map(({ id }) => id)).timeoutValues(view)) {
    const value = proposesStop(lock) ? STOP : DRAFT;
    if (lock === null && (value === STOP) !== wantsStop)
      return 'termination: a leader that is free to choose goes against the consents';
    const attested = value === STOP ? world.attestation : 'itself';
    const prepare = world.intern({
      act: 'prepare',
      slot,
      value,
      justification: { view, value: lock },
      attested,
    });
    const commit = world.intern({ act: 'commit', slot, value });
    for (const bank of banks) {
      const prepared = world.machine.apply(bank, prepare);
      const committed = typeof prepared === 'string' ? prepared : world.machine.apply(prepared, commit);
      if (typeof committed === 'string') return `termination: an honest leader fails with ${committed}`;
    }
  }
  return null;
}

/**
 * Explores all states within the bounds.
 * @returns also the decisions that were reached, each with the state of the consents at which it was seen
 */
export function searchStop(
  bounds: Bounds,
  changes: Partial<StopRules> = {},
): Search<string> & { readonly outcomes: readonly string[] } {
  const rules = { ...REAL_RULES, ...changes };
  const machine = new BankMachine(new Space(bounds));
  const stances = [false, true].map((wantsStop) => {
    const locksOfStop = [null, STOP, DRAFT].filter((lock) => rules.proposesStop(lock, wantsStop));
    const world = new StopWorld(machine, rules.vouchesForStop(wantsStop));
    return { wantsStop, world, proposesStop: (lock: number | null) => locksOfStop.includes(lock) };
  });
  const [unwilling, willing] = stances.map(({ world }) => world) as [StopWorld, StopWorld];
  const checkedBanks = new Set<BankState>();
  const outcomes = new Set<string>();
  const isWanted = {
    none: false,
    earlier: rules.wantsStop('earlier'),
    given: rules.wantsStop('here'),
    withdrawn: false,
  };
  const touchesByConsent = rules.touchesByConsent();

  function violationOf(state: State, consents: Consents, signed: Certificates): string | null {
    if (signed.decisions.length > 1) return 'agreement: STOP and a draft are decided';
    if (consents === 'none' && signed.preparedValues.includes(STOP))
      return 'validity: STOP is prepared without consents';
    const isTouched = touchesByConsent && (consents === 'given' || consents === 'withdrawn');
    if (!isTouched && signed.preparedValues.includes(STOP)) return UNTOUCHED;
    const unchecked = unwilling.banks(state).filter((bank) => !checkedBanks.has(bank));
    for (const bank of unchecked) checkedBanks.add(bank);
    const violations = [
      ...unchecked.map((bank) => endingViolation(bank, rules)),
      ...stances.map((each) => progressViolation(each.world, state, each.proposesStop, each.wantsStop)),
    ];
    return violations.find((each) => each !== null) ?? null;
  }

  function* successors({ state, consents }: { state: State; consents: Consents }) {
    // A bank that does not see the quorum casts no vote that one which sees it would refuse.
    const world = isWanted[consents] ? willing : unwilling;
    const signed = world.signed(state);
    const violation = violationOf(state, consents, signed);
    if (violation) yield violation;
    for (const next of NEXT_CONSENTS[consents]) yield { state, consents: next };
    for (const [place, bank] of world.banks(state).entries()) {
      if (state[place - 1] === bank.id) continue;
      for (const move of world.moves(signed)) {
        const next = world.applyMove(bank, move);
        if (!next) continue;
        const after = withBankState(state, place, next);
        if (signed.decisions.length === 0 && move.at(-1)!.act === 'commit')
          for (const value of world.signed(after).decisions)
            outcomes.add(`${value === STOP ? 'stop' : 'draft'}, consents ${consents}`);
        yield { state: after, consents };
      }
    }
  }

  const initial = { state: unwilling.initial, consents: 'none' as Consents };
  const search = breadthFirst(initial, successors, ({ state, consents }) => `${state}/${consents}`);
  return { ...search, outcomes: [...outcomes].sort() };
}
