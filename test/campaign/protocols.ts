/** The coverage of protocol versions, for the campaigns that draw one. */

import { PROTOCOL_VERSION } from '../../src/consortium/manifest/protocol-version.js';

/** The share of the runs that must begin under each protocol. */
export const MIN_PROTOCOL_COVERAGE = {
  'protocol 12': 0.1,
  'protocol 13': 0.05,
  'protocol 14': 0.03,
  'protocol 15': 0.3,
} as const;

/** Returns for each protocol whether a scenario begins under it. A scenario that names none has the newest. */
export const protocolCoverage = ({
  protocol = PROTOCOL_VERSION,
}: {
  readonly protocol?: number | undefined;
}) => ({
  'protocol 12': protocol === 12,
  'protocol 13': protocol === 13,
  'protocol 14': protocol === 14,
  'protocol 15': protocol === 15,
});
