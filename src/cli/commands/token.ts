import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Command } from 'commander';
import { loadBls } from '../../crypto/bls/load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { MAX_KEYSTORE_COST, MIN_KEYSTORE_COST } from '../../crypto/keys/keystore.js';
import { expectKeystore, findPin, PIN_VARIABLE, type UnlockOptions } from '../../host/keys/keystore.js';
import { enrolInToken, openTokenKeystore, readTokenKeystore } from '../../host/pkcs11/token-keystore.js';
import type { Fact } from '../../report/text/facts.js';
import { asOutput, throwInputError, throwUsageError } from '../../system/errors.js';
import { expectPermissions, readJson } from '../../system/input.js';
import { jsonText } from '../../system/json-file.js';
import {
  expectNew,
  makeDirectory,
  replaceFile,
  SECRET_FILE,
  SECRET_FOLDER,
  writeNewFiles,
} from '../../system/output.js';
import { addUnlockOptions, newKeystore, openKeystore, pinFileOption, showMnemonic } from '../keystore.js';
import { wholeNumber } from '../options.js';
import { type JsonFlag, printFacts, printLines, withJsonFailure } from '../output.js';
import { keystoreTerminal } from '../secret-input.js';

interface EnrolFlags extends JsonFlag, UnlockOptions {
  readonly module: string;
  readonly label: string;
  readonly backup: string;
  readonly new?: boolean;
  readonly kdfCost?: number;
}

const HELP = `
A token keystore takes the place of the encrypted keystore. The node and every
command open it with the token's PIN. On the token's final try, only a PIN that
is typed at the prompt is tried. docs/guides/hardware-token.md has the steps,
and says what a token does not protect.`;

/** `concordat token`: moves a bank's keys into a PKCS#11 token, and tests the token. */
export function define(command: Command): void {
  command.addHelpText('after', HELP);
  addUnlockOptions(
    command
      .command('enrol')
      .description('Put the keys into a token, and replace their keystore by a token keystore.')
      .argument('<keystore>', 'the bank’s keystore')
      .requiredOption('--module <library>', 'the vendor’s PKCS#11 library')
      .requiredOption('--label <label>', 'the token’s label')
      .requiredOption('--backup <file>', 'where to write the encrypted keystore, to be kept off this machine')
      .option('--new', 'generate new keys, for a keystore that does not exist yet')
      .option(
        '--kdf-cost <n>',
        'with --new: scrypt takes 2^n steps for the backup',
        wholeNumber(MIN_KEYSTORE_COST, MAX_KEYSTORE_COST),
      )
      .option('--json', 'print the result as JSON'),
  ).action((file: string, flags: EnrolFlags) => withJsonFailure(flags, () => enrol(file, flags)));
  command
    .command('login')
    .description('Try the PIN, even after a wrong one, and test that the token has the keys.')
    .argument('<keystore>', 'the bank’s token keystore')
    .addOption(pinFileOption())
    .option('--json', 'print the result as JSON')
    .action((file: string, flags: JsonFlag & UnlockOptions) =>
      withJsonFailure(flags, () => logIn(file, flags)),
    );
}

async function enrol(keystore: string, flags: EnrolFlags): Promise<void> {
  const { label, backup } = flags;
  const module = resolve(flags.module);
  if (flags.kdfCost !== undefined && !flags.new) throwUsageError('--kdf-cost requires --new');
  if (resolve(backup) === resolve(keystore)) {
    throwUsageError('--backup must be another file than the keystore');
  }
  if (!existsSync(module)) {
    throwInputError(flags.module, 'there is no such file. Give the library’s whole path');
  }
  expectPermissions(module, 'trusted');
  expectNew(backup);
  if (flags.new) asOutput(keystore, () => makeDirectory(dirname(keystore), SECRET_FOLDER));
  else expectEncryptedKeystore(keystore);
  const bls = await loadBls();
  const created = flags.new ? await newKeystore(keystore, flags, bls) : null;
  const secrets = created?.secrets ?? (await openKeystore(keystore, flags, bls));
  const identity = toHex(secrets.publicIdentity());
  try {
    const pin = await findPin(flags.pinFile, keystoreTerminal);
    // After a wrong PIN, only a typed one is tried. A script that repeats this command would otherwise lock
    // the token.
    await enrolInToken(secrets, { module, label, pin, isTyped: isPinTyped(flags) }, (enrolled) => {
      // The backup is durable first, because a token cannot give the keys back.
      writeNewFiles([
        { path: backup, text: created?.text ?? jsonText(readJson(keystore)), mode: SECRET_FILE },
      ]);
      replaceFile(keystore, jsonText(enrolled), { mode: SECRET_FILE });
    });
  } finally {
    secrets.erase();
  }
  if (created) showMnemonic(created.mnemonic);
  const facts: Fact[] = [
    ['Token', label],
    ['Identity', identity],
    ['Written', `${keystore} (opens only with the token); ${backup} (opens with the password)`],
    ['Next', `move ${backup} off this machine, and give the node the PIN as keys.pinFile`],
  ];
  printFacts(flags, { keystore, backup, label, identity }, facts);
}

/** Returns whether the PIN comes from the prompt, which only a terminal gets. */
const isPinTyped = ({ pinFile }: UnlockOptions): boolean =>
  pinFile === undefined && !process.env[PIN_VARIABLE];

function expectEncryptedKeystore(file: string): void {
  expectKeystore(file);
  if (readTokenKeystore(file)) {
    throwInputError(
      file,
      'its keys are in a token already. For another token, first copy the backup over it',
    );
  }
}

async function logIn(file: string, flags: JsonFlag & UnlockOptions): Promise<void> {
  const keystore =
    readTokenKeystore(file) ??
    throwInputError(file, 'it is not a token keystore. Give the enrolled keystore, not its backup');
  const pin = await findPin(flags.pinFile, keystoreTerminal);
  const secrets = await openTokenKeystore(keystore, { pin, force: true, isTyped: isPinTyped(flags) });
  const identity = toHex(secrets.publicIdentity());
  secrets.erase();
  const { label } = keystore;
  printLines(flags, { label, identity }, [`the token "${label}" accepts the PIN, and signs as ${identity}`]);
}
