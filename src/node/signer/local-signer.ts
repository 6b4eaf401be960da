/**
 * The signer holds a bank's keys and runs every state machine that signs, so that a compromised host cannot
 * make the bank equivocate. It also detects being restored from an old backup: it stamps its messages with a
 * counter from a durable file, its record, and at startup asks the other signers for the highest stamp that
 * they have seen. The record is confirmed once enough of them have seen nothing later.
 */

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { loadBls } from '../../crypto/bls/load.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { defaultSuite } from '../../protocol/signing/suite.js';
import { nodeClock } from '../host/clock.js';
import { MAX_QUEUED_BYTES, MESSAGE_COST } from '../host/inbox.js';
import { ownIndex } from '../host/own-keys.js';
import { type Signer, type SignerListener, signerError } from '../host/signer.js';
import { nodeFileSystem } from '../storage/file-system.js';
import { fileOperation } from '../storage/log-error.js';
import { nodeProcesses } from '../storage/processes.js';
import { type Envelope, EnvelopeAuthenticator, INCARNATION_BYTES, type Stamp } from './envelopes.js';
import { epochService } from './epoch-service.js';
import { endorseLink } from './link-endorsement.js';
import type { SignerNotice, SignerOptions } from './options.js';
import { rolledBack, SignerRecord } from './record.js';
import type { RunningService, SignerService } from './service.js';

const DAY = 86_400_000;
/** The limit on the total size of pending requests. Each is charged `CALL_COST` on top of its length. */
const MAX_CALL_BYTES = 1 << 29;
const CALL_COST = 1 << 19;
/**
 * The name under which the record stores the number of granted OPRF evaluations; part of the on-disk format.
 * The number is not added to the log's position, because in a sum a newer log could hide rolled-back OPRF
 * counts.
 */
const GRANTED = 'tags-granted';

/**
 * A service's message or event. It is held back until other signers have confirmed that this signer was not
 * rolled back, and its counter is on disk.
 */
interface HeldOutput {
  readonly cost: number;
  readonly release: (listener: SignerListener, stamp: Stamp) => void;
}

/**
 * A {@link Signer} in this process. Passed to a `RemoteSignerNode`, it gives a bank with a local keystore;
 * behind `serveSigner`, it is isolated from the host.
 *
 * To detect a restored backup, the signer keeps a durable counter, its record. A service's messages and
 * events are released only after n − f − 1 other signers have confirmed to this run that they have seen no
 * later count, and after the service's log, the record and the `anchor` copy are durable. The signer stops at
 * the first failure of a file, a service or a PKCS#11 token.
 */
export class LocalSigner implements Signer {
  readonly #incarnation = new Uint8Array(randomBytes(INCARNATION_BYTES));
  /**
   * The record's count at startup. The count is frozen until the record is confirmed, so that repeated
   * restarts cannot advance an old copy.
   */
  readonly #initialCount: number;
  readonly #suite: Suite;
  readonly #envelopes: EnvelopeAuthenticator;
  readonly #services = new Map<string, RunningService>();
  readonly #receivers = new Map<string, (from: number, bytes: Uint8Array) => void>();
  readonly #confirmers = new Set<number>();
  readonly #reportedNotices = new Set<string>();
  /** Requests and timers that wait for confirmation. */
  readonly #waiting = new Set<() => void>();
  #listener: SignerListener | null = null;
  #held: HeldOutput[] = [];
  #heldCost = 0;
  #callCost = 0;
  #writing: Promise<void> = Promise.resolve();
  #isFlushScheduled = false;
  #cancelQuery = (): void => {};
  #failure: unknown = null;
  #closing: Promise<void> | null = null;

  private constructor(
    private readonly options: SignerOptions,
    suite: Suite,
    private readonly index: number,
    private readonly record: SignerRecord,
  ) {
    this.#initialCount = record.count;
    this.#envelopes = new EnvelopeAuthenticator(options.manifest, index, options.secrets);
    // Stops the signer if a PKCS#11 token fails to sign. A state machine would mistake the failure for a bad
    // message, and continue from the middle of a step.
    const sign: Suite['identity']['sign'] = (key, message) => {
      try {
        return suite.identity.sign(key, message);
      } catch (error) {
        this.#stop(error);
        throw error;
      }
    };
    this.#suite = { ...suite, identity: { sign, verify: (...all) => suite.identity.verify(...all) } };
  }

  /**
   * Locks and reads the record, and restores the services.
   * @throws `SignerError`, `NodeError`, `LogError`, or whatever a service throws
   */
  static async open(options: SignerOptions): Promise<LocalSigner> {
    const { manifest, bank, secrets, services = [epochService()], endorsementMs = DAY } = options;
    const names = services.map(({ name }) => name);
    if (names.some((name, i) => !/^[a-z]{1,32}$/.test(name) || names.indexOf(name) < i))
      throw signerError(
        { code: 'SIGNER_OPTION', option: 'services' },
        'each service must have a unique name of lower-case letters',
      );
    if (!Number.isSafeInteger(endorsementMs) || endorsementMs < 1)
      throw signerError(
        { code: 'SIGNER_OPTION', option: 'endorsementMs' },
        'endorsementMs must be a positive integer',
      );
    const suite = options.suite ?? defaultSuite(await loadBls());
    const index = ownIndex(manifest, bank, secrets, suite);
    const signer = new LocalSigner(options, suite, index, await SignerRecord.open(options));
    try {
      for (const service of services) await signer.#start(service);
      signer.#recordPositions();
      await signer.record.save();
      signer.#expectRunning();
      return signer;
    } catch (error) {
      signer.#failure ??= error;
      await signer.close();
      throw error;
    }
  }

  /** Whether n − f − 1 other signers have confirmed that this signer was not restored from an old backup. */
  get confirmed(): boolean {
    const { size, faults } = this.options.manifest;
    return this.#confirmers.size >= size - faults - 1;
  }

  attach(listener: SignerListener | null): void {
    this.#listener = listener;
    if (this.#failure) listener?.failed(this.#failure);
    this.#guard(() => this.#queryPeers());
    void this.#flush();
  }

  deliver(from: number, bytes: Uint8Array): void {
    this.#guard(() => {
      const envelope = this.#envelopes.open(from, bytes);
      if (!envelope) this.#notify({ type: 'forged', from: this.options.manifest.banks[from] ? from : -1 });
      else if (envelope.type === 'ask') this.#reportSeen(from, envelope.incarnation);
      else if (envelope.type === 'seen') this.#onSeen(from, envelope.incarnation, envelope.stamp);
      else {
        this.#onStamp(from, envelope.stamp);
        const receive = this.#receivers.get(envelope.service);
        if (receive) receive(from, envelope.bytes);
        else this.#notify({ type: 'unserved', from });
      }
    });
  }

  async call(name: string, request: Uint8Array): Promise<unknown> {
    this.#expectRunning();
    const service = this.#services.get(name);
    if (!service)
      throw signerError({ code: 'SIGNER_REFUSED', what: 'service' }, 'the signer runs no such service');
    const cost = request.length + CALL_COST;
    if (this.#callCost + cost > MAX_CALL_BYTES)
      throw signerError({ code: 'SIGNER_BUSY' }, 'too many requests are pending');
    this.#callCost += cost;
    try {
      if (!this.confirmed) await new Promise<void>((resolve) => this.#waiting.add(resolve));
      this.#expectRunning();
      const answer = await service.call(request);
      await this.#flush();
      this.#expectRunning();
      return answer;
    } catch (error) {
      throw this.#failure ?? error;
    } finally {
      this.#callCost -= cost;
    }
  }

  async endorse(transport: string, key: Uint8Array): Promise<Uint8Array> {
    this.#expectRunning();
    const { manifest, secrets, endorsementMs = DAY } = this.options;
    const body = { bank: this.index, transport, key, expires: Date.now() + endorsementMs };
    return endorseLink(manifest, body, (digest) =>
      secrets.use('identity', (secret) => this.#suite.identity.sign(secret, digest)),
    );
  }

  /**
   * Waits until every input received so far has been handled, and all releasable output has been released.
   */
  async settled(): Promise<void> {
    for (const service of this.#services.values()) await service.settled();
    await this.#writing;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const isClean = !this.#failure;
    this.#failure ??= signerError({ code: 'SIGNER_CLOSED' }, 'the signer is closed');
    this.#wake();
    await this.#writing;
    const ends = await Promise.allSettled([...this.#services.values()].map((service) => service.close()));
    try {
      if (isClean || this.record.superseded) await this.record.save();
    } finally {
      await this.record.close();
    }
    for (const end of ends) if (end.status === 'rejected') throw end.reason;
  }

  async #start(definition: SignerService): Promise<void> {
    const { name: service } = definition;
    const { manifest, bank, secrets } = this.options;
    const { fileSystem = nodeFileSystem, processes = nodeProcesses } = this.options;
    const directory = join(this.options.directory, service);
    await fileOperation(directory, 'mkdir', () => fileSystem.makeDirectory(directory));
    const recorded = this.record.positions.get(service);
    const running = await definition.open({
      manifest,
      bank,
      secrets,
      fileSystem,
      processes,
      directory,
      clock: { after: (milliseconds, callback) => this.#after(milliseconds, callback) },
      oprf: this.options.oprf,
      index: this.index,
      suite: this.#suite,
      lost: this.record.lost && recorded === undefined,
      transport: {
        start: (receive) => void this.#receivers.set(service, receive),
        stop: () => void this.#receivers.delete(service),
        send: (to, bytes) =>
          this.#hold(bytes.length, (_, stamp) => this.#send(to, { type: 'message', stamp, service, bytes })),
      },
      resume: (position, granted = Number.POSITIVE_INFINITY) => {
        if (granted < (this.record.positions.get(GRANTED) ?? 0)) throw rolledBack('log');
        if (position < (recorded ?? 0)) throw rolledBack('log');
      },
      emit: (event) => this.#hold(0, (listener) => listener.event(service, event)),
      onFailure: (failure) => this.#stop(failure),
    });
    this.#services.set(service, running);
  }

  /**
   * Starts a service's timer, but only once the record is confirmed. Until then the service's messages are
   * held back, so it would time out on banks that never received them.
   */
  #after(milliseconds: number, callback: () => void): () => void {
    const { clock = nodeClock } = this.options;
    let cancel = (): void => void this.#waiting.delete(begin);
    const begin = (): void => {
      if (!this.#failure) cancel = clock.after(milliseconds, callback);
    };
    if (this.confirmed) begin();
    else this.#waiting.add(begin);
    return () => cancel();
  }

  #hold(bytes: number, release: HeldOutput['release']): void {
    if (this.#failure) return;
    this.#held.push({ cost: bytes + MESSAGE_COST, release });
    this.#heldCost += bytes + MESSAGE_COST;
    if (this.confirmed && this.#listener) void this.#flush();
    else
      while (this.#heldCost > MAX_QUEUED_BYTES) {
        this.#heldCost -= this.#held.shift()!.cost;
        this.#notify({ type: 'overflow' });
      }
  }

  /**
   * Saves the record and releases held output; nothing else releases it. Output that arrives during a write
   * shares the next write. Never rejects.
   */
  #flush(): Promise<void> {
    if (this.#isFlushScheduled) return this.#writing;
    this.#isFlushScheduled = true;
    this.#writing = this.#writing.then(() => this.#release()).catch((error) => this.#stop(error));
    return this.#writing;
  }

  async #release(): Promise<void> {
    this.#isFlushScheduled = false;
    if (this.#failure || !this.confirmed) return;
    const held = this.#held;
    this.#held = [];
    this.#heldCost = 0;
    if (this.#recordPositions() || this.record.count === this.#initialCount) {
      this.record.count++;
      await this.record.save();
    }
    const stamp = this.#envelopes.stamp(this.record.count, this.#incarnation);
    for (const { cost, release } of held)
      if (this.#listener && !this.#failure) release(this.#listener, stamp);
      else this.#hold(cost - MESSAGE_COST, release);
  }

  /** Copies each service's position into the record, and returns whether any has changed. */
  #recordPositions(): boolean {
    let grown = false;
    const note = (name: string, position: number): void => {
      grown ||= position !== this.record.positions.get(name);
      this.record.positions.set(name, position);
    };
    for (const [name, service] of this.#services) {
      note(name, service.position());
      if (service.granted) note(GRANTED, service.granted());
    }
    return grown;
  }

  #queryPeers(): void {
    this.#cancelQuery();
    if (this.confirmed || !this.#listener) return;
    const { manifest, clock = nodeClock } = this.options;
    this.#cancelQuery = clock.after(manifest.parameters.delta, () => this.#guard(() => this.#queryPeers()));
    for (const bank of manifest.banks.keys())
      if (bank !== this.index && !this.#confirmers.has(bank))
        this.#send(bank, { type: 'ask', incarnation: this.#incarnation });
  }

  /**
   * Reports the highest stamp seen from a peer. This happens even before confirmation, because all signers
   * may start at once.
   */
  #reportSeen(to: number, incarnation: Uint8Array): void {
    this.#send(to, { type: 'seen', incarnation, stamp: this.record.seen[to] ?? null });
  }

  #onStamp(from: number, stamp: Stamp): void {
    const highest = this.record.seen[from];
    if (!highest || stamp.count > highest.count)
      this.record.seen[from] = {
        count: stamp.count,
        incarnation: stamp.incarnation.slice(),
        mac: stamp.mac.slice(),
      };
    else if (!equalBytes(stamp.incarnation, highest.incarnation)) this.#reportSeen(from, stamp.incarnation);
  }

  #onSeen(from: number, incarnation: Uint8Array, stamp: Stamp | null): void {
    if (!equalBytes(incarnation, this.#incarnation)) return;
    if (stamp && !this.#envelopes.isOwn(stamp)) {
      this.#notify({ type: 'forged', from });
      return;
    }
    if (stamp && stamp.count > this.#initialCount && !equalBytes(stamp.incarnation, this.#incarnation)) {
      this.record.superseded = true;
      throw rolledBack('peer');
    }
    this.#confirmers.add(from);
    if (!this.confirmed) return;
    this.#notify({ type: 'confirmed' });
    this.#wake();
    void this.#flush();
  }

  #wake(): void {
    this.#cancelQuery();
    for (const resume of this.#waiting) resume();
    this.#waiting.clear();
  }

  #send(to: number, envelope: Envelope): void {
    this.#listener?.send(to, this.#envelopes.seal(to, envelope));
  }

  #notify(notice: SignerNotice): void {
    const name = JSON.stringify(notice);
    if (this.#reportedNotices.has(name)) return;
    this.#reportedNotices.add(name);
    this.options.onNotice?.(notice);
  }

  #expectRunning(): void {
    if (this.#failure) throw this.#failure;
  }

  #guard(action: () => void): void {
    try {
      if (!this.#failure) action();
    } catch (error) {
      this.#stop(error);
    }
  }

  #stop(failure: unknown): void {
    if (this.#failure) return;
    this.#failure = failure;
    // A later call of `close` receives any error from closing.
    this.close().catch(() => {});
    this.#listener?.failed(failure);
    this.options.onFailure?.(failure);
  }
}
