import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { defaultSuite, type Suite } from '../../../src/consortium/signing/suite.js';
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { ownerField } from '../../../src/data/schema/field.js';
import { resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import type { Adversary } from '../../../src/sim/adversaries/adversary.js';
import { type GeneratedDatasets, generate, PAYMENTS } from '../../../src/sim/datasets/generate.js';
import { oneCodeEach } from '../../../src/sim/datasets/owned-payments.js';
import type { SimulatedConsortiumOptions } from '../../../src/sim/hosts/consortium-options.js';
import { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import {
  type BankKeys,
  type Consortium,
  createConsortium,
  keysFrom,
} from '../../../src/virtual/consortium.js';
import { memoisedSuite } from '../../../src/virtual/memoised-suite.js';
import type { NetworkModel } from '../../../src/virtual/network.js';
import { Random } from '../../../src/virtual/random.js';
import type { Scenario } from './scenario.js';

/** The consortium, network and data that were built from a scenario. */
export interface PreparedScenario {
  readonly consortium: Consortium;
  /** Creates the consortium of PBFT and Raft, which have a network of their own, and the default Δ. */
  readonly createOrderingConsortium: () => Consortium;
  readonly suite: Suite;
  readonly network: NetworkModel;
  readonly adversaries: ReadonlyMap<number, Adversary>;
  readonly honest: readonly number[];
  readonly data: GeneratedDatasets;
  readonly seed: number;
}

/** The keys of each bank. They are the same in every run, so they are generated once. */
const KEYS: BankKeys[] = [];

/**
 * Returns real keys from seeded random secrets. Deriving the secrets from mnemonics would take longer than an
 * epoch.
 */
function keysOf(bls: Bls, bank: number): BankKeys {
  const random = new Random(`playground/${bank}`);
  // A first byte of zero keeps the secret below the order of the BLS group.
  const secret = (): Uint8Array => random.bytes(32).fill(0, 0, 1);
  KEYS[bank] ??= keysFrom(
    bls,
    new BankSecrets({ bls: secret(), identity: secret(), vrf: secret(), x25519: secret(), vault: secret() }),
  );
  return KEYS[bank];
}

/** Returns the size and the errors of a scenario's data, as the generator takes them. */
export const dataOptionsOf = ({ banks, records, errors, disputes }: Scenario) => ({
  banks,
  faults: maxFaults(banks),
  records,
  divergence: errors / 100,
  disputed: disputes / 100,
});

/**
 * Builds the consortium, the network and the data of a scenario that `readScenario` has validated.
 * @param given the data, if it is not the scenario's first day. If it has owners, each bank has one code.
 */
export function prepare(
  scenario: Scenario,
  bls: Bls,
  onProgress: (text: string) => void,
  given?: GeneratedDatasets,
): PreparedScenario {
  const { banks, seed, strategy, second, profile, statistics } = scenario;
  const all = Array.from({ length: banks }, (_, bank) => bank);
  const keys = all.map((bank) => {
    onProgress(`making the keys of bank ${bank + 1}`);
    return keysOf(bls, bank);
  });
  const faults = maxFaults(banks);
  const random = new Random(seed);
  // The honest run repeats the verifications of the attacked one.
  const suite = memoisedSuite(defaultSuite(bls));
  const network = networkPreset(scenario.network, { banks, latencyMs: scenario.latency });
  const setup = {
    name: 'Playground',
    ids: all.map((bank) => `bank-${bank + 1}`),
    faults,
    schema: given?.schema ?? PAYMENTS,
    suite,
    random,
    keys,
  };
  const consortium = createConsortium({
    ...setup,
    profile,
    parameters: {
      delta: network.deltaMs,
      statistics,
      ...(ownerField(setup.schema) >= 0 && { owners: oneCodeEach(setup.ids) }),
    },
  });
  const { schedule } = genesisChain(consortium.manifest);
  const byzantine = (scenario.lead === 'first' ? schedule : schedule.toReversed()).slice(
    0,
    scenario.byzantine,
  );
  const adversaries = new Map(
    byzantine.map((bank, i) => [
      bank,
      resolveAdversary(i % 2 === 1 && second !== 'same' ? second : strategy),
    ]),
  );
  const honest = all.filter((bank) => !adversaries.has(bank));
  const data = given ?? generate({ ...dataOptionsOf(scenario), random, honest });
  const createOrderingConsortium = (): Consortium => createConsortium(setup);
  return { consortium, createOrderingConsortium, suite, network, adversaries, honest, data, seed };
}

/** Returns a new simulation of a scenario, which has not sent anything yet. */
export function simulationOf(
  { consortium, suite, network, adversaries, data, seed }: PreparedScenario,
  observers: Pick<SimulatedConsortiumOptions, 'onSend' | 'onTrace' | 'onOutput'>,
): SimulatedConsortium {
  const { manifest } = consortium;
  return new SimulatedConsortium({
    consortium,
    suite,
    network,
    adversaries,
    seed,
    startBarrier: true,
    schema: data.schema,
    faults: manifest.faults,
    banks: manifest.banks.map(({ id }, bank) => ({ id, dataset: data.datasets[bank]! })),
    ...observers,
  });
}
