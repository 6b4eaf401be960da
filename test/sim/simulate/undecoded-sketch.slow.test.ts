import { expect, it, onTestFinished, vi } from 'vitest';
import { SketchCollector } from '../../../src/protocol/steps/compare/sketch-exchange.js';
import { simulate } from '../../../src/sim/index.js';
import { planOnGeneratedData } from '../../../src/sim/simulate/generated-plan.js';
import { runConsortium } from '../../../src/sim/simulate/measured-consortium.js';

// With this seed and protocol, two items of one bank share all 340 symbols that the leader may request.
it('raises no alarm if a sketch by chance does not decode, and its bank joins by request', async () => {
  const plan = await planOnGeneratedData({ banks: 7, records: 1000, divergence: 0, disputed: 0.05, seed: 1 });
  const { report } = await runConsortium(Object.assign(plan, { protocol: 13 }));

  expect(report.bytes.byStep['inclusion-request']).toBeGreaterThan(0);
  expect(report.violations).toEqual([]);
});

it.each([6, 7])('raises an alarm if each leader among %i banks loses one sound sketch', async (banks) => {
  const { add } = SketchCollector.prototype;
  const leaders = new WeakSet<SketchCollector>();
  const spy = vi.spyOn(SketchCollector.prototype, 'add');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: SketchCollector, bank, commitment, sketch) {
    const isFirst = !leaders.has(this);
    leaders.add(this);
    // The first symbol has all items, so with a wrong bit in its sum the sketch never decodes.
    const symbols = isFirst ? sketch.symbols.with(8, sketch.symbols[8]! ^ 1) : sketch.symbols;
    return add.call(this, bank, commitment, { ...sketch, symbols });
  });

  const { report } = await simulate({
    banks,
    records: 1000,
    divergence: 0.01,
    churn: 0.5,
    epochs: 3,
    seed: 2,
  });

  expect(report.violations).toEqual([expect.stringMatching(/^inclusion: .*did not decode in 3 /)]);
});
