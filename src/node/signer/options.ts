import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Clock } from '../host/transport.js';
import type { OprfOptions } from '../oprf/types.js';
import type { StoreOptions } from '../storage/store.js';
import type { SignerService } from './service.js';

/** What a signer runs on. All of it is its operator's word, none its host's. */
export interface SignerOptions
  extends Pick<StoreOptions, 'directory' | 'manifest' | 'bank' | 'fileSystem' | 'processes'> {
  /** The bank's keys, from a keystore or a token. Never erased by the signer. */
  readonly secrets: BankSecrets;
  /** The cryptography it runs on, that of the token if there is one; `defaultSuite` by default. */
  readonly suite?: Suite;
  /**
   * `existing`, the default: it goes on. `new`: no signer of this bank has run under this manifest. `lost`: the record is gone,
   * damaged or old; the bank then abstains from epochs as one without its log does, and no other service runs.
   */
  readonly record?: 'existing' | 'new' | 'lost';
  /**
   * A second folder, outside `directory`, that is never restored from a backup: it counts along, so that every older copy of the
   * record is refused. Null for none; then other banks alone notice one, as far as they have heard this bank.
   */
  readonly anchor: string | null;
  /** For the service of epochs, where the profile is `private`. */
  readonly oprf?: OprfOptions | undefined;
  /** The machines that sign; `[epochService()]` by default. */
  readonly services?: readonly SignerService[];
  /** Milliseconds for which an endorsement of a link key holds; a day by default. */
  readonly endorsementMs?: number;
  /** What sets timers; that of Node by default. */
  readonly clock?: Clock;
  /** Hears what its operator should know, each notice once in a run. */
  readonly onNotice?: (notice: SignerNotice) => void;
  /** Hears, once, that the signer has stopped by itself, and why. */
  readonly onFailure?: (failure: unknown) => void;
}

/** What a signer tells its operator. */
export type SignerNotice =
  /** Enough other banks know of nothing later than the record: it begins to speak. */
  | { readonly type: 'confirmed' }
  /** What came in this bank's name (−1: no bank's) is not of its signer: a host forged it, or the bank runs no signer. */
  | { readonly type: 'forged'; readonly from: number }
  /** This bank speaks to a service that does not run here. */
  | { readonly type: 'unserved'; readonly from: number }
  /** Too much waited for a host or for confirmation; the oldest was dropped, as a network may. */
  | { readonly type: 'overflow' };
