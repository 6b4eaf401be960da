/**
 * The rows that the rules against blind claims close. `PrivacyChecker` checks that a blind claim opens
 * nothing. This file checks the converse: that nobody can use those rules to close the rows of honest banks.
 */

import { equalBytes, joinBytes, toHex, uint64 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
import type { Dataset, Entry } from '../../data/records/dataset.js';
import type { ConflictRow } from '../../protocol/model/conflict/conflict.js';
import { SketchKey } from '../../protocol/model/sketch/sketch-key.js';
import type { InclusionRequestMessage } from '../../protocol/wire/messages.js';
import { type Alarm, type CheckerFacts, stopsBlindTheft } from './facts.js';
import { idStating, ownerOf } from './owners.js';

/** The inputs of a sealed draft, with their roles and vouchers. */
export interface SealedDraft {
  /** The inputs, as indexes of banks. */
  readonly inputs: readonly number[];
  /** The bank that made the draft. */
  readonly leader: number;
  /** The banks that it includes by request. */
  readonly late: readonly number[];
  /** For each of those, the positions among the inputs that the leader states as its vouchers. */
  readonly vouchers: readonly (readonly number[])[];
}

/** Returns the banks that hold a row's key, if the base lacks that key and they are three. Otherwise none. */
function narrowHolders({ id, column }: ConflictRow, { inputs }: SealedDraft): number[] {
  const isNew = id.at(-1)! < 0x80;
  const holders = isNew ? inputs.filter((_, place) => column[place] !== 0) : [];
  return holders.length === 3 ? holders : [];
}

/** Returns whether the leader is one of these holders, and the others are all late. */
const lacksWitness = (holders: readonly number[], { leader, late }: SealedDraft): boolean =>
  holders.includes(leader) && holders.every((bank) => bank === leader || late.includes(bank));

/** Returns whether a late holder has no voucher among the punctual holders, although there are some. */
function lacksVoucher(holders: readonly number[], { inputs, late, vouchers }: SealedDraft): boolean {
  const punctual = holders.filter((bank) => !late.includes(bank));
  const isVouched = (i: number) => vouchers[i]?.some((place) => punctual.includes(inputs[place]!));
  return punctual.length > 0 && late.some((bank, i) => holders.includes(bank) && !isVouched(i));
}

/** Returns whether a row must stay closed, because the draft has no proof that all holders know its key. */
export function isUnproven(row: ConflictRow, facts: CheckerFacts, draft: SealedDraft | null): boolean {
  if (!draft || !stopsBlindTheft(facts)) return false;
  const holders = narrowHolders(row, draft);
  return lacksWitness(holders, draft) || lacksVoucher(holders, draft);
}

/**
 * Checks that no row of three honest holders lacks a voucher, which holds under any leader while Δ holds. It
 * judges by who is honest, so a leader that omits vouchers cannot hide that.
 *
 * @param outliers honest banks that differ so much that their requests need not be accepted
 */
export function checkVouchers(
  facts: CheckerFacts,
  rows: readonly ConflictRow[],
  draft: SealedDraft | null,
  outliers: ReadonlySet<number>,
  alarm: Alarm,
): void {
  if (!draft?.late.length || !stopsBlindTheft(facts)) return;
  const isProtected = (bank: number) => facts.honest.includes(bank) && !outliers.has(bank);
  for (const row of rows) {
    const holders = narrowHolders(row, draft);
    if (holders.every(isProtected) && lacksVoucher(holders, draft)) {
      alarm('inclusion', `row ${toHex(row.id)} of three honest banks stays closed for want of a voucher`);
    }
  }
}

/**
 * Returns the receiver's records whose keys a late bank claims, if its tag shows that it knows them all. The
 * tag is computed here from the specification, so that a fault in the banks' own formula proves nothing.
 */
export function provenByTag(
  { rows, tag }: InclusionRequestMessage,
  late: number,
  sketchKey: Uint8Array,
  receiver: Dataset,
  facts?: CheckerFacts,
): Entry[] {
  const key = new SketchKey(sketchKey);
  const idOf = ({ keyDigest, values }: Entry): Uint8Array =>
    facts?.owners ? idStating(key.keyId(keyDigest), ownerOf(facts, values)) : key.keyId(keyDigest);
  const entryById = new Map(receiver.entries.map((entry) => [toHex(idOf(entry)), entry]));
  const shared = rows.flatMap((item) => entryById.get(toHex(item.subarray(0, 8))) ?? []);
  const tagged = joinBytes([Uint8Array.of(7), uint64(late), ...shared.map(({ keyDigest }) => keyDigest)]);
  return tag && equalBytes(tag, hash('draft', sketchKey, tagged).subarray(0, 8)) ? shared : [];
}
