// The account that `concordat verify --history` and `verifyHistory` give of a chain of seals.
import { mkdirSync, rmSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { defineSchema, type FieldDefinition, type Schema } from '../../src/index.js';
import { epochFolder } from '../../src/node/results/folders.js';
import { manifestDocument, sealDocument } from '../../src/protocol/index.js';
import { ConfigurationHistory } from '../../src/protocol/model/seal/configuration-history.js';
import { reconfigurationDocument } from '../../src/protocol/model/seal/reconfiguration-document.js';
import { accountFacts } from '../../src/report/text/history.js';
import { verifyHistory } from '../../src/verify.js';
import { type Consortium, drawKeys } from '../../src/virtual/consortium.js';
import { Random } from '../../src/virtual/random.js';
import { sealOf } from '../conformance/generator/seal-builder.js';
import { consortiumOf, signLink, suite } from '../conformance/signing.js';
import { concordat } from './built.js';
import { Folder } from './folder.js';

const id = { type: 'string' } as const;
const schemaWith = (version: number, fields: Record<string, FieldDefinition>) =>
  defineSchema({ name: 'accounts', version, absence: 'vote', key: ['id'], fields });
const before = schemaWith(1, { id, currency: { type: 'enum', values: ['EUR', 'USD'] } });
const after = schemaWith(2, { currency: { type: 'enum', values: ['EUR', 'USD', 'GBP'] }, id });

/** Returns a consortium whose banks have the keys that follow from these seeds. */
const banksOf = (seeds: Record<string, string>, schema: Schema) =>
  consortiumOf('accounts', Object.keys(seeds).join(''), {
    schema,
    keys: Object.values(seeds).map((seed) => drawKeys(suite.bls, new Random(seed))),
  });

const NIGHT = Date.UTC(2030, 0, 1, 2);
const DAY = 86_400_000;
const first = banksOf({ a: 'a', b: 'b', c: 'c', d: 'd' }, before);
const withPounds = banksOf({ a: 'a', b: 'b', c: 'c', d: 'd' }, after);
const rotated = banksOf({ a: 'a', b: 'next', c: 'c', d: 'd' }, after);
const replaced = banksOf({ a: 'a', b: 'next', c: 'c', e: 'e' }, after);
/** The consortium and the inputs of each epoch. */
const EPOCHS: [Consortium, number[]][] = [
  [first, [0, 1, 2, 3]],
  [first, [0, 1, 2]],
  [withPounds, [1, 2, 3]],
  [rotated, [0, 1, 2, 3]],
  [replaced, [0, 1, 2]],
];

const manifest = manifestDocument(first.manifest);
const seals: object[] = [];
const successors: object[] = [];
let folder: Folder;

function writeSeal(epoch: number): void {
  mkdirSync(folder.at(epochFolder('results', epoch)), { recursive: true });
  folder.write(`${epochFolder('results', epoch)}/seal.json`, seals[epoch]!);
}

beforeAll(() => {
  folder = new Folder();
  mkdirSync(folder.at('links'));
  folder.write('manifest.json', manifest);
  const history = new ConfigurationHistory(first.manifest, suite);
  for (const [epoch, [consortium, inputs]] of EPOCHS.entries()) {
    const [previous] = EPOCHS[epoch - 1] ?? [consortium];
    if (previous !== consortium) {
      const predecessor = previous.manifest.consortiumId;
      const terms = { predecessor, epoch, successor: consortium.manifest, signatures: [] };
      const link = signLink(previous, terms, [0, 1, 2]);
      history.reconfigure(link);
      successors.push(reconfigurationDocument(link, seals.at(-1)));
      folder.write(`links/${epoch}.succession.json`, successors.at(-1)!);
    }
    const seal = sealOf(consortium, { header: { inputs, run: NIGHT + epoch * DAY } }, history.chain);
    history.addEpoch({ seal });
    seals.push(sealDocument(consortium.manifest, seal));
    writeSeal(epoch);
  }
});
afterAll(() => folder.remove());

const verify = (...more: string[]) =>
  concordat(
    folder.path,
    ...'verify results --history --manifest manifest.json --successors links'.split(' '),
    ...more,
  );

describe('the account of a history', () => {
  it('says when each epoch ran, who was left out, and what each change changed', async () => {
    const { epochs, changes } = await verifyHistory(manifest, seals, { successors });
    expect(epochs).toEqual(
      [[], ['d'], ['a'], [], ['e']].map((leftOut, epoch) => ({ epoch, run: NIGHT + epoch * DAY, leftOut })),
    );
    expect(changes).toMatchObject([
      { epoch: 2, added: [], removed: [], rotated: [], keepsTable: false, isRecovery: false },
      { epoch: 3, added: [], removed: [], rotated: ['b'], keepsTable: true, terms: [] },
      { epoch: 4, added: ['e'], removed: ['d'], rotated: [], terms: [] },
    ]);
    expect(changes[0]!.terms.filter(({ name }) => name.startsWith('schema'))).toEqual([
      { name: 'schema.version', before: 1, after: 2 },
      { name: 'schema.fields.currency.values', before: ['EUR', 'USD'], after: ['EUR', 'USD', 'GBP'] },
      { name: 'schema.fields', before: ['id', 'currency'], after: ['currency', 'id'] },
    ]);
  });

  it('names the bank of each changed allowance, although the list of allowances is the same', async () => {
    const oprf = { allowances: [1000, 9000, 1000, 1000] };
    const old = consortiumOf('accounts', 'abcd', { oprf });
    const next = consortiumOf('accounts', 'bcde', { oprf, before: old });
    const seal = sealDocument(old.manifest, sealOf(old, {}));
    const terms = { predecessor: old.manifest.consortiumId, epoch: 1, successor: next.manifest };
    const link = reconfigurationDocument(signLink(old, { ...terms, signatures: [] }, [0, 1, 2]), seal);

    const options = { successors: [link], allowRetired: true };
    const { changes } = await verifyHistory(manifestDocument(old.manifest), [seal], options);
    expect(changes[0]!.terms.filter(({ name }) => name.startsWith('oprf.allowances'))).toEqual([
      { name: 'oprf.allowances.a', before: 1000, after: null },
      { name: 'oprf.allowances.b', before: 9000, after: 1000 },
      { name: 'oprf.allowances.c', before: 1000, after: 9000 },
      { name: 'oprf.allowances.e', before: null, after: 1000 },
    ]);
  });

  it('names the last epoch whose counts retired keys could have changed', async () => {
    const { retired, lastRetiredEpoch } = await verifyHistory(manifest, seals, { successors });
    expect([retired, lastRetiredEpoch]).toEqual([undefined, 2]);
  });

  it('is the same from the command, and from a stream of seals', async () => {
    const stream = (async function* () {
      yield* seals;
    })();
    const account = await verifyHistory(manifest, stream, { successors: successors.toReversed() });
    expect(JSON.parse((await verify('--json')).stdout)).toMatchObject({ valid: true, ...account });

    const page = (await verify()).stdout.replace(/\s+/g, ' ');
    const facts = [
      'd of 1 epoch: 1',
      'GBP',
      'epoch 3: b has new keys',
      'epoch 4: e joined',
      'epoch 4: d left',
    ];
    for (const fact of [...facts, `epoch 2 for ${NIGHT + 2 * DAY}`]) expect(page).toContain(fact);
  });

  it('shows the first and the latest times of a long history, and counts the others', () => {
    const epochs = Array.from({ length: 100 }, (_, epoch) => ({
      epoch,
      run: NIGHT + epoch * DAY,
      leftOut: [],
    }));
    const texts = accountFacts({ dryRun: false, epochs, changes: [] }).map(([, text]) => text);
    expect(texts).toHaveLength(41);
    expect(texts[0]).toContain('2030-01-01T02:00');
    expect(texts[1]).toContain('60 further epochs');
    expect(texts.slice(2).map((text) => Number(text!.split(' ')[1]))).toEqual(
      epochs.slice(61).map(({ epoch }) => epoch),
    );
  });
});

describe('a history that is not whole', () => {
  it.each([0, 1, 2, 3])('is refused by a program without the seal of epoch %i', async (epoch) => {
    await expect(verifyHistory(manifest, seals.toSpliced(epoch, 1), { successors })).rejects.toMatchObject({
      code: expect.stringMatching(/^(SEALED_EPOCH_INVALID|RECONFIGURATION_)/),
    });
  });

  it('makes the command exit with 1', async () => {
    rmSync(folder.at(epochFolder('results', 1)), { recursive: true });
    onTestFinished(() => writeSeal(1));
    const { code, stdout } = await verify('--json');
    expect(code).toBe(1);
    expect(JSON.parse(stdout)).toMatchObject({ valid: false, code: 'SEALED_EPOCH_INVALID' });
  });

  it('has one gap where the missing seals span a change of manifest', async () => {
    for (const epoch of [1, 2, 3]) {
      rmSync(folder.at(epochFolder('results', epoch)), { recursive: true });
      onTestFinished(() => writeSeal(epoch));
    }
    expect((await verify()).stderr).toContain('it lacks the seals of epochs 1 to 3.');
  });

  it.each([
    ['no seal', [], {}],
    ['one seal instead of a list', { epoch: 0 }, {}],
    ['a misspelt option', [], { successor: [] }],
  ])('is refused with %s', async (_, given, options) => {
    await expect(verifyHistory(manifest, given as never, options as never)).rejects.toMatchObject({
      code: 'ARGUMENT_WRONG_TYPE',
    });
  });
});
