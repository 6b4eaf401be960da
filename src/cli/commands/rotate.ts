import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, Option } from 'commander';
import * as v from 'valibot';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { type BankSecrets, publicKeys } from '../../crypto/keys/keys.js';
import type { UnlockOptions } from '../../node/keys/keystore.js';
import { fileOfBank, readShare } from '../../node/oprf/share-file.js';
import { checkedScheme } from '../../node/post-quantum/schemes.js';
import { eraseFormerShares } from '../../node/service/keyring.js';
import {
  genesisConfiguration,
  latestConfiguration,
  readManifestFile,
} from '../../node/service/reconfiguration.js';
import { readSetupFile, writeOnce } from '../../node/setup/bank-files.js';
import { withComplaintFile } from '../../node/setup/complaint.js';
import { ShareFolder } from '../../node/setup/share-folder.js';
import { assembleManifest, signManifest } from '../../protocol/config/joining.js';
import { inHex, signatureDocument } from '../../protocol/config/joining-documents.js';
import type { BankEntry, ManifestBody } from '../../protocol/config/manifest.js';
import { dkgPredecessorOf } from '../../protocol/oprf/dkg/offer.js';
import {
  KeyRotation,
  ROTATION_SHAPES,
  rotationRequest,
} from '../../protocol/reconfiguration/key-rotation.js';
import { manifestDocument } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { paintFor } from '../../report/terminal/paint.js';
import { clipped } from '../../report/terminal/printable.js';
import { label } from '../../report/terminal/table.js';
import { profileFacts, showPrivacyNotice } from '../../report/text/consortium-lines.js';
import { inputError, outputError, systemReason, usageError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { PUBLIC_FILE, SECRET_FILE, writeNewFiles } from '../../system/output.js';
import { maxKdfCostOption, openKeystore } from '../keystore.js';
import { bankName, lostShareOption, newKeyOption, wholeNumber } from '../options.js';
import { linePrinter, withJsonFailure } from '../output.js';
import { PASSWORD_HELP, readPassword } from '../secret-input.js';

/** `concordat rotate`: a successor of the manifest in which one bank has other keys. */
export function define(command: Command): void {
  command.addHelpText('after', '\nRun in the folder of the node. docs/guides/rotate-keys.md has the steps.');
  const inFolder = (name: string, description: string): Command =>
    command
      .command(name)
      .description(description)
      .option('--manifest <file>', 'the manifest of the founding', 'manifest.json')
      .option('--successors <folder>', 'the node’s folder of successors', 'successors')
      .option('--shares <folder>', 'the node’s shares of the key of tags', 'shares');
  const step = (
    name: 'start' | 'approve' | 'refresh' | 'deal' | 'sign' | 'install',
    description: string,
  ): Command =>
    inFolder(name, description)
      .argument('<folder>', 'the public files of this rotation')
      .requiredOption('--keystore <file>', 'the keys that this bank will have afterwards')
      .option('--password-file <file>', 'the password is in this file')
      .addOption(maxKdfCostOption())
      .option('--json', 'print what was done as JSON')
      .addHelpText('after', PASSWORD_HELP)
      .action((folder, flags) =>
        withJsonFailure(flags.json, async () =>
          ({ start, approve, refresh, deal, sign, install })[name](folder, flags),
        ),
      );
  step('start', 'The bank with new keys asks for them.')
    .requiredOption('--bank <name>', 'its name', bankName)
    .option('--old <file>', 'the keystore that it has now, of the same password')
    .addOption(new Option('--lost', 'it has that keystore no more').conflicts('old'))
    .addOption(newKeyOption());
  step('approve', 'Each other bank approves.')
    .requiredOption('--fingerprint <hex>', 'as that bank told it, not by way of the folder')
    .option('--lost', 'approve although the old key has not signed')
    .addOption(lostShareOption());
  step('refresh', 'In place of both, each bank asks for new shares of the key of tags only.')
    .addOption(newKeyOption())
    .addOption(lostShareOption());
  step('deal', 'Under the private profile, each bank deals.');
  step('sign', 'Each bank signs the next manifest.');
  step('install', 'Each bank hands it to its node.').requiredOption(
    '--epoch <E>',
    'its first epoch: the same at all, and not begun',
    wholeNumber(1, 10 ** 15 - 1),
  );
  inFolder('erase', 'A bank with a signer erases its old shares afterwards.')
    .requiredOption('--bank <name>', 'its name', bankName)
    .option('--json', 'print the files that were erased as JSON')
    .action(async (flags) => erase(flags));
}

interface Flags extends UnlockOptions {
  readonly keystore: string;
  readonly manifest: string;
  readonly successors: string;
  readonly lost?: boolean;
  readonly shares: string;
  readonly lostShare?: boolean;
  readonly newKey?: boolean;
  readonly json?: boolean;
}

const REQUEST = 'request.json';
const NO_KEY = 'the manifest in force has no key of tags';
const OTHER = 'it is of another rotation; each takes a folder of its own';

/** Writes the request, and this bank's own approval of it. */
export async function start(folder: string, flags: Flags & { bank: string; old?: string }): Promise<void> {
  const { bank, old, lost } = flags;
  if (old === undefined && !lost)
    usageError('--old names the keystore that the bank has now; without one, say --lost');
  const { suite, manifest } = await inForce(flags);
  const scheme = await checkedScheme(manifest.banks);
  // One password for both: a node that runs opens the new keystore with the one that it has.
  const opening = { ...flags, password: await readPassword(flags.passwordFile, false) };
  await withKeys(flags.keystore, opening, suite, async (next) => {
    const ask = (secrets: BankSecrets | null) =>
      rotationRequest(manifest, bank, next, secrets, suite, scheme, flags.newKey);
    const rotation = new KeyRotation(
      manifest,
      old === undefined ? ask(null) : await withKeys(old, opening, suite, ask),
      suite,
    );
    makeFolder(folder);
    writeOnce(join(folder, REQUEST), documentOf('request', rotation.request), OTHER);
    const files = [join(folder, REQUEST), writeApproval(folder, rotation, next, suite, flags)];
    tell(
      flags,
      rotation,
      { files },
      'send these to every bank, and tell each the fingerprint another way: they run `concordat rotate approve`',
    );
  });
}

/** Approves the request whose fingerprint the operator was told. */
export async function approve(folder: string, flags: Flags & { fingerprint: string }): Promise<void> {
  const { suite, rotation } = await requested(folder, flags);
  if (rotation.request.id === null)
    usageError('this is a refresh: each bank runs `concordat rotate refresh`');
  const { id, endorsement } = rotation.request;
  await checkedScheme(rotation.banks);
  // The right one is not shown: it would be copied.
  if (flags.fingerprint.replaceAll(/\s/g, '').toLowerCase() !== toHex(rotation.fingerprint))
    inputError(join(folder, REQUEST), `it has another fingerprint: ask ${id} whether the request is theirs`);
  if (!endorsement && !flags.lost)
    usageError(
      `the old key of ${id} has not signed the request; if ${id} told you that it is lost, say --lost`,
    );
  const file = await withKeys(flags.keystore, flags, suite, (secrets) =>
    writeApproval(folder, rotation, secrets, suite, flags),
  );
  tell(flags, rotation, { files: [file] }, afterApproval(rotation));
}

const afterApproval = ({ inForce }: KeyRotation): string =>
  `send it to every bank; with the approvals of all, run \`concordat rotate ${inForce.oprf ? 'deal' : 'sign'}\``;

/** Writes the request of a refresh, which is the same at all banks, and approves it. */
export async function refresh(folder: string, flags: Flags): Promise<void> {
  const { suite, manifest } = await inForce(flags);
  if (!manifest.oprf) usageError(`there is nothing to refresh: ${NO_KEY}`);
  const request = { predecessor: manifest.consortiumId, id: null, newKey: flags.newKey ?? false };
  const rotation = new KeyRotation(manifest, request, suite);
  const file = await withKeys(flags.keystore, flags, suite, (secrets) => {
    makeFolder(folder);
    writeOnce(
      join(folder, REQUEST),
      documentOf('refresh', request),
      `${OTHER}, and all banks say --new-key or none`,
    );
    return writeApproval(folder, rotation, secrets, suite, flags);
  });
  tell(flags, rotation, { files: [file] }, afterApproval(rotation));
}

/** Deals to the one-time keys in the approvals. A bank without a share says that it has nothing to deal. */
export async function deal(folder: string, flags: Flags): Promise<void> {
  const { suite, rotation } = await requested(folder, flags);
  const generation =
    approvals(folder, rotation).generation ?? usageError(`there is nothing to deal: ${NO_KEY}`);
  const file = await withKeys(flags.keystore, flags, suite, (secrets) => {
    const own = ownEntry(rotation, secrets, suite);
    const dealing = new ShareFolder(flags.shares, own.id, secrets).dealing(generation, (contribution) =>
      generation.deal(rotation.banks.indexOf(own), contribution, secrets),
    );
    const path = fileOfBank(folder, own.id, 'dealing');
    writeOnce(path, documentOf('dealing', { dealing }), OTHER);
    return path;
  });
  tell(
    flags,
    rotation,
    { files: [file] },
    'send it to every bank; with the dealings of all, run `concordat rotate sign`',
  );
}

/** Signs the successor. The bank's own approval is checked among all, so it signs for no request that it has not approved. */
export async function sign(folder: string, flags: Flags): Promise<void> {
  const { suite, rotation } = await requested(folder, flags);
  const signature = await withComplaintFile(folder, () => {
    const { body, sharing } = approved(folder, rotation);
    showPrivacyNotice(body);
    return withKeys(flags.keystore, flags, suite, (secrets) => {
      const own = ownEntry(body, secrets, suite);
      const shares = new ShareFolder(flags.shares, own.id, secrets);
      const share = sharing && shares.receive(body, sharing, dkgPredecessorOf(rotation.inForce));
      return signManifest(body, { ...own, proposal: rotation.fingerprint }, secrets, suite, share);
    });
  });
  const file = fileOfBank(folder, signature.id, 'signature');
  writeOnce(file, signatureDocument(signature), OTHER);
  tell(
    flags,
    rotation,
    { files: [file], consortiumId: toHex(signature.consortiumId) },
    'send it to every bank, and agree on an epoch; with the signatures of all, run `concordat rotate install`',
  );
}

/** Puts the successor, and before it the new keystore, where the node takes them as its operator's consent. */
export async function install(folder: string, flags: Flags & { epoch: number }): Promise<void> {
  const { epoch, successors, keystore } = flags;
  const { suite, rotation, chain } = await requested(folder, flags);
  if (epoch <= chain.epoch)
    usageError(`--epoch must be later than ${chain.epoch}, from which the present manifest is in force`);
  const { body } = approved(folder, rotation);
  const signatures = filesOfAll(folder, rotation, 'signature').map(
    (file) => readSetupFile(file, ['signature']).signature,
  );
  const successor = assembleManifest(body, signatures, suite);
  const { id } = await withKeys(keystore, flags, suite, (secrets) => {
    const own = ownEntry(body, secrets, suite);
    if (body.oprf) readShare(flags.shares, body, own.id, secrets);
    return own;
  });
  const at = (kind: string): string => join(successors, `${epoch}.${kind}.json`);
  const files = [
    ...(id === rotation.request.id
      ? [{ path: at('keystore'), text: jsonText(readJson(keystore)), mode: SECRET_FILE }]
      : []),
    { path: at('manifest'), text: jsonText(manifestDocument(successor)), mode: PUBLIC_FILE },
  ];
  makeFolder(successors);
  writeNewFiles(files.filter(({ path, text }) => !existsSync(path) || jsonText(readJson(path)) !== text));
  tell(
    flags,
    rotation,
    { files: files.map(({ path }) => path), consortiumId: toHex(successor.consortiumId) },
    `when epoch ${epoch - 1} is sealed the nodes go over by themselves, and write ${at('succession')}; keep the old keys until then`,
  );
}

/** Erases what a node with a keystore erases by itself. Only a succession that a quorum has signed makes a share an old one. */
export async function erase(flags: Omit<Flags, 'keystore'> & { bank: string }): Promise<void> {
  const { shares, bank, successors } = flags;
  const era = await inForce(flags);
  if (!era.previous?.manifest.oprf)
    inputError(successors, 'it has no succession of a manifest with a key of tags: no share is old yet');
  const files = eraseFormerShares(shares, bank, era);
  const say = linePrinter(flags);
  if (flags.json) process.stdout.write(jsonText({ bank, erased: files }));
  for (const file of files) say(`erased: ${file}`);
  if (files.length === 0) say(`${shares} has no share of ${bank} from before epoch ${era.chain.epoch}`);
}

async function inForce({ manifest, successors, newKey, lostShare }: Omit<Flags, 'keystore'>) {
  const suite = defaultSuite(await loadBls());
  const era = latestConfiguration(genesisConfiguration(readManifestFile(manifest, suite)), successors, suite);
  if ((newKey || lostShare) && !era.manifest.oprf)
    usageError(`${newKey ? '--new-key' : '--lost-share'}: ${NO_KEY}`);
  return { suite, ...era };
}

async function requested(folder: string, flags: Flags) {
  const era = await inForce(flags);
  return {
    ...era,
    rotation: new KeyRotation(
      era.manifest,
      read(join(folder, REQUEST), v.variant('format', [ROTATION_SHAPES.request, ROTATION_SHAPES.refresh])),
      era.suite,
    ),
  };
}

function approvals(folder: string, rotation: KeyRotation) {
  const all = filesOfAll(folder, rotation, 'approval').map((file) => read(file, ROTATION_SHAPES.approval));
  const [proofs, offers] = [
    all.map(({ proof }) => proof),
    all.map(({ keyOffer }) => keyOffer ?? new Uint8Array()),
  ];
  return { proofs, generation: rotation.inForce.oprf && rotation.dkg(proofs, offers) };
}

function approved(folder: string, rotation: KeyRotation) {
  const { proofs, generation } = approvals(folder, rotation);
  const sharing = generation?.combine(
    filesOfAll(folder, rotation, 'dealing').map((file) => read(file, ROTATION_SHAPES.dealing).dealing),
  );
  return { body: rotation.successor(proofs, sharing), sharing };
}

function writeApproval(
  folder: string,
  rotation: KeyRotation,
  secrets: BankSecrets,
  suite: Suite,
  flags: Flags,
): string {
  const { id } = ownEntry(rotation, secrets, suite);
  const file = fileOfBank(folder, id, 'approval');
  const predecessor = dkgPredecessorOf(rotation.inForce);
  // Not taken up again: a thief of an earlier one-time key could have put its approval here.
  if (predecessor && existsSync(file))
    outputError(
      file,
      `${id} has approved already; if it did not do so in this folder, all begin again in a new one`,
    );
  const withoutShare = flags.lostShare || rotation.keyVersion !== predecessor?.oprf.version;
  const offer = predecessor && {
    keyOffer: new ShareFolder(flags.shares, id, secrets).offer(predecessor, withoutShare),
  };
  writeOnce(file, documentOf('approval', { proof: rotation.approve(secrets), ...offer }), OTHER);
  return file;
}

function ownEntry({ banks }: Pick<ManifestBody, 'banks'>, secrets: BankSecrets, suite: Suite): BankEntry {
  const { identity } = publicKeys(suite.bls, secrets);
  return (
    banks.find((bank) => equalBytes(bank.identity, identity)) ??
    usageError('--keystore has keys that no bank will have after this rotation')
  );
}

async function withKeys<T>(
  file: string,
  flags: UnlockOptions,
  suite: Suite,
  use: (secrets: BankSecrets) => T | Promise<T>,
): Promise<T> {
  const secrets = await openKeystore(file, flags, suite.bls);
  try {
    return await use(secrets);
  } finally {
    secrets.erase();
  }
}

function filesOfAll(
  folder: string,
  { banks }: KeyRotation,
  kind: 'approval' | 'dealing' | 'signature',
): string[] {
  const missing = banks.map(({ id }) => id).filter((id) => !existsSync(fileOfBank(folder, id, kind)));
  if (missing.length > 0) inputError(folder, `no ${kind} yet of ${missing.join(', ')}`);
  return banks.map(({ id }) => fileOfBank(folder, id, kind));
}

const documentOf = (kind: keyof typeof ROTATION_SHAPES, value: object): object => ({
  format: ROTATION_SHAPES[kind].entries.format.literal,
  version: 1,
  ...inHex(value),
});

function read<S extends v.GenericSchema>(file: string, shape: S): v.InferOutput<S> {
  const parsed = v.safeParse(shape, readJson(file), { abortEarly: true });
  if (parsed.success) return parsed.output;
  return inputError(
    file,
    `${clipped(v.getDotPath(parsed.issues[0]) ?? 'it', 40)} is not as \`concordat rotate\` writes it`,
  );
}

function makeFolder(folder: string): void {
  try {
    mkdirSync(folder, { recursive: true, mode: 0o755 });
  } catch (cause) {
    outputError(folder, systemReason(cause), { cause });
  }
}

function tell(
  { json }: Flags,
  rotation: KeyRotation,
  made: { files: string[]; consortiumId?: string },
  next: string,
): void {
  const [bank, fingerprint] = [rotation.request.id, toHex(rotation.fingerprint)];
  const paint = paintFor(process.stdout, process.env);
  const { inForce, banks, keyVersion: version } = rotation;
  const predecessor = dkgPredecessorOf(inForce);
  const guessing = predecessor ? { ...predecessor.oprf, version, predecessor } : undefined;
  const facts = {
    'New keys': bank && `of ${bank}`,
    ...Object.fromEntries(profileFacts({ banks, faults: inForce.faults, oprf: guessing })),
    Fingerprint: fingerprint,
    Successor: made.consortiumId,
    Written: made.files.join(', '),
    Next: next,
  };
  const lines = Object.entries(facts).flatMap(([name, text]) => (text ? label(name, text, paint) : []));
  process.stdout.write(
    json ? jsonText({ bank, profile: inForce.profile, fingerprint, ...made }) : `\n${lines.join('\n')}\n\n`,
  );
}
