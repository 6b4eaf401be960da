import { beforeAll, describe, expect, it } from 'vitest';
import { manifestDocument } from '../../../../src/consortium/manifest/documents.js';
import { defaultSuite } from '../../../../src/consortium/signing/suite.js';
import { loadBls } from '../../../../src/crypto/bls/load.js';
import { decode, encode } from '../../../../src/crypto/encoding/encoding.js';
import { entryOf } from '../../../../src/data/records/dataset.js';
import { rangeOf } from '../../../../src/data/schema/key-range.js';
import { partition } from '../../../../src/data/schema/partition.js';
import { encodeRecord } from '../../../../src/data/schema/record.js';
import { type Schema, schemaCodec } from '../../../../src/data/schema/schema.js';
import { Dataset, parseSchema } from '../../../../src/index.js';
import { sealDocument } from '../../../../src/protocol/model/seal/documents.js';
import type { PartitionsDocument } from '../../../../src/protocol/model/seal/partitions.js';
import { checkSeal } from '../../../../src/protocol/model/seal/seal.js';
import { sealOverSeals, verifyPartitions } from '../../../../src/protocol/model/seal/verify-documents.js';
import { paintFor } from '../../../../src/report/text/paint.js';
import { partitionsLines } from '../../../../src/report/text/seal.js';
import { SimulatedConsortium } from '../../../../src/sim/hosts/simulated-consortium.js';
import { networkPreset } from '../../../../src/sim/network/presets.js';
import { readCsv } from '../../../../src/sources/index.js';
import { concordat, refusal } from '../../../cli/built.js';
import { Folder } from '../../../cli/folder.js';

const json = { name: 't', version: 1, absence: 'vote', key: ['id'], fields: { id: { type: 'integer' } } };
const whole = parseSchema(json);
const suite = defaultSuite(await loadBls());

describe('partitions of a schema', () => {
  it.each([[[]], [['-10', '10']]])(
    'take every key once, from a dataset or from a peer (bounds %j)',
    (bounds) => {
      const parts = partition(whole, 3, bounds);
      const sizes = [0, 0, 0];
      for (let id = -30n; id < 30n; id++)
        for (const [i, part] of parts.entries()) {
          const ways = [
            () => Dataset.fromRecords(part, [[id]]),
            () => entryOf(part, encodeRecord(whole, [id])),
          ];
          const isOwn = rangeOf(parts[0]!, [id]) === i;
          if (isOwn) sizes[i]!++;
          for (const way of ways)
            if (isOwn) way();
            else expect(way).toThrow(/belongs to partition/);
        }
      expect(Math.min(...sizes)).toBeGreaterThanOrEqual(bounds.length > 0 ? 20 : 10);
      expect(decode(schemaCodec, encode(schemaCodec, parts[1]!))).toEqual(parts[1]);
      expect(parseSchema({ ...json, partition: { index: 1, count: 3, bounds } })).toEqual(parts[1]);
    },
  );

  it('split the rows of one export, and each reports how many rows it skipped', () => {
    const tables = partition(whole, 2, ['3']).map((part) =>
      readCsv(part, Buffer.from('id\n1\n2\n3\n'), { file: 'a.csv' }),
    );
    expect(tables.map(({ dataset }) => dataset.size)).toEqual([2, 1]);
    expect(tables[1]!.notices.join()).toContain('2 rows of other partitions');
  });

  it('order text by its bytes, as a database can', () => {
    const [part] = partition(parseSchema({ ...json, fields: { id: { type: 'string' } } }), 3, [
      'a',
      '\uff21',
    ]);
    expect(['Z', 'a', '\u{1f600}'].map((id) => rangeOf(part!, [id]))).toEqual([0, 1, 2]);
  });

  it.each([
    [0, []],
    [1.5, []],
    [2 ** 32, []],
    [3, ['1']],
    [3, ['1', '1']],
    [3, ['10', '9']],
    [2, ['01']],
    [2, ['x']],
  ])('are refused for the count %d with the bounds %j', (k, bounds) =>
    expect(() => partition(whole, k, bounds)).toThrow(/schema at partition/),
  );
});

const CUT = Date.parse('2026-03-31T18:00Z');

function sealed(schema: Schema, id: bigint, { epochs = 1, seed = 1, run = CUT } = {}) {
  const banks = [...'abcd'].map((bank) => ({ id: bank, dataset: Dataset.fromRecords(schema, [[id]]) }));
  const simulation = new SimulatedConsortium({
    schema,
    suite,
    seed,
    banks,
    faults: 1,
    adversaries: new Map(),
    network: networkPreset('synchronous', { banks: 4 }),
    parameters: { statistics: 'none' },
    runs: () => [{ run, startsMs: [0, 0, 0, 0] }],
  });
  const records = Array.from({ length: epochs }, () => simulation.runEpoch());
  const { manifest } = simulation.consortium;
  const { seal } = records.at(-1)!.sealed[0]!;
  return {
    manifest,
    seal,
    part: { manifest: manifestDocument(manifest), seal: sealDocument(manifest, seal) },
  };
}

describe('the combined seal', () => {
  const [low, high] = partition(whole, 2, ['10']) as [Schema, Schema];
  let [a, b] = [] as unknown as [ReturnType<typeof sealed>, ReturnType<typeof sealed>];
  let document: PartitionsDocument;
  beforeAll(async () => {
    [a, b] = [sealed(low, 1n), sealed(high, 11n)];
    document = await sealOverSeals([a.part, b.part]);
  });

  it('verifies under the manifest of any partition, and one seal does not pass for it', async ({
    onTestFinished,
  }) => {
    const folder = new Folder();
    onTestFinished(() => folder.remove());
    for (const [name, content] of Object.entries({ ...b.part, document }))
      folder.write(name, JSON.stringify(content));
    const verify = (...words: string[]) =>
      concordat(folder.path, 'verify', '--manifest', 'manifest', ...words);
    expect(JSON.parse((await verify('--partitions', '--json', 'document')).stdout)).toMatchObject({
      valid: true,
      dryRun: true,
      cut: CUT,
      root: document.root,
      totals: { unanimous: 2 },
      partitions: [a, b].map(({ part }) => ({ consortiumId: part.manifest.consortiumId })),
    });
    expect((await verify('--partitions', 'document')).stdout).toContain('2, complete and disjoint');
    expect((await verify('seal')).stdout).toContain('index 1 of 2');
    expect(refusal(await verify('--partitions', 'seal'), 1)).toContain('format');
  });

  /** Runs `verify --partitions` on a combined seal, with these further files as options. */
  async function verifyWith(combined: object, files: Record<string, object>) {
    const folder = new Folder();
    const options = Object.entries(files).flatMap(([name, json]) => [`--${name}`, folder.write(name, json)]);
    const run = concordat(folder.path, 'verify', '--partitions', folder.write('seal', combined), ...options);
    return run.finally(() => folder.remove());
  }

  it('has the schema of the whole table and that of the given partition, but no other', async () => {
    const codeWith = async (changes: object) =>
      (await verifyWith(document, { manifest: b.part.manifest, schema: { ...json, ...changes } })).code;
    expect(await codeWith({})).toBe(0);
    expect(await codeWith({ partition: high.partition })).toBe(0);
    expect(await codeWith({ partition: low.partition })).toBe(1);
    expect(await codeWith({ version: 2 })).toBe(1);
  });

  it('gets the advice --successors only if a later manifest could explain it', async () => {
    const other = sealed(high, 11n, { seed: 2 }).part;
    expect(refusal(await verifyWith(document, { manifest: other.manifest }), 1)).toContain('--successors');
    const mixed = { ...document, partitions: [a.part, other] };
    expect(refusal(await verifyWith(mixed, { manifest: a.part.manifest }), 1)).not.toContain('--successors');
  });

  it.each([
    [[null, null], undefined],
    [[null, true], 'lowest@1, whose output a quorum certified in partition 1'],
    [[true, false], expect.stringMatching(/no certified output.* in partition 1$/)],
    [[false, false], expect.stringMatching(/no certified output.* in partitions 0, 1$/)],
  ])('says where the output of a reconcile function is certified: %j', async (certified, expected) => {
    const verified = await verifyPartitions(a.part.manifest, document);
    const seals = verified.seals.map((seal, index) => {
      const isCertified = certified[index] ?? null;
      if (isCertified === null) return seal;
      return { ...seal, resolution: { name: 'lowest', version: 1, isCertified, signers: [] } };
    });
    const page = partitionsLines(a.manifest, { ...verified, seals }, null, paintFor({}, {})).join(' ');
    expect(/Function (.*) Keys/.exec(page.replace(/\s+/g, ' '))?.[1]).toEqual(expected);
  });

  it('has no signature that holds in another partition, though the keys are the same', () => {
    expect(a.manifest.banks).toEqual(b.manifest.banks);
    expect(() => checkSeal(b.manifest, { ...a.seal, consortiumId: b.manifest.consortiumId }, suite)).toThrow(
      /certificate does not verify/,
    );
  });

  const second = (part: unknown) => ({ partitions: [a.part, part] });
  it.each<[string, string, () => object]>([
    ['one missing', 'PARTITIONS_INCOMPLETE', () => ({ partitions: [a.part] })],
    ['one more', 'PARTITIONS_INCOMPLETE', () => ({ partitions: [a.part, b.part, b.part] })],
    ['one twice', 'PARTITION_FOREIGN', () => second(a.part)],
    [
      'overlapping ranges',
      'PARTITION_FOREIGN',
      () => second(sealed(partition(whole, 2, ['0'])[1]!, 1n).part),
    ],
    ['other banks', 'PARTITION_FOREIGN', () => second(sealed(high, 11n, { seed: 2 }).part)],
    ['another epoch', 'PARTITION_EPOCH', () => second(sealed(high, 11n, { epochs: 2 }).part)],
    ['another cut', 'PARTITION_CUT', () => second(sealed(high, 11n, { run: 60_000 }).part)],
    ['a false cut', 'PARTITIONS_MALFORMED', () => ({ cut: 60_000 })],
    ['the seal of another', 'SEAL_WRONG_CONSORTIUM', () => second({ ...b.part, seal: a.part.seal })],
    [
      'a forged result',
      'SEAL_RESULT_INVALID',
      () => second({ ...b.part, seal: sealDocument(b.manifest, { ...b.seal, root: a.seal.root }) }),
    ],
    ['another result than its root has', 'PARTITIONS_MALFORMED', () => second(sealed(high, 12n).part)],
    ['null for one', 'DOCUMENT_MALFORMED', () => second(null)],
    ['no list', 'PARTITIONS_MALFORMED', () => ({ partitions: 'ab' })],
    ['a claim of its own', 'PARTITIONS_MALFORMED', () => ({ audited: true })],
  ])('is refused with %s', (_, code, change) =>
    expect(verifyPartitions(a.part.manifest, { ...document, ...change() })).rejects.toMatchObject({ code }),
  );

  it('names a differing cut as a date', () =>
    expect(
      verifyPartitions(a.part.manifest, { ...document, ...second(sealed(high, 11n, { run: 60_000 }).part) }),
    ).rejects.toThrow('partition 1 has the cut 1970-01-01T00:01:00Z'));
});
