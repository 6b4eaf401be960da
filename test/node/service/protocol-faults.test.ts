import { expect, it } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { olderProtocolWarning, repairsFor } from '../../../src/node/service/protocol-faults.js';
import { consortiumOf } from '../../conformance/signing.js';

const LATEST = { type: 'integer', resolve: { latest: 'updated' } } as const;
const LIMITS = {
  latest: LATEST,
  majority: { type: 'integer' },
  'latest with abstentions': { ...LATEST, optional: true, empty: 'abstain' },
} as const;

it.each([
  [14, 'abcdef', 'latest', true],
  [14, 'abc', 'latest', true],
  [14, 'abcde', 'latest', false],
  [14, 'abcdef', 'majority', false],
  [14, 'abcdef', 'latest with abstentions', false],
  [15, 'abcdef', 'latest', false],
] as const)(
  'protocol %i of the banks %s under %s can seal an older value: %s',
  (protocol, banks, rule, can) => {
    const fields = { id: { type: 'integer' }, limit: LIMITS[rule], updated: { type: 'date' } } as const;
    const schema = defineSchema({ name: 'limits', version: 1, absence: 'vote', key: ['id'], fields });
    const { manifest } = consortiumOf('limits', banks, { protocol, schema });
    expect(repairsFor(manifest)).toEqual(can ? [expect.stringContaining('`latest`')] : []);
    expect(olderProtocolWarning(manifest)).toEqual(can ? expect.stringContaining('protocol 15') : null);
  },
);
