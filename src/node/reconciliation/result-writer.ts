import { existsSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes, fromHex } from '../../crypto/encoding/bytes.js';
import { sealDocument } from '../../protocol/seal/documents.js';
import { runOf, scheduledTimeOf } from '../../protocol/signing/run.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/files/formats.js';
import { type BankResult, outcomeFiles } from '../../report/files/outcome-files.js';
import { asOutput, inputError } from '../../system/errors.js';
import { readInput, readJson } from '../../system/input.js';
import { type OutputFiles, replaceDirectory, replaceFile, temporaryBeside } from '../../system/output.js';
import { epochFolder, epochFolders } from '../ledger/files.js';
import { Ledger } from '../ledger/ledger.js';
import { ledgerFiles } from '../ledger/observations.js';
import { type NodeConfig, storeFolder } from '../service/config.js';
import {
  type ConsortiumConfiguration,
  configurationAt,
  latestConfiguration,
} from '../service/reconfiguration.js';
import { removeBaseStore } from '../storage/base-store.js';
import { basesPath } from '../storage/store.js';
import { DIFFERENCES_FILE, differencesJsonl } from './differences-file.js';
import {
  LIST_FILE,
  type ListFile,
  latestListFile,
  listJson,
  readListFile,
  referenceTo,
  StoredResults,
} from './stored-result.js';

/** The permissions of an epoch's folder. It holds the bank's records, so other users must not enter it. */
const FOLDER_MODE = 0o750;

/** The details in `epoch.json` about an epoch that this node began. */
export interface EpochInfo {
  /** The number of records that this node read for the sealed run. */
  readonly records?: number;
  /** The number of keys on which those records differed from the epoch's base. */
  readonly claims?: number;
  /** The number of skipped rows. This and the notices are unknown after a restart during the epoch. */
  readonly skipped?: number;
  readonly notices?: readonly string[];
  readonly durationMs?: number;
  /** The OPRF servers that did not reply. */
  readonly oprf?: { readonly silent: readonly string[] };
}

/** Returns a run with its scheduled time in ISO 8601, which is null for a requested run. */
export function runFields(run: number): { run: number; scheduled: string | null } {
  const time = scheduledTimeOf(run);
  return { run, scheduled: time > 0 ? new Date(time).toJSON() : null };
}

/**
 * Classifies a result: `complete` if the bank has the sealed rows, `seal-only` if it was offline or late,
 * `differs` if it computed another result.
 */
export const resultState = ({ outcome, seal }: BankResult['sealed']) =>
  outcome === null ? 'seal-only' : equalBytes(outcome.root, seal.root) ? 'complete' : 'differs';

/** A sealed epoch, with the first epoch of its manifest. */
interface NodeResult extends BankResult {
  readonly firstEpoch: number;
}

type PendingResult = NodeResult & { readonly info: EpochInfo | null };

/** The contents of `progress.json`. Nothing that the bank signs depends on them. */
export interface NodeProgress {
  /** The first epoch whose results have not been written. */
  published: number;
  /** The run of the last sealed epoch, in Unix milliseconds. */
  served: number;
  /** The time after which scheduled times still call for an epoch, in Unix milliseconds. */
  since: number;
}

/**
 * Reads `progress.json`, or returns the initial progress if it is missing.
 * @throws `INPUT_UNREADABLE`
 */
export function readProgress(directory: string): NodeProgress {
  const file = join(directory, 'progress.json');
  if (!existsSync(file)) return { published: 0, served: 0, since: Date.now() };
  const { published, served, since } = (parseOrNull(readInput(file)) ?? {}) as NodeProgress;
  if (![published, served, since].every((each) => Number.isSafeInteger(each) && each >= 0))
    inputError(
      file,
      'it is truncated or damaged; remove it, and the node recovers its position from its log',
    );
  return { published, served, since };
}

function parseOrNull(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString());
  } catch {
    return null;
  }
}

/**
 * Writes sealed epochs to their folders, in order. A folder appears atomically by one rename, and never
 * changes.
 */
export class ResultWriter {
  readonly progress: NodeProgress;
  #isSwept = false;
  #prunedAt = 0;
  readonly #pending = new Map<number, PendingResult>();
  #basesPrunedAt = 0;
  /** The latest result with rows that was written. It is undefined until the folders have been searched. */
  #latest: Pick<ListFile, 'firstEpoch' | 'result'> | null | undefined;

  constructor(
    private readonly config: Pick<NodeConfig, 'results' | 'directory' | 'unmaskedBreaks' | 'keepResults'>,
  ) {
    this.progress = readProgress(config.directory);
  }

  /** The epochs that wait to be written, in ascending order. */
  get pending(): number[] {
    return [...this.#pending.keys()].sort((a, b) => a - b);
  }

  add(result: NodeResult, info: EpochInfo | null): void {
    const { epoch } = result.sealed;
    if (epoch >= this.progress.published && !this.#pending.get(epoch)?.sealed.outcome)
      this.#pending.set(epoch, { ...result, info });
  }

  /** Removes pruned folders, and the temporary files of a process that was killed while writing. */
  #sweep(): void {
    for (const folder of [this.config.results, this.config.directory].filter((each) =>
      statSync(each, { throwIfNoEntry: false })?.isDirectory(),
    ))
      for (const name of readdirSync(folder))
        if (/^(\d+(\.\w+\.json)?|records|barrier|progress\.json)\.tmp-[\da-f]{12}$/.test(name))
          rmSync(join(folder, name), { recursive: true });
  }

  /**
   * Writes the folder of an epoch or a period, which must not exist.
   * @throws `OUTPUT_FAILED`
   */
  writeFolder(epoch: number, files: OutputFiles): void {
    if (!this.#isSwept) this.#sweep();
    this.#isSwept = true;
    replaceDirectory(epochFolder(this.config.results, epoch), files, FOLDER_MODE);
  }

  /**
   * Writes all pending epochs.
   * @throws `OUTPUT_FAILED`; the unwritten epochs stay pending
   */
  flush(onWritten: (epoch: number, folder: string) => void): void {
    for (const epoch of this.pending) {
      const result = this.#pending.get(epoch)!;
      const { manifest, sealed } = result;
      const folder = epochFolder(this.config.results, epoch);
      const seal = sealDocument(manifest, sealed.seal);
      if (!existsSync(folder)) this.#write(result);
      else if ((readJson(join(folder, 'seal.json')) as typeof seal | null)?.value !== seal.value)
        inputError(folder, 'it has the result of another consortium; move it away');
      this.progress.published = epoch + 1;
      this.save();
      this.#pending.delete(epoch);
      onWritten(epoch, folder);
    }
  }

  /** Writes the folder of a sealed epoch. It reads the store by itself, because the bank may have closed it. */
  #write(pending: PendingResult): void {
    const { manifest, bank, sealed, firstEpoch, info } = pending;
    const { epoch, seal } = sealed;
    const { results, directory, unmaskedBreaks } = this.config;
    const state = resultState(sealed);
    const write = (files: ReturnType<typeof outcomeFiles>, details = {}): void => {
      for (const [name, text] of ledgerFiles(manifest, bank, sealed)) files.set(name, text);
      const run = runFields(runOf(seal.header));
      const about = { version: 1, epoch, bank, state, written: new Date(), ...run, ...details, ...info };
      this.writeFolder(epoch, files.set('epoch.json', jsonText(about)));
    };
    if (state !== 'complete') {
      write(new Map([['seal.json', jsonText(sealDocument(manifest, seal))]]));
      return;
    }
    if (this.#latest === undefined) this.#latest = latestListFile(results);
    const stored = new StoredResults(manifest, directory, firstEpoch);
    try {
      const result = referenceTo(manifest, epoch, sealed.outcome!);
      const base = stored.find(result)?.base;
      // A damaged store has been set aside. Waiting for its rows would keep the bank out of all later epochs.
      if (!base) {
        this.#write({ ...pending, sealed: { ...sealed, outcome: null } });
        return;
      }
      const outcome = { ...sealed.outcome!, base };
      // Another manifest may have another schema, so its first result is written as a whole.
      const earlier = this.#latest?.firstEpoch === firstEpoch ? this.#latest.result : null;
      const earlierRows = earlier && stored.find(earlier);
      const previous = earlierRows && earlier;
      const files = outcomeFiles(
        { manifest, bank, sealed: { ...sealed, outcome } },
        { previous: earlierRows, unmaskedBreaks, advice: true },
      );
      files.set(DIFFERENCES_FILE, differencesJsonl(manifest.schema, outcome, unmaskedBreaks));
      files.set(
        LIST_FILE,
        listJson(epochFolder(results, epoch), { directory, firstEpoch, result, previous }),
      );
      write(files, { changesSince: previous?.epoch ?? null });
      this.#latest = { firstEpoch, result };
    } finally {
      stored.close();
    }
  }

  /**
   * Deletes the bases that no remaining folder refers to, if `keepResults` is set.
   * @param firstEpochs the first epoch of each manifest, up to the one in force
   * @param current the root of the next epoch's base, or null while the bank fetches it
   * @param pruneBefore deletes the earlier bases from the store of the manifest in force
   * @throws `OUTPUT_FAILED`, `INPUT_UNREADABLE`
   */
  pruneBases(
    firstEpochs: readonly number[],
    current: Uint8Array | null,
    pruneBefore: (root: Uint8Array) => void,
  ): void {
    const { results, directory } = this.config;
    if (this.#basesPrunedAt === this.#prunedAt || this.#pending.size > 0) return;
    const folder = epochFolders(results).find((each) => existsSync(join(each, LIST_FILE)));
    const oldest = folder ? readListFile(folder) : null;
    // A bank that only follows the seals has no rows in any folder, but it fetches every base.
    const root = oldest ? fromHex((oldest.previous ?? oldest.result).base) : current;
    if (!root) return;
    const firstEpoch = oldest?.firstEpoch ?? firstEpochs.at(-1)!;
    for (const first of firstEpochs.filter((each) => each < firstEpoch))
      asOutput(directory, () => removeBaseStore(basesPath(storeFolder(directory, first))));
    if (firstEpoch === firstEpochs.at(-1)) pruneBefore(root);
    this.#basesPrunedAt = this.#prunedAt;
  }

  /**
   * Deletes the oldest result folder beyond `keepResults`, atomically by a rename. One call deletes one
   * folder, so that a backlog does not delay an epoch. Only folders of epochs before `progress.published` are
   * counted or touched.
   * @throws `OUTPUT_FAILED`
   */
  prune(onRemoved: (epoch: number) => void): void {
    const { results, keepResults } = this.config;
    const { published } = this.progress;
    if (keepResults === undefined || this.#prunedAt === published || !existsSync(results)) return;
    asOutput(results, () => {
      this.#sweep();
      const [oldest] = readdirSync(results, { withFileTypes: true })
        .filter((entry) => entry.isDirectory() && /^(\d{6}|[1-9]\d{6,})$/.test(entry.name))
        .map(({ name }) => Number(name))
        .filter((epoch) => epoch < published)
        .sort((a, b) => a - b)
        .slice(0, -keepResults);
      if (oldest === undefined) {
        // Receipt signatures are useless without their folder, and may have arrived after it was deleted.
        for (const name of readdirSync(results)) {
          const epoch = Number(/^(\d{6,})\.signers\.json$/.exec(name)?.[1]);
          if (epoch < published && !existsSync(epochFolder(results, epoch))) rmSync(join(results, name));
        }
        this.#prunedAt = published;
      } else {
        const folder = epochFolder(results, oldest);
        renameSync(folder, temporaryBeside(folder));
        onRemoved(oldest);
        this.#sweep();
      }
    });
  }

  /**
   * Writes `progress.json` durably.
   * @throws `OUTPUT_FAILED`
   */
  save(): void {
    replaceFile(join(this.config.directory, 'progress.json'), jsonText(this.progress));
  }
}

/** Creates the break ledger over a node's results. It follows reconfigurations. */
export function ledgerOf(config: NodeConfig, known: ConsortiumConfiguration, suite: Suite): Ledger {
  let latest = known;
  const manifestAt = (epoch: number) => {
    latest = latestConfiguration(latest, config.successors, suite);
    return configurationAt(latest, epoch).manifest;
  };
  return new Ledger({ bank: config.bank, results: config.results, ledger: config.ledger, suite, manifestAt });
}
