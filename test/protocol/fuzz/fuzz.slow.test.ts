import { describe, expect, it } from 'vitest';
import { defaultSuite } from '../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../src/crypto/bls/load.js';
import { loadRistretto } from '../../../src/crypto/oprf/ristretto-load.js';
import { sweep } from '../../sweep.js';
import { BankFuzzer, DecoderFuzzer, problemOf } from './fuzz.js';
import { fuzzTargets } from './fuzz-targets.js';
import { makeCorpus, ROUTES } from './hostile.js';
import type { Target } from './target.js';

const suite = defaultSuite(await loadBls(), await loadRistretto());
const corpora = await Promise.all(ROUTES.map(async (route) => [route, await makeCorpus(route)] as const));

describe.each(corpora)('a decoder of untrusted input, with totals by %s', (_, corpus) => {
  const targets = fuzzTargets(corpus, suite);

  it('takes every sample as it is', () => {
    for (const target of targets) {
      expect(target.samples.length, target.name).toBeGreaterThan(0);
      for (const sample of target.samples) expect(problemOf(target, sample), target.name).toBeNull();
    }
  });

  it('accepts or refuses mutated samples, and never fails in another way', () => {
    const fuzzer = new DecoderFuzzer(targets, 1);
    fuzzer.run(sweep(1500, 4000));
    expect(fuzzer.failures).toEqual([]);
    for (const [name, { inputs, refused }] of fuzzer.tallies)
      if (inputs > 20) expect(refused, name).toBeGreaterThan(0);
  });

  it('is reported by the fuzzer if it throws an untyped error', () => {
    const target: Target = {
      name: 'faulty',
      weight: 1,
      samples: [new Uint8Array(1)],
      read: ([first]) => {
        if (first === 1) throw new TypeError('cannot read');
      },
      mutant: (random) => Uint8Array.of(random.int(2)),
    };
    const fuzzer = new DecoderFuzzer([target], 1);
    fuzzer.run(20);
    expect(fuzzer.failures).toContain("TypeError: cannot read: --target 'faulty' --hex 01");
  });
});

describe.each(corpora)('a bank, with totals by %s', (_, corpus) => {
  it('never throws on mutated messages, whether or not they are signed again', () => {
    const fuzzer = new BankFuzzer(corpus, suite, 1);
    for (let life = 0; life < 12; life++) fuzzer.live(life, 80);
    expect(fuzzer.failures).toEqual([]);
    expect(fuzzer.tally.hostile).toBe(960);
    expect(fuzzer.tally.refused).toBeGreaterThan(150);
    expect(fuzzer.codes.size).toBeGreaterThan(12);
  });
});
