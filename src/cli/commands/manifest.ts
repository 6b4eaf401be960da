import { dirname } from 'node:path';
import type { Command } from 'commander';
import type { Bls } from '../../crypto/bls/bls.js';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { labelProblem } from '../../data/schema/field-check.js';
import { checkedScheme } from '../../node/post-quantum/schemes.js';
import { joinManifest, openProposal, propose } from '../../protocol/consortium/joining.js';
import { type JoiningDocument, proposalDocument } from '../../protocol/consortium/joining-documents.js';
import type { Manifest } from '../../protocol/consortium/manifest.js';
import {
  DEFAULT_PARAMETERS,
  defaultStatistics,
  type Parameters,
  type StatisticsMode,
} from '../../protocol/consortium/parameters.js';
import {
  DEFAULT_PROOF_LIMITS,
  defaultProvingTime,
  MAX_PROVEN_ROWS,
  type ProofsMode,
  proofsConflict,
} from '../../protocol/consortium/proof-terms.js';
import { type Proposal, proposalDigest } from '../../protocol/consortium/proposal.js';
import { maxFaults } from '../../protocol/consortium/quorum.js';
import { manifestDocument } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/statements/default-suite.js';
import { jsonText } from '../files/artifacts.js';
import { readDocuments, toldAsJson } from '../files/bank-files.js';
import { expectNoOther } from '../files/founding.js';
import { readRolesFile, readSchema } from '../files/input.js';
import { expectFile, writeFile } from '../files/output.js';
import { ceremonyKeys } from '../files/proof-keys.js';
import { consortiumLines } from '../summary/consortium-lines.js';
import { expectKnownBanks } from '../summary/known-banks.js';
import { label } from '../summary/summary.js';
import { complaining } from '../tag-key/complaint.js';
import {
  foundingGuessingOption,
  type GuessingTermsFlags,
  newKeyOption,
  proposedGuessing,
  succeedsOption,
} from '../tag-key/options.js';
import { usageError } from '../terminal/cli-error.js';
import { proofsOption, rateLimitOption, statisticsOption, wholeNumber } from '../terminal/options.js';
import { paintFor } from '../terminal/paint.js';
import { progressOn } from '../terminal/progress.js';

interface ManifestFlags extends GuessingTermsFlags {
  readonly schema?: string;
  readonly faults?: number;
  readonly name?: string;
  readonly delta?: number;
  readonly statistics?: StatisticsMode;
  readonly proofs?: ProofsMode;
  readonly ceremony?: string;
  readonly provingTime?: number;
  readonly provenRows?: number;
  readonly maxDifferences?: number;
  readonly disclosureRateLimit?: number;
  readonly roles?: string;
  readonly out: string;
  readonly json?: boolean;
}

const HELP = `
With public-key files alone it writes a proposal, beside the manifest: every
bank must then run \`concordat reveal\`, and with all shares \`concordat sign\`.
With the proposal (or the same public-key files and options), all reveals and
all signatures it writes the manifest. \`concordat keygen --help\` has the steps.`;

/** `concordat manifest`: a proposal from public keys, or the manifest from all that the banks sent. */
export function addManifest(program: Command): void {
  program
    .command('manifest')
    .description('Check what the banks of a consortium sent, and make its manifest.')
    .argument('<file...>', 'public-key files, a proposal, reveals and signatures')
    .option('--schema <schema.json>', 'what a record is')
    .option('--faults <F>', 'lying banks to tolerate (default: the most that are possible)', wholeNumber(0))
    .option('--name <name>', 'name of the consortium (default: the schema’s)')
    .option('--delta <ms>', 'bound on a message’s delay', wholeNumber(1, 2 ** 32 - 1))
    .addOption(statisticsOption())
    .addOption(proofsOption())
    .option('--ceremony <folder>', 'with proofs: the finished ceremony that made their keys')
    .option(
      '--proving-time <ms>',
      `with proofs: time to make and verify them (default: ${DEFAULT_PROOF_LIMITS.provingTime}, more with more rows or columns)`,
      wholeNumber(1, 2 ** 32 - 1),
    )
    .option(
      '--proven-rows <n>',
      `with proofs: differing keys beyond which an epoch has no totals (default: ${DEFAULT_PROOF_LIMITS.maxRows})`,
      wholeNumber(1, MAX_PROVEN_ROWS),
    )
    .addOption(foundingGuessingOption())
    .option(
      '--tag-budget <n>',
      'evaluations that each bank grants each in an epoch; a record takes two',
      wholeNumber(1, 2 ** 32 - 1),
    )
    .option(
      '--tag-allowance <n>',
      'more of them, once for each key, to tag a whole book',
      wholeNumber(0, 2 ** 32 - 1),
    )
    .addOption(succeedsOption())
    .addOption(newKeyOption())
    .option(
      '--max-differences <n>',
      'keys on which a bank may differ from the leader and still be an input',
      wholeNumber(32, 2 ** 18),
    )
    .addOption(rateLimitOption())
    .option('--roles <roles.json>', 'who may submit which replicated operations (default: all may, all)')
    .option('--out <manifest.json>', 'where the manifest is written', 'manifest.json')
    .option('--json', 'print what was made as JSON')
    .addHelpText('after', HELP)
    .action((files: readonly string[], flags: ManifestFlags) =>
      toldAsJson(flags.json, () => run(files, flags)),
    );
}

async function run(files: readonly string[], flags: ManifestFlags): Promise<void> {
  expectFile(flags.out);
  const progress = progressOn(process.stderr);
  progress.show('checking what the banks sent');
  try {
    await complaining(dirname(flags.out), () => make(files, flags));
  } finally {
    progress.clear();
  }
}

async function make(files: readonly string[], flags: ManifestFlags): Promise<void> {
  const documents = readDocuments(files);
  const suite = defaultSuite(await loadBls());
  const proposal = await proposalOf(documents, flags, suite.bls);
  await checkedScheme(proposal.banks);
  const reveals = documents.flatMap((each) => (each.kind === 'reveal' ? [each.reveal] : []));
  const signatures = documents.flatMap((each) => (each.kind === 'signature' ? [each.signature] : []));
  if (reveals.length === 0 && signatures.length === 0) {
    if (!documents.some(({ kind }) => kind === 'keys'))
      usageError('there is nothing to add to the proposal: reveals and signatures are missing');
    writeProposal(proposal, flags);
  } else writeManifest(joinManifest(openProposal(proposal, reveals), signatures, suite), flags);
}

/** What only a new proposal can lay down, and how it is written. */
const FIXED = [
  ['schema', 'schema'],
  ['faults', 'faults'],
  ['name', 'name'],
  ['delta', 'delta'],
  ['statistics', 'statistics'],
  ['maxDifferences', 'max-differences'],
  ['disclosureRateLimit', 'disclosure-rate-limit'],
  ['roles', 'roles'],
  ['proofs', 'proofs'],
  ['ceremony', 'ceremony'],
  ['provingTime', 'proving-time'],
  ['provenRows', 'proven-rows'],
  ['guessing', 'guessing'],
  ['tagBudget', 'tag-budget'],
  ['tagAllowance', 'tag-allowance'],
  ['succeeds', 'succeeds'],
  ['newKey', 'new-key'],
] as const satisfies readonly (readonly [keyof ManifestFlags, string])[];

/** The parameters that are not left at their defaults. */
function chosen({
  delta,
  statistics,
  maxDifferences,
  disclosureRateLimit,
}: ManifestFlags): Partial<Parameters> {
  return {
    ...(delta === undefined ? {} : { delta }),
    ...(statistics === undefined ? {} : { statistics }),
    ...(maxDifferences === undefined ? {} : { maxDifferences }),
    ...(disclosureRateLimit === undefined ? {} : { disclosureRateLimit }),
  };
}

async function proposalOf(
  documents: readonly JoiningDocument[],
  flags: ManifestFlags,
  bls: Bls,
): Promise<Proposal> {
  const proposals = documents.flatMap((each) => (each.kind === 'proposal' ? [each.proposal] : []));
  const keys = documents.flatMap((each) => (each.kind === 'keys' ? [each.keys] : []));
  const [given, other] = proposals;
  if (given === undefined) {
    if (keys.length === 0) usageError('neither public-key files nor a proposal are given');
    if (flags.schema === undefined) usageError('--schema is needed to propose a manifest');
    const schema = readSchema(flags.schema);
    expectKnownBanks(
      flags.schema,
      schema,
      keys.map(({ id }) => id),
    );
    const { faults = maxFaults(keys.length), name = schema.name } = flags;
    const problem = labelProblem(name, 256);
    if (problem) usageError(`--name ${problem}`);
    const terms = proposedGuessing({ banks: keys, faults }, flags, bls);
    const parameters = {
      ...DEFAULT_PARAMETERS,
      statistics: defaultStatistics({ tags: Boolean(terms.guessing) }),
      ...(flags.proofs === 'required' && { statistics: 'aggregate' as const }),
      ...chosen(flags),
    };
    const roles = flags.roles === undefined ? {} : { roles: readRolesFile(flags.roles, keys) };
    const proposal = { name, faults, schema, parameters, banks: keys, ...roles };
    const odd = keys.find(({ keyOffer }) => !keyOffer !== !terms.guessing);
    if (odd)
      usageError(
        `${odd.id} ran keygen ${odd.keyOffer ? 'with' : 'without'} --guessing quorum or --succeeds: all banks and the proposal must say the same`,
      );
    return propose({ ...proposal, ...terms, ...(await proofsOf(proposal, flags)) }, bls);
  }
  if (other !== undefined) usageError('more than one proposal is given');
  if (keys.length > 0)
    usageError('a proposal holds the public keys: give it or the public-key files, not both');
  for (const [flag, option] of FIXED)
    if (flags[flag] !== undefined) usageError(`--${option} is fixed in the proposal already`);
  return propose(given, bls);
}

function writeProposal(proposal: Proposal, { out, json }: ManifestFlags): void {
  const file = `${out.replace(/\.json$/, '')}.proposal.json`;
  writeFile(file, jsonText(proposalDocument(proposal)));
  const digest = toHex(proposalDigest(proposal));
  const paint = paintFor(process.stdout, process.env);
  const lines = [
    '',
    ...consortiumLines(proposal, paint),
    ...label('Proposal', digest, paint),
    ...label('Written', file, paint),
    ...label('Next', 'send it to every bank: each must now run `concordat reveal`', paint),
  ];
  const banks = proposal.banks.map(({ id }) => id);
  process.stdout.write(
    json
      ? jsonText({ stage: 'proposal', file, digest, name: proposal.name, faults: proposal.faults, banks })
      : `${lines.join('\n')}\n\n`,
  );
}

function writeManifest(manifest: Manifest, { out, json }: ManifestFlags): void {
  const text = jsonText(manifestDocument(manifest));
  expectNoOther(out, text);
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
  const { name } = manifest.body;
  const banks = manifest.banks.map(({ id }) => id);
  process.stdout.write(
    json
      ? jsonText({ stage: 'manifest', file: out, consortiumId, name, faults: manifest.faults, banks })
      : `${lines.join('\n')}\n\n`,
  );
}

async function proofsOf(
  { schema, parameters, banks }: Proposal,
  flags: ManifestFlags,
): Promise<Pick<Proposal, 'proofs'>> {
  if (flags.proofs !== 'required') {
    if ((flags.ceremony ?? flags.provingTime ?? flags.provenRows) === undefined) return {};
    usageError('--ceremony, --proving-time and --proven-rows go with --proofs required');
  }
  const conflict = proofsConflict(schema, parameters);
  if (conflict) usageError(`--proofs ${conflict}`);
  if (flags.ceremony === undefined)
    usageError('--proofs required needs --ceremony: see `concordat ceremony --help`');
  const {
    provenRows: maxRows = DEFAULT_PROOF_LIMITS.maxRows,
    provingTime = defaultProvingTime(schema, maxRows),
  } = flags;
  return { proofs: { provingTime, maxRows, ...(await ceremonyKeys(flags.ceremony, banks)) } };
}
