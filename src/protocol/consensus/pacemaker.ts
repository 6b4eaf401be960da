import type { Manifest } from '../config/manifest.js';
import { statementDigest } from '../signing/statement.js';
import type { Suite } from '../signing/suite.js';
import type { Timeout } from './agreement-host.js';
import {
  highestSlot,
  type TimeoutCertificate,
  timeoutStatement,
  type Voters,
  verifyTimeoutCertificate,
} from './certificate.js';

/** Runs out when the leader of the current view has given no sign of life. */
export const NEW_VIEW_TIMER = 'view-life';
/** Runs out when nothing new was proposed in the current view for too long. */
export const PROGRESS_TIMER = 'view';
/** Runs out when the current view has taken too long, whatever was proposed in it. */
export const LIMIT_TIMER = 'view-limit';
/** Runs out when this bank says again which view it gave up on, and what let it into the one it is in. */
export const RESEND_TIMER = 'repeat';
/** The timers that end a view. */
export const VIEW_TIMERS: readonly string[] = [NEW_VIEW_TIMER, PROGRESS_TIMER, LIMIT_TIMER];
/** All timers of agreement. */
export const CONSENSUS_TIMERS: readonly string[] = [...VIEW_TIMERS, RESEND_TIMER];

/** Doublings of the view timers, at most: 2^10 views' worth of waiting heals any partition we can wait for. */
const MAX_DOUBLINGS = 10;

/** How many banks may be faulty, and Δ in milliseconds: what all waits for a view follow from. */
export interface Pace {
  /** f, the faults to bear. */
  readonly faults: number;
  /** Δ in milliseconds. */
  readonly delta: number;
}

/** The pace of a manifest. The time for proofs is no part of Δ: see {@link provingTimeIn}. */
export function paceOf({ faults, parameters }: Manifest): Pace {
  return { faults, delta: parameters.delta };
}

/**
 * Δ as it is reckoned in a view, in milliseconds: as the manifest has it in views 0 to f, one of which has an honest leader,
 * then twice as much each time. All waits in a view are multiples of it, so that however slow the network turned, some view
 * is one in which Δ holds.
 */
export function deltaIn({ faults, delta }: Pace, view: number): number {
  return delta * 2 ** Math.min(Math.max(view - faults, 0), MAX_DOUBLINGS);
}

/** Milliseconds that a view allows for making and verifying proofs. They double from view to view as Δ does. */
export const provingTimeIn = ({ faults, proofs }: Manifest, view: number): number =>
  deltaIn({ faults, delta: proofs?.provingTime ?? 0 }, view);

/**
 * Milliseconds that a bank waits for the Open of a view, its leader's sign of life: for the leader to have entered the view (Δ),
 * to have gone through its records (Δ), and for the Open (Δ).
 */
export const newViewTimeout = (pace: Pace, view: number): number => 3 * deltaIn(pace, view);

/**
 * Milliseconds that a bank waits for the first proposal of a view: for all to have entered it (Δ), the leader's waits for
 * commitments (2 Δ) and for three parts of symbols at most (6 Δ), and the proposal (Δ); or for a leader that has to repeat a
 * value to get it from one of its signers (10 Δ, see `DraftFetcher`).
 */
export const firstProposalTimeout = (pace: Pace, view: number): number => 12 * deltaIn(pace, view);

/**
 * Milliseconds that a bank waits after a proposal for the next one or for the decision: a draft is attested in
 * {@link attestationTimeout}, votes on W are there 6 Δ after it was proposed, and certificates and votes go round in 3 Δ more.
 */
export const slotTimeout = (pace: Pace, view: number): number => 10 * deltaIn(pace, view);

/**
 * Milliseconds that a bank stays in a view, whatever its leader proposes in it: all that an honest leader may need, however
 * many liars there are. All enter (Δ), the leader collects (8 Δ), a draft is refused ({@link OBJECTION_DELAYS}), the next one is
 * attested ({@link attestationTimeout}), W is refused (6 Δ), and proposed again, voted for and certified (3 Δ). The votes of the
 * second phase are cast then, and the leader counts them in the next view, too.
 */
export const viewLimit = (pace: Pace, view: number): number => 28 * deltaIn(pace, view);

/**
 * Milliseconds after which a bank says again which view it gave up on: not doubled, since nobody waits for work to be done.
 * A view that goes well is over by then.
 */
export function resendInterval(delta: number): number {
  return 12 * delta;
}

/**
 * Δ in which a leader hears whom its draft wrongly leaves out: it reaches all (Δ), they show it to those banks and hear their
 * amendments (2 Δ), and refuse (Δ).
 */
export const OBJECTION_DELAYS = 4;

/**
 * Δ in which a leader hears who refuses W for the acknowledgement of an input that it does without: W reaches all (Δ), they
 * wait for that of each such input (4 Δ), once for all W of a draft, and refuse (Δ). What liars show later would have
 * W proposed once more for each of them, and each time cost the view 2 Δ that it has not.
 */
export const REFUSAL_DELAYS = 6;

/**
 * Milliseconds that a leader waits for the attestations of a draft. It reaches all within Δ; a bank may wait 2 Δ for
 * slices, forward the draft to those whose slices it lacks, and wait 2 Δ more; with Δ for the way back.
 *
 * @param delta as it is reckoned in the view
 */
export const attestationTimeout = (delta: number): number => 6 * delta;

/**
 * Counts timeouts and makes timeout certificates. It holds one timeout of each bank, the one for the highest view, so
 * that liars who send a million of them cost no memory.
 */
export class TimeoutCollector {
  readonly #latest = new Map<number, Timeout>();

  constructor(
    private readonly manifest: Voters,
    private readonly suite: Pick<Suite, 'bls'>,
    private readonly epoch: number,
  ) {}

  /** Keeps a bank's timeout if it is for a higher view than its last. The caller has verified its certificate. */
  add(bank: number, timeout: Timeout): void {
    const earlier = this.#latest.get(bank);
    if (!earlier || earlier.view < timeout.view) this.#latest.set(bank, timeout);
  }

  /**
   * The highest view that f + 1 banks have given up on: at least one of them is honest, so it is safe and useful to
   * join them. −1 while there is none.
   */
  get joinable(): number {
    const views = [...this.#latest.values()].map((timeout) => timeout.view).sort((a, b) => b - a);
    return views[this.manifest.faults] ?? -1;
  }

  /** A certificate that a quorum gave up on `view`, null while there is none. Bad signatures are dropped. */
  certify(view: number): TimeoutCertificate | null {
    const { quorum } = this.manifest;
    for (let attempt = 0; attempt < 2; attempt++) {
      const chosen = [...this.#latest]
        .filter(([, timeout]) => timeout.view === view)
        .sort(([a], [b]) => a - b);
      if (chosen.length < quorum) return null;
      const proof = this.#assemble(view, chosen);
      if (proof && verifyTimeoutCertificate(this.manifest, this.suite, proof)) return proof;
      this.#dropBad(chosen);
    }
    return null;
  }

  #assemble(view: number, chosen: readonly (readonly [number, Timeout])[]): TimeoutCertificate | null {
    const highs = chosen.map(([, timeout]) => timeout.certificate?.slot ?? null);
    const highest = highestSlot(highs);
    const holder = chosen[highs.indexOf(highest)]?.[1];
    try {
      return {
        epoch: this.epoch,
        view,
        signers: chosen.map(([bank]) => bank),
        highSlots: highs,
        certificate: highest === null ? null : (holder?.certificate ?? null),
        signature: this.suite.bls.aggregate(chosen.map(([, timeout]) => timeout.signature)),
      };
    } catch {
      return null;
    }
  }

  #dropBad(chosen: readonly (readonly [number, Timeout])[]): void {
    for (const [bank, timeout] of chosen) {
      const statement = timeoutStatement(this.epoch, timeout.view, timeout.certificate?.slot ?? null);
      const digest = statementDigest(this.manifest.consortiumId, statement);
      if (!this.suite.bls.verify(this.manifest.keys[bank]!, digest, timeout.signature))
        this.#latest.delete(bank);
    }
  }
}
