/**
 * Keeps a node's seals and succession files one chain. Retired keys can replace the seal in such a file, and
 * sign its reconfiguration again if that covers the seal. They can also give a bank that has missed a change
 * a whole other chain. docs/explanation/security.md, "Retired keys", has the argument.
 */

import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { parentOf } from '../../consortium/manifest/chain.js';
import { keepsTable } from '../../consortium/reconfiguration/inheritance.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { equalBytes, toHex } from '../../crypto/encoding/bytes.js';
import type { BaseSummary } from '../../data/base/base.js';
import { unlessRefused } from '../../errors/error.js';
import type { BarrierStatus } from '../../protocol/bank/barrier/status.js';
import type { Output } from '../../protocol/effects/effects.js';
import { readSeal } from '../../protocol/model/seal/documents.js';
import {
  configurationAt,
  configurationsUpTo,
  endOfLinkedSeals,
  readReconfiguration,
} from '../../protocol/model/seal/reconfiguration-document.js';
import type { Seal } from '../../protocol/model/seal/seal.js';
import { baseAfter } from '../../protocol/model/seal/sealed-epoch.js';
import { vouchedPartOf } from '../../protocol/model/seal/vouched-seal.js';
import { throwInputError } from '../../system/errors.js';
import { readJson } from '../../system/input.js';
import { keptSeals, type ResultWriter } from '../results/index.js';
import type { NodeConfig } from '../service/config.js';
import { type ConsortiumConfiguration, reconfigurationFile } from '../service/reconfiguration.js';
import { ownSealAt } from './fetching/own-seals.js';

/** The codes with which a bank refuses a seal or a draft that does not fit its chain. */
const OTHER_CHAIN_CODES: readonly string[] = ['seal-page-invalid', 'SEALED_EPOCH_INVALID', 'wrong-chain'];

/** A change of manifest whose file has a seal. */
interface Change {
  readonly previous: ConsortiumConfiguration;
  readonly successor: ConsortiumConfiguration;
  /** The epoch of that seal. A recovery names one from before the epochs that it skips. */
  readonly epoch: number;
}

const nextOf = ({ header, commit, root }: Seal): Uint8Array => parentOf(header.epoch, commit.value, root);

const summaryOf = (base: BaseSummary | null) => base && [toHex(base.root), base.leaves, base.rows];

/**
 * Returns whether a peer runs the successor in an epoch that the change leaves to its predecessor. A peer that
 * abstains may be misled itself, and one in a still earlier epoch may have missed a return to this manifest.
 */
const runsEarlier = ({ epoch, losses }: BarrierStatus, { previous, successor }: Change): boolean =>
  !losses?.log && epoch > previous.chain.epoch && epoch < successor.chain.epoch;

/** Checks the seals and succession files of one session. Each failed check throws `INPUT_UNREADABLE`. */
export class ChainGuard {
  readonly #changes: readonly Change[];
  /** The change to the manifest in force, as long as no honest bank has vouched for the seal in its file. */
  #doubted: Change | null = null;
  /**
   * That change, as long as the bank has no seal of the manifest's first epoch. Only such a seal shows a restored
   * bank that the file is true, because its own earlier seals may be from the same thief.
   */
  #unconfirmed: Change | null = null;
  /** That change, if the seal of the manifest's first epoch has another parent than its file. */
  #refuted: Change | null = null;
  /** The peers whose seals or drafts have not fitted the chain since then. */
  readonly #dissenters = new Set<number>();

  constructor(
    private readonly consortium: ConsortiumConfiguration,
    private readonly config: Pick<NodeConfig, 'bank' | 'results' | 'successors'>,
    private readonly results: ResultWriter,
    private readonly suite: Suite,
  ) {
    this.#changes = configurationsUpTo(consortium).flatMap((successor) => {
      const { previous } = successor;
      const epoch = endOfLinkedSeals(successor) - 1;
      return previous && epoch >= previous.chain.epoch ? { previous, successor, epoch } : [];
    });
  }

  /**
   * Whether the bank must stay out of the epoch, until its peers have vouched for the table on which that
   * builds. Claims against a false table would be votes that the bank never cast. A bank that has just joined,
   * or that runs protocol 12, cannot ask for the seal, and so does not wait.
   */
  get awaitsWitnesses(): boolean {
    if (!this.#doubted) return false;
    const { manifest: before } = this.#doubted.previous;
    const { manifest } = this.consortium;
    const staying = manifest.banks.flatMap(({ id }) => (before.indexOf(id) >= 0 ? id : []));
    const mayAsk = manifest.rules.fetchesResults && staying.includes(this.config.bank) && staying.length > 1;
    return mayAsk && keepsTable(before.body, manifest.body);
  }

  /**
   * Checks the node's folders and succession files when a session opens.
   * @param epoch the bank's first unsealed epoch
   * @returns the seals in those files that the bank has missed, as far as they are vouched
   */
  open(epoch: number): Seal[] {
    this.#expectOneChain();
    const shown = this.#changes.filter((change) => this.#isMissed(change)).map((each) => this.#sealOf(each));
    for (const seal of shown) this.#expectParentOf(seal, this.#fileAfter(seal.header.epoch));

    const last = this.#changes.at(-1);
    // A recovery signs the hash of its seal, and keeps no table.
    const ordinary = last?.successor.link?.recovery ? undefined : last;
    if (ordinary?.successor.chain.epoch === epoch) {
      const isVouched = this.#ownSealAt(ordinary.epoch) ?? this.#vouchedPartOf(this.#sealOf(ordinary));
      this.#doubted = isVouched ? null : ordinary;
    }
    if (ordinary?.successor === this.consortium && !this.#ownSealAt(this.consortium.chain.epoch)) {
      this.#unconfirmed = ordinary;
    }
    return shown.flatMap((seal) => this.#vouchedPartOf(seal) ?? []);
  }

  /** Checks a page of vouched seals, which lead to the next seal or succession file, before it is stored. */
  onPage(seals: readonly Seal[]): void {
    const source = 'the seals that the other banks have sent';
    this.#expectParentOf(seals.at(-1)!, source);
    const change = this.#changes.find(({ epoch }) => epoch === seals[0]!.header.epoch);
    if (change) this.#expectLastSealOf(change, seals[0]!, null);
    if (change === this.#doubted) this.#doubted = null;
    if (seals.at(-1)!.header.epoch === this.consortium.chain.epoch) this.#unconfirmed = null;
  }

  /** Takes an output of the bank. */
  onOutput(event: Output): void {
    if (event.type === 'sealed' || event.type === 'skipped') this.#doubted = null;
    if (event.type === 'sealed') this.#onSeal(event.seal);
    if (event.type === 'refused' && OTHER_CHAIN_CODES.includes(event.code)) this.#dissenters.add(event.from);
  }

  /**
   * Checks that no honest peer has another chain than the last succession file, if that is in doubt.
   * @param statuses the latest status of each bank
   * @param hasLostLog whether the bank's log under this manifest replaces a lost one
   */
  expectNoDissent(statuses: ReadonlyMap<number, BarrierStatus>, hasLostLog: boolean): void {
    if (this.#refuted) this.#throwFalseChain(this.#refuted);
    const change = this.#doubted ?? (hasLostLog ? this.#unconfirmed : null);
    if (!change) return;
    const early = [...statuses].flatMap(([bank, status]) => (runsEarlier(status, change) ? bank : []));
    if (new Set([...this.#dissenters, ...early]).size <= this.consortium.manifest.faults) return;
    if (hasLostLog || early.length > 0) this.#throwFalseChain(change);
    this.#throwFalseFile(change);
  }

  /** Takes a seal of the bank. One that it has assembled from the others' votes may have any parent. */
  #onSeal({ header }: Seal): void {
    const { chain } = this.consortium;
    if (header.epoch !== chain.epoch) return;
    if (!equalBytes(header.parent, chain.parent)) this.#refuted = this.#unconfirmed;
    this.#unconfirmed = null;
  }

  /** Returns whether the bank was a member in the epoch of a change's seal, and has yet to store that seal. */
  #isMissed({ previous, epoch }: Change): boolean {
    const { config, results } = this;
    if (previous.manifest.indexOf(config.bank) < 0) return false;
    if (epoch < results.progress.published || results.pending.includes(epoch)) return false;
    // A seal from before the bank's first result would begin the results with a gap, as at a former member
    // that rejoins. A bank without results begins at the manifest in force, unless epoch 0 is the only earlier
    // one.
    const { epoch: firstInForce } = this.consortium.chain;
    const [firstResult = firstInForce > 1 ? firstInForce : 0] =
      unlessRefused(() => keptSeals.epochs(config.results)) ?? [];
    return epoch >= firstResult;
  }

  /** Checks the node's own seals on both sides of each change of manifest. */
  #expectOneChain(): void {
    for (const configuration of configurationsUpTo(this.consortium).slice(1)) {
      this.#expectFirstSealOf(configuration);
    }
    for (const change of this.#changes) {
      const own = this.#ownSealAt(change.epoch);
      if (own) this.#expectLastSealOf(change, own, this.#folderOf(change.epoch));
    }
  }

  /** Checks the node's first seal from a manifest's first epoch on. */
  #expectFirstSealOf({ chain, previous }: ConsortiumConfiguration): void {
    const { index, pruner } = this.results;
    const firstFrom = (each: typeof index) => unlessRefused(() => each.firstFrom(chain.epoch)) ?? [];
    const epoch = Math.min(...[index, pruner.sealIndex].flatMap(firstFrom));
    if (!Number.isFinite(epoch)) return;

    const folder = this.#folderOf(epoch);
    const own = this.#ownSealAt(epoch);
    if (own && epoch === chain.epoch && !equalBytes(own.header.parent, chain.parent)) {
      throwBrokenChain(reconfigurationFile(this.config.successors, epoch), folder);
    }
    if (!own && ownSealAt(previous!, this.config.results, this.results, epoch)) {
      this.#throwSealedTooLate(epoch, chain.epoch);
    }
  }

  /**
   * Checks that a change of manifest continues from this seal.
   * @param folder the folder of the seal, or null if peers have vouched for it
   */
  #expectLastSealOf(change: Change, seal: Seal, folder: string | null): void {
    const { previous, successor } = change;
    const { manifest, chain } = successor;
    const inheritsBase = successor === this.consortium && keepsTable(previous.manifest.body, manifest.body);
    const base = inheritsBase ? baseAfter(previous.manifest, seal) : chain.base;
    const hasSameBase = isDeepStrictEqual(summaryOf(base), summaryOf(chain.base));
    if (hasSameBase && equalBytes(nextOf(seal), chain.parent)) return;
    if (folder === null) this.#throwFalseFile(change);
    throwBrokenChain(folder, this.#fileAfter(change.epoch));
  }

  /**
   * Checks that a seal follows what the node has before it: its own seal, or the change of manifest.
   * @param source the seal's origin, for the message
   */
  #expectParentOf({ header: { epoch, parent } }: Seal, source: string): void {
    const { chain } = configurationAt(this.consortium, epoch);
    if (epoch === chain.epoch) {
      // Nothing before epoch 0 can be false. A false seal of it contradicts the one after it.
      if (epoch === 0 || equalBytes(parent, chain.parent)) return;
      throwBrokenChain(reconfigurationFile(this.config.successors, epoch), source);
    }
    const own = this.#ownSealAt(epoch - 1);
    if (own && !equalBytes(nextOf(own), parent)) throwBrokenChain(this.#folderOf(epoch - 1), source);
  }

  #throwFalseFile({ epoch }: Change): never {
    const sentences = [
      `the other banks have another seal of epoch ${epoch} than this file, so retired keys have signed the one in it.`,
      'Replace the file by that of another bank, and start the node again',
    ];
    throwInputError(this.#fileAfter(epoch), sentences.join(' '));
  }

  /** Stops at a false file that another cannot simply replace, because it may end a whole false chain. */
  #throwFalseChain({ epoch }: Change): never {
    const sentences = [
      'the other banks do not continue from this file, so retired keys have signed it, and perhaps the latest results too.',
      'Tell whoever has read those. Then restore your backup into an empty folder,',
      'and copy successors/*.succession.json from a bank that has lost nothing before you start the node.',
      'See "If a restore goes wrong" in docs/guides/rare-faults.md',
    ];
    throwInputError(this.#fileAfter(epoch), sentences.join(' '));
  }

  /** Stops at a seal of a manifest that had been replaced, and lets the true results be written later. */
  #throwSealedTooLate(epoch: number, replacedAt: number): never {
    const { progress } = this.results;
    progress.published = Math.min(progress.published, epoch);
    this.results.save();
    const sentences = [
      `it was sealed under a manifest that ${reconfigurationFile(this.config.successors, replacedAt)} has replaced by then, so retired keys have forged it.`,
      'Tell whoever has read its table. Then move this folder and all later ones away, and start the node again',
    ];
    throwInputError(this.#folderOf(epoch), sentences.join(' '));
  }

  #sealOf({ previous, successor }: Change): Seal {
    const document = readJson(reconfigurationFile(this.config.successors, successor.chain.epoch));
    return readSeal(readReconfiguration(document, this.suite).seal, previous.manifest);
  }

  #vouchedPartOf(seal: Seal): Seal | null {
    const { manifest } = configurationAt(this.consortium, seal.header.epoch);
    return vouchedPartOf(manifest, seal, this.consortium.manifest);
  }

  #ownSealAt(epoch: number): Seal | null {
    return ownSealAt(this.consortium, this.config.results, this.results, epoch);
  }

  #folderOf(epoch: number): string {
    return dirname(keptSeals.fileOf(this.config.results, epoch));
  }

  /** Returns the file of the first change of manifest after an epoch. */
  #fileAfter(epoch: number): string {
    const { chain } = configurationsUpTo(this.consortium).find(({ chain }) => chain.epoch > epoch)!;
    return reconfigurationFile(this.config.successors, chain.epoch);
  }
}

/** @param other the folder, file or other source of the seal that contradicts the one at `path` */
function throwBrokenChain(path: string, other: string): never {
  const sentences = [
    `its seal forms no chain with ${other}, so retired keys have signed one of the two.`,
    'Compare them with the copies of more than a third of the banks. Replace a succession file that differs.',
    'If a folder’s seal differs, its table is forged: tell whoever has read it, and move the folder away.',
    'Then start the node again',
  ];
  throwInputError(path, sentences.join(' '));
}
