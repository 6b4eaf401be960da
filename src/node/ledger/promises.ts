/** Decides from sealed conflict tables whether a bank kept its promise to fix a record. */

import { join } from 'node:path';
import * as v from 'valibot';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { equalBytes, equalOrAbsent, fromHex } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { isBaseRowId } from '../../data/conflict/base-version.js';
import { conflictTableCodec } from '../../data/conflict/conflict.js';
import { commonSetRoot } from '../../data/sketch/numbered-claims.js';
import { SketchKey } from '../../data/sketch/sketch-key.js';
import {
  draftCodec,
  draftDigest,
  draftSalt,
  matchesHeader,
  maxTableRows,
  saltedRoot,
  tableRule,
} from '../../protocol/draft/draft.js';
import { sketchKeyOf } from '../../protocol/draft/new-view.js';
import type { Seal } from '../../protocol/seal/seal.js';
import { existsSync } from '../../system/files.js';
import { folderWithSeal, parseJsonAs, pathsIn, readJsonAs } from './files.js';
import { DRAFT_FILE, hex32, lastChangeOf, naturalNumber } from './observations.js';
import { ledgerError, type PromiseStatement, promiseShape, signedShape } from './statements.js';

/** An epoch in a bank's results. */
export interface StoredEpoch {
  /** Returns the epoch's folder, which moves when the epoch is pruned. */
  readonly findFolder: () => string;
  readonly manifest: Manifest;
  readonly seal: Seal;
  /**
   * Each bank's disclosure penalty at the start of the epoch. Decoding the epoch's
   * conflict table requires it.
   */
  readonly disclosurePenalties: readonly number[];
}

/**
 * The verdict on a promise. `unproven` means that it is due, but the seals show it neither kept nor broken.
 */
export interface PromiseVerdict {
  readonly verdict: 'pending' | 'kept' | 'broken' | 'unproven';
  readonly why: string;
}

/**
 * Judges a promise by one conflict table: that of the first epoch, from the due epoch on, in which the
 * promising bank is an input. That bank attested its own column, so no other bank is trusted.
 * No epoch can be skipped in favour of a more convenient one.
 * @param manifest the manifest under which the promise was made
 * @param last the last epoch that the ledger has read
 * @throws `LEDGER_REFUSED` if a stored draft is not the sealed one
 */
export function judgePromise(
  statement: PromiseStatement,
  manifest: Manifest,
  epochs: ReadonlyMap<number, StoredEpoch>,
  last: number,
  suite: Suite,
): PromiseVerdict {
  for (let epoch = statement.due; epoch <= last; epoch++) {
    const stored = epochs.get(epoch);
    if (!stored || !equalBytes(stored.manifest.schema.digest, manifest.schema.digest))
      return { verdict: 'unproven', why: `epoch ${epoch} is not here, or has another schema` };
    if (!haveSameOprfKey(stored.manifest, manifest))
      return { verdict: 'unproven', why: `epoch ${epoch} has another OPRF key` };
    const position = stored.seal.header.inputs.indexOf(stored.manifest.indexOf(statement.bank));
    if (position < 0) continue;
    const [verdict, why] = verdictByTable(statement, stored, position, suite);
    const doubt = verdict === 'kept' ? doubtAboutBreak(statement, epochs, suite) : null;
    if (doubt) return { verdict: 'unproven', why: doubt };
    return { verdict, why: `in epoch ${epoch} ${why}` };
  }
  return last < statement.due
    ? { verdict: 'pending', why: `epoch ${statement.due} is not sealed yet` }
    : { verdict: 'unproven', why: `${statement.bank} has been no input since it was due` };
}

/**
 * Returns whether two manifests have the same OPRF key, or none. With the same schema, keys and records then
 * have the same digests.
 */
const haveSameOprfKey = (a: Manifest, b: Manifest): boolean =>
  equalOrAbsent(a.oprf?.commitments[0] ?? null, b.oprf?.commitments[0] ?? null);

/**
 * Returns the reason to doubt that there was a break when a promise was made, or null. A promise about an invented
 * digest, which belongs to no key, would otherwise always count as kept.
 */
function doubtAboutBreak(
  statement: PromiseStatement,
  epochs: ReadonlyMap<number, StoredEpoch>,
  suite: Suite,
): string | null {
  // An epoch whose breaks are unchanged has no draft, so the epoch of their last change stands for it.
  const folder = epochs.get(statement.epoch)?.findFolder();
  const epoch = (folder ? lastChangeOf(folder) : null) ?? statement.epoch;
  const made = epochs.get(epoch);
  // A bank that joined later, or skipped that epoch, can judge only by the epoch in which the promise is due.
  if (!made) return null;
  if (!existsSync(join(made.findFolder(), DRAFT_FILE)))
    return `this bank has no draft.json of epoch ${epoch}; that of the promising bank will do`;
  const position = made.seal.header.inputs.indexOf(made.manifest.indexOf(statement.bank));
  const isVacuous = position < 0 || verdictByTable(statement, made, position, suite)[0] === 'kept';
  return isVacuous ? `epoch ${statement.epoch} shows nothing that it had to fix` : null;
}

/** Returns whether a promise in the ledger may be judged by an epoch's draft. An unreadable promise may be. */
export function isDraftNeeded(
  { results, ledger }: { readonly results: string; readonly ledger: string },
  epoch: number,
): boolean {
  const isNeededBy = (file: string): boolean => {
    const promise = parseJsonAs(promiseShape, readJsonAs(signedShape, file).text, file);
    if (epoch <= promise.epoch)
      return epoch === (lastChangeOf(folderWithSeal(results, promise.epoch)) ?? promise.epoch);
    for (let earlier = promise.due; earlier < epoch; earlier++) {
      const seal = join(folderWithSeal(results, earlier), 'seal.json');
      if (!existsSync(seal) || readJsonAs(inputsShape, seal).inputs.includes(promise.bank)) return false;
    }
    return epoch >= promise.due;
  };
  return unlessRefused(() => pathsIn(join(ledger, 'promises'), /\.json$/).some(isNeededBy)) ?? true;
}

const inputsShape = v.object({ inputs: v.array(v.string()) });

/** The shape of `draft.json`: the agreed draft, and the digests of the base's rows that its table names. */
const draftFileShape = v.object({
  canonical: v.string(),
  baseRows: v.array(
    v.object({ number: v.pipe(naturalNumber, v.maxValue(2 ** 32 - 1)), key: hex32, record: hex32 }),
  ),
  commonClaimsRoot: v.optional(hex32),
});

function verdictByTable(
  statement: PromiseStatement,
  { findFolder, manifest, seal, disclosurePenalties }: StoredEpoch,
  position: number,
  suite: Suite,
): [PromiseVerdict['verdict'], string] {
  const file = join(findFolder(), DRAFT_FILE);
  if (!existsSync(file))
    return ['unproven', 'this bank has no draft.json; that of the promising bank will do'];
  const { canonical, baseRows, commonClaimsRoot } = readJsonAs(draftFileShape, file);
  const draft = decode(draftCodec(manifest.size), fromHex(canonical));
  const { header } = seal;
  if (!matchesHeader(draft) || !equalBytes(draftDigest(draft.header), draftDigest(header)))
    ledgerError(`${file} is not the draft that was sealed`);
  const rule = tableRule(manifest, { disclosurePenalties }, header);
  const table = unlessRefused(() =>
    decode(conflictTableCodec(header.inputs.length, rule, maxTableRows(manifest)), draft.table),
  );
  if (!table) return ['unproven', 'the table cannot be read without the seals before it'];
  const key = new SketchKey(sketchKeyOf(manifest, suite.vrf.proofToHash(draft.saltProof)));
  const numbers = table.rows.flatMap(({ id }) => (isBaseRowId(id) ? [key.baseRowNumber(id)] : []));
  if (numbers.join() !== baseRows.map(({ number }) => number).join())
    return ['unproven', "draft.json does not list the base's rows of the table"];
  if (baseRows.length > 0) {
    if (!commonClaimsRoot)
      return ['unproven', "this bank's draft.json cannot prove the base's rows; that of any input will do"];
    const rows = baseRows.map((row) => ({ ...row, key: fromHex(row.key), record: fromHex(row.record) }));
    const root = commonSetRoot(fromHex(commonClaimsRoot), rows);
    if (!equalBytes(saltedRoot(draftSalt(draft.saltProof), root), header.commonRoot))
      ledgerError(`${file} does not have the base's rows that were sealed`);
  }
  const baseRow = baseRows.find((each) => each.key === statement.key);
  const id = baseRow ? key.baseRowId(baseRow.number) : key.keyId(fromHex(statement.key));
  const row = table.rows.find((each) => equalBytes(each.id, id));
  if (!row) return ['kept', 'no two banks differ on the key'];
  const { classification } = row;
  const version = row.column[position]!;
  if (version === 0) {
    if (classification.exists === false) return ['kept', 'it lacks the key, as agreed'];
    if (statement.wrong === null) return ['broken', 'it still lacks the key'];
    if (classification.exists) return ['broken', 'it lacks a key that exists'];
    return classification.class === 'unvouched'
      ? ['kept', 'it has withdrawn the record']
      : ['unproven', 'it is open whether the key exists'];
  }
  if (classification.class === 'unvouched' || classification.exists === false)
    return ['broken', 'it holds a key that too few hold'];
  if (classification.class === 'settled')
    return version === classification.winner
      ? ['kept', 'it holds the agreed record']
      : ['broken', 'it differs from the agreed record'];
  const shown = row.digests[version - 1];
  const { wrong } = statement;
  const holdsWrong =
    version === row.baseVersion
      ? wrong === baseRow?.record
      : shown && wrong && equalBytes(key.versionDigest(fromHex(wrong)), shown);
  return holdsWrong
    ? ['broken', 'it still holds the record that it called wrong']
    : ['unproven', 'the key is in dispute'];
}
