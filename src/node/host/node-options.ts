import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Prover } from '../../crypto/proofs/chunk.js';
import type { VerificationKey } from '../../crypto/proofs/groth16.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import type { ReconcileRequest } from '../../data/outcome/request.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Output } from '../../protocol/wire/effects.js';
import type { OprfOptions } from '../oprf/types.js';
import type { StoreOptions } from '../storage/store.js';
import { nodeError } from './node-error.js';
import type { Clock, Transport } from './transport.js';

/** What a {@link Node} runs on. */
export interface NodeOptions extends StoreOptions {
  /** The bank's secret keys; their public halves must stand in the manifest. Never erased by the node. */
  readonly secrets: BankSecrets;
  /** Authenticated links to the other banks. */
  readonly transport: Transport;
  /** What sets timers; that of Node by default. */
  readonly clock?: Clock;
  /** The cryptography it runs on; `defaultSuite` of the fastest BLS backend by default. */
  readonly suite?: Suite;
  /**
   * Needed where the manifest requires proofs: what `openProver` of `concordat/zk` gives for the manifest's keys. When it fails,
   * `onOutput` is told (`refused`, with its code or `NODE_PROVING_FAILED`), and the epoch goes on without this bank's slices.
   */
  readonly prover?: Prover & {
    /** What its proofs verify under. */
    readonly key: VerificationKey;
  };
  /** Needed where the profile is `private`. */
  readonly oprf?: OprfOptions | undefined;
  /** Hears, while this bank proves, how many of the proofs for a draft are done. */
  readonly onProving?: (done: number, total: number) => void;
  /** Computes a result; deterministic, the same at every bank. The built-in rules by default. */
  readonly reconcile?: (request: ReconcileRequest) => Outcome | Promise<Outcome>;
  /** Hears of everything that happened, once it is durable. */
  readonly onOutput?: (output: Output) => void;
  /** Hears, once, that the node has stopped by itself, and why. */
  readonly onFailure?: (failure: unknown) => void;
}

/** Tells the listener. @throws `NODE_LISTENER_FAILED` */
export function emitOutput(options: NodeOptions, event: Output): void {
  try {
    options.onOutput?.(event);
  } catch (cause) {
    const detail = { code: 'NODE_LISTENER_FAILED', output: event.type } as const;
    throw nodeError(detail, `the listener failed at "${event.type}"`, cause);
  }
}
