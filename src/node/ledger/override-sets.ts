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
} from '../../protocol/config/register.js';
import { matchesJson, readSeal } from '../../protocol/seal/documents.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { asInput, inputError } from '../../system/errors.js';
import { replaceFile } from '../../system/output.js';
import { epochFolders, pathsIn, readJsonAs } from './files.js';

/** A overrideSet as people are shown it, sensitive fields masked. */
export function overrideSetSummary(
  { schema, banks }: Manifest,
  { version: edition, overrides }: OverrideSet,
  unmasked = false,
) {
  const shown = (cell: string | null, f: number) =>
    cell === null
      ? []
      : [[schema.fields[f]!.name, unmasked ? cell : redactValue(schema.fields[f], cell)] as const];
  return {
    edition: edition.number,
    until: edition.until,
    signers: edition.signatures.map(({ bank }) => banks[bank]?.id ?? `#${bank}`),
    overrides: overrides.map(({ cells, oprfElement: _, ...rest }) => ({
      ...rest,
      values: Object.fromEntries(cells.flatMap(shown)),
    })),
  };
}

/** The file of a overrideSet, which goes from bank to bank. Nothing is masked: who signs must see what. */
export const overrideSetDocument = (manifest: Manifest, overrideSet: OverrideSet) => ({
  format: 'concordat-overrides',
  version: 1,
  consortiumId: toHex(manifest.consortiumId),
  ...overrideSetSummary(manifest, overrideSet, true),
  canonical: toHex(encode(overrideSetCodec, overrideSet)),
});

/** Where a bank has its results and its ledger. */
export interface LedgerFolders {
  readonly results: string;
  readonly ledger: string;
}

/** A bank's registers of overrides under one manifest: those in its results, and those that wait for a seal. */
export class OverrideSetStore {
  constructor(
    private readonly folders: LedgerFolders,
    private readonly manifest: Manifest,
    private readonly suite: Suite,
  ) {}

  /** A overrideSet whose signatures hold, however few they are. @throws `INPUT_UNREADABLE` */
  read(file: string): OverrideSet {
    const { manifest, suite } = this;
    const json = readJsonAs(v.looseObject({ canonical: v.string() }), file);
    const overrideSet = asInput(file, () =>
      checkOverrideSet(manifest, decode(overrideSetCodec, fromHex(json.canonical))),
    );
    if (!matchesJson(json, overrideSetDocument(manifest, overrideSet)))
      inputError(file, 'it is of another manifest, or what it shows is not what its bytes say');
    if (!isCertified(manifest, suite, overrideSet.version, 0))
      inputError(file, 'a signature does not verify');
    return overrideSet;
  }

  /** Keeps one that enough banks signed, for the node to bring. @returns whether they have */
  offer(overrideSet: OverrideSet): boolean {
    if (!isCertified(this.manifest, this.suite, overrideSet.version)) return false;
    mkdirSync(this.#folder, { recursive: true, mode: 0o750 });
    replaceFile(this.#fileOf(overrideSet.version), jsonText(overrideSetDocument(this.manifest, overrideSet)));
    return true;
  }

  /** The latest that were kept. A file that cannot be read is told of, and stops no epoch. */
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

  /** The one that was sealed last; null before the first. @throws `INPUT_UNREADABLE`, also where this bank lacks it */
  last(): OverrideSet | null {
    for (const folder of epochFolders(this.folders.results).reverse()) {
      const file = join(folder, 'seal.json');
      const json = readJsonAs(v.looseObject({ consortiumId: v.string() }), file);
      if (json.consortiumId !== toHex(this.manifest.consortiumId)) break;
      const edition = asInput(file, () => readSeal(json, this.manifest)).header.overrides;
      if (!edition) continue;
      const kept = [join(folder, 'overrides.json'), this.#fileOf(edition)].find((each) => existsSync(each));
      const overrideSet = kept && this.read(kept);
      if (overrideSet && this.#fileOf(overrideSet.version) === this.#fileOf(edition)) return overrideSet;
      inputError(
        folder,
        `edition ${edition.number} of the overrides is not here: get it from another bank, and run "breaks adopt"`,
      );
    }
    return null;
  }

  get #folder(): string {
    return join(this.folders.ledger, 'overrides', toHex(this.manifest.consortiumId).slice(0, 16));
  }

  #fileOf(edition: OverrideSetVersion): string {
    return join(
      this.#folder,
      `${edition.number}-${toHex(overrideSetId(this.manifest.consortiumId, edition).digest)}.json`,
    );
  }
}

/** An override of a summary, in a line. */
export const overrideText = ({
  number,
  values,
  exists,
  reason,
}: ReturnType<typeof overrideSetSummary>['overrides'][number]): string =>
  `${number}: ${Object.entries(values)
    .map(([name, value]) => `${name} = ${JSON.stringify(value)}`)
    .join(', ')}${exists ? '' : ' does not exist'} (${reason})`;
