import { basename } from 'node:path';
import type { Command } from 'commander';
import type { Bls } from '../../crypto/bls/bls.js';
import { loadBls } from '../../crypto/bls/bls-load.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { DEFAULT_KEYSTORE_COST, MAX_KEYSTORE_COST, MIN_KEYSTORE_COST } from '../../crypto/keys/keystore.js';
import {
  POST_QUANTUM_NAMES,
  type PostQuantumName,
  type PostQuantumScheme,
} from '../../crypto/keys/post-quantum.js';
import type { UnlockOptions } from '../../node/keys/keystore.js';
import { sharesBeside } from '../../node/oprf/share-file.js';
import { loadPostQuantum } from '../../node/post-quantum/schemes.js';
import { bankFiles, readPredecessor } from '../../node/setup/bank-files.js';
import { ShareFolder } from '../../node/setup/share-folder.js';
import { chosenProfile } from '../../node/setup/terms.js';
import { type SetupKeys, setupKeys } from '../../protocol/config/joining.js';
import { keysDocument, readSetupDocument } from '../../protocol/config/joining-documents.js';
import type { Profile } from '../../protocol/config/parameters.js';
import { postQuantumKey } from '../../protocol/config/post-quantum-keys.js';
import { dkgPredecessorOf } from '../../protocol/oprf/dkg/offer.js';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { label } from '../../report/terminal/table.js';
import { usageError } from '../../system/errors.js';
import { expectNew, PUBLIC_FILE, SECRET_FILE, writeNewFiles } from '../../system/output.js';
import { expectName, maxKdfCostOption, newKeystore, openKeystore, showMnemonic } from '../keystore.js';
import { lostShareOption, oneOf, sharesOption, succeedsOption, wholeNumber } from '../options.js';
import { PASSWORD_HELP } from '../secret-input.js';
import { SETTINGS } from '../settings.js';

interface KeygenFlags extends UnlockOptions {
  readonly profile?: Profile;
  readonly succeeds?: string;
  readonly shares?: string;
  readonly lostShare?: boolean;
  readonly id?: string;
  readonly words?: string;
  readonly mnemonicFile?: string;
  readonly keystore?: string;
  readonly out?: string;
  readonly kdfCost?: number;
  readonly postQuantum?: PostQuantumName;
  readonly json?: boolean;
}

const HELP = `
Writes <id>.keystore.json, encrypted and for the bank alone, and beside it
<id>.pub.json, for everybody. How a consortium comes to a manifest, with files
that the banks send one another:
  1. each bank makes its keys, and sends bank-a.pub.json:
       concordat keygen --id bank-a
  2. one of them makes a proposal, and sends manifest.proposal.json:
       concordat manifest --schema schema.json --records 100000 *.pub.json
  3. each bank opens its share of the seed, and sends bank-a.reveal.json:
       concordat reveal --keystore bank-a.keystore.json manifest.proposal.json
  4. each bank signs, and sends bank-a.signature.json:
       concordat sign --keystore bank-a.keystore.json manifest.proposal.json \\
         *.reveal.json
  5. anyone makes the manifest:
       concordat manifest --out manifest.json manifest.proposal.json \\
         *.reveal.json *.signature.json
A round that was broken off after step 3, and another consortium, need new
public-key files of all banks: make one with --keystore.
The profile is private, and these steps also generate its OPRF key: see
docs/guides/tag-key.md. Where every member may see all records, and always with
fewer than 4 banks, say --profile shared in steps 1 and 2.

The keystore has the format of EIP-2335. A new mnemonic is shown once, on the
terminal, and nowhere when there is none: then the keystore is the only copy.
${PASSWORD_HELP.trimStart()}`;

/** `concordat keygen`: a bank's keys, encrypted, and what it publishes of them. */
export function define(command: Command): void {
  command
    .option('--id <name>', 'name of the bank (default: from the file’s name)')
    .option('--words <n>', 'words of a new mnemonic', oneOf(['24']))
    .option('--mnemonic-file <file>', 'use the mnemonic in this file, `-` for standard input')
    .option('--keystore <file>', 'make only a new public-key file, from this keystore')
    .option(
      '--post-quantum <scheme>',
      'also a key to co-sign seals: ml-dsa-65 or slh-dsa-128s, the same at all banks',
      oneOf(POST_QUANTUM_NAMES),
    )
    .addOption(SETTINGS.profile.option())
    .addOption(succeedsOption())
    .addOption(sharesOption())
    .addOption(lostShareOption())
    .option('--out <file>', 'the keystore (default: <id>.keystore.json)')
    .option('--password-file <file>', 'the password is in this file')
    .option(
      '--kdf-cost <n>',
      `scrypt takes 2^n steps, 2^${DEFAULT_KEYSTORE_COST} by default; fewer are for tests only, more need --max-kdf-cost to be opened`,
      wholeNumber(MIN_KEYSTORE_COST, MAX_KEYSTORE_COST),
    )
    .addOption(maxKdfCostOption())
    .option('--json', 'print the public keys as JSON')
    .addHelpText('after', HELP)
    .action(run);
}

async function run(flags: KeygenFlags): Promise<void> {
  if (flags.keystore === undefined && flags.maxKdfCost !== undefined)
    usageError('--max-kdf-cost is for a keystore that is there');
  if (flags.keystore !== undefined)
    for (const option of ['words', 'mnemonicFile', 'out', 'kdfCost'] as const)
      if (flags[option] !== undefined)
        usageError('--keystore takes the keys that are there: only --id goes with it');
  const keystore = flags.keystore ?? flags.out ?? `${expectName(flags.id ?? 'bank')}.keystore.json`;
  const id = expectName(flags.id ?? basename(keystore).replace(/(\.keystore)?(\.json)?$/, ''));
  const files = bankFiles(keystore);
  expectNew(files.keys);
  const bls = await loadBls();
  const inForce = readPredecessor(flags.succeeds, bls);
  const profile = chosenProfile(flags.profile, inForce);
  const predecessor = inForce ? dkgPredecessorOf(inForce) : null;
  if (flags.lostShare && !predecessor)
    usageError('--lost-share goes with --succeeds, of a manifest that has a key of tags');
  if (flags.shares !== undefined && profile === 'shared') usageError('--shares goes with --profile private');
  const scheme = flags.postQuantum && (await loadPostQuantum(flags.postQuantum));
  const made = flags.keystore === undefined ? await newKeystore(files.keystore, flags, bls) : null;
  const secrets = made?.secrets ?? (await openKeystore(files.keystore, flags, bls));

  const shares = new ShareFolder(flags.shares ?? sharesBeside(keystore), id, secrets);
  const offer = profile === 'private' && { keyOffer: shares.offer(predecessor, flags.lostShare) };
  const keys = keysDocument({ ...publicOf(bls, secrets, id, scheme), ...offer });
  // What is published is read as the others will read it, before anything of it is written.
  readSetupDocument(keys);
  writeNewFiles([
    ...(made === null ? [] : [{ path: files.keystore, text: made.text, mode: SECRET_FILE }]),
    { path: files.keys, text: jsonText(keys), mode: PUBLIC_FILE },
  ]);
  if (made?.isNew) showMnemonic(made.mnemonic);
  process.stdout.write(
    flags.json
      ? jsonText({ id, profile, keystore: files.keystore, publicKeyFile: files.keys, publicKeys: keys })
      : page(id, profile, files.keystore, files.keys, keys, made !== null),
  );
}

/** What is published; the secrets are not needed afterwards. */
function publicOf(bls: Bls, secrets: BankSecrets, id: string, scheme?: PostQuantumScheme): SetupKeys {
  try {
    const keys = setupKeys(bls, secrets, id, crypto.getRandomValues(new Uint8Array(32)));
    return scheme ? { ...keys, postQuantum: postQuantumKey(keys, secrets, scheme) } : keys;
  } finally {
    secrets.erase();
  }
}

function page(
  id: string,
  profile: Profile,
  keystore: string,
  keysFile: string,
  keys: object,
  isNew: boolean,
): string {
  const { format: _format, version: _version, id: _id, ...hex } = keys as Record<string, string>;
  const paint = paintFor(process.stdout, process.env);
  const published = ['bls', 'identity', 'vrf', 'x25519'].flatMap((name) => label(name, hex[name]!, paint));
  return `${[
    '',
    ...label('Bank', id, paint),
    ...label(
      'Profile',
      profile === 'private' ? 'private; keep the folder of shares, which has a one-time secret' : profile,
      paint,
    ),
    ...published,
    ...label(
      'Written',
      `${isNew ? `${keystore}, encrypted, never to be sent; ` : ''}${keysFile}, for all`,
      paint,
    ),
    ...label('Next', 'send the public-key file to who makes the proposal', paint),
  ].join('\n')}\n\n`;
}
