import { basename, join } from 'node:path';
import * as v from 'valibot';
import { type ChainState, genesisChain } from '../../consortium/manifest/chain.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import { checkSeal } from '../../protocol/seal/check-seal.js';
import { readSeal } from '../../protocol/seal/documents.js';
import { chainAfter } from '../../protocol/seal/sealed-epoch.js';
import { existsSync } from '../../system/files.js';
import type { SignFunction } from './contract.js';
import {
  epochFolder,
  epochFolders,
  folderWithSeal,
  parseJsonAs,
  pathsIn,
  readJsonAs,
  sealsFolder,
} from './files.js';
import { createJsonFile, Ledger } from './ledger.js';
import { LineHistory } from './line-history.js';
import { observationsFolder, readObservations, sha256Hex } from './observations.js';
import { judgePromise, type PromiseVerdict, type StoredEpoch } from './promises.js';
import {
  expectSigned,
  ledgerError,
  type PromiseStatement,
  promiseShape,
  type SignedStatementText,
  signedShape,
  signStatement,
} from './statements.js';

/** The ledger of a consortium that reconciles a table. It reads sealed epochs, and judges the banks' promises by them. */
export class EpochLedger extends Ledger {
  readonly unit = 'epoch';
  readonly wording: Ledger['wording'] = {
    subject: 'Key',
    remedy: 'Promise',
    propose: 'Propose resolution',
    unusedFilters: ['approved'],
    ageUnit: 'epochs',
    whyUnlisted: 'this bank may not know their keys',
    unlisted: (count) => `, and ${count} more on keys that this bank may not know`,
  };
  readonly epochs = new Map<number, StoredEpoch>();
  readonly #promises = new Map<string, PromiseStatement & PromiseVerdict>();
  readonly #observations = new LineHistory(observationsFolder(this.options.results));
  #chain: ChainState | undefined;

  override async refresh(): Promise<this> {
    // Like the journal, the promises are listed before the epochs to which they refer.
    const promises = pathsIn(join(this.options.ledger, 'promises'), /\.json$/);
    const before = this.epoch;
    await super.refresh();
    for (const [file, { verdict }] of this.#promises)
      if (this.epoch > before && (verdict === 'pending' || verdict === 'unproven')) this.read.delete(file);
    await this.readNew(promises, (file) =>
      this.#promises.set(file, this.#judge(readJsonAs(signedShape, file))),
    );
    return this;
  }

  protected async readResults(): Promise<void> {
    try {
      await this.readNew(this.#epochFolders(), (folder) => this.#addEpoch(Number(basename(folder))));
    } finally {
      this.#observations.close();
    }
  }

  /** Lists the folders of all epochs, including those that were pruned before this ledger read them. */
  #epochFolders(): string[] {
    const { results } = this.options;
    const epochsIn = (folder: string) => epochFolders(folder).map((each) => Number(basename(each)));
    const kept = epochsIn(results);
    const [oldest = Number.POSITIVE_INFINITY] = kept;
    const pruned = oldest > this.epoch + 1 ? epochsIn(sealsFolder(results)) : [];
    return [...pruned.filter((epoch) => epoch < oldest), ...kept].map((epoch) => epochFolder(results, epoch));
  }

  #addEpoch(number: number): void {
    const findFolder = () => folderWithSeal(this.options.results, number);
    const folder = findFolder();
    const json = readJsonAs(v.looseObject({ epoch: v.number() }), join(folder, 'seal.json'));
    const { epoch } = json;
    const manifest = this.options.manifestAt(epoch);
    const seal = readSeal(json, manifest);
    if (epoch <= this.epoch) ledgerError('its seal is out of order');
    this.ownSecret();
    const observations = readObservations(folder, this.#observations);
    if (observations) {
      const { breaks, unnamed } = observations;
      this.track(manifest, seal.header, breaks);
      this.unnamed = unnamed;
    }
    const earlier = this.epochs.get(this.epoch)?.seal;
    const chain =
      earlier && equalBytes(earlier.consortiumId, seal.consortiumId) ? this.#chain! : genesisChain(manifest);
    this.epochs.set(epoch, { findFolder, manifest, seal, disclosurePenalties: chain.disclosurePenalties });
    this.#chain = chainAfter(
      { manifest, chain: { ...chain, epoch } },
      { seal },
      this.options.suite.vrf.proofToHash(seal.header.vrfProof),
    );
    this.epoch = epoch;
  }

  protected rootOf(epoch: number): string | undefined {
    const seal = this.epochs.get(epoch)?.seal;
    return seal && toHex(seal.root);
  }

  protected verifySeals() {
    const { suite } = this.options;
    let next: string | undefined;
    for (const [epoch, { manifest, seal }] of this.epochs) {
      const checked = checkSeal(manifest, seal, suite);
      if (this.epochs.has(epoch - 1) && checked.parent !== next)
        ledgerError(`epoch ${epoch} does not follow the one before`);
      next = checked.next;
    }
    return { seals: this.epochs.size, expected: this.epoch + 1 };
  }

  #judge(signed: SignedStatementText): PromiseStatement & PromiseVerdict {
    const { suite, manifestAt } = this.options;
    const statement = parseJsonAs(promiseShape, signed.text, 'the promise');
    const manifest = this.manifestOf(statement);
    expectSigned(suite, manifest.banks[manifest.indexOf(statement.bank)]?.identity, signed, statement.bank);
    if (statement.due <= statement.epoch) ledgerError(`a promise is for an epoch after ${statement.epoch}`);
    return {
      ...statement,
      ...judgePromise(statement, manifestAt(statement.epoch), this.epochs, this.epoch, suite),
    };
  }

  promises(...keys: readonly string[]) {
    return [...this.#promises.values()]
      .filter((each) => keys.length === 0 || keys.includes(each.key))
      .map(({ bank, epoch, due, verdict, why }) => ({ bank, made: epoch, due, verdict, why }))
      .sort((a, b) => a.due - b.due);
  }

  promise(id: string, due: number, sign: SignFunction): string {
    const { observation, last } = this.find(id);
    const side = observation.sides.find(({ banks }) => banks.includes(this.options.bank));
    if (last !== this.epoch || !side || side.holds === 'agreed')
      ledgerError('this bank did not differ there in the last epoch');
    const { key, own } = observation.secret;
    return this.adopt(
      signStatement({ type: 'promise', ...this.statementHeader(), key, wrong: own, due }, sign),
    );
  }

  adopt(signed: SignedStatementText): string {
    const judged = this.#judge(signed);
    const file = join(this.options.ledger, 'promises', `${sha256Hex(signed.text).slice(0, 32)}.json`);
    if (!existsSync(file)) createJsonFile(file, signed);
    this.#promises.set(file, judged);
    return file;
  }
}
