import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { type Command, Option } from 'commander';
import * as v from 'valibot';
import { loadBls } from '../../crypto/bls/bls-load.js';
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
  storeFolder,
  strictSection,
} from '../../node/service/config.js';
import { inspectNode } from '../../node/service/inspect.js';
import { errorFields, NodeLog, openLogger } from '../../node/service/logger.js';
import { ledgerOf } from '../../node/service/result-writer.js';
import { Schedule } from '../../node/service/schedule.js';
import { NodeService, type ServiceOptions } from '../../node/service/service.js';
import { bankFiles, writeOnce } from '../../node/setup/bank-files.js';
import { withComplaintFile } from '../../node/setup/complaint.js';
import { found, OTHER } from '../../node/setup/exchange.js';
import { proposedTerms } from '../../node/setup/terms.js';
import { BankStore } from '../../node/storage/store.js';
import { manifestDocument } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { printable } from '../../report/terminal/printable.js';
import { label } from '../../report/terminal/table.js';
import { consortiumLines, showPrivacyNotice } from '../../report/text/consortium-lines.js';
import { expectKnownBanks } from '../../report/text/known-banks.js';
import { databaseUrl, isUrl } from '../../sources/locate.js';
import { readSchema } from '../../sources/schema-file.js';
import { usageError } from '../../system/errors.js';
import { expectPermissions } from '../../system/input.js';
import { expectDirectory, SECRET_FILE, writeNewFiles } from '../../system/output.js';
import { deferSignals, STOP_SIGNALS, stoppedAfterWriting } from '../../system/signals.js';
import { expectName, newKeystore, openKeystore, showMnemonic } from '../keystore.js';
import { wholeNumber } from '../options.js';
import { keystoreTerminal, PASSWORD_HELP } from '../secret-input.js';
import { asMember, settingMembers } from '../settings.js';

const HELP = `
Without a command it runs the node: concordat node --config node.json
docs/guides/run-a-bank.md goes from nothing to the second epoch.`;

const INIT_HELP = `
Writes this bank's public files into the exchange folder, and waits there for
those of the others, in three rounds. It may be stopped and run again. Compare
the id that it prints with every other bank before you start the node.

The profile is private, which needs "records", the number of records of the
largest bank, unless consortium.json says "profile": "shared". That file takes
every setting of \`concordat manifest\`: --oprf-budget is "oprfBudget", and so on.
${PASSWORD_HELP}`;

/** `concordat node`: a bank as a service. */
export function define(command: Command): void {
  command.addHelpText('after', HELP);
  const configured = (command: Command): Command =>
    command
      .option('--config <file>', 'the configuration', 'node.json')
      .addOption(
        new Option('--log <state>', 'where there is no log: the bank never signed, or has lost it').choices([
          'new',
          'lost',
        ]),
      );
  configured(command.command('run', { isDefault: true }))
    .description('Take part in epochs until stopped; logs are lines of JSON.')
    .addOption(new Option('--once', 'ask for one epoch, and end after it').conflicts('until'))
    .option('--until <epoch>', 'ask for epochs, and end when this one is sealed', wholeNumber(0))
    .option('--json', 'print how it ended as JSON, and the logs on stderr')
    .action(async (flags) => runNode(flags));
  configured(command.command('check'))
    .description('Name every mistake of a configuration; start nothing.')
    .option('--json', 'print the mistakes as JSON')
    .action(async (flags) => checkNode(flags));
  command
    .command('init')
    .description('Make keys, found the consortium, and write the configuration.')
    .argument('<consortium.json>', 'banks, addresses, schema, profile and schedule, as agreed')
    .requiredOption('--bank <name>', 'this bank’s name')
    .requiredOption('--data <source>', 'where its records will be')
    .option('--out <folder>', 'the node’s folder (default: the bank’s name)')
    .option('--exchange <folder>', 'where public files leave and arrive', 'exchange')
    .option('--listen <host:port>', 'where to listen (default: the agreed address)')
    .option('--http <host:port>', 'serve the operator’s page and metrics here')
    .option('--password-file <file>', 'the password is in this file, now and for the node')
    .option('--kdf-cost <n>', 'as of keygen', wholeNumber(MIN_KEYSTORE_COST, MAX_KEYSTORE_COST))
    .option('--json', 'print what was made as JSON')
    .addHelpText('after', INIT_HELP)
    .action(async (terms, flags) => initNode(terms, flags));
}

interface NodeFlags extends ServiceOptions {
  readonly config: string;
  readonly json?: boolean;
}

function tell(mistakes: readonly ConfigProblem[], { json }: NodeFlags): void {
  if (json) process.stdout.write(jsonText({ valid: false, mistakes }));
  for (const mistake of mistakes) process.stderr.write(`concordat: ${formatProblem(mistake)}\n`);
  process.exitCode = 2;
}

/** `concordat node check`. */
export async function checkNode(flags: NodeFlags): Promise<void> {
  const { setup, problems: mistakes } = await inspectNode(
    flags.config,
    { ...flags, thorough: true },
    keystoreTerminal,
  );
  if (!setup) return tell(mistakes, flags);
  setup.keyring.erase();
  const { bank, epochs } = setup.config;
  const consortiumId = toHex(setup.consortium.manifest.consortiumId);
  const next: string | null = new Date(new Schedule(epochs, Date.now()).next).toJSON();
  const line = `${flags.config} is in order: ${bank} of ${consortiumId}; ${next ? `next scheduled for ${next}` : 'no schedule'}`;
  process.stdout.write(
    flags.json ? jsonText({ valid: true, mistakes, bank, consortiumId, next }) : `${printable(line)}\n`,
  );
}

/** `concordat node`: until a signal asks it to stop, or it fails for good. */
export async function runNode(flags: NodeFlags): Promise<void> {
  // Results have the bank's records in them.
  process.umask(process.umask(0o027) | 0o027);
  const { setup, problems: mistakes } = await inspectNode(flags.config, flags, keystoreTerminal);
  if (!setup) return tell(mistakes, flags);
  const { http, results, directory } = setup.config;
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
    if (flags.json) process.stdout.write(jsonText({ done, nextEpoch: monitor.status().epoch }));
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
  readonly data: string;
  readonly out?: string;
  readonly exchange: string;
  readonly listen?: string;
  readonly http?: string;
  readonly passwordFile?: string;
  readonly kdfCost?: number;
  readonly json?: boolean;
}

/** What the banks agree on beforehand. Each makes the proposal from its own copy, so nobody signs terms that it was only sent. */
const termsSchema = strictSection({
  schema: v.string('must be the name of a file'),
  banks: v.record(v.string(), address, 'must be an object of addresses by bank'),
  ...settingMembers,
  postQuantum: v.optional(v.picklist(POST_QUANTUM_NAMES, `must be one of ${POST_QUANTUM_NAMES.join(', ')}`)),
  transport: configSchema.entries.transport,
  epochs: v.optional(epochsSchema, {}),
});

/** `concordat node init`: the steps of `keygen`, `manifest`, `reveal` and `sign`, with their files and their checks. */
export async function initNode(file: string, flags: InitFlags): Promise<void> {
  if (isUrl(flags.data)) databaseUrl(flags.data);
  const { bank, out = bank, exchange, passwordFile, kdfCost = 0 } = flags;
  const terms = new CheckedFile(file, termsSchema).orThrow();
  const ids = Object.keys(terms.banks).map((id) => expectName(id, `${file}: banks`));
  if (!ids.includes(bank)) usageError(`--bank: ${file} has ${ids.join(', ')}`);
  for (const flag of ['listen', 'http'] as const)
    if (flags[flag] !== undefined && !parseHostPort(flags[flag])) usageError(`--${flag} must be host:port`);
  const beside = (path: string): string => resolve(dirname(file), path);
  const schemaFile = beside(terms.schema);
  const schema = readSchema(schemaFile);
  expectKnownBanks(schemaFile, schema, ids);
  const { roles, ceremony } = terms;
  const settings = { ...terms, roles: roles && beside(roles), ceremony: ceremony && beside(ceremony) };
  const agreed = proposedTerms(settings, { schema, banks: ids.map((id) => ({ id })), spell: asMember });
  const scheme = terms.postQuantum && (await loadPostQuantum(terms.postQuantum));
  if (passwordFile) expectPermissions(passwordFile, 'secret');
  const config = join(out, 'node.json');
  // Or a bank that has lost its log would be given a new one.
  if (existsSync(config)) usageError(`${config} is there: this bank is set up`);
  if (existsSync(join(out, 'manifest.json')) && !hasLog(join(out, 'state'), 0))
    usageError(
      `${out} has a manifest and no log, so this bank may have signed: write ${config}, and start with --log lost`,
    );
  if (!/:\/\/|\{epoch\}/.test(flags.data) && !existsSync(flags.data))
    process.stderr.write(
      `concordat: ${printable(`--data: ${flags.data} is not there; the node will wait for it`)}\n`,
    );
  for (const folder of [out, exchange]) {
    expectDirectory(folder);
    mkdirSync(folder, { recursive: true });
  }

  // Before the password: what follows signs without asking.
  showPrivacyNotice({ ...agreed, banks: ids });
  const suite = defaultSuite(await loadBls());
  const files = bankFiles(join(out, `${bank}.keystore.json`));
  const limit = kdfCost > DEFAULT_KEYSTORE_COST ? { maxKdfCost: kdfCost } : {};
  const made = existsSync(files.keystore) ? null : await newKeystore(files.keystore, flags, suite.bls);
  const secrets = made?.secrets ?? (await openKeystore(files.keystore, { ...flags, ...limit }, suite.bls));
  deferSignals((signal) =>
    existsSync(config)
      ? stoppedAfterWriting(signal)
      : `concordat: stopped by ${signal}; the founding is not finished: keep all files, and run the same command again\n`,
  );
  if (made) {
    writeNewFiles([{ path: files.keystore, text: made.text, mode: SECRET_FILE }]);
    showMnemonic(made.mnemonic);
  }
  const manifest = await withComplaintFile(exchange, () =>
    found({ agreed, settings, scheme }, { bank, ids, files, exchange }, secrets, suite),
  ).finally(() => secrets.erase());

  for (const folder of ['state', 'successors'])
    mkdirSync(join(out, folder), { recursive: true, mode: 0o700 });
  await (
    await BankStore.open({ directory: storeFolder(join(out, 'state'), 0), manifest, bank, log: 'init' })
  ).close();
  writeOnce(join(out, 'manifest.json'), manifestDocument(manifest), OTHER);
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
    data: { source: isUrl(flags.data) ? flags.data : resolve(flags.data) },
    epochs: terms.epochs,
    proofKeys: settings.ceremony && join(settings.ceremony, 'proving.zkey'),
    http: flags.http && { listen: flags.http, tokenFile: 'token' },
  };
  writeOnce(config, document, OTHER);

  const consortiumId = toHex(manifest.consortiumId);
  const paint = paintFor(process.stdout, process.env);
  const lines = [
    ...consortiumLines(manifest.body, paint),
    ...label('Id', consortiumId, paint),
    ...label(
      'Next',
      `compare the id with every bank, by another way than the files came; then \`concordat node --config ${config}\``,
      paint,
    ),
  ];
  process.stdout.write(
    flags.json
      ? jsonText({ bank, profile: manifest.profile, consortiumId, config })
      : `\n${lines.join('\n')}\n\n`,
  );
}
