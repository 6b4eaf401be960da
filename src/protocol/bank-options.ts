import type { BankSecrets } from '../crypto/keys/keys.js';
import type { ChainState } from './config/chain.js';
import type { Manifest } from './config/manifest.js';
import type { Suite } from './signing/suite.js';

/** What a `Bank` is made of. */
export interface BankOptions {
  /** The verified manifest of its consortium. */
  readonly manifest: Manifest;
  /** This bank's place in the manifest. */
  readonly index: number;
  /** Its secret keys; their public halves stand in the manifest. */
  readonly secrets: BankSecrets;
  /** The cryptography that it runs on. */
  readonly suite: Suite;
  /** Entries of an earlier run's log, oldest first: after a restart nothing that contradicts them is signed. */
  readonly log?: readonly Uint8Array[];
  /** Where to go on after a restart; the beginning by default. */
  readonly chain?: ChainState;
  /**
   * 16 bytes from a cryptographic source, new for each life of the bank. With it the bank can tell answers to itself from
   * answers to an earlier life, and so can go on when it finds out that its log does not have all that it signed.
   */
  readonly incarnation?: Uint8Array;
  /**
   * @internal Symbols that the bank sends or requests first when it has no estimate of the difference, from 8 to the default,
   * `FIRST_SYMBOLS`. Campaigns and tests lower it, so that small datasets need further symbols.
   */
  readonly initialSymbols?: number | undefined;
}
