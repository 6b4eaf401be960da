/**
 * The version of a node's state folder, which covers every file in it. It is kept in `version.json`, which is read before
 * any other file, so a folder of another version is refused untouched. `migration.ts` raises it.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { integerIn } from '../../consortium/manifest/document-shapes.js';
import { NEWEST_PROTOCOL } from '../../consortium/manifest/protocol-version.js';
import { expectVersion } from '../../crypto/encoding/versions.js';
import { jsonText } from '../../report/text/formats.js';
import { asInput, asOutput, inputError, usageError } from '../../system/errors.js';
import { existsSync, readdirSync } from '../../system/files.js';
import { makeDirectory, replaceFile, SECRET_FILE } from '../../system/output.js';
import { SOFTWARE_VERSION } from '../../system/software.js';
import { readChecksummed, withChecksum } from '../ledger/files.js';

/**
 * Rewrites a state folder from one version to the next, in place. It may delete a cache that the node rebuilds. It need not
 * sync, or survive a crash, because every attempt starts from the copy.
 */
export type Migration = (directory: string) => void | Promise<void>;

/** The migrations, starting with the one from version 1 to 2. A change to any file's layout adds one, and none is ever removed. */
export const MIGRATIONS: readonly Migration[] = [];

/** The version of the state folders that this release writes. */
export const STATE_VERSION = MIGRATIONS.length + 1;

/** The name of the file that holds a {@link StateLabel}. */
export const LABEL_FILE = 'version.json';

const labelShape = v.object({
  version: integerIn(1),
  /** The version of the software that last ran on the folder. */
  software: v.string(),
  /** The newest protocol version that this software runs. */
  newestProtocol: integerIn(1),
  /** Set in the copy that a migration makes. The bank may have signed since, so the logs in it count as lost. */
  isCopy: v.optional(v.literal(true)),
  /** Set while a migration is under way, to the version of the copy from which it starts. */
  migratingFrom: v.optional(integerIn(1)),
});

/** The contents of {@link LABEL_FILE}. */
export type StateLabel = v.InferOutput<typeof labelShape>;

/** The label of a folder on which this release runs. */
export const OWN_LABEL: StateLabel = {
  version: STATE_VERSION,
  software: SOFTWARE_VERSION,
  newestProtocol: NEWEST_PROTOCOL,
};

/** Returns the names of the folders that hold the bank's store under each manifest. Every node that has run has one. */
export const storeFolderNames = (directory: string): string[] =>
  existsSync(directory) ? readdirSync(directory).filter((name) => /^from-\d+$/.test(name)) : [];

/**
 * Reads the label of a state folder, or returns null if the folder is new.
 * @throws `VERSION_UNSUPPORTED` for a version after `newest`; `INPUT_UNREADABLE`
 */
export function readStateLabel(directory: string, newest = STATE_VERSION): StateLabel | null {
  const file = join(directory, LABEL_FILE);
  if (!existsSync(file)) {
    if (storeFolderNames(directory).length === 0) return null;
    inputError(
      directory,
      `it has no ${LABEL_FILE}, so it is from a build that was never released, and is not migrated: move it away, and start once with --log lost`,
    );
  }
  // Every release keeps the checksum and this member as they are, so a flipped bit never passes for another version.
  const { version } = readChecksummed(v.object({ version: integerIn(1) }), file);
  asInput(directory, () => expectVersion('state folder', version, 1, newest));
  expectCopiesUnused(directory);
  return readChecksummed(labelShape, file);
}

/**
 * Refuses a folder whose copy has no mark. A node has then run on both, and nothing shows which ran last, so the logs of
 * either may lack a signature.
 */
function expectCopiesUnused(directory: string): void {
  for (const name of readdirSync(directory).filter((each) => each.startsWith('copy-of-version-'))) {
    const file = join(directory, name, LABEL_FILE);
    if (existsSync(file) && !readChecksummed(v.pick(labelShape, ['isCopy']), file).isCopy)
      inputError(
        directory,
        `a node has run on its ${name}, so either may be out of date: move the whole folder away, and start once with --log lost`,
      );
  }
}

/**
 * Checks that this release can use a state folder as it is. Returns its label, or null if it is new.
 * @throws `VERSION_UNSUPPORTED`, `INPUT_UNREADABLE`
 */
export function expectCurrentState(directory: string): StateLabel | null {
  const label = readStateLabel(directory);
  const version = label?.migratingFrom ?? label?.version ?? STATE_VERSION;
  if (version < STATE_VERSION)
    inputError(
      directory,
      `it has state folder version ${version}: start the node with this release, which migrates it to version ${STATE_VERSION}`,
    );
  return label;
}

/**
 * Like {@link expectCurrentState}, but creates and labels a new folder.
 * @throws `VERSION_UNSUPPORTED`, `INPUT_UNREADABLE`, `OUTPUT_FAILED`
 */
export const openStateFolder = (directory: string): StateLabel =>
  expectCurrentState(directory) ?? writeStateLabel(directory, OWN_LABEL);

/**
 * Durably replaces the label of a folder, and returns it.
 * @throws `OUTPUT_FAILED`
 */
export function writeStateLabel(directory: string, label: StateLabel): StateLabel {
  asOutput(directory, () => makeDirectory(directory, 0o700));
  replaceFile(join(directory, LABEL_FILE), withChecksum(jsonText(label)), { mode: SECRET_FILE });
  return label;
}

/**
 * Checks that the node on a state folder runs a protocol version. A command may be newer than that node, and the other
 * banks would switch to a manifest that the command signed, and leave the node behind.
 * @throws `USAGE_INVALID`, or as {@link readStateLabel}
 */
export function expectNodeRuns(directory: string, protocol: number): void {
  const { software, newestProtocol } = readStateLabel(directory) ?? OWN_LABEL;
  if (protocol > newestProtocol)
    usageError(
      `this bank’s node runs Concordat ${software}, which lacks protocol ${protocol}: first restart it with this release`,
    );
}
