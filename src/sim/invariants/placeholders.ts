/**
 * The invariants of placeholders. `result.ts` checks their weight in a decision, and `disclosure-penalty.ts`
 * that they cost an honest bank no penalty.
 */

import { toHex } from '../../crypto/encoding/bytes.js';
import type { Entry } from '../../data/records/dataset.js';
import type { Outcome } from '../../protocol/model/outcome/outcome.js';
import type { ReconcileRequest } from '../../protocol/model/outcome/request.js';
import { type CheckerFacts, nameKey } from './facts.js';
import type { GroundTruth, TrueKey } from './ground-truth.js';

/** Checks what one honest bank has made of the placeholders of an epoch, and describes each error. */
export function checkPlaceholders(
  facts: CheckerFacts,
  truth: GroundTruth,
  request: ReconcileRequest,
  outcome: Outcome,
): string[] {
  if (!facts.maxUnreadableRows) {
    return request.placeholders?.size ? ['accepted a placeholder that the manifest does not allow'] : [];
  }
  return [
    ...sealedPlaceholders(truth, outcome),
    ...unreportedKeys(truth, outcome),
    ...falseReports(facts, truth, request, outcome),
  ];
}

const isPlaceholder = (entry: Entry | undefined): boolean => entry?.isPlaceholder === true;

/** Describes each key that has a row although no honest input could read it. */
function sealedPlaceholders({ unanimous, keys }: GroundTruth, { base, list }: Outcome): string[] {
  const rows = [...[...base.rows()].filter(({ isSuspended }) => !isSuspended), ...list.rows];
  const sealed = new Set(rows.map(({ keyDigest }) => toHex(keyDigest)));
  const unreadable = [
    ...unanimous.entries.filter(isPlaceholder).map(({ keyDigest }) => toHex(keyDigest)),
    ...[...keys].filter(([, { entries }]) => [...entries.values()].every(isPlaceholder)).map(([key]) => key),
  ];
  return unreadable
    .filter((key) => sealed.has(key))
    .map((key) => `sealed ${nameKey(key)}, which no honest input could read`);
}

/** Describes each key that an honest input could not read, and that has no break. */
function unreportedKeys({ contested }: GroundTruth, { breaks }: Outcome): string[] {
  const reported = new Set(breaks.map(({ id }) => toHex(id)));
  return contested
    .filter(
      ([, { entries, row }]) => [...entries.values()].some(isPlaceholder) && !reported.has(toHex(row!.id)),
    )
    .map(([key]) => `reports no break for ${nameKey(key)}, which an honest input could not read`);
}

/**
 * Describes each honest input of which the result says that it could not read more rows than it has
 * placeholders. A bank must also count all of its own.
 */
function falseReports(
  { ids, honest }: CheckerFacts,
  { keys }: GroundTruth,
  request: ReconcileRequest,
  { uncomparedInputs }: Outcome,
): string[] {
  return request.banks.flatMap((bank, place) => {
    if (!honest.includes(ids.indexOf(bank))) return [];
    const isUnreadable = ({ held, entries }: TrueKey): boolean =>
      isPlaceholder(entries.get(held[place] ?? ''));
    const count = [...keys.values()].filter(isUnreadable).length;
    const entry = uncomparedInputs.find((each) => each.bank === bank && each.cause === 'unreadable');
    const reported = Number(entry?.keys ?? 0);
    const isRight = place === request.self ? reported === count : reported <= count;
    return isRight ? [] : [`says that ${bank} could not read ${reported} rows, and not ${count}`];
  });
}
