// Collects what the banks of a dry run report and exchange during one epoch. Reports are computed from this
// record.

import type { SignatureCounts } from '../consortium/signing/counting-suite.js';
import { slotKey } from '../consortium/signing/slot.js';
import { toHex } from '../crypto/encoding/bytes.js';
import type { Dataset } from '../data/records/dataset.js';
import type { Output, SealedOutput } from '../protocol/effects/effects.js';
import type { Evidence } from '../protocol/model/evidence/format.js';
import type { ReconcileRequest } from '../protocol/model/outcome/request.js';
import { resultRootOf } from '../protocol/model/seal/seal.js';
import type { Message } from '../protocol/wire/messages.js';
import { type Traffic, trafficBetween } from './traffic.js';

/**
 * The observations that are collected while an epoch runs. Arrays are indexed by bank unless stated
 * otherwise.
 */
interface EpochObservations {
  /** The epoch's number, from 0. */
  readonly epoch: number;
  /** The records that each bank committed to. */
  datasets: readonly Dataset[];
  /** Each bank's `sealed` output; undefined if it did not seal. */
  readonly sealed: (SealedOutput | undefined)[];
  /** Each bank's `agreed` output; undefined if it did not see the inputs agreed. */
  readonly agreed: (Extract<Output, { type: 'agreed' }> | undefined)[];
  /** The request from which each bank computed its result; undefined if it did not get that far. */
  readonly requests: (ReconcileRequest | undefined)[];
  /** The length of the longest chain of messages that led each bank to its commit certificate. */
  readonly delays: (number | undefined)[];
  /** The length of the longest chain of messages that led each bank to its first `sealed` output. */
  readonly sealDelays: (number | undefined)[];
  /** The number of views that an honest bank entered. */
  views: number;
  /** The key digests (hex) of the records that each bank disclosed, whether to one other bank or to all. */
  readonly disclosed: Set<string>[];
  /** True if a bank disclosed records that it had dealt as slices. */
  hasOpenedSlices: boolean;
  /** The banks from which any honest bank received a message. */
  readonly senders: Set<number>;
  /** The same with those that only Byzantine banks heard. Among many banks, most send only to the leader. */
  readonly allSenders: Set<number>;
  /**
   * The banks from which an honest bank received a message after the first honest bank saw the inputs agreed.
   */
  readonly lateSenders: Set<number>;
  /** The dealers whose payloads an honest bank had to rebuild from slices. */
  readonly rebuilt: Set<number>;
  /** All suspicions, in the order in which they were raised. */
  readonly suspicions: Suspicion[];
  /** All findings of honest leaders that a bank differs on more keys than the manifest allows. */
  readonly tooDifferent: ExcessDifference[];
  /** The number of crashes of honest banks. */
  crashes: number;
  /** The number of crashes that left a partly written entry in the write-ahead log. */
  torn: number;
  /** The number of crashes that lost the whole disk. */
  lost: number;
  /**
   * The banks that learnt from others about epochs sealed while they were down. Banks that lost their disk
   * are not included.
   */
  readonly caughtUp: Set<number>;
  /** Present under the `private` profile. `datasets` then have their OPRF outputs. */
  oprf?: OprfRecord;
  /**
   * The length of the longest chain of statuses and OPRF messages that led an honest bank to begin. `delays`
   * and `sealDelays` count the other messages.
   */
  startDelays: number;
  /** The part of the epoch's traffic that was sent before the first bank began. */
  startTraffic?: Traffic;
}

/** Everything that was recorded about one epoch of a dry run. Arrays are indexed by bank. */
export interface EpochRecord extends Readonly<EpochObservations> {
  /** True if all honest banks sealed. */
  readonly complete: boolean;
  /** The root that each bank sealed, in hex. */
  readonly roots: readonly (string | undefined)[];
  /** Virtual milliseconds from the moment at which the first bank began until all honest banks had sealed. */
  readonly tookMs: number;
  /** The number of slots in which something was proposed. */
  readonly slots: number;
  /** The traffic of this epoch alone, on all channels. */
  readonly traffic: Traffic;
  /** The signatures that each bank made and verified. */
  readonly work: readonly SignatureCounts[];
  /** The evidence that each bank holds. */
  readonly evidence: readonly (readonly Evidence[])[];
  /** The cost of each bank's proofs; zeros if none are required. */
  readonly proofCosts?: readonly ProofCost[];
}

/** Returns whether no bank heard from a bank's core. The baselines assume that it is silent there too. */
export const wasSilent = ({ allSenders }: EpochRecord, bank: number): boolean => !allSenders.has(bank);

/** One bank's suspicion of another. It proves nothing. */
export interface Suspicion {
  /** The index of the bank that suspects. */
  readonly by: number;
  /** The index of the suspect. */
  readonly bank: number;
  /** A description of what the suspect did. */
  readonly reason: string;
}

/**
 * A leader's finding that another bank's records differ from its own on more keys than the manifest allows.
 */
export interface ExcessDifference {
  /** The index of the leader. */
  readonly by: number;
  /** The index of the other bank. */
  readonly bank: number;
  /** A lower bound on the number of differing keys. */
  readonly keys: number;
  /** The number of keys that may differ. */
  readonly limit: number;
}

/**
 * The cost of proofs for one bank in one epoch.
 *
 * @category Reports
 * @experimental
 */
export interface ProofCost {
  /** The number of Groth16 proofs that the bank made, for all drafts. */
  proofs: number;
  /** The size of its last proof message, which every other input receives. */
  bytes: number;
  /** Wall-clock milliseconds spent proving. */
  provingMs: number;
  /**
   * Wall-clock milliseconds spent verifying others' proofs. Each proof is timed once and counted for all its
   * verifiers.
   */
  verifyingMs: number;
}

/** The record of the OPRF evaluations that precede an epoch. */
export interface OprfRecord {
  /** The number of OPRF outputs that each bank lacked. */
  readonly asked: readonly number[];
  /** The number of OPRF outputs that each bank obtained. */
  readonly got: readonly number[];
  /** The number of days for which the epoch waited while banks saved tokens. */
  readonly daysWaited: number;
  /** The honest banks that still lack outputs, and so take no part in the epoch. */
  readonly sittingOut: readonly number[];
  /** The number of crashes of honest banks during the evaluations. */
  readonly crashes: number;
  /** The number of days since the OPRF key was first used. */
  readonly days: number;
  /** The outputs that Byzantine banks obtained under this manifest, for their datasets or as guesses. */
  readonly byzantineOutputs: number;
  /** The most outputs that Byzantine banks could have derived from the evaluations on the wire. */
  readonly guesses: number;
  /** The wrong answers that honest banks have found under this manifest. */
  readonly suspicions: readonly Suspicion[];
}

/** The mutable record of an epoch in progress. */
export interface RunningEpoch extends EpochObservations {
  /** The banks that sealed and have not crashed since. */
  readonly finished: Set<number>;
  /** The names of the slots in which something was proposed. */
  readonly proposals: Set<string>;
  someoneAgreed: boolean;
  readonly proofCosts: readonly ProofCost[];
  /** The banks whose outage has begun in this epoch. */
  readonly stopped: Set<number>;
  /** The traffic before this epoch. */
  readonly before: Traffic;
  readonly workBefore: readonly SignatureCounts[];
}

/**
 * Returns true if a message of this type counts as a message delay. Gossip about faults does not lead to
 * agreement.
 */
export const countsAsDelay = (type: string): boolean => type !== 'evidence' && type !== 'proposal-notice';

/**
 * Records the delivery of a message. `message` is null if the bytes were not decoded, or are no valid
 * message.
 */
export function recordDelivery(
  running: RunningEpoch,
  { from, isToHonest }: { readonly from: number; readonly isToHonest: boolean },
  message: Message | null,
): void {
  running.allSenders.add(from);
  if (isToHonest) running.senders.add(from);
  if (isToHonest && running.someoneAgreed) running.lateSenders.add(from);
  if (message?.type === 'draft') running.proposals.add(slotKey(message.draft.header.slot));
  if (message?.type === 'reproposal' || message?.type === 'proposal') {
    running.proposals.add(slotKey(message.slot));
  }
}

/** Returns the empty record of an epoch that is about to start. */
export function beginRecord(
  begun: Pick<RunningEpoch, 'epoch' | 'datasets' | 'before'> & {
    readonly work: readonly SignatureCounts[];
  },
): RunningEpoch {
  const { datasets, work, ...rest } = begun;
  return {
    ...rest,
    datasets,
    sealed: datasets.map(() => undefined),
    finished: new Set(),
    agreed: datasets.map(() => undefined),
    requests: datasets.map(() => undefined),
    delays: datasets.map(() => undefined),
    sealDelays: datasets.map(() => undefined),
    startDelays: 0,
    views: 0,
    proposals: new Set(),
    disclosed: datasets.map(() => new Set<string>()),
    hasOpenedSlices: false,
    senders: new Set(),
    allSenders: new Set(),
    lateSenders: new Set(),
    someoneAgreed: false,
    rebuilt: new Set(),
    suspicions: [],
    tooDifferent: [],
    crashes: 0,
    torn: 0,
    lost: 0,
    caughtUp: new Set(),
    proofCosts: datasets.map(() => ({ proofs: 0, bytes: 0, provingMs: 0, verifyingMs: 0 })),
    stopped: new Set(),
    workBefore: work.map((each) => ({ ...each })),
  };
}

/**
 * Records an output of a bank.
 * @param from the bank, and the length of the longest chain of messages that has reached it
 */
export function recordOutput(
  running: RunningEpoch,
  { bank, isHonest, delays }: { readonly bank: number; readonly isHonest: boolean; readonly delays: number },
  output: Output,
): void {
  if (output.type === 'view' && isHonest) running.views = Math.max(running.views, output.view + 1);
  if (output.type === 'agreed') {
    running.agreed[bank] = output;
    running.someoneAgreed ||= isHonest;
    running.delays[bank] = delays;
  }
  if (output.type === 'reconcile-by-rules') running.requests[bank] = output.request;
  if (output.type === 'sealed') {
    running.sealed[bank] = output;
    running.sealDelays[bank] ??= delays;
    running.finished.add(bank);
  }
  if (output.type === 'rebuilt' && isHonest) running.rebuilt.add(output.dealer);
  if (output.type === 'suspected') {
    running.suspicions.push({ by: bank, bank: output.bank, reason: output.reason });
  }
  if (output.type === 'too-different' && isHonest) {
    running.tooDifferent.push({ by: bank, bank: output.bank, keys: output.keys, limit: output.limit });
  }
  if (output.type === 'disclosed') running.disclosed[bank]!.add(toHex(output.keyDigest));
  if (output.type === 'disclosed' && output.to === null) running.hasOpenedSlices = true;
}

/** Completes the record of an epoch with the totals at its end. */
export function endRecord(
  running: RunningEpoch,
  end: Pick<EpochRecord, 'complete' | 'tookMs' | 'traffic' | 'work' | 'evidence'>,
): EpochRecord {
  return {
    ...running,
    ...end,
    slots: running.proposals.size,
    roots: running.sealed.map((sealed) => sealed && toHex(resultRootOf(sealed.seal))),
    traffic: trafficBetween(running.before, end.traffic),
    work: end.work.map((work, i) => ({
      signatures: work.signatures - running.workBefore[i]!.signatures,
      verifications: work.verifications - running.workBefore[i]!.verifications,
    })),
  };
}
