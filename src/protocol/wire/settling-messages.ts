import type { Slice } from '../../crypto/slices/slices.js';
import type { Totals } from '../../data/outcome/outcome.js';
import type { ChainState } from '../config/chain.js';
import type { QuorumCertificate } from '../consensus/certificate.js';
import type { SlicesHeaderPart } from '../dispersal/slice-header.js';
import type { Evidence } from '../evidence/evidence.js';
import type { ProposalContents } from '../proposal/draft.js';
import type { Seal } from '../seal/seal.js';

/** Asks for a draft, or for the seal of the epoch. */
export interface WantMessage {
  /** The epoch it is about. */
  readonly epoch: number;
  /** The value whose draft is wanted; null asks for the seal. */
  readonly value: Uint8Array | null;
  /** The sender's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A slices header of a dealer, as far as the draft does not give it. */
export interface SignedDispersal {
  /** Index of the bank that deals. */
  readonly dealer: number;
  /** Its header without what the draft says, and its signature. */
  readonly part: SlicesHeaderPart;
}

/** Answers {@link WantMessage}; checked against the value, so unsigned. */
export interface DraftCopyMessage {
  /** What is behind the value that was asked for. */
  readonly contents: ProposalContents;
  /** The headers of W that the sender has. */
  readonly dispersals: readonly SignedDispersal[];
}

/** Asks for the raw records of settled keys that the sender lacks. */
export interface FetchMessage {
  /** The epoch that was agreed on. */
  readonly epoch: number;
  /** The agreed value, 32 bytes. */
  readonly value: Uint8Array;
  /** Key ids under the agreed draft's key. */
  readonly ids: readonly Uint8Array[];
  /** The sender's Ed25519 signature over the request, 64 bytes: who asks is entitled, or not, by name. */
  readonly signature: Uint8Array;
}

/** Sent unasked on the decision, or answers {@link FetchMessage}; each record is checked against the table, so unsigned. */
export interface RecordsMessage {
  /** The epoch that was agreed on. */
  readonly epoch: number;
  /** Key id (8 bytes) and canonical bytes of each record that the sender gives. */
  readonly records: readonly { readonly id: Uint8Array; readonly record: Uint8Array }[];
}

/** Gives back slices of W. Carries the commit certificate: before it, nobody gives anything back. */
export interface ReleaseMessage {
  /** The commit certificate of the value under which they were dealt. */
  readonly certificate: QuorumCertificate;
  /** The sender's slice of each dealer in W that dealt a payload, by dealer index. */
  readonly slices: readonly { readonly dealer: number; readonly slice: Slice }[];
  /** The sender's share of the summed statistics: it and f more give the totals. */
  readonly share: readonly bigint[] | null;
}

/** Asks a bank to release its slices once more. */
export interface ReleaseRequestMessage {
  /** The epoch that was agreed on. */
  readonly epoch: number;
  /** The agreed value, 32 bytes. */
  readonly value: Uint8Array;
  /** The sender's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/** A bank that was left out asks for symbols of the sketch of the records under U. */
export interface CommonSketchRequestMessage {
  /** The epoch that was agreed on. */
  readonly epoch: number;
  /** The agreed value, 32 bytes. */
  readonly value: Uint8Array;
  /** Number of the first symbol asked for, from 0. */
  readonly from: number;
  /** How many symbols are asked for. */
  readonly count: number;
  /** The sender's Ed25519 signature over the request, 64 bytes. */
  readonly signature: Uint8Array;
}

/** Answers {@link CommonSketchRequestMessage}; what comes of it is checked against U, so unsigned. */
export interface CommonSketchMessage {
  /** As in the request. */
  readonly epoch: number;
  /** As in the request, 32 bytes. */
  readonly value: Uint8Array;
  /** Number of the first symbol, as in the request. */
  readonly from: number;
  /** Whether all records under U are listed, since that takes fewer bytes than the symbols asked for. */
  readonly listed: boolean;
  /** The symbols' bytes, one after the other; or key id and version digest of every record, 24 bytes each. */
  readonly symbols: Uint8Array;
}

/** An executor's vote for the result. */
export interface ResultMessage {
  /** The epoch of the result. */
  readonly epoch: number;
  /** The agreed value that the result is of, 32 bytes. */
  readonly value: Uint8Array;
  /** Merkle root of the result, 32 bytes. */
  readonly root: Uint8Array;
  /** How many keys fell into which class. */
  readonly totals: Totals;
  /** For each input, how many versions it claimed that were to be opened and never were. */
  readonly unopened: readonly number[];
  /** The executor's BLS signature over all of these, 96 bytes. */
  readonly signature: Uint8Array;
}

/** The end of an epoch. */
export interface SealMessage {
  /** It proves itself, so the message is unsigned. */
  readonly seal: Seal;
}

/** A proof of fault, sent to everyone by whoever finds it. */
export interface EvidenceMessage {
  /** It proves itself, so the message is unsigned. */
  readonly evidence: Evidence;
}

/** Asks what was sealed from an epoch on. */
export interface HistoryRequestMessage {
  /** The first epoch that the sender does not know to be sealed. */
  readonly epoch: number;
  /** Chosen by the sender's host at random, 16 bytes: the answer repeats it. */
  readonly incarnation: Uint8Array;
}

/** Answers {@link HistoryRequestMessage}; every sealed epoch proves itself, so unsigned. */
export interface HistoryResponseMessage {
  /** As in the request. */
  readonly epoch: number;
  /** As in the request, 16 bytes. */
  readonly incarnation: Uint8Array;
  /** Encoded `SealedEpoch`s, from `epoch` on and one after the other; none when the sender knows of none. */
  readonly epochs: readonly Uint8Array[];
}

/** What a host has in the place of sealed epochs that it does not keep. */
export interface CheckpointOffer {
  /** The epoch from which on it has all seals that it knows of. */
  readonly first: number;
  /** States of the chain that its bank has been in: see `checkpointsAt`. */
  readonly checkpoints: readonly ChainState[];
}

/** Answers a {@link HistoryRequestMessage}, which it repeats, for an epoch that was pruned. Proves nothing: f + 1 banks must say the same. */
export interface PrunedMessage extends HistoryRequestMessage, CheckpointOffer {}

/** A seal without evidence, for a bank whose result vote is in it: all the rest that bank has signed itself. */
export interface CompactSealMessage {
  /** The seal's commit certificate. */
  readonly certificate: QuorumCertificate;
  /** Who signed the result, ascending. */
  readonly executors: readonly number[];
  /** Their aggregate BLS signature, 96 bytes. */
  readonly signature: Uint8Array;
}
