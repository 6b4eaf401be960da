import type { BankSecrets } from '../crypto/keys/keys.js';
import type { ChainState } from './config/chain.js';
import type { Manifest } from './config/manifest.js';
import type { Suite } from './signing/suite.js';

/** The arguments of the `Bank` constructor. */
export interface BankOptions {
  /** The verified manifest of the consortium. */
  readonly manifest: Manifest;
  /** This bank's index in the manifest. */
  readonly index: number;
  /** The bank's secret keys. The manifest lists the matching public keys. */
  readonly secrets: BankSecrets;
  /** The cryptographic backends. */
  readonly suite: Suite;
  /**
   * The write-ahead log of an earlier run, oldest entry first. The bank signs nothing that contradicts it.
   */
  readonly log?: readonly Uint8Array[];
  /** The chain state to resume from after a restart. Defaults to the state of epoch 0. */
  readonly chain?: ChainState;
  /**
   * A nonce of 16 bytes from a cryptographic source, new at every start. It lets the bank tell fresh history
   * responses from replayed ones, which it needs in order to recover when its log turns out to lack something
   * that it signed.
   */
  readonly incarnation?: Uint8Array;
  /**
   * @internal The number of symbols that the bank sends or requests first when it has no estimate of the
   * difference, from 8 to the default, `FIRST_SYMBOLS`. Campaigns and tests lower it, so that small datasets
   * need further symbols.
   */
  readonly initialSymbols?: number | undefined;
}
