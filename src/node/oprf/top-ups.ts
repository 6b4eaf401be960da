/**
 * Top-ups: an operator's orders to add OPRF tokens for one bank at this bank's server. Each order is a file
 * in the state folder, which the running node renames when it takes the order. The files are never deleted,
 * so the folder is the audit log of all top-ups.
 */

import { join } from 'node:path';
import * as v from 'valibot';
import { integerIn } from '../../consortium/manifest/document-shapes.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { MAX_TOP_UP } from '../../protocol/bank/oprf/server.js';
import { throwInputError } from '../../system/errors.js';
import { existsSync, readdirSync, renameSync } from '../../system/files.js';
import { readJson } from '../../system/input.js';
import { jsonText } from '../../system/json-file.js';
import { createFiles, makeDirectory, SECRET_FILE, SECRET_FOLDER } from '../../system/output.js';
import { randomBytes } from '../../system/random.js';
import { wallTime } from '../../system/time.js';

const topUpShape = v.object({
  bank: v.string(),
  tokens: integerIn(1, MAX_TOP_UP),
  reason: v.string(),
  user: v.string(),
  time: v.string(),
});

/**
 * An order to add `tokens` for `bank`, with the operator's reason and user name, and the time in ISO 8601.
 */
type TopUp = v.InferOutput<typeof topUpShape>;

const PENDING = '.pending.json';

const folderIn = (stateFolder: string): string => join(stateFolder, 'oprf', 'top-ups');

/**
 * Records an order for the node of this state folder, and returns the path of its file.
 * @throws `OUTPUT_FAILED`
 */
export function orderTopUp(stateFolder: string, order: Omit<TopUp, 'time'>): string {
  const time = new Date(wallTime()).toJSON();
  const path = join(folderIn(stateFolder), `${time.replaceAll(':', '')}-${toHex(randomBytes(4))}${PENDING}`);
  makeDirectory(folderIn(stateFolder), SECRET_FOLDER);
  createFiles([{ path, text: jsonText({ time, ...order }), mode: SECRET_FILE }]);
  return path;
}

/**
 * Takes the oldest pending order, or returns null. The file is renamed first, so that a crash can lose a
 * top-up but a restart does not repeat it, and an invalid file is reported once.
 * @throws `INPUT_UNREADABLE`, or the error of the file system
 */
export function takeTopUp(stateFolder: string, manifest: Manifest): TopUp | null {
  const folder = folderIn(stateFolder);
  const names = existsSync(folder) ? readdirSync(folder).sort() : [];
  const pending = names.find((name) => name.endsWith(PENDING));
  if (!pending) return null;
  const renamed = (ending: string): string => join(folder, pending.replace(PENDING, ending));
  const file = renamed('.refused.json');
  renameSync(join(folder, pending), file);
  const { success, output } = v.safeParse(topUpShape, readJson(file));
  if (!success || manifest.indexOf(output.bank) < 0) {
    throwInputError(file, 'it is damaged, or names no member. Run `concordat node top-up` again');
  }
  renameSync(file, renamed('.taken.json'));
  return output;
}
