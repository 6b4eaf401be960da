/**
 * The files and threads with which a node takes part in the threshold OPRF of the `private` profile. The
 * client and the server are in `protocol/bank/oprf`, and are parts of the node's `EpochMachine`.
 */

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Suite } from '../../consortium/signing/suite.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { nodeFileSystem } from '../../host/storage/file-system.js';
import type { FileLock } from '../../host/storage/lock.js';
import { LogFile, type LogIdentity } from '../../host/storage/log-file.js';
import type { Instant } from '../../protocol/bank/barrier/time.js';
import type { MachineStep } from '../../protocol/bank/machine/effects.js';
import { BudgetCounts } from '../../protocol/bank/oprf/budget-counts.js';
import { OprfParticipant } from '../../protocol/bank/oprf/participant.js';
import { lockDirectory, type StoreOptions } from '../storage/store.js';
import { OprfElementFile } from './element-file.js';
import { OprfJobPool } from './job-pool.js';
import { openOptionalFile, scanOptionalFile } from './optional-file.js';
import { type OprfLocation, type OprfOptions, oprfHostError } from './types.js';

/** The options that the folder takes from its node. */
interface FolderOptions extends Pick<StoreOptions, 'manifest' | 'bank'> {
  readonly oprf?: OprfOptions | undefined;
  readonly secrets: BankSecrets;
}

/**
 * Returns the path and the identity of the file whose only record is the server's counts. It belongs to a key
 * rather than to a manifest, so the consortium id is zero.
 */
const countsFileOf = ({ directory, name }: OprfLocation): [string, LogIdentity] => [
  join(directory, 'counts'),
  { kind: 'counts', consortiumId: new Uint8Array(32), bank: name },
];

/**
 * Returns the tokens that a bank has at its own server. Every server charges every batch, so this estimates
 * the bank's buckets at the others. It changes no file.
 */
export async function readOwnTokens(location: OprfLocation, now: number): Promise<number> {
  const { fs, name, manifest } = location;
  const records: Uint8Array[] = [];
  await scanOptionalFile(fs, ...countsFileOf(location), (record) => records.push(record));
  return new BudgetCounts({ manifest, now }, records[0] ?? null).accounts[manifest.indexOf(name)]!.tokens;
}

/** A bank's OPRF folder, and the threads for its arithmetic. */
export class OprfFolder {
  readonly pool: OprfJobPool;
  readonly elements: OprfElementFile;
  readonly #options: OprfOptions;
  readonly #location: OprfLocation;
  /** The counts as they were found, or null for full buckets. */
  #counts: Uint8Array | null = null;
  #lock: FileLock | null = null;

  /** @throws `OPRF_MISCONFIGURED` */
  constructor(private readonly node: FolderOptions) {
    const { oprf, manifest, bank: name } = node;
    if (!oprf) throw oprfHostError('OPRF_MISCONFIGURED', 'the profile is private, so the node needs `oprf`');
    this.#options = oprf;
    this.#location = { fs: nodeFileSystem, name, directory: oprf.directory, manifest };
    this.pool = new OprfJobPool(oprf.threads ?? availableParallelism());
    this.elements = new OprfElementFile(this.#location, (event) => oprf.onEvent?.(event));
  }

  /**
   * Locks the folder and reads its files. Call `close` even if this throws. The lock keeps the nodes of two
   * manifests from each granting a full budget.
   */
  async open(): Promise<void> {
    const { fs, directory } = this.#location;
    this.#lock = await lockDirectory(fs, directory);
    const file = await openOptionalFile(fs, ...countsFileOf(this.#location), (record) => {
      this.#counts ??= record;
    });
    if (file instanceof LogFile) await file.close();
    if (!this.#counts && file !== 'missing') this.#options.onEvent?.({ type: 'counts-lost' });
    await this.elements.open();
  }

  /** Creates the bank's client and server from the open files. */
  createParticipant({ identity }: Suite, now: Instant): OprfParticipant {
    const { manifest, secrets, bank } = this.node;
    const { elements } = this;
    return new OprfParticipant({
      ...this.#options,
      manifest,
      secrets,
      identity,
      now,
      bank: manifest.indexOf(bank),
      counts: this.#counts,
      cache: elements.cache,
      begun: () => elements.begun,
    });
  }

  /**
   * Makes steps durable. No request is evaluated before its charge is on the disk. The counts are written
   * once for all steps, or a peer could put a write for each token in front of the bank's votes.
   */
  async write(steps: readonly Extract<MachineStep, { channel: 'oprf' }>[]): Promise<void> {
    const persist = steps.flatMap((step) => step.persist);
    for (const each of steps.flatMap((step) => step.output)) {
      if (each.type === 'begun' || each.type === 'elements') await this.elements.record(each);
    }
    if (persist.length === 0) return;
    const file = await LogFile.overwrite(
      this.#location.fs,
      ...countsFileOf(this.#location),
      persist.slice(-1),
    );
    await file.close();
  }

  /** Stops the threads, and releases the folder. */
  async close(): Promise<void> {
    await Promise.all([this.pool.close(), this.elements.close()]).finally(() => this.#lock?.release());
  }
}
