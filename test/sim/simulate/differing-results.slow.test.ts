import { describe, expect, it } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { toHex } from '../../../src/crypto/encoding/bytes.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { Dataset } from '../../../src/data/records/dataset.js';
import { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { alterResults } from '../altered-results.js';

const schema = defineSchema({
  name: 'ids',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' } },
});
const dataset = Dataset.fromRecords(schema, [[1n]]);

describe('banks that compute different results', () => {
  const suite = loadBls().then(defaultSuite);

  /** Runs an epoch of four honest banks, whose roots are altered. */
  async function epoch(mask: (computation: number) => number) {
    alterResults(mask);
    const simulation = new SimulatedConsortium({
      schema,
      banks: ['a', 'b', 'c', 'd'].map((id) => ({ id, dataset })),
      faults: 1,
      adversaries: new Map(),
      network: networkPreset('synchronous', { banks: 4 }),
      suite: await suite,
      seed: 1,
    });
    const record = simulation.runEpoch();
    return { record, violations: simulation.checker.violations };
  }

  it('agree on the inputs but seal nothing if all results differ', async () => {
    const { record, violations } = await epoch((computation) => computation);
    expect(record.complete).toBe(false);
    expect(record.sealed.every((sealed) => sealed === undefined)).toBe(true);
    // The inputs are agreed all the same, and alike.
    expect(new Set(record.agreed.map((agreed) => toHex(agreed!.value))).size).toBe(1);
    expect(violations.length).toBeGreaterThan(0);
    for (const violation of violations) expect(violation).toMatch(/^termination/);
  });

  it('seal nothing if they split evenly', async () => {
    const { record } = await epoch((computation) => computation % 2);
    expect(record.sealed.every((sealed) => sealed === undefined)).toBe(true);
  });

  it('seal the result of 2f + 1 executors if a single bank differs', async () => {
    const { record, violations } = await epoch((computation) => (computation === 0 ? 1 : 0));
    expect(record.complete).toBe(true);
    expect(new Set(record.roots).size).toBe(1);
    const differing = record.sealed.filter((s) => toHex(s!.outcome!.root) !== toHex(s!.seal.root));
    expect(differing).toHaveLength(1);
    for (const violation of violations) expect(violation).not.toMatch(/^agreement/);
  });
});
