import { basename, join } from 'node:path';
import * as v from 'valibot';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { toHex } from '../../crypto/encoding/bytes.js';
import { checkSeal } from '../../protocol/seal/check-seal.js';
import { readSeal } from '../../protocol/seal/documents.js';
import type { Seal } from '../../protocol/seal/seal.js';
import { resultRootOf } from '../../protocol/seal/seal.js';
import { epochFolder, epochsIn, folderWithSeal, readJsonAs, sealsFolder } from './files.js';
import { Ledger } from './ledger.js';
import { LineHistory } from './line-history.js';
import { observationsFolder, readObservations } from './observations.js';
import { ledgerError } from './statements.js';

/** The ledger of a consortium that reconciles a table. It reads sealed epochs. */
export class EpochLedger extends Ledger<Manifest> {
  readonly unit = 'epoch';
  readonly wording: Ledger['wording'] = {
    subject: 'Key',
    propose: 'Propose resolution',
    ageUnit: 'epochs',
    whyUnlisted: 'this bank may not know their keys',
    unlisted: (count) => `, and ${count} more on keys that this bank may not know`,
  };
  readonly #epochs = new Map<number, { readonly manifest: Manifest; readonly seal: Seal }>();
  readonly #observations = new LineHistory(observationsFolder(this.options.results));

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
    const kept = epochsIn(results);
    const [oldest = Number.POSITIVE_INFINITY] = kept;
    const pruned = oldest > this.epoch + 1 ? epochsIn(sealsFolder(results)) : [];
    return [...pruned.filter((epoch) => epoch < oldest), ...kept].map((epoch) => epochFolder(results, epoch));
  }

  #addEpoch(number: number): void {
    const folder = folderWithSeal(this.options.results, number);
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
    this.#epochs.set(epoch, { manifest, seal });
    this.epoch = epoch;
  }

  protected rootOf(epoch: number): string | undefined {
    const seal = this.#epochs.get(epoch)?.seal;
    return seal && toHex(resultRootOf(seal));
  }

  protected verifySeals() {
    const { suite, isSkipped = () => false } = this.options;
    const parents = new Map<number, string>();
    for (const [epoch, { manifest, seal }] of this.#epochs) {
      const { parent, next } = checkSeal(manifest, seal, suite);
      if (parents.has(epoch) && parents.get(epoch) !== parent)
        ledgerError(`epoch ${epoch} does not follow the one before`);
      if (isSkipped(epoch)) continue;
      // The first seal after a recovery follows this one too. Retired keys could otherwise replace all seals before the gap.
      let resumed = epoch + 1;
      while (resumed <= this.epoch && isSkipped(resumed)) resumed++;
      parents.set(epoch + 1, next);
      parents.set(resumed, next);
    }
    let expected = 0;
    for (let epoch = 0; epoch <= this.epoch; epoch++)
      if (this.#epochs.has(epoch) || !isSkipped(epoch)) expected++;
    return { seals: this.#epochs.size, expected };
  }
}
