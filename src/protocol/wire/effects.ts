import type { ConflictTable } from '../../data/conflict/conflict.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { ChainState } from '../config/chain.js';
import type { Manifest } from '../config/manifest.js';
import type { OverrideSet } from '../config/register.js';
import type { Evidence } from '../evidence/evidence.js';
import type { DraftProposal } from '../proposal/draft.js';
import type { Seal } from '../seal/seal.js';
import type { Slot } from '../signing/slot.js';
import type { ProofAnswer, ProofRequest, ProofStatus } from './proof-messages.js';
import type { CheckpointOffer, HistoryRequestMessage } from './settling-messages.js';

/** What the host feeds a {@link Bank}. The host owns clock, network, disk and randomness; the bank owns none. */
export type Input =
  /** The answer to a `prove` or `verify` output. */
  | ProofAnswer
  /** Begin the next epoch with these records. Ignored while an epoch is under way. */
  | {
      readonly type: 'start';
      readonly dataset: Dataset;
      /** Registers of overrides, of which the bank brings the latest that may hold; after a restart also the one it brought. */
      readonly overrideSets?: readonly OverrideSet[] | undefined;
    }
  /** Bytes that the authenticated link with bank `from` delivered. Anything at all may be in them. */
  | { readonly type: 'message'; readonly from: number; readonly bytes: Uint8Array }
  /** A timer the bank asked for has run out. */
  | { readonly type: 'timer'; readonly id: string }
  /** The answer to a `reconcile` output of this epoch. */
  | { readonly type: 'reconciled'; readonly epoch: number; readonly outcome: Outcome }
  /** Ask the other banks what was sealed while this one was away: for a host that starts. */
  | { readonly type: 'catch-up' }
  /**
   * Sign that this manifest succeeds the one in force from this epoch on, as `reconfigurationStatement` says. The host has
   * found the banks to be at one about it: who signs takes no part in that epoch under the old manifest any more.
   */
  | { readonly type: 'reconfigure'; readonly epoch: number; readonly successor: Manifest }
  /** The answer to a `recall` output: what `historyPageOf` takes of the stored epochs, none when there are none. */
  | {
      readonly type: 'history-response';
      readonly request: HistoryRequest;
      readonly epochs: readonly Uint8Array[];
    }
  /** The answer to a `recall` output for an epoch whose seal the host does not keep. */
  | { readonly type: 'pruned'; readonly request: HistoryRequest; readonly offer: CheckpointOffer };

/** Another bank asks what was sealed from an epoch on. */
export interface HistoryRequest extends HistoryRequestMessage {
  /** Index of the bank that asks: the answer goes to it alone. */
  readonly to: number;
}

/** A message for one bank. */
export interface OutgoingMessage {
  /** Index of the receiver. */
  readonly to: number;
  /** The encoded message. */
  readonly bytes: Uint8Array;
}

/** Sets timer `id` to fire `after` milliseconds from now, replacing an earlier one; `null` cancels it. */
export interface TimerRequest {
  /** Names the timer among those of this bank; comes back in a `timer` input. */
  readonly id: string;
  /** Milliseconds from now, 0 or more; null cancels. */
  readonly after: number | null;
}

/** What happened, for the application above. None of it needs to be done for the protocol except `reconcile`, `prove` and `verify`. */
export type Output =
  /** Only where the manifest requires proofs. */
  | ProofRequest
  /** This bank entered a view. */
  | { readonly type: 'view'; readonly epoch: number; readonly view: number }
  /** The inputs of the epoch are agreed: a commit certificate exists. */
  | {
      readonly type: 'agreed';
      readonly epoch: number;
      readonly slot: Slot;
      readonly value: Uint8Array;
    }
  /** The host owes a `reconciled` input with `reconcileOutcome` (of the data layer) of this request, computed outside `step`. */
  | { readonly type: 'reconcile'; readonly epoch: number; readonly request: ReconcileRequest }
  /**
   * The epoch is over. `outcome` is null for a bank that holds the seal but not the data (it is behind), and `table` too
   * for one that was away and learnt of the seal afterwards. It is a `SealedEpoch`, to be kept for banks that are away.
   */
  | {
      readonly type: 'sealed';
      readonly epoch: number;
      readonly seal: Seal;
      /** The agreed draft, with its salts and the register of overrides: confidential. Left out where the bank was away. */
      readonly draft?: DraftProposal;
      readonly outcome: Outcome | null;
      /** Of each input, where the manifest requires proofs and this bank has the result. */
      readonly proofs?: readonly ProofStatus[];
      readonly table: ConflictTable | null;
      readonly inputs: readonly number[];
    }
  /**
   * Another bank asks for sealed epochs. A host that stores them owes a `recalled` input with those from
   * `request.epoch` on, as encoded by `encodeSealedEpoch`.
   */
  | { readonly type: 'history-request'; readonly request: HistoryRequest }
  /**
   * This bank's own signatures were shown to it that its log does not have: the log is not its own any more, or somebody
   * else signs with its keys. It signs nothing until other banks have told it how far the consortium is.
   */
  | { readonly type: 'amnesia'; readonly epoch: number }
  /** The answer to a `succeed` input: what `assembleReconfiguration` takes of this bank. */
  | {
      readonly type: 'reconfiguration-signed';
      readonly epoch: number;
      readonly signed: { readonly bank: number; readonly signature: Uint8Array };
    }
  /**
   * The others have pruned epoch `since`: this bank goes on at a checkpoint that f + 1 of them name. It gets no `sealed` for the
   * epochs from `since` up to that of `chain`, which is the next to begin.
   */
  | { readonly type: 'skipped'; readonly since: number; readonly chain: ChainState }
  /** Enough banks were heard: this bank follows, but signs nothing, up to and with epoch `through`. */
  | { readonly type: 'recovered'; readonly epoch: number; readonly through: number }
  /** A bank was proven faulty; the proof has been sent to everyone. */
  | { readonly type: 'evidence'; readonly evidence: Evidence }
  /** A raw record left this bank for another, which lacks it and is entitled to it, or for everybody (null): it is disputed. */
  | {
      readonly type: 'disclosed';
      readonly epoch: number;
      readonly to: number | null;
      /** As the bank's data set has it: a tag, where that is tagged. */
      readonly keyDigest: Uint8Array;
    }
  /** A bank did something that no honest one does, and that nobody can prove to others. */
  | {
      readonly type: 'suspected';
      readonly epoch: number;
      readonly bank: number;
      readonly reason: string;
    }
  /**
   * This bank led a view and found that its records and another bank's differ on more keys than the manifest's
   * `maxDifferences` allows: the other is no input of its drafts, and which of the two is as it should be it cannot tell.
   * `keys`: on how many at least, as far as could be seen; `limit`: how many are allowed.
   */
  | {
      readonly type: 'too-different';
      readonly epoch: number;
      readonly view: number;
      readonly bank: number;
      readonly keys: number;
      readonly limit: number;
    }
  /** A message was refused. Says nothing about who is at fault: a link may corrupt, a peer may be slow. */
  | { readonly type: 'refused'; readonly from: number; readonly code: string };

/** The effects of one step, in the order in which a host carries them out. */
export interface StepEffects<O> {
  /** Entries to append to the log, durable before anything of this step is sent. */
  readonly persist: readonly Uint8Array[];
  /** Messages for others. */
  readonly send: readonly OutgoingMessage[];
  /** Timers to set or to cancel. */
  readonly timers: readonly TimerRequest[];
  /** What happened, in order. */
  readonly output: readonly O[];
}

/**
 * What a step asks of its host, in this order: make `persist` durable, then hand `send` to the network, then set
 * `timers`. A signature is in `send` only if its statement is in `persist` of this step or an earlier one; requests, of
 * which a bank may sign as many as it likes, are not logged.
 */
export type Effects = StepEffects<Output>;

/** The output with which a bank reports a sealed epoch. */
export type SealedOutput = Extract<Output, { type: 'sealed' }>;
