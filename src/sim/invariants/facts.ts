import type { Schema } from '../../data/schema/schema.js';
import type { Profile } from '../../protocol/config/parameters.js';

/** The facts that the checker of the `private` profile's promises needs beside {@link CheckerFacts}. */
export interface PrivacyFacts {
  /** Whether the consortium explicitly chose to open statistics. */
  readonly opensStatistics: boolean;
  /** The bytes of OPRF elements that follow a record on the wire. */
  readonly oprfElementBytes: number;
  /** Derives a view's sketch key from the salt proof in its Open, as every bank can. */
  readonly viewKey: (saltProof: Uint8Array) => Uint8Array;
}

/** What the oracle is told of a consortium. It trusts nothing else. */
export interface CheckerFacts {
  /** Every bank's name, by index. */
  readonly ids: readonly string[];
  /** f, the faults to bear. */
  readonly faults: number;
  /** What the records are; whether absence is a vote stands in it. */
  readonly schema: Schema;
  /** The disclosure rate limit: the most records that one bank may be charged for in an epoch. */
  readonly rateLimit: number;
  /** The privacy profile; `shared` when left out. */
  readonly profile?: Profile;
  /** Where proofs are required, the most rows that a bank proves. */
  readonly provenRows?: number | undefined;
  /** Keys on which a bank may differ from others and still be promised anything; without bound when left out. */
  readonly maxDifferences?: number;
  /** Present if the run is held to the promises of the `private` profile. */
  readonly privacy?: PrivacyFacts | undefined;
  /** Indices of the banks that run the protocol unaltered. */
  readonly honest: readonly number[];
  /** Whether every message arrives within Δ: termination and inclusion are promised only then. */
  readonly timely: boolean;
  /** Tells the time, where how long an epoch takes is to be judged. */
  readonly clock?: {
    /** Δ in milliseconds. */
    readonly deltaMs: number;
    /** The manifest's `provingTime`, which a view with a draft may take once. */
    readonly provingMs?: number;
    /** Milliseconds since the run began. */
    readonly now: () => number;
    /** The longest time that any message has taken so far, in milliseconds. */
    readonly slowestMs: () => number;
  };
  /**
   * Who decides what is in dispute: the schema's own rules, by default; `functions` of the host, whose decisions nobody
   * can explain from the inputs; or a `host` that computes the whole result, which is then not judged.
   */
  readonly decides?: 'schema' | 'functions' | 'host';
}

/** Takes a violation: of which guarantee, and what happened. */
export type Alarm = (guarantee: string, what: string) => void;

/** How the oracle calls a key, by its digest in hex. */
export const nameKey = (key: string): string => `key ${key.slice(0, 8)}`;
