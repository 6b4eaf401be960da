import { dirname } from 'node:path';
import { type Command, Option } from 'commander';
import type { Bls } from '../../crypto/bls/bls.js';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { checkedScheme } from '../../node/post-quantum/schemes.js';
import { expectNoOtherManifest, readPredecessor, readSetupFiles } from '../../node/setup/bank-files.js';
import { withComplaintFile } from '../../node/setup/complaint.js';
import { banksOfOtherProfile, proofTerms, proposedTerms, type Settings } from '../../node/setup/terms.js';
import {
  assembleManifest,
  buildManifestBody,
  proposeManifest,
  type SetupKeys,
} from '../../protocol/config/joining.js';
import { proposalDocument, type SetupDocument } from '../../protocol/config/joining-documents.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { privacyNotice } from '../../protocol/config/profile.js';
import { type ManifestProposal, proposalDigest } from '../../protocol/config/proposal.js';
import { dkgPredecessorOf } from '../../protocol/oprf/dkg/offer.js';
import { nextKeyVersion } from '../../protocol/oprf/dkg/resharing-rules.js';
import { manifestDocument } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { label } from '../../report/terminal/table.js';
import { consortiumLines, privacyLines } from '../../report/text/consortium-lines.js';
import { expectKnownBanks } from '../../report/text/known-banks.js';
import { readSchema } from '../../sources/schema-file.js';
import { usageError } from '../../system/errors.js';
import { expectFile, writeFile } from '../../system/output.js';
import { newKeyOption, succeedsOption } from '../options.js';
import { withJsonFailure } from '../output.js';
import { progressOn } from '../progress.js';
import { asOption, SETTINGS } from '../settings.js';

interface ManifestFlags extends Settings {
  readonly schema?: string;
  readonly succeeds?: string;
  readonly newKey?: boolean;
  readonly out: string;
  readonly json?: boolean;
}

const HELP = `
With public-key files alone it writes a proposal, beside the manifest: every
bank must then run \`concordat reveal\`, and with all shares \`concordat sign\`.
With the proposal (or the same public-key files and options), all reveals and
all signatures it writes the manifest. \`concordat keygen --help\` has the steps.`;

/** The options that shape a new proposal. */
const proposalOptions = (): Option[] => [
  new Option('--schema <schema.json>', 'what a record is'),
  ...Object.values(SETTINGS).map(({ option }) => option()),
  succeedsOption(),
  newKeyOption(),
];

/** `concordat manifest`: a proposal from public keys, or the manifest from all that the banks sent. */
export function define(command: Command): void {
  command.argument('<file...>', 'public-key files, a proposal, reveals and signatures');
  for (const option of proposalOptions()) command.addOption(option);
  command
    .option('--out <manifest.json>', 'where the manifest is written', 'manifest.json')
    .option('--json', 'print what was made as JSON')
    .addHelpText('after', HELP)
    .action((files: readonly string[], flags: ManifestFlags) =>
      withJsonFailure(flags.json, () => run(files, flags)),
    );
}

async function run(files: readonly string[], flags: ManifestFlags): Promise<void> {
  expectFile(flags.out);
  const progress = progressOn(process.stderr);
  progress.show('checking what the banks sent');
  try {
    await withComplaintFile(dirname(flags.out), () => make(files, flags));
  } finally {
    progress.clear();
  }
}

async function make(files: readonly string[], flags: ManifestFlags): Promise<void> {
  const documents = readSetupFiles(files);
  const suite = defaultSuite(await loadBls());
  const proposal = await proposalOf(documents, flags, suite.bls);
  await checkedScheme(proposal.banks);
  const reveals = documents.flatMap((each) => (each.kind === 'reveal' ? [each.reveal] : []));
  const signatures = documents.flatMap((each) => (each.kind === 'signature' ? [each.signature] : []));
  if (reveals.length === 0 && signatures.length === 0) {
    if (!documents.some(({ kind }) => kind === 'keys'))
      usageError('there is nothing to add to the proposal: reveals and signatures are missing');
    writeProposal(proposal, flags);
  } else writeManifest(assembleManifest(buildManifestBody(proposal, reveals), signatures, suite), flags);
}

async function proposalOf(
  documents: readonly SetupDocument[],
  flags: ManifestFlags,
  bls: Bls,
): Promise<ManifestProposal> {
  const proposals = documents.flatMap((each) => (each.kind === 'proposal' ? [each.proposal] : []));
  const keys = documents.flatMap((each) => (each.kind === 'keys' ? [each.keys] : []));
  const [given, other] = proposals;
  if (given === undefined) return newProposal(keys, flags, bls);
  if (other !== undefined) usageError('more than one proposal is given');
  if (keys.length > 0)
    usageError('a proposal holds the public keys: give it or the public-key files, not both');
  for (const option of proposalOptions())
    if (option.attributeName() in flags) usageError(`${option.long} is fixed in the proposal already`);
  return proposeManifest(given, bls);
}

async function newProposal(
  banks: readonly SetupKeys[],
  flags: ManifestFlags,
  bls: Bls,
): Promise<ManifestProposal> {
  if (banks.length === 0) usageError('neither public-key files nor a proposal are given');
  if (flags.schema === undefined) usageError('--schema is needed to propose a manifest');
  const schema = readSchema(flags.schema);
  expectKnownBanks(
    flags.schema,
    schema,
    banks.map(({ id }) => id),
  );
  const inForce = readPredecessor(flags.succeeds, bls);
  const predecessor = inForce ? dkgPredecessorOf(inForce) : null;
  if (flags.newKey && !predecessor)
    usageError('--new-key goes with --succeeds, of a manifest that has a key of tags');
  const { oprf: guessing, ...terms } = proposedTerms(flags, {
    schema,
    banks,
    predecessor: inForce,
    spell: asOption,
  });
  const otherProfile = banksOfOtherProfile(terms.profile, banks);
  if (otherProfile)
    usageError(
      `${otherProfile}: change --profile, or let each of them move its public-key file away and run \`concordat keygen --keystore FILE --profile ${terms.profile}\``,
    );
  const version = nextKeyVersion(predecessor ?? undefined, { banks, faults: terms.faults }, flags.newKey);
  return proposeManifest(
    {
      ...terms,
      banks,
      ...(guessing && { oprf: { ...guessing, version, predecessor } }),
      ...(await proofTerms(flags, schema, banks)),
    },
    bls,
  );
}

function writeProposal(proposal: ManifestProposal, { out, json }: ManifestFlags): void {
  const file = `${out.replace(/\.json$/, '')}.proposal.json`;
  writeFile(file, jsonText(proposalDocument(proposal)));
  const digest = toHex(proposalDigest(proposal));
  const paint = paintFor(process.stdout, process.env);
  const lines = [
    '',
    ...consortiumLines(proposal, paint),
    ...privacyLines(proposal, paint),
    ...label('Proposal', digest, paint),
    ...label('Written', file, paint),
    ...label('Next', 'send it to every bank: each must now run `concordat reveal`', paint),
  ];
  const { name, faults, profile } = proposal;
  const banks = proposal.banks.map(({ id }) => id);
  process.stdout.write(
    json
      ? jsonText({
          stage: 'proposal',
          file,
          digest,
          name,
          faults,
          profile,
          banks,
          privacy: privacyNotice(proposal),
        })
      : `${lines.join('\n')}\n\n`,
  );
}

function writeManifest(manifest: Manifest, { out, json }: ManifestFlags): void {
  const text = jsonText(manifestDocument(manifest));
  expectNoOtherManifest(out, text);
  writeFile(out, text);
  const consortiumId = toHex(manifest.consortiumId);
  const paint = paintFor(process.stdout, process.env);
  const lines = [
    '',
    `  ${paint.bold(paint.green('✔ the manifest is valid'))}`,
    '',
    ...consortiumLines(manifest.body, paint),
    ...label('Id', consortiumId, paint),
    ...label('Written', out, paint),
  ];
  const { name, faults } = manifest.body;
  const banks = manifest.banks.map(({ id }) => id);
  process.stdout.write(
    json
      ? jsonText({
          stage: 'manifest',
          file: out,
          consortiumId,
          name,
          faults,
          profile: manifest.profile,
          banks,
        })
      : `${lines.join('\n')}\n\n`,
  );
}
