import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { equalBytes, equalOrAbsent, fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode } from '../../crypto/encoding/encoding.js';
import { unlessRefused } from '../../crypto/encoding/error.js';
import { conflictTableCodec } from '../../data/conflict/conflict.js';
import { SketchKey } from '../../data/sketch/sketch-key.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { sketchKeyOf } from '../../protocol/proposal/commitment.js';
import {
  draftCodec,
  draftDigest,
  matchesHeader,
  maxTableRows,
  tableRule,
} from '../../protocol/proposal/draft.js';
import type { Seal } from '../../protocol/seal/seal.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { readJsonAs } from './files.js';
import { ledgerError, type PromiseStatement } from './statements.js';

/** An epoch in a bank's results. */
export interface StoredEpoch {
  readonly folder: string;
  readonly manifest: Manifest;
  readonly seal: Seal;
  /** Each bank's debt against its disclosure rate limit as the epoch began, by the seals before: the form of its table depends on them. */
  readonly disclosureDebt: readonly number[];
}

/** What the seals say of a promise. `unproven`: it is due, and they show neither. */
export interface PromiseVerdict {
  readonly verdict: 'pending' | 'kept' | 'broken' | 'unproven';
  readonly why: string;
}

/**
 * Judges a promise by the conflict table under the first seal, from its due epoch on, of which its bank is an input. That bank
 * vouched for its column, so nobody's word is taken. No epoch can be skipped for a more convenient one.
 * @throws `LEDGER_REFUSED` where a draft is not the sealed one
 */
export function judgePromise(
  pledge: PromiseStatement,
  under: Manifest,
  epochs: ReadonlyMap<number, StoredEpoch>,
  last: number,
  suite: Suite,
): PromiseVerdict {
  for (let epoch = pledge.due; epoch <= last; epoch++) {
    const filed = epochs.get(epoch);
    if (!filed || !equalBytes(filed.manifest.schema.digest, under.schema.digest))
      return { verdict: 'unproven', why: `epoch ${epoch} is not here, or has another schema` };
    if (!haveSameOprfKey(filed.manifest, under))
      return { verdict: 'unproven', why: `epoch ${epoch} has another key of tags` };
    const place = filed.seal.header.inputs.indexOf(filed.manifest.indexOf(pledge.bank));
    if (place < 0) continue;
    const [verdict, why] = verdictByTable(pledge, filed, place, suite);
    if (verdict === 'kept' && isVacuous(pledge, epochs.get(pledge.epoch), suite))
      return { verdict: 'unproven', why: `epoch ${pledge.epoch} shows nothing that it had to mend` };
    return { verdict, why: `in epoch ${epoch} ${why}` };
  }
  return last < pledge.due
    ? { verdict: 'pending', why: `epoch ${pledge.due} is not sealed yet` }
    : { verdict: 'unproven', why: `${pledge.bank} has been no input since it was due` };
}

/** Whether keys and records go by the same names under two manifests of one schema. */
export const haveSameOprfKey = (a: Manifest, b: Manifest): boolean =>
  equalOrAbsent(a.oprf?.commitments[0] ?? null, b.oprf?.commitments[0] ?? null);

/** Whether it was as good as kept when it was made, as is any promise about a digest that is of no key. */
function isVacuous(pledge: PromiseStatement, made: StoredEpoch | undefined, suite: Suite): boolean {
  if (!made) return false;
  const place = made.seal.header.inputs.indexOf(made.manifest.indexOf(pledge.bank));
  return place < 0 || verdictByTable(pledge, made, place, suite)[0] === 'kept';
}

function verdictByTable(
  pledge: PromiseStatement,
  { folder, manifest, seal, disclosureDebt: owed }: StoredEpoch,
  place: number,
  suite: Suite,
): [PromiseVerdict['verdict'], string] {
  const file = join(folder, 'draft.json');
  if (!existsSync(file)) return ['unproven', 'this bank has no draft.json; that of any other will do'];
  const draft = decode(
    draftCodec(manifest.size),
    fromHex(readJsonAs(v.object({ canonical: v.string() }), file).canonical),
  );
  const { header } = seal;
  if (!matchesHeader(draft) || !equalBytes(draftDigest(draft.header), draftDigest(header)))
    ledgerError(`${file} is not the draft that was sealed`);
  const rule = tableRule(manifest, { disclosureDebt: owed }, header);
  const table = unlessRefused(() =>
    decode(conflictTableCodec(header.inputs.length, rule, maxTableRows(manifest)), draft.table),
  );
  if (!table) return ['unproven', 'the table cannot be read without the seals before it'];
  const key = new SketchKey(sketchKeyOf(manifest, suite.vrf.proofToHash(draft.saltProof)));
  const id = key.keyId(fromHex(pledge.key));
  const row = table.rows.find((each) => equalBytes(each.id, id));
  if (!row) return ['kept', 'no two banks differ on the key'];
  const { classification: standing } = row;
  const version = row.column[place]!;
  if (version === 0) {
    if (standing.exists === false) return ['kept', 'it lacks the key, as agreed'];
    if (pledge.wrong === null) return ['broken', 'it still lacks the key'];
    if (standing.exists) return ['broken', 'it lacks a key that exists'];
    return standing.class === 'unvouched'
      ? ['kept', 'it has withdrawn the record']
      : ['unproven', 'it is open whether the key exists'];
  }
  if (standing.class === 'unvouched' || standing.exists === false)
    return ['broken', 'it holds a key that too few hold'];
  if (standing.class === 'settled')
    return version === standing.winner
      ? ['kept', 'it holds the agreed record']
      : ['broken', 'it differs from the agreed record'];
  const shown = row.digests[version - 1];
  return shown &&
    pledge.wrong &&
    toHex(key.item(fromHex(pledge.key), fromHex(pledge.wrong))) === toHex(id) + toHex(shown)
    ? ['broken', 'it still holds the record that it called wrong']
    : ['unproven', 'the key is in dispute'];
}
