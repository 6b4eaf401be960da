/**
 * A replica's way from one manifest to the next, by stop-and-restart reconfiguration (Lamport, Malkhi and
 * Zhou, "Reconfiguring a State Machine", 2010). A quorum of consents closes the log, the engine certifies a
 * final checkpoint, and a fresh engine continues from it under the successor. This file checks a successor,
 * keeps the final checkpoints, and exchanges them over the successor's links. The argument is in
 * docs/explanation/replication-security.md.
 */

import { blockingSetSize } from '../../../../consortium/manifest/quorum.js';
import { concatBytes, equalBytes, equalOrAbsent, toHex } from '../../../../crypto/encoding/bytes.js';
import { decode, encode, list, nullable, struct } from '../../../../crypto/encoding/encoding.js';
import { ConcordatError, unlessRefused } from '../../../../errors/error.js';
import { type EngineFactory, peersOf } from '../engine/engine.js';
import { ResendBackoff } from '../engine/resend-backoff.js';
import {
  areFinalCheckpoints,
  consentOperation,
  isKnownManifest,
  type LogConfiguration,
} from '../operations/configuration.js';
import type { Operation } from '../operations/operation.js';
import type { ReplicaSetup } from '../setup.js';
import { type AuditAnchor, anchorCodec } from '../state/layout.js';
import { decodeFromStore, throwStoreForeign } from '../state/store.js';

/** The reason why a replica does not move to a successor. */
export type LogReconfigurationError =
  /** The successor, or this bank's setup under it, cannot continue the log. No consent was submitted. */
  | { readonly code: 'SUCCESSOR_UNFIT'; readonly reason: string }
  /** A quorum has closed the log for the manifest with this hexadecimal id, or a later call has named it. */
  | { readonly code: 'SUCCESSOR_OTHER'; readonly successor: string };

/** The manifest to which a bank consents. */
export interface Successor extends Pick<LogConfiguration, 'id' | 'banks'> {
  /** The bank's setup under the successor. Without it, the replica stays with the closed log. */
  readonly setup?: Omit<ReplicaSetup, 'engineWork'> | undefined;
}

/** Returns the error for a request that another successor has overtaken. */
export const otherSuccessor = (id: Uint8Array): ConcordatError<LogReconfigurationError> =>
  new ConcordatError(
    { code: 'SUCCESSOR_OTHER', successor: toHex(id) },
    `another manifest, ${toHex(id)}, was chosen as the successor: reconfigure to that one`,
  );

/** Returns the error for a successor that cannot continue the log. */
export const unfitSuccessor = (reason: string): ConcordatError<LogReconfigurationError> =>
  new ConcordatError({ code: 'SUCCESSOR_UNFIT', reason }, `the log cannot move to this manifest: ${reason}`);

/**
 * Returns why a manifest with these banks cannot continue a log, or null. A quorum has the state of the
 * final checkpoint, and one honest member of it must stay, because the successor's replicas get the state
 * from each other.
 */
export function membershipFault(
  banks: readonly string[],
  successorBanks: readonly string[],
  maxByzantine: number,
): string | null {
  const needed = blockingSetSize(banks.length, maxByzantine);
  const staying = banks.filter((bank) => successorBanks.includes(bank)).length;
  if (staying >= needed) return null;
  return `it keeps ${staying} of the ${banks.length} banks, but ${needed} must stay; remove the others in a later change`;
}

/** Returns why a replica must not consent to a successor, or null. */
export function successorFault(
  { configuration, index, engine }: Pick<ReplicaSetup, 'configuration' | 'index' | 'engine'>,
  { id, banks, setup }: Successor,
  maxByzantine: number,
): string | null {
  // Signatures that were made under a manifest would be valid again if it returned.
  if (isKnownManifest(configuration, id)) return 'the log has already run under it';
  if (setup) {
    const idsOf = (all: readonly { readonly id: Uint8Array }[]): string =>
      all.map(({ id }) => toHex(id)).join();
    const next = setup.configuration;
    if (!equalBytes(next.id, id)) return 'the setup is for another manifest';
    if (setup.engine.name !== engine.name) return `the setup must use the engine ${engine.name}`;
    if (banks[setup.index] !== configuration.banks[index]) return 'the setup is for another bank';
    if (idsOf(next.predecessors) !== idsOf([...configuration.predecessors, configuration])) {
      return 'the predecessors of the setup must be all manifests of the log so far, oldest first';
    }
  }
  return membershipFault(configuration.banks, banks, maxByzantine);
}

/** The final checkpoints that a replica keeps in its write-ahead log, beside its engine's entries. */
interface FinalCheckpoints {
  /** Those of the manifests before the one to which the engine's entries belong, oldest first. */
  readonly earlier: readonly AuditAnchor[];
  /** That of the engine's own manifest, once it is stable. */
  readonly own: AuditAnchor | null;
}

/** The most manifests that one log may have had. */
const MAX_MANIFESTS = 4096;
export const anchorsCodec = list(anchorCodec, MAX_MANIFESTS, 'final checkpoints');
export const finalsCodec = struct<FinalCheckpoints>({ earlier: anchorsCodec, own: nullable(anchorCodec) });

/**
 * Reads the final checkpoints from the write-ahead log, and checks that they lead towards the given manifest.
 * @throws `STORE_FOREIGN` or `STORE_CORRUPT`
 */
function readFinals(
  [entry]: readonly Uint8Array[],
  configuration: LogConfiguration | undefined,
): FinalCheckpoints {
  const finals = entry ? decodeFromStore(finalsCodec, 'replica', entry) : { earlier: [], own: null };
  const successors = configuration ? [...configuration.predecessors, configuration].slice(1) : [];
  const known = finals.own && finals.earlier.length < successors.length ? allOf(finals) : finals.earlier;
  for (const [i, { header }] of known.entries()) {
    if (!equalOrAbsent(header.successor, successors[i]?.id ?? null)) {
      throwStoreForeign(`its log has moved on to the manifest ${toHex(header.successor!)}`);
    }
  }
  return finals;
}

/** Returns all final checkpoints that a replica has, oldest first. */
const allOf = ({ earlier, own }: FinalCheckpoints): readonly AuditAnchor[] =>
  own ? [...earlier, own] : earlier;

/**
 * The engine of a replica that waits for the final checkpoint of its predecessor. It takes part in nothing,
 * and preserves the entries of the earlier engine, so that the store can still be opened under that manifest.
 */
export const IDLE_ENGINE: EngineFactory = {
  name: 'idle',
  create: ({ log, applied }) => ({
    maxByzantine: 0,
    timeout: 10 * EXCHANGE_MS,
    status: {
      role: 'electing',
      view: 0,
      leader: null,
      committed: applied,
      stable: 0,
      last: applied,
      accepts: false,
      reported: 0,
      abstains: false,
    },
    step: () => ({ persist: [], send: [], timers: [], output: [] }),
    compact: () => log,
  }),
};

/** The first byte of the frames that exchange final checkpoints. A request has no other bytes. */
const FRAME = Uint8Array.of(2);
/** The time between two requests for final checkpoints, and between two responses to one peer. */
const EXCHANGE_MS = 1000;
export const RECONFIGURATION_TIMER = 'reconfiguration/exchange';

/** A replica's index and manifest. */
interface ReplicaIdentity {
  readonly index: number;
  readonly replicas: number;
  readonly configuration?: LogConfiguration | undefined;
}

/** The actions that a {@link Reconfigurer} asks of its replica. */
interface ReconfigurerEffects {
  /** Sends a frame under the manifest in force. */
  send(to: number, bytes: Uint8Array): void;
  /** Sends a frame under the successor. */
  sendToSuccessor(manifest: Uint8Array, to: number, bytes: Uint8Array): void;
  timer(id: string, after: number): void;
  /** Submits the bank's consent operation. */
  submit(consent: Operation): void;
  /** Returns the index of the latest checkpoint whose state a quorum is known to have. */
  confirmed(): number;
}

/** The verified final checkpoints from which a fresh engine can start. */
export interface Restart {
  readonly earlier: readonly AuditAnchor[];
  /** The successor's setup, or undefined if the replica was waiting to join the manifest in force. */
  readonly setup: Successor['setup'];
}

/**
 * Decides when a replica restarts under another manifest: as soon as it has the final checkpoints that lead
 * there, from its own engine or from a replica of that manifest. The old engine runs until then, because the
 * others may need its votes.
 */
export class Reconfigurer {
  #finals: FinalCheckpoints;
  #successor: Successor | null = null;
  #fetched: Restart | null = null;
  #mustConsent = false;
  #isTimerRunning = false;
  /** The peers whose frame was handled in this period, because both kinds of frame are expensive. */
  readonly #handled = new Set<string>();
  readonly #backoff = new ResendBackoff();

  /**
   * @param entries the durable {@link Reconfigurer.entries}
   * @throws `STORE_FOREIGN` if the log has not led towards this manifest, or `STORE_CORRUPT`
   */
  constructor(
    entries: readonly Uint8Array[],
    private replica: ReplicaIdentity,
    private readonly effects: ReconfigurerEffects,
  ) {
    this.#finals = readFinals(entries, replica.configuration);
  }

  /** The entries that the write-ahead log must hold, in the same write as the engine's. */
  get entries(): readonly Uint8Array[] {
    return allOf(this.#finals).length > 0 ? [encode(finalsCodec, this.#finals)] : [];
  }

  /** The final checkpoints of the manifests before the one under which the engine runs, oldest first. */
  get earlier(): readonly AuditAnchor[] {
    return this.#finals.earlier;
  }

  /**
   * The final checkpoint of the manifest in force, once a quorum has its state. Raft calls a checkpoint
   * stable when one replica has it. If the others then dropped their entries, that replica's loss would end
   * the log.
   */
  get final(): AuditAnchor | null {
    const { own } = this.#finals;
    return own && !this.isJoining && this.effects.confirmed() >= own.header.index ? own : null;
  }

  /** Whether the replica was opened under a manifest whose starting point it does not have yet. */
  get isJoining(): boolean {
    return this.#finals.earlier.length < (this.replica.configuration?.predecessors.length ?? 0);
  }

  /** The manifest to which this bank consents, or null. */
  get successor(): Successor | null {
    return this.#successor;
  }

  /** The restart that is due, or null. */
  get restart(): Restart | null {
    if (this.#fetched) return this.#fetched;
    const own = this.isJoining ? this.#finals.own : this.final;
    const setup = this.isJoining ? undefined : this.#successor?.setup;
    const target = this.isJoining ? this.replica.configuration : setup?.configuration;
    if (!own || !target || !equalBytes(own.header.successor!, target.id)) return null;
    return { earlier: allOf(this.#finals), setup };
  }

  start(): void {
    if (this.isJoining) this.onTimer();
  }

  /** Consents to a successor, which replaces any earlier one. */
  consent(successor: Successor): void {
    this.#successor = successor;
    this.#mustConsent = true;
    if (this.#fetched?.setup) this.#fetched = null;
    this.onTimer();
  }

  /** Stops waiting for the successor. A consent that was submitted remains valid. */
  forgetSuccessor(): void {
    this.#successor = null;
  }

  /** Submits the consent again later, because it was refused, for example by a full queue. */
  onConsentRefused(): void {
    this.#mustConsent = true;
  }

  onFinalStable(own: AuditAnchor): void {
    this.#finals = { earlier: this.#finals.earlier, own };
  }

  onRestarted({ earlier, setup }: Restart): void {
    this.#finals = { earlier, own: null };
    this.#fetched = null;
    if (!setup) return;
    this.replica = setup;
    this.#successor = null;
  }

  /** Begins a new period, and asks for the final checkpoints that are still missing. */
  onTimer(): void {
    const { effects, replica } = this;
    const successor = this.#successor;
    this.#handled.clear();
    this.#backoff.tick();
    this.#isTimerRunning = false;
    if (this.isJoining) for (const peer of peersOf(replica)) effects.send(peer, FRAME);
    if (successor?.setup) {
      for (const peer of peersOf(successor.setup)) effects.sendToSuccessor(successor.id, peer, FRAME);
    }
    if (successor && this.#mustConsent) {
      this.#mustConsent = false;
      effects.submit(consentOperation(replica.configuration!.id, successor.id));
    }
    if (successor || this.isJoining) this.#startTimer();
  }

  /**
   * Handles a frame from a peer, unless it is for the running engine and its log.
   * @param manifest the id of the manifest under which the frame came; by default the one in force
   * @returns whether the frame was handled or dropped
   */
  intercept(from: number, frame: Uint8Array, manifest: Uint8Array | undefined): boolean {
    const { configuration } = this.replica;
    const isInForce = !manifest || equalOrAbsent(manifest, configuration?.id ?? null);
    if (frame[0] !== FRAME[0] || !configuration) return !isInForce || this.isJoining;
    const setup = this.#successor?.setup;
    if (frame.length === FRAME.length) {
      if (isInForce && !this.isJoining && this.#isFirst(`request/${from}`)) this.#answer(from);
    } else if (isInForce) {
      if (this.isJoining && this.#isFirst(`joining/${from}`)) this.#verify(frame, configuration, undefined);
    } else if (setup && equalBytes(manifest, setup.configuration.id) && this.#isFirst(`successor/${from}`)) {
      this.#verify(frame, setup.configuration, setup);
    }
    return true;
  }

  #answer(to: number): void {
    const frame = concatBytes(FRAME, encode(anchorsCodec, this.earlier));
    if (this.#backoff.permits(to, `finals/${this.earlier.length}`, frame.length)) {
      this.effects.send(to, frame);
    }
  }

  #verify(frame: Uint8Array, configuration: LogConfiguration, setup: Successor['setup']): void {
    this.#fetched ??= unlessRefused(() => {
      const earlier = decode(anchorsCodec, frame.subarray(FRAME.length));
      return areFinalCheckpoints(earlier, configuration) ? { earlier, setup } : null;
    });
  }

  #isFirst(key: string): boolean {
    if (this.#handled.has(key)) return false;
    this.#handled.add(key);
    this.#startTimer();
    return true;
  }

  #startTimer(): void {
    if (!this.#isTimerRunning) this.effects.timer(RECONFIGURATION_TIMER, EXCHANGE_MS);
    this.#isTimerRunning = true;
  }
}
