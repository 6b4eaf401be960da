/** Observes which situations of incremental epochs really occur in a run, so that a campaign cannot pass by avoiding them. */

import { equalBytes, toHex } from '../../../src/crypto/encoding/bytes.js';
import type { Base } from '../../../src/data/base/base.js';
import type { Output, SealedOutput } from '../../../src/protocol/effects/effects.js';

/** The share of the runs with a history in which each situation must occur. */
export const MIN_BASE_COVERAGE = {
  'a changed row': 0.3,
  'a removed row': 0.3,
  'a key that returned': 0.2,
  'a suspended row': 0.3,
  'a row that is no longer suspended': 0.2,
  'a reset of the base': 0.05,
  'a fetched base': 0.1,
  'a refused part of a base': 0.005,
  'a signature after fetching the base': 0.005,
} as const;

/** A situation that a campaign must cover. */
export type BaseSituation = keyof typeof MIN_BASE_COVERAGE;

/** Collects the situations of one simulation from the outputs of its honest banks. */
export class BaseCoverage {
  readonly #removedKeys = new Set<string>();
  /** The base that each epoch started from. */
  readonly #bases = new Map<number, Base>();
  /** The pairs of bank and root (hex) of the fetched bases. */
  readonly #fetched = new Set<string>();
  readonly #observedEpochs = new Set<number>();
  #sealedLeaves = 0;

  /** @param seen receives the situations */
  constructor(private readonly seen: Set<BaseSituation>) {}

  onOutput(bank: number, output: Output): void {
    if (output.type === 'base-fetched') {
      this.seen.add('a fetched base');
      this.#fetched.add(`${bank}/${toHex(output.base.root)}`);
    }
    if (output.type === 'refused' && output.code === 'base-part-invalid')
      this.seen.add('a refused part of a base');
    if (output.type === 'reconcile-by-rules') this.#bases.set(output.epoch, output.request.common.base);
    if (output.type === 'sealed') this.#onSealed(bank, output);
  }

  #onSealed(bank: number, { epoch, seal, outcome }: SealedOutput): void {
    if (seal.executors.includes(bank) && this.#fetched.has(`${bank}/${toHex(seal.base.root)}`))
      this.seen.add('a signature after fetching the base');
    const base = this.#bases.get(epoch);
    if (!outcome || !base || this.#observedEpochs.has(epoch)) return;
    this.#observedEpochs.add(epoch);
    const isAbstaining = base.format.schema.absence === 'abstain';
    if (base.summary.leaves < this.#sealedLeaves && !isAbstaining) this.seen.add('a reset of the base');
    this.#sealedLeaves = seal.base.leaves;
    for (const { before, after } of outcome.base.differencesFrom(base)) {
      if (before && !after) {
        this.seen.add('a removed row');
        this.#removedKeys.add(toHex(before.keyDigest));
      }
      if (!after) continue;
      if (!before && this.#removedKeys.has(toHex(after.keyDigest))) this.seen.add('a key that returned');
      if (before && !equalBytes(before.bytes, after.bytes)) this.seen.add('a changed row');
      if (after.isSuspended) this.seen.add('a suspended row');
      else if (before?.isSuspended) this.seen.add('a row that is no longer suspended');
    }
  }
}
