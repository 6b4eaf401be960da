// A service's test of its second version: `changeManifest` with a schema or with terms.

import { describe, expect, it, onTestFinished } from 'vitest';
import { defineSchema, perField, type ReconcileFunction, type Schema } from '../../src/index.js';
import { createTestConsortium, type TestConsortiumOptions } from '../../src/testing/index.js';
import { verifyReceipt } from '../../src/verify.js';
import { all, BANKS, create, rowsWith } from './test-consortium-fixture.js';

const table = { name: 'payments', absence: 'vote', key: ['id'] } as const;
const id = { type: 'integer' } as const;
const text = { type: 'string', optional: true } as const;
const first = defineSchema({ ...table, version: 1, fields: { id, comment: text } });
const added = defineSchema({ ...table, version: 2, fields: { note: text, id, comment: text } });
const renamed = defineSchema({ ...table, version: 3, fields: { id, note: text } });
const refusalOf = (option: string) => ({ detail: { code: 'OPTION_INVALID', option } });

async function createWith<S extends Schema>(
  options: Omit<TestConsortiumOptions<S, (typeof BANKS)[number]>, 'banks'>,
) {
  const parameters = { statistics: 'none', delta: 100 } as const;
  const consortium = await createTestConsortium({ banks: BANKS, profile: 'shared', parameters, ...options });
  onTestFinished(() => consortium.close());
  return consortium;
}

describe('a change of schema', () => {
  it.each(['shared', 'private'] as const)(
    'leaves every epoch readable under its own schema: %s',
    async (profile) => {
      const asked = new Set<Schema>();
      const consortium = await createWith({
        schema: [first, added],
        profile,
        records(bank, { schema }) {
          asked.add(schema);
          return [{ id: 1, comment: 'paid', note: bank === 'north' ? 'rant' : 'rent' }];
        },
      });
      const { north } = consortium.banks;
      const seen = (async () => {
        const epochs = [];
        for await (const { rows } of north.results()) if (epochs.push(await all(rows)) === 2) break;
        return epochs;
      })();

      expect((await consortium.runEpoch()).breaks).toEqual([]);
      await consortium.changeManifest({ schema: added });
      expect(await north.result()).toMatchObject({ epoch: 0, schemaVersion: 1 });
      await consortium.runEpoch();

      const before = { id: 1n, comment: 'paid' };
      const after = { ...before, note: 'rent' };
      expect(await seen).toEqual([[before], [after]]);
      expect([...asked].map((schema) => [first, added].indexOf(schema as never))).toEqual([0, 1]);
      const latest = await north.result();
      expect(latest).toMatchObject({ changesSince: 0, breaks: [{ field: 'note', agreed: 'rent' }] });
      expect(await all(latest.changes)).toEqual([
        { type: 'complete', before: { ...before, note: null }, after },
      ]);

      for (const [epoch, row] of [before, after].entries()) {
        const result = await north.result(epoch);
        if (result.state !== 'complete') throw new Error(`north has missed epoch ${epoch}`);
        expect(result.schema).toBe([first, added][epoch]);
        const receipt = await north.receipt({ epoch, key: { id: 1 } });
        const { claim } = await verifyReceipt(result.manifest, receipt, { schema: result.schema });
        expect(claim).toEqual({ state: 'present', row });
      }
    },
  );

  it('loses no change that a service applies while the banks switch', async () => {
    const source: { id: bigint; comment: null; note: string }[] = [];
    const errors: Error[] = [];
    const consortium = await createWith({
      schema: [first, added],
      records: () => [...source],
      onError: (error) => errors.push(error),
    });
    const pay = (): void => {
      const upsert = { id: BigInt(source.length), comment: null, note: `payment ${source.length}` };
      source.push(upsert);
      for (const bank of BANKS) consortium.banks[bank].apply([{ upsert }], consortium.clock.now);
    };
    pay();
    expect(await all((await consortium.runEpoch()).rows)).toEqual([{ id: 0n, comment: null }]);

    let hasSwitched = false;
    const switching = consortium.changeManifest({ schema: added }).finally(() => {
      hasSwitched = true;
    });
    while (!hasSwitched) {
      pay();
      await consortium.clock.advance(20);
    }
    await switching;
    pay();

    expect(source.length).toBeGreaterThan(10);
    expect(new Set(await all((await consortium.runEpoch()).rows))).toEqual(new Set(source));
    expect(errors).toEqual([]);
  });

  it('seals no null for a renamed field that the service still gives under its old name', async () => {
    let row: { id: number; comment: string; note?: string } = { id: 1, comment: 'rent' };
    const consortium = await createWith({ schema: [first, renamed], records: () => [row] });
    await consortium.runEpoch();
    await consortium.changeManifest({ schema: renamed });

    const reason = /"comment" is not in version 3 of the schema, and "note" is missing/;
    await expect(consortium.runEpoch()).rejects.toThrow(reason);
    expect(() => consortium.banks.north.apply([{ upsert: row }], consortium.clock.now)).toThrow(reason);

    row = { ...row, note: 'rent' };
    await consortium.restart('north');
    const result = await consortium.runEpoch();
    expect(result).toMatchObject({ schemaVersion: 3, changesSince: null });
    expect(await all<object>(result.rows)).toEqual([{ id: 1n, note: 'rent' }]);
  });

  it('lets a Byzantine bank alter rows that have the fields of both schemas', async () => {
    const errors: Error[] = [];
    const consortium = await createWith({
      schema: [first, added],
      records: [{ id: 1, comment: 'paid', note: 'rent' }],
      onError: (error) => errors.push(error),
    });
    consortium.makeByzantine('west', 'falsify');
    expect(await all((await consortium.runEpoch()).rows)).toEqual([{ id: 1n, comment: 'paid' }]);
    expect(errors).toEqual([]);
  });

  it('is refused if the banks were not given the schema, and so is an empty list', async () => {
    const consortium = await createWith({ schema: [first, added], records: [] });
    await consortium.runEpoch();
    // @ts-expect-error The compiler knows the listed schemas too.
    await expect(consortium.changeManifest({ schema: renamed })).rejects.toMatchObject(refusalOf('schema'));
    await expect(create({ schema: [] })).rejects.toMatchObject(refusalOf('schema'));
    await expect(create({ reconcileFunction: [] })).rejects.toMatchObject(refusalOf('reconcileFunction'));
  });
});

it('refuses an empty change, and a rotation with any other change, as changeConsortium does', async () => {
  const consortium = await createWith({ schema: [first, added], records: [] });
  const before = await consortium.runEpoch();
  const change = (options: object) => expect(consortium.changeManifest(options)).rejects;
  const refusal = (text: string) => ({ code: 'USAGE_INVALID', message: expect.stringContaining(text) });
  const rotate = ['north', 'south'] as const;
  for (const other of [
    { terms: { delta: 150 } },
    { schema: added },
    { add: ['central'] },
    { remove: ['west'] },
  ])
    await change({ rotate, ...other }).toMatchObject(refusal('one after the other'));
  for (const empty of [{}, { rotate: [], terms: { delta: undefined } }])
    await change(empty).toMatchObject(refusal('name what is to change'));

  await consortium.changeManifest({ rotate, add: [], terms: {} });
  const { manifest } = await consortium.runEpoch();
  const rotated = manifest.banks.filter(({ identity }, i) => identity !== before.manifest.banks[i]!.identity);
  expect(rotated.map(({ id }) => id)).toEqual(rotate);
});

describe('a change of terms', () => {
  it('keeps the terms of earlier changes', async () => {
    const consortium = await create();
    await consortium.runEpoch();
    await consortium.changeManifest({ terms: { maxDifferences: 77, name: 'clearing', faults: 0 } });
    await consortium.runEpoch();
    await consortium.changeManifest({ add: ['central'], terms: { delta: 150, maxDifferences: undefined } });

    const { manifest } = await consortium.runEpoch();
    const parameters = { delta: 150, maxDifferences: 77 };
    expect(manifest).toMatchObject({ name: 'clearing', faults: 0, parameters });
    expect(manifest.banks).toHaveLength(5);
  });

  it('moves to the private profile with the named allowances, and never back', async () => {
    const consortium = await create();
    await consortium.runEpoch();
    await consortium.changeManifest({ terms: { profile: 'private', oprfAllowances: { south: 4321 } } });

    const { manifest, rows } = await consortium.runEpoch();
    expect(manifest.profile).toBe('private');
    expect(manifest.oprf!.allowances).toEqual([1000, 1000, 4321, 1000]);
    expect(await all(rows)).toEqual(rowsWith('1.00'));
    await expect(consortium.changeManifest({ terms: { profile: 'shared' } })).rejects.toThrow(
      'cannot be weaker',
    );
    await expect(consortium.changeManifest({ remove: ['west'] })).rejects.toThrow('needs four banks');
  });

  it('refuses mistaken terms, and the consortium goes on', async () => {
    const consortium = await create();
    await consortium.runEpoch();
    const change = (terms: object) => expect(consortium.changeManifest({ terms })).rejects;
    await change({ detla: 1 }).toMatchObject(refusalOf('terms.detla'));
    await change({ delta: 'soon' }).toMatchObject(refusalOf('terms.delta'));
    await change({ reconcileFunction: 'prices@1' }).toMatchObject(refusalOf('reconcileFunction'));
    await change({ faults: 2 }).toThrow('4 banks tolerate at most 1');
    expect((await consortium.runEpoch()).epoch).toBe(1);
  });

  it('switches among the listed reconcile functions, and to none', async () => {
    const choosing = (version: number): ReconcileFunction<typeof first> => ({
      name: 'comments',
      version,
      run: perField('comment', (comments) => comments[version]),
    });
    const consortium = await createWith({
      schema: first,
      reconcileFunction: [choosing(1), choosing(2)],
      records: (bank) => [{ id: 1, comment: bank }],
    });
    const commentsUnder = async (reconcileFunction?: string) => {
      if (reconcileFunction) await consortium.changeManifest({ terms: { reconcileFunction } });
      return (await all((await consortium.runEpoch()).rows)).map(({ comment }) => comment);
    };

    expect(await commentsUnder()).toEqual(['north']);
    expect(await commentsUnder('none')).toEqual([]);
    expect(await commentsUnder('comments@2')).toEqual(['south']);
    await expect(commentsUnder('comments@3')).rejects.toMatchObject(refusalOf('reconcileFunction'));
  });
});
