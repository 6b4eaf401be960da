/**
 * Nodes on simulated computers, for tests that watch and alter what the banks send. Signatures are simulated.
 * The file does not need vitest, so mutation tests can use it too.
 */

import type { Manifest } from '../../src/consortium/manifest/manifest.js';
import { decode, encode } from '../../src/crypto/encoding/encoding.js';
import { memoryBases } from '../../src/data/base/base-store.js';
import { changesAgainstBase } from '../../src/data/base/claims.js';
import type { Dataset } from '../../src/data/records/dataset.js';
import { withStateFile } from '../../src/host/storage/state-file.js';
import { type Channel, decodeFrame, encodeFrame } from '../../src/host/transport/channels.js';
import type { BankConfig } from '../../src/node/bank/bank-config.js';
import { coreFactory } from '../../src/node/epochs/node.js';
import type { LogFields } from '../../src/node/service/logger.js';
import { RunStore } from '../../src/node/storage/run-store.js';
import type { Bank } from '../../src/protocol/bank/bank.js';
import type { Output, SealedOutput } from '../../src/protocol/effects/effects.js';
import { statementDetector } from '../../src/protocol/model/evidence/evidence.js';
import { messageCodec } from '../../src/protocol/wire/message-codec.js';
import type { Message } from '../../src/protocol/wire/messages.js';
import {
  Cluster,
  type ClusterOptions,
  type Generation,
  type SimulatedNode,
} from '../../src/testing/cluster.js';
import type { SimulatedProcess } from '../../src/testing/computer.js';
import { type DiskFile, findEntry } from '../../src/testing/disk.js';
import { Random } from '../../src/virtual/random.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';
import { type Fixture, LEDGER, type Packet, sampleDataset } from '../protocol/fixtures/network.js';
import { type Signed, signedIn } from '../protocol/fixtures/signed.js';

export const ALL = [0, 1, 2, 3];
/** Δ, in milliseconds. */
export const DELTA = 200;
/** The folder of the store under the first manifest. */
export const STORE = 'state/from-0';

const POLL_MS = 5;
const PATIENCE_MS = 60_000;
const simulatedSignatures = await loadCryptography();

/** Returns the four banks without some. */
export const allBut = (...banks: number[]): number[] => ALL.filter((bank) => !banks.includes(bank));

/** A frame on its way between two banks. */
export interface Frame {
  readonly from: number;
  readonly to: number;
  readonly channel: Channel | null;
  readonly message: Uint8Array;
}

interface Options {
  readonly size?: number;
  readonly terms?: Partial<ClusterOptions['terms']>;
  readonly configOf?: (bank: number) => Partial<BankConfig>;
}

const nameOf = (bank: number): string => `bank-${bank}`;
const indexOf = (name: string): number => Number(name.slice('bank-'.length));

/** A cluster whose banks are named by their index. Its nodes are set up, but not started. */
export class WatchedCluster extends Cluster {
  /** The messages that were sent on the channel of epochs. */
  readonly sent: Packet[] = [];
  /** Returns a bank's records. By default they differ a little, in another way in each epoch. */
  recordsOf = (bank: number, epoch: number): Dataset => sampleDataset({ [bank]: 7 + epoch });
  /** Returns whether a frame of any channel is sent. */
  passesFrame = (_frame: Frame): boolean => true;
  /** Returns whether a message on the channel of epochs is sent. */
  passes = (_packet: Packet): boolean => true;
  /** Called when a bank's protocol core gives an output, which is before that is durable. */
  onOutput = (_bank: number, _output: Output): void => {};
  readonly #outputs: { readonly bank: number; readonly output: Output }[] = [];
  readonly #lines: { readonly bank: number; readonly event: string; readonly fields: LogFields }[] = [];
  readonly #cores = new Map<number, Bank>();
  readonly #receivers = new Map<number, (from: number, frame: Uint8Array) => void>();

  constructor({ size = 4, terms, configOf }: Options = {}) {
    super({
      ...simulatedSignatures(),
      banks: Array.from({ length: size }, (_, bank) => nameOf(bank)),
      terms: { schema: LEDGER, parameters: { delta: DELTA, statistics: 'none' }, ...terms },
      random: new Random(1),
      startTime: Date.UTC(2026, 0, 1),
      configOf: (name) => configOf?.(indexOf(name)) ?? {},
      records: (name, { epoch }) => this.recordsOf(indexOf(name), epoch),
      onLog: (name, _, event, fields) => this.#lines.push({ bank: indexOf(name), event, fields }),
    });
    for (let bank = 0; bank < size; bank++) this.#watch(bank);
  }

  override prepareSuccessor(...change: Parameters<Cluster['prepareSuccessor']>): Generation {
    const next = super.prepareSuccessor(...change);
    for (const name of change[0].add ?? []) this.#watch(indexOf(name));
    return next;
  }

  /** The first manifest. */
  get manifest(): Manifest {
    return this.generations[0]!.manifest;
  }

  node(bank: number): SimulatedNode {
    return this.nodes.get(nameOf(bank))!;
  }

  /** Returns the protocol core of a bank's latest session. */
  core(bank: number): Bank {
    return this.#cores.get(bank)!;
  }

  file(bank: number, name: string): DiskFile {
    const node = this.node(bank);
    return findEntry(node.computer.disk, node.path(name)) as DiskFile;
  }

  /** Returns the outputs of one type that a bank's protocol core has given, in all its processes. */
  outputs<T extends Output['type']>(bank: number, type: T): Extract<Output, { type: T }>[] {
    const own = this.#outputs.filter((each) => each.bank === bank).map(({ output }) => output);
    return own.filter((output): output is Extract<Output, { type: T }> => output.type === type);
  }

  /** Returns the fields of each line that a bank has logged for an event. */
  logged(bank: number, event: string): LogFields[] {
    return this.#lines
      .filter((line) => line.bank === bank && line.event === event)
      .map(({ fields }) => fields);
  }

  sentBy(bank: number): Message[] {
    return this.sent.filter(({ from }) => from === bank).map(({ message }) => message);
  }

  /** Returns the signed statements of a message, except those of slices, which need their draft. */
  signedIn({ from, message }: Packet): Signed[] {
    const fixture = { manifest: this.manifest, suite: this.options.suite } as Fixture;
    return signedIn(fixture, from, message, () => undefined);
  }

  /** Returns the banks that can be proven faulty by all that was sent under the first manifest. */
  proven(): number[] {
    const detector = statementDetector(this.manifest, this.options.suite);
    for (const packet of this.sent) {
      for (const testimony of this.signedIn(packet)) detector.observe(packet.from, testimony, false);
    }
    return [...this.manifest.banks.keys()].filter((bank) => detector.isProven(bank));
  }

  /** Starts new processes, in place of any that run. */
  async start(banks = ALL): Promise<this> {
    for (const bank of banks) await this.node(bank).start();
    return this;
  }

  /** Closes nodes without waiting for their epoch. */
  async stop(banks = ALL): Promise<void> {
    for (const bank of banks) await this.node(bank).handle!.close({ force: true });
  }

  kill(banks = ALL): void {
    for (const bank of banks) this.node(bank).computer.crash('kill');
  }

  /** Hands a frame to a running node at once, as its link would. */
  deliverFrame(from: number, to: number, frame: Uint8Array): void {
    this.#receivers.get(to)!(from, frame);
  }

  deliver({ from, to, message }: Packet): void {
    this.deliverFrame(from, to, encodeFrame('epochs', encode(messageCodec(this.manifest.size), message)));
  }

  /** Lets time pass until a condition holds, for at most this long. Returns whether it holds. */
  async within(milliseconds: number, holds: () => unknown): Promise<boolean> {
    const { scheduler } = this;
    const start = scheduler.now;
    while (!holds() && scheduler.now - start < milliseconds) {
      // A long wait looks less often.
      await scheduler.advance(Math.max(POLL_MS, Math.floor((scheduler.now - start) / 100)));
    }
    return Boolean(holds());
  }

  /** Lets time pass until a condition holds, and throws if that takes a minute. */
  async until(holds: () => unknown): Promise<void> {
    if (await this.within(PATIENCE_MS, holds)) return;
    const problems = [...this.nodes.values()].map(({ handle }) => handle?.status().problems);
    throw new Error(`timed out: ${holds}\n${JSON.stringify(problems)}`);
  }

  /** Requests an epoch at these banks, once they have reached it. */
  async request(epoch: number, banks = ALL): Promise<void> {
    await this.until(() => banks.every((bank) => this.node(bank).handle!.status().epoch === epoch));
    await Promise.all(banks.map((bank) => this.node(bank).handle!.requestEpoch()));
  }

  hasResult(bank: number, epoch: number): boolean {
    return this.logged(bank, 'results written').some((fields) => fields.epoch === epoch);
  }

  /** Waits until these banks have written an epoch's result, and returns what each has sealed. */
  async sealed(epoch: number, banks = ALL): Promise<SealedOutput[]> {
    await this.until(() => banks.every((bank) => this.hasResult(bank, epoch)));
    return banks.map((bank) => this.outputs(bank, 'sealed').findLast((each) => each.epoch === epoch)!);
  }

  /** Runs an epoch at these banks. */
  async seal(epoch: number, banks = ALL): Promise<SealedOutput[]> {
    await this.request(epoch, banks);
    return this.sealed(epoch, banks);
  }

  /**
   * Kills a node in epoch 0, and replaces the records that it has stored for its run. A restarted node reads
   * nothing again for that run, so this is how its write-ahead log comes to meet other records.
   */
  replaceStoredRecords(bank: number, records: Dataset): void {
    const node = this.node(bank);
    const claims = changesAgainstBase(memoryBases(this.manifest).empty, records);
    this.kill([bank]);
    node.computer.operate(() =>
      withStateFile(node.path('state'), (state) => {
        const runs = new RunStore(state, this.manifest);
        runs.save(undefined, { type: 'store', ...runs.latest!, claims, plain: claims, needed: null });
      }),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #watch(bank: number): void {
    const node = this.node(bank);
    node.onBoot = (process) => this.#watchCore(bank, process);
    node.wrapLinks = (links, { manifest }, process) => ({
      start: (receive) => {
        this.#receivers.set(bank, (from, frame) => process.enter(() => receive(from, frame)));
        return links.start(receive);
      },
      send: (to, bytes) => {
        const frame = { from: bank, to, ...decodeFrame(bytes) };
        if (process.isAlive && this.#admits(frame, manifest)) links.send(to, bytes);
      },
      stop: () => links.stop(),
      status: () => links.status(),
    });
  }

  #watchCore(bank: number, process: SimulatedProcess): void {
    const create = process.enter(coreFactory);
    process.substitute(coreFactory, (options) => {
      const core = create(options);
      const step = core.step.bind(core);
      core.step = (input) => {
        const effects = step(input);
        for (const output of process.isAlive ? effects.output : []) {
          this.#outputs.push({ bank, output });
          this.onOutput(bank, output);
        }
        return effects;
      };
      this.#cores.set(bank, core);
      return core;
    });
  }

  #admits(frame: Frame, manifest: Manifest): boolean {
    if (!this.passesFrame(frame)) return false;
    if (frame.channel !== 'epochs') return true;
    const message = decode(messageCodec(manifest.size), frame.message) as Message;
    const packet = { from: frame.from, to: frame.to, message };
    if (!this.passes(packet)) return false;
    this.sent.push(packet);
    return true;
  }
}
