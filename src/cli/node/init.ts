import { existsSync, mkdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as v from 'valibot';
import { loadBls } from '../../crypto/bls/bls-load.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { DEFAULT_KEYSTORE_COST } from '../../crypto/keys/keystore.js';
import { POST_QUANTUM_NAMES, type PostQuantumScheme } from '../../crypto/keys/post-quantum.js';
import { type BankFiles, bankFiles, openKeystore, readOneOf, writeOnce } from '../../node/keys/bank-files.js';
import { sharesBeside } from '../../node/oprf/share-file.js';
import { loadPostQuantum } from '../../node/post-quantum/schemes.js';
import { Checked, hasLog, storeOf } from '../../node/service/config.js';
import { address, addressOf, configSchema, epochsSchema, section } from '../../node/service/config-schema.js';
import { BankStore } from '../../node/storage/store.js';
import {
  joiningKeys,
  joinManifest,
  openProposal,
  propose,
  revealShare,
  signManifest,
} from '../../protocol/config/joining.js';
import {
  type JoiningDocument,
  keysDocument,
  revealDocument,
  signatureDocument,
} from '../../protocol/config/joining-documents.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { postQuantumKey } from '../../protocol/config/post-quantum-keys.js';
import { generationOf, keySharingOf } from '../../protocol/config/proposal.js';
import type { KeyContribution } from '../../protocol/oprf/dkg/offer.js';
import { manifestDocument } from '../../protocol/seal/documents.js';
import { defaultSuite } from '../../protocol/signing/default-suite.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { jsonText } from '../../report/artifacts.js';
import { failureLine } from '../../report/terminal/failure.js';
import { paintFor } from '../../report/terminal/paint.js';
import { printable } from '../../report/terminal/printable.js';
import { consortiumLines, showPrivacyNotice } from '../../report/text/consortium-lines.js';
import { expectKnownBanks } from '../../report/text/known-banks.js';
import { label } from '../../report/text/summary.js';
import { databaseUrl, isUrl } from '../../sources/locate.js';
import { inputError, usageError } from '../../system/errors.js';
import { expectGuarded, readSchema } from '../../system/input.js';
import { SECRET_FILE, writeNewFiles } from '../../system/new-files.js';
import { expectDirectory } from '../../system/output.js';
import { deferSignals, stoppedLate } from '../../system/signals.js';
import { asMember, type Settings, settingMembers } from '../creation/settings.js';
import { banksOfOtherProfile, type ProposedTerms, proofTerms, proposedTerms } from '../creation/terms.js';
import { expectName, newKeystore, showMnemonic } from '../files/new-keys.js';
import { complaining } from '../tag-key/complaint.js';
import { KeyFolder } from '../tag-key/key-folder.js';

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
const termsSchema = section({
  schema: v.string('must be the name of a file'),
  banks: v.record(v.string(), address, 'must be an object of addresses by bank'),
  ...settingMembers,
  postQuantum: v.optional(v.picklist(POST_QUANTUM_NAMES, `must be one of ${POST_QUANTUM_NAMES.join(', ')}`)),
  transport: configSchema.entries.transport,
  epochs: v.optional(epochsSchema, {}),
});

const LOOK_MS = 200;
const OTHER = 'it is of another founding; all banks begin anew, in empty folders';

/** `concordat node init`: the steps of `keygen`, `manifest`, `reveal` and `sign`, with their files and their checks. */
export async function initNode(file: string, flags: InitFlags): Promise<void> {
  if (isUrl(flags.data)) databaseUrl(flags.data);
  const { bank, out = bank, exchange, passwordFile, kdfCost = 0 } = flags;
  const terms = new Checked(file, termsSchema).whole();
  const ids = Object.keys(terms.banks).map((id) => expectName(id, `${file}: banks`));
  if (!ids.includes(bank)) usageError(`--bank: ${file} has ${ids.join(', ')}`);
  for (const flag of ['listen', 'http'] as const)
    if (flags[flag] !== undefined && !addressOf(flags[flag])) usageError(`--${flag} must be host:port`);
  const beside = (path: string): string => resolve(dirname(file), path);
  const schemaFile = beside(terms.schema);
  const schema = readSchema(schemaFile);
  expectKnownBanks(schemaFile, schema, ids);
  const { roles, ceremony } = terms;
  const settings = { ...terms, roles: roles && beside(roles), ceremony: ceremony && beside(ceremony) };
  const agreed = proposedTerms(settings, { schema, banks: ids.map((id) => ({ id })), spell: asMember });
  const scheme = terms.postQuantum && (await loadPostQuantum(terms.postQuantum));
  if (passwordFile) expectGuarded(passwordFile, 'secret');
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
      ? stoppedLate(signal)
      : `concordat: stopped by ${signal}; the founding is not finished: keep all files, and run the same command again\n`,
  );
  if (made) {
    writeNewFiles([{ path: files.keystore, text: made.text, mode: SECRET_FILE }]);
    showMnemonic(made.mnemonic);
  }
  const manifest = await complaining(exchange, () =>
    found({ agreed, settings, scheme }, { bank, ids, files, exchange }, secrets, suite),
  ).finally(() => secrets.erase());

  for (const folder of ['state', 'successors'])
    mkdirSync(join(out, folder), { recursive: true, mode: 0o700 });
  await (
    await BankStore.open({ directory: storeOf(join(out, 'state'), 0), manifest, bank, log: 'init' })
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

interface Exchange {
  readonly bank: string;
  readonly ids: readonly string[];
  readonly files: BankFiles;
  readonly exchange: string;
}

/** The content of consortium.json, checked and with its defaults. */
interface Agreement {
  readonly agreed: ProposedTerms;
  readonly settings: Settings;
  readonly scheme: PostQuantumScheme | undefined;
}

async function found(
  { agreed: { guessing, ...agreed }, settings, scheme }: Agreement,
  among: Exchange,
  secrets: BankSecrets,
  suite: Suite,
): Promise<Manifest> {
  const { bls } = suite;
  const { bank, files } = among;
  const shares = new KeyFolder(sharesBeside(files.keystore), bank, secrets);
  const earlier = existsSync(files.keys) ? readOneOf(files.keys, ['keys']).keys : null;
  const keys = joiningKeys(
    bls,
    secrets,
    bank,
    earlier?.genesisNonce ?? crypto.getRandomValues(new Uint8Array(32)),
  );
  const own = {
    ...keys,
    ...(scheme && { postQuantum: earlier?.postQuantum ?? postQuantumKey(keys, secrets, scheme) }),
    ...(guessing && { keyOffer: earlier?.keyOffer ?? shares.offer(null) }),
  };
  const banks = await round(among, 'keys', keysDocument(own), ({ keys }) => keys);
  const otherProfile = banksOfOtherProfile(agreed.profile, banks);
  if (otherProfile)
    usageError(`${otherProfile}: all banks need the same consortium.json, and begin anew in empty folders`);
  const proposal = propose(
    {
      ...agreed,
      banks,
      ...(guessing && { guessing: { ...guessing, version: 1 } }),
      ...(await proofTerms(settings, agreed.schema, banks)),
    },
    bls,
  );
  const generation = generationOf(proposal);
  const open = (contribution?: KeyContribution) => revealShare(proposal, own, bls, secrets, contribution);
  // A dealing cannot be made again once its one-time secret is erased. That it is for this proposal is checked with all others.
  const dealt = generation && existsSync(files.reveal) ? readOneOf(files.reveal, ['reveal']).reveal : null;
  const opened = dealt ?? (generation ? shares.dealing(generation, open) : open());
  const reveals = [opened, ...(await round(among, 'reveal', revealDocument(opened), ({ reveal }) => reveal))];
  const body = openProposal(proposal, reveals);
  const sharing = keySharingOf(proposal, reveals);
  const share = sharing ? shares.receive(body, sharing) : undefined;
  const signed = signatureDocument(signManifest(body, opened, secrets, suite, share));
  return joinManifest(body, await round(among, 'signature', signed, ({ signature }) => signature), suite);
}

/** Publishes a document and waits for those of all. The bank's own copy comes first: it keeps a share from a second proposal. */
async function round<K extends 'keys' | 'reveal' | 'signature', T extends { readonly id: string }>(
  { bank, ids, files, exchange }: Exchange,
  kind: K,
  document: object,
  take: (document: Extract<JoiningDocument, { kind: K }>) => T,
): Promise<T[]> {
  const fileOf = (id: string): string => bankFiles(join(exchange, `${id}.keystore.json`))[kind];
  for (const path of [files[kind], fileOf(bank)]) writeOnce(path, document, OTHER);
  const taken = new Map<string, T>();
  for (let said = ''; ; await sleep(LOOK_MS)) {
    const missing: string[] = [];
    for (const id of ids.filter((each) => !taken.has(each))) {
      try {
        const read = take(readOneOf(fileOf(id), [kind]));
        if (read.id !== id) inputError(fileOf(id), `it is of ${read.id}`);
        taken.set(id, read);
      } catch (error) {
        // It may be half copied.
        if (!isConcordatError(error)) throw error;
        missing.push(existsSync(fileOf(id)) ? failureLine(error) : fileOf(id));
      }
    }
    const send = `send ${fileOf(bank)} to all`;
    const line = printable(missing.length > 0 ? `${send}; waiting for ${missing.join(', ')}` : send);
    // The last bank of a round waits for nobody, and all wait for its file.
    const isNews = missing.length > 0 ? line !== said : said === '' && ids.length > 1;
    if (isNews) process.stderr.write(`concordat: ${line}\n`);
    if (missing.length === 0) return ids.map((id) => taken.get(id)!);
    said = line;
  }
}
