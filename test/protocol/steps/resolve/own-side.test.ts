import { expect, it } from 'vitest';
import { consortium, Net, sampleDataset } from '../../fixtures/network.js';

const OUTVOTED = 3;
const KEY = 5;

/** Returns the amounts that an outvoted bank reports as its own, if it loses its log and then reads this amount. */
async function ownAmountsAfterLoss(amount: number) {
  const datasets = [sampleDataset(), sampleDataset(), sampleDataset(), sampleDataset({ [KEY]: 7 })];
  const fixture = await consortium(4, 1);
  const net = new Net(fixture, { datasets }).start();
  net.run(undefined, () => net.packets('draft').length > 0);
  net.logs[OUTVOTED] = [];
  net.restart(OUTVOTED, sampleDataset({ [KEY]: amount }));
  const { breaks } = net.run().output(OUTVOTED, 'sealed').at(-1)!.outcome!;
  const { id } = fixture.manifest.banks[OUTVOTED]!;
  return breaks.map(({ sides }) => sides.find(({ banks }) => banks.includes(id))!.entry?.values[1] ?? null);
}

it('a bank that restarts with an empty log shows its own side of a break if it has the records to which it committed', async () => {
  expect(await ownAmountsAfterLoss(7)).toEqual([7n]);
});

it('a bank that restarts with an empty log does not show other records of the same run as its side', async () => {
  expect(await ownAmountsAfterLoss(8)).toEqual([null]);
});
