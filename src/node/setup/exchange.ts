import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isConcordatError } from '../../crypto/encoding/error.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { PostQuantumScheme } from '../../crypto/keys/post-quantum.js';
import {
  assembleManifest,
  buildManifestBody,
  proposeManifest,
  revealShare,
  setupKeys,
  signManifest,
} from '../../protocol/config/joining.js';
import {
  keysDocument,
  revealDocument,
  type SetupDocument,
  signatureDocument,
} from '../../protocol/config/joining-documents.js';
import type { Manifest } from '../../protocol/config/manifest.js';
import { postQuantumKey } from '../../protocol/config/post-quantum-keys.js';
import { dkgOf, keySharingOf } from '../../protocol/config/proposal.js';
import type { DkgContribution } from '../../protocol/oprf/dkg/offer.js';
import type { Suite } from '../../protocol/signing/suite.js';
import { failureLine } from '../../report/terminal/failure.js';
import { printable } from '../../report/terminal/printable.js';
import { inputError, usageError } from '../../system/errors.js';
import { sharesBeside } from '../oprf/share-file.js';
import { type BankFiles, bankFiles, readSetupFile, writeOnce } from './bank-files.js';
import { ShareFolder } from './share-folder.js';
import { banksOfOtherProfile, type ProposedTerms, proofTerms, type Settings } from './terms.js';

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

export async function found(
  { agreed: { oprf: guessing, ...agreed }, settings, scheme }: Agreement,
  among: Exchange,
  secrets: BankSecrets,
  suite: Suite,
): Promise<Manifest> {
  const { bls } = suite;
  const { bank, files } = among;
  const shares = new ShareFolder(sharesBeside(files.keystore), bank, secrets);
  const earlier = existsSync(files.keys) ? readSetupFile(files.keys, ['keys']).keys : null;
  const keys = setupKeys(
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
  const proposal = proposeManifest(
    {
      ...agreed,
      banks,
      ...(guessing && { oprf: { ...guessing, version: 1 } }),
      ...(await proofTerms(settings, agreed.schema, banks)),
    },
    bls,
  );
  const generation = dkgOf(proposal);
  const open = (contribution?: DkgContribution) => revealShare(proposal, own, bls, secrets, contribution);
  // A dealing cannot be made again once its one-time secret is erased. That it is for this proposal is checked with all others.
  const dealt =
    generation && existsSync(files.reveal) ? readSetupFile(files.reveal, ['reveal']).reveal : null;
  const opened = dealt ?? (generation ? shares.dealing(generation, open) : open());
  const reveals = [opened, ...(await round(among, 'reveal', revealDocument(opened), ({ reveal }) => reveal))];
  const body = buildManifestBody(proposal, reveals);
  const sharing = keySharingOf(proposal, reveals);
  const share = sharing ? shares.receive(body, sharing) : undefined;
  const signed = signatureDocument(signManifest(body, opened, secrets, suite, share));
  return assembleManifest(body, await round(among, 'signature', signed, ({ signature }) => signature), suite);
}

/** Publishes a document and waits for those of all. The bank's own copy comes first: it keeps a share from a second proposal. */
async function round<K extends 'keys' | 'reveal' | 'signature', T extends { readonly id: string }>(
  { bank, ids, files, exchange }: Exchange,
  kind: K,
  document: object,
  take: (document: Extract<SetupDocument, { kind: K }>) => T,
): Promise<T[]> {
  const fileOf = (id: string): string => bankFiles(join(exchange, `${id}.keystore.json`))[kind];
  for (const path of [files[kind], fileOf(bank)]) writeOnce(path, document, OTHER);
  const taken = new Map<string, T>();
  for (let said = ''; ; await sleep(LOOK_MS)) {
    const missing: string[] = [];
    for (const id of ids.filter((each) => !taken.has(each))) {
      try {
        const read = take(readSetupFile(fileOf(id), [kind]));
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

const LOOK_MS = 200;
export const OTHER = 'it is of another founding; all banks begin anew, in empty folders';
