/**
 * This folder has the calls of `concordat/protocol` that do one whole task: create a manifest, load one, issue
 * receipts, check evidence. They load the cryptographic backends and draw randomness themselves, so nothing in the
 * core imports them.
 *
 * This file runs the three rounds of `consortium/setup/setup.ts` for one bank, in memory.
 */

import { createDkgOffer, type DkgContribution, dkgPredecessorOf } from '../../consortium/dkg/offer.js';
import { nextKeyVersion } from '../../consortium/dkg/resharing-rules.js';
import { loadSuite } from '../../consortium/manifest/load-suite.js';
import type { Manifest, ManifestBody } from '../../consortium/manifest/manifest.js';
import { proposedAllowance } from '../../consortium/manifest/oprf-terms.js';
import { defaultDelta, type Profile, type ProtocolParameters } from '../../consortium/manifest/parameters.js';
import { privacyNotice, storedProfile } from '../../consortium/manifest/profile.js';
import { maxFaults } from '../../consortium/manifest/quorum.js';
import { chooseProtocol, expectTerms } from '../../consortium/manifest/terms.js';
import {
  type GenesisReveal,
  keySharingOf,
  type ManifestProposal,
  proposalDigest,
} from '../../consortium/setup/manifest-proposal.js';
import { readRoles } from '../../consortium/setup/role-documents.js';
import {
  assembleManifest,
  buildManifestBody,
  proposeManifest,
  revealShare,
  type SetupKeys,
  setupError,
  setupKeys,
  signManifest,
  withProfileDefaults,
} from '../../consortium/setup/setup.js';
import {
  keysDocument,
  readSetupRound,
  revealDocument,
  signatureDocument,
} from '../../consortium/setup/setup-documents.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { equalBytes } from '../../crypto/encoding/bytes.js';
import { freshBytes } from '../../crypto/keys/entropy.js';
import type { BankSecrets } from '../../crypto/keys/keys.js';
import { NO_TABLE, type Schema } from '../../data/schema/schema.js';

/**
 * The options of {@link ManifestSetup.start}. All banks must give the same, apart from `bank`, `secrets`, `rows` and
 * `predecessor.oprfShare`.
 *
 * @category Creating a consortium
 * @experimental
 */
export interface ManifestSetupOptions {
  /** The name of this bank, one of `banks`. */
  readonly bank: string;
  /** The secret keys of this bank. */
  readonly secrets: BankSecrets;
  /** The name of the consortium. */
  readonly name: string;
  /** The names of all banks, in any order. The manifest lists them sorted. */
  readonly banks: readonly string[];
  /** The number f of Byzantine banks to tolerate. The default is the most that n ≥ 3f + 1 allows. */
  readonly faults?: number | undefined;
  /** The schema of the table. Leave it out if the consortium only replicates operations or takes decisions. */
  readonly schema?: Schema | undefined;
  /** The privacy profile. A new consortium with a schema must name it, and can never move to a weaker one. A successor inherits it. */
  readonly profile?: Profile | undefined;
  /** The protocol version. This release accepts only 11, which is the default. */
  readonly protocol?: number | undefined;
  /**
   * The protocol parameters that differ from their defaults. A successor inherits only `delta`. If a consortium with a schema
   * also runs a replicated log, name a short `delta`, such as 1,000, because replacing the log's leader takes at least 5Δ.
   */
  readonly parameters?: Partial<ProtocolParameters> | undefined;
  /** The number of rows that this bank holds, from which it proposes its daily OPRF allowance. The default is 1,000. */
  readonly rows?: number | undefined;
  /** The agreed daily OPRF allowances by bank. They replace what these banks propose or have in `predecessor`. */
  readonly oprfAllowances?: Readonly<Record<string, number>> | undefined;
  /** The roles that restrict who may submit replicated operations, written as in `consortium.json`. */
  readonly roles?: readonly object[] | undefined;
  /**
   * The manifest in force, if the new one is to replace it, and this bank's share of its OPRF key. A bank that
   * joins, has new keys or has lost its share leaves `oprfShare` out.
   */
  readonly predecessor?:
    | { readonly manifest: Manifest; readonly oprfShare?: Uint8Array | undefined }
    | undefined;
  /** Declares that the manifest does not keep its predecessor's table, as when every copy of it is lost. */
  readonly emptyStart?: boolean | undefined;
}

/**
 * One bank's part in creating a consortium's manifest. Setup has three rounds, in each of which every bank sends one
 * JSON document to all others: its {@link ManifestSetup.keys}, then the result of {@link ManifestSetup.reveal},
 * then that of {@link ManifestSetup.sign}. No secret key leaves a bank. The rounds are a commit-and-reveal coin toss
 * for the first order of leaders. Under the `private` profile they also generate the shared OPRF key.
 *
 * The documents are public, but the caller must make sure that the `keys` come from the banks that they name.
 * Nothing is stored: if a bank stops or refuses, all start again. For proofs of statistics, use
 * `concordat node init`.
 *
 * It is for a host of your own. A bank that runs with `openBank` or `concordat node` gets its folder from `createConsortium` of
 * `concordat/node` instead.
 *
 * @example
 * ```ts
 * import { defineSchema } from 'concordat';
 * import { keys } from 'concordat/crypto';
 * import { ManifestSetup } from 'concordat/protocol';
 *
 * const schema = defineSchema({ name: 'ids', version: 1, absence: 'vote', key: ['id'], fields: { id: { type: 'integer' } } });
 * const terms = { name: 'Four', banks: ['east', 'north', 'south', 'west'], schema, profile: 'private' as const };
 *
 * // One process plays all four banks here. Real banks each run one setup, and send each other the documents.
 * const newSecrets = () => keys.deriveSecrets(keys.generateMnemonic());
 * const setups = await Promise.all(terms.banks.map((bank) => ManifestSetup.start({ ...terms, bank, secrets: newSecrets() })));
 * const published = setups.map((setup) => setup.keys);
 * const reveals = setups.map((setup) => setup.reveal(published));
 * const signatures = setups.map((setup) => setup.sign(reveals));
 * const manifest = setups[0]!.finish(signatures);
 * console.log(manifest.size, manifest.faults, manifest.profile); // 4 1 private
 * ```
 * @category Creating a consortium
 * @experimental
 */
export class ManifestSetup {
  readonly #options: ManifestSetupOptions;
  readonly #suite: Suite;
  /** The agreed terms with their defaults, and without any bank's keys. */
  readonly #terms: ManifestProposal;
  readonly #keys: SetupKeys;
  /** The secret inputs to the generation of the OPRF key. Only the `private` profile uses them. */
  readonly #contribution: DkgContribution;
  #revealed: { readonly proposal: ManifestProposal; readonly reveal: GenesisReveal } | undefined;
  #signed: { readonly body: ManifestBody; readonly document: object } | undefined;
  #oprfShare: Uint8Array | undefined;

  private constructor(options: ManifestSetupOptions, suite: Suite) {
    const { bank, secrets, name, banks, schema = NO_TABLE, predecessor } = options;
    const { faults = maxFaults(banks.length), profile = predecessor?.manifest.profile } = options;
    if (!banks.includes(bank))
      setupError({ code: 'SETUP_BANK_UNKNOWN', bank }, `${bank} is not among "banks"`);
    this.#options = options;
    this.#suite = suite;
    const protocol = chooseProtocol(options.protocol);
    const delta = options.parameters?.delta ?? predecessor?.manifest.parameters.delta ?? defaultDelta(schema);
    const parameters = { ...options.parameters, delta };
    this.#terms = withProfileDefaults({ protocol, name, faults, schema, profile, parameters, banks: [] });
    expectTerms({ ...this.#terms, oprfAllowances: options.oprfAllowances }, banks);
    this.#contribution = { oneTime: freshBytes(), share: predecessor?.oprfShare ?? null };
    const keyOffer =
      this.#terms.oprf &&
      createDkgOffer(bank, this.#contribution, this.#predecessor, secrets, suite.identity);
    this.#keys = {
      ...setupKeys(suite.bls, secrets, bank, freshBytes()),
      ...storedProfile(this.#terms.profile),
      ...(keyOffer && { keyOffer, allowance: proposedAllowance(options.rows ?? 0) }),
    };
  }

  /**
   * Starts the setup for one bank.
   * @throws `SETUP_BANK_UNKNOWN`, `TERMS_INVALID`, `TOO_MANY_FAULTS`, `SCHEMA_INVALID` for an authority that is not among
   * the banks, or a `PROFILE_…` code if the terms do not fit the profile
   */
  static async start(options: ManifestSetupOptions): Promise<ManifestSetup> {
    return new ManifestSetup(options, await loadSuite());
  }

  /** The first document to send: this bank's public keys, and its commitment to a random value. */
  get keys(): object {
    return keysDocument(this.#keys);
  }

  /** Lines of text that say what other members can learn under these terms. Show them to whoever decides to sign. After {@link ManifestSetup.reveal} they list every bank's OPRF allowance. */
  get privacyNotice(): readonly string[] {
    return privacyNotice(
      this.#revealed?.proposal ?? { ...this.#terms, banks: this.#options.banks.map((id) => ({ id })) },
    );
  }

  /**
   * This bank's secret share of the OPRF key, 32 bytes. It exists after {@link ManifestSetup.sign} under the
   * `private` profile. Store it before you send the signature.
   */
  get oprfShare(): Uint8Array | undefined {
    return this.#oprfShare;
  }

  /**
   * Checks the keys of all banks, and returns the second document to send. It reveals this bank's random value for
   * exactly these keys, so a later call with other keys is refused.
   * @param keys the first document of every bank, this one included, in any order
   * @throws a `SETUP_…` code; an `OPRF_KEY_…` code if the banks disagree on the profile or the predecessor
   */
  reveal(keys: readonly unknown[]): object {
    const { bank, secrets } = this.#options;
    const proposal = this.#propose(readSetupRound('keys', keys).map((document) => document.keys));
    if (this.#revealed && !equalBytes(this.#revealed.reveal.proposal, proposalDigest(proposal)))
      setupError(
        { code: 'SETUP_OTHER_PROPOSAL', bank },
        `${bank} has already revealed its value for other keys: all banks must start again`,
      );
    this.#revealed ??= {
      proposal,
      reveal: revealShare(proposal, this.#keys, this.#suite.bls, secrets, this.#contribution),
    };
    return revealDocument(this.#revealed.reveal);
  }

  /**
   * Checks the reveals of all banks, and returns the third document to send: this bank's signature of the manifest.
   * A bank signs once, so later calls return the same document.
   * @param reveals the second document of every bank, in any order
   * @throws a `SETUP_…` code, such as `SETUP_OTHER_PROPOSAL` if a bank used other terms or keys; an `OPRF_KEY_…`
   * code that names a bank whose part of the OPRF key is invalid
   */
  sign(reveals: readonly unknown[]): object {
    if (this.#signed) return this.#signed.document;
    const { bank, secrets } = this.#options;
    const { proposal, reveal } = this.#revealed ?? tooEarly('sign', 'reveal');
    // A bank's first reveal counts, so nobody can replace this bank's own.
    const all = [reveal, ...readSetupRound('reveal', reveals).map((document) => document.reveal)];
    const body = buildManifestBody(proposal, all);
    const index = body.banks.findIndex(({ id }) => id === bank);
    const share = keySharingOf(proposal, all)?.receive(index, this.#contribution.oneTime);
    const document = signatureDocument(signManifest(body, reveal, secrets, this.#suite, share));
    // Together with the public documents, the one-time secret would reveal the share.
    this.#contribution.oneTime.fill(0);
    this.#oprfShare = share;
    this.#signed = { body, document };
    return document;
  }

  /**
   * Checks the signatures of all banks, and returns the manifest. `manifestDocument` turns it into JSON.
   * @param signatures the third document of every bank, this one included, in any order
   * @throws a `SETUP_…` code
   */
  finish(signatures: readonly unknown[]): Manifest {
    const { body } = this.#signed ?? tooEarly('finish', 'sign');
    const all = readSetupRound('signature', signatures).map((document) => document.signature);
    return assembleManifest(body, all, this.#suite);
  }

  get #predecessor() {
    const { predecessor } = this.#options;
    return predecessor ? dkgPredecessorOf(predecessor.manifest) : null;
  }

  #propose(banks: readonly SetupKeys[]): ManifestProposal {
    const { banks: expected, roles } = this.#options;
    for (const { id } of banks)
      if (!expected.includes(id))
        setupError({ code: 'SETUP_BANK_UNKNOWN', bank: id }, `${id} sent keys, but is not among "banks"`);
    const missing = expected.filter((name) => !banks.some(({ id }) => id === name));
    if (missing.length > 0)
      setupError({ code: 'SETUP_KEYS_MISSING', banks: missing }, `no keys yet from ${missing.join(', ')}`);
    const { oprf, faults } = this.#terms;
    const predecessor = this.#predecessor;
    const version = nextKeyVersion(predecessor ?? undefined, { banks, faults });
    const agreed = new Map(Object.entries(this.#options.oprfAllowances ?? {}));
    const allowances = banks.map(({ id }) => agreed.get(id));
    return proposeManifest(
      {
        ...this.#terms,
        banks,
        ...(oprf && { oprf: { allowances, version, predecessor } }),
        ...(roles && { roles: readRoles(roles, banks) }),
        ...(this.#options.emptyStart && { emptyStart: true }),
      },
      this.#suite.bls,
    );
  }
}

function tooEarly(step: string, needed: string): never {
  return setupError({ code: 'SETUP_OUT_OF_ORDER', step, needed }, `call ${needed}() before ${step}()`);
}
