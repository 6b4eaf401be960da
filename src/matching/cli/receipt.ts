/** `concordat receipt --match`: writes a proof that two parties matched certain rows. */

import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { Option } from 'commander';
import { wholeNumber } from '../../cli/options.js';
import { type JsonFlag, printLines } from '../../cli/output.js';
import { readManifest } from '../../consortium/manifest/documents.js';
import { loadSuite } from '../../consortium/manifest/load-suite.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { jsonText } from '../../report/text/formats.js';
import { asVerification } from '../../report/text/not-verified.js';
import { grouped } from '../../report/text/numbers.js';
import { usageError } from '../../system/errors.js';
import { readInput, readJson } from '../../system/input.js';
import { expectFile, expectNoInput, writeFile } from '../../system/output.js';
import { issueMatchReceipt } from '../core/receipt.js';
import { findMatch, MAX_PROOFS_BYTES, PROOFS_FILE } from '../report/proofs-file.js';
import { describeMatchReceipt } from '../report/verified.js';
import { manifestsFrom } from './verify.js';

interface Flags extends JsonFlag {
  readonly match?: number;
  readonly key?: readonly string[];
  readonly manifest?: string;
  readonly out: string;
}

/** The part of `concordat receipt` for bilateral matching. */
export const MATCH_RECEIPTS = {
  option: new Option(
    '--match <number>',
    'instead of a key: the number of a match in the first column of matched.csv (experimental)',
  )
    .argParser(wholeNumber(1))
    .conflicts(['key', 'absent', 'node', 'oprfFrom', 'signers']),
  issue(folder: string, flags: Flags): Promise<void> | null {
    if (flags.match !== undefined) return writeReceipt(folder, flags.match, flags);
    if (!flags.key) usageError('give --key for a reconciled table, or --match for matched rows');
    if (existsSync(join(folder, PROOFS_FILE)))
      usageError(
        `${folder} holds matched rows, which have no key: give --match with a number from matched.csv`,
      );
    return null;
  },
};

/**
 * Writes the receipt for a match, after verifying it as its reader will.
 * @param folder the folder of a period in a node's results
 * @param match the number of the match in `matched.csv`
 * @throws `InputOutputError`
 */
async function writeReceipt(folder: string, match: number, flags: Flags): Promise<void> {
  const { manifest: manifestFile = join(folder, 'manifest.json'), out } = flags;
  const proofsFile = join(folder, PROOFS_FILE);
  if (!existsSync(proofsFile))
    usageError(
      `${folder} has no ${PROOFS_FILE}: give a folder of a node’s results, because \`concordat match\` signs nothing`,
    );
  expectFile(out);
  expectNoInput(dirname(out), [basename(out)], [manifestFile, proofsFile, join(folder, 'matched.csv')]);
  // The manifest comes first, because proofs of another protocol version would look damaged.
  const manifestJson = readJson(manifestFile);
  const suite = await loadSuite();
  const manifest = asVerification(manifestFile, () => readManifest(manifestJson, suite));
  const proofs = readInput(proofsFile, MAX_PROOFS_BYTES);
  const found = asVerification(proofsFile, () => findMatch(proofs, match));
  if (typeof found === 'number')
    return usageError(`--match: there is no match ${match}, because matched.csv has only ${grouped(found)}`);
  // A node keeps its later manifests beside its first.
  const successors = join(dirname(manifestFile), 'successors');
  const isLater = !equalBytes(found.source.coSigned.result.consortiumId, manifest.consortiumId);
  const manifests =
    isLater && existsSync(successors)
      ? manifestsFrom({ flags: { successors }, suite }, manifest)
      : [manifest];
  const receipt = asVerification(proofsFile, () =>
    issueMatchReceipt(manifests, found.source, found.leaf, suite),
  );
  const { json } = asVerification(proofsFile, () => describeMatchReceipt(manifests, receipt, suite));
  writeFile(out, jsonText(receipt));
  const names = receipt.parties.map(({ name }) => name).join(' and ');
  printLines(flags, { ...json, file: out }, [
    `${out}: ${names} matched these rows in period ${receipt.period}.`,
    'It shows the shared fields of this match, and nothing of other rows.',
  ]);
}
