import * as v from 'valibot';
import { toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { header, hexUpTo } from '../../protocol/config/document-shapes.js';
import { readSetupDocument, SETUP_FORMATS } from '../../protocol/config/joining-documents.js';
import { type DkgError, dkgError } from '../../protocol/oprf/dkg/messages.js';
import type { Shareholders } from '../../protocol/oprf/dkg/resharing-rules.js';
import { readManifest } from '../../protocol/seal/documents.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { writeFile } from '../../system/output.js';
import { fileOfBank } from '../oprf/share-file.js';

/** The `format` of evidence against a dealing. */
export const COMPLAINT_FORMAT = 'concordat-complaint';
export const complaintShape = v.strictObject({ ...header(COMPLAINT_FORMAT), evidence: hexUpTo(1 << 17) });

/** Runs a step. A bad dealing that it meets leaves its evidence in the folder, and the error says where. */
export async function withComplaintFile<T>(folder: string, step: () => Promise<T>): Promise<T> {
  try {
    return await step();
  } catch (error) {
    if (!isConcordatError(error, 'OPRF_KEY_DEALING_BAD')) throw error;
    const detail = error.detail as Extract<DkgError, { code: 'OPRF_KEY_DEALING_BAD' }>;
    const file = fileOfBank(folder, `against-${detail.bank}`, 'complaint');
    writeFile(file, jsonText({ format: COMPLAINT_FORMAT, version: 1, evidence: toHex(detail.evidence) }));
    return dkgError(
      detail,
      `${error.message}; send ${file} to all, for \`concordat verify --complaint\`; all begin again from the first step`,
    );
  }
}

/** The banks of a manifest, a proposal or a public-key file: a founding that failed has no manifest. */
export function trustedBanksOf(json: unknown, suite: Suite): Shareholders['banks'] {
  const { format } = (json ?? {}) as { format?: unknown };
  const isEarly = format === SETUP_FORMATS.keys || format === SETUP_FORMATS.proposal;
  const document = isEarly ? readSetupDocument(json) : null;
  if (document?.kind === 'keys') return [document.keys];
  return document?.kind === 'proposal' ? document.proposal.banks : readManifest(json, suite).banks;
}
