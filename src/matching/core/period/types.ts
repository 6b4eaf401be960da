/** The interface between a `MatchingBank` and its host. */

import type { StepEffects } from '../../../consortium/machine/effects.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import type { BankSecrets } from '../../../crypto/keys/keys.js';
import type { OperationInput } from '../../../replication/core/operations/operation.js';
import type { StateReader } from '../../../replication/core/operations/state-machine.js';
import type { CoSignedPair, PairLimits } from '../pair/session.js';
import type { PairInput } from '../types.js';
import type { PeriodSeal } from './seal.js';

/** The options of a `MatchingBank`. */
export interface MatchingBankOptions {
  /** A manifest of at least two banks, whose schema has `matching`. */
  readonly manifest: Manifest;
  readonly suite: Suite;
  /** This bank's index in the manifest. */
  readonly index: number;
  readonly secrets: BankSecrets;
  /**
   * The executed state of this bank's own replica, which runs `periodMachine`. It is read only during a step. It is
   * null if `needsLog` is false.
   */
  readonly log: StateReader | null;
  /** The records that earlier steps persisted, in order. */
  readonly records: readonly Uint8Array[];
  /** The most that this bank offers to a counterparty, or accepts from it. Default: those of the pair protocol. */
  readonly limits?: PairLimits | undefined;
}

/** An event that the host passes to a `MatchingBank`. */
export type MatchingInput =
  /** Starts the bank, once and before any other input. */
  | { readonly type: 'start' }
  /**
   * Asks for a period to start, and gives this bank's rows for it. The period starts once a quorum has asked. The
   * input is ignored unless `period` is `status.period` and the phase is `idle`. The rows are persisted, so the host
   * need not give them again after a restart.
   */
  | {
      readonly type: 'begin';
      readonly period: number;
      /**
       * The input for each counterparty, by name. A member that is left out gets no rows, and names of other parties
       * are ignored. With null, the bank sits the period out, but still counts toward the quorum that starts it.
       */
      readonly pairs: ReadonlyMap<string, PairInput> | null;
    }
  /** Untrusted bytes from the bank with index `from`, over an authenticated and encrypted link. They may be lost or reordered. */
  | { readonly type: 'message'; readonly from: number; readonly bytes: Uint8Array }
  /** A timer has expired. */
  | { readonly type: 'timer'; readonly id: string }
  /** The state of the log may have changed: the replica has executed an entry, or installed a checkpoint. */
  | { readonly type: 'log' }
  /** The host has durably stored the `ended` output of this period. The bank goes on to the next period only then. */
  | { readonly type: 'stored'; readonly period: number };

/** A pair whose result has effect. */
export interface ConfirmedPair extends CoSignedPair {
  /** The index of the other bank. */
  readonly peer: number;
}

/** A pair without a confirmed result. Its rows stay open. */
export interface UnconfirmedPair {
  /** The index of the other bank. */
  readonly peer: number;
  /** The name of the other bank. */
  readonly counterparty: string;
  /**
   * `sat-out` and `counterparty-sat-out`: that bank gave no rows.
   * `incomplete`: the pair had no co-signed result at this bank's cut-off.
   * `not-sealed`: it had one, but the seal lacks a statement of either bank that names it. Any other value is the
   * reason for which the pair protocol failed.
   */
  readonly reason: string;
}

/**
 * The end of a period, as one bank sees it. It is final. One of two parties that misses the other's signature stays
 * in the period until the other shows the result or disowns it.
 */
export interface PeriodEnd {
  readonly period: number;
  /**
   * The period's seal. It is null only if no pair of this bank was confirmed, and either there are two parties or
   * the bank was away for so long that the log has dropped the seal.
   */
  readonly seal: PeriodSeal | null;
  /** Every other bank is in exactly one of the two lists, which are ascending by index. */
  readonly confirmed: readonly ConfirmedPair[];
  readonly unconfirmed: readonly UnconfirmedPair[];
  /** All co-signed results, confirmed or not. Only proofs under the bank's statement may use the unconfirmed ones. */
  readonly completed: readonly CoSignedPair[];
}

/** An event that a `MatchingBank` reports. The host must answer `ended`, and should answer `started`. */
export type MatchingOutput =
  /** The bank has entered a period and waits for `begin`. Periods are numbered from 1. After an absence, some are skipped. */
  | { readonly type: 'idle'; readonly period: number }
  /** At least one honest bank has asked for the period and this one has not. The host may answer with `begin`. */
  | { readonly type: 'invited'; readonly period: number }
  /** The period has started. If the bank has not `begun`, it sits out unless `begin` follows within 60Δ. */
  | { readonly type: 'started'; readonly period: number; readonly begun: boolean }
  /** The period is over. The host stores this and answers `stored`. Until then, it is reported again after each restart. */
  | ({ readonly type: 'ended' } & PeriodEnd)
  /** A peer's message was malformed. */
  | { readonly type: 'refused'; readonly from: number; readonly code: string };

/** The effects of one step. The host makes `persist` durable before it carries out any other. */
export interface MatchingEffects extends StepEffects<MatchingOutput> {
  /** Whether `persist` supersedes all earlier records. The host may then replace them atomically, or just append. */
  readonly supersedes: boolean;
  /**
   * Operations to submit to the log in this bank's name. The host keeps trying while it runs, as the log's client
   * does, and ignores their outcomes. The bank submits them again after a restart, and duplicates are harmless.
   */
  readonly submit: readonly OperationInput[];
}

/** A bank's current position. */
export interface MatchingStatus {
  readonly period: number;
  /**
   * `idle`: no `begin` yet. `waiting`: for a quorum to begin. `matching`: the pairs run. `sealing`: this bank's
   * cut-off has passed. `ended`: the bank waits for `stored`.
   */
  readonly phase: 'idle' | 'waiting' | 'matching' | 'sealing' | 'ended';
  /** The indexes of the banks that are known to have begun the period, this one included. */
  readonly ready: readonly number[];
  /** The indexes of the banks with which this one has a co-signed result. */
  readonly completed: readonly number[];
}

/** The reasons why a bank or the log cannot run. */
export type PeriodError =
  /** The manifest has no matching rules or only one bank, or the log is missing. */
  | { readonly code: 'MATCHING_SETUP'; readonly reason: string }
  /** The records or the log's state were written under another manifest. Matching does not support successor manifests. */
  | { readonly code: 'MATCHING_MANIFEST_CHANGED' }
  /** The log or the other party shows an act of this bank that its records lack, so it could offer matched rows again. */
  | { readonly code: 'MATCHING_RECORDS_LOST'; readonly period: number };
