import { Option } from 'commander';
import {
  expectSchema,
  followSuccessors,
  type JobVerifier,
  type Verified,
  type VerifyFlags,
  type VerifyInput,
} from '../../../cli/verifier.js';
import { readManifest } from '../../../consortium/manifest/documents.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { toHex } from '../../../crypto/encoding/bytes.js';
import { ConcordatError } from '../../../errors/error.js';
import { asVerification } from '../../../report/text/not-verified.js';
import { throwUsageError } from '../../../system/errors.js';
import { readJson } from '../../../system/input.js';
import { verifyDecision } from '../core/decisions/document.js';
import { throwDecisionError } from '../core/decisions/terms.js';
import { auditFacts, auditLines } from '../report/audit-lines.js';
import { verifiedDecisionLines } from '../report/decision.js';

interface Flags extends VerifyFlags {
  readonly predecessors?: readonly string[];
  readonly decision?: boolean;
  readonly allowWeakRule?: boolean;
  readonly audit?: boolean;
  readonly trustExporter?: boolean;
}

interface Input extends VerifyInput {
  readonly flags: Flags;
}

/** The part of `concordat verify` for decisions and audit logs. */
export const REPLICATION_VERIFIER: JobVerifier = {
  documents: [
    { flag: 'decision', format: 'concordat-decision', name: 'a decision' },
    { flag: 'audit', format: 'concordat-audit', name: 'an audit log' },
  ],
  addOptions(command) {
    command
      .option('--decision', 'the file is a decision; a valid one may be a rejection')
      .option('--allow-weak-rule', 'accept a decision with fewer votes than the manifest’s quorum')
      .option('--audit', 'the file is an audit log that a replica exported')
      .addOption(
        new Option(
          '--predecessors <manifest.json...>',
          'the earlier manifests of that audit log, oldest first',
        ).conflicts('successors'),
      )
      .option('--trust-exporter', 'accept an audit log that only its exporter signed, as with Raft');
  },
  expectConsistentFlags(flags: Flags) {
    if (flags.allowWeakRule && !flags.decision) throwUsageError('--allow-weak-rule requires --decision');
    if (flags.trustExporter && !flags.audit) throwUsageError('--trust-exporter requires --audit');
    if (flags.predecessors && !flags.audit) throwUsageError('--predecessors requires --audit');
    if (flags.audit && flags.decision) throwUsageError('--audit and --decision exclude each other');
    const other = (['partitions', 'receipt', 'result'] as const).find((name) => flags[name] !== undefined);
    if (other && (flags.audit || flags.decision)) {
      throwUsageError(`--${other} excludes --audit and --decision`);
    }
  },
  verify(input: Input, trusted) {
    if (input.flags.decision) return verifyDecisionFile(input, trusted);
    return input.flags.audit ? verifyAuditLog(input, trusted) : null;
  },
};

/**
 * Verifies a decision under the latest manifest. It has no epoch, so nothing shows that retired keys signed
 * it while in force.
 */
function verifyDecisionFile(input: Input, trusted: Manifest): Verified {
  const { file, json, flags } = input;
  const latest = followSuccessors(input, trusted);
  const manifest = latest?.manifest ?? trusted;
  expectSchema(manifest, flags);
  const { consortiumId } = (json ?? {}) as { consortiumId?: unknown };
  const decision = asVerification(file, () => {
    for (let each = latest; each?.previous; each = each.previous) {
      if (toHex(each.previous.manifest.consortiumId) === consortiumId) {
        throwDecisionError(
          'DECISION_NOT_PROVEN',
          [
            `it names a manifest that was retired at epoch ${each.chain.epoch};`,
            'if you have held the file since before then, verify it without the successors from that epoch on',
          ].join(' '),
        );
      }
    }
    return verifyDecision(manifest, json, { allowWeakRule: flags.allowWeakRule ?? false });
  });
  return {
    json: { valid: true, ...decision },
    page: (paint) => verifiedDecisionLines(manifest, decision, paint),
  };
}

const RETIRED_ADVICE = [
  'retired keys signed this audit log.',
  'It may be honest, but rely on it only if you have held it since before they were retired;',
  'otherwise ask a member for a new export',
].join(' ');

async function verifyAuditLog(input: Input, trusted: Manifest): Promise<Verified> {
  const { file, json, flags, suite } = input;
  const { manifest: exportedUnder } = (json ?? {}) as { manifest?: unknown };
  let configuration = followSuccessors(input, trusted);
  // The unsigned member may select retired keys. An old export needs that, but it must not pass for a current
  // one.
  let retiredAt: number | undefined;
  while (configuration?.previous && toHex(configuration.manifest.consortiumId) !== exportedUnder) {
    retiredAt = configuration.chain.epoch;
    configuration = configuration.previous;
  }
  const manifest = configuration?.manifest ?? trusted;
  expectSchema(manifest, flags);
  // Imported on demand, because it loads all replication engines.
  const { verifyAuditDocument } = await import('../core/setup.js');
  const predecessors = (flags.predecessors ?? []).map((each) => {
    const document = readJson(each);
    return asVerification(each, () => readManifest(document, suite));
  });
  // The log may have begun under a later manifest than the genesis one.
  const { finals } = (json ?? {}) as { finals?: unknown };
  const changes = Array.isArray(finals) ? finals.length : 0;
  for (let each = configuration?.previous; each && predecessors.length < changes; each = each.previous) {
    predecessors.unshift(each.manifest);
  }
  const verified = asVerification(file, () => {
    const log = verifyAuditDocument(json, manifest, suite, predecessors);
    // Otherwise one bank could make any log pass, by claiming that it comes from Raft.
    if (!log.certified && !flags.trustExporter) {
      throw new ConcordatError(
        { code: 'AUDIT_NOT_PROVEN', index: log.checkpoint.index },
        `no quorum signs the checkpoints of ${log.engine}; give --trust-exporter to accept one bank's signature`,
      );
    }
    return log;
  });
  const audit = auditFacts(manifest, verified, retiredAt);
  const unconfirmed = retiredAt === undefined ? undefined : RETIRED_ADVICE;
  return { json: audit, unconfirmed, page: (paint) => auditLines(audit, paint) };
}
