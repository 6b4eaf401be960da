// Runs epochs of the simulator in which banks hold records and placeholders as a test has written them down.

import type { Profile } from '../../src/consortium/manifest/parameters.js';
import { maxFaults } from '../../src/consortium/manifest/quorum.js';
import { identity } from '../../src/crypto/keys/identity.js';
import { parseSchema } from '../../src/data/definition/schema-json.js';
import { Dataset } from '../../src/data/records/dataset.js';
import type { Schema } from '../../src/data/schema/schema.js';
import type { Value } from '../../src/data/schema/value.js';
import { sortedRows } from '../../src/protocol/model/outcome/result.js';
import type { Adversary } from '../../src/sim/adversaries/adversary.js';
import { claimingPlaceholders } from '../../src/sim/datasets/placeholders.js';
import { SimulatedConsortium } from '../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../src/sim/network/presets.js';
import { loadCryptography } from '../campaign/nodes/cryptography.js';

/** The values of a record outside its key, a placeholder with this index, or null if the bank lacks the key. */
export type Holding = readonly Value[] | number | null;

/** The consortium of an attack. */
export interface PlaceholderTerms {
  /** The fields outside the key, which is the integer `id`. */
  readonly fields: Readonly<Record<string, object>>;
  readonly absence?: Schema['absence'];
  readonly profile?: Profile;
  readonly protocol?: number;
  /** The default is 1, which the banks exceed as they like. */
  readonly maxUnreadableRows?: number;
  readonly totals?: 'declared' | 'proven';
  /** The strategy of the last f banks. By default they follow the protocol with what they hold. */
  readonly adversary?: Adversary;
  /** The number of Byzantine banks, if it is not f. */
  readonly attackers?: number;
}

/** The time, in Δ, after which an epoch counts as stalled. */
const PATIENCE = 200;
const PASSIVE: Adversary = { name: 'passive', attack: (outgoing) => outgoing };

/** Returns a bank's dataset. Key k has the holding at index k. */
function datasetOf(schema: Schema, holdings: readonly Holding[]): Dataset {
  const records = holdings.flatMap((held, id) => (Array.isArray(held) ? [[BigInt(id), ...held]] : []));
  const claims = holdings.flatMap((held, id) =>
    typeof held === 'number' ? { values: [BigInt(id)], bank: held } : [],
  );
  return claimingPlaceholders(Dataset.fromRecords(schema, records), claims);
}

/**
 * Returns a function that runs epochs, and reports the last as the first bank sees it. Each epoch is given as the
 * holdings of each key, by bank.
 */
export async function createPlaceholderRunner() {
  const cryptography = await loadCryptography({ hasRealVrf: true });
  return (terms: PlaceholderTerms, ...epochs: (readonly (readonly Holding[])[])[]) => {
    const {
      absence = 'vote',
      profile = 'shared',
      maxUnreadableRows = 1,
      totals,
      adversary = PASSIVE,
    } = terms;
    const fields = { id: { type: 'integer' }, ...terms.fields };
    const schema = parseSchema({ name: 'rows', version: 1, absence, key: ['id'], fields });
    const ids = epochs[0]![0]!.map((_, bank) => `bank-${bank}`);
    const faults = maxFaults(ids.length);
    const [first, ...later] = epochs.map((keys) =>
      ids.map((_, bank) =>
        datasetOf(
          schema,
          keys.map((held) => held[bank]!),
        ),
      ),
    );
    const { suite, keysOf } = cryptography();
    const attackers = [...ids.keys()].slice(ids.length - (terms.attackers ?? faults));
    const simulation = new SimulatedConsortium({
      protocol: terms.protocol,
      schema,
      banks: ids.map((id, bank) => ({ id, dataset: first![bank]! })),
      faults,
      adversaries: new Map(attackers.map((bank) => [bank, adversary])),
      network: networkPreset('synchronous', { banks: ids.length }),
      parameters: { statistics: totals ? 'on' : 'none', ...(maxUnreadableRows > 0 && { maxUnreadableRows }) },
      proofs: totals === 'proven' ? { prover: 'stand-in' } : undefined,
      profile,
      oprf: profile === 'private' ? {} : undefined,
      // Evidence is verified with real identity keys.
      suite: { ...suite, identity },
      keys: ids.map(keysOf),
      patience: PATIENCE,
      seed: 1,
    });

    const record = [undefined, ...later].map((datasets) => simulation.runEpoch(datasets)).at(-1)!;
    const outcome = record.sealed[0]?.outcome ?? null;
    const rows = outcome ? sortedRows(outcome) : [];
    return {
      outcome,
      /** The values outside the key, by key, with undefined for an unresolved field. */
      rows: new Map(rows.map(({ values: [id, ...values] }) => [Number(id), values])),
      accused: record.evidence[0]!.map(({ accused }) => accused),
      violations: simulation.checker.violations,
    };
  };
}
