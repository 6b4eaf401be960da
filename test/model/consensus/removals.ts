import type { LogEntry } from '../../../src/protocol/effects/write-ahead-log.js';
import type { Call } from './call.js';

/** The property that is checked: at most one value is decided, or only attested contents are prepared. */
export type Property = 'agreement' | 'contents';

/**
 * The removal of one safety rule. The protocol's code stays unchanged. Instead, the log entries that the rule
 * reads are hidden from it, or the call is altered so that the rule is satisfied.
 */
export interface Removal {
  /** The name of the golden trace. */
  readonly name: string;
  /** The removed rule, in words. */
  readonly rule: string;
  readonly property: Property;
  /** The bounds within which a violation appears or, for a redundant rule, within which none was found. */
  readonly views: number;
  readonly slots: number;
  /** Set if the other rules make up for this one. */
  readonly redundant?: true;
  /** Selects the entries of the bank's log that are hidden from the rules during a call. */
  hides?(entry: LogEntry, call: Call): boolean;
  /** Returns the call to make instead. */
  rewritesCall?(call: Call): Call;
  /** Selects the new entries that are not written to the log. */
  drops?(entry: LogEntry, call: Call): boolean;
  /** Set if the violation needs a bank to learn of a certificate just before a vote. */
  readonly learnsBeforeVote?: true;
  /** The steps with which every searched run starts, where there would otherwise be too many runs. */
  readonly prefix?: readonly { readonly bank: number; readonly call: Call }[];
  /** Set if the write-ahead log does not remember what was signed. */
  readonly withoutWal?: true;
  /** Set if banks accept prepare certificates that were never formed. */
  readonly uncertified?: true;
  /** Set if a quorum has one bank fewer. */
  readonly smallerQuorums?: true;
  /** Set if a timeout certificate may carry any prepare certificate, or none, whatever its signers report. */
  readonly anyReport?: true;
  /** Set if a draft may have fewer inputs than a quorum, so that Byzantine inputs alone can attest it. */
  readonly fewInputs?: true;
}

const isVote = (entry: LogEntry): boolean =>
  entry.type === 'signed' && (entry.statement.type === 'prepare' || entry.statement.type === 'commit');
const isTimeout = (entry: LogEntry): boolean => entry.type === 'signed' && entry.statement.type === 'timeout';
const isLock = (entry: LogEntry): entry is LogEntry & { type: 'locked' } => entry.type === 'locked';

const agreement = (
  name: string,
  rule: string,
  [views, slots]: readonly [number, number],
  rest: Partial<Removal>,
): Removal => ({ name, rule, property: 'agreement', views, slots, ...rest });

const first = { view: 0, index: 0 };
const firstPhase: Call = {
  act: 'prepare',
  slot: first,
  value: 0,
  justification: null,
  attested: 'by all inputs',
};
const secondPhase: Call = { act: 'commit', slot: first, value: 0 };
const decisionOfA = [firstPhase, secondPhase].flatMap((call) => [0, 1].map((bank) => ({ bank, call })));

/** The rules of consensus, each removed on its own. */
export const REMOVALS: readonly Removal[] = [
  agreement('first-phase-above', 'a first-phase vote only in a slot above everything signed', [1, 2], {
    hides: (entry, call) => call.act === 'prepare' && isVote(entry),
    redundant: true,
  }),
  agreement('one-per-slot', 'the write-ahead log: one statement for each phase and slot', [1, 2], {
    withoutWal: true,
    redundant: true,
  }),
  agreement(
    'one-per-slot-and-above',
    'a first-phase vote only above everything signed, and the write-ahead log',
    [1, 1],
    {
      hides: (entry, call) => call.act === 'prepare' && isVote(entry),
      withoutWal: true,
    },
  ),
  agreement('against-lock', 'no first-phase vote against a certificate held of the same view', [1, 2], {
    hides: (entry, call) =>
      call.act === 'prepare' && isLock(entry) && entry.certificate.slot.view === call.slot.view,
  }),
  agreement('below-lock', 'no first-phase vote in a view below that of a certificate held', [2, 2], {
    learnsBeforeVote: true,
    prefix: decisionOfA,
    hides: (entry, call) =>
      call.act === 'prepare' && isLock(entry) && entry.certificate.slot.view > call.slot.view,
  }),
  agreement('first-phase-after-timeout', 'no first-phase vote in a view given up', [2, 1], {
    hides: (entry, call) => call.act === 'prepare' && isTimeout(entry),
    redundant: true,
  }),
  agreement('unjustified', 'a view above 0 only with the timeout certificate of the view before', [2, 1], {
    rewritesCall: (call) =>
      call.act === 'prepare' && call.slot.view > 0 && !call.justification
        ? { ...call, justification: { view: call.slot.view - 1, value: null } }
        : call,
  }),
  agreement('older-justification', 'a timeout certificate of the view before, of no earlier one', [3, 1], {
    rewritesCall: (call) =>
      call.act === 'prepare' && call.justification
        ? { ...call, justification: { ...call.justification, view: call.slot.view - 1 } }
        : call,
  }),
  agreement('against-justification', 'only the value that the timeout certificate names', [2, 1], {
    rewritesCall: (call) =>
      call.act === 'prepare' && call.justification
        ? { ...call, justification: { ...call.justification, value: null } }
        : call,
  }),
  agreement('uncertified', 'a second-phase vote only with a prepare certificate', [1, 2], {
    uncertified: true,
  }),
  agreement('second-phase-below', 'no second-phase vote below a slot in which anything was signed', [1, 2], {
    hides: (entry, call) => call.act === 'commit' && isVote(entry),
  }),
  agreement('second-phase-after-timeout', 'no second-phase vote in a view given up', [2, 1], {
    hides: (entry, call) => call.act === 'commit' && isTimeout(entry),
  }),
  agreement('second-phase-locks', 'a second-phase vote takes the certificate as lock', [1, 2], {
    drops: (entry, call) => call.act === 'commit' && isLock(entry),
  }),
  agreement('lock-only-upwards', 'a lock only moves up', [1, 3], {
    learnsBeforeVote: true,
    hides: (entry, call) => call.act === 'hold' && isLock(entry),
  }),
  agreement('timeout-reports', 'a timeout reports the lock', [2, 1], {
    hides: (entry, call) => call.act === 'timeout' && isLock(entry),
  }),
  agreement('highest-report', 'a timeout certificate shows the highest certificate reported', [2, 1], {
    anyReport: true,
  }),
  agreement('quorum', 'a quorum is ⌈(n + f + 1)/2⌉, not one fewer', [1, 1], { smallerQuorums: true }),
  {
    name: 'unattested',
    rule: 'a vote without an electorate only for what all inputs attested, or the timeout certificate names',
    property: 'contents',
    views: 1,
    slots: 1,
    rewritesCall: (call) =>
      call.act === 'prepare' && call.attested === 'no' ? { ...call, attested: 'by all inputs' } : call,
  },
  {
    name: 'few-inputs',
    rule: 'the inputs that attested are a quorum at least',
    property: 'contents',
    views: 1,
    slots: 1,
    fewInputs: true,
  },
];
