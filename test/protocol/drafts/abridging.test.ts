import { expect, it } from 'vitest';
import { isAbridged } from '../../../src/data/conflict/abridged.js';
import { isWhole } from '../../../src/protocol/drafts/draft.js';
import { consortium, type Letter, ledger, Net, others } from '../fixtures/network.js';

it('a bank that is sent a false part of a table takes the draft from another bank, and attests it in the same slot', async () => {
  const fixture = await consortium(4, 1);
  const [leader, victim] = [0, 1].map((view) => new Net(fixture).leader(view)) as [number, number];
  const lie = (letter: Letter): Letter[] => {
    const { message, to } = letter;
    if (message.type !== 'draft' || to !== victim) return [letter];
    const table = message.draft.table.with(-1, message.draft.table.at(-1)! ^ 1);
    return [{ ...letter, message: { ...message, draft: { ...message.draft, table } } }];
  };
  const datasets = others(fixture).map((bank) => ledger({ [bank]: 1, [bank + 4]: 1, [bank + 8]: 1 }));
  const net = new Net(fixture, { datasets, byzantine: { [leader]: lie } });
  net.start().run();
  expect(net.letters('draft').map(({ message }) => isAbridged(message.draft.table))).toEqual([
    true,
    true,
    true,
  ]);
  expect(
    net.letters('forward').map(({ to, message }) => to === victim && isWhole(message.draft.draft)),
  ).toEqual([true, true, true]);
  expect(net.output(victim, 'sealed')[0]!.seal.commit.slot).toEqual({ view: 0, index: 0 });
});
