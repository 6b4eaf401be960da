/** Keeps new consortia off the older protocols, which have known faults. */

import { PROTOCOL_VERSION } from '../../consortium/manifest/protocol-version.js';
import { throwUsageError } from '../../system/errors.js';

/**
 * Checks the protocol of a first manifest that this bank has yet to sign.
 * @throws `USAGE_INVALID`
 */
export function expectNewestProtocol(protocol: number): void {
  if (protocol === PROTOCOL_VERSION) return;
  throwUsageError(
    [
      `the term "protocol" is ${protocol}, but this release creates a consortium only with protocol ${PROTOCOL_VERSION}.`,
      'Leave the term out, and install this release at all banks',
    ].join(' '),
  );
}
