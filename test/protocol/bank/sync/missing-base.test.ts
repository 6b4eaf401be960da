import { beforeAll, describe, expect, it, vi } from 'vitest';
import { changesAgainstBase } from '../../../../src/data/base/claims.js';
import { Bank } from '../../../../src/protocol/bank/bank.js';
import { gracePeriodOf } from '../../../../src/protocol/bank/sync/epoch-sync.js';
import { encodeSealedEpoch } from '../../../../src/protocol/bank/sync/history-sync.js';
import { reconcileByRules } from '../../../../src/protocol/model/outcome/outcome.js';
import { baseAfter } from '../../../../src/protocol/model/seal/sealed-epoch.js';
import { Epoch } from '../../../../src/protocol/steps/epoch.js';
import { consortium, DELTA, type Fixture, Net, others, sampleDataset } from '../../fixtures/network.js';

let fixture: Fixture;
/** A bank that does not lead the first view. */
let victim: number;
const all = [0, 1, 2, 3];

beforeAll(async () => {
  fixture = await consortium(4, 1);
  victim = others(fixture, new Net(fixture).leader(0))[0]!;
});

const refusal = expect.objectContaining({ code: 'CLAIMS_OTHER_BASE' });

/** Replaces a bank by one that has its chain and an empty default store. */
function loseBases(net: Net, index: number): Bank {
  const { manifest, secrets, suite } = fixture;
  const bank = new Bank({ manifest, index, secrets: secrets[index]!, suite, chain: net.banks[index]!.next });
  net.banks[index] = bank;
  return bank;
}

describe('the base of the next epoch', () => {
  const manifestWith = (absence: string) => ({ schema: { absence } }) as Fixture['manifest'];
  const sealWith = (rows: number, tombstones: number) => ({
    base: { root: new Uint8Array(32), leaves: 1 + rows + tombstones, rows },
  });

  it('is the sealed one, unless absence abstains or tombstones outnumber rows', () => {
    expect(baseAfter(manifestWith('vote'), sealWith(5, 5))).toEqual(sealWith(5, 5).base);
    expect(baseAfter(manifestWith('vote'), sealWith(5, 6))).toBeNull();
    expect(baseAfter(manifestWith('abstain'), sealWith(5, 0))).toBeNull();
  });

  it('is the only one against which a bank takes claims', () => {
    const net = new Net(fixture);
    const bank = net.banks[0]!;
    const stale = changesAgainstBase(bank.base!, sampleDataset());
    net.start().run();
    expect(() => bank.step({ type: 'start', claims: stale })).toThrow(refusal);
    expect(bank.chain.epoch).toBe(0);
    const claims = changesAgainstBase(bank.base!, sampleDataset());
    expect(() => loseBases(net, 1).step({ type: 'start', claims })).toThrow(refusal);
    bank.step({ type: 'start', claims });
    expect(bank.chain.epoch).toBe(1);
  });
});

describe('a bank fetches the sealed base', () => {
  it('after losing its store, and then starts with the dataset that it was given', () => {
    const net = new Net(fixture).start().run();
    expect(loseBases(net, victim).base).toBeNull();
    net.start().run();
    const [before, after] = net.output(0, 'sealed');
    expect(net.output(victim, 'base-fetched')).toEqual([{ type: 'base-fetched', base: before!.seal.base }]);
    expect(after!.inputs).toEqual(all);
    expect(net.output(victim, 'sealed')[1]!.outcome!.root).toEqual(after!.seal.root);
    expect(net.outputs.flat().filter(({ type }) => type === 'base-served')).toMatchObject([
      { to: victim, leaves: 25 },
    ]);
  });

  it('after it was away, and has accepted the seal without the rows', () => {
    const net = new Net(fixture, { absent: [victim] }).start().run();
    const sealed = net.output(others(fixture, victim)[0]!, 'sealed')[0]!;
    const returned: Net = new Net(fixture, {
      onStep: (bank, _, { output }) => {
        for (const event of output)
          if (event.type === 'history-request') {
            const epochs = event.request.epoch === 0 ? [encodeSealedEpoch(fixture.manifest, sealed)] : [];
            returned.input(bank, { type: 'history-response', request: event.request, epochs });
          }
      },
    });
    for (const bank of others(fixture, victim)) returned.banks[bank] = net.banks[bank]!;
    returned.input(victim, { type: 'catch-up' });
    returned.run();
    expect(returned.output(victim, 'sealed')).toMatchObject([{ epoch: 0, outcome: null }]);
    expect(returned.banks[victim]!.base!.summary).toEqual(sealed.seal.base);
  });

  it.each(['start', 'stalled'] as const)(
    'although lost parts have used up its allowance, if the others need it after a `%s`',
    (type) => {
      let isLossy = true;
      const net = new Net(fixture, {
        delay: ({ message }) => (isLossy && message.type === 'base-part' && message.height === 4 ? null : 1),
      });
      net.start().run();
      const [down, ...servers] = others(fixture, victim);
      net.crash(down!);
      const bank = loseBases(net, victim);
      net.input(victim, { type: 'start', dataset: net.dataset(victim) });
      net.run(200 * DELTA);
      isLossy = false;
      for (const server of servers) net.input(server, { type: 'stalled', epoch: 0 });
      net.run(1000 * DELTA);
      expect(bank.base).toBeNull();
      for (const server of servers)
        net.input(server, type === 'start' ? { type, dataset: net.dataset(server) } : { type, epoch: 1 });
      net.run(150 * DELTA);
      expect(bank.base).not.toBeNull();
      net.start().run(2000 * DELTA);
      expect(net.output(victim, 'sealed')[1]!.inputs).toEqual(others(fixture, down!));
    },
  );

  it('if its own result differs from the sealed one', () => {
    const net = new Net(fixture);
    const bank = net.banks[victim]!;
    const step = bank.step.bind(bank);
    bank.step = (input) => {
      if (input.type !== 'reconciled') return step(input);
      const { request } = net.output(victim, 'reconcile-by-rules')[0]!;
      return step({ ...input, outcome: reconcileByRules({ ...request, salt: new Uint8Array(32) }) });
    };
    const { seal, outcome } = net.start().run().output(victim, 'sealed')[0]!;
    expect(outcome!.base.summary).not.toEqual(seal.base);
    expect(bank.base!.summary).toEqual(seal.base);
  });
});

describe('a bank keeps in memory', () => {
  it('the last two results, and the one that it is working on', () => {
    const net = new Net(fixture);
    for (const bank of all) loseBases(net, bank);
    for (let epoch = 0; epoch < 4; epoch++) net.start().run();
    const isServed = net.output(0, 'sealed').map(({ seal: { base } }) => {
      const bytes = fixture.encode({ type: 'base-request', root: base.root, height: 4, subtrees: [0] });
      return net.banks[0]!.step({ type: 'message', from: 1, bytes }).output.length > 0;
    });
    expect(isServed).toEqual([false, true, true, true]);
  });

  it('a finished epoch with many claims only for the grace period, and a small one until the next ends', () => {
    const net = new Net(fixture).start().run();
    expect(net.banks[0]!.chain.epoch).toBe(0);
    const claimCount = vi.spyOn(Epoch.prototype, 'claimCount', 'get').mockReturnValue(1e6);
    net.start().run(gracePeriodOf(fixture.manifest));
    expect(net.banks[0]!.chain.epoch).toBe(1);
    net.run(4 * DELTA);
    expect(net.banks[0]!.chain.epoch).toBe(2);
    claimCount.mockRestore();
    net.start().run();
    expect(net.output(0, 'sealed')[2]!.inputs).toEqual(all);
  });
});
