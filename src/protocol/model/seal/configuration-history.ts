import { type ChainState, genesisChain } from '../../../consortium/manifest/chain.js';
import type { Manifest } from '../../../consortium/manifest/manifest.js';
import { keepsTable } from '../../../consortium/reconfiguration/inheritance.js';
import {
  checkReconfiguration,
  type Reconfiguration,
  refuseReconfiguration,
  refuseRecovery,
} from '../../../consortium/reconfiguration/reconfiguration.js';
import {
  firstSkippedEpoch,
  MAX_RECOVERY_GAP,
  type Recovery,
} from '../../../consortium/reconfiguration/recovery.js';
import type { Suite } from '../../../consortium/signing/suite.js';
import { equalBytes, uint64 } from '../../../crypto/encoding/bytes.js';
import { hash } from '../../../crypto/hashes/hash.js';
import { extendChain, type SealedEpoch } from './sealed-epoch.js';

/**
 * Returns the chain state of the successor's first epoch. It keeps the old chain's parent, so that seals link
 * across the change. The seed and the leader schedule come from the successor's genesis seed, which was
 * unknown when the banks chose their keys. The base stays if the successor keeps the table.
 *
 * @param chain the old chain at the epoch of the reconfiguration
 */
function successorChain(chain: ChainState, inForce: Manifest, successor: Manifest): ChainState {
  const { epoch, parent } = chain;
  const { genesisSeed } = successor;
  return {
    ...genesisChain(successor),
    epoch,
    parent,
    seed: hash('epoch-seed', uint64(epoch), genesisSeed),
    base: keepsTable(inForce.body, successor.body) ? chain.base : null,
  };
}

/**
 * Verifies a consortium's seals and reconfigurations in order, each under the manifest that was in force in
 * its epoch. Afterwards, `manifest` and `chain` are the options with which a bank joins or continues.
 *
 * @category Replacing a manifest
 * @experimental
 */
export class ConfigurationHistory {
  #manifest: Manifest;
  #chain: ChainState;
  /** The parent of each recently sealed epoch. A recovery continues from one of them. */
  readonly #parents = new Map<number, Uint8Array>();
  #firstEpoch: number;

  /**
   * Starts a history at a trusted manifest.
   * @param chain the chain state to start from; by default that of epoch 0
   */
  constructor(
    genesis: Manifest,
    private readonly suite: Suite,
    chain: ChainState = genesisChain(genesis),
  ) {
    this.#manifest = genesis;
    this.#chain = chain;
    this.#firstEpoch = chain.epoch;
  }

  /** The manifest in force in the next epoch. */
  get manifest(): Manifest {
    return this.#manifest;
  }

  /** The chain state of the next epoch. */
  get chain(): ChainState {
    return this.#chain;
  }

  /**
   * Verifies and appends the next epoch.
   * @throws `SEALED_EPOCH_INVALID` if it is not the next one, or a `SEAL_…` code, leaving the history
   * unchanged
   */
  addEpoch(epoch: SealedEpoch): void {
    const chain = this.#chain;
    this.#chain = extendChain({ manifest: this.#manifest, suite: this.suite, chain }, epoch);
    this.#parents.set(chain.epoch, chain.parent);
    this.#parents.delete(chain.epoch - MAX_RECOVERY_GAP);
  }

  /**
   * Verifies a reconfiguration that starts with the next epoch, and switches to its successor.
   * @throws a `RECONFIGURATION_…` code, leaving the history unchanged
   */
  reconfigure(reconfiguration: Reconfiguration): void {
    const { epoch, successor, recovery } = reconfiguration;
    const expected = this.#chain.epoch;
    if (recovery ? epoch < expected : epoch !== expected) {
      refuseReconfiguration(
        { code: 'RECONFIGURATION_WRONG_EPOCH', epoch, expected },
        `it starts at epoch ${epoch}, but the next epoch is ${expected}`,
      );
    }
    checkReconfiguration(this.#manifest, this.#chain, reconfiguration, this.suite);
    const parent = recovery ? this.#parentAfter(recovery, epoch) : this.#chain.parent;
    this.#chain = successorChain({ ...this.#chain, epoch, parent }, this.#manifest, successor);
    this.#manifest = successor;
    this.#firstEpoch = epoch;
  }

  /**
   * Returns the parent from which a recovery continues. The history may have later seals, which the
   * confirmers had not seen.
   */
  #parentAfter(recovery: Recovery, epoch: number): Uint8Array {
    const { lastSeal } = recovery;
    const skipped = firstSkippedEpoch(recovery, this.#firstEpoch);
    const parent = skipped === this.#chain.epoch ? this.#chain.parent : this.#parents.get(skipped);
    if (!parent || (lastSeal && !equalBytes(lastSeal.next, parent))) {
      refuseRecovery(`the history does not reach the seal of epoch ${skipped - 1}, which the recovery names`);
    }
    if (epoch <= skipped) refuseRecovery(`it does not skip epoch ${skipped}, whose seal may exist`);
    return parent;
  }
}
