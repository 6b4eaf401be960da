import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import { decode, encode } from '../../crypto/encoding/encoding.js';
import { redactValue } from '../../data/schema/redaction.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import {
  checkOverrideSet,
  isCertified,
  type OverrideSet,
  type OverrideSetVersion,
  overrideSetCodec,
  overrideSetId,
} from '../../protocol/config/override-set.js';
import { matchesJson, readSeal } from '../../protocol/seal/documents.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/files/formats.js';
import { asInput, inputError } from '../../system/errors.js';
import { replaceFile } from '../../system/output.js';
import type { LedgerOptions } from './contract.js';
import { epochFolders, pathsIn, readJsonAs } from './files.js';

/** Summarises an override set for people. Sensitive fields are redacted unless `unredacted` is set. */
export function overrideSetSummary(
  { schema, banks }: Manifest,
  { version, overrides }: OverrideSet,
  unredacted = false,
) {
  const shown = (cell: string | null, f: number) =>
    cell === null
      ? []
      : [[schema.fields[f]!.name, unredacted ? cell : redactValue(schema.fields[f], cell)] as const];
  return {
    // The file format calls the set's version `edition`, because `version` is the version of the format.
    edition: version.number,
    until: version.until,
    signers: version.signatures.map(({ bank }) => banks[bank]?.id ?? `#${bank}`),
    overrides: overrides.map(({ cells, oprfElement: _, ...rest }) => ({
      ...rest,
      values: Object.fromEntries(cells.flatMap(shown)),
    })),
  };
}

/**
 * Returns the document in which an override set travels between banks. Nothing is redacted, because signers
 * must see what they sign.
 */
export const overrideSetDocument = (manifest: Manifest, overrideSet: OverrideSet) => ({
  format: 'concordat-overrides',
  version: 1,
  consortiumId: toHex(manifest.consortiumId),
  ...overrideSetSummary(manifest, overrideSet, true),
  canonical: toHex(encode(overrideSetCodec, overrideSet)),
});

/**
 * Stores a bank's override sets under one manifest: the sealed ones in its results, and those that wait for a
 * seal.
 */
export class OverrideSetStore {
  constructor(
    private readonly folders: Pick<LedgerOptions, 'results' | 'ledger'>,
    private readonly manifest: Manifest,
    private readonly suite: Suite,
  ) {}

  /**
   * Reads an override set and verifies the signatures that it has, however few.
   * @throws `INPUT_UNREADABLE`
   */
  read(file: string): OverrideSet {
    const { manifest, suite } = this;
    const json = readJsonAs(v.looseObject({ canonical: v.string() }), file);
    const overrideSet = asInput(file, () =>
      checkOverrideSet(manifest, decode(overrideSetCodec, fromHex(json.canonical))),
    );
    if (!matchesJson(json, overrideSetDocument(manifest, overrideSet)))
      inputError(file, 'it belongs to another manifest, or its readable members do not match "canonical"');
    if (!isCertified(manifest, suite, overrideSet.version, 0))
      inputError(file, 'a signature does not verify');
    return overrideSet;
  }

  /**
   * Stores an override set for the node to offer, if enough banks have signed it. Returns whether they have.
   */
  offer(overrideSet: OverrideSet): boolean {
    if (!isCertified(this.manifest, this.suite, overrideSet.version)) return false;
    mkdirSync(this.#folder, { recursive: true, mode: 0o750 });
    replaceFile(this.#fileOf(overrideSet.version), jsonText(overrideSetDocument(this.manifest, overrideSet)));
    return true;
  }

  /**
   * Returns the 16 latest stored sets. An unreadable file is reported to `onFault` and skipped, so that it
   * cannot block an epoch.
   */
  offered(onFault: (error: unknown) => void): OverrideSet[] {
    const tried = <T>(read: () => T[]): T[] => {
      try {
        return read();
      } catch (error) {
        onFault(error);
        return [];
      }
    };
    return tried(() => pathsIn(this.#folder, /^\d+-[\da-f]+\.json$/))
      .slice(-16)
      .flatMap((file) => tried(() => [this.read(file)]));
  }

  /**
   * Returns the set that was sealed last, or null if none was.
   * @throws `INPUT_UNREADABLE`, also if this bank lacks its file
   */
  last(): OverrideSet | null {
    for (const folder of epochFolders(this.folders.results).reverse()) {
      const file = join(folder, 'seal.json');
      const json = readJsonAs(v.looseObject({ consortiumId: v.string() }), file);
      if (json.consortiumId !== toHex(this.manifest.consortiumId)) break;
      const version = asInput(file, () => readSeal(json, this.manifest)).header.overrides;
      if (!version) continue;
      const kept = [join(folder, 'overrides.json'), this.#fileOf(version)].find((each) => existsSync(each));
      const overrideSet = kept && this.read(kept);
      if (overrideSet && this.#fileOf(overrideSet.version) === this.#fileOf(version)) return overrideSet;
      inputError(
        folder,
        `version ${version.number} of the overrides is missing: get it from another bank, and run "breaks adopt"`,
      );
    }
    return null;
  }

  get #folder(): string {
    return join(this.folders.ledger, 'overrides', toHex(this.manifest.consortiumId).slice(0, 16));
  }

  #fileOf(version: OverrideSetVersion): string {
    return join(
      this.#folder,
      `${version.number}-${toHex(overrideSetId(this.manifest.consortiumId, version).digest)}.json`,
    );
  }
}

/** Describes one override of a summary in one line. */
export const overrideText = ({
  number,
  values,
  exists,
  reason,
}: ReturnType<typeof overrideSetSummary>['overrides'][number]): string =>
  `${number}: ${Object.entries(values)
    .map(([name, value]) => `${name} = ${JSON.stringify(value)}`)
    .join(', ')}${exists ? '' : ' does not exist'} (${reason})`;
