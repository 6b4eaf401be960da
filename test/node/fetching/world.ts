/** Simulated nodes whose tables change every day, for tests and mutations of the fetching of results. */

import { getOrInsert } from '../../../src/data/maps.js';
import { decodeFrame } from '../../../src/host/transport/channels.js';
import type { BankConfig } from '../../../src/node/bank/bank-config.js';
import type { StartedBank } from '../../../src/node/bank/running-bank.js';
import type { EpochResult } from '../../../src/node/bank/types.js';
import { epochFolder } from '../../../src/node/results/folders.js';
import type { LogFields } from '../../../src/node/service/logger.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { createMessageReader } from '../../../src/sim/network/message-reader.js';
import { rmSync } from '../../../src/system/files.js';
import { Cluster, type ClusterOptions, type SimulatedNode } from '../../../src/testing/cluster.js';
import { createConsortium } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';
import { ensure, once } from '../../attacks/attack.js';
import { loadCryptography } from '../../campaign/nodes/cryptography.js';
import { differenceInTables } from '../../campaign/nodes/every-table.js';
import { ResultPrivacyChecker } from '../../campaign/nodes/result-privacy.js';
import { DISPUTED_KEY, resolvedValueOf, SCHEMA, type Table, tableOf } from '../../campaign/nodes/tables.js';

export const DELTA = 200;
const DAY_MS = 86_400_000;
/** The time in Δ after which a wait counts as endless. */
const PATIENCE_DELTAS = 400;
/** The key of a row that only the first bank holds. */
const LONE_KEY = -2;

const cryptography = once(loadCryptography);

export interface WorldOptions extends Partial<Pick<ClusterOptions['terms'], 'profile' | 'schema'>> {
  /** The names of the banks, one letter each. */
  readonly banks?: string;
  readonly protocol?: number;
  /** Whether the manifest names the reconcile function. By default it does. */
  readonly hasFunction?: boolean;
  /** Further parameters of the manifest. */
  readonly parameters?: ClusterOptions['terms']['parameters'];
  readonly config?: Partial<BankConfig>;
  /** Replaces the usual table of a bank on a day. */
  readonly rowsOf?: (bank: string, day: number) => Table;
}

/** A message of an epoch's channel, as it was sent. */
interface Sent {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
  readonly bytes: number;
}

/** A consortium with a reconcile function. All banks differ on one key, and one key has a single holder. */
export class FetchingWorld {
  readonly cluster: Cluster;
  readonly sent: Sent[] = [];
  /** The privacy invariant's findings. */
  readonly violations: string[] = [];
  readonly privacy = new ResultPrivacyChecker(
    ([k, v]) => Number(k) === LONE_KEY || (Number(k) === DISPUTED_KEY && Number(v) < resolvedValueOf(0)),
    (violation) => this.violations.push(violation),
  );
  /** The number of epochs that the banks have been asked for. */
  day = 0;
  /** The banks whose source throws. */
  failing = '';
  /** Returns the value that a bank's function gives the disputed key. It may throw. */
  resolve = (_bank: string, epoch: number): number => resolvedValueOf(epoch);
  onLog = (_bank: string, _event: string, _fields: LogFields): void => {};
  onError = (_bank: string, _error: Error): void => {};

  private constructor(
    private readonly options: WorldOptions,
    keys: ReturnType<Awaited<ReturnType<typeof loadCryptography>>>,
  ) {
    const { protocol, config, profile = 'guarded', schema = SCHEMA, hasFunction = true } = options;
    const terms = { name: 'prudent', version: 1, timeLimitMs: 4 * DELTA };
    this.cluster = new Cluster({
      ...keys,
      banks: [...this.banks],
      random: new Random(1),
      startTime: Date.UTC(2030, 0, 1),
      deal: (dealt) => createConsortium({ protocol, ...dealt }),
      terms: {
        schema,
        profile,
        oprf: profile === 'private' ? {} : undefined,
        parameters: {
          delta: DELTA,
          statistics: 'none',
          ...options.parameters,
          ...(hasFunction && { reconcileFunction: terms }),
        },
      },
      configOf: () => ({ epochs: { gatherMs: 8 * DELTA }, ...config }),
      records: (bank) => this.#read(bank),
      functionOf: (bank) => ({
        ...terms,
        run: ({ epoch, disputes }) =>
          disputes.map(({ key }) => ({ row: { ...key, v: this.resolve(bank, epoch) } })),
      }),
      onLog: (bank, _, event, fields) => this.onLog(bank, event, fields),
      onError: (bank, error) => this.onError(bank, error),
    });
    const readers = new Map<number, ReturnType<typeof createMessageReader>>();
    this.cluster.network.onSend = ({ manifest, from, to, bytes }) => {
      const frame = decodeFrame(bytes);
      const read = getOrInsert(readers, manifest.size, () => createMessageReader(manifest.size));
      const message = frame.channel === 'epochs' && read(frame.message);
      if (!message) return;
      const [sender, receiver] = [from, to].map((bank) => manifest.banks[bank]!.id) as [string, string];
      this.sent.push({ from: sender, to: receiver, message, bytes: bytes.length });
      if (!this.node(sender).adversary) this.privacy.onMessage(manifest, from, to, message);
    };
  }

  /** Runs a scenario in a new world, and rejects if it does, or if the privacy invariant is broken. */
  static async run<T>(options: WorldOptions, scenario: (world: FetchingWorld) => Promise<T>): Promise<T> {
    const world = new FetchingWorld(options, (await cryptography())());
    const result = await scenario(world).finally(() => world.cluster.close());
    if (world.violations.length > 0) throw new Error(world.violations[0]);
    return result;
  }

  get banks(): string {
    return this.options.banks ?? 'abcd';
  }

  get now(): number {
    return this.cluster.scheduler.now;
  }

  node(bank: string): SimulatedNode {
    return this.cluster.nodes.get(bank)!;
  }

  result(bank: string, epoch: number): Promise<EpochResult> {
    return this.node(bank).handle!.result(epoch);
  }

  /** Returns what a bank's `results()` yields for the epochs so far. */
  async streamOf(bank: string): Promise<EpochResult[]> {
    const results = [];
    for await (const result of this.node(bank).handle!.results()) {
      if (results.push(result) === this.day) break;
    }
    return results;
  }

  hasFile(bank: string, epoch: number, name = 'seal.json'): boolean {
    return this.node(bank).read(`${epochFolder('results', epoch)}/${name}`) !== null;
  }

  /** Deletes a file or a folder of a bank, as its operator might. */
  remove(bank: string, name: string): void {
    const node = this.node(bank);
    node.computer.operate(() => rmSync(node.path(name), { recursive: true }));
  }

  async start(banks = this.banks): Promise<void> {
    for (const bank of banks) await this.node(bank).start();
  }

  crash(banks: string): void {
    for (const bank of banks) this.node(bank).computer.crash('power');
  }

  cut(bank: string, others = this.banks): void {
    for (const other of others) this.cluster.network.setCut(bank, other, true);
  }

  wait(deltas: number): Promise<void> {
    return this.cluster.scheduler.advance(deltas * DELTA);
  }

  async until(what: string, holds: () => unknown): Promise<void> {
    for (let waited = 0; !(await holds()); waited++) {
      if (waited > PATIENCE_DELTAS) throw new Error(`termination: ${what}`);
      await this.wait(1);
    }
  }

  /** Lets these services seal further epochs. */
  async seal(count: number, banks = this.banks): Promise<void> {
    for (const end = this.day + count; this.day < end; this.day++) {
      const handles = [...banks].map((bank) => this.node(bank).handle!);
      await this.until('a bank stays behind', () =>
        handles.every((each) => each.status().epoch === this.day),
      );
      for (const handle of handles) await handle.requestEpoch();
      await this.until('an epoch has no result', () =>
        [...banks].every((bank) => this.hasFile(bank, this.day)),
      );
    }
  }

  /** Runs these banks for one night as `runOnce` does. Returns what each has got, or its error. */
  async night(banks = this.banks): Promise<Record<string, EpochResult | Error>> {
    for (const { computer } of this.cluster.nodes.values()) computer.clockOffset += DAY_MS;
    const run = async (bank: string) => {
      const running = (await this.node(bank).start({ once: true })) as StartedBank;
      return [bank, await running.onlyResult().catch((error: Error) => error)] as const;
    };
    const ends = await Promise.all([...banks].map(run));
    this.day++;
    return Object.fromEntries(ends);
  }

  /** Runs a night in which a bank's links are cut from the call of its function until all banks have ended. */
  async nightWithCut(cutBank: string): Promise<void> {
    this.onLog = (bank, event) => bank === cutBank && event === 'reconcile function called' && this.cut(bank);
    await this.night();
    this.onLog = () => {};
    this.cluster.network.heal();
  }

  /**
   * Starts a bank again and again, and cuts its power one write later each time, until it has written all that it
   * fetches. Returns the number of crashes.
   */
  async crashAtEachWrite(bank: string, once = false): Promise<number> {
    const node = this.node(bank);
    let crashes = 0;
    for (let hasCrashed = true; hasCrashed; crashes += Number(hasCrashed)) {
      let changesLeft = Number.POSITIVE_INFINITY;
      hasCrashed = false;
      this.onLog = (name, event) => {
        if (name === bank && event === 'in service') changesLeft = crashes;
      };
      node.computer.onDiskChange = () => {
        if (changesLeft-- > 0) return;
        hasCrashed = true;
        node.computer.crash('power');
      };
      await node.start({ once }).catch(() => {});
      await this.wait(12);
    }
    node.computer.onDiskChange = () => {};
    return crashes;
  }

  /** Lets these services consent to a successor, and waits until they have switched to it. */
  async changeManifest(banks: string, ...successor: Parameters<Cluster['prepareSuccessor']>): Promise<void> {
    const { length } = this.cluster.firstEpochs;
    const next = this.cluster.prepareSuccessor(...successor);
    for (const bank of banks) this.node(bank).consentTo(next);
    await this.until('the manifest stays', () => this.cluster.firstEpochs.length > length);
    await this.wait(10);
  }

  /** Returns the first way in which these banks' tables differ, or null. By default it looks at all epochs. */
  difference(banks = this.banks, epochs = [...Array(this.day).keys()]): Promise<string | null> {
    return differenceInTables(
      [...banks].map((bank) => this.node(bank)),
      epochs,
    );
  }

  /** Rejects with the first way in which these banks' tables differ. */
  async ensureEveryTable(banks: string): Promise<void> {
    const difference = await this.difference(banks);
    ensure(!difference, `every table: ${difference}`);
  }

  #read(bank: string): Table {
    if (this.failing.includes(bank)) throw new Error('the database is down');
    return (
      this.options.rowsOf?.(bank, this.day) ?? [
        ...tableOf(this.day, 40),
        { k: DISPUTED_KEY, v: bank.charCodeAt(0) },
        ...(bank === this.banks[0] ? [{ k: LONE_KEY, v: 1 }] : []),
      ]
    );
  }
}
