import { existsSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { scheduledTimeOf } from '../../protocol/barrier/time.js';
import { sealDocument } from '../../protocol/seal/documents.js';
import { runOf } from '../../protocol/signing/run.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/files/formats.js';
import { type BankResult, outcomeFiles } from '../../report/files/outcome-files.js';
import { wholeTableFiles } from '../../report/files/tree-file.js';
import { asOutput, inputError } from '../../system/errors.js';
import { readInput, readJson } from '../../system/input.js';
import { type OutputFiles, replaceDirectory, replaceFile, temporaryBeside } from '../../system/output.js';
import { epochFolder } from '../ledger/files.js';
import { Ledger } from '../ledger/ledger.js';
import { ledgerFiles } from '../ledger/observations.js';
import type { NodeConfig } from './config.js';
import { DIFFERENCES_FILE, differencesJsonl } from './differences-file.js';
import { type ConsortiumConfiguration, configurationAt, latestConfiguration } from './reconfiguration.js';

/** The permissions of an epoch's folder. It holds the bank's records, so other users must not enter it. */
const FOLDER_MODE = 0o750;

/** The details in `epoch.json` about an epoch that this node began. */
export interface EpochInfo {
  /** The number of records that this node read for the sealed run. */
  readonly records?: number;
  /** The number of skipped rows. This and the notices are unknown after a restart during the epoch. */
  readonly skipped?: number;
  readonly notices?: readonly string[];
  readonly durationMs?: number;
  /** The OPRF servers that did not reply. The name of this member is part of the on-disk format. */
  readonly tags?: { readonly silent: readonly string[] };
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
  readonly #pending = new Map<number, BankResult & { readonly info: EpochInfo | null }>();

  constructor(
    private readonly config: Pick<NodeConfig, 'results' | 'directory' | 'unmaskedBreaks' | 'keepResults'>,
  ) {
    this.progress = readProgress(config.directory);
  }

  /** The epochs that wait to be written, in ascending order. */
  get pending(): number[] {
    return [...this.#pending.keys()].sort((a, b) => a - b);
  }

  add(result: BankResult, info: EpochInfo | null): void {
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
      const { manifest, bank, sealed, info } = result;
      const folder = epochFolder(this.config.results, epoch);
      const seal = sealDocument(manifest, sealed.seal);
      if (!existsSync(folder)) {
        const state = resultState(sealed);
        const files: ReturnType<typeof outcomeFiles> =
          state === 'complete'
            ? outcomeFiles(result, { unmaskedBreaks: this.config.unmaskedBreaks, advice: true })
            : new Map([['seal.json', jsonText(seal)]]);
        if (state === 'complete') for (const file of wholeTableFiles(sealed.outcome!)) files.set(...file);
        if (state === 'complete')
          files.set(
            DIFFERENCES_FILE,
            differencesJsonl(manifest.schema, sealed.outcome!, this.config.unmaskedBreaks),
          );
        for (const [name, text] of ledgerFiles(manifest, bank, sealed)) files.set(name, text);
        const run = runFields(runOf(sealed.seal.header));
        files.set(
          'epoch.json',
          jsonText({ version: 1, epoch, bank, state, written: new Date(), ...run, ...info }),
        );
        this.writeFolder(epoch, files);
      } else if ((readJson(join(folder, 'seal.json')) as typeof seal | null)?.value !== seal.value)
        inputError(folder, 'it has the result of another consortium; move it away');
      this.progress.published = epoch + 1;
      this.save();
      this.#pending.delete(epoch);
      onWritten(epoch, folder);
    }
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
