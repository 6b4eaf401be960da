/** The JSON file of a seal. */

import { canonicalBytes, expectSummary } from '../../../consortium/manifest/documents.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { inRun, runOf } from '../../../consortium/signing/run.js';
import { equalBytes, toHex } from '../../../crypto/encoding/bytes.js';
import { decode, encode } from '../../../crypto/encoding/encoding.js';
import { ConcordatError } from '../../../errors/error.js';
import { agreedValue, draftDigest } from '../draft/draft.js';
import {
  type ResolutionSummary,
  resolutionOf,
  resultRootOf,
  type Seal,
  type SealError,
  sealCodec,
  totalsOf,
} from './seal.js';

/**
 * A seal as JSON, as in `seal.json`. `canonical` is the seal itself, and every other member is a summary for
 * people, which `verifySeal` compares with it.
 *
 * @category Seals
 * @stable
 */
export interface SealDocument {
  /** The kind of document. */
  readonly format: 'concordat-seal';
  /** The version of the format. */
  readonly version: 1;
  /** The digest of the seal's manifest, as 64 hexadecimal digits. */
  readonly consortiumId: string;
  /** The epoch's number, from 0. */
  readonly epoch: number;
  /**
   * The run that the records of all inputs are for, usually a time in Unix milliseconds. Omitted for run 0.
   */
  readonly run?: number;
  /** The agreed value, as 64 hexadecimal digits. */
  readonly value: string;
  /** The Merkle root of the result with any certified resolution, as 64 hexadecimal digits. */
  readonly resultRoot: string;
  /**
   * The state of the reconcile function's output. Omitted unless the manifest names such a function and a key
   * is disputed.
   */
  readonly resolution?: ResolutionSummary;
  /** The number of keys in each class, under the names that `Totals` uses. */
  readonly totals: Readonly<Record<string, number>>;
  /** The names of the banks whose data is in the result. */
  readonly inputs: readonly string[];
  /** The names of the banks in the commit certificate, at least a quorum. */
  readonly signers: readonly string[];
  /** The names of the banks that signed the result, at least a quorum. */
  readonly executors: readonly string[];
  /** The canonical encoding of the seal, in hexadecimal. */
  readonly canonical: string;
}

/**
 * Returns the JSON document of a seal that was made under this manifest. Anybody can check it with
 * `verifySeal`.
 *
 * @category Manifests and seals
 * @experimental
 */
export function sealDocument(manifest: Manifest, seal: Seal): SealDocument {
  const names = (banks: readonly number[]): string[] =>
    banks.map((bank) => manifest.banks[bank]?.id ?? `#${bank}`);
  return {
    format: 'concordat-seal',
    version: 1,
    consortiumId: toHex(seal.consortiumId),
    epoch: seal.header.epoch,
    ...inRun(runOf(seal.header)),
    value: toHex(agreedValue(draftDigest(seal.header), seal.agreed)),
    resultRoot: toHex(resultRootOf(seal)),
    ...resolutionOf(manifest, seal),
    totals: { ...totalsOf(seal) },
    inputs: names(seal.header.inputs),
    signers: names(seal.commit.signers),
    executors: names(seal.executors),
    canonical: toHex(encode(sealCodec(manifest.size), seal)),
  };
}

/**
 * Reads a seal from its JSON document. It checks the form and no signature: verify the seal with
 * `verifySeal`, or as part of a chain with {@link ConfigurationHistory}.
 *
 * @param document parsed JSON of any shape, such as that of `seal.json`
 * @throws `SEAL_WRONG_CONSORTIUM`, or a `DOCUMENT_…` or `ENCODING_…` code
 */
export function readSeal(document: unknown, manifest: Manifest): Seal {
  const seal = decodeSeal(canonicalBytes('seal', document), manifest);
  expectSummary('seal', document, sealDocument(manifest, seal));
  return seal;
}

/**
 * Decodes a seal. The encoding depends on the number of banks, so the consortium id at its start is checked
 * first.
 */
function decodeSeal(canonical: Uint8Array, manifest: Manifest): Seal {
  if (canonical.length >= 32 && !equalBytes(canonical.subarray(0, 32), manifest.consortiumId)) {
    throw new ConcordatError<SealError>(
      { code: 'SEAL_WRONG_CONSORTIUM' },
      [
        `the seal belongs to another manifest, that of the consortium ${toHex(canonical.subarray(0, 32))};`,
        'if the manifest has changed, give the first one and all its successors',
      ].join(' '),
    );
  }
  return decode(sealCodec(manifest.size), canonical);
}
