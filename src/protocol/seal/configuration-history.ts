import { type ChainState, genesisChain } from '../../consortium/manifest/chain.js';
import type { Manifest } from '../../consortium/manifest/manifest.js';
import { keepsTable } from '../../consortium/reconfiguration/inheritance.js';
import {
  checkReconfiguration,
  type Reconfiguration,
  refuseReconfiguration,
} from '../../consortium/reconfiguration/reconfiguration.js';
import type { Suite } from '../../consortium/signing/suite.js';
import { uint64 } from '../../crypto/encoding/bytes.js';
import { hash } from '../../crypto/hashes/hash.js';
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
 * Verifies a consortium's seals and reconfigurations in order, each under the manifest that was in force in its epoch.
 * Afterwards, `manifest` and `chain` are the options with which a bank joins or continues.
 *
 * @category Creating a consortium
 * @experimental
 */
export class ConfigurationHistory {
  #manifest: Manifest;
  #chain: ChainState;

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
   * @throws `SEALED_EPOCH_INVALID` if it is not the next one, or a `SEAL_…` code, leaving the history unchanged
   */
  addEpoch(epoch: SealedEpoch): void {
    this.#chain = extendChain({ manifest: this.#manifest, suite: this.suite, chain: this.#chain }, epoch);
  }

  /**
   * Verifies a reconfiguration that starts with the next epoch, and switches to its successor.
   * @throws a `RECONFIGURATION_…` code, leaving the history unchanged
   */
  reconfigure(reconfiguration: Reconfiguration): void {
    const { epoch } = reconfiguration;
    const expected = this.#chain.epoch;
    if (epoch !== expected)
      refuseReconfiguration(
        { code: 'RECONFIGURATION_WRONG_EPOCH', epoch, expected },
        `it starts at epoch ${epoch}, but the next epoch is ${expected}`,
      );
    checkReconfiguration(this.#manifest, reconfiguration, this.suite);
    this.#chain = successorChain(this.#chain, this.#manifest, reconfiguration.successor);
    this.#manifest = reconfiguration.successor;
  }
}
