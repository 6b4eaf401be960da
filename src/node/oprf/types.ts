import { ConcordatError } from '../../crypto/encoding/error.js';
import type { Dataset } from '../../data/records/dataset.js';
import type { OprfUsage } from '../../protocol/oprf/server.js';

/** What a node needs where the profile is `private`. */
export interface OprfOptions {
  /** The bank's share under this manifest, 32 bytes, which are copied. Null where it is lost: the bank then answers nobody. */
  readonly share: Uint8Array | null;
  /** Has `counts` and `witnesses`. **The same folder under every manifest** of this bank, and not that of a store. */
  readonly directory: string;
  /**
   * That the bank had no share of this key under an earlier manifest, so that there are no counts to be found when this store is
   * first opened. True by default at a founding; under a successor it has to be said if there are none. False takes them for lost.
   * Said wrongly, and with the counts gone, it grants all allowances again.
   */
  readonly isFirstShare?: boolean | undefined;
  /** Most threads for arithmetic; as many as there are cores by default. With 0 it holds up the thread of epochs. */
  readonly threads?: number | undefined;
  /** Milliseconds without a reply after which a server is suspected; 10Δ by default, and then 30 s at least. */
  readonly patienceMs?: number | undefined;
  /** The wall clock by which budgets are renewed, in milliseconds since 1970; `Date.now` by default. */
  readonly now?: (() => number) | undefined;
  /** Hears what happens. One that throws stops the node. */
  readonly onEvent?: (event: OprfEvent) => void;
}

/** What happened to tags. Banks are named by their indices. */
export type OprfEvent =
  /** So many of the tags that a book lacked are bought and on disk. */
  | { readonly type: 'progress'; readonly done: number; readonly total: number }
  /** No more tags are to be had for now. The node keeps those that it has, and asks again by itself. */
  | ({ readonly type: 'waiting' } & OprfWait)
  /** A server signed a false answer: for `verifyOprfEvidence`. The node does not keep it. */
  | { readonly type: 'evidence'; readonly server: number; readonly evidence: Uint8Array }
  /** A server has not replied for `patienceMs`, which proves nothing. */
  | { readonly type: 'silent'; readonly server: number }
  /** A message was dropped. */
  | { readonly type: 'refused'; readonly from: number; readonly code: string }
  /** What this server has granted is not known: it grants nothing in this period and the next, and no allowance under this key. */
  | { readonly type: 'counts-lost'; readonly reason: 'missing' | 'damaged' | 'old' | 'log-lost' }
  /** Of the tags on disk only `kept` are of use; the others are bought again. */
  | { readonly type: 'cache-dropped'; readonly reason: 'damaged' | 'other-key'; readonly kept: number };

/** A bank's wait for tags that servers do not grant yet. Times are in milliseconds since 1970, and rest on the servers' word. */
export interface OprfWait {
  /** The number of tags that the dataset still lacks. */
  readonly lacking: number;
  /** The time at which the budget is renewed. Null if servers refuse without saying that it is used up. */
  readonly renewsAt: number | null;
  /** The renewal whose budget covers the last of these tags; null with `renewsAt`. */
  readonly completeAt: number | null;
}

/** How the buying for one book ended. */
export interface OprfEvaluationResult {
  /** `done`: every record has its tags. `superseded`: another book was given. */
  readonly end: 'done' | 'superseded';
  /** Tags that were bought. */
  readonly obtained: number;
}

/** Where a bank stands with tags. It holds no secret. */
export interface OprfStatus {
  /** What this bank's server has granted each bank; nothing without a share. */
  readonly usage: readonly OprfUsage[];
  /** Whether its counts under this key were lost. */
  readonly countsLost: boolean;
  /** Tags that it keeps. */
  readonly cached: number;
  /** Whether it has yet to bring records to an epoch under this key. */
  readonly isFirst: boolean;
  /** What does the arithmetic; null before there was any. */
  readonly backend: string | null;
  /** Threads that were started for it. */
  readonly threads: number;
}

/** A node's tags. Methods reject with {@link OprfHostError}, or with why the node stopped. */
export interface NodeOprf {
  /**
   * Buys the tags that these plain records lack, ahead of their epoch. `reconcile` does it otherwise, and then begins so much later
   * than the other banks. Waits until it has them all: through renewals of the budget, and while more than f servers are silent.
   */
  evaluate(dataset: Dataset): Promise<OprfEvaluationResult>;
  /** For a receipt of absence: what `verifyOprfTranscript` takes, of a plain key digest of 32 bytes. It costs one evaluation. */
  transcript(keyDigest: Uint8Array): Promise<Uint8Array>;
  /** Where the bank stands. */
  status(): Promise<OprfStatus>;
}

/** Why a node does not do what it is asked about tags. Its files throw `LogError`, its machines `OprfProtocolError`. */
export interface OprfHostError {
  /** Options or records do not fit the manifest; what is asked is not to be had now; a thread has died, and the node with it. */
  readonly code: 'OPRF_MISCONFIGURED' | 'OPRF_UNAVAILABLE' | 'OPRF_THREAD_FAILED';
  /** For people. */
  readonly reason: string;
}

/** An error of tags at a host, to be thrown or to reject with. */
export const oprfHostError = (code: OprfHostError['code'], reason: string): ConcordatError<OprfHostError> =>
  new ConcordatError<OprfHostError>({ code, reason }, `tags: ${reason}`);
