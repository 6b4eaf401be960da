import { describe, expect, it } from 'vitest';
import { decode } from '../../../src/crypto/encoding/encoding.js';
import { messageCodec } from '../../../src/protocol/wire/message-codec.js';
import type { Message } from '../../../src/protocol/wire/messages.js';
import { SketchChecker } from '../../../src/sim/invariants/sketches.js';
import { datasetsOf, REFERENCE, run } from '../simulate/disputed-fixture.js';

const RECORDS = 200;
const SETUP = { initialSymbols: 16, parameters: { statistics: 'none' } } as const;
const datasets = datasetsOf(4, RECORDS, (truth, i, bank) =>
  i < 5 * bank ? truth.with(REFERENCE, `${truth[REFERENCE]} ${bank}`) : truth,
);

/** An epoch led by a greedy bank, and what passed between it and the others. */
function greedy(seed: number) {
  const codec = messageCodec(4);
  const sent: { readonly from: number; readonly to: number; readonly message: Message }[] = [];
  const attacker = run(datasets, { ...SETUP, seed }).record.sealed[0]!.seal.header.schedule[0]!;
  const ran = run(datasets, {
    ...SETUP,
    seed,
    byzantine: { [attacker]: 'greedy-leader' },
    onSend: (from, to, bytes) => sent.push({ from, to, message: decode(codec, bytes) }),
  });
  return { ...ran, attacker, sent };
}

describe('a greedy leader', () => {
  it('is shown only what its stated difference needs, and is named if that was false', () => {
    const reasons: string[] = [];
    let rounds = 0;
    for (let seed = 1; seed <= 4; seed++) {
      const { simulation, record, attacker, sent, outputs } = greedy(seed);
      expect([record.complete, simulation.checker.violations]).toEqual([true, []]);
      for (const { message } of sent) if (message.type === 'sketch') rounds = Math.max(rounds, message.part);
      for (const output of outputs.flat())
        if (output.type === 'suspected') {
          expect(output.bank).toBe(attacker);
          reasons.push(output.reason);
        }
    }
    expect(reasons.length).toBeGreaterThan(0);
    for (const reason of reasons) expect(reason).toMatch(/^requested symbols for a difference of at least/);
    expect(rounds).toBe(3);
  });

  it('causes an alarm if a bank sends it more symbols than its stated difference needs', () => {
    const alarms: string[] = [];
    const facts = { ids: ['a', 'b'], faults: 0, honest: [1] } as never;
    const checker = new SketchChecker(facts, (guarantee, what) => alarms.push(`${guarantee}: ${what}`));
    const { sent, attacker } = greedy(1);
    const commitment = sent.find(({ message }) => message.type === 'commitment')!.message;
    const request = sent.find(
      ({ from, message }) => from === attacker && message.type === 'sketch-request',
    )!.message;
    const part = sent.find(({ message }) => message.type === 'commitment')!.message;
    if (commitment.type !== 'commitment' || part.type !== 'commitment') throw new Error('no commitment');
    checker.onMessage(1, 0, commitment);
    checker.onMessage(0, 1, { ...request, estimate: 10 } as Message);
    const { symbols, ...rest } = part.sketch;
    const many = { ...rest, part: 1, symbols: repeated(symbols, 400) };
    checker.onMessage(1, 0, { type: 'sketch', ...many });
    expect(alarms[0]).toMatch(
      /^confidentiality: b shows a 6400 further symbols, for a stated difference of 10/,
    );
    expect(alarms[1]).toMatch(/^confidentiality: b shows a 6400 symbols at once, after 16/);
  });
});

function repeated(symbols: Uint8Array, times: number): Uint8Array {
  const all = new Uint8Array(symbols.length * times);
  for (let i = 0; i < times; i++) all.set(symbols, i * symbols.length);
  return all;
}
