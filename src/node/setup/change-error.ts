/** The errors with which a change of manifest is refused or ends, for commands and programs alike. */

import { ConcordatError } from '../../errors/error.js';
import type { Wording } from './wording.js';

/** The reasons why a change does not begin, or ends without coming into force. */
export type ChangeError =
  /** The bank consents to another change, which has not come into force yet. */
  | { readonly code: 'CHANGE_PENDING' }
  /** The bank has withdrawn from the change, before or after it consented, or a restore has suspended its consent. */
  | { readonly code: 'CHANGE_WITHDRAWN' }
  /**
   * The attempt can no longer make this change, because another manifest or other next keys have taken its
   * place.
   */
  | { readonly code: 'CHANGE_SUPERSEDED' };

/** Returns a {@link ChangeError} whose message consists of these sentences. */
export const changeError = (code: ChangeError['code'], ...sentences: string[]): ConcordatError<ChangeError> =>
  new ConcordatError<ChangeError>({ code }, sentences.join('. '));

/**
 * Returns the refusal of a change while the bank consents to another.
 * @param consent the file with that consent
 */
export const pendingError = (consent: string, { withdraw }: Wording): ConcordatError<ChangeError> =>
  changeError(
    'CHANGE_PENDING',
    'this bank consents to another change, which is not in force yet',
    `Let that come into force, or ${withdraw(consent)} to withdraw from it`,
    'Then repeat this step',
  );

/** Returns the error for a change from which the bank has withdrawn. */
export const withdrawnError = ({ consentAgain }: Wording): ConcordatError<ChangeError> =>
  changeError(
    'CHANGE_WITHDRAWN',
    'this bank has withdrawn from the change, or a restore has suspended its consent',
    `To consent after all, ${consentAgain}`,
  );

/** Returns the error for a program's rotation whose next keys are not, or no longer, its own. */
export const replacedKeysError = (
  fact = 'the keys of this attempt are gone, because another attempt or another manifest has taken its place',
): ConcordatError<ChangeError> =>
  changeError('CHANGE_SUPERSEDED', fact, 'To rotate the keys, all banks must use a new attempt');

/** Returns the error for a change in whose place another one has come into force. */
export const supersededError = ({ changeAgain }: Wording): ConcordatError<ChangeError> =>
  changeError(
    'CHANGE_SUPERSEDED',
    'this attempt has ended with a manifest that came from other options or from another attempt',
    `If you still want this change, all banks must make it again, ${changeAgain}`,
  );
