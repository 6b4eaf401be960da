/** Extracts the breaks of a sealed epoch for the ledger, and tracks them from one epoch to the next. */

import { createHash } from 'node:crypto';
import { join } from 'node:path';
import * as v from 'valibot';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { getOrInsert } from '../../data/maps.js';
import type { Outcome } from '../../data/outcome/outcome.js';
import type { DraftHeader } from '../../protocol/draft/draft.js';
import { resultRootOf } from '../../protocol/seal/seal.js';
import type { SealedOutput } from '../../protocol/wire/effects.js';
import { URGENCY } from '../../report/model/break-order.js';
import { nameBreak } from '../../report/model/named-break.js';
import { Redactor } from '../../report/model/redaction.js';
import { inputError } from '../../system/errors.js';
import { existsSync } from '../../system/files.js';
import { parseJsonAs, readChecksummed, withChecksum } from '../../system/json-file.js';
import type { LineHistory, LineVersion } from './line-history.js';

/** The file with an epoch's observations. Its name is part of the on-disk format. */
export const OBSERVATIONS_FILE = 'observations.json';

/** Returns the folder of the `LineHistory` in which a node keeps its observations. */
export const observationsFolder = (results: string): string => join(results, 'observations');

/** Returns the SHA-256 digest of a text, in hexadecimal. */
export const sha256Hex = (text: string): string => createHash('sha256').update(text).digest('hex');
export const hex32 = v.pipe(v.string(), v.regex(/^[\da-f]{64}$/));
export const naturalNumber = v.pipe(v.number(), v.safeInteger(), v.minValue(0));

const observationShape = v.object({
  /**
   * The digests that identify the break. They are never shown, because guesses at redacted values could be
   * tested against them.
   */
  secret: v.object({
    /** The digest of the key and the field. */
    identity: hex32,
    /** The digest of the disagreement, which changes when the break does. */
    facts: hex32,
  }),
  key: v.string(),
  /** The name of the field, or `(record)` or `(existence)` if the break concerns the whole record. */
  field: v.string(),
  class: v.picklist(URGENCY),
  sides: v.array(v.object({ banks: v.array(v.string()), holds: v.string(), value: v.nullable(v.string()) })),
});

/**
 * The observations of an epoch. `unnamed` counts the breaks that are not listed: their keys are
 * hidden from this bank, and their ids change with each epoch.
 */
const observationsShape = v.object({
  version: v.literal(1),
  unnamed: naturalNumber,
  breaks: v.array(observationShape),
});

type Observations = v.InferOutput<typeof observationsShape>;

/** The shape of {@link OBSERVATIONS_FILE}: the observations, or the version of the history that has them. */
const fileShape = v.pipe(
  // A union would not say that it is the version that differs.
  v.looseObject({ version: v.literal(1) }),
  v.union([observationsShape, v.object({ version: v.literal(1), changedIn: naturalNumber })]),
);
const lineShape = v.union([naturalNumber, observationShape]);

function readObservationsFile(folder: string): v.InferOutput<typeof fileShape> | null {
  const file = join(folder, OBSERVATIONS_FILE);
  return existsSync(file) ? readChecksummed(fileShape, file) : null;
}

/**
 * Returns the epoch in which the observations of an epoch's folder last changed, or null if it does not say.
 * @throws `INPUT_UNREADABLE`
 */
export function lastChangeOf(folder: string): number | null {
  const stored = readObservationsFile(folder);
  return stored && 'changedIn' in stored ? stored.changedIn : null;
}

/** Returns the lines of the history: the number of unnamed breaks, and one line for each other break. */
export const observationLines = ({ unnamed, breaks }: Observations): string[] =>
  [unnamed, ...breaks].map((each) => JSON.stringify(each));

/** The observations in each version of the history. Epochs with unchanged breaks share them. */
const parsedVersions = new WeakMap<LineVersion, Observations>();

function readUnlessDamaged(history: LineHistory, changedIn: number): LineVersion | null {
  try {
    return history.read(changedIn);
  } catch (error) {
    if (!isConcordatError(error) || error.code === 'VERSION_UNSUPPORTED') throw error;
    return null;
  }
}

/**
 * Reads the observations of an epoch's folder, or returns null if the bank has none.
 * @throws `INPUT_UNREADABLE`, also if the history lacks them, because the ledger would then hide open breaks
 */
export function readObservations(folder: string, history: LineHistory): Observations | null {
  const stored = readObservationsFile(folder);
  if (!stored || 'breaks' in stored) return stored;
  const version =
    readUnlessDamaged(history, stored.changedIn) ??
    inputError(
      join(folder, OBSERVATIONS_FILE),
      'its breaks in results/observations are missing, damaged or unreadable; restore that folder, or delete this file to go on without them',
    );
  return getOrInsert(parsedVersions, version, () => {
    const items = version.lines.map((line) => parseJsonAs(lineShape, line, folder));
    const unnamed = items.find((item) => typeof item === 'number') ?? 0;
    const breaks = items.filter((item) => typeof item !== 'number');
    return { version: 1 as const, unnamed, breaks };
  });
}

/** A break as observed in one epoch. */
export type BreakObservation = v.InferOutput<typeof observationShape>;

/**
 * Returns the files that the ledger needs in an epoch's folder. They are as confidential as `reconciled.csv`,
 * and never served over HTTP.
 * @internal
 */
export function ledgerFiles(manifest: Manifest, { outcome, seal }: SealedOutput): Map<string, string> {
  const files = new Map<string, string>();
  if (!outcome || toHex(outcome.root) !== toHex(resultRootOf(seal))) return files;
  return files.set(OBSERVATIONS_FILE, withChecksum(`${JSON.stringify(observe(manifest, outcome))}\n`));
}

/** @internal Returns a bank's observations of the breaks of an epoch. */
export function observe({ schema }: Manifest, outcome: Pick<Outcome, 'breaks'>): Observations {
  const redactor = new Redactor(schema);
  const breaks = outcome.breaks.flatMap((found): BreakObservation[] => {
    const plain = nameBreak(schema, found, () => undefined);
    const shown = redactor.redact(plain);
    // Breaks without a known key are skipped only after redaction, so that redacted keys are numbered as in
    // breaks.csv.
    if (!found.entry) return [];
    const field = found.field ?? `(${found.about})`;
    // Agreeing banks are left out, so that the absence of one does not change the break.
    const differing = plain.sides.filter(
      ({ holds, hasRecord }) => holds !== 'agreed' && (hasRecord || !found.field),
    );
    // Signed resolutions refer to the digest of this text, so its member names and their order are part of
    // the format.
    const sides = differing.map(({ banks, holds, hasRecord, value, record }) =>
      JSON.stringify({ banks, holds, hasRecord, value, record }),
    );
    const facts = [found.state, plain.agreed, sides.sort()];
    return [
      {
        secret: {
          identity: sha256Hex(JSON.stringify([plain.keyText, field])),
          facts: sha256Hex(JSON.stringify(facts)),
        },
        key: shown.keyText!,
        field,
        class: found.state,
        sides: shown.sides.map(({ banks, holds, value }) => ({ banks: [...banks], holds, value })),
      },
    ];
  });
  return { version: 1, unnamed: outcome.breaks.length - breaks.length, breaks };
}

/** A break, tracked across epochs. */
export interface TrackedBreak {
  /** The latest observation. */
  readonly observation: BreakObservation;
  readonly first: number;
  readonly last: number;
  /** The epoch since which the break has been unchanged. */
  readonly since: number;
  /** The number of times that the break came back after being cleared. */
  readonly returns: number;
  cleared: number | null;
}

/**
 * Updates `tracked` with the observations of an epoch, and clears the breaks that are gone.
 * @param observed pairs of a break's id in the ledger and its observation
 * @param since the epoch from which a new or changed break counts as unchanged
 */
export function trackBreaks(
  tracked: Map<string, TrackedBreak>,
  { banks }: Manifest,
  { epoch, inputs }: Pick<DraftHeader, 'epoch' | 'inputs'>,
  observed: readonly (readonly [string, BreakObservation])[],
  since: number,
): void {
  for (const [id, observation] of observed) {
    const old = tracked.get(id);
    const isSame = old?.cleared === null && old.observation.secret.facts === observation.secret.facts;
    tracked.set(id, {
      observation,
      first: old?.first ?? epoch,
      last: epoch,
      since: isSame ? old.since : since,
      returns: old ? old.returns + Number(old.cleared !== null) : 0,
      cleared: null,
    });
  }
  // A break is not cleared while a bank that differed is absent from the epoch, because that bank may have
  // fixed nothing.
  const away = banks.flatMap(({ id }, bank) => (inputs.includes(bank) ? [] : [id]));
  const isAbsentDissenter = (side: BreakObservation['sides'][number]): boolean =>
    side.holds !== 'agreed' && side.banks.some((bank) => away.includes(bank));
  for (const each of tracked.values())
    if (each.last < epoch && !each.observation.sides.some(isAbsentDissenter)) each.cleared ??= epoch;
}
