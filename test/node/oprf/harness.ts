import { setImmediate } from 'node:timers/promises';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { type Claims, changesAgainstBase } from '../../../src/data/base/claims.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import type { ProcessIdentity } from '../../../src/host/storage/processes.js';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import type { NodeOprfEvent, OprfOptions } from '../../../src/node/oprf/types.js';
import type { Output } from '../../../src/protocol/effects/effects.js';
import { type Consortium, createConsortium, drawKeys } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { Disk } from '../../host/storage/disk.js';
import { CalledNode } from '../called-node.js';

export const suite = defaultSuite(await loadBls(), await loadRistretto());
const ids = ['a', 'b', 'c', 'd'];
const keys = ids.map((id) => drawKeys(suite.bls, new Random(id)));
const fields = { k: { type: 'integer' }, v: { type: 'integer' } } as const;
const schema = defineSchema({ name: 'x', version: 1, absence: 'abstain', key: ['k'], fields });

/** A bucket holds 20 tokens. */
export const found = (before?: Consortium, newKey = false): Consortium =>
  createConsortium({
    name: 'x',
    ids,
    faults: 1,
    schema,
    suite,
    keys,
    before,
    newKey,
    random: new Random(1),
    parameters: { statistics: 'none', delta: 1000 },
    oprf: { allowances: [5, 5, 5, 5] },
  });
export const FOUNDED = found();

/** It costs 2 × size + 1 evaluations at first, and size + 1 with another value. */
export const datasetOf = (size: number, value = 0n): Dataset =>
  Dataset.fromRecords(
    schema,
    Array.from({ length: size }, (_, k) => [BigInt(k), value]),
  );

/** Returns a dataset as claims against the empty base. */
export const wholeClaims = (dataset: Dataset): Claims =>
  changesAgainstBase(memoryBases({ schema: dataset.schema, oprf: {} }).empty, dataset);

type OprfEvent = NodeOprfEvent | Extract<Output, { type: 'refused' }>;

/** The nodes of four banks, with disks and links in memory and a clock that jumps. */
export class OprfHarness {
  consortium = FOUNDED;
  store = 'store';
  readonly disks = ids.map(() => new Disk());
  readonly events = ids.map((): OprfEvent[] => []);
  readonly failures: unknown[] = [];
  readonly nodes: CalledNode[] = [];
  /** What has to be at rest before time passes. */
  readonly working: { settled(): Promise<void> }[] = [];
  /** Returns whether an OPRF message arrives. */
  passes = (_from: number, _to: number, _message: Uint8Array): boolean => true;
  readonly #receivers: ((from: number, bytes: Uint8Array) => void)[] = [];
  readonly #lives = ids.map(() => 1);
  readonly #due = new Set<{ at: number; run: () => void }>();
  #onComplete = (_obtained: number): void => {};
  #now = 0;

  /** What a node runs on, until the next power cut. */
  machine(bank: number, oprf: Partial<OprfOptions> = {}) {
    const { manifest, secrets, shares } = this.consortium;
    const pid = this.#lives[bank]!;
    const after = (delay: number, run: () => void) => {
      const event = { at: this.#now + delay, run: () => pid === this.#lives[bank] && run() };
      this.#due.add(event);
      return () => void this.#due.delete(event);
    };
    const onEvent = (event: OprfEvent) => {
      this.events[bank]!.push(event);
      if (bank === 0 && event.type === 'complete') this.#onComplete(event.obtained);
    };
    return {
      ...{
        manifest,
        suite,
        bank: ids[bank]!,
        secrets: secrets[bank]!,
        directory: this.store,
        clock: { after },
      },
      now: () => ({ elapsed: this.#now, wall: this.#now }),
      onOutput: (output: Output) => output.type === 'refused' && onEvent(output),
      onFailure: (failure: unknown) => this.failures.push(failure),
      log: 'init' as const,
      fileSystem: this.disks[bank]!,
      processes: {
        self: { host: 'here', pid, started: '' },
        isRunning: (other: ProcessIdentity) => other.pid === pid,
      },
      oprf: {
        share: shares![bank]!,
        directory: 'oprf',
        threads: 0,
        patienceMs: 6000,
        onEvent,
        ...oprf,
      },
      transport: {
        start: (receive: (from: number, bytes: Uint8Array) => void) => {
          this.#receivers[bank] = receive;
        },
        send: (to: number, bytes: Uint8Array) =>
          void (
            (decodeFrame(bytes).channel !== 'oprf' || this.passes(bank, to, decodeFrame(bytes).message)) &&
            after(10, () => this.#receivers[to]?.(bank, bytes))
          ),
        stop: () => {},
      },
    };
  }

  /** The disk keeps what was durable. */
  cutPower(bank: number): void {
    this.#lives[bank]!++;
    this.disks[bank] = this.disks[bank]!.stop('durable', (durable) => durable);
  }

  /** After a power cut. */
  async open(bank: number, oprf: Partial<OprfOptions> = {}): Promise<void> {
    this.cutPower(bank);
    this.nodes[bank] = await CalledNode.open(this.machine(bank, oprf));
    this.working.push(this.nodes[bank]);
  }

  /** Delivers a frame at once. */
  deliver(from: number, to: number, frame: Uint8Array): void {
    this.#receivers[to]!(from, frame);
  }

  async openAll(): Promise<void> {
    for (const bank of ids.keys()) await this.open(bank);
  }

  /** What a promise comes to within so much time; null if to nothing. */
  async within<T>(promise: Promise<T>, milliseconds = 20_000): Promise<T | null> {
    let isOver = false;
    void Promise.allSettled([promise]).then(() => {
      isOver = true;
    });
    for (const end = this.#now + milliseconds; ; ) {
      for (let quiet = 0; quiet < 2; quiet++) {
        await Promise.all(this.working.map((each) => each.settled()));
        await setImmediate();
      }
      if (isOver) return promise;
      if (this.#now === end) return null;
      this.#now = Math.min(end, ...[...this.#due].map(({ at }) => at));
      for (const event of [...this.#due]) if (event.at <= this.#now && this.#due.delete(event)) event.run();
    }
  }

  get now(): number {
    return this.#now;
  }

  /** Lets time pass. */
  async pass(milliseconds: number): Promise<void> {
    await this.within(new Promise(() => {}), milliseconds);
  }

  /** Lets bank 0 request evaluations, and returns how many new outputs it has once it has all, or null if it has not. */
  async evaluate(dataset: Dataset, milliseconds?: number): Promise<number | null> {
    const { node } = this.nodes[0]!;
    if (!node.machine.parts.oprf!.request(dataset)) return 0;
    node.add({ type: 'decide' });
    return this.within(this.completion(), milliseconds);
  }

  /** Resolves with the number of new outputs, when bank 0 next has all that it has requested. */
  completion(): Promise<number> {
    return new Promise((resolve) => {
      this.#onComplete = resolve;
    });
  }

  /** What bank 1 would still grant bank 0. */
  left(): number {
    return this.nodes[1]!.node.machine.parts.oprf!.usage[0]!.left;
  }

  eventsOf<T extends OprfEvent['type']>(bank: number, type: T) {
    return this.events[bank]!.filter(
      (event): event is Extract<OprfEvent, { type: T }> => event.type === type,
    );
  }

  async remove(bank: number, path: string): Promise<void> {
    await this.disks[bank]!.remove(path);
    await this.disks[bank]!.syncDirectory('');
  }

  /** Changes the last byte. */
  damage(bank: number, path: string): void {
    const bytes = this.disks[bank]!.content(path);
    this.disks[bank]!.put(path, bytes.with(-1, bytes.at(-1)! ^ 1));
  }
}
