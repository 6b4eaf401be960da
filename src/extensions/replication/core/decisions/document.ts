import {
  canonicalBytes,
  expectSummary,
  namesOtherManifest,
} from '../../../../consortium/manifest/documents.js';
import type { Manifest } from '../../../../consortium/manifest/manifest.js';
import { toHex } from '../../../../crypto/encoding/bytes.js';
import { decode, encode, fixed, nullable, struct } from '../../../../crypto/encoding/encoding.js';
import { expectKnownOptions } from '../../../../data/option-error.js';
import { certifiedOutcome } from './decision.js';
import {
  committeeOf,
  type DecisionGuarantee,
  type DecisionTerms,
  guaranteeOf,
  termsCodec,
  throwDecisionError,
} from './terms.js';
import type { DecisionRecord } from './types.js';
import { changesCodec, DecisionContext, type DecisionVote, decisionVotesCodec } from './votes.js';

/**
 * A readable summary of a decision's record.
 *
 * @category Decisions
 * @experimental
 */
export interface DecisionSummary extends DecisionTerms {
  /** The manifest's digest, as 64 hexadecimal digits. */
  readonly consortiumId: string;
  /** The certified outcome, or null if the record holds only proofs that banks equivocated. */
  readonly outcome: 'approved' | 'rejected' | null;
  /** The attempt (one try at reaching a quorum, counted from 1) that produced the certificate, or null. */
  readonly attempt: number | null;
  /** The names of the banks in the certificate, with the reasons that they signed. */
  readonly signers: readonly { readonly bank: string; readonly reason: string }[];
  /** The names of the banks that are proven faulty. The document's author may have omitted proofs. */
  readonly faulty: readonly string[];
}

/**
 * The signed outcome of a decision as JSON. `canonical` is authoritative, and the other members must match
 * it.
 * @category Decisions
 * @experimental
 */
export interface DecisionDocument extends DecisionSummary {
  /** Identifies the kind of document. */
  readonly format: 'concordat-decision';
  /** The version of the format. */
  readonly version: 1;
  /** The canonical encoding of the consortium id, terms, certificate and proofs, in hexadecimal. */
  readonly canonical: string;
}

/**
 * The contents of a verified {@link DecisionDocument}.
 * @category Decisions
 * @experimental
 */
export interface VerifiedDecision extends DecisionSummary, DecisionGuarantee {
  /** Whether one process generated all keys, in which case the document proves nothing to others. */
  readonly dryRun: boolean;
}

/** @internal The canonical encoding of a decision's document. */
export const recordCodec = struct<DecisionRecord & { readonly consortiumId: Uint8Array }>({
  consortiumId: fixed(32, 'consortium'),
  terms: termsCodec,
  certificate: nullable(decisionVotesCodec),
  proofs: changesCodec,
});

function summaryOf(manifest: Manifest, { terms, certificate, proofs }: DecisionRecord): DecisionSummary {
  const name = ({ bank }: DecisionVote): string => manifest.banks[bank]?.id ?? `#${bank}`;
  return {
    consortiumId: toHex(manifest.consortiumId),
    ...terms,
    outcome: certificate?.length ? certifiedOutcome(certificate) : null,
    attempt: certificate?.[0]?.attempt ?? null,
    signers: (certificate ?? []).map((vote) => ({ bank: name(vote), reason: vote.reason })),
    faulty: proofs.map(({ first }) => name(first)),
  };
}

/**
 * @internal Returns the JSON document of a decision, without verifying it. It may hold proofs and no
 * certificate.
 */
export function decisionDocument(manifest: Manifest, record: DecisionRecord): DecisionDocument {
  const canonical = toHex(encode(recordCodec, { ...record, consortiumId: manifest.consortiumId }));
  return { format: 'concordat-decision', version: 1, ...summaryOf(manifest, record), canonical };
}

/**
 * Verifies a decision document offline: its certificate, and its proofs that banks equivocated. Before
 * acting, the caller must check `outcome` and compare the terms with the expected ones: a rejection verifies
 * too, and so do proofs without a certificate.
 * @param document untrusted parsed JSON
 * @param options `allowWeakRule` accepts a certificate whose threshold does not tolerate the manifest's f
 * Byzantine banks
 * @throws a `DECISION_…` code, an error of the document's format, or `VERSION_UNSUPPORTED` if this release
 * cannot check it
 * @category Decisions
 * @experimental
 */
export function verifyDecision(
  manifest: Manifest,
  document: unknown,
  options: { readonly allowWeakRule?: boolean } = {},
): VerifiedDecision {
  // An ignored `successors` would leave retired keys in force.
  expectKnownOptions(options, { allowWeakRule: true });
  const canonical = canonicalBytes('decision', document);
  if (namesOtherManifest(canonical, manifest)) {
    throwDecisionError('DECISION_NOT_PROVEN', 'the decision belongs to another manifest');
  }
  const record = decode(recordCodec, canonical);
  const { terms, certificate, proofs } = record;
  const context = new DecisionContext(committeeOf(manifest), terms);
  if (certificate) context.checkQuorum(certificate, terms.rounds);
  else if (proofs.length === 0) {
    throwDecisionError('DECISION_NOT_PROVEN', 'it has neither a certificate nor a proof');
  }
  for (const [i, proof] of proofs.entries()) {
    if (i > 0 && proof.first.bank <= proofs[i - 1]!.first.bank) {
      throwDecisionError('DECISION_NOT_PROVEN', 'proofs are repeated or out of order');
    }
    context.checkChange(proof);
  }
  expectSummary('decision', document, decisionDocument(manifest, record));
  if (certificate && terms.threshold < manifest.quorum && !options.allowWeakRule) {
    throwDecisionError(
      'DECISION_RULE_WEAK',
      `its rule is weak: it takes ${terms.threshold} votes, and the consortium's quorum is ${manifest.quorum}`,
    );
  }
  return {
    ...summaryOf(manifest, record),
    ...guaranteeOf(context.committee, terms.threshold, proofs.length),
    dryRun: manifest.dryRun,
  };
}
