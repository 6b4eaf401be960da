import { genesisChain } from '../../../src/consortium/manifest/chain.js';
import { maxFaults } from '../../../src/consortium/manifest/quorum.js';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import type { Bls } from '../../../src/crypto/bls/bls.js';
import { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { resolveAdversary } from '../../../src/sim/adversaries/adversaries.js';
import { generate, PAYMENTS } from '../../../src/sim/datasets/generate.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import { type BankKeys, createConsortium, keysFrom } from '../../../src/virtual/consortium.js';
import { memoisedSuite } from '../../../src/virtual/memoised-suite.js';
import { Random } from '../../../src/virtual/random.js';
import { recordEngine } from './record-engine.js';
import { recordEpoch, recordNaive } from './record-epoch.js';
import type { RecordedTrace } from './recorded-trace.js';
import type { Scenario } from './scenario.js';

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

/**
 * Runs Concordat, naive broadcast, PBFT and Raft lazily, and yields a recorded trace of each. The same
 * scenario gives the same traces.
 * @param scenario a scenario that `readScenario` has validated
 */
export function* play(
  scenario: Scenario,
  bls: Bls,
  onProgress: (text: string) => void = () => {},
): Generator<RecordedTrace> {
  const { banks, records, seed, strategy, second, profile, statistics } = scenario;
  const all = Array.from({ length: banks }, (_, bank) => bank);
  const keys = all.map((bank) => {
    onProgress(`making the keys of bank ${bank + 1}`);
    return keysOf(bls, bank);
  });
  const faults = maxFaults(banks);
  const random = new Random(seed);
  const suite = defaultSuite(bls);
  const network = networkPreset(scenario.network, { banks, latencyMs: scenario.latency });
  const setup = {
    name: 'Playground',
    ids: all.map((bank) => `bank-${bank + 1}`),
    faults,
    schema: PAYMENTS,
    suite,
    random,
    keys,
  };
  const consortium = createConsortium({
    ...setup,
    profile,
    parameters: { delta: network.deltaMs, statistics },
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
  const data = generate({
    banks,
    faults,
    records,
    divergence: scenario.errors / 100,
    disputed: scenario.disputes / 100,
    random,
    honest,
  });
  const prepared = { consortium, suite, network, adversaries, honest, data, seed };
  const { trace, record } = recordEpoch(prepared, (count) => onProgress(`Concordat, message ${count}`));
  yield trace;
  onProgress('naive broadcast');
  yield recordNaive(prepared, record);
  // The engines have a network of their own, and the default Δ.
  const ordering = createConsortium(setup);
  const memoised = memoisedSuite(suite);
  for (const engine of ['pbft', 'raft'] as const)
    yield recordEngine(engine, scenario, ordering, memoised, (count) =>
      onProgress(`PBFT and Raft, message ${count}`),
    );
}
