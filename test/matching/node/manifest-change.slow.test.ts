import { expect, it } from 'vitest';
import {
  decodeReconfiguration,
  encodeReconfiguration,
} from '../../../src/consortium/reconfiguration/reconfiguration.js';
import { fromHex, toHex } from '../../../src/crypto/encoding/bytes.js';
import { defineSchema } from '../../../src/data/definition/schema-json.js';
import { manifestsAfter } from '../../../src/matching/core/succession.js';
import { verifyMatchReceipt } from '../../../src/matching/index.js';
import { createTestConsortium } from '../../../src/testing/index.js';
import { suite } from '../../node/service/world.js';
import { ATTACKS, attack, consent } from './attacks.js';
import { matchedRefs, paid, received, SimulatedBanks } from './simulated-banks.js';
import { DEFINITION, schema, TOLERANT } from './world.js';

it('a manifest changes only with a quorum, and a bank that was away follows', async () => {
  const banks = await SimulatedBanks.start('abcd');
  banks.node('b').computer.crash('power');
  const next = banks.prepareSuccessor({ rotate: ['a'] });
  await consent(banks, 'ac', next);
  expect([banks.under(next), banks.node('a').read('successors/1.signed.json')]).toEqual(['', null]);
  await consent(banks, 'd', next);
  expect(banks.under(next)).toBe('acd');
  await banks.node('b').start();
  expect((await banks.read()).map(matchedRefs)).toEqual([['A'], ['A']]);

  const { manifest } = banks.generations[0]!;
  const document = JSON.parse(banks.node('b').read('successors/1.succession.json')!);
  const signed = decodeReconfiguration(fromHex(document.succession), suite);
  const follow = (changes: object) => () =>
    manifestsAfter(
      manifest,
      [{ ...document, succession: toHex(encodeReconfiguration({ ...signed, ...changes })) }],
      suite,
    );
  expect(follow({})()).toHaveLength(2);
  expect(follow({ signatures: signed.signatures.slice(1) })).toThrow('3 are needed');
  expect(follow({ successor: manifest })).toThrow('does not verify');
  expect(follow({ epoch: 2 })).toThrow('does not verify');
});

it.each(Object.keys(ATTACKS))('%s', (title) => attack(title));

it('two banks finish a rotation, at whichever write the power of one fails', async () => {
  for (let write = 1, hasCrashed = true; hasCrashed; write += 2) {
    const banks = await SimulatedBanks.start();
    const { computer } = banks.node('b');
    const next = banks.prepareSuccessor({ rotate: ['a'] });
    let writes = 0;
    computer.onDiskChange = (path) =>
      path.includes('successors') && ++writes === write && computer.crash('power');
    await consent(banks, 'ab', next);
    computer.onDiskChange = () => {};
    hasCrashed = writes >= write;
    expect(writes).toBeGreaterThan(0);
    await banks.node('b').start();
    await banks.wait(20);
    expect(banks.under(next), `write ${write}`).toBe('ab');
  }
});

it('a removed bank stops without having consented, and rows with it are outside', async () => {
  const banks = await SimulatedBanks.start('abc');
  await banks.read('abc');
  await consent(banks, 'ac', banks.prepareSuccessor({ remove: ['b'] }));
  expect(banks.node('b').isRunning).toBe(false);
  expect((await banks.read('ac'))[0]).toMatchObject({
    unconfirmed: [],
    breaks: [{ kind: 'outside', ours: [{ ref: 'B' }] }],
  });
});

it('a result of the earlier manifest keeps its pass and its receipt, and its match stands under stricter rules', async () => {
  const banks = await SimulatedBanks.start();
  const withPasses = (passes: object[]) => ({
    schema: defineSchema({ ...DEFINITION, matching: { ...DEFINITION.matching, passes } } as never),
  });
  await consent(banks, 'ab', banks.prepareSuccessor({}, withPasses([TOLERANT])));
  banks.books = { a: [paid('A')], b: [received('A', 6)] };
  await banks.read('a');
  const [earlier] = await banks.read('b');
  await consent(banks, 'ab', banks.prepareSuccessor({ rotate: ['b'] }, withPasses([])));
  const [later] = await banks.read();
  expect(later).toMatchObject({
    matches: [{ pass: 'fees' }],
    breaks: [],
    results: [{ period: 1 }, { agreed: [{ totals: ['-5', '6'] }] }],
  });
  const receipt = await banks.bank('a').periods.receipt({ period: 2, match: 1 });
  expect((await verifyMatchReceipt(earlier!.manifest, receipt)).kind).toBe('within-tolerance');
});

it('changed fields need a confirmed export and a restart', async () => {
  const banks = await SimulatedBanks.start();
  await banks.read();
  const fields = { ...DEFINITION.fields, batch: { type: 'string', optional: true } } as const;
  await consent(banks, 'ab', banks.prepareSuccessor({}, { schema: defineSchema({ ...DEFINITION, fields }) }));
  const reading = banks.read();
  await banks.wait(1);
  for (const bank of 'ab') {
    const [problem] = banks.bank(bank).status().problems;
    await banks.bank(bank).periods.confirm(/node confirm (\w+)/.exec(problem!)![1]!);
  }
  expect((await reading)[0]!.unconfirmed).toMatchObject([{ reason: 'PAIR_RESTART_NEEDED' }]);
  await banks.approveRestart('a', 'b');
  await banks.approveRestart('b', 'a');
  expect((await banks.read())[0]!.results).toMatchObject([{ period: 2, agreed: [{ totals: ['-5', '5'] }] }]);
  expect(matchedRefs(await banks.resultOf('a', 1))).toEqual(['A']);
});

it('a bank that has lost its disk restarts from a result under its earlier keys', async () => {
  const banks = await SimulatedBanks.start();
  const [earlier] = await banks.read();
  await consent(banks, 'ab', banks.prepareSuccessor({ rotate: ['a'] }));
  banks.node('a').replaceDisk();
  await banks.node('a').start();
  await banks.read();
  await banks.approveRestart('a', 'b');
  await banks.approveRestart('b', 'a');
  expect((await banks.read())[0]!.results).toMatchObject([
    { isRestart: true, parent: earlier!.results[0]!.digest },
  ]);
});

it('a test consortium that matches can change its members', async () => {
  const records = { a: [paid('A', 5, 'c')], b: [], c: [received('A')] };
  const consortium = await createTestConsortium({
    banks: ['a', 'b'] as ('a' | 'b' | 'c')[],
    schema,
    records: (bank: string) => records[bank as 'a'],
  });
  try {
    await consortium.changeManifest({ add: ['c'] });
    for (const { periods } of Object.values(consortium.banks)) await periods.request();
    expect((await consortium.banks.a.periods.results().next()).value).toMatchObject({
      matches: [{ counterparty: 'c' }],
    });
  } finally {
    await consortium.close();
  }
});
