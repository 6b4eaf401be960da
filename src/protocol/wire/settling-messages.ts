import type { Slice } from '../../crypto/slices/slices.js';
import type { Totals } from '../../data/outcome/outcome.js';
import type { ChainState } from '../config/chain.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import type { SlicesHeaderPart } from '../dispersal/slice-header.js';
import type { Evidence } from '../evidence/evidence.js';
import type { ProposalContents } from '../proposal/draft.js';
import type { Seal } from '../seal/seal.js';

/** Requests a draft, or the seal of the epoch. */
export interface WantMessage {
  /** The epoch of the draft or the seal. */
  readonly epoch: number;
  /** The value whose draft is requested; null requests the seal. */
  readonly value: Uint8Array | null;
  /** The sender's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A dealer's signed slices header, without the fields that follow from the draft. */
export interface SignedDispersal {
  /** The index of the dealer. */
  readonly dealer: number;
  /** The remaining fields of the header, and the dealer's signature. */
  readonly part: SlicesHeaderPart;
}

/** Answers a {@link WantMessage}. It is unsigned, because the receiver checks it against the value. */
export interface DraftCopyMessage {
  /** The draft and the agreed slices that hash to the requested value. */
  readonly contents: ProposalContents;
  /** The headers of the agreed slices, as far as the sender has them. */
  readonly dispersals: readonly SignedDispersal[];
}

/** Requests the raw records of settled keys that the sender lacks. */
export interface FetchMessage {
  /** The decided epoch. */
  readonly epoch: number;
  /** The agreed value, 32 bytes. */
  readonly value: Uint8Array;
  /** The ids of the keys, under the sketch key of the agreed draft. */
  readonly ids: readonly Uint8Array[];
  /**
   * The sender's Ed25519 signature over the request, 64 bytes. The right to a record depends on who requests
   * it.
   */
  readonly signature: Uint8Array;
}

/**
 * Raw records, pushed after the decision or in answer to a {@link FetchMessage}. It is unsigned, because the
 * receiver checks each record against the agreed draft.
 */
export interface RecordsMessage {
  /** The decided epoch. */
  readonly epoch: number;
  /** The key id (8 bytes) and the canonical bytes of each record. */
  readonly records: readonly { readonly id: Uint8Array; readonly record: Uint8Array }[];
}

/**
 * Releases the sender's share of the agreed slices. No bank releases anything before it has the commit
 * certificate.
 */
export interface ReleaseMessage {
  /** The commit certificate of the value that names these slices. */
  readonly certificate: QuorumCertificate;
  /** The sender's slice from each agreed dealer that dispersed a payload, by dealer index. */
  readonly slices: readonly { readonly dealer: number; readonly slice: Slice }[];
  /** The sender's share of the summed statistics. Any f + 1 shares give the totals. */
  readonly share: readonly bigint[] | null;
}

/** Asks a bank to send its release again. */
export interface ReleaseRequestMessage {
  /** The decided epoch. */
  readonly epoch: number;
  /** The agreed value, 32 bytes. */
  readonly value: Uint8Array;
  /** The sender's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Requests symbols of the sketch of the common records, for a bank that was left out of the agreed draft. */
export interface CommonSketchRequestMessage {
  /** The decided epoch. */
  readonly epoch: number;
  /** The agreed value, 32 bytes. */
  readonly value: Uint8Array;
  /** The index of the first requested symbol, from 0. */
  readonly from: number;
  /** The number of requested symbols. */
  readonly count: number;
  /** The sender's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/**
 * Answers a {@link CommonSketchRequestMessage}. It is unsigned, because the receiver checks what it decodes
 * against the draft's common root.
 */
export interface CommonSketchMessage {
  /** The epoch of the request. */
  readonly epoch: number;
  /** The value of the request, 32 bytes. */
  readonly value: Uint8Array;
  /** The index of the first symbol, as requested. */
  readonly from: number;
  /**
   * Whether the message lists all common records, which it does if that takes fewer bytes than the requested
   * symbols.
   */
  readonly listed: boolean;
  /**
   * The concatenated symbols or, if `listed`, the key id and version digest of every record, 24 bytes each.
   */
  readonly symbols: Uint8Array;
}

/** An executor's vote for the result. */
export interface ResultMessage {
  /** The epoch of the result. */
  readonly epoch: number;
  /** The agreed value from which the result was computed, 32 bytes. */
  readonly value: Uint8Array;
  /** The Merkle root of the result, 32 bytes. */
  readonly root: Uint8Array;
  /** The number of keys in each class. */
  readonly totals: Totals;
  /** The number of versions that each input claimed and had to open, but never did. */
  readonly unopened: readonly number[];
  /** The executor's BLS signature over all of these, 96 bytes. */
  readonly signature: Uint8Array;
}

/** Carries the seal that ends an epoch. */
export interface SealMessage {
  /** The seal. It can be verified on its own, so the message is unsigned. */
  readonly seal: Seal;
}

/** Carries evidence of a fault. */
export interface EvidenceMessage {
  /** The evidence. It can be verified on its own, so the message is unsigned. */
  readonly evidence: Evidence;
}

/** Requests the sealed epochs from a given one on. */
export interface HistoryRequestMessage {
  /** The first epoch that the sender does not know to be sealed. */
  readonly epoch: number;
  /** A random nonce of 16 bytes from the sender's host. The response repeats it. */
  readonly incarnation: Uint8Array;
}

/**
 * Answers a {@link HistoryRequestMessage}. It is unsigned, because every sealed epoch can be verified on its
 * own.
 */
export interface HistoryResponseMessage {
  /** The epoch of the request. */
  readonly epoch: number;
  /** The nonce of the request, 16 bytes. */
  readonly incarnation: Uint8Array;
  /** Consecutive encoded `SealedEpoch`s from `epoch` on; empty if the sender has none. */
  readonly epochs: readonly Uint8Array[];
}

/** The checkpoints that a host offers in place of sealed epochs that it has pruned. */
export interface CheckpointOffer {
  /** The first epoch from which the host has all seals that it knows of. */
  readonly first: number;
  /** Chain states that the host's bank has been in: see `checkpointsAt`. */
  readonly checkpoints: readonly ChainState[];
}

/**
 * Answers a {@link HistoryRequestMessage} for a pruned epoch, and repeats its fields. It cannot be verified,
 * so f + 1 banks must report the same checkpoint.
 */
export interface PrunedMessage extends HistoryRequestMessage, CheckpointOffer {}

/**
 * A seal without evidence, shortened for one of its signers, who can fill in the rest from its own result
 * vote.
 */
export interface CompactSealMessage {
  /** The seal's commit certificate. */
  readonly certificate: QuorumCertificate;
  /** The indices of the banks that signed the result, ascending. */
  readonly executors: readonly number[];
  /** Their aggregate BLS signature, 96 bytes. */
  readonly signature: Uint8Array;
}
