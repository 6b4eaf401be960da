import { toHex } from '../../crypto/encoding/bytes.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { OprfRecord } from '../../report/model/oprf-report.js';
import type { ProofCost } from '../../report/model/proofs-report.js';
import type { Evidence } from '../evidence/evidence.js';
import type { Output } from '../wire/effects.js';
import type { SignatureCounts } from './memoised-suite.js';
import { type Traffic, trafficBetween } from './traffic.js';

/** What an epoch of a simulation left behind. */
export interface EpochRecord {
  /** The epoch's number, from 0. */
  readonly epoch: number;
  /** Whether all honest banks sealed. */
  readonly complete: boolean;
  /** Each bank's records as it committed to them. */
  readonly datasets: readonly Dataset[];
  /** What each bank sealed, by index; undefined where it did not. */
  readonly sealed: readonly (Extract<Output, { type: 'sealed' }> | undefined)[];
  /** Root (hex) of what each bank sealed. */
  readonly roots: readonly (string | undefined)[];
  /** What each bank reported when its inputs were agreed, by index; undefined where it did not. */
  readonly agreed: readonly (Extract<Output, { type: 'agreed' }> | undefined)[];
  /** What each bank was to compute its result from, by index; undefined where it did not get there. */
  readonly requests: readonly (ReconcileRequest | undefined)[];
  /** Message delays of the longest chain that led each bank to its commit certificate. */
  readonly delays: readonly (number | undefined)[];
  /** The same to where each bank first reported the epoch sealed. */
  readonly sealDelays: readonly (number | undefined)[];
  /** Simulated milliseconds until all honest banks had sealed. */
  readonly tookMs: number;
  /** Views that an honest bank entered. */
  readonly views: number;
  /** Slots in which something was proposed. */
  readonly slots: number;
  /** Of this epoch alone. */
  readonly traffic: Traffic;
  /** Signatures and checks of each bank, by index. */
  readonly work: readonly SignatureCounts[];
  /** Records that left their bank, for one other or, disputed, for all: for each bank, key digests (hex). */
  readonly disclosed: readonly ReadonlySet<string>[];
  /** Banks of which any honest bank heard anything in this epoch. */
  readonly senders: ReadonlySet<number>;
  /** Those of which one heard something after the first honest bank saw the inputs agreed. */
  readonly lateSenders: ReadonlySet<number>;
  /** Evidence held by each bank. */
  readonly evidence: readonly (readonly Evidence[])[];
  /** What banks held against others and cannot prove, in the order in which it came up. */
  readonly suspicions: readonly Suspicion[];
  /** Pairs of banks that differ on more keys than they may, as honest leaders found. */
  readonly tooDifferent: readonly ExcessDifference[];
  /** Crashes and restarts of honest banks. */
  readonly crashes: number;
  /** How many of them tore an entry of the log. */
  readonly torn: number;
  /** How many of them lost the whole disk. */
  readonly lost: number;
  /** Banks that learnt from others of epochs that were sealed while they were away; of those whose disk is there. */
  readonly caughtUp: ReadonlySet<number>;
  /** By bank; zeros where no proofs are required. */
  readonly proofCosts?: readonly ProofCost[];
  /** Under the private profile; `datasets` are then tagged. */
  readonly oprf?: OprfRecord;
}

/** A bank's suspicion of another. It proves nothing. */
export interface Suspicion {
  /** Index of the bank that suspects. */
  readonly by: number;
  /** Index of the bank that is suspected. */
  readonly bank: number;
  /** What it did, in words. */
  readonly reason: string;
}

/** A leader's finding that another bank's records and its own differ on more keys than they may. */
export interface ExcessDifference {
  /** Index of the leader. */
  readonly by: number;
  /** Index of the other bank. */
  readonly bank: number;
  /** On how many keys they differ at least. */
  readonly keys: number;
  /** On how many they may. */
  readonly limit: number;
}

/** An epoch that is going on. */
export interface RunningEpoch {
  readonly epoch: number;
  readonly datasets: readonly Dataset[];
  readonly sealed: (Extract<Output, { type: 'sealed' }> | undefined)[];
  /** Banks that sealed and have not crashed since. */
  readonly finished: Set<number>;
  readonly agreed: (Extract<Output, { type: 'agreed' }> | undefined)[];
  readonly requests: (ReconcileRequest | undefined)[];
  readonly delays: (number | undefined)[];
  readonly sealDelays: (number | undefined)[];
  views: number;
  readonly proposals: Set<string>;
  readonly disclosed: Set<string>[];
  readonly senders: Set<number>;
  readonly lateSenders: Set<number>;
  someoneAgreed: boolean;
  readonly suspicions: Suspicion[];
  readonly tooDifferent: ExcessDifference[];
  crashes: number;
  torn: number;
  lost: number;
  readonly caughtUp: Set<number>;
  readonly proofCosts: readonly ProofCost[];
  readonly oprf?: OprfRecord;
  /** Banks whose outage has begun in this epoch. */
  readonly stopped: Set<number>;
  /** What had been sent, and done by each bank, before it began. */
  readonly before: Traffic | null;
  readonly workBefore: readonly SignatureCounts[];
}

/** Nothing of an epoch has happened yet. */
export function beginRecord(
  begun: Pick<RunningEpoch, 'epoch' | 'datasets' | 'before' | 'oprf'> & {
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
    views: 0,
    proposals: new Set(),
    disclosed: datasets.map(() => new Set<string>()),
    senders: new Set(),
    lateSenders: new Set(),
    someoneAgreed: false,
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
 * Notes what a bank reported of the epoch that is going on.
 * @param from which bank, and how many message delays had led it there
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
  if (output.type === 'reconcile') running.requests[bank] = output.request;
  if (output.type === 'sealed') {
    running.sealed[bank] = output;
    running.sealDelays[bank] ??= delays;
    running.finished.add(bank);
  }
  if (output.type === 'suspected')
    running.suspicions.push({ by: bank, bank: output.bank, reason: output.reason });
  if (output.type === 'too-different' && isHonest)
    running.tooDifferent.push({ by: bank, bank: output.bank, keys: output.keys, limit: output.limit });
  if (output.type === 'disclosed') running.disclosed[bank]!.add(toHex(output.keyDigest));
}

/** The record of an epoch, from what is known at its end. */
export function endRecord(
  running: RunningEpoch,
  end: Pick<EpochRecord, 'complete' | 'tookMs' | 'traffic' | 'work' | 'evidence'>,
): EpochRecord {
  return {
    ...running,
    ...end,
    slots: running.proposals.size,
    roots: running.sealed.map((sealed) => sealed && toHex(sealed.seal.root)),
    traffic: running.before ? trafficBetween(running.before, end.traffic) : end.traffic,
    work: end.work.map((work, i) => ({
      signatures: work.signatures - running.workBefore[i]!.signatures,
      verifications: work.verifications - running.workBefore[i]!.verifications,
    })),
  };
}
