import { pathToFileURL } from 'node:url';
import { type Command, Option } from 'commander';
import { loadBls } from '../../crypto/bls/load.js';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { UnlockOptions } from '../../node/keys/keystore.js';
import { readShareIfPresent, sharesBeside } from '../../node/oprf/share-file.js';
import type { OprfOptions } from '../../node/oprf/types.js';
import { Token } from '../../node/pkcs11/token.js';
import { epochService } from '../../node/signer/epoch-service.js';
import { LocalSigner } from '../../node/signer/local-signer.js';
import type { SignerNotice } from '../../node/signer/options.js';
import { serveSigner } from '../../node/signer/serve.js';
import type { SignerService } from '../../node/signer/service.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { readManifest } from '../../protocol/seal/documents.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { defaultSuite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/files/formats.js';
import { failureLine } from '../../report/terminal/failure.js';
import { inputError, usageError } from '../../system/errors.js';
import { expectPermissions, readJson } from '../../system/input.js';
import { expectNew, SECRET_FILE, writeNewFiles } from '../../system/output.js';
import { STOP_SIGNALS } from '../../system/signals.js';
import { addUnlockOptions, openKeystore, withKeystore } from '../keystore.js';
import { wholeNumber } from '../options.js';
import { linePrinter, printJson } from '../output.js';
import { readPassword } from '../secret-input.js';

const addKeyOptions = (command: Command): Command =>
  addUnlockOptions(command.option('--keystore <file>', 'the bank’s keystore'))
    .option('--pkcs11 <library>', 'the PKCS#11 library of a hardware token')
    .option('--token <label>', 'the token’s label')
    .option('--pin-file <file>', 'read the token’s PIN from this file')
    .option('--wrapped <file>', 'the file of the keys that the token has wrapped');

/**
 * `concordat signer`: the process that holds a bank's keys and enforces its voting rules, apart from the
 * node.
 */
export function define(command: Command): void {
  const run = command
    .command('run')
    .description('Serve one node on a Unix socket, with keys from a keystore or a token.')
    .requiredOption('--manifest <file>', 'the consortium’s manifest')
    .requiredOption('--bank <name>', 'this bank’s name in the manifest')
    .requiredOption(
      '--directory <folder>',
      'where the signer keeps its record of what it signed, and its write-ahead logs',
    )
    .requiredOption('--socket <file>', 'where to listen, in a folder of mode 0750 or 0700')
    .option(
      '--anchor <folder>',
      'a folder that is never restored from a backup; detects a rolled-back record',
    )
    .option('--no-anchor', 'rely on other banks to detect a rolled-back record')
    .addOption(
      new Option('--record <state>', 'whether the signer’s record exists, is new or was lost')
        .choices(['existing', 'new', 'lost'])
        .default('existing'),
    )
    .addOption(
      new Option('--keep-epochs <n>', 'seals to keep for banks that are offline')
        .argParser(wholeNumber(2))
        .default(1000)
        .conflicts('services'),
    )
    .option(
      '--oprf <folder>',
      'private profile: where to keep OPRF counts and elements; one folder for all manifests',
    )
    .option('--shares <folder>', 'folder of the OPRF key shares (default: shares, next to the keys)')
    .option('--first-share', 'the bank has never had a share of this OPRF key before')
    .option('--no-first-share', 'the bank has had such a share, so missing OPRF counts are treated as lost')
    .option('--services <module>', 'a module whose default export lists the services (default: epochs only)')
    .option('--json', 'print the socket as JSON once it listens');
  addKeyOptions(run).action(runSigner);
  const enrol = command
    .command('enrol')
    .description('Import a keystore’s keys into a token, and write --wrapped.')
    .option('--json', 'print the result as JSON');
  addKeyOptions(enrol).action(enrolKeys);
}

const WRAPPED_KEYS_FORMAT = 'concordat-wrapped-keys';

interface KeyFlags extends UnlockOptions {
  readonly keystore?: string;
  readonly pkcs11?: string;
  readonly token?: string;
  readonly pinFile?: string;
  readonly wrapped?: string;
  readonly json?: boolean;
}

interface RunFlags extends KeyFlags {
  readonly manifest: string;
  readonly bank: string;
  readonly directory: string;
  readonly socket: string;
  readonly anchor?: string | false;
  readonly record: 'existing' | 'new' | 'lost';
  readonly services?: string;
  readonly keepEpochs: number;
  readonly oprf?: string;
  readonly shares?: string;
  readonly firstShare?: boolean;
}

async function enrolKeys(flags: KeyFlags): Promise<void> {
  const { keystore, wrapped: path } = flags;
  if (!keystore || !path) usageError('--keystore and --wrapped are required');
  expectNew(path);
  await withToken(flags, async (token) =>
    withKeystore(keystore, flags, await loadBls(), (secrets) => {
      const text = jsonText({
        format: WRAPPED_KEYS_FORMAT,
        version: 1,
        wrapped: toHex(token.enrol(secrets)),
      });
      writeNewFiles([{ path, text, mode: SECRET_FILE }]);
    }),
  );
  linePrinter(flags)(`written: ${path}; the keystore still has every key, so keep it off this machine`);
  if (flags.json) printJson({ version: 1, written: path });
}

/** Runs the signer until a signal stops it or it fails. */
async function runSigner(flags: RunFlags): Promise<void> {
  const { keystore, wrapped } = flags;
  if (flags.anchor === undefined) usageError('--anchor or --no-anchor is required');
  if (keystore ? (wrapped ?? flags.pkcs11 ?? flags.token ?? flags.pinFile) : !wrapped)
    usageError('the keys come either from --keystore, or from a token with --wrapped');
  const suite = defaultSuite(await loadBls());
  const manifest = readManifest(readJson(flags.manifest), suite);
  if (keystore)
    return serve(flags, manifest, { suite, secrets: await openKeystore(keystore, flags, suite.bls) });
  const bytes = readWrapped(wrapped!);
  return withToken(flags, (token) => serve(flags, manifest, token.unwrap(bytes, suite)));
}

async function serve(
  flags: RunFlags,
  manifest: Manifest,
  keys: { secrets: BankSecrets; suite: Suite },
): Promise<void> {
  const { bank, directory, record, socket } = flags;
  const print = linePrinter(flags);
  let end: (failure: unknown) => void = () => {};
  const ended = new Promise((resolve) => {
    end = resolve;
  });
  const onSignal = (): void => end(null);
  let signer: LocalSigner | undefined;
  try {
    signer = await LocalSigner.open({
      manifest,
      bank,
      directory,
      record,
      ...keys,
      services: flags.services
        ? await readServices(flags.services)
        : [epochService({ keepEpochs: flags.keepEpochs })],
      anchor: flags.anchor === false ? null : flags.anchor!,
      onNotice: (notice) => print(noticeLine(manifest, notice)),
      oprf: manifest.oprf ? oprfOptionsOf(flags, manifest, keys.secrets) : undefined,
      onFailure: end,
    });
    // At most one line a second, so that a compromised node cannot fill the disk with errors.
    let quietUntil = 0;
    let unreported = 0;
    const stop = await serveSigner(signer, socket, (error) => {
      unreported++;
      if (performance.now() < quietUntil) return;
      print(`host: ${failureLine(error)}${unreported > 1 ? ` (and ${unreported - 1} before)` : ''}`);
      quietUntil = performance.now() + 1000;
      unreported = 0;
    });
    for (const [signal] of STOP_SIGNALS) process.once(signal, onSignal);
    print(
      `listening: ${socket}, for ${bank}; silent until ${manifest.size - manifest.faults - 1} other banks confirm the record`,
    );
    if (flags.json) printJson({ version: 1, bank, socket });
    const failure = await ended;
    await stop();
    if (failure) throw failure;
  } finally {
    for (const [signal] of STOP_SIGNALS) process.off(signal, onSignal);
    await signer?.close();
    keys.secrets.erase();
  }
}

function oprfOptionsOf(flags: RunFlags, manifest: Manifest, secrets: BankSecrets): OprfOptions {
  const { bank, oprf: directory, shares = sharesBeside(flags.keystore ?? flags.wrapped!) } = flags;
  if (!directory) usageError('this manifest has the private profile, so --oprf is required');
  expectPermissions(directory, 'secret');
  const print = linePrinter(flags);
  const share = readShareIfPresent(shares, manifest, bank, secrets, (reason) =>
    print(`no OPRF evaluations are served: ${reason}`),
  );
  secrets.alsoErase({ erase: () => void share?.fill(0) });
  const onEvent: OprfOptions['onEvent'] = (event) => {
    if (event.type === 'counts-lost')
      print(`OPRF counts lost: ${event.reason}; see docs/guides/private-profile.md`);
  };
  return { share, directory, isFirstShare: flags.firstShare, onEvent };
}

function noticeLine({ banks }: Manifest, notice: SignerNotice): string {
  if (notice.type === 'confirmed') return 'confirmed: other banks know of nothing later than the record';
  if (notice.type === 'overflow') return 'overflow: messages that waited for the host were dropped';
  const name = banks[notice.from]?.id ?? 'no bank';
  return notice.type === 'forged'
    ? `forged: a message in the name of ${name} is not authentic; does that bank run a signer under this manifest?`
    : `unserved: ${name} runs a service that this signer does not`;
}

async function withToken(
  { pkcs11, token: label, pinFile }: KeyFlags,
  use: (token: Token) => Promise<void>,
): Promise<void> {
  if (!pkcs11 || !label || !pinFile) usageError('a token needs --pkcs11, --token and --pin-file');
  const token = await Token.open({ module: pkcs11, label, pin: await readPassword(pinFile, false) });
  await use(token).finally(() => token.close());
}

function readWrapped(file: string): Uint8Array {
  const { format, version, wrapped } = (readJson(file) ?? {}) as Record<string, unknown>;
  if (format !== WRAPPED_KEYS_FORMAT || version !== 1 || typeof wrapped !== 'string')
    inputError(file, 'it is not what `concordat signer enrol` writes');
  return fromHex(wrapped, file);
}

async function readServices(file: string): Promise<SignerService[]> {
  const { default: services } = await import(pathToFileURL(file).href).catch((cause) =>
    inputError(file, String(cause), {}, { cause }),
  );
  if (
    !Array.isArray(services) ||
    !services.every((each) => typeof each?.open === 'function' && typeof each.name === 'string')
  )
    inputError(file, 'its default export is not a list of services');
  return services;
}
