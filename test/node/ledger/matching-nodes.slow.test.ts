import { generateKeyPairSync, sign } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import type { BankHandle } from '../../../src/node/bank/types.js';
import type { LedgerAction } from '../../../src/node/ledger/contract.js';
import { publicKeyHex } from '../../../src/node/ledger/person-keys.js';
import { ledgerAt } from '../../cli/commands/breaks-fixture.js';
import { MatchingWorld, schema } from '../../matching/node/world.js';
import { KEYS, suite, until } from '../service/world.js';

const BOOKS = {
  a: [
    { id: 'a-1', bank: 'b', ref: 'BATCH', amount: -30 },
    { id: 'a-2', bank: 'b', ref: 'FEE', amount: -1 },
  ],
  b: [
    { id: 'b-1', bank: 'a', ref: 'INV-1', amount: 10 },
    { id: 'b-2', bank: 'a', ref: 'INV-2', amount: 20 },
  ],
};
const BANKS = ['a', 'b'] as const;
const PEOPLE = ['maker', 'checker'].map((name) => ({ name, ...generateKeyPairSync('ed25519') }));

it('two nodes carry out a write-off, a manual match and, after one has been stopped, its withdrawal', async () => {
  const world = new MatchingWorld();
  onTestFinished(async () => {
    await world.closeAll();
    world.remove();
  });
  await world.configureBanks(2);
  const open = (bank: (typeof BANKS)[number]) => world.open(bank, { schema, records: () => BOOKS[bank] });
  const run = async (period: number) => {
    for (const bank of BANKS) {
      await until(() => world.bank(bank).status().epoch === period);
      await (world.bank(bank) as unknown as BankHandle<typeof schema>).periods.request();
    }
    const summaries = await Promise.all(BANKS.map((bank) => world.summary(bank, period)));
    return summaries.map(({ reconciled, open }) => `${reconciled} reconciled, ${open} open`);
  };
  const approve = async (bank: string, effect: LedgerAction['effect'], references: RegExp) => {
    const ledger = await ledgerAt(world.at(`${bank}/node.json`));
    const people = PEOPLE.map(({ name, privateKey }) => ({
      name,
      key: publicKeyHex(privateKey),
      may: ['propose', 'approve'],
    }));
    const { secrets } = KEYS.find(({ published }) => published.id === bank)!;
    ledger.act({ type: 'policy', people }, (message) => suite.identity.sign(secrets.identity, message));
    const [id, ...others] = [...ledger.breaks(), ...ledger.effects!.search('BATCH', 1).found]
      .filter((line) => line.class !== 'proposal')
      .filter(({ status, sides }) => status !== 'cleared' && references.test(sides[0]!.value!))
      .map((line) => line.id);
    const actions = [
      { type: 'propose', reason: 'other', effect, with: others },
      { type: 'approve' },
    ] as const;
    for (const [i, { name, privateKey }] of PEOPLE.entries())
      ledger.act({ ...actions[i]!, by: name, break: id! }, (message) => sign(null, message, privateKey));
  };

  for (const bank of BANKS) await open(bank);
  expect(await run(1)).toEqual(['0 reconciled, 2 open', '0 reconciled, 2 open']);
  await approve('a', 'write-off', /FEE/);
  await approve('a', 'match', /BATCH|INV/);
  expect(await run(2)).toEqual(['0 reconciled, 1 open', '0 reconciled, 2 open']);
  await approve('b', 'match', /BATCH|INV/);
  expect(await run(3)).toEqual(['1 reconciled, 0 open', '2 reconciled, 0 open']);

  await world.bank('b').close();
  await open('b');
  await approve('b', 'withdrawal', /BATCH|INV/);
  await run(4);
  expect(await run(5)).toEqual(['0 reconciled, 1 open', '0 reconciled, 2 open']);
  expect((await ledgerAt(world.at('a/node.json'))).verify()).toMatchObject({ seals: 5, missing: 0 });
  expect(world.errors).toEqual([]);
});
