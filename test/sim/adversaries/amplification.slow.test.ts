import { describe, expect, it } from 'vitest';
import { messageTypeOf } from '../../../src/protocol/wire/message-codec.js';
import { datasetsOf, REFERENCE, run } from '../simulate/disputed-fixture.js';

/** Four keys on which nobody agrees with anybody, so that everybody has something to deal. */
const datasets = datasetsOf(4, 100, (truth, i, bank) =>
  i < 4 ? truth.with(REFERENCE, `${truth[REFERENCE]} ${bank}`) : truth,
);
const PARAMETERS = { statistics: 'none' } as const;
const { schedule } = run(datasets, { parameters: PARAMETERS }).record.sealed[0]!.seal.header;
const attacker = schedule[2]!;

/**
 * Returns the bytes sent in an epoch with this strategy, or with none: by the honest banks, and by the
 * Byzantine bank for each message type.
 */
function sentBeside(strategy: string | null) {
  const byAttacker = new Map<string, number>();
  let honest = 0;
  const { record, simulation } = run(datasets, {
    parameters: PARAMETERS,
    byzantine: strategy ? { [attacker]: strategy } : {},
    onSend: (from, _, encoded) => {
      const type = messageTypeOf(encoded);
      if (from !== attacker) honest += encoded.length;
      else byAttacker.set(type, (byAttacker.get(type) ?? 0) + encoded.length);
    },
  });
  expect([record.complete, simulation.checker.violations]).toEqual([true, []]);
  return { honest, byAttacker, evidence: record.evidence.filter((_, bank) => bank !== attacker).flat() };
}

const usual = sentBeside(null).honest;

describe('an amplification attack', () => {
  it.each([
    ['heavy-proof', 'evidence', 300_000],
    ['heavy-slices', 'slices', 700_000],
    ['padded-inclusion-request', 'inclusion-request', 300_000],
    ['long-sketch', 'commitment', 100_000],
    ['straggler', 'fetch', 5000],
  ])('by %s makes honest banks send less than five times their usual traffic', (strategy, type, sent) => {
    const { honest, byAttacker } = sentBeside(strategy);
    expect(byAttacker.get(type)).toBeGreaterThan(sent);
    expect(honest).toBeLessThan(5 * usual);
  });

  it('leaves no evidence that the attacker could have inflated', () => {
    expect(sentBeside('heavy-slices').evidence).toEqual([]);
    expect(sentBeside('heavy-proof').evidence).toEqual([]);
  });
});
