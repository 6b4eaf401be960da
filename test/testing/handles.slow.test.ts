import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { defineSchema, verifySeal } from '../../src/index.js';
import { createTestConsortium } from '../../src/testing/index.js';
import { all, BANKS, create, machine, rowsWith } from './test-consortium-fixture.js';

describe('the handles', () => {
  it('run an epoch, stream its rows and give receipts, without a real file', async () => {
    const { banks } = await create({
      parameters: {},
      records: (bank) => rowsWith(bank === 'north' ? '9.00' : '1.00'),
    });
    expect(banks.north.status()).toMatchObject({ state: 'open', linked: ['east', 'south', 'west'] });
    await Promise.all([banks.north.requestEpoch(), banks.south.requestEpoch()]);
    const result = await banks.north.result(0);
    expect(await all(result.rows)).toEqual(rowsWith('1.00'));
    expect(result.breaks).toMatchObject([{ keyId: expect.stringMatching(/^[0-9a-f]+$/) }]);
    expect(JSON.parse(JSON.stringify(result))).not.toHaveProperty('rows');
    expect(await verifySeal(result.manifest, result.seal)).toMatchObject({ epoch: 0, dryRun: true });
    expect(await banks.north.receipt({ epoch: 0, key: { account: 1 } })).toHaveProperty('format');
    expect(existsSync('/simulated')).toBe(false);
  });

  it('name the rows that no bank holds', async () => {
    const balance = { type: 'decimal', scale: 2, resolve: 'trimmed-mean' } as const;
    await using consortium = await createTestConsortium({
      schema: defineSchema({
        name: 'means',
        version: 1,
        key: ['account'],
        absence: 'vote',
        fields: { account: { type: 'integer' }, balance },
      }),
      banks: BANKS,
      records: (bank) => rowsWith(`${BANKS.indexOf(bank)}.00`),
      profile: 'shared',
      parameters: { statistics: 'none' },
    });
    const { north, south } = consortium.banks;
    await Promise.all([north.requestEpoch(), south.requestEpoch()]);
    const result = (await north.results().next()).value!;
    expect(await all(result.rows)).toEqual(rowsWith('1.50'));
    expect(result.composedKeys).toEqual([{ account: 1n }]);
  });

  it('run the log and decisions without a table, also under a new manifest', async () => {
    const consortium = await create({ schema: undefined, records: undefined, profile: undefined, machine });
    const { banks } = consortium;
    expect(() => consortium.makeByzantine('west', 'silent')).toThrow('these banks run none');
    const note = [{ kind: 'note', schema: 1, payload: new Uint8Array() }];
    await banks.north.log.submit(note);
    await banks.north.decisions.vote({ id: 'q', subject: 's', choice: 'approve' });
    await consortium.changeManifest({ rotate: ['north'] });
    await banks.south.log.submit(note);
    expect(await banks.south.log.get('north')).toEqual(Uint8Array.of(1));
    for (const bank of [banks.south, banks.east])
      await bank.decisions.vote({ id: 'q', subject: 's', choice: 'approve' });
    expect(await banks.north.decisions.decided('q')).toMatchObject({ outcome: 'approved' });
  });

  it('number the sensitive keys of breaks, so that no hash of them is shown', async () => {
    await using consortium = await createTestConsortium({
      schema: defineSchema({
        name: 'secrets',
        version: 1,
        key: ['account'],
        absence: 'vote',
        fields: { account: { type: 'integer', sensitive: true }, balance: { type: 'decimal', scale: 2 } },
      }),
      banks: BANKS,
      records: (bank) => rowsWith(bank === 'north' ? '9.00' : '1.00'),
      profile: 'guarded',
      parameters: { statistics: 'none' },
    });
    expect((await consortium.runEpoch()).breaks).toMatchObject([{ key: null, keyId: '#1' }]);
  });

  it('return the latest result at once, and wait for a numbered one', async () => {
    const consortium = await create();
    const { north } = consortium.banks;
    await expect(north.result()).rejects.toMatchObject({ code: 'RESULT_UNAVAILABLE' });
    const second = north.result(1);
    await consortium.runEpoch();
    await consortium.runEpoch();
    const results = await Promise.all([second, north.result(), north.result(0)]);
    expect(results.map(({ epoch }) => epoch)).toEqual([1, 1, 0]);
    expect(north.status().epoch).toBe(2);
    for (const epoch of [-1, 0.5, '1', null, { epoch: 1 }])
      await expect(north.result(epoch as never)).rejects.toMatchObject({ code: 'USAGE_INVALID' });
  });

  it('stop waiting for a result when the signal aborts or the bank closes', async () => {
    const { north } = (await create()).banks;
    const controller = new AbortController();
    const aborted = north.result(0, { signal: controller.signal });
    const waiting = north.result(0).catch(({ code }) => code);
    controller.abort(new Error('enough'));
    await expect(aborted).rejects.toThrow('enough');
    await north.close();
    expect(await waiting).toBe('BANK_CLOSED');
  });

  it('end a loop over results when the consortium closes', async () => {
    const consortium = await create();
    const results = all(consortium.banks.north.results());
    await consortium.runEpoch();
    await consortium.close();
    expect(await results).toHaveLength(1);
    expect(consortium.banks.north.status().state).toBe('closed');
    await expect(consortium.runEpoch()).rejects.toMatchObject({ code: 'BANK_CLOSED' });
  });
});
