import { createHash } from 'node:crypto';
import * as v from 'valibot';
import { toHex } from '../../crypto/encoding/bytes.js';
import { encode } from '../../crypto/encoding/encoding.js';
import { keyElementOf } from '../../data/oprf/wire-record.js';
import { keyDigest } from '../../data/records/record.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { draftCodec } from '../../protocol/proposal/draft.js';
import { overrideSetIn } from '../../protocol/proposal/overrides.js';
import { jsonText } from '../../report/artifacts.js';
import { nameBreak } from '../../report/model/named-break.js';
import { Redactor } from '../../report/model/redaction.js';
import type { SealedOutput } from '../storage/store.js';
import { overrideSetDocument } from './override-sets.js';

/** SHA-256 of a text, hexadecimal. */
export const sha256Hex = (text: string): string => createHash('sha256').update(text).digest('hex');
export const hex32 = v.pipe(v.string(), v.regex(/^[\da-f]{64}$/));
export const naturalNumber = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

const observationShape = v.object({
  /** Texts are masked, but guesses can be tested against these digests: nothing shows them. */
  secret: v.object({
    identity: hex32,
    facts: hex32,
    key: hex32,
    own: v.nullable(hex32),
    /** Where `key` and `own` are tags: the key's plain digest and its element, if that is sure to be true. */
    opening: v.optional(v.tuple([hex32, hex32])),
  }),
  key: v.string(),
  /** The field, or `(record)` or `(existence)`. */
  field: v.string(),
  class: v.picklist(['unresolved', 'unvouched', 'divergent']),
  override: v.nullable(naturalNumber),
  sides: v.array(v.object({ banks: v.array(v.string()), holds: v.string(), value: v.nullable(v.string()) })),
});

/** `sightings.json`. `unnamed` counts breaks whose key this bank may not know: their ids change with each epoch. */
export const observationsShape = v.object({
  version: v.literal(1),
  unnamed: naturalNumber,
  breaks: v.array(observationShape),
});

/** A break in one epoch. */
export type BreakObservation = v.InferOutput<typeof observationShape>;

/** What the ledger needs in the folder of an epoch. As confidential as reconciled.csv, and never served. */
export function ledgerFiles(
  manifest: Manifest,
  bank: string,
  { outcome, draft, seal }: SealedOutput,
): Map<string, string> {
  const files = new Map<string, string>();
  if (draft) {
    files.set(
      'draft.json',
      jsonText({ version: 1, canonical: toHex(encode(draftCodec(manifest.size), draft)) }),
    );
    const overrideSet = overrideSetIn(draft);
    if (overrideSet) files.set('overrides.json', jsonText(overrideSetDocument(manifest, overrideSet)));
  }
  if (!outcome || toHex(outcome.root) !== toHex(seal.root)) return files;
  const { schema } = manifest;
  const decided = new Set(manifest.oprf && outcome.explanations.map((each) => toHex(each.keyDigest)));
  const redactor = new Redactor(schema);
  const breaks = outcome.breaks.flatMap((found): BreakObservation[] => {
    const plain = nameBreak(schema, found, () => undefined);
    const shown = redactor.redact(plain);
    // After redactor, so that keys are numbered as in breaks.csv.
    if (!found.entry) return [];
    const field = found.field ?? `(${found.about})`;
    // Not who agrees: that a bystander was away changes no break.
    const differing = plain.sides.filter(
      ({ holds, hasRecord }) => holds !== 'agreed' && (hasRecord || !found.field),
    );
    const facts = [found.state, plain.agreed, differing.map((side) => JSON.stringify(side)).sort()];
    const own = found.sides.find(({ banks }) => banks.includes(bank))?.entry;
    const vouched = own ?? (decided.has(toHex(found.entry.keyDigest)) ? found.entry : null);
    const element = vouched && keyElementOf(vouched).oprfElement;
    return [
      {
        secret: {
          identity: sha256Hex(JSON.stringify([plain.keyText, field])),
          facts: sha256Hex(JSON.stringify(facts)),
          key: toHex(found.entry.keyDigest),
          own: own ? toHex(own.digest) : null,
          ...(element && { opening: [toHex(keyDigest(schema, vouched.values)), toHex(element)] }),
        },
        key: shown.keyText!,
        field,
        class: found.state,
        override: found.override ?? null,
        sides: shown.sides.map(({ banks, holds, value }) => ({ banks: [...banks], holds, value })),
      },
    ];
  });
  return files.set(
    'sightings.json',
    `${JSON.stringify({ version: 1, unnamed: outcome.breaks.length - breaks.length, breaks })}\n`,
  );
}
