import { ELEMENT_LENGTH } from '../../crypto/oprf/ristretto.js';
import { type Batch, blindedCount, type ShareEvaluation } from '../../crypto/oprf/threshold.js';

/** A server's evaluation, and the message in which it signed it. */
export interface SignedShare {
  readonly share: ShareEvaluation;
  readonly message: Uint8Array;
}

/** One batch of a client, from its blinding to its last tag. */
export class PendingBatch {
  /** Inputs. */
  readonly count: number;
  /** Elements. */
  readonly cost: number;
  /** Once it is blinded: its elements, and their id in hexadecimal. */
  request: { readonly blinded: Uint8Array; readonly id: string } | null = null;
  /** Inputs whose tags the host has: the first ones. */
  delivered = 0;
  /** Whether a job for it runs. */
  isWorking = true;
  /** Whether a tick has come since it was blinded. */
  isOverdue = false;
  /** Each server's longest answer. */
  readonly answers = new Map<number, SignedShare>();
  /** Servers that have said that the budget covers no more of it, with the time of their renewal in milliseconds. */
  readonly short = new Map<number, number>();
  /** Servers that were asked since the last tick. */
  readonly asked = new Set<number>();
  /** Its sequence number at each server. */
  readonly sequences = new Map<number, number>();

  constructor(
    readonly batch: Batch,
    readonly wantsTranscript: boolean,
  ) {
    this.count = batch.inputs.length / ELEMENT_LENGTH;
    this.cost = blindedCount(this.count);
  }

  get isDone(): boolean {
    return this.delivered === this.count;
  }

  /** Elements that a server has evaluated. */
  covered(server: number): number {
    return (this.answers.get(server)?.share.evaluated.length ?? 0) / ELEMENT_LENGTH;
  }

  /** The `threshold` longest answers, if each has at least so many elements. */
  quorum(threshold: number, elements: number): SignedShare[] | null {
    const servers = [...this.answers.keys()].filter((server) => this.covered(server) >= elements);
    if (servers.length < threshold) return null;
    servers.sort((a, b) => this.covered(b) - this.covered(a) || a - b);
    return servers.slice(0, threshold).map((server) => this.answers.get(server)!);
  }
}
