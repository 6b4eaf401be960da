/** Keeps new consortia off the older protocols, which have known faults. */

import { PROTOCOL_VERSION } from '../../consortium/manifest/protocol-version.js';
import { throwUsageError } from '../../system/errors.js';

/** The protocols with which a consortium can be created. Only tests add an older one. */
export const FIRST_PROTOCOLS = new Set([PROTOCOL_VERSION]);

/**
 * Checks the protocol of a first manifest for which this bank has yet to reveal its share.
 * @throws `USAGE_INVALID`
 */
export function expectNewestProtocol(protocol: number): void {
  if (FIRST_PROTOCOLS.has(protocol)) return;
  throwUsageError(
    [
      `the term "protocol" is ${protocol}, but this release creates a consortium only with protocol ${PROTOCOL_VERSION}.`,
      'Leave the term out, and install this release at all banks',
    ].join(' '),
  );
}
