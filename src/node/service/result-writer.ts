import { existsSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { sealDocument } from '../../protocol/seal/documents.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { type BankResult, outcomeFiles } from '../../report/outcome-files.js';
import { inputError, outputError, systemReason } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { replaceDirectory, replaceFile, temporaryBeside } from '../../system/output.js';
import { Ledger } from '../ledger/ledger.js';
import { ledgerFiles } from '../ledger/observations.js';
import type { NodeConfig } from './config-schema.js';
import { type ConsortiumConfiguration, latestConfiguration } from './reconfiguration.js';

/** The folder of an epoch. */
export const epochFolder = (results: string, epoch: number): string =>
  join(results, String(epoch).padStart(6, '0'));

/** What a node knows of an epoch that it began. */
export interface EpochInfo {
  /** The scheduled time that it was for, by ISO 8601. */
  readonly scheduled: string | null;
  readonly records: number;
  /** Rows left out, and how the export was read; not known after a restart in the epoch. */
  readonly skipped?: number;
  readonly notices?: readonly string[];
  readonly durationMs?: number;
  /** The OPRF servers that did not reply. */
  readonly tags?: { readonly silent: readonly string[] };
}

/** `complete` with rows; `seal-only` where the bank was away or late; `differs` where it computed what was not sealed. */
export const resultState = ({ outcome, seal }: BankResult['sealed']) =>
  outcome === null ? 'seal-only' : equalBytes(outcome.root, seal.root) ? 'complete' : 'differs';

/** What a node remembers besides its store. Nothing that it signs depends on it. */
export interface NodeProgress {
  /** The first epoch that has had no folder. */
  published: number;
  /** The scheduled time last served, and up to when this node owes none; milliseconds since 1970. */
  served: number;
  since: number;
}

/** @throws `INPUT_UNREADABLE` */
export function readProgress(directory: string): NodeProgress {
  const file = join(directory, 'progress.json');
  if (!existsSync(file)) return { published: 0, served: 0, since: Date.now() };
  const { published, served, since } = (readJson(file) ?? {}) as NodeProgress;
  if (![published, served, since].every((each) => Number.isSafeInteger(each) && each >= 0))
    inputError(file, 'it is not what a node writes; it may be removed');
  return { published, served, since };
}

/** Sealed epochs on their way into folders, in order. A folder appears whole by one rename, and is never changed. */
export class ResultWriter {
  readonly progress: NodeProgress;
  #isSwept = false;
  #prunedAt = 0;
  readonly #pending = new Map<number, BankResult & { readonly taking: EpochInfo | null }>();

  constructor(
    private readonly config: Pick<NodeConfig, 'results' | 'directory' | 'unmaskedBreaks' | 'keepResults'>,
  ) {
    this.progress = readProgress(config.directory);
  }

  /** Epochs that have no folder yet. */
  get pending(): number[] {
    return [...this.#pending.keys()].sort((a, b) => a - b);
  }

  add(result: BankResult, taking: EpochInfo | null): void {
    const { epoch } = result.sealed;
    if (epoch >= this.progress.published && !this.#pending.get(epoch)?.sealed.outcome)
      this.#pending.set(epoch, { ...result, taking });
  }

  /** Removes what a process left that was killed while it wrote, and what was pruned. */
  #sweep(): void {
    for (const folder of [this.config.results, this.config.directory].filter((each) =>
      statSync(each, { throwIfNoEntry: false })?.isDirectory(),
    ))
      for (const name of readdirSync(folder))
        if (/^(\d+(\.\w+\.json)?|records|progress\.json)\.tmp-[\da-f]{12}$/.test(name))
          rmSync(join(folder, name), { recursive: true });
  }

  /** Writes all that waits. @throws `OUTPUT_FAILED`; the rest goes on waiting */
  flush(onWritten: (epoch: number, folder: string) => void): void {
    for (const epoch of this.pending) {
      if (!this.#isSwept) this.#sweep();
      this.#isSwept = true;
      const result = this.#pending.get(epoch)!;
      const { manifest, bank, sealed, taking } = result;
      const folder = epochFolder(this.config.results, epoch);
      const seal = sealDocument(manifest, sealed.seal);
      if (!existsSync(folder)) {
        const state = resultState(sealed);
        const files: ReturnType<typeof outcomeFiles> =
          state === 'complete'
            ? outcomeFiles(result, { unmaskedBreaks: this.config.unmaskedBreaks, advice: true })
            : new Map([['seal.json', jsonText(seal)]]);
        for (const [name, text] of ledgerFiles(manifest, bank, sealed)) files.set(name, text);
        files.set('epoch.json', jsonText({ version: 1, epoch, bank, state, written: new Date(), ...taking }));
        replaceDirectory(folder, files);
      } else if ((readJson(join(folder, 'seal.json')) as typeof seal | null)?.value !== seal.value)
        inputError(folder, 'it has the result of another consortium; move it away');
      this.progress.published = epoch + 1;
      this.save();
      this.#pending.delete(epoch);
      onWritten(epoch, folder);
    }
  }

  /**
   * Deletes the oldest folder beyond `keepResults`, with all that is in it: one at a call, so that a backlog holds up no epoch. It goes
   * as it came, by one rename. What is not the folder of an epoch that this node has passed is neither counted nor touched.
   * @throws `OUTPUT_FAILED`
   */
  prune(onRemoved: (epoch: number) => void): void {
    const { results, keepResults } = this.config;
    const { published } = this.progress;
    if (keepResults === undefined || this.#prunedAt === published || !existsSync(results)) return;
    try {
      this.#sweep();
      const [oldest] = readdirSync(results, { withFileTypes: true })
        .filter((entry) => entry.isDirectory() && /^(\d{6}|[1-9]\d{6,})$/.test(entry.name))
        .map(({ name }) => Number(name))
        .filter((epoch) => epoch < published)
        .sort((a, b) => a - b)
        .slice(0, -keepResults);
      if (oldest === undefined) {
        // Signatures for receipts serve nothing without their folder, and may have come after it went.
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
    } catch (error) {
      outputError(results, systemReason(error), { cause: error });
    }
  }

  /** Makes the progress durable. @throws `OUTPUT_FAILED` */
  save(): void {
    replaceFile(join(this.config.directory, 'progress.json'), jsonText(this.progress));
  }
}

/** The ledger over a node's results, which follows changes of the manifest. */
export function ledgerOf(config: NodeConfig, known: ConsortiumConfiguration, suite: Suite): Ledger {
  let latest = known;
  const manifestAt = (epoch: number) => {
    latest = latestConfiguration(latest, config.successors, suite);
    let era = latest;
    while (era.previous && era.chain.epoch > epoch) era = era.previous;
    return era.manifest;
  };
  return new Ledger({ bank: config.bank, results: config.results, ledger: config.ledger, suite, manifestAt });
}
