import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { type Command, Option } from 'commander';
import * as v from 'valibot';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import { checkOprfEvidence } from '../../node/oprf/evidence-file.js';
import { loadPostQuantum } from '../../node/post-quantum/schemes.js';
import type { ConsortiumConfiguration } from '../../node/service/reconfiguration.js';
import { cosignaturesBeside } from '../../node/service/signature-topics.js';
import { COMPLAINT_FORMAT, complaintShape, trustedBanksOf } from '../../node/setup/complaint.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { schemeOf } from '../../protocol/config/post-quantum-keys.js';
import { Dkg } from '../../protocol/oprf/dkg/dkg.js';
import { DEALING_FAULTS, dkgError } from '../../protocol/oprf/dkg/messages.js';
import { checkCosignatures } from '../../protocol/seal/cosignatures.js';
import { readManifest, readSeal } from '../../protocol/seal/documents.js';
import { checkPartitions } from '../../protocol/seal/partitions.js';
import { sealedTree } from '../../protocol/seal/receipts/issuer.js';
import { checkSeal, type Seal } from '../../protocol/seal/seal.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { verifyDecision } from '../../replication/decisions/document.js';
import { jsonText } from '../../report/artifacts.js';
import { readResult } from '../../report/files/tree-file.js';
import { paintFor } from '../../report/terminal/paint.js';
import { printable } from '../../report/terminal/printable.js';
import { label } from '../../report/terminal/table.js';
import { counted } from '../../report/text/amount.js';
import { auditFacts, auditLines } from '../../report/text/audit-lines.js';
import { verifiedDecisionLines } from '../../report/text/decision.js';
import { asVerification } from '../../report/text/not-verified.js';
import { describeReceipt } from '../../report/text/receipt.js';
import { asJson, lines, partitionsJson, partitionsLines } from '../../report/text/seal.js';
import { evidenceInWords } from '../../report/text/verdict.js';
import { readSchema } from '../../sources/schema-file.js';
import { type InputOutputError, inputError, usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { progressOn } from '../progress.js';

interface VerifyFlags extends CosignedFlags {
  readonly manifest: string;
  readonly successors?: string;
  readonly decision?: boolean;
  readonly allowWeakRule?: boolean;
  readonly audit?: boolean;
  readonly oprfEvidence?: boolean;
  readonly complaint?: boolean;
  readonly partitions?: boolean;
  readonly receipt?: boolean;
  readonly result?: string;
  readonly tree?: string;
  readonly schema?: string;
  readonly trustExporter?: boolean;
  readonly json?: boolean;
}

/** `concordat verify`: checks a seal and the evidence in it offline. */
export function define(command: Command): void {
  command
    .argument('<seal.json>', 'the seal, or with --decision a decision.json')
    .requiredOption('--manifest <manifest.json>', 'the manifest of the consortium that made it')
    .option(
      '--successors <folder>',
      'follow the successions in it, from the founding’s manifest to the seal’s',
    )
    .option('--cosignatures <file>', 'post-quantum signatures of the seal (default: beside its folder)')
    .option('--classical-only', 'do without the post-quantum signatures that the manifest wants')
    .option('--receipt', 'the file is a receipt; a valid one may say that its key is absent')
    .option('--result <reconciled.csv>', 'also prove that this table is the sealed result')
    .option('--tree <tree.json>', 'of that table (default: the one beside it)')
    .option('--schema <schema.json>', 'also check that this is the manifest’s schema')
    .option('--partitions', 'the file is a seal over seals; the manifest is that of any partition')
    .option('--decision', 'the file is a decision; a valid one need not be an approval')
    .option('--allow-weak-rule', 'accept a decision by fewer votes than the quorum of the manifest')
    .option('--audit', 'the file is an audit log that a replica exported')
    .option('--trust-exporter', 'accept an audit log that only its exporter signed, as those of Raft are')
    .addOption(
      new Option(
        '--complaint',
        'the file accuses a dealer of the key of tags; --manifest may be the proposal, or its public-key file',
      ).conflicts('successors cosignatures receipt result schema partitions decision audit'.split(' ')),
    )
    .addOption(
      new Option('--oprf-evidence', 'the file is a node’s proof of a false answer about tags').conflicts(
        'decision audit partitions receipt result successors'.split(' '),
      ),
    )
    .option('--json', 'print what the seal says as JSON')
    .action(run);
}

async function run(sealFile: string, flags: VerifyFlags): Promise<void> {
  const [manifestJson, sealJson] = [readJson(flags.manifest), readJson(sealFile)];
  // The file does not choose: one bank can make valid evidence against itself, which must not pass where a seal is expected.
  if (!flags.decision && (sealJson as { format?: unknown } | null)?.format === 'concordat-decision')
    usageError(`${sealFile} is a decision, not a seal: --decision checks it`);
  if (flags.allowWeakRule && !flags.decision) usageError('--allow-weak-rule goes with --decision');
  if (!flags.audit && (sealJson as { format?: unknown } | null)?.format === 'concordat-audit')
    usageError(`${sealFile} is an audit log: --audit checks it`);
  if (!flags.partitions && (sealJson as { format?: unknown } | null)?.format === 'concordat-partitions')
    usageError(`${sealFile} is a seal over seals: --partitions checks it`);
  if (flags.partitions && (flags.audit || flags.decision))
    usageError('--partitions excludes --audit and --decision');
  if (!flags.receipt && (sealJson as { format?: unknown } | null)?.format === 'concordat-receipt')
    usageError(`${sealFile} is a receipt, not a seal: --receipt checks it`);
  if (!flags.complaint && (sealJson as { format?: unknown } | null)?.format === COMPLAINT_FORMAT)
    usageError(`${sealFile} is a complaint, not a seal: --complaint checks it`);
  const isOther = flags.audit || flags.decision || flags.partitions;
  if (flags.receipt && isOther) usageError('--receipt excludes --audit, --decision and --partitions');
  if (flags.result !== undefined && (isOther || flags.receipt)) usageError('--result goes with a seal');
  if (flags.tree !== undefined && flags.result === undefined) usageError('--tree goes with --result');
  if (flags.audit && flags.decision) usageError('--audit and --decision exclude each other');
  if (flags.trustExporter && !flags.audit) usageError('--trust-exporter goes with --audit');
  if (flags.successors !== undefined && (flags.audit || flags.decision || flags.partitions))
    usageError('--successors goes with a seal');
  const suite = defaultSuite(await loadBls());
  const progress = progressOn(process.stderr);
  progress.show('checking the seal');
  try {
    if (flags.complaint) {
      progress.clear();
      process.stdout.write(toldComplaint(sealFile, flags, suite));
      return;
    }
    const given = asVerification(flags.manifest, () => readManifest(manifestJson, suite));
    const era = flags.successors === undefined ? null : await eraOf(sealJson, given, flags.successors, suite);
    const manifest = era?.manifest ?? given;
    const lineage = era && {
      founding: toHex(given.consortiumId),
      successions: [...era.earlierEpochs, era.chain.epoch].slice(1),
    };
    if (flags.decision || flags.partitions || flags.audit || flags.receipt || flags.oprfEvidence)
      // Also the one that was given: a forged successor would have no post-quantum keys.
      for (const each of [given, manifest]) expectClassical(each, flags);
    if (flags.schema !== undefined) expectSchema(manifest, flags.schema);
    if (flags.oprfEvidence) {
      const fault = asVerification(sealFile, () => checkOprfEvidence(manifest, sealJson));
      const line = `Proven: ${fault.accused} ${evidenceInWords(fault.kind)}.`;
      progress.clear();
      process.stdout.write(flags.json ? jsonText({ valid: true, ...fault }) : `${printable(line)}\n`);
      return;
    }
    if (flags.decision) {
      const decision = asVerification(sealFile, () => verifyDecision(manifest, sealJson, flags));
      const told = verifiedDecisionLines(manifest, decision, paintFor(process.stdout, process.env));
      progress.clear();
      process.stdout.write(flags.json ? jsonText({ valid: true, ...decision }) : `${told.join('\n')}\n\n`);
      return;
    }
    const paint = paintFor(process.stdout, process.env);
    if (flags.receipt) {
      const { json, verdict, facts } = asVerification(sealFile, () =>
        describeReceipt(manifest, sealJson, suite),
      );
      const told = facts.flatMap(([name, text]) => label(name, text, paint));
      progress.clear();
      process.stdout.write(
        flags.json
          ? jsonText({ ...json, ...lineage })
          : `\n  ${paint.bold(verdict)}\n\n${told.join('\n')}\n\n`,
      );
      return;
    }
    if (flags.partitions) {
      const whole = asVerification(sealFile, () => checkPartitions(manifest, sealJson, suite));
      progress.clear();
      process.stdout.write(
        flags.json
          ? jsonText(partitionsJson(manifest, whole))
          : `${partitionsLines(manifest, whole, paint).join('\n')}\n\n`,
      );
      return;
    }
    if (flags.audit) {
      const { verifyAuditDocument } = await import('../../replication/setup.js');
      const audit = auditFacts(
        manifest,
        asVerification(sealFile, () => {
          const verified = verifyAuditDocument(sealJson, manifest, suite);
          // Else one bank could have any log pass, by calling it one of Raft.
          if (!verified.certified && !flags.trustExporter)
            throw new ConcordatError(
              { code: 'AUDIT_NOT_PROVEN', index: verified.checkpoint.index },
              `no quorum signs checkpoints of ${verified.engine}; --trust-exporter takes one bank's word`,
            );
          return verified;
        }),
      );
      progress.clear();
      process.stdout.write(flags.json ? jsonText(audit) : `${auditLines(audit, paint).join('\n')}\n\n`);
      return;
    }
    const seal = asVerification(sealFile, () => checkSeal(manifest, readSeal(sealJson, manifest), suite));
    const held = await verifyCosigned(
      { given, manifest, seal: readSeal(sealJson, manifest), sealFile },
      flags,
      asVerification,
    );
    const result =
      flags.result === undefined
        ? null
        : verifySealedTable(manifest, readSeal(sealJson, manifest), flags.result, flags.tree);
    const table = result
      ? label('Table', `${result.file} is the sealed result: ${counted(result.rows, 'row')}`, paint)
      : [];
    progress.clear();
    process.stdout.write(
      flags.json
        ? jsonText({ ...asJson(manifest, seal), ...lineage, ...held.json, ...(result && { result }) })
        : `${[...lines(manifest, seal, lineage, held, paint), ...table].join('\n')}\n\n`,
    );
  } catch (error) {
    if (flags.json && isConcordatError(error, 'NOT_VERIFIED')) {
      const { file, cause, reason } = error.detail as Extract<
        InputOutputError,
        { readonly code: 'NOT_VERIFIED' }
      >;
      process.stdout.write(jsonText({ valid: false, file, code: cause, reason }));
    }
    throw error;
  } finally {
    progress.clear();
  }
}

/**
 * The manifest of the epoch that a seal states, which `readSeal` holds it to. Not the one that it names: keys that were given up
 * must not seal later epochs.
 */
async function eraOf(
  seal: unknown,
  founding: Manifest,
  folder: string,
  suite: Suite,
): Promise<ConsortiumConfiguration> {
  const { genesisConfiguration, latestConfiguration } = await import('../../node/service/reconfiguration.js');
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory())
    inputError(folder, 'there is no such folder');
  const { epoch } = (seal ?? {}) as { epoch?: unknown };
  return asVerification(folder, () =>
    latestConfiguration(genesisConfiguration(founding), folder, suite, typeof epoch === 'number' ? epoch : 0),
  );
}

function expectSchema(manifest: Manifest, file: string): void {
  const { digest } = readSchema(file);
  asVerification(file, () => {
    if (toHex(digest) !== toHex(manifest.schema.digest))
      throw new ConcordatError({ code: 'SCHEMA_NOT_OF_MANIFEST' }, 'the manifest has another schema');
  });
}

/** Proves that a file is the result of a seal that was checked. @throws `NOT_VERIFIED`, `INPUT_UNREADABLE` */
export function verifySealedTable(
  manifest: Manifest,
  seal: Seal,
  file: string,
  treeFile?: string,
): { file: string; rows: number; undecidedKeys: number } {
  const result = asVerification(file, readResult(manifest.schema, file, treeFile));
  asVerification(file, () => sealedTree({ manifest, seal, ...result }));
  return { file, rows: result.rows.length, undecidedKeys: result.tree.undecided.length };
}

/** What `verify` is told of co-signatures. */
export interface CosignedFlags {
  readonly cosignatures?: string;
  readonly classicalOnly?: boolean;
}

/** Which signatures of a seal hold, for programs and for people. */
export interface Held {
  readonly json: object;
  readonly facts: [string, string][];
}

/**
 * Checks the co-signatures of a seal whose classical signatures hold. Whether any are wanted the manifests say, never seal or file.
 * @param given the manifest that is trusted: `manifest`, or its founding
 * @param attributed blames a file for what is refused
 */
export async function verifyCosigned(
  { given, manifest, seal, sealFile }: { given: Manifest; manifest: Manifest; seal: Seal; sealFile: string },
  flags: CosignedFlags,
  asVerification: <T>(file: string, check: () => T) => T,
): Promise<Held> {
  if (flags.classicalOnly && flags.cosignatures !== undefined)
    usageError('--classical-only and --cosignatures exclude each other');
  const name = schemeOf(given.banks) ?? schemeOf(manifest.banks);
  if (!name && flags.cosignatures === undefined) return { json: {}, facts: [] };
  const told = (postQuantum: object, words: string): Held => ({
    json: { signatures: { classical: { holds: true }, postQuantum } },
    facts: [['Signatures', `BLS12-381 and Ed25519 hold; ${words}`]],
  });
  if (flags.classicalOnly) return told({ scheme: name, holds: null }, `${name} was NOT checked`);
  const file = flags.cosignatures ?? cosignaturesBeside(dirname(sealFile));
  if (!name || !existsSync(file))
    return asVerification(sealFile, () => {
      const lack = name
        ? `the manifest wants ${name} too and there is no ${file}: see --cosignatures`
        : 'the manifest has no post-quantum keys';
      throw new ConcordatError(
        { code: 'COSIGNATURES_MISSING' },
        `its classical signatures hold, but ${lack}`,
      );
    });
  const [scheme, document] = [await loadPostQuantum(name), readJson(file)];
  const found = asVerification(file, () =>
    checkCosignatures(manifest, seal, document, scheme, given === manifest ? undefined : given),
  );
  return told(
    { ...found, holds: true },
    `${name} holds, by ${found.signers.join(', ')} (${found.wanted} wanted)`,
  );
}

/** For what has classical signatures only: under a manifest that promises more, it passes only for who knows that. */
export function expectClassical(manifest: Manifest, { classicalOnly, cosignatures }: CosignedFlags): void {
  if (cosignatures !== undefined) usageError('--cosignatures goes with a seal');
  if (schemeOf(manifest.banks) && !classicalOnly)
    usageError('the manifest has post-quantum keys, which sign single seals alone: say --classical-only');
}

/** What `concordat verify --complaint` prints. @throws `NOT_VERIFIED` where nobody is convicted */
export function toldComplaint(
  file: string,
  flags: { readonly manifest: string; readonly json?: boolean },
  suite: Suite,
): string {
  const [trusted, parsed] = [readJson(flags.manifest), v.safeParse(complaintShape, readJson(file))];
  const banks = asVerification(flags.manifest, () => trustedBanksOf(trusted, suite));
  const { accused, fault, context } = asVerification(file, () =>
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
