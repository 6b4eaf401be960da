import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { memoryBases } from '../../../src/data/base/base-store.js';
import { type Claims, changesAgainstBase } from '../../../src/data/base/claims.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { createConsortium, drawKeys } from '../../../src/virtual/consortium.js';
import { Random } from '../../../src/virtual/random.js';

export const suite = defaultSuite(await loadBls(), await loadRistretto());
const ids = ['a', 'b', 'c', 'd'];
const fields = { k: { type: 'integer' }, v: { type: 'integer' } } as const;
const schema = defineSchema({ name: 'x', version: 1, absence: 'abstain', key: ['k'], fields });

/** The terms of a private consortium of four banks, whose buckets hold 20 tokens. */
export const TERMS = { schema, oprf: { allowances: [5, 5, 5, 5] } };

export const FOUNDED = createConsortium({
  ...TERMS,
  name: 'x',
  ids,
  faults: 1,
  suite,
  keys: ids.map((id) => drawKeys(suite.bls, new Random(id))),
  random: new Random(1),
  parameters: { statistics: 'none', delta: 1000 },
});

/** It costs 2 × size + 1 evaluations at first, and size + 1 with another value. */
export const datasetOf = (size: number, value = 0n): Dataset =>
  Dataset.fromRecords(
    schema,
    Array.from({ length: size }, (_, k) => [BigInt(k), value]),
  );

/** Returns a dataset as claims against the empty base. */
export const wholeClaims = (dataset: Dataset): Claims =>
  changesAgainstBase(memoryBases({ schema: dataset.schema, oprf: {} }).empty, dataset);
