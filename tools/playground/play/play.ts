import type { Bls } from '../../../src/crypto/bls/bls.js';
import { prepare } from './prepare.js';
import { recordEngine } from './record-engine.js';
import { recordEpoch, recordNaive } from './record-epoch.js';
import type { RecordedTrace } from './recorded-trace.js';
import type { Scenario } from './scenario.js';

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
  const prepared = prepare(scenario, bls, onProgress);
  const { trace, record } = recordEpoch(prepared, onProgress);
  yield trace;

  onProgress('naive broadcast');
  yield recordNaive(prepared, record);

  const ordering = prepared.createOrderingConsortium();
  for (const engine of ['pbft', 'raft'] as const) {
    yield recordEngine(engine, scenario, ordering, prepared.suite, (count) =>
      onProgress(`PBFT and Raft, message ${count}`),
    );
  }
}
