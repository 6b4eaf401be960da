import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openKeystore } from '../../../src/cli/keystore.js';
import type { DkgContribution } from '../../../src/consortium/dkg/offer.js';
import { dkgOf, keySharingOf } from '../../../src/consortium/setup/manifest-proposal.js';
import {
  assembleManifest,
  buildManifestBody,
  proposeManifest,
  revealShare,
  signManifest,
} from '../../../src/consortium/setup/setup.js';
import { revealDocument, signatureDocument } from '../../../src/consortium/setup/setup-documents.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { parseSchema } from '../../../src/data/definition/schema-json.js';
import type { Settings } from '../../../src/node/service/consortium-rules.js';
import { readSetupFile } from '../../../src/node/setup/bank-files.js';
import { withComplaintFile } from '../../../src/node/setup/complaint.js';
import { ShareFolder } from '../../../src/node/setup/share-folder.js';
import { proposedTerms } from '../../../src/node/setup/terms.js';
import { asMember } from '../../../src/node/setup/wording.js';
import { jsonText } from '../../../src/system/json-file.js';
import { proposalDocument } from '../../formats/proposal-document.js';

const suite = defaultSuite(await loadBls());

/**
 * The steps of a first setup, one at a time, so that a test can alter the files between them. The folder has
 * schema.json, and what `concordat keygen` has written for each bank.
 */
export class SetupSteps {
  constructor(
    private readonly folder: string,
    private readonly password: string,
  ) {}

  /** Writes manifest.proposal.json, and returns the proposal. */
  propose(ids: readonly string[], settings: Settings) {
    const schema = parseSchema(JSON.parse(readFileSync(this.#at('schema'), 'utf8')));
    const banks = ids.map((id) => readSetupFile(this.#at(`${id}.pub`), 'keys').keys);
    const { oprf, ...terms } = proposedTerms(settings, { schema, banks, spell: asMember });
    const firstKey = oprf && { oprf: { ...oprf, version: 1, predecessor: null } };
    const proposal = proposeManifest({ ...terms, ...firstKey, banks }, suite.bls);
    this.#write('manifest.proposal', proposalDocument(proposal));
    return proposal;
  }

  async reveal(bank: string): Promise<void> {
    const proposal = this.#proposal();
    const { secrets, shares } = await this.#open(bank);
    const { keys } = readSetupFile(this.#at(`${bank}.pub`), 'keys');
    const open = (contribution?: DkgContribution) =>
      revealShare(proposal, keys, suite.bls, secrets, contribution);
    const dkg = dkgOf(proposal);
    this.#write(`${bank}.reveal`, revealDocument(dkg ? shares.deal(dkg, open) : open()));
  }

  /** Writes the bank's signature, or its complaint about a dealing. */
  sign(bank: string): Promise<void> {
    return withComplaintFile({ exchange: this.folder }, async () => {
      const body = this.#body();
      const { secrets, shares } = await this.#open(bank);
      const sharing = keySharingOf(this.#proposal(), this.#reveals());
      const { reveal } = readSetupFile(this.#at(`${bank}.reveal`), 'reveal');
      const signature = signManifest(
        body,
        reveal,
        secrets,
        suite,
        sharing ? shares.receive(body, sharing) : undefined,
      );
      this.#write(`${bank}.signature`, signatureDocument(signature));
    });
  }

  assemble() {
    const signatures = this.#namesOf('signature').map((file) => readSetupFile(file, 'signature').signature);
    return assembleManifest(this.#body(), signatures, suite);
  }

  #at(name: string): string {
    return join(this.folder, `${name}.json`);
  }

  #namesOf(kind: string): string[] {
    const names = readdirSync(this.folder).filter((name) => name.endsWith(`.${kind}.json`));
    return names.sort().map((name) => join(this.folder, name));
  }

  #write(name: string, document: object): void {
    writeFileSync(this.#at(name), jsonText(document), { mode: 0o644 });
  }

  #proposal() {
    return proposeManifest(readSetupFile(this.#at('manifest.proposal'), 'proposal').proposal, suite.bls);
  }

  #reveals() {
    return this.#namesOf('reveal').map((file) => readSetupFile(file, 'reveal').reveal);
  }

  #body() {
    return buildManifestBody(this.#proposal(), this.#reveals());
  }

  async #open(bank: string) {
    const secrets = await openKeystore(this.#at(`${bank}.keystore`), { password: this.password }, suite.bls);
    return { secrets, shares: new ShareFolder(join(this.folder, 'shares'), bank, secrets) };
  }
}
