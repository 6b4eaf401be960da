import { afterEach, describe, expect, it, vi } from 'vitest';
import { expectedRoot } from '../../../src/crypto/slices/open.js';
import { BaseWriter } from '../../../src/data/base/base-writer.js';
import { summarise } from '../../../src/report/terminal/summary.js';
import { paintFor } from '../../../src/report/text/paint.js';
import { SimulatedConsortium } from '../../../src/sim/hosts/simulated-consortium.js';
import { ProcessorMeter } from '../../../src/sim/metrics/processor-meter.js';
import { planOnGeneratedData } from '../../../src/sim/simulate/generated-plan.js';
import { runConsortium } from '../../../src/sim/simulate/measured-consortium.js';

const plan = await planOnGeneratedData({ banks: 4, records: 20, disputed: 0.1 });

afterEach(() => vi.restoreAllMocks());

/** Simulates an epoch on a processor on which only verifications take time, each `ms`. */
async function withVerificationsOf(ms: number) {
  let computed = 0;
  vi.spyOn(process, 'cpuUsage').mockImplementation(() => ({ user: 1000 * ms * computed, system: 0 }));
  const counted = <T>(result: T): T => {
    computed++;
    return result;
  };
  const { bls, vrf, identity } = plan.suite;
  const finished = await runConsortium({
    ...plan,
    suite: {
      ...plan.suite,
      bls: {
        ...bls,
        verify: (...all) => counted(bls.verify(...all)),
        fastAggregateVerify: (...all) => counted(bls.fastAggregateVerify(...all)),
        aggregateVerify: (...all) => counted(bls.aggregateVerify(...all)),
      },
      vrf: { ...vrf, verify: (...all) => counted(vrf.verify(...all)) },
      identity: { ...identity, verify: (...all) => counted(identity.verify(...all)) },
    },
  });
  const summary = summarise(finished.report, 't', paintFor({}, {}), undefined, {
    command: 'simulate',
    verbose: true,
  });
  return { ...finished, computed, summary: summary.join(' ').replaceAll(/\s+/g, ' ') };
}

describe('the processor time of a simulated bank', () => {
  it('includes every verification, although the simulator computes each only once', async () => {
    const { report, computed } = await withVerificationsOf(1);
    const verifications = report.perBank.map((bank) => bank.verifications);
    expect(report.processorTime?.perBankMs).toEqual(verifications);
    expect(computed).toBeLessThan(verifications.reduce((sum, count) => sum + count));
  });

  it('includes the root of every reveal that it checks, although the simulator computes each only once', () => {
    const rootOf = vi.fn(expectedRoot);
    const suite = { ...plan.suite, dispersal: { ...plan.suite.dispersal, expectedRoot: rootOf } };
    const meter = new ProcessorMeter(4, () => rootOf.mock.calls.length);
    new SimulatedConsortium({
      ...plan,
      suite,
      parameters: {},
      banks: plan.epochs[0]!,
      seed: 1,
      meter,
    }).runEpoch();

    // Each of the four banks is a dealer, and checks the reveals of the three others.
    expect(rootOf).toHaveBeenCalledTimes(4);
    expect(meter.take()).toEqual([3, 3, 3, 3]);
  });

  it('draws a warning above Δ, and does not change the trace', async () => {
    const fast = await withVerificationsOf(1);
    const slow = await withVerificationsOf(1000);
    expect(fast.summary).not.toContain('more than Δ');
    expect(slow.summary).toContain('4 banks needed more than Δ');
    expect(slow.simulation.traceDigest).toBe(fast.simulation.traceDigest);
  });

  it('includes the first base, which only one bank writes', () => {
    const finish = vi.spyOn(BaseWriter.prototype, 'finish');
    const written = () => finish.mock.results.filter(({ value }) => value.rows > 0).length;
    const meter = new ProcessorMeter(4, written);
    new SimulatedConsortium({ ...plan, parameters: {}, banks: plan.epochs[0]!, seed: 1, meter }).runEpoch();
    expect(meter.take()).toEqual([1, 1, 1, 1]);
    expect(meter.take()).toEqual([0, 0, 0, 0]);
  });
});
