import { cpSync, rmSync } from 'node:fs';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { isConcordatError } from '../../../src/crypto/encoding/error.js';
import { decodeFrame, encodeFrame } from '../../../src/node/host/channels.js';
import { RemoteSignerNode } from '../../../src/node/host/remote-signer-node.js';
import type { Signer } from '../../../src/node/host/signer.js';
import { type Envelope, EnvelopeAuthenticator, envelopeCodec } from '../../../src/node/signer/envelopes.js';
import { LocalSigner } from '../../../src/node/signer/local-signer.js';
import type { SignerNotice, SignerOptions } from '../../../src/node/signer/options.js';
import { type FileSystem, nodeFileSystem } from '../../../src/node/storage/file-system.js';
import type { Output, SealedOutput } from '../../../src/protocol/wire/effects.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { Folder } from '../../cli/folder.js';
import type { Fixture } from '../../protocol/fixtures/network.js';

/** What a host sees of what it carries. */
export interface Carried {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array;
  readonly envelope: Envelope;
  /** If it is one of an epoch. */
  readonly message: Message | undefined;
}

/** The code of an error, with what showed a rollback. */
export const codeOf = (error: unknown): string =>
  isConcordatError(error)
    ? [error.code, (error.detail as { by?: string }).by].join(' ').trim()
    : String(error);

/** How a promise ends. */
export const endOf = (promise: Promise<unknown>): Promise<string> => promise.then(() => 'done', codeOf);

/** Signers with real files and their hosts, on a clock that jumps. The test is every host, and the network. */
export class World {
  readonly folder = new Folder();
  readonly signers: LocalSigner[] = [];
  readonly hosts: RemoteSignerNode[] = [];
  readonly carried: Carried[] = [];
  readonly notices: SignerNotice[][] = [[], [], [], []];
  readonly outputs: Output[][] = [[], [], [], []];
  readonly failures: (string | undefined)[] = [];
  passes: (carried: Carried) => boolean = () => true;
  /** In place of `fsync`. */
  onSync: (path: string) => void = () => {};
  readonly #all: Signer[] = [];
  readonly #receivers: ((from: number, bytes: Uint8Array) => void)[] = [];
  readonly #events = new Set<{ at: number; run: () => void }>();
  #now = 0;

  constructor(readonly fixture: Fixture) {}

  /** A signer without a host. */
  async signer(bank: number, options: Partial<SignerOptions> = {}): Promise<LocalSigner> {
    const { manifest, secrets, suite } = this.fixture;
    const fileSystem: FileSystem = {
      ...nodeFileSystem,
      open: async (path, how) => ({
        ...(await nodeFileSystem.open(path, how)),
        sync: async () => this.onSync(path),
      }),
      syncDirectory: async () => {},
    };
    const signer = await LocalSigner.open({
      ...{ manifest, suite, fileSystem, bank: manifest.banks[bank]!.id, secrets: secrets[bank]! },
      directory: this.folder.at(`${bank}`),
      anchor: this.folder.at(`anchor-${bank}`),
      clock: { after: (delay, run) => this.#after(delay, run) },
      onNotice: (notice) => this.notices[bank]!.push(notice),
      ...options,
    });
    this.#all.push(signer);
    return signer;
  }

  /** Starts a bank, after stopping it if it runs. */
  async open(bank: number, options: Partial<SignerOptions> = {}): Promise<void> {
    await this.signers[bank]?.close();
    this.signers[bank] = await this.signer(bank, options);
    await this.host(bank, this.signers[bank]);
  }

  async openAll(options: Partial<SignerOptions> = {}, banks = [0, 1, 2, 3]): Promise<void> {
    for (const bank of banks) await this.open(bank, { record: 'new', ...options });
    await this.run(100);
  }

  async host(from: number, signer: Signer): Promise<void> {
    this.failures[from] = undefined;
    const send = (to: number, frame: Uint8Array): void => {
      const bytes = decodeFrame(frame).message;
      const envelope = decode(envelopeCodec, bytes.subarray(16));
      const isOfEpoch = envelope.type === 'message' && envelope.service === 'epochs';
      const carried = {
        from,
        to,
        bytes,
        envelope,
        message: isOfEpoch ? this.fixture.decode(decodeFrame(envelope.bytes).message) : undefined,
      };
      this.carried.push(carried);
      if (this.passes(carried)) this.#after(10, () => this.#receivers[to]?.(from, bytes));
    };
    const start = (receive: (from: number, bytes: Uint8Array) => void): void => {
      this.#receivers[from] = (sender, bytes) => receive(sender, encodeFrame('signer', bytes));
    };
    this.hosts[from] = await RemoteSignerNode.open({
      manifest: this.fixture.manifest,
      directory: this.folder.at(`host-${from}`),
      signer,
      transport: { start, send, stop: () => {} },
      onOutput: (output) => this.outputs[from]!.push(output),
      onFailure: (failure) => {
        this.failures[from] = codeOf(failure);
      },
    });
  }

  /** Carries messages and lets time pass no faster than it does: for a signer in another process. */
  async carryUntil(holds: () => boolean): Promise<void> {
    while (!holds()) await setTimeout(20).then(() => this.run(10));
  }

  async run(milliseconds: number, until = (): boolean => false): Promise<void> {
    for (const end = this.#now + milliseconds; ; ) {
      for (let quiet = 0; quiet < 2; quiet++) {
        await Promise.all(this.signers.map((signer) => signer.settled()));
        await setImmediate();
      }
      if (until() || this.#now === end) return;
      this.#now = Math.min(end, ...[...this.#events].map(({ at }) => at));
      for (const event of [...this.#events])
        if (event.at <= this.#now && this.#events.delete(event)) event.run();
    }
  }

  /** Lets time pass until a promise has ended. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let isOver = false;
    void endOf(promise).then(() => {
      isOver = true;
    });
    await this.run(100_000, () => isOver);
    if (!isOver) throw new Error('it never ended');
    return promise;
  }

  begin(datasets = this.fixture.datasets): void {
    for (const [bank, host] of this.hosts.entries()) void endOf(host.reconcile(datasets[bank]!));
  }

  epoch(): Promise<SealedOutput[]> {
    return this.until(
      Promise.all(this.hosts.map((host, bank) => host.reconcile(this.fixture.datasets[bank]!))),
    );
  }

  /** Messages of epochs that a bank's signer has let out. */
  said(bank: number, since = 0): Message[] {
    return this.carried
      .slice(since)
      .flatMap(({ from, message }) => (from === bank && message ? [message] : []));
  }

  /** An accomplice of the host, with all its own keys, says something. */
  accomplice(from: number, to: number, what: Envelope | { readonly message: Message }): void {
    const envelopes = new EnvelopeAuthenticator(this.fixture.manifest, from, this.fixture.secrets[from]!);
    const stamp = envelopes.stamp(0, new Uint8Array(16));
    const envelope: Envelope =
      'type' in what
        ? what
        : {
            type: 'message',
            stamp,
            service: 'epochs',
            bytes: encodeFrame('epochs', this.fixture.encode(what.message)),
          };
    this.#receivers[to]!(from, envelopes.seal(to, envelope));
  }

  /** Replaces one folder by a copy of another, without locks. */
  copy(from: string, to: string): void {
    this.wipe(to);
    cpSync(this.folder.at(from), this.folder.at(to), {
      recursive: true,
      filter: (path) => !path.endsWith('lock'),
    });
  }

  wipe(name: string): void {
    rmSync(this.folder.at(name), { recursive: true, force: true });
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#all.map((signer) => signer.close()));
    this.folder.remove();
  }

  #after(delay: number, run: () => void): () => void {
    const event = { at: this.#now + delay, run };
    this.#events.add(event);
    return () => void this.#events.delete(event);
  }
}

/** Runs something in a world of its own. */
export async function inWorld<T>(fixture: Fixture, action: (world: World) => Promise<T>): Promise<T> {
  const world = new World(fixture);
  return action(world).finally(() => world.close());
}
