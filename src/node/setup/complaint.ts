import * as v from 'valibot';
import { attributed } from '../../cli/files/not-verified.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import { header, hexUpTo } from '../../protocol/config/document-shapes.js';
import { readSetupDocument, SETUP_FORMATS } from '../../protocol/config/joining-documents.js';
import { Dkg } from '../../protocol/oprf/dkg/dkg.js';
import { DEALING_FAULTS, type DkgError, dkgError } from '../../protocol/oprf/dkg/messages.js';
import type { Shareholders } from '../../protocol/oprf/dkg/resharing-rules.js';
import { readManifest } from '../../protocol/seal/documents.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { label } from '../../report/text/summary.js';
import { readJson } from '../../system/input.js';
import { writeFile } from '../../system/output.js';
import { fileOfBank } from '../oprf/share-file.js';

/** The `format` of evidence against a dealing. */
export const COMPLAINT_FORMAT = 'concordat-complaint';
const shape = v.strictObject({ ...header(COMPLAINT_FORMAT), evidence: hexUpTo(1 << 17) });

/** Runs a step. A bad dealing that it meets leaves its evidence in the folder, and the error says where. */
export async function complaining<T>(folder: string, step: () => Promise<T>): Promise<T> {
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
function banksOf(json: unknown, suite: Suite): Shareholders['banks'] {
  const { format } = (json ?? {}) as { format?: unknown };
  const isEarly = format === SETUP_FORMATS.keys || format === SETUP_FORMATS.proposal;
  const document = isEarly ? readSetupDocument(json) : null;
  if (document?.kind === 'keys') return [document.keys];
  return document?.kind === 'proposal' ? document.proposal.banks : readManifest(json, suite).banks;
}

/** What `concordat verify --complaint` prints. @throws `NOT_VERIFIED` where nobody is convicted */
export function toldComplaint(
  file: string,
  flags: { readonly manifest: string; readonly json?: boolean },
  suite: Suite,
): string {
  const [trusted, parsed] = [readJson(flags.manifest), v.safeParse(shape, readJson(file))];
  const banks = attributed(flags.manifest, () => banksOf(trusted, suite));
  const { accused, fault, context } = attributed(file, () =>
    parsed.success
      ? Dkg.verifyEvidence(parsed.output.evidence, banks, suite.identity)
      : dkgError({ code: 'OPRF_KEY_EVIDENCE_INVALID' }, 'it is no complaint about a dealing'),
  );
  if (flags.json) return jsonText({ valid: true, accused, fault, context: toHex(context) });
  const paint = paintFor(process.stdout, process.env);
  const lines = [
    ...label('Proven', `${accused} ${DEALING_FAULTS[fault]}`, paint),
    ...label('Dealt for', toHex(context), paint),
  ];
  return `\n  ${paint.bold('✔ the complaint is valid')}\n\n${lines.join('\n')}\n\n`;
}
