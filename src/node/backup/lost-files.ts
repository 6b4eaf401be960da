/** Finds the files that an earlier archive has, and that a node has since lost. */

import { posix } from 'node:path';
import { createReadStream } from '../../system/files.js';
import { nextTurn } from '../../system/time.js';
import { OBSERVATIONS_FILE, sealsFolder } from '../results/folders.js';
import { DISCLOSURES_FOLDER } from './disclosures.js';
import { type ArchivedFile, COMBINED_SEAL, checksumOf, type Inventory, nameBelow } from './inventory.js';

/** The changes of a file that are no loss. No file may become empty or damaged. */
type Rule = 'stays-equal' | 'stays-valid' | 'grows' | 'may-change' | 'may-go';

/** The rules for the names below each folder of a node. The first match counts, and others may go. */
const RULES: Record<'ledger' | 'results' | 'successors' | 'directory', readonly (readonly [RegExp, Rule])[]> =
  {
    ledger: [[/^(secret|journal\/\d+)\.json$/, 'stays-equal']],
    results: [
      // A seal with a late certificate, or with other signers, may replace these.
      [/^(\d{6,}\/late|seals\/\d{6,})\/seal\.json$/, 'stays-valid'],
      [/^(seals\/)?\d{6,}\//, 'stays-equal'],
      [/^missed-days\/\d+\.json$/, 'may-change'],
    ],
    // Consents are withdrawn, and keystores erased, by deleting them.
    successors: [[/^(\d+\.succession|\w+\.dialect|setup|attempts\/.+)\.json$/, 'may-change']],
    directory: [[RegExp(`^${DISCLOSURES_FOLDER}/`), 'grows']],
  };

const SEALS = sealsFolder('.');
/** The number of files that are compared between two pauses. A bank may run in this process. */
const FILES_PER_TURN = 10_000;

/** The facts that the comparison needs about the node and its new backup. */
export interface Present {
  readonly inventory: Inventory;
  /** The path of each archived file that is not part of an epoch, by its name. */
  readonly sources: ReadonlyMap<string, string>;
  /** Whether each node prunes its history, because `keepEpochs` is set. */
  readonly prunesHistory: readonly boolean[];
  /** For each node, the epoch before which `keepResults` prunes the results, or 0 if it prunes none. */
  readonly prunedBefore: readonly number[];
  /** The names of the files that the configuration needs, and that must therefore stay. */
  readonly needed: ReadonlySet<string>;
  /** Returns whether a name below the results of the node with this index is a valid seal of its epoch. */
  isValidSeal(node: number, name: string): boolean;
}

/** A file or folder that the earlier archive has in a better state. */
export interface LostFile {
  /** The name in the earlier archive. */
  readonly name: string;
  readonly problem: 'is missing' | 'is empty' | 'is damaged' | 'has changed';
}

/** The name that an earlier file should have in the new archive, where its folder may lie elsewhere. */
interface Expectation {
  readonly name: string;
  readonly rule: Rule;
  /** The test of a seal that has changed. */
  readonly isValid?: () => boolean;
}

/** Compares two archives of one bank. A folder that is missing as a whole is listed once. */
export async function lostFiles(earlier: Inventory, present: Present): Promise<LostFile[]> {
  const folders = foldersOf(present.inventory);
  const problemByName = new Map<string, LostFile['problem']>();
  let count = 0;
  for (const [name, before] of earlier.files) {
    if (++count % FILES_PER_TURN === 0) await nextTurn();
    if (before.size === 0 || before.isDamaged || before.isPlaceholder) continue;
    const expected = expectationOf(name, earlier, present, folders);
    const problem = await problemOf(before, expected, present);
    if (!problem) continue;
    problemByName.set(problem === 'is missing' ? missingPart(name, expected.name, folders) : name, problem);
  }
  return Array.from(problemByName, ([name, problem]) => ({ name, problem }));
}

function foldersOf({ files }: Inventory): Set<string> {
  const folders = new Set(['.']);
  for (const name of files.keys()) {
    for (let folder = posix.dirname(name); !folders.has(folder); folder = posix.dirname(folder)) {
      folders.add(folder);
    }
  }
  return folders;
}

function expectationOf(
  name: string,
  earlier: Inventory,
  present: Present,
  folders: ReadonlySet<string>,
): Expectation {
  for (const [i, before] of earlier.layouts.entries()) {
    const now = present.inventory.layouts[i] ?? before;
    if (name === before.manifest) return { name: now.manifest, rule: 'stays-equal' };
    for (const folder of ['ledger', 'results', 'successors', 'directory'] as const) {
      const rest = nameBelow(before[folder], name);
      const rule = rest && RULES[folder].find(([pattern]) => pattern.test(rest))?.[1];
      if (!rest || !rule) continue;
      if (folder === 'results') return expectationOfResult(rest, rule, i, earlier, present, folders);
      const isPruned = rule === 'grows' && present.prunesHistory[i];
      return { name: posix.join(now[folder], rest), rule: isPruned ? 'may-change' : rule };
    }
  }
  return { name, rule: COMBINED_SEAL.test(name) || present.needed.has(name) ? 'may-change' : 'may-go' };
}

/**
 * Allows for pruning, which leaves only an epoch's best seal and its observations, among the seals. It also
 * allows for a late result that was replaced as a whole.
 * @param rest the file's name below the results of the node with the index `node`
 */
function expectationOfResult(
  rest: string,
  rule: Rule,
  node: number,
  earlier: Inventory,
  present: Present,
  folders: ReadonlySet<string>,
): Expectation {
  const { files, layouts } = present.inventory;
  const before = earlier.layouts[node]!;
  const inResults = (name: string): string => posix.join((layouts[node] ?? before).results, name);
  const expect = (name: string, itsRule: Rule): Expectation => ({
    name: inResults(name),
    rule: itsRule,
    isValid: () => present.isValidSeal(node, name),
  });

  const [epoch, part] = rest.split('/') as [string, string];
  const isPruned =
    Number(epoch) < (present.prunedBefore[node] ?? 0) &&
    !folders.has(inResults(epoch)) &&
    files.has(inResults(`${SEALS}/${epoch}/seal.json`));
  if (isPruned && part === 'seal.json') return expect(`${SEALS}/${rest}`, 'stays-valid');
  if (isPruned) return expect(`${SEALS}/${rest}`, part === OBSERVATIONS_FILE ? rule : 'may-go');
  if (part !== 'late' || rule === 'stays-valid') return expect(rest, rule);

  const seal = `${epoch}/late/seal.json`;
  const isReplaced =
    files.get(inResults(seal))?.checksum !== earlier.files.get(posix.join(before.results, seal))?.checksum;
  return expect(rest, isReplaced ? 'may-change' : rule);
}

async function problemOf(
  before: ArchivedFile,
  { name, rule, isValid }: Expectation,
  { inventory, sources }: Present,
): Promise<LostFile['problem'] | null> {
  const now = inventory.files.get(name);
  if (!now) return rule === 'may-go' ? null : 'is missing';
  if (now.size === 0) return 'is empty';
  if (now.isDamaged) return 'is damaged';
  if (now.checksum === before.checksum || rule === 'may-change' || rule === 'may-go') return null;
  if (rule === 'stays-valid') return isValid?.() ? null : 'is damaged';
  if (rule === 'stays-equal' || now.size <= before.size) return 'has changed';

  const start = createReadStream(sources.get(name)!, { end: before.size - 1 });
  // A file that cannot be read again may have been set aside meanwhile. Keeping an archive too many is safe.
  return (await checksumOf(start).catch(() => null)) === before.checksum ? null : 'has changed';
}

/** Returns the highest folder above a missing file of which the new archive has nothing, or else the file. */
function missingPart(earlierName: string, expectedName: string, folders: ReadonlySet<string>): string {
  const earlierFolder = posix.dirname(earlierName);
  const expectedFolder = posix.dirname(expectedName);
  if (folders.has(expectedFolder) || earlierFolder === '.') return earlierName;
  return missingPart(earlierFolder, expectedFolder, folders);
}
