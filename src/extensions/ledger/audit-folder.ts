/**
 * Writes the folder that a bank gives its auditor, on which `concordat breaks` verifies and lists the ledger.
 *
 * It takes only the files that it names, so the folder has no row, keystore, evidence or setting of the node.
 * The ledger masks sensitive values, but its observations have plain digests, against which an auditor could
 * test guesses of them. The copy therefore has keyed digests, and lacks their key.
 */

import { basename, dirname, join } from 'node:path';
import { keptSeals, missedDaysFile, OBSERVATIONS_FILE, observedEpochs } from '../../node/results/index.js';
import { LineStore } from '../../node/storage/line-store.js';
import { asOutput } from '../../system/errors.js';
import { renameSync } from '../../system/files.js';
import { pathsIn, readInput } from '../../system/input.js';
import { jsonText, withChecksum } from '../../system/json-file.js';
import { removeLeftovers, temporaryOfProcess, tryToRemove } from '../../system/leftovers.js';
import {
  DATA_FILE,
  expectNew,
  type FileContent,
  replaceDirectory,
  syncDirectory,
} from '../../system/output.js';
import { type Ledger, MISSED_IDS_FILE } from './ledger.js';
import { type BreakObservation, lastChangeOf, observationLines, readObservations } from './observations.js';

/** The paths of a consortium's first manifest, and of the reconfigurations that lead to its successors. */
interface ManifestPaths {
  readonly manifest: string;
  readonly reconfigurations: readonly string[];
}

/**
 * Copies a ledger as far as it has been read, so the node may keep running. The folder appears whole or not
 * at all. It must be new, because an existing one may have files that the auditor must not get.
 * @throws `OUTPUT_FAILED`, `INPUT_UNREADABLE`
 */
export function writeAuditFolder(path: string, ledger: Ledger, paths: ManifestPaths): void {
  expectNew(path);
  removeLeftovers(path);
  const temporary = temporaryOfProcess(path);
  try {
    replaceDirectory(temporary, signedFilesOf(ledger, paths));
    copyEpochs(ledger, join(temporary, 'results'));
    asOutput(path, () => {
      renameSync(temporary, path);
      syncDirectory(dirname(path));
    });
  } finally {
    tryToRemove(temporary);
  }
}

/** Returns the manifests and the journal, with the two files that let a command read them. */
function signedFilesOf(
  ledger: Ledger,
  { manifest, reconfigurations }: ManifestPaths,
): Map<string, FileContent> {
  const { bank, masterTable, ledger: folder } = ledger.options;
  // Every configuration names a keystore. Only `breaks policy` would open it.
  const config = { bank, keys: { keystore: 'not-included' }, masterTable };
  const files = new Map<string, FileContent>([
    ['node.json', jsonText(config)],
    ['manifest.json', [readInput(manifest)]],
    [`ledger/${MISSED_IDS_FILE}`, withChecksum(jsonText({ version: 1, ids: ledger.missedEntryIds() }))],
  ]);
  for (const file of reconfigurations) files.set(`successors/${basename(file)}`, [readInput(file)]);
  for (const file of pathsIn(join(folder, 'journal'), /\.json$/).slice(0, ledger.journal.length)) {
    files.set(`ledger/journal/${basename(file)}`, [readInput(file)]);
  }
  return files;
}

/** Copies the best seal, the observations and the missed days of each epoch. */
function copyEpochs(ledger: Ledger, target: string): void {
  const { results } = ledger.options;
  const store = new LineStore(observedEpochs.storeFolder(results));
  const copiedStore = new LineStore(observedEpochs.storeFolder(target), DATA_FILE, 'state');
  /**
   * The last version of the observations that was copied: its number in the bank's store and in the copy's.
   */
  let last: { readonly original: number | null; readonly changedIn: number } | undefined;

  /** Returns the number of an epoch's observations in the copy's store, or null if the bank has none. */
  function copyObservations(folder: string, epoch: number): number | null {
    const original = lastChangeOf(folder);
    if (original !== null && original === last?.original) return last.changedIn;
    const observations = readObservations(folder, store);
    if (!observations) return null;

    const breaks = observations.breaks.map((each) => withKeyedDigests(each, ledger));
    const lines = observationLines({ ...observations, breaks }, copiedStore);
    last = { original, changedIn: copiedStore.write(epoch, last?.changedIn ?? null, lines).changedIn };
    return last.changedIn;
  }

  try {
    for (const epoch of keptSeals.epochs(results).filter((each) => each <= ledger.epoch)) {
      const folder = observedEpochs.folderOf(results, epoch);
      const changedIn = folder === null ? null : copyObservations(folder, epoch);
      const files = new Map<string, FileContent>();
      if (changedIn !== null) files.set(OBSERVATIONS_FILE, withChecksum(jsonText({ version: 1, changedIn })));
      observedEpochs.copySeal(results, epoch, target, files);
      const days = missedDaysFile.read(results, epoch);
      if (days) missedDaysFile.write(target, epoch, days);
    }
  } finally {
    store.close();
    copiedStore.close();
  }
}

/**
 * Returns an observation with keyed digests. It lacks the records, and the locator, which only a running node
 * needs.
 */
function withKeyedDigests({ records, ...observation }: BreakObservation, ledger: Ledger): BreakObservation {
  const { identity, facts, key } = observation.secret;
  const secret = {
    identity: ledger.keyedDigest(identity),
    facts: ledger.keyedDigest(facts),
    key: ledger.keyedDigest(key),
  };
  return { ...observation, secret };
}
