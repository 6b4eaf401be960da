import { decode } from '../../../src/crypto/encoding/encoding.js';
import type { Dataset } from '../../../src/data/records/dataset.js';
import { nodeFileSystem } from '../../../src/host/storage/file-system.js';
import { scanOptionalFile } from '../../../src/node/oprf/optional-file.js';
import { eraseSecret, shareFile, sharesBeside } from '../../../src/node/oprf/share-file.js';
import { decodeBarrierStatus } from '../../../src/protocol/bank/barrier/status.js';
import { countsCodec } from '../../../src/protocol/bank/oprf/budget-counts.js';
import { setEntry, syncEntry } from '../../../src/testing/disk.js';
import { ALL, WatchedCluster } from '../watched-cluster.js';
import { TERMS } from './fixture.js';

export const COUNTS = 'state/oprf/counts';
export const ELEMENTS = 'state/oprf/witnesses';

/** Four nodes under the private profile. Only bank 0 has records, unless a test gives others some. */
export class OprfCluster extends WatchedCluster {
  /** Returns whether an OPRF message is sent. */
  passesOprf = (_from: number, _to: number, _message: Uint8Array): boolean => true;
  /** Whether bank 0 has announced that its records have all their outputs. */
  #isReady = false;

  constructor() {
    super({ terms: TERMS, configOf: () => ({ minRows: 0, epochs: { oprfPrefetch: 'never' } }) });
    this.passesFrame = ({ from, to, channel, message }) => {
      if (from === 0 && channel === 'start-barrier')
        this.#isReady = decodeBarrierStatus(message)!.stage === 'ready';
      return channel !== 'oprf' || this.passesOprf(from, to, message);
    };
  }

  /** Starts new processes after a power cut, which keeps only what was durable. */
  override start(banks = ALL): Promise<this> {
    for (const bank of banks) this.node(bank).computer.crash('power');
    return super.start(banks);
  }

  /** Restarts bank 0 with these records, and has f + 1 banks request the epoch, so that it reads them. */
  async offer(dataset: Dataset): Promise<void> {
    this.recordsOf = (bank) => {
      if (bank !== 0) throw new Error('this bank has no records yet');
      return dataset;
    };
    await this.start([0]);
    this.#isReady = false;
    await this.request(this.core(0).next.epoch, [0, 1]);
  }

  /** Returns the number of new outputs once bank 0 has all that it needs, or null if it has not in this time. */
  async completion(milliseconds = 20_000): Promise<number | null> {
    const before = this.logged(0, 'OPRF outputs complete').length;
    if (!(await this.within(milliseconds, () => this.#isReady))) return null;
    return (this.logged(0, 'OPRF outputs complete')[before]?.obtained as number | undefined) ?? 0;
  }

  /** Offers records at bank 0, and returns their {@link completion}. */
  async evaluate(dataset: Dataset, milliseconds?: number): Promise<number | null> {
    await this.offer(dataset);
    return this.completion(milliseconds);
  }

  /** Returns a client's account as a server has stored it. */
  async account(server: number, client: number) {
    const node = this.node(server);
    const identity = { kind: 'counts', consortiumId: new Uint8Array(32), bank: node.name } as const;
    const records: Uint8Array[] = [];
    const scan = () =>
      scanOptionalFile(nodeFileSystem, node.path(COUNTS), identity, (record) => records.push(record));
    await node.computer.operate(scan);
    return decode(countsCodec, records[0]!).accounts[client]!;
  }

  /** Returns the tokens that bank 1 would still grant bank 0, once it has had time to store its counts. */
  async left(): Promise<number> {
    await this.scheduler.advance(50);
    return (await this.account(1, 0)).tokens;
  }

  /** Erases a bank's share of the first key. */
  loseShare(bank: number): void {
    const node = this.node(bank);
    const file = shareFile(sharesBeside(node.path('keystore.json')), this.manifest.oprf!, node.name);
    node.computer.operate(() => eraseSecret(file));
  }

  /** Kills a node, and deletes one of its files or folders durably. */
  remove(bank: number, name: string): void {
    const node = this.node(bank);
    this.kill([bank]);
    setEntry(node.computer.disk, node.path(name), undefined);
    syncEntry(node.computer.disk);
  }

  /** Kills a node, and changes the last byte of one of its files. */
  damage(bank: number, name: string): void {
    this.kill([bank]);
    const file = this.file(bank, name);
    file.write(Uint8Array.of(file.content.at(-1)! ^ 1), file.content.length - 1);
    file.sync();
  }
}
