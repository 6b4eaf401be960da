/** The subcommands of `concordat node` that set a node up and change a consortium's members or terms. */

import { chmodSync, existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Command } from 'commander';
import { applyEdits, modify } from 'jsonc-parser';
import * as v from 'valibot';
import { integerIn } from '../consortium/manifest/document-shapes.js';
import { manifestDocument } from '../consortium/manifest/documents.js';
import type { Manifest } from '../consortium/manifest/manifest.js';
import { proposedAllowance, usualLimit } from '../consortium/manifest/oprf-terms.js';
import { plannedRecordLength } from '../consortium/manifest/payload-size.js';
import type { Suite } from '../consortium/signing/suite.js';
import { defaultSuite } from '../consortium/signing/suite.js';
import { loadBls } from '../crypto/bls/load.js';
import { equalBytes, toHex } from '../crypto/encoding/bytes.js';
import { isConcordatError } from '../crypto/encoding/error.js';
import { type BankSecrets, publicKeys } from '../crypto/keys/keys.js';
import { DEFAULT_KEYSTORE_COST, MAX_KEYSTORE_COST, MIN_KEYSTORE_COST } from '../crypto/keys/keystore.js';
import type { Dataset } from '../data/records/dataset.js';
import { partition } from '../data/schema/partition.js';
import type { Schema } from '../data/schema/schema.js';
import { inspectNode } from '../node/jobs/inspect.js';
import { genesisConfiguration, kindOf, sideJobs } from '../node/jobs/registry.js';
import { sharesBeside } from '../node/oprf/share-file.js';
import { expectFunction } from '../node/reconciliation/function-runner.js';
import {
  address,
  CheckedFile,
  configSchema,
  epochsSchema,
  formatProblem,
  hasLog,
  parseHostPort,
  replicationSchema,
  storeFolder,
  strictSection,
} from '../node/service/config.js';
import type { Settings } from '../node/service/consortium-rules.js';
import { readRecords } from '../node/service/data-source.js';
import type { NodeSetup } from '../node/service/job.js';
import { REPLACE_ADVICE } from '../node/service/pending-change.js';
import {
  type ConsortiumConfiguration,
  latestConfiguration,
  nextConfiguration,
  reconfigurationEpochs,
  reconfigurationFile,
} from '../node/service/reconfiguration.js';
import { bankFiles, writeOnce } from '../node/setup/bank-files.js';
import { withComplaintFile } from '../node/setup/complaint.js';
import { writeConsent } from '../node/setup/consent.js';
import { awaitFile, OTHER_SETUP, POLL_MS, runSetupExchange } from '../node/setup/exchange.js';
import {
  additionFolder,
  admissionFile,
  invitationFile,
  invite,
  readInvitation,
} from '../node/setup/invitation.js';
import type { ManifestChange } from '../node/setup/membership.js';
import { fingerprintOf, successorTerms, tableTermsOf, termsName } from '../node/setup/membership.js';
import {
  exchangePartitions,
  expectPortRanges,
  partitionAddress,
  partitionConfig,
  partitionsFile,
} from '../node/setup/partitions.js';
import { attemptFiles, recoveryName } from '../node/setup/recovery.js';
import { proposedTerms, readTableSchema } from '../node/setup/terms.js';
import { expectNodeRuns, openStateFolder } from '../node/storage/state-version.js';
import { BankStore } from '../node/storage/store.js';
import { configurationAt, configurationsUpTo } from '../protocol/seal/reconfiguration-document.js';
import { consortiumLines, describeInheritance, showPrivacyNotice } from '../report/text/consortium-lines.js';
import { type Fact, labelledLines } from '../report/text/facts.js';
import { jsonText } from '../report/text/formats.js';
import { databaseUrl, isUrl } from '../sources/locate.js';
import { readSchema } from '../sources/schema-file.js';
import { inputError, usageError } from '../system/errors.js';
import { expectPermissions, readJson } from '../system/input.js';
import {
  expectDirectory,
  makeDirectory,
  replaceFile,
  SECRET_FILE,
  writeFile,
  writeNewFiles,
} from '../system/output.js';
import { deferSignals, stoppedAfterWriting } from '../system/signals.js';
import { expectName, newKeystore, openKeystore, showMnemonic } from './keystore.js';
import { type AllowanceFlags, addAllowanceOptions, wholeNumber } from './options.js';
import type { JsonFlag } from './output.js';
import { printPage, warn } from './output.js';
import { progressOn } from './progress.js';
import { keystoreTerminal, PASSWORD_HELP } from './secret-input.js';
import { asMember, asOption, SETTINGS, settingMembers } from './settings.js';

const INIT_HELP = `
Writes this bank's public files into the exchange folder and waits there for the
other banks' files, in three rounds. You can stop it and run it again. Before
you start the node, compare the id that it prints with every other bank.

The default profile is private. Otherwise write "profile": "shared" or "guarded"
in consortium.json. Neither stops guessing: see docs/guides/choose-a-profile.md.
consortium.json takes every setting of \`concordat manifest\`:
--max-differences is "maxDifferences", and so on.

With "partitions", a fourth round makes the manifests of all partitions, and
each gets a node's folder. In --data, {partition} stands for its index.

Leave out --data if a program passes the records to openBank. If "transport"
is "custom", because programs bring their own, list "banks" by name.
${PASSWORD_HELP}`;

const JOIN_HELP = `
Prints the fingerprint of this bank's new keys. Send it to every member over a
channel that authenticates you. Each member passes it to \`node add-bank\` or
\`node recover\`. This command ends when the members have admitted this bank.
You can stop it and run it again.
${PASSWORD_HELP}`;

const CHANGE_HELP = `
Every remaining bank runs this command, while its node is
running. It exchanges three rounds of public files, hands the new manifest to
the node, and ends when the node has switched to it. You can stop it and run it
again. Whatever the command does not name stays as it is, in place of any default.
${PASSWORD_HELP}`;

/** Adds the options of every command that exchanges files with other banks. */
export const exchanging = (command: Command): Command =>
  command
    .option('--exchange <folder>', 'the folder through which the banks exchange public files', 'exchange')
    .option('--json', 'print the result as JSON');

/** Adds `init`, `join`, `add-bank`, `remove-bank` and `change` to `concordat node`. */
export function defineSetupCommands(node: Command): void {
  const creating = (name: string): Command =>
    exchanging(
      addAllowanceOptions(node.command(name), 'those of --data')
        .requiredOption('--bank <name>', 'this bank’s name')
        .option(
          '--data <source>',
          'the file or database from which the node reads records (not with openBank)',
        )
        .option('--out <folder>', 'the node’s folder (default: the bank’s name)')
        .option('--listen <host:port>', 'where to listen (default: the agreed address)')
        .option('--http <host:port>', 'serve the operator page, the API and metrics here')
        .option(
          '--password-file <file>',
          'read the keystore’s password from this file, now and when the node runs',
        )
        .option(
          '--pin-file <file>',
          'read the PIN from this file, if `concordat token enrol --new` made the keys',
        )
        .option(
          '--kdf-cost <n>',
          'cost of the keystore’s key derivation: scrypt takes 2^n steps',
          wholeNumber(MIN_KEYSTORE_COST, MAX_KEYSTORE_COST),
        ),
    );
  const changing = (name: string): Command =>
    exchanging(
      node
        .command(name)
        .option('--config <file>', 'the node’s configuration', 'node.json')
        .option('--lost-share', 'this bank has lost its share of the OPRF key'),
    ).addHelpText('after', CHANGE_HELP);

  creating('init')
    .description('Generate keys, create the consortium, and write node.json.')
    .argument('<consortium.json>', 'the agreed banks, addresses, schema, profile and schedule')
    .addHelpText('after', INIT_HELP)
    .action(initNode);
  creating('join')
    .description('Generate keys, join a running consortium, and write node.json.')
    .option('--machine <file>', 'the state machine of the replicated log, if the consortium has one')
    .addHelpText('after', JOIN_HELP)
    .action(joinConsortium);
  changing('add-bank')
    .argument('<bank>', 'the name of that bank')
    .description('Admit a bank that runs `concordat node join`.')
    .option('--address <host:port>', 'where the node of that bank listens (only for the transport tls)')
    .requiredOption(
      '--fingerprint <hex>',
      'the fingerprint of its keys, received by another channel than the files',
    )
    .option('--role <name...>', 'roles from the manifest to give to that bank')
    .option('--replaces <bank>', 'also remove this bank, which need not take part')
    .option(
      '--schema <schema.json>',
      'the new schema, if the present one names the replaced bank as an authority',
    )
    .action((bank: string, { fingerprint, address, replaces, ...flags }: AddFlags) =>
      changeManifest({
        ...flags,
        add: [bank],
        fingerprint: [fingerprint],
        address: address === undefined ? [] : [address],
        remove: replaces === undefined ? [] : [replaces],
      }),
    );
  changing('remove-bank')
    .argument('<bank>', 'the name of that bank')
    .description('Remove a bank, which need not take part.')
    .option('--schema <schema.json>', 'the new schema, if the present one names that bank as an authority')
    .action((bank: string, flags: ChangeFlags) => changeManifest({ ...flags, remove: [bank] }));
  const change = changing('change')
    .description('Change the schema or other terms, with the same members.')
    .option('--schema <schema.json>', 'the new schema')
    .action(changeManifest);
  for (const { option } of Object.values(SETTINGS)) change.addOption(option());
}

interface InitFlags extends AllowanceFlags, JsonFlag {
  readonly bank: string;
  readonly data?: string;
  readonly out?: string;
  readonly exchange: string;
  readonly listen?: string;
  readonly http?: string;
  readonly passwordFile?: string;
  readonly pinFile?: string;
  readonly kdfCost?: number;
}

/**
 * The shape of consortium.json. Each bank builds the proposal from its own copy, so none signs terms that it
 * was merely sent.
 */
export const consortiumSchema = strictSection({
  schema: v.optional(v.string('must be the name of a file')),
  banks: v.lazy((banks) =>
    Array.isArray(banks)
      ? v.array(v.string('must be the name of a bank'))
      : v.record(v.string(), address, 'must be an object of addresses by bank, or a list of names'),
  ),
  ...settingMembers,
  partitions: v.optional(
    v.union([integerIn(1), v.array(v.string())], 'must be a number, or a list of bounds as strings'),
  ),
  transport: configSchema.entries.transport,
  epochs: v.optional(epochsSchema),
  replication: v.optional(replicationSchema),
});

/** Runs the steps of `keygen`, `manifest`, `reveal` and `sign`, with the same files and checks, and then creates the node's folder. */
async function initNode(file: string, flags: InitFlags): Promise<void> {
  const { bank, exchange } = flags;
  const terms = new CheckedFile(file, consortiumSchema).orThrow();
  const names = Array.isArray(terms.banks) ? terms.banks : Object.keys(terms.banks);
  const peers = Array.isArray(terms.banks) ? undefined : terms.banks;
  const ids = names.map((id) => expectName(id, `${file}: banks`));
  if (new Set(ids).size < ids.length) usageError(`${file}: banks names a bank twice`);
  if (!peers && terms.transport === 'tls')
    usageError(`${file}: banks needs the address of each bank, unless "transport" is "custom"`);
  if (!ids.includes(bank)) usageError(`--bank must be one of the banks in ${file}: ${ids.join(', ')}`);
  const beside = (path: string): string => resolve(dirname(file), path);
  const whole = readTableSchema(terms.schema && beside(terms.schema));
  const schema = terms.partitions === undefined ? whole : firstPartition(whole, terms, file);
  const count = terms.partitions === undefined ? null : schema.partition!.count;
  if (count) {
    expectPortRanges(peers ?? {}, count);
    expectPortRanges({ 'the node': flags.listen ?? peers?.[bank], '--http': flags.http }, count);
  }
  const { roles, ceremony } = terms;
  const settings = { ...terms, roles: roles && beside(roles), ceremony: ceremony && beside(ceremony) };
  const agreed = proposedTerms(settings, { schema, banks: ids.map((id) => ({ id })), spell: asMember });
  const machine = terms.replication?.machine && beside(terms.replication.machine);
  for (const job of await sideJobs()) await job.expectNodeTerms({ replication: { machine } });
  if (flags.data && !terms.schema) usageError(`--data needs a "schema" in ${file}`);
  if (!terms.schema && (terms.epochs || !terms.replication))
    usageError(`${file} needs a "schema", unless it has "replication" and no "epochs"`);
  const folder = new NewNodeFolder(flags, exchange, count);

  const records = await ownRecords(flags, schema);
  const allowance = agreed.oprf && ownAllowance(flags, records);
  // The records of the first partition say nothing about those of the others.
  const recordLength = records?.size && !count ? plannedRecordLength(records) : undefined;
  // The notice comes before the password prompt, because the rest signs without asking again.
  showPrivacyNotice({ ...agreed, banks: ids.map((id) => ({ id })) });
  const suite = defaultSuite(await loadBls());
  const secrets = await folder.openKeys(suite);
  const manifests = await withComplaintFile(exchange, async () => {
    const among = { ...folder.exchange, ids, allowance, recordLength };
    const manifest = await runSetupExchange({ agreed, settings }, among, secrets, suite);
    return count ? exchangePartitions(manifest, among, secrets) : [manifest];
  }).finally(() => secrets.erase());
  const config = {
    transport: terms.transport,
    peers,
    epochs: terms.epochs,
    replication: terms.replication && { ...terms.replication, machine },
    proofKeys: settings.ceremony && join(settings.ceremony, 'proving.zkey'),
  };
  if (count) await folder.finishPartitions(manifests, config);
  else await folder.finish(genesisConfiguration(manifests[0]!), config);
}

/** Reads this bank's table, from which it proposes limits. Returns null if it has none yet. */
async function ownRecords({ bank, data }: InitFlags, schema: Schema): Promise<Dataset | null> {
  if (!data) return null;
  const settings = { bank, data: { source: data.replaceAll('{partition}', '0'), skipBadRows: true } };
  try {
    return (await readRecords(settings, { schema, proofs: null }, 0)).dataset;
  } catch (error) {
    if (!isConcordatError(error)) throw error;
    warn(`the proposed limits do not follow --data: ${error.message}`);
    return null;
  }
}

/** Returns the OPRF allowance that this bank proposes, from `--rows` or else from its records. */
function ownAllowance({ rows, dailyChanges }: InitFlags, records: Dataset | null): number {
  if (rows === undefined && !records)
    warn('no export can be read yet: if this bank has more than 1,000 rows, stop and state them with --rows');
  return proposedAllowance(rows ?? records?.size ?? 0, dailyChanges);
}

/** Returns the schema of partition 0 under the member `partitions` of consortium.json. */
function firstPartition(whole: Schema, terms: v.InferOutput<typeof consortiumSchema>, file: string): Schema {
  const { partitions } = terms;
  if (!kindOf(whole).takesRecords) usageError(`${file}: "partitions" needs a "schema"`);
  if (terms.replication)
    usageError(
      `${file}: "partitions" excludes "replication", because each partition would have a log of its own: create a second consortium without a schema for it`,
    );
  const schemas = Array.isArray(partitions)
    ? partition(whole, partitions.length + 1, partitions)
    : partition(whole, partitions!);
  return schemas[0]!;
}

interface JoinFlags extends InitFlags {
  readonly machine?: string;
}

/** The settings that an invitation may have. It need not come from a member, so it names no file. */
const invitedSettings = v.omit(v.strictObject(settingMembers), ['roles', 'ceremony']);

/** Makes the successor manifest together with the members, waits until it is in force, and creates the node's folder. */
async function joinConsortium(flags: JoinFlags): Promise<void> {
  const bank = expectName(flags.bank, '--bank');
  const machine = flags.machine && resolve(flags.machine);
  for (const job of await sideJobs()) await job.expectNodeTerms({ replication: { machine } });
  const folder = new NewNodeFolder(flags, additionFolder(flags.exchange, bank));
  const suite = defaultSuite(await loadBls());
  const secrets = await folder.openKeys(suite);
  try {
    const fingerprint = fingerprintOf(bank, publicKeys(suite.bls, secrets));
    warn(`tell every member the fingerprint of ${bank}: ${fingerprint}`);
    const file = invitationFile(folder.exchange.exchange);
    const invitation = await awaitFile(file, () => readInvitation(file, suite), warn);
    const { inForce, change, peers, transport, epochs, services } = invitation;
    const isInvited = transport !== 'tls' || Object.hasOwn(peers, bank);
    if (!isInvited || inForce.manifest.indexOf(bank) >= 0) inputError(file, `it does not invite ${bank}`);
    // The invitation never names code to run, because it need not come from a member.
    if (services.includes('log') !== Boolean(machine))
      usageError(
        machine
          ? '--machine: the consortium has no replicated log'
          : '--machine is required: the consortium has a replicated log',
      );
    if (flags.data && !kindOf(inForce.manifest.schema).takesRecords)
      usageError('--data: the consortium runs no epochs');
    const { settings, recoverFrom } = change;
    if (!v.is(invitedSettings, settings)) inputError(file, 'its settings are invalid');
    const add = { ...change.add, [bank]: fingerprint };
    const { ids, ...terms } = successorTerms(inForce.manifest, { ...change, add, settings, spell: asOption });
    showPrivacyNotice({ ...terms.agreed, banks: ids.map((id) => ({ id })) });
    const { oprf } = inForce.manifest;
    // Members refuse an outsized allowance, and a change of members cannot name one. A later manifest can raise it.
    const allowance = oprf
      ? Math.min(
          ownAllowance(flags, await ownRecords(flags, terms.agreed.schema)),
          usualLimit(oprf.allowances),
        )
      : undefined;
    const among = recoverFrom
      ? folder.recoveryExchange(recoverFrom)
      : { ...folder.exchange, remedy: `${REPLACE_ADVICE}, and then run this command again` };
    const { exchange } = among;
    const manifest = await withComplaintFile(exchange, () =>
      runSetupExchange(terms, { ...among, ids, allowance }, secrets, suite),
    );

    const admission = admissionFile(exchange);
    const readAdmission = () => {
      const json = readJson(admission);
      const next = nextConfiguration(inForce, json, admission, suite);
      if (!equalBytes(next.manifest.consortiumId, manifest.consortiumId))
        inputError(admission, 'it leads to another manifest than the one that this bank signed');
      return { json, next };
    };
    const { json, next } = await awaitFile(admission, readAdmission, warn);
    if (manifest.proofs) warn(`copy the proving.zkey of a member to ${join(folder.path, 'proving.zkey')}`);
    const replication = services.includes('decisions')
      ? { machine, firstEpoch: invitation.logFirstEpoch }
      : undefined;
    const proofKeys = manifest.proofs ? 'proving.zkey' : undefined;
    await folder.finish(next, { transport, peers, epochs, replication, proofKeys }, [
      ...invitation.reconfigurations,
      json,
    ]);
  } finally {
    secrets.erase();
  }
}

/** The members of `node.json` that follow from what the banks agreed. */
interface AgreedConfig {
  readonly transport: string;
  readonly peers: Readonly<Record<string, string>> | undefined;
  readonly epochs: object | undefined;
  readonly replication: { readonly machine: string | undefined } | undefined;
  readonly proofKeys: string | undefined;
}

/** The folder of a node that is being set up. `node.json` or `partitions.json` is written last, and marks the setup as finished. */
class NewNodeFolder {
  readonly path: string;
  /** This bank's side of the exchange of public files. */
  readonly exchange;
  readonly #config: string;
  readonly #limit: { readonly maxKdfCost?: number };

  /**
   * Checks the options, and creates the folder and the exchange folder.
   * @param partitions the number of partitions, or null for an undivided table
   */
  constructor(
    private readonly flags: InitFlags,
    exchange: string,
    partitions: number | null = null,
  ) {
    const { bank, data, out = bank, passwordFile, pinFile, kdfCost = 0 } = flags;
    if (data && isUrl(data)) databaseUrl(data);
    for (const flag of ['listen', 'http'] as const)
      if (flags[flag] !== undefined && !parseHostPort(flags[flag])) usageError(`--${flag} must be host:port`);
    for (const file of [passwordFile, pinFile]) if (file) expectPermissions(file, 'secret');
    // Without these two checks, a bank that has lost its write-ahead log would get an empty one, and could sign twice.
    const config = join(out, 'node.json');
    for (const marker of [config, partitionsFile(out)])
      if (existsSync(marker)) usageError(`${marker} already exists, so this bank is set up`);
    for (const each of [
      config,
      ...Array.from({ length: partitions ?? 0 }, (_, i) => partitionConfig(out, i)),
    ])
      expectNoLostLog(each);
    if (data && !/:\/\/|\{(epoch|partition)\}/.test(data) && !existsSync(data))
      warn(`--data: ${data} does not exist; the node will wait for it`);
    for (const folder of [out, exchange]) createFolder(folder);
    const files = bankFiles(join(out, `${bank}.keystore.json`));
    const progress = progressOn(process.stderr);
    this.path = out;
    this.exchange = { bank, files, shares: sharesBeside(files.keystore), exchange, onStatus: warn, progress };
    this.#config = partitions ? partitionsFile(out) : config;
    this.#limit = kdfCost > DEFAULT_KEYSTORE_COST ? { maxKdfCost: kdfCost } : {};
  }

  /** Returns this bank's side of the exchange in a recovery, which can be attempted again with the same keys. */
  recoveryExchange(epoch: number): NewNodeFolder['exchange'] {
    const { bank } = this.flags;
    const exchange = join(this.flags.exchange, recoveryName(epoch));
    const published = bankFiles(join(exchange, `${bank}.keystore.json`)).keys;
    return {
      ...this.exchange,
      exchange,
      files: attemptFiles(join(this.path, recoveryName(epoch)), bank, published),
    };
  }

  /** Generates the bank's keystore, or opens that of an interrupted run. The caller must erase the secrets. */
  async openKeys({ bls }: Suite): Promise<BankSecrets> {
    const { keystore } = this.exchange.files;
    if (this.flags.pinFile && !existsSync(keystore))
      usageError(
        `--pin-file: first put new keys into the token, with \`concordat token enrol --new ${keystore}\``,
      );
    const created = existsSync(keystore) ? null : await newKeystore(keystore, this.flags, bls);
    const secrets =
      created?.secrets ?? (await openKeystore(keystore, { ...this.flags, ...this.#limit }, bls));
    deferSignals((signal) => (existsSync(this.#config) ? stoppedAfterWriting(signal) : interrupted(signal)));
    if (created) {
      writeNewFiles([{ path: keystore, text: created.text, mode: SECRET_FILE }]);
      showMnemonic(created.mnemonic);
    }
    return secrets;
  }

  /**
   * Creates the bank's store, writes the manifests and `node.json`, and prints what to do next.
   * @param reconfigurations the files that lead from the genesis manifest to the configuration in force
   */
  async finish(
    inForce: ConsortiumConfiguration,
    agreed: AgreedConfig,
    reconfigurations: readonly unknown[] = [],
  ): Promise<void> {
    const { flags } = this;
    const { bank, data } = flags;
    const { manifest, previous } = inForce;
    const config = this.#config;
    await this.#writeNode(config, flags, inForce, agreed, reconfigurations);
    const ids = previous ? 'both ids' : 'the id';
    const lacksRecords = !data && kindOf(manifest.schema).needsRecords(agreed);
    const options = [lacksRecords && 'records', agreed.transport === 'custom' && 'transport'].filter(Boolean);
    const start =
      options.length > 0
        ? `call \`openBank({ config: '${config}', ${options.join(', ')} })\` in your program`
        : `run \`concordat node --config ${config}\``;
    const advice = `compare ${ids} with every bank, over a different channel than the files; then ${start}`;
    printConsortium(flags, inForce, { bank, config }, advice);
  }

  /** Creates the folder of each partition's node and `partitions.json`, and prints what to do next. */
  async finishPartitions(manifests: readonly Manifest[], agreed: AgreedConfig): Promise<void> {
    const { flags, path } = this;
    const { bank } = flags;
    for (const [index, manifest] of manifests.entries()) {
      const shift = (address: string): string => partitionAddress(address, index);
      const own = {
        data: flags.data?.replaceAll('{partition}', String(index)),
        listen: flags.listen && shift(flags.listen),
        http: flags.http && shift(flags.http),
      };
      const peers =
        agreed.peers && Object.fromEntries(Object.entries(agreed.peers).map(([id, at]) => [id, shift(at)]));
      await this.#writeNode(partitionConfig(path, index), own, genesisConfiguration(manifest), {
        ...agreed,
        peers,
      });
    }
    const first = manifests[0]!;
    const config = this.#config;
    writeOnce(
      config,
      { bank, count: manifests.length, consortiumId: toHex(first.consortiumId) },
      OTHER_SETUP,
    );
    const advice = `compare the id with every bank, over a different channel than the files; then run \`concordat partitions worker --folder ${path}\``;
    printConsortium(flags, genesisConfiguration(first), { bank, config }, advice);
  }

  /** Creates the store of one node, and writes its manifests and its configuration file `config`. */
  async #writeNode(
    config: string,
    { data, listen, http }: Partial<Record<'data' | 'listen' | 'http', string | undefined>>,
    inForce: ConsortiumConfiguration,
    agreed: AgreedConfig,
    reconfigurations: readonly unknown[] = [],
  ): Promise<void> {
    const { bank, passwordFile, pinFile } = this.flags;
    const path = dirname(config);
    const { manifest, chain } = inForce;
    const [genesis, ...later] = configurationsUpTo(inForce);
    makeDirectory(join(path, 'successors'), 0o700);
    openStateFolder(join(path, 'state'));
    const directory = storeFolder(join(path, 'state'), chain.epoch);
    const store = await BankStore.open({ directory, manifest, bank, chain, log: 'init' });
    await store.close();
    const isFirstAttempt = !existsSync(join(path, 'manifest.json'));
    if (isFirstAttempt) for (const job of await sideJobs()) job.createState(join(path, 'state'), agreed);
    for (const [i, { chain }] of later.entries())
      writeOnce(
        reconfigurationFile(join(path, 'successors'), chain.epoch),
        reconfigurations[i] as object,
        OTHER_SETUP,
      );
    writeOnce(join(path, 'manifest.json'), manifestDocument(genesis!.manifest), OTHER_SETUP);
    const document = {
      bank,
      keys: {
        keystore: relative(path, this.exchange.files.keystore),
        passwordFile: passwordFile && resolve(passwordFile),
        pinFile: pinFile && resolve(pinFile),
        ...this.#limit,
      },
      transport: agreed.transport,
      ...(agreed.transport === 'tls' && { listen: listen ?? agreed.peers?.[bank], peers: agreed.peers }),
      data: data && { source: isUrl(data) ? data : resolve(data) },
      epochs: agreed.epochs,
      replication: agreed.replication,
      proofKeys: agreed.proofKeys,
      http: http && { listen: http, tokenFile: 'token' },
    };
    writeOnce(config, document, OTHER_SETUP);
  }
}

/** Refuses the folder of a node that has a manifest and no write-ahead log. */
function expectNoLostLog(config: string): void {
  const folder = dirname(config);
  const firstEpochs = [0, ...reconfigurationEpochs(join(folder, 'successors'))];
  if (
    existsSync(join(folder, 'manifest.json')) &&
    !firstEpochs.some((first) => hasLog(join(folder, 'state'), first))
  )
    usageError(
      `${folder} has a manifest and no log, so this bank may have signed: write ${config}, and start with --log lost`,
    );
}

/** The options that describe a change of manifest. The lists `add`, `fingerprint` and `address` have the same order. */
export interface ChangeFlags extends JsonFlag, Settings {
  readonly config: string;
  readonly exchange: string;
  readonly lostShare?: boolean;
  readonly add?: readonly string[];
  readonly fingerprint?: readonly string[];
  readonly address?: readonly string[];
  readonly role?: readonly string[];
  readonly remove?: readonly string[];
  readonly schema?: string;
}

interface AddFlags extends Omit<ChangeFlags, 'fingerprint' | 'address'> {
  readonly fingerprint: string;
  readonly address?: string;
  readonly replaces?: string;
}

/** Returns a digest that a person has typed, without spaces and in lower case. */
export function typedDigest(text: string, option: string, command: string): string {
  const digest = text.replaceAll(/\s/g, '').toLowerCase();
  if (!/^[\da-f]{64}$/.test(digest))
    usageError(`${option} must be the 64 hexadecimal digits that \`concordat node ${command}\` prints`);
  return digest;
}

/** Returns the change that the options describe. */
export function changeOf(flags: ChangeFlags): ManifestChange {
  const { add = [], fingerprint = [], remove = [], role = [], schema } = flags;
  for (const bank of [...add, ...remove]) expectName(bank, 'the bank');
  if (fingerprint.length !== new Set(add).size)
    usageError('give one --fingerprint for each bank that is added');
  if (add.length > 0 && (flags.roles ?? flags.ceremony))
    usageError('--add excludes --roles and --ceremony: change them afterwards, with `concordat node change`');
  if (add.length === 0 && role.length > 0) usageError('--role requires --add');
  return {
    add: Object.fromEntries(
      add.map((bank, i) => [bank, typedDigest(fingerprint[i] ?? '', '--fingerprint', 'join')]),
    ),
    remove,
    roles: role,
    schema: schema === undefined ? undefined : readSchema(schema),
    settings: Object.fromEntries(Object.entries(flags).filter(([name]) => name in SETTINGS)),
    spell: asOption,
  };
}

/** Makes the successor manifest together with the other banks, hands it to the node, and waits until it is in force. */
async function changeManifest(flags: ChangeFlags): Promise<void> {
  const change = changeOf(flags);
  const [added] = Object.keys(change.add);
  const [removed] = change.remove;
  if (!added && !removed && !change.schema && Object.keys(change.settings).length === 0)
    usageError('name what is to change, such as --schema or --delta');
  const { setup, problems } = await inspectNode(flags.config, { embedded: true }, keystoreTerminal);
  if (!setup) usageError(problems.map(formatProblem).join('; '));
  const { config, consortium } = setup;
  const name = folderName(consortium.manifest, change);
  const exchange = join(flags.exchange, name);
  let inForce = consortium;
  try {
    // A repeated command finds that the last reconfiguration has made the change, and only reports it.
    if (!isMade(consortium, change)) {
      const manifest = await signSuccessor(setup, change, flags, name);
      setup.keyring.erase();
      inForce = await awaitSwitch(setup, manifest);
    }
  } finally {
    setup.keyring.erase();
  }
  let advice = 'these terms are in force; check your export with `concordat node check`';
  if (removed)
    advice = `the nodes refuse ${removed} from now on; you may remove it from "peers" in ${flags.config}`;
  if (added) {
    createFolder(exchange);
    const reconfiguration = readJson(reconfigurationFile(config.successors, inForce.chain.epoch));
    writeFile(admissionFile(exchange), jsonText(reconfiguration));
    advice = `send ${admissionFile(exchange)} to ${added}, which then starts its node${removed ? `; ${advice}` : ''}`;
  }
  printConsortium(flags, inForce, { bank: config.bank, config: flags.config }, advice);
}

/** Returns the name of the folder for a change's files, such as `add-north`. */
function folderName(inForce: Manifest, change: ManifestChange): string {
  const [added] = Object.keys(change.add);
  if (added) return additionFolder('.', added);
  return change.remove.length > 0 ? `remove-${change.remove[0]}` : termsName(inForce, change);
}

/** Returns whether the terms of a change are in force, or the last reconfiguration has made its change of members. */
function isMade({ manifest, previous }: ConsortiumConfiguration, change: ManifestChange): boolean {
  const added = Object.keys(change.add);
  if (added.length + change.remove.length === 0)
    return (
      termsName(manifest, change) === termsName(manifest, { ...change, schema: undefined, settings: {} })
    );
  const before = previous?.manifest ?? manifest;
  const isOnlyIn = (one: Manifest, other: Manifest) => (bank: string) =>
    one.indexOf(bank) >= 0 && other.indexOf(bank) < 0;
  return added.every(isOnlyIn(manifest, before)) && change.remove.every(isOnlyIn(before, manifest));
}

/**
 * Checks that this bank's node could run after a change, and tells the operator what it means. Returns the successor's
 * banks and terms, and the added banks' addresses.
 */
export async function reviewChange(
  { config, consortium: { manifest } }: Pick<NodeSetup, 'config' | 'consortium'>,
  change: ManifestChange,
  { add = [], address = [], config: file }: ChangeFlags,
) {
  for (const bank of change.remove) {
    if (bank === config.bank) usageError(`${bank} is this bank: the banks that stay run this command`);
    if (config.epochs.follow.includes(bank))
      usageError(`first remove ${bank} from "epochs.follow" in ${file}`);
  }
  const { ids, ...terms } = successorTerms(manifest, change);
  if (config.transport !== 'tls' && address.length > 0)
    usageError(`--address has no effect with the transport ${config.transport}`);
  if (config.transport === 'tls' && address.length !== add.length)
    usageError('--address is required, once for each bank that is added');
  const addresses = Object.fromEntries(address.map((each, i) => [add[i]!, each]));
  for (const [bank, each] of Object.entries(addresses)) {
    if (!parseHostPort(each)) usageError('--address must be host:port');
    const other = ids.find((id) => id !== bank && (addresses[id] ?? config.peers[id]) === each);
    if (other) usageError(`--address is that of ${other}`);
  }
  // Without a module, a program may pass the function to `openBank`, which this command cannot check.
  if (existsSync(config.reconcileFunction))
    await expectFunction(terms.agreed, undefined, config.reconcileFunction);
  else if (terms.agreed.parameters?.reconcileFunction)
    warn(
      `${config.reconcileFunction} is not there: the node needs it, unless your program passes the function`,
    );
  if (change.schema || Object.keys(change.settings).length > 0)
    showPrivacyNotice({ ...terms.agreed, banks: ids.map((id) => ({ id })) });
  const inheritance = describeInheritance(manifest.body, tableTermsOf(manifest, ids, terms));
  if (inheritance && !change.recoverFrom) warn(`the sealed table ${inheritance}`);
  return { ids, terms, addresses };
}

/** Checks a change, invites an added bank, and runs the three rounds in the folder `name`. Returns the successor manifest. */
async function signSuccessor(
  setup: NodeSetup,
  change: ManifestChange,
  flags: ChangeFlags,
  name: string,
): Promise<Manifest> {
  const { config, consortium, keyring, suite } = setup;
  const { bank, keys } = config;
  const { ids, terms, addresses } = await reviewChange(setup, change, flags);
  expectNodeRuns(config.directory, terms.agreed.protocol);
  const exchange = join(flags.exchange, name);
  // The bank's own copies are kept for each manifest in force, so that it never reveals a share for a second proposal.
  const own = join(config.successors, `${name}-after-${consortium.chain.epoch}`);
  for (const folder of [own, exchange]) createFolder(folder);
  deferSignals(interrupted);
  addPeers(flags.config, addresses);
  invite({ ...setup, exchange: flags.exchange, onStatus: warn }, change, addresses);
  const among = {
    bank,
    ids,
    exchange,
    lostShare: flags.lostShare,
    files: bankFiles(join(own, `${bank}.keystore.json`)),
    shares: sharesBeside(keys.keystore),
    onStatus: warn,
    progress: progressOn(process.stderr),
    remedy: REPLACE_ADVICE,
  };
  const secrets = await keyring.secretsOf(consortium);
  return withComplaintFile(exchange, () => runSetupExchange(terms, among, secrets, suite));
}

/** Adds banks' addresses to `node.json`, and keeps the file's layout and permissions. */
export function addPeers(file: string, addresses: Readonly<Record<string, string>>): void {
  for (const [bank, address] of Object.entries(addresses)) {
    const text = readFileSync(file, 'utf8');
    const { mode } = statSync(file);
    const formattingOptions = { insertSpaces: true, tabSize: 2 };
    replaceFile(file, applyEdits(text, modify(text, ['peers', bank], address, { formattingOptions })));
    chmodSync(file, mode);
  }
}

/**
 * Puts the manifest into the node's folder of successors, which is the bank's consent, and waits until the node has
 * switched to it.
 * @throws `USAGE_INVALID` if the consent is withdrawn, or another successor wins
 */
async function awaitSwitch(
  { config, consortium, suite }: NodeSetup,
  manifest: Manifest,
): Promise<ConsortiumConfiguration> {
  const { successors } = config;
  const file = writeConsent(successors, consortium, manifest);
  warn(
    `waiting for a quorum to consent and for the node to switch; /ready and the node’s page say who has consented; to withdraw, delete ${file}`,
  );
  for (; ; await sleep(POLL_MS)) {
    const first = reconfigurationEpochs(successors).find((epoch) => epoch > consortium.chain.epoch);
    if (first !== undefined) {
      const inForce = configurationAt(latestConfiguration(consortium, successors, suite), first);
      if (equalBytes(inForce.manifest.consortiumId, manifest.consortiumId)) return inForce;
      usageError(
        'another manifest came into force meanwhile: all banks must run this command again, with an empty --exchange',
      );
    }
    if (!existsSync(file)) usageError(`the consent is withdrawn, because ${file} was deleted`);
  }
}

/** Returns the message for a setup that a signal has stopped. */
export const interrupted = (signal: string): string =>
  `concordat: stopped by ${signal}; the setup is not finished: keep all files, and run the same command again\n`;

function createFolder(folder: string): void {
  expectDirectory(folder);
  makeDirectory(folder);
}

/** Prints the configuration in force, and what the operator does next. */
export function printConsortium(
  flags: JsonFlag,
  inForce: ConsortiumConfiguration,
  { bank, config }: { bank: string; config: string },
  advice: string,
): void {
  const { manifest, chain, previous } = inForce;
  const consortiumId = toHex(manifest.consortiumId);
  const genesisId = toHex(configurationsUpTo(inForce)[0]!.manifest.consortiumId);
  const facts: Fact[] = [
    ['Id', consortiumId],
    ['First epoch', previous && String(chain.epoch)],
    ['Genesis id', previous && genesisId],
    ['Next', advice],
  ];
  const json = {
    bank,
    profile: manifest.profile,
    consortiumId,
    config,
    ...(previous && { epoch: chain.epoch, genesisId }),
  };
  printPage(flags, json, (paint) => [
    '',
    ...consortiumLines(manifest.body, paint),
    ...labelledLines(facts, paint),
  ]);
}
