import type { BankSecrets } from '../../crypto/keys/keys.js';
import type { Suite } from '../../protocol/signing/suite.js';
import type { Clock } from '../host/clock.js';
import type { OprfOptions } from '../oprf/types.js';
import type { StoreOptions } from '../storage/store.js';
import type { SignerService } from './service.js';

/** The options of a signer. They come from its operator, never from its host. */
export interface SignerOptions
  extends Pick<StoreOptions, 'directory' | 'manifest' | 'bank' | 'fileSystem' | 'processes'> {
  /** The bank's keys, from a keystore or a PKCS#11 token. The signer never erases them. */
  readonly secrets: BankSecrets;
  /** The cryptographic suite; `defaultSuite` by default. With a token, pass the token's suite. */
  readonly suite?: Suite;
  /**
   * The expected state of the signer's record, the file with the counter by which it detects a rollback.
   * `existing`, the default, resumes from it. `new` means that no signer of this bank has run under this
   * manifest. `lost` means that the record is missing, damaged or old: the bank then abstains from epochs
   * like one that lost its log, and no other service may run.
   */
  readonly record?: 'existing' | 'new' | 'lost';
  /**
   * A second folder, outside `directory`, that is never restored from a backup. It mirrors the record's
   * counter, so that any older copy of the record is refused. With null, only the other banks can detect a
   * rollback, and only as far as they have received this bank's messages.
   */
  readonly anchor: string | null;
  /** The OPRF settings of the epoch service, required under the `private` profile. */
  readonly oprf?: OprfOptions | undefined;
  /** The services to run; `[epochService()]` by default. */
  readonly services?: readonly SignerService[];
  /** The lifetime of a link key's endorsement in milliseconds; one day by default. */
  readonly endorsementMs?: number;
  /** The source of timers; `nodeClock` by default. */
  readonly clock?: Clock;
  /** Receives notices for the operator, each at most once in a run. */
  readonly onNotice?: (notice: SignerNotice) => void;
  /** Called once, with the cause, if the signer stops by itself. */
  readonly onFailure?: (failure: unknown) => void;
}

/** A notice from a signer to its operator. */
export type SignerNotice =
  /** Enough other banks have confirmed that the signer was not rolled back, so it starts sending. */
  | { readonly type: 'confirmed' }
  /**
   * A message that claims to be from bank `from` (−1 for an unknown bank) failed authentication: a host
   * forged it, or that bank runs no signer.
   */
  | { readonly type: 'forged'; readonly from: number }
  /** Bank `from` sent a message to a service that does not run here. */
  | { readonly type: 'unserved'; readonly from: number }
  /** Too much output was waiting for a host or for confirmation, and the oldest was dropped. */
  | { readonly type: 'overflow' };
