import type { Bls } from '../../../src/crypto/bls/bls.js';
import { BankSecrets } from '../../../src/crypto/keys/keys.js';
import { genesisChain } from '../../../src/protocol/config/chain.js';
import { maxFaults } from '../../../src/protocol/config/quorum.js';
import { type BankKeys, createConsortium, keysFrom } from '../../../src/protocol/local/consortium.js';
import { memoisedSuite } from '../../../src/protocol/local/memoised-suite.js';
import { Random } from '../../../src/protocol/local/random.js';
import { defaultSuite } from '../../../src/protocol/signing/default-suite.js';
import { adversaryNamed } from '../../../src/sim/adversaries/adversaries.js';
import { generate, PAYMENTS } from '../../../src/sim/datasets/generate.js';
import { networkPreset } from '../../../src/sim/network/presets.js';
import type { Film } from './film.js';
import { filmEngine } from './ordering.js';
import { filmEpoch, filmNaive } from './reconciling.js';
import type { Scenario } from './scenario.js';

/** Of each bank, the same in every run, and made once. */
const KEYS: BankKeys[] = [];

/** Real keys, of secrets that are drawn as they are: deriving them from mnemonics takes longer than an epoch. */
function keysOf(bls: Bls, bank: number): BankKeys {
  const random = new Random(`playground/${bank}`);
  // With a first byte of zero it is below the order of the BLS group.
  const secret = (): Uint8Array => random.bytes(32).fill(0, 0, 1);
  KEYS[bank] ??= keysFrom(
    bls,
    new BankSecrets({ bls: secret(), identity: secret(), vrf: secret(), x25519: secret(), vault: secret() }),
  );
  return KEYS[bank];
}

/**
 * Runs Concordat, naive broadcast, PBFT and Raft, each when its film is asked for. The same scenario gives the same films.
 * @param scenario as `readScenario` gives it
 */
export function* play(
  scenario: Scenario,
  bls: Bls,
  onProgress: (text: string) => void = () => {},
): Generator<Film> {
  const { banks, liars, records, seed, strategy, second, statistics } = scenario;
  const all = Array.from({ length: banks }, (_, bank) => bank);
  const keys = all.map((bank) => {
    onProgress(`making the keys of bank ${bank + 1}`);
    return keysOf(bls, bank);
  });
  const [faults, random, suite] = [maxFaults(banks), new Random(seed), defaultSuite(bls)];
  const network = networkPreset(scenario.network, { banks, latencyMs: scenario.latency });
  const founding = {
    name: 'Playground',
    ids: all.map((bank) => `bank-${bank + 1}`),
    faults,
    schema: PAYMENTS,
    suite,
    random,
    keys,
  };
  const consortium = createConsortium({ ...founding, parameters: { delta: network.deltaMs, statistics } });
  const { schedule } = genesisChain(consortium.manifest);
  const lying = (scenario.lead === 'first' ? schedule : schedule.toReversed()).slice(0, liars);
  const adversaries = new Map(
    lying.map((bank, i) => [bank, adversaryNamed(i % 2 === 1 && second !== 'same' ? second : strategy)]),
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
  const setting = { consortium, suite, network, adversaries, honest, data, seed };
  const { film, record } = filmEpoch(setting, (count) => onProgress(`Concordat, message ${count}`));
  yield film;
  onProgress('naive broadcast');
  yield filmNaive(setting, record);
  // The engines have a network of their own, and the default Δ.
  const ordering = createConsortium(founding);
  const remembering = memoisedSuite(suite);
  for (const engine of ['pbft', 'raft'] as const)
    yield filmEngine(engine, scenario, ordering, remembering, (count) =>
      onProgress(`PBFT and Raft, message ${count}`),
    );
}
