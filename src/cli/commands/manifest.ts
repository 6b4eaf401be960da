import { dirname } from 'node:path';
import { type Command, Option } from 'commander';
import { manifestDocument } from '../../consortium/manifest/documents.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { privacyNotice } from '../../consortium/manifest/profile.js';
import { type ManifestProposal, proposalDigest } from '../../consortium/setup/manifest-proposal.js';
import {
  assembleManifest,
  buildManifestBody,
  proposeManifest,
  type SetupKeys,
} from '../../consortium/setup/setup.js';
import { proposalDocument, type SetupDocument } from '../../consortium/setup/setup-documents.js';
import { defaultSuite } from '../../consortium/signing/suite.js';
import type { Bls } from '../../crypto/bls/bls.js';
import { loadBls } from '../../crypto/bls/load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import type { Settings } from '../../node/service/consortium-rules.js';
import { readSetupFiles } from '../../node/setup/bank-files.js';
import { withComplaintFile } from '../../node/setup/complaint.js';
import { banksOfOtherProfile, proofTerms, proposedTerms, readTableSchema } from '../../node/setup/terms.js';
import { asOption } from '../../node/setup/wording.js';
import { expectNoOtherManifest } from '../../report/files/manifest-file.js';
import { consortiumLines, proposalLines } from '../../report/text/consortium-lines.js';
import { type Fact, headlinePage, labelledLines } from '../../report/text/facts.js';
import { throwUsageError } from '../../system/errors.js';
import { jsonText } from '../../system/json-file.js';
import { expectFile, PUBLIC_FILE, writeFile } from '../../system/output.js';
import { type JsonFlag, printPage, withJsonFailure } from '../output.js';
import { type Progress, progressOn } from '../progress.js';
import { SETTINGS } from '../settings.js';
import { inputFiles } from '../wildcard.js';

interface ManifestFlags extends Settings, JsonFlag {
  readonly schema?: string;
  readonly out: string;
}

const HELP = `
Given only public-key files, the command writes a proposal next to --out. Every
bank then runs \`concordat reveal\`, and with all reveals \`concordat sign\`.

Given the proposal (or the same public-key files and options), all reveals and
all signatures, it writes the manifest. \`concordat keygen --help\` has the steps.`;

/** The options that shape a new proposal. */
const proposalOptions = (): Option[] => [
  new Option(
    '--schema <schema.json>',
    'the fields, key and rules of a record; for a consortium that reconciles no table, give --name instead',
  ),
  ...Object.values(SETTINGS).map(({ option }) => option()),
];

/**
 * `concordat manifest`: writes a proposal from the banks' public keys, or the manifest from their reveals and
 * signatures.
 */
export function define(command: Command): void {
  command.argument('<file...>', 'public-key files, a proposal, reveals and signatures', inputFiles);
  for (const option of proposalOptions()) command.addOption(option);
  command
    .option('--out <manifest.json>', 'where to write the manifest', 'manifest.json')
    .option('--json', 'print the result as JSON')
    .addHelpText('after', HELP)
    .action((files: readonly string[], flags: ManifestFlags) =>
      withJsonFailure(flags, () => run(files, flags)),
    );
}

async function run(files: readonly string[], flags: ManifestFlags): Promise<void> {
  expectFile(flags.out);
  const progress = progressOn(process.stderr);
  progress.show('checking what the banks sent');
  await withComplaintFile({ exchange: dirname(flags.out) }, () => make(files, flags, progress)).finally(
    progress.clear,
  );
}

async function make(files: readonly string[], flags: ManifestFlags, progress: Progress): Promise<void> {
  const documents = readSetupFiles(files);
  const suite = defaultSuite(await loadBls());
  const proposal = await proposalOf(documents, flags, suite.bls, progress);
  const reveals = documents.flatMap((each) => (each.kind === 'reveal' ? [each.reveal] : []));
  const signatures = documents.flatMap((each) => (each.kind === 'signature' ? [each.signature] : []));
  if (reveals.length === 0 && signatures.length === 0) {
    if (!documents.some(({ kind }) => kind === 'keys')) {
      throwUsageError('there is nothing to add to the proposal: reveals and signatures are missing');
    }
    writeProposal(proposal, flags);
  } else writeManifest(assembleManifest(buildManifestBody(proposal, reveals), signatures, suite), flags);
}

async function proposalOf(
  documents: readonly SetupDocument[],
  flags: ManifestFlags,
  bls: Bls,
  progress: Progress,
): Promise<ManifestProposal> {
  const proposals = documents.flatMap((each) => (each.kind === 'proposal' ? [each.proposal] : []));
  const keys = documents.flatMap((each) => (each.kind === 'keys' ? [each.keys] : []));
  const [given, other] = proposals;
  if (given === undefined) return newProposal(keys, flags, bls, progress);
  if (other !== undefined) throwUsageError('more than one proposal is given');
  if (keys.length > 0) {
    throwUsageError('a proposal holds the public keys: give it or the public-key files, not both');
  }
  for (const option of proposalOptions()) {
    if (option.attributeName() in flags) throwUsageError(`${option.long} is fixed in the proposal already`);
  }
  return proposeManifest(given, bls);
}

async function newProposal(
  banks: readonly SetupKeys[],
  flags: ManifestFlags,
  bls: Bls,
  progress: Progress,
): Promise<ManifestProposal> {
  if (banks.length === 0) throwUsageError('neither public-key files nor a proposal are given');
  const schema = readTableSchema(flags.schema);
  const { oprf, ...terms } = proposedTerms(flags, { schema, banks, spell: asOption });
  const otherProfile = banksOfOtherProfile(terms.profile, banks);
  if (otherProfile) {
    throwUsageError(
      [
        `${otherProfile}: change --profile,`,
        `or let each of them move its public-key file away and run \`concordat keygen --keystore FILE --profile ${terms.profile}\``,
      ].join(' '),
    );
  }
  return proposeManifest(
    {
      ...terms,
      banks,
      ...(oprf && { oprf: { ...oprf, version: 1, predecessor: null } }),
      ...(await proofTerms(flags, schema, banks, progress)),
    },
    bls,
  );
}

function writeProposal(proposal: ManifestProposal, flags: ManifestFlags): void {
  const file = `${flags.out.replace(/\.json$/, '')}.proposal.json`;
  writeFile(file, jsonText(proposalDocument(proposal)), PUBLIC_FILE);
  const digest = toHex(proposalDigest(proposal));
  const { name, faults, profile } = proposal;
  const banks = proposal.banks.map(({ id }) => id);
  const facts: Fact[] = [
    ['Proposal', digest],
    ['Written', file],
    ['Next', 'send it to every bank: each must now run `concordat reveal`'],
  ];
  printPage(
    flags,
    { stage: 'proposal', file, digest, name, faults, profile, banks, privacy: privacyNotice(proposal) },
    (paint) => [...proposalLines(proposal, paint), ...labelledLines(facts, paint)],
  );
}

function writeManifest(manifest: Manifest, flags: ManifestFlags): void {
  const { out } = flags;
  const text = jsonText(manifestDocument(manifest));
  expectNoOtherManifest(out, text);
  writeFile(out, text, PUBLIC_FILE);
  const consortiumId = toHex(manifest.consortiumId);
  const { name, faults } = manifest.body;
  const banks = manifest.banks.map(({ id }) => id);
  const facts: Fact[] = [
    ['Id', consortiumId],
    ['Written', out],
  ];
  printPage(
    flags,
    { stage: 'manifest', file: out, consortiumId, name, faults, profile: manifest.profile, banks },
    (paint) => [
      ...headlinePage(paint.green('✔ the manifest is valid'), [], paint),
      ...consortiumLines(manifest.body, paint),
      ...labelledLines(facts, paint),
    ],
  );
}
