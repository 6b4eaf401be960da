import { pathToFileURL } from 'node:url';
import { type Command, Option } from 'commander';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { fromHex, toHex } from '../../crypto/encoding/bytes.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { UnlockOptions } from '../../node/keys/keystore.js';
import type { TagOptions } from '../../node/oprf/contract.js';
import { readShareIfPresent, sharesBeside } from '../../node/oprf/share-file.js';
import { Token } from '../../node/pkcs11/token.js';
import { epochService } from '../../node/signer/epoch-service.js';
import { LocalSigner } from '../../node/signer/local-signer.js';
import type { SignerNotice } from '../../node/signer/options.js';
import { serveSigner } from '../../node/signer/serve.js';
import type { SignerService } from '../../node/signer/service.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { readManifest } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { failureLine } from '../../report/terminal/failure.js';
import { inputError, usageError } from '../../system/errors.js';
import { expectPermissions, readJson } from '../../system/input.js';
import { expectNew, SECRET_FILE, writeNewFiles } from '../../system/output.js';
import { STOP_SIGNALS } from '../../system/signals.js';
import { maxKdfCostOption, openKeystore } from '../keystore.js';
import { wholeNumber } from '../options.js';
import { linePrinter } from '../output.js';
import { PASSWORD_HELP, readPassword } from '../secret-input.js';

const withKeys = (command: Command): Command =>
  command
    .option('--keystore <file>', 'the bank’s keystore')
    .option('--password-file <file>', 'its password is in this file')
    .addOption(maxKdfCostOption())
    .option('--pkcs11 <library>', 'the PKCS#11 library of a token')
    .option('--token <label>', 'the token’s label')
    .option('--pin-file <file>', 'its PIN is in this file')
    .option('--wrapped <file>', 'the keys that the token has wrapped')
    .addHelpText('after', PASSWORD_HELP);

/** `concordat signer`: the process that holds a bank's keys. */
export function define(command: Command): void {
  const run = command
    .command('run')
    .description('Serve one host on a Unix socket, with a keystore or a token.')
    .requiredOption('--manifest <file>', 'the consortium’s manifest')
    .requiredOption('--bank <name>', 'this bank’s name in it')
    .requiredOption('--directory <folder>', 'where record and logs are kept')
    .requiredOption('--socket <file>', 'where to listen, in a folder of mode 0750 or 0700')
    .option('--anchor <folder>', 'a folder that is never restored from a backup')
    .option('--no-anchor', 'leave it to other banks to notice an old record')
    .addOption(
      new Option('--record <state>', 'what is to be found')
        .choices(['existing', 'new', 'lost'])
        .default('existing'),
    )
    .addOption(
      new Option('--keep-epochs <n>', 'seals kept for banks that are away')
        .argParser(wholeNumber(2))
        .default(1000)
        .conflicts('services'),
    )
    .option('--oprf <folder>', 'counts and tags; one folder for all manifests')
    .option('--shares <folder>', 'of the key of tags (default: beside the keys)')
    .option('--first-share', 'the bank has had no share of this key before')
    .option('--no-first-share', 'it has, and missing counts are lost')
    .option('--services <module>', 'its default export lists the services; epochs alone without')
    .option('--json', 'print the socket as JSON once it listens');
  withKeys(run).action(async (flags) => runSigner(flags));
  const enrolling = command
    .command('enrol')
    .description('Put the keys of a keystore into a token, and write --wrapped.')
    .option('--json', 'print what was written as JSON');
  withKeys(enrolling).action(async (flags) => enrol(flags));
}

const FORMAT = 'concordat-wrapped-keys';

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

/** `concordat signer enrol`. */
export async function enrol(flags: KeyFlags): Promise<void> {
  const { keystore, wrapped: path } = flags;
  if (!keystore || !path) usageError('--keystore and --wrapped are needed');
  expectNew(path);
  await withToken(flags, async (token) => {
    const secrets = await openKeystore(keystore, flags, await loadBls());
    try {
      const text = jsonText({ format: FORMAT, version: 1, wrapped: toHex(token.enrol(secrets)) });
      writeNewFiles([{ path, text, mode: SECRET_FILE }]);
    } finally {
      secrets.erase();
    }
  });
  linePrinter(flags)(`written: ${path}; keep the keystore, which still has every key, off this machine`);
  if (flags.json) process.stdout.write(jsonText({ version: 1, written: path }));
}

/** `concordat signer run`: until a signal asks it to stop, or it fails. */
export async function runSigner(flags: RunFlags): Promise<void> {
  const { keystore, wrapped } = flags;
  if (flags.anchor === undefined) usageError('--anchor or --no-anchor is needed');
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
  const say = linePrinter(flags);
  let end: (failure: unknown) => void = () => {};
  const ended = new Promise((resolve) => {
    end = resolve;
  });
  const onSignal = (): void => end(null);
  let signer: LocalSigner | undefined;
  try {
    signer = await LocalSigner.open({
      ...{ manifest, bank, directory, record, ...keys },
      services: flags.services
        ? await readServices(flags.services)
        : [epochService({ keepEpochs: flags.keepEpochs })],
      anchor: flags.anchor === false ? null : flags.anchor!,
      onNotice: (notice) => say(noticeLine(manifest, notice)),
      tags: manifest.oprf ? tagsOf(flags, manifest, keys.secrets) : undefined,
      onFailure: end,
    });
    // A host must not fill the disk with lines.
    let [quietUntil, untold] = [0, 0];
    const stop = await serveSigner(signer, socket, (error) => {
      untold++;
      if (performance.now() < quietUntil) return;
      say(`host: ${failureLine(error)}${untold > 1 ? ` (and ${untold - 1} before)` : ''}`);
      [quietUntil, untold] = [performance.now() + 1000, 0];
    });
    for (const [signal] of STOP_SIGNALS) process.once(signal, onSignal);
    say(
      `listening: ${socket}, for ${bank}; silent until ${manifest.size - manifest.faults - 1} other banks confirm the record`,
    );
    if (flags.json) process.stdout.write(jsonText({ version: 1, bank, socket }));
    const failure = await ended;
    await stop();
    if (failure) throw failure;
  } finally {
    for (const [signal] of STOP_SIGNALS) process.off(signal, onSignal);
    await signer?.close();
    keys.secrets.erase();
  }
}

function tagsOf(flags: RunFlags, manifest: Manifest, secrets: BankSecrets): TagOptions {
  const { bank, oprf: directory, shares = sharesBeside(flags.keystore ?? flags.wrapped!) } = flags;
  if (!directory) usageError('this manifest has the private profile: --oprf is needed');
  expectPermissions(directory, 'secret');
  const say = linePrinter(flags);
  const share = readShareIfPresent(shares, manifest, bank, secrets, (reason) =>
    say(`no tags served: ${reason}`),
  );
  secrets.alsoErase({ erase: () => void share?.fill(0) });
  const onEvent: TagOptions['onEvent'] = (event) => {
    if (event.type === 'counts-lost') say(`counts of tags lost: ${event.reason}; see docs/guides/tags.md`);
  };
  return { share, directory, isFirstShare: flags.firstShare, onEvent };
}

function noticeLine({ banks }: Manifest, notice: SignerNotice): string {
  if (notice.type === 'confirmed') return 'confirmed: other banks know of nothing later than the record';
  if (notice.type === 'overflow') return 'overflow: messages that waited for the host were dropped';
  const name = banks[notice.from]?.id ?? 'no bank';
  return notice.type === 'forged'
    ? `forged: what came in the name of ${name} is not authentic; does it run a signer under this manifest?`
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
  if (format !== FORMAT || version !== 1 || typeof wrapped !== 'string')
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
