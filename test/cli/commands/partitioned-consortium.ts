import { chmodSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { RunningBank } from '../../../src/node/bank/running-bank.js';
import type { Logger } from '../../../src/node/service/logger.js';
import { freeAddresses } from '../../node/service/world.js';
import { concurrently } from '../../runner/bundled-cli.js';
import { concordat } from '../built.js';
import { addFingerprints } from '../fingerprints.js';
import { Folder } from '../folder.js';

/** The members of consortium.json that a test chooses. */
interface Terms {
  readonly profile: string;
  readonly partitions: number | readonly string[];
  readonly delta?: number;
}

/** Banks with a partitioned table, whose nodes run in this process and without Temporal. */
export class PartitionedConsortium extends Folder {
  readonly indexes: readonly number[];
  #cut = 0;

  constructor(
    readonly banks: readonly string[],
    private readonly terms: Terms,
  ) {
    super();
    const { partitions } = terms;
    this.indexes = [...Array(typeof partitions === 'number' ? partitions : partitions.length + 1).keys()];
  }

  /** Runs the command line in the folder. The line is split at its spaces. */
  run(line: string) {
    return concordat(this.path, ...line.split(' '));
  }

  /** Returns the path of a partition's node.json, relative to the folder. */
  configOf(bank: string, partition: number): string {
    return `${bank}/partitions/${partition}/node.json`;
  }

  /** Sets up every bank. The name of its export is its own, followed by `suffix`. */
  async setUp(schema: object, suffix = '.csv'): Promise<void> {
    const banks = Object.fromEntries(this.banks.map((bank) => [bank, `${bank}:7400`]));
    this.write('schema.json', { name: 'accounts', version: 1, ...schema });
    this.write('consortium.json', { schema: 'schema.json', banks, ...this.terms });
    chmodSync(this.write('password', 'correct horse battery'), 0o600);
    await addFingerprints(this.at('consortium.json'), 'correct horse battery');
    const init = 'node init consortium.json --password-file password --kdf-cost 10'.split(' ');
    await Promise.all(
      this.banks.map((bank) => concurrently(this.path, ...init, '--bank', bank, '--data', bank + suffix)),
    );

    for (const partition of this.indexes) {
      const addresses = await freeAddresses(this.banks.length);
      const peers = Object.fromEntries(this.banks.map((bank, i) => [bank, addresses[i]]));
      for (const bank of this.banks)
        this.alter(this.configOf(bank, partition), { listen: peers[bank], peers });
    }
  }

  /** Chooses a cut that is later than all files, and waits until it has passed. Files that are written afterwards are later. */
  async takeCut(): Promise<void> {
    this.#cut = 1000 * Math.floor(Date.now() / 1000 + 1);
    await sleep(this.#cut + 20 - Date.now());
  }

  /** Starts a bank's node of a partition with the latest cut, as its worker would. */
  start(bank: string, partition: number, epoch: number, logger?: Logger): Promise<RunningBank> {
    const options = { config: this.at(this.configOf(bank, partition)), ...(logger && { logger }) };
    return RunningBank.start(options, { until: epoch, cut: this.#cut, awaitsAll: true });
  }

  /** Runs a partition at these banks with the latest cut, until they have sealed the epoch. */
  async seal(partition: number, epoch: number, banks = this.banks): Promise<void> {
    await Promise.all(banks.map(async (bank) => (await this.start(bank, partition, epoch)).closed));
  }

  /** Seals an epoch of all partitions with a new cut. */
  async sealAll(epoch: number, banks = this.banks): Promise<void> {
    await this.takeCut();
    await Promise.all(this.indexes.map((partition) => this.seal(partition, epoch, banks)));
  }
}
