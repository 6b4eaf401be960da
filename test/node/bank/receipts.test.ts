import { afterEach, describe, expect, it, vi } from 'vitest';
import { defineSchema } from '../../../src/index.js';
import { RowStore } from '../../../src/node/results/row-store.js';
import { ReceiptIssuer } from '../../../src/protocol/model/seal/receipts/issuer.js';
import { createTestConsortium } from '../../../src/testing/index.js';
import { verifyReceipt } from '../../../src/verify.js';

const schema = defineSchema({
  name: 'accounts',
  version: 1,
  absence: 'vote',
  key: ['id'],
  fields: { id: { type: 'integer' }, epoch: { type: 'integer' } },
});
const IDS = [1, 2, 3];

afterEach(() => vi.restoreAllMocks());

/** Returns two banks that have sealed their first epoch. Each row holds the number of its epoch. */
async function sealedConsortium() {
  const consortium = await createTestConsortium({
    profile: 'shared',
    schema,
    banks: ['north', 'south'],
    records: (_, { epoch }) => IDS.map((id) => ({ id, epoch })),
  });
  await consortium.runEpoch();
  return consortium;
}

describe('the receipts of a running bank', () => {
  it('are for the keys that were asked for, if concurrent calls reuse one object', async () => {
    await using consortium = await sealedConsortium();
    const request = { epoch: 0, key: { id: 0 } };
    const calls = IDS.map((id) => {
      request.key.id = id;
      return consortium.banks.north.receipt(request);
    });
    expect((await Promise.all(calls)).map(({ key }) => key)).toEqual([['1'], ['2'], ['3']]);
  });

  it('prove the rows of their own epoch, if calls alternate between epochs', async () => {
    await using consortium = await sealedConsortium();
    const { manifest } = await consortium.runEpoch();
    for (const epoch of [0, 0, 1, 1, 0]) {
      const receipt = await consortium.banks.north.receipt({ epoch, key: { id: 2 } });
      const { claim } = await verifyReceipt(manifest, receipt);
      expect(claim).toEqual({ state: 'present', row: { id: 2n, epoch: BigInt(epoch) } });
    }
  });

  it('share one issuer until the next seal, and none after closing', async () => {
    await using consortium = await sealedConsortium();
    const { north } = consortium.banks;
    const issue = vi.spyOn(ReceiptIssuer.prototype, 'receipt');
    const issuersSoFar = async () => {
      for (const id of IDS) await north.receipt({ epoch: 0, key: { id } });
      return new Set(issue.mock.contexts).size;
    };

    expect(await issuersSoFar()).toBe(1);
    await consortium.runEpoch();
    expect(await issuersSoFar()).toBe(2);
    await north.close();
    expect(await issuersSoFar()).toBe(2 + IDS.length);
  });

  it('are refused if the store has lost the rows since the last one', async () => {
    await using consortium = await sealedConsortium();
    const receipt = () => consortium.banks.north.receipt({ epoch: 0, key: { id: 1 } });
    await receipt();
    vi.spyOn(RowStore.prototype, 'findBase').mockReturnValue(null);
    await expect(receipt()).rejects.toMatchObject({ code: 'RESULT_UNAVAILABLE' });
  });
});
