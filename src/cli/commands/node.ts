import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type Command, Option } from 'commander';
import * as v from 'valibot';
import { loadBls } from '../../crypto/bls/load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { DEFAULT_KEYSTORE_COST, MAX_KEYSTORE_COST, MIN_KEYSTORE_COST } from '../../crypto/keys/keystore.js';
import { POST_QUANTUM_NAMES } from '../../crypto/keys/post-quantum.js';
import { readToken } from '../../node/operator/access.js';
import { type OperatorServer, serveOperator } from '../../node/operator/server.js';
import { loadPostQuantum } from '../../node/post-quantum/schemes.js';
import {
  address,
  CheckedFile,
  type ConfigProblem,
  configSchema,
  epochsSchema,
  formatProblem,
  hasLog,
  parseHostPort,
  replicationSchema,
  storeFolder,
  strictSection,
} from '../../node/service/config.js';
import { inspectNode } from '../../node/service/inspect.js';
import { errorFields, NodeLog, openLogger } from '../../node/service/logger.js';
import { loadMachine, markReplicaNew } from '../../node/service/replication.js';
import { ledgerOf } from '../../node/service/result-writer.js';
import { Schedule } from '../../node/service/schedule.js';
import { NodeService, type ServiceOptions } from '../../node/service/service.js';
import { bankFiles, writeOnce } from '../../node/setup/bank-files.js';
import { withComplaintFile } from '../../node/setup/complaint.js';
import { OTHER_SETUP, runSetupExchange } from '../../node/setup/exchange.js';
import { proposedTerms, readTableSchema } from '../../node/setup/terms.js';
import { loadSqlite } from '../../node/sqlite/sqlite-store.js';
import { BankStore } from '../../node/storage/store.js';
import { manifestDocument } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/suite.js';
import { consortiumLines, showPrivacyNotice } from '../../report/text/consortium-lines.js';
import { type Fact, labelledLines } from '../../report/text/facts.js';
import { databaseUrl, isUrl } from '../../sources/locate.js';
import { usageError } from '../../system/errors.js';
import { expectPermissions } from '../../system/input.js';
import { expectDirectory, SECRET_FILE, writeNewFiles } from '../../system/output.js';
import { deferSignals, STOP_SIGNALS, stoppedAfterWriting } from '../../system/signals.js';
import { expectName, newKeystore, openKeystore, showMnemonic } from '../keystore.js';
import { wholeNumber } from '../options.js';
import { printJson, printLines, printPage, warn } from '../output.js';
import { progressOn } from '../progress.js';
import { keystoreTerminal, PASSWORD_HELP } from '../secret-input.js';
import { asMember, settingMembers } from '../settings.js';

const HELP = `
Without a subcommand it runs the node: concordat node --config node.json
docs/guides/run-a-bank.md covers everything from setup to the second epoch.`;

const INIT_HELP = `
Writes this bank's public files into the exchange folder and waits there for the
other banks' files, in three rounds. You can stop it and run it again. Before
you start the node, compare the id that it prints with every other bank.

The default profile is private, which needs "records", the number of records of
the largest bank. Otherwise write "profile": "shared" in consortium.json. That
file takes every setting of \`concordat manifest\`: --oprf-budget is "oprfBudget",
and so on.
${PASSWORD_HELP}`;

/** `concordat node`: sets up, checks and runs one bank as a service. */
export function define(command: Command): void {
  command.addHelpText('after', HELP);
  const configured = (command: Command): Command =>
    command
      .option('--config <file>', 'the node’s configuration', 'node.json')
      .addOption(
        new Option(
          '--log <state>',
          'start without a write-ahead log: new if the bank has never signed, lost if it has',
        ).choices(['new', 'lost']),
      );
  configured(command.command('run', { isDefault: true }))
    .description('Run epochs and replication until stopped, and log JSON lines.')
    .addOption(new Option('--once', 'request one epoch, and exit after it').conflicts('until'))
    .option('--until <epoch>', 'request epochs, and exit when this one is sealed', wholeNumber(0))
    .option('--json', 'print the final state as JSON, and log to stderr')
    .action(runNode);
  configured(command.command('check'))
    .description('List every mistake in a configuration, without starting.')
    .option('--json', 'print the mistakes as JSON')
    .action(checkNode);
  command
    .command('init')
    .description('Generate keys, create the consortium, and write node.json.')
    .argument('<consortium.json>', 'the agreed banks, addresses, schema, profile and schedule')
    .requiredOption('--bank <name>', 'this bank’s name')
    .option('--data <source>', 'the file or database from which the node reads records')
    .option('--out <folder>', 'the node’s folder (default: the bank’s name)')
    .option('--exchange <folder>', 'the folder through which the banks exchange public files', 'exchange')
    .option('--listen <host:port>', 'where to listen (default: the agreed address)')
    .option('--http <host:port>', 'serve the operator page, the API and metrics here')
    .option(
      '--password-file <file>',
      'read the keystore’s password from this file, now and when the node runs',
    )
    .option(
      '--kdf-cost <n>',
      'scrypt takes 2^n steps, as in keygen',
      wholeNumber(MIN_KEYSTORE_COST, MAX_KEYSTORE_COST),
    )
    .option('--json', 'print the result as JSON')
    .addHelpText('after', INIT_HELP)
    .action(initNode);
}

interface NodeFlags extends ServiceOptions {
  readonly config: string;
  readonly json?: boolean;
}

function reportMistakes(mistakes: readonly ConfigProblem[], { json }: NodeFlags): void {
  if (json) printJson({ valid: false, mistakes });
  for (const mistake of mistakes) warn(formatProblem(mistake));
  process.exitCode = 2;
}

async function checkNode(flags: NodeFlags): Promise<void> {
  const { setup, problems: mistakes } = await inspectNode(
    flags.config,
    { ...flags, thorough: true },
    keystoreTerminal,
  );
  if (!setup) return reportMistakes(mistakes, flags);
  setup.keyring.erase();
  const { bank, epochs } = setup.config;
  const consortiumId = toHex(setup.consortium.manifest.consortiumId);
  const next: string | null = new Date(new Schedule(epochs, Date.now()).next).toJSON();
  const line = `${flags.config} is valid: ${bank} of ${consortiumId}; ${next ? `next epoch scheduled for ${next}` : 'no schedule'}`;
  printLines(flags, { valid: true, mistakes, bank, consortiumId, next }, [line]);
}

/** Runs the node until a signal stops it or it fails permanently. */
async function runNode(flags: NodeFlags): Promise<void> {
  // Results contain the bank's records, so other users must not be able to read them.
  process.umask(process.umask(0o027) | 0o027);
  const { setup, problems: mistakes } = await inspectNode(flags.config, flags, keystoreTerminal);
  if (!setup) return reportMistakes(mistakes, flags);
  const { http, results, directory, data } = setup.config;
  if (!data && (flags.once || flags.until !== undefined)) {
    setup.keyring.erase();
    usageError(`--once and --until request epochs, which need "data" in ${flags.config}`);
  }
  const log = new NodeLog(openLogger(setup.config, flags.json ? 2 : 1));
  let server: OperatorServer | undefined;
  let service: NodeService | undefined;
  const stop = (): void => service?.stop();
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    service = new NodeService(setup, log, flags);
    for (const [signal] of STOP_SIGNALS) process.on(signal, stop);
    const { monitor } = service;
    if (http) {
      const token = readToken(http.tokenFile);
      server = await serveOperator({
        ...parseHostPort(http.listen)!,
        token,
        monitor,
        results,
        ledger: ledgerOf(setup.config, setup.consortium, setup.suite),
        transcript: (keyDigest) => service!.transcript(keyDigest),
        requestEpoch: () => service!.request(),
      });
      log.write('info', 'page served', { url: server.url, tokenFile: http.tokenFile });
    }
    const done = await service.run();
    if (flags.json) printJson({ done, nextEpoch: monitor.status().epoch });
    if (!done) process.exitCode = 1;
  } catch (error) {
    log.write('error', 'failed', errorFields(error));
    throw error;
  } finally {
    setup.keyring.erase();
    for (const [signal] of STOP_SIGNALS) process.off(signal, stop);
    await server?.close();
  }
}

interface InitFlags {
  readonly bank: string;
  readonly data?: string;
  readonly out?: string;
  readonly exchange: string;
  readonly listen?: string;
  readonly http?: string;
  readonly passwordFile?: string;
  readonly kdfCost?: number;
  readonly json?: boolean;
}

/**
 * The shape of consortium.json. Each bank builds the proposal from its own copy, so none signs terms that it
 * was merely sent.
 */
const consortiumSchema = strictSection({
  schema: v.optional(v.string('must be the name of a file')),
  banks: v.record(v.string(), address, 'must be an object of addresses by bank'),
  ...settingMembers,
  postQuantum: v.optional(v.picklist(POST_QUANTUM_NAMES, `must be one of ${POST_QUANTUM_NAMES.join(', ')}`)),
  transport: configSchema.entries.transport,
  epochs: v.optional(epochsSchema),
  replication: v.optional(replicationSchema),
});

/** Runs the steps of `keygen`, `manifest`, `reveal` and `sign`, with the same files and checks, and then creates the node's folder. */
async function initNode(file: string, flags: InitFlags): Promise<void> {
  const { data } = flags;
  if (data && isUrl(data)) databaseUrl(data);
  const { bank, out = bank, exchange, passwordFile, kdfCost = 0 } = flags;
  const terms = new CheckedFile(file, consortiumSchema).orThrow();
  const ids = Object.keys(terms.banks).map((id) => expectName(id, `${file}: banks`));
  if (!ids.includes(bank)) usageError(`--bank must be one of the banks in ${file}: ${ids.join(', ')}`);
  for (const flag of ['listen', 'http'] as const)
    if (flags[flag] !== undefined && !parseHostPort(flags[flag])) usageError(`--${flag} must be host:port`);
  const beside = (path: string): string => resolve(dirname(file), path);
  const schema = readTableSchema(terms.schema && beside(terms.schema), ids);
  const { roles, ceremony } = terms;
  const settings = { ...terms, roles: roles && beside(roles), ceremony: ceremony && beside(ceremony) };
  const agreed = proposedTerms(settings, { schema, banks: ids.map((id) => ({ id })), spell: asMember });
  const scheme = terms.postQuantum && (await loadPostQuantum(terms.postQuantum));
  const machine = terms.replication?.machine && beside(terms.replication.machine);
  if (machine) await Promise.all([loadMachine(machine), loadSqlite()]);
  if (!data && (terms.epochs || !terms.replication))
    usageError(`--data is required, unless ${file} has "replication" and no "epochs"`);
  if (passwordFile) expectPermissions(passwordFile, 'secret');
  const config = join(out, 'node.json');
  // Without these two checks, a bank that has lost its write-ahead log would get an empty one, and could sign twice.
  if (existsSync(config)) usageError(`${config} already exists, so this bank is set up`);
  if (existsSync(join(out, 'manifest.json')) && !hasLog(join(out, 'state'), 0))
    usageError(
      `${out} has a manifest and no log, so this bank may have signed: write ${config}, and start with --log lost`,
    );
  if (data && !/:\/\/|\{epoch\}/.test(data) && !existsSync(data))
    warn(`--data: ${data} does not exist; the node will wait for it`);
  for (const folder of [out, exchange]) {
    expectDirectory(folder);
    mkdirSync(folder, { recursive: true });
  }

  // The notice comes before the password prompt, because the rest signs without asking again.
  showPrivacyNotice({ ...agreed, banks: ids });
  const suite = defaultSuite(await loadBls());
  const files = bankFiles(join(out, `${bank}.keystore.json`));
  const limit = kdfCost > DEFAULT_KEYSTORE_COST ? { maxKdfCost: kdfCost } : {};
  const created = existsSync(files.keystore) ? null : await newKeystore(files.keystore, flags, suite.bls);
  const secrets = created?.secrets ?? (await openKeystore(files.keystore, { ...flags, ...limit }, suite.bls));
  deferSignals((signal) =>
    existsSync(config)
      ? stoppedAfterWriting(signal)
      : `concordat: stopped by ${signal}; the setup is not finished: keep all files, and run the same command again\n`,
  );
  if (created) {
    writeNewFiles([{ path: files.keystore, text: created.text, mode: SECRET_FILE }]);
    showMnemonic(created.mnemonic);
  }
  const manifest = await withComplaintFile(exchange, () =>
    runSetupExchange(
      { agreed, settings, scheme },
      { bank, ids, files, exchange, onStatus: warn, progress: progressOn(process.stderr) },
      secrets,
      suite,
    ),
  ).finally(() => secrets.erase());

  for (const folder of ['state', 'successors'])
    mkdirSync(join(out, folder), { recursive: true, mode: 0o700 });
  const store = await BankStore.open({
    directory: storeFolder(join(out, 'state'), 0),
    manifest,
    bank,
    log: 'init',
  });
  await store.close();
  if (terms.replication && !existsSync(join(out, 'manifest.json'))) markReplicaNew(join(out, 'state'));
  writeOnce(join(out, 'manifest.json'), manifestDocument(manifest), OTHER_SETUP);
  const document = {
    bank,
    keys: {
      keystore: `${bank}.keystore.json`,
      passwordFile: passwordFile && resolve(passwordFile),
      ...limit,
    },
    transport: terms.transport,
    listen: flags.listen ?? terms.banks[bank],
    peers: terms.banks,
    data: data && { source: isUrl(data) ? data : resolve(data) },
    epochs: terms.epochs,
    replication: terms.replication && { machine },
    proofKeys: settings.ceremony && join(settings.ceremony, 'proving.zkey'),
    http: flags.http && { listen: flags.http, tokenFile: 'token' },
  };
  writeOnce(config, document, OTHER_SETUP);

  const consortiumId = toHex(manifest.consortiumId);
  const facts: Fact[] = [
    ['Id', consortiumId],
    [
      'Next',
      `compare the id with every bank, over a different channel than the files; then run \`concordat node --config ${config}\``,
    ],
  ];
  printPage(flags, { bank, profile: manifest.profile, consortiumId, config }, (paint) => [
    '',
    ...consortiumLines(manifest.body, paint),
    ...labelledLines(facts, paint),
  ]);
}
