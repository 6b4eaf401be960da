import { statSync } from 'node:fs';
import { type Command, Option } from 'commander';
import { DEALING_FAULTS } from '../../consortium/dkg/messages.js';
import { readManifest } from '../../consortium/manifest/documents.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { defaultSuite } from '../../consortium/signing/suite.js';
import { loadBls } from '../../crypto/bls/load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { ConcordatError, isConcordatError } from '../../crypto/encoding/error.js';
import { describeMatchReceipt, describePeriodSeal } from '../../matching/report/verified.js';
import { genesisConfiguration } from '../../node/jobs/registry.js';
import { checkOprfEvidence } from '../../node/oprf/evidence-file.js';
import { type ConsortiumConfiguration, latestConfiguration } from '../../node/service/reconfiguration.js';
import { COMPLAINT_FORMAT, trustedBanksOf, verifyComplaint } from '../../node/setup/complaint.js';
import { checkSeal } from '../../protocol/seal/check-seal.js';
import { readSeal } from '../../protocol/seal/documents.js';
import { checkPartitions } from '../../protocol/seal/partitions.js';
import { verifyDecision } from '../../replication/core/decisions/document.js';
import { auditFacts, auditLines } from '../../replication/report/audit-lines.js';
import { verifiedDecisionLines } from '../../replication/report/decision.js';
import { verifySealedTable } from '../../report/files/tree-file.js';
import { evidenceInWords } from '../../report/text/bank-words.js';
import { type Fact, headlinePage, labelledLines } from '../../report/text/facts.js';
import { asVerification } from '../../report/text/not-verified.js';
import { counted } from '../../report/text/numbers.js';
import type { Paint } from '../../report/text/paint.js';
import { printable } from '../../report/text/printable.js';
import { describeReceipt } from '../../report/text/receipt.js';
import { partitionsJson, partitionsLines, sealJson, sealLines } from '../../report/text/seal.js';
import { readSchema } from '../../sources/schema-file.js';
import { type InputOutputError, inputError, usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { printJson, printPage } from '../output.js';
import { progressOn } from '../progress.js';

interface VerifyFlags {
  readonly manifest: string;
  readonly successors?: string;
  readonly predecessors?: readonly string[];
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

/** The result of a verification, as JSON and as lines for the terminal. */
interface Verified {
  readonly json: object;
  page(paint: Paint): string[];
}

/** The documents other than seals, by the option that selects each. */
const OTHER_DOCUMENTS = [
  { flag: 'decision', format: 'concordat-decision', name: 'a decision' },
  { flag: 'audit', format: 'concordat-audit', name: 'an audit log' },
  { flag: 'partitions', format: 'concordat-partitions', name: 'a seal over seals' },
  { flag: 'receipt', format: 'concordat-receipt', name: 'a receipt' },
  { flag: 'receipt', format: 'concordat-match-receipt', name: 'a receipt' },
  { flag: 'complaint', format: COMPLAINT_FORMAT, name: 'a complaint' },
] as const;

/** `concordat verify`: verifies a seal and its evidence, or another signed document, offline. */
export function define(command: Command): void {
  command
    .argument('<seal.json>', 'the seal of an epoch or period, or the document that an option below selects')
    .requiredOption('--manifest <manifest.json>', 'the manifest of the consortium that signed it')
    .option(
      '--successors <folder>',
      'follow the reconfigurations in this folder, from the genesis manifest to that of the seal or audit log',
    )
    .option('--result <reconciled.csv>', 'also prove that this table is the sealed result')
    .option('--tree <tree.bin>', 'the tree of that table (default: next to it)')
    .option('--schema <schema.json>', 'also check that this is the manifest’s schema')
    .option('--receipt', 'the file is a receipt; a valid one may say that its key is absent')
    .option(
      '--partitions',
      'the file is a seal over the seals of all partitions; give the manifest of any partition',
    )
    .option('--decision', 'the file is a decision; a valid one may be a rejection')
    .option('--allow-weak-rule', 'accept a decision with fewer votes than the manifest’s quorum')
    .option('--audit', 'the file is an audit log that a replica exported')
    .addOption(
      new Option(
        '--predecessors <manifest.json...>',
        'the earlier manifests of that audit log, oldest first',
      ).conflicts('successors'),
    )
    .option('--trust-exporter', 'accept an audit log that only its exporter signed, as with Raft')
    .addOption(
      new Option(
        '--complaint',
        'the file is a complaint against a dealer of the OPRF key; --manifest may also be the proposal or the dealer’s public-key file',
      ).conflicts('successors receipt result schema partitions decision audit'.split(' ')),
    )
    .addOption(
      new Option('--oprf-evidence', 'the file is a node’s proof of a false OPRF response').conflicts(
        'decision audit partitions receipt result successors'.split(' '),
      ),
    )
    .option('--json', 'print the result as JSON')
    .action(run);
}

async function run(file: string, flags: VerifyFlags): Promise<void> {
  const manifestJson = readJson(flags.manifest);
  const json = readJson(file);
  expectConsistentFlags(file, json, flags);
  const suite = defaultSuite(await loadBls());
  const progress = progressOn(process.stderr);
  progress.show('checking the seal');
  try {
    const verified = await verify({ file, json, manifestJson, flags, suite }).finally(progress.clear);
    printPage(flags, verified.json, verified.page);
  } catch (error) {
    if (flags.json && isConcordatError(error, 'NOT_VERIFIED')) {
      const { file, cause, reason } = error.detail as Extract<InputOutputError, { code: 'NOT_VERIFIED' }>;
      printJson({ valid: false, file, code: cause, reason });
    }
    throw error;
  }
}

function expectConsistentFlags(file: string, json: unknown, flags: VerifyFlags): void {
  // The option, and never the file, chooses what is verified. One bank alone can produce valid evidence against itself, and
  // that must not pass where a seal is expected.
  for (const { flag, format, name } of OTHER_DOCUMENTS)
    if (!flags[flag] && (json as { format?: unknown } | null)?.format === format)
      usageError(`${file} is ${name}, not a seal: --${flag} checks it`);
  if (flags.allowWeakRule && !flags.decision) usageError('--allow-weak-rule requires --decision');
  if (flags.partitions && (flags.audit || flags.decision))
    usageError('--partitions excludes --audit and --decision');
  const isOther = flags.audit || flags.decision || flags.partitions;
  if (flags.receipt && isOther) usageError('--receipt excludes --audit, --decision and --partitions');
  if (flags.result !== undefined && (isOther || flags.receipt)) usageError('--result requires a seal');
  if (flags.tree !== undefined && flags.result === undefined) usageError('--tree requires --result');
  if (flags.audit && flags.decision) usageError('--audit and --decision exclude each other');
  if (flags.trustExporter && !flags.audit) usageError('--trust-exporter requires --audit');
  if (flags.predecessors && !flags.audit) usageError('--predecessors requires --audit');
  if (flags.successors !== undefined && (flags.decision || flags.partitions))
    usageError('--successors requires a seal, a receipt or an audit log');
}

/** The document to verify, and the manifest and options that were given with it. */
interface Input {
  readonly file: string;
  readonly json: unknown;
  readonly manifestJson: unknown;
  readonly flags: VerifyFlags;
  readonly suite: Suite;
}

async function verify(input: Input): Promise<Verified> {
  const { file, json, manifestJson, flags, suite } = input;
  if (flags.complaint) return verifyComplaintFile(input);
  const trusted = asVerification(flags.manifest, () => readManifest(manifestJson, suite));
  // The manifest, and never the file, says whether seals and receipts are those of matching.
  if (trusted.schema.matching && !flags.decision && !flags.audit) return verifyMatching(input, trusted);
  const configuration =
    flags.successors === undefined ? null : configurationOf(input, trusted, flags.successors);
  const manifest = configuration?.manifest ?? trusted;
  const history = configuration && {
    genesis: toHex(trusted.consortiumId),
    reconfigurations: [...configuration.earlierEpochs, configuration.chain.epoch].slice(1),
  };
  if (flags.schema !== undefined) expectSchema(manifest, flags.schema);

  if (flags.oprfEvidence) {
    const fault = asVerification(file, () => checkOprfEvidence(manifest, json));
    const line = printable(`Proven: ${fault.accused} ${evidenceInWords(fault.kind)}.`);
    return { json: { valid: true, ...fault }, page: () => [line] };
  }
  if (flags.decision) {
    const decision = asVerification(file, () => verifyDecision(manifest, json, flags));
    return {
      json: { valid: true, ...decision },
      page: (paint) => verifiedDecisionLines(manifest, decision, paint),
    };
  }
  if (flags.receipt) {
    const receipt = asVerification(file, () => describeReceipt(manifest, json, suite));
    return {
      json: { ...receipt.json, ...history },
      page: (paint) => headlinePage(receipt.verdict, receipt.facts, paint),
    };
  }
  if (flags.partitions) {
    const whole = asVerification(file, () => checkPartitions(manifest, json, suite));
    return {
      json: partitionsJson(manifest, whole),
      page: (paint) => partitionsLines(manifest, whole, paint),
    };
  }
  if (flags.audit) return verifyAuditLog(input, manifest, configuration);

  const seal = asVerification(file, () => readSeal(json, manifest));
  const verified = asVerification(file, () => checkSeal(manifest, seal, suite));
  const result =
    flags.result === undefined ? null : verifySealedTable(manifest, seal, flags.result, flags.tree);
  const table = result && `${result.file} is the sealed result: ${counted(result.rows, 'row')}`;
  return {
    json: { ...sealJson(manifest, verified), ...history, ...(result && { result }) },
    page: (paint) => [
      ...sealLines(manifest, verified, history, paint),
      ...labelledLines([['Table', table]], paint),
    ],
  };
}

/** Verifies the seal of a period, or the receipt for a match. */
function verifyMatching({ file, json, flags, suite }: Input, manifest: Manifest): Verified {
  const { result, successors, partitions, oprfEvidence } = flags;
  for (const [option, value] of Object.entries({
    result,
    successors,
    partitions,
    'oprf-evidence': oprfEvidence,
  }))
    if (value !== undefined) usageError(`--${option} does not apply to a consortium that matches rows`);
  if (flags.schema !== undefined) expectSchema(manifest, flags.schema);
  const describe = flags.receipt ? describeMatchReceipt : describePeriodSeal;
  const verified = asVerification(file, () => describe(manifest, json, suite));
  return { json: verified.json, page: (paint) => headlinePage(verified.verdict, verified.facts, paint) };
}

/**
 * Finds the configuration that was in force in the seal's epoch. It ignores which manifest the seal names,
 * because retired keys must not seal later epochs. For an audit log it finds the manifest that the
 * export names.
 */
function configurationOf(
  { json, flags, suite }: Input,
  genesis: Manifest,
  folder: string,
): ConsortiumConfiguration {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory())
    inputError(folder, 'there is no such folder');
  const { epoch } = (json ?? {}) as { epoch?: unknown };
  const sealEpoch = typeof epoch === 'number' ? epoch : 0;
  let found = asVerification(folder, () =>
    latestConfiguration(genesisConfiguration(genesis), folder, suite, flags.audit ? undefined : sealEpoch),
  );
  if (!flags.audit) return found;
  const { manifest: exported } = (json ?? {}) as { manifest?: unknown };
  while (found.previous && toHex(found.manifest.consortiumId) !== exported) found = found.previous;
  return found;
}

function expectSchema(manifest: Manifest, file: string): void {
  const { digest } = readSchema(file);
  asVerification(file, () => {
    if (toHex(digest) !== toHex(manifest.schema.digest))
      throw new ConcordatError({ code: 'SCHEMA_NOT_OF_MANIFEST' }, 'the manifest has another schema');
  });
}

async function verifyAuditLog(
  { file, json, flags, suite }: Input,
  manifest: Manifest,
  configuration: ConsortiumConfiguration | null,
): Promise<Verified> {
  // Imported on demand, because it loads all replication engines.
  const { verifyAuditDocument } = await import('../../replication/core/setup.js');
  const predecessors = (flags.predecessors ?? []).map((each) => {
    const document = readJson(each);
    return asVerification(each, () => readManifest(document, suite));
  });
  // The log may have begun under a later manifest than the genesis one.
  const { finals } = (json ?? {}) as { finals?: unknown };
  const changes = Array.isArray(finals) ? finals.length : 0;
  for (let each = configuration?.previous; each && predecessors.length < changes; each = each.previous)
    predecessors.unshift(each.manifest);
  const verified = asVerification(file, () => {
    const log = verifyAuditDocument(json, manifest, suite, predecessors);
    // Otherwise one bank could make any log pass, by claiming that it comes from Raft.
    if (!log.certified && !flags.trustExporter)
      throw new ConcordatError(
        { code: 'AUDIT_NOT_PROVEN', index: log.checkpoint.index },
        `no quorum signs the checkpoints of ${log.engine}; give --trust-exporter to accept one bank's signature`,
      );
    return log;
  });
  const audit = auditFacts(manifest, verified);
  return { json: audit, page: (paint) => auditLines(audit, paint) };
}

function verifyComplaintFile({ file, json, manifestJson, flags, suite }: Input): Verified {
  const banks = asVerification(flags.manifest, () => trustedBanksOf(manifestJson, suite));
  const { accused, fault, context } = asVerification(file, () => verifyComplaint(json, banks, suite));
  const facts: Fact[] = [
    ['Proven', `${accused} ${DEALING_FAULTS[fault]}`],
    ['Dealt for', toHex(context)],
  ];
  return {
    json: { valid: true, accused, fault, context: toHex(context) },
    page: (paint) => headlinePage('✔ the complaint is valid', facts, paint),
  };
}
